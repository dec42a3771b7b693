/** Parses a moment as a user types it. Pure: `nowMs` is the latest possible moment. */
import { parseDuration } from '../../base/text/duration.ts';

export const timeHint = '15:04, 15:04:05.123, -5m or 2026-11-22T15:04:05';

/**
 * `15:04`, perhaps with seconds and fractions, is the latest such time of day in local time. `-5m` is that long before `nowMs`. A date is
 * possible too, with a time or for its midnight. Returns Unix milliseconds, or null if the text is none of these.
 */
export function parseTime(text: string, nowMs: number): number | null {
  const trimmed = text.trim();
  if (trimmed.startsWith('-')) {
    const duration = parseDuration(trimmed.slice(1));
    return duration.ok ? nowMs - Number(duration.value / 1_000_000n) : null;
  }
  const [, hours, minutes, seconds = '0', fraction = '0'] =
    /^(\d{1,2}):(\d{2})(?::(\d{2})(?:[.,](\d{1,9}))?)?$/.exec(trimmed) ?? [];
  if (hours === undefined) {
    // Without a time, Date.parse would take midnight in UTC.
    const dated = /^\d{4}-\d\d-\d\d$/.test(trimmed) ? `${trimmed}T00:00` : trimmed.replace(' ', 'T');
    const ms = /^\d{4}-\d\d-\d\d/.test(trimmed) ? Date.parse(dated) : Number.NaN;
    return Number.isFinite(ms) ? ms : null;
  }
  if (Number(hours) > 23 || Number(minutes) > 59 || Number(seconds) > 59) return null;
  const time = new Date(nowMs);
  time.setHours(Number(hours), Number(minutes), Number(seconds), Math.floor(Number(`0.${fraction}`) * 1000));
  // If this time is still to come today, yesterday is meant.
  if (time.getTime() > nowMs) time.setDate(time.getDate() - 1);
  return time.getTime();
}
