import { errnoCode } from '../../base/go/errno.ts';

/** Returns the `code` of an operating system's error, such as "ENOENT", or an empty text for anything else. */
export function errorCode(error: unknown): string {
  return errnoCode(error) ?? '';
}
