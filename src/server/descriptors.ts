/** How many file descriptors the process may have, and how many of them clients may use. */
import { readFileSync } from 'node:fs';
import { err, ok, type Result } from '../base/result.ts';
import { tryOr } from '../base/try-or.ts';

/**
 * This many descriptors are kept for the log's files, peers and pipes, because a flood of clients would otherwise end the member. The
 * number is etcd's.
 */
export const reservedDescriptors = 150;

/**
 * At most this many connections may be open on all peer ports together. They use the reserved descriptors. Nine members need fewer for
 * their streams and requests; without a limit, silent connections could leave no descriptor for the log, which would end the member.
 */
export const peerConnectionsMax = 100;

/** Returns how many connections may be open on each of `listeners` client ports. Errors have etcd's wording. */
export function clientConnectionsMax(descriptors: number, listeners: number): Result<number, string> {
  if (descriptors <= reservedDescriptors) {
    return err(
      `file descriptor limit of etcd process is too low; please set higher: ${descriptors}, of which ${reservedDescriptors} are reserved`,
    );
  }
  return ok(Math.floor((descriptors - reservedDescriptors) / Math.max(1, listeners)));
}

/** Returns the process's limit on open files, or Infinity if the system does not report it in /proc/self/limits, see proc(5). */
export function descriptorLimit(): number {
  return tryOr(() => openFilesLimit(readFileSync('/proc/self/limits', 'utf8')), Number.POSITIVE_INFINITY);
}

/** The soft limit on open files in the text of /proc/PID/limits. */
export function openFilesLimit(limits: string): number {
  const soft = /^Max open files +(\d+)/m.exec(limits)?.[1];
  return soft === undefined ? Number.POSITIVE_INFINITY : Number(soft);
}
