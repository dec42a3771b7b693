/** The texts that Go programs print for errors of the operating system. Node has only their codes. */

const texts: Readonly<Record<string, string>> = {
  E2BIG: 'argument list too long',
  EACCES: 'permission denied',
  EADDRINUSE: 'address already in use',
  EADDRNOTAVAIL: 'cannot assign requested address',
  EAGAIN: 'resource temporarily unavailable',
  ECONNREFUSED: 'connection refused',
  ECONNRESET: 'connection reset by peer',
  EDQUOT: 'disk quota exceeded',
  EEXIST: 'file exists',
  EFBIG: 'file too large',
  EHOSTUNREACH: 'no route to host',
  EINVAL: 'invalid argument',
  EIO: 'input/output error',
  EISDIR: 'is a directory',
  ELOOP: 'too many levels of symbolic links',
  EMFILE: 'too many open files',
  ENAMETOOLONG: 'file name too long',
  ENETUNREACH: 'network is unreachable',
  ENOENT: 'no such file or directory',
  ENOSPC: 'no space left on device',
  ENOTDIR: 'not a directory',
  ENOTEMPTY: 'directory not empty',
  EPERM: 'operation not permitted',
  EPIPE: 'broken pipe',
  EROFS: 'read-only file system',
  ETIMEDOUT: 'connection timed out',
  ETXTBSY: 'text file busy',
};

/** Returns the text of Go's syscall.Errno for an error that Node threw, or the error's own message if its code is not known. */
export function errnoText(error: unknown): string {
  return knownErrnoText(error) ?? (error instanceof Error ? error.message : String(error));
}

/** Does the same, but returns null if the code is not known. */
export function knownErrnoText(error: unknown): string | null {
  return texts[errnoCode(error) ?? ''] ?? null;
}

/** The codes of a reached disk quota on Linux and macOS. Node does not know its name. */
const quotaCodes: readonly string[] = ['Unknown system error -122', 'Unknown system error -69'];

/** Returns the code of an error that Node threw, such as ENOENT, or null if it has none. */
export function errnoCode(error: unknown): string | null {
  if (!(error instanceof Error) || !('code' in error)) return null;
  if (typeof error.code !== 'string') return null;
  return quotaCodes.includes(error.code) ? 'EDQUOT' : error.code;
}

/** Returns Go's fs.PathError ("mkdir /data: permission denied") for an error of node:fs with a system call and a path, else `errnoText`. */
export function pathErrorText(error: unknown): string {
  if (!(error instanceof Error) || !('syscall' in error) || !('path' in error)) return errnoText(error);
  return `${String(error.syscall)} ${String(error.path)}: ${errnoText(error)}`;
}
