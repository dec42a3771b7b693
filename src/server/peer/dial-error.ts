/** Describes failed connections in the words of Go's net package. Pure. */

import { remoteAlertText } from '../../base/certificates/alerts.ts';
import { errnoCode, errnoText } from '../../base/go/errno.ts';

/** Returns an error as etcd's logs show it, such as "dial tcp 127.0.0.1:2380: connect: connection refused". */
export function errorText(problem: unknown): string {
  if (problem instanceof AggregateError && problem.errors.length > 0) return errorText(problem.errors[0]);
  if (problem instanceof Error && 'syscall' in problem && problem.syscall === 'connect') {
    const { address = '', port } = problem as { readonly address?: string; readonly port?: number };
    const target =
      port === undefined ? `unix ${address}` : `tcp ${address.includes(':') ? `[${address}]` : address}:${port}`;
    return `dial ${target}: connect: ${errnoText(problem)}`;
  }
  return remoteAlertText(problem) ?? errnoText(problem);
}

/** Returns whether the peer's machine answered, but nothing is listening there. */
export function isRefused(problem: unknown): boolean {
  if (problem instanceof AggregateError) return problem.errors.some(isRefused);
  const code = errnoCode(problem);
  return code === 'ECONNREFUSED' || code === 'ENOENT';
}
