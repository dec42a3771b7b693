/** What the commands of etcdutl share when they read and write the files of a member. */

import { setTimeout as pause } from 'node:timers/promises';
import type { ParsedFlags } from '../../../base/cobra/parse-flags.ts';
import { errnoCode, errnoText } from '../../../base/go/errno.ts';
import { goQuote } from '../../../base/go/quote.ts';
import { Duration } from '../../../base/text/duration.ts';
import { systemClock } from '../../../server/http2/clock.ts';
import type { Backend } from '../../../server/storage/backend/backend.ts';
import { openBackend, pageSumsPath } from '../../../server/storage/backend/open.ts';
import { type LockOptions, lockFile, type Release } from '../../../server/storage/directory-lock.ts';
import { nodeDisk } from '../../../server/storage/node-disk.ts';
import { exitCode, Failure } from '../cobra/failure.ts';
import type { Host } from '../cobra/host.ts';

/** Returns the failure for what went wrong with a file. `call` is the system call that Go would name. */
export function fileFailure(call: string, path: string, error: unknown): Error {
  if (error instanceof Failure || !(error instanceof Error))
    return error instanceof Failure ? error : new Error(String(error));
  const reason = errnoCode(error) === null ? error.message : `${call} ${path}: ${errnoText(error)}`;
  return new Failure(exitCode.failed, reason);
}

/** How long the lock of a file may be taken before the user is told. */
const timeoutMs = 1_000;
const pauseMs = 100;

interface LockWait extends Pick<LockOptions, 'isShared'> {
  readonly host: Pick<Host, 'complain'>;
  /** What the user can do if a member runs. */
  readonly hint: string;
  /** The system call that Go would name if there is no such file. Default `open`. */
  readonly call?: string;
  /** How long to wait. Default, also for 0: for ever. */
  readonly limitMs?: number;
}

/** Returns the value of --timeout, or 0 in a release without that flag. */
export function lockLimitMs({ values: { timeout } }: ParsedFlags): number {
  return timeout instanceof Duration ? timeout.ms : 0;
}

/** Locks a database, as soon as no other process keeps this one out. */
export async function lockWhenFree(
  path: string,
  { host, hint, call = 'open', limitMs = 0, ...options }: LockWait,
): Promise<Release> {
  for (let waitedMs = 0; ; waitedMs += pauseMs) {
    const locked = await lockFile(path, options);
    if (locked.ok) return locked.value;
    if (locked.error.type === 'failed') throw fileFailure(call, path, locked.error.cause);
    // etcdutl panics here, with this exit code.
    if (limitMs > 0 && waitedMs >= limitMs)
      throw new Failure(exitCode.badConnection, `failed to open database ${goQuote(path)}: timeout. ${hint}`);
    if (waitedMs === timeoutMs)
      host.complain(`waiting for etcd to close and release its lock on ${goQuote(path)}. ${hint}\n`);
    await pause(pauseMs);
  }
}

/** Reads a database while nobody can write to it. Half of what a running member commits would look like damage. */
export async function whileUnchanged<T>(
  path: string,
  wait: Pick<LockWait, 'host' | 'call' | 'limitMs'>,
  read: () => Promise<T>,
): Promise<T> {
  const hint = 'To check a running etcd instance, use `etcdctl snapshot save` first.';
  const unlock = await lockWhenFree(path, { ...wait, hint, isShared: true });
  try {
    return await read();
  } finally {
    await unlock();
  }
}

/** Opens the database of a member that does not run. It must exist. Page checksums are kept if the member has any. */
export async function openDatabase(path: string): Promise<Backend> {
  const file = await nodeDisk.open(path, 'read').catch((error: unknown) => {
    throw fileFailure('open', path, error);
  });
  await file.close();
  const sums = pageSumsPath(path);
  const sumsPath = (await nodeDisk.exists(sums)) ? sums : null;
  const opened = await openBackend({ disk: nodeDisk, clock: systemClock, path, sumsPath, lock: lockFile });
  if (!opened.ok) throw new Failure(exitCode.failed, opened.error);
  return opened.value;
}
