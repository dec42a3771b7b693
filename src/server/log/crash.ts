/** Turns crashes and Node's warnings into log lines. Whatever reads stderr expects JSON there, also from a crash. */
import type { RootLogger } from './logger.ts';

/** The exit code of a Go program after a panic. */
const exitPanic = 2;
const exitFailed = 1;

/** The log message for damaged data, the same wherever the damage is found. */
export const corruptDataText = 'the data directory is corrupt; the member must not serve it';

/**
 * Logs an uncaught exception or unhandled rejection as one fatal line with its stack, and exits with code 2. Node's own warnings
 * (deprecations, experimental features) become warn lines instead of bare text. Call this once per process.
 *
 * Any read may find damaged data. `isCorruption` recognises these errors. They are not bugs, so their line has no stack, and the exit
 * code is 1.
 */
export function installCrashLogging(logger: RootLogger, isCorruption: (error: unknown) => error is Error): void {
  const log = logger.at('log/crash.ts');
  process.on('uncaughtException', (error: unknown, origin) => {
    let exitCode = exitPanic;
    try {
      exitCode = logCrash(logger, isCorruption, error, origin);
    } finally {
      process.exit(exitCode);
    }
  });
  process.removeAllListeners('warning'); // Node's own listener prints plain text
  process.on('warning', (warning) => log.warn('runtime warning', { name: warning.name, error: warning }));
}

/** Logs an error that nobody has caught, and returns the exit code for it. */
export function logCrash(
  logger: RootLogger,
  isCorruption: (error: unknown) => error is Error,
  error: unknown,
  origin: string,
): number {
  const log = logger.at('log/crash.ts');
  if (isCorruption(error)) {
    log.fatal(corruptDataText, { error });
    return exitFailed;
  }
  const stack = error instanceof Error ? (error.stack ?? '') : '';
  const cause = error instanceof Error ? error : new Error(String(error));
  log.fatal(`crashed: ${origin}`, { error: cause, stacktrace: stack });
  return exitPanic;
}
