/** Interprets the failure of an action before any fault. Pure. */
import type { AttemptFailure } from '../../../supervisor/ready/check.ts';

/** A proxy or a server that is still starting responds with these. */
const startingStatuses = [404, 502, 503];
/** A missing login or CSRF token: 419 is Laravel's status for that, and 422 that of Rails. */
const sessionStatuses = [401, 403, 419, 422];
const curlRefused = 7;

export const sessionAdvice =
  'if it needs a login or a CSRF token, copy the request from your browser as cURL into a file (see "Forms and logins" in the manual)';

export function mayBeStarting(failure: AttemptFailure): boolean {
  const { code, exitCode, message } = failure;
  if (code === 'timeout') return false;
  const isRefused =
    /ECONNREFUSED|connection refused/i.test(message) || (exitCode === curlRefused && /\bcurl\b/.test(message));
  return isRefused || startingStatuses.includes(statusOf(failure));
}

export function needsSession(failure: AttemptFailure): boolean {
  return sessionStatuses.includes(statusOf(failure));
}

/** Returns the HTTP status of a request, or the one that `curl -f` has printed, or else 0. */
function statusOf({ status, message }: AttemptFailure): number {
  return status ?? Number(/returned error: (\d{3})\b/.exec(message)?.[1] ?? 0);
}
