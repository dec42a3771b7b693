import { parseDuration } from '../base/text/duration.ts';
import type { Time } from './api.ts';

/** Converts a time to whole milliseconds. Throws a TypeError that names the option. */
export function milliseconds(time: Time, option: string): number {
  const ms = signedMilliseconds(time, option);
  if (ms < 0) throw wrongTime(time, option);
  return ms;
}

/** Does the same for a time that may be negative. */
export function signedMilliseconds(time: Time, option: string): number {
  if (isDuration(time)) return signedMilliseconds(totalMs(time, option), option);
  const parsed = typeof time === 'string' ? parseDuration(time) : null;
  const ms = typeof time === 'number' ? time : parsed?.ok === true ? Number(parsed.value / 1_000_000n) : Number.NaN;
  if (!Number.isFinite(ms)) throw wrongTime(time, option);
  return Math.round(ms);
}

/** Recognizes a `Temporal.Duration` by its method, so that one from a polyfill counts too. */
export function isDuration(value: unknown): value is Extract<Time, object> {
  return typeof value === 'object' && value !== null && 'total' in value && typeof value.total === 'function';
}

function totalMs(duration: Extract<Time, object>, option: string): number {
  try {
    return duration.total('milliseconds');
  } catch (error) {
    // Weeks, months and years have no fixed length.
    throw error instanceof RangeError ? wrongTime(duration, option) : error;
  }
}

function wrongTime(time: Time, option: string): TypeError {
  return new TypeError(`${option}: expected milliseconds or a time such as '500ms' or '5s', not ${String(time)}`);
}
