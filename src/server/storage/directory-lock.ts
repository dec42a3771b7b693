/** Locks that keep two members, or a member and a tool, from writing to the same files. They end with the process, even after kill -9. */
import { setTimeout as pause } from 'node:timers/promises';
import { err, ok, type Result } from '../../base/result.ts';
import { system } from '../../base/system/system.ts';

/** Releases the lock. Idempotent. */
export type Release = () => Promise<void>;

export type LockError =
  /** Another process, or this one, holds the lock. */
  | { readonly type: 'held'; readonly message: string }
  | { readonly type: 'failed'; readonly message: string; readonly cause: unknown };

export interface LockOptions {
  /** Lets others in that do the same, as bbolt does for reading. Default false. */
  readonly isShared?: boolean;
  /**
   * Waits for processes that only read the file, such as `etcdutl snapshot status`. Called once if that takes more than 10 s. Default, also
   * for null: refuses at once.
   */
  readonly onLongWait?: (() => void) | null;
}

/** How often a file is tried again while others read it, and after what time that counts as long, as in etcd. */
const pauseMs = 100;
const timeoutMs = 10_000;

/** Locks an existing directory without waiting. */
export function lockDirectory(directory: string): Promise<Result<Release, LockError>> {
  return lockFile(directory);
}

/** Locks an existing file as bbolt does, so that neither etcd nor its tools can open it meanwhile. */
export async function lockFile(
  path: string,
  { isShared = false, onLongWait = null }: LockOptions = {},
): Promise<Result<Release, LockError>> {
  try {
    for (let waitedMs = 0; ; waitedMs += pauseMs) {
      const release = await system.lock(path, isShared ? 'shared' : 'exclusive');
      if (release !== null) return ok(once(release));
      const reading = isShared || onLongWait === null ? null : await system.lock(path, 'shared');
      if (reading === null) {
        const message = `${path} is in use by another process: a directory belongs to one member at a time`;
        return err({ type: 'held', message });
      }
      // Only readers have the file. Sharing their lock keeps writers out until the next try.
      try {
        if (waitedMs === timeoutMs) onLongWait?.();
        await pause(pauseMs);
      } finally {
        await reading();
      }
    }
  } catch (cause) {
    const reason = cause instanceof Error ? cause.message : String(cause);
    return err({ type: 'failed', message: `cannot lock ${path}: ${reason}`, cause });
  }
}

function once(action: () => Promise<void>): Release {
  let released: Promise<void> | null = null;
  return () => {
    released ??= action();
    return released;
  };
}
