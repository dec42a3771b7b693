/** What a member logs when it ends, and with which exit code. That is the same whether or not it has a process of its own. */
import type { EndReason } from './etcd-server.ts';
import type { Interrupt } from './interrupts.ts';
import { corruptDataText } from './log/crash.ts';
import type { Logger } from './log/logger.ts';
import { isCorruption } from './storage/bolt/errors.ts';

const caller = 'main.ts';

/** Returns the exit code. */
export function logNotStarted(logger: Logger, error: string): number {
  logger.at(caller).fatal('discovery failed', { error });
  return 1;
}

export function logInterrupt(logger: Logger, signal: Interrupt): void {
  logger
    .at(caller)
    .info('received signal; shutting down', { signal: signal === 'SIGTERM' ? 'terminated' : 'interrupt' });
}

/** Returns the exit code. */
export function logEnd(logger: Logger, reason: EndReason): number {
  const log = logger.at(caller);
  if (reason.type === 'removed') {
    log.warn('server error', { error: 'the member has been permanently removed from the cluster' });
    log.warn('data-dir used by this member must be removed');
    return 0;
  }
  const text = isCorruption(reason.error) ? corruptDataText : 'the data directory is no longer writable';
  log.fatal(text, { error: reason.error });
  return 1;
}
