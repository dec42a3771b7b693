/** Puts what was thrown into words for people. */
import { errnoCode, knownErrnoText } from './go/errno.ts';

interface SystemError extends NodeJS.ErrnoException {
  readonly address?: string;
  readonly port?: number;
}

/** Returns the message of anything that was thrown. An error of the system reads as in a shell: `/srv/data: permission denied`. */
export function messageOf(error: unknown): string {
  // If both addresses of localhost refuse, the error has no message of its own.
  if (error instanceof AggregateError && error.message === '') return messageOf(error.errors[0]);
  if (!isSystemError(error)) return reasonOf(error);
  if (error.syscall === 'uv_cwd' && errnoCode(error) === 'ENOENT')
    return 'the working folder has been deleted: change to another folder, or to this one again if it was replaced';
  const { path, address, port = 0 } = error;
  const place = path ?? (address !== undefined && port > 0 ? `${address}:${port}` : address);
  return place === undefined ? reasonOf(error) : `${place}: ${reasonOf(error)}`;
}

/** Does the same without the file or address, for sentences that name the file or address themselves. */
export function reasonOf(error: unknown): string {
  if (error instanceof AggregateError && error.message === '') return reasonOf(error.errors[0]);
  if (!isSystemError(error)) return error instanceof Error ? error.message : String(error);
  return `${knownErrnoText(error)}${errnoCode(error) === 'EMFILE' ? ' (raise the limit with ulimit -n)' : ''}`;
}

/** Whether Node has made the error of a system call. A name lookup has codes of its own. */
function isSystemError(error: unknown): error is SystemError {
  return error instanceof Error && 'errno' in error && !('hostname' in error) && knownErrnoText(error) !== null;
}
