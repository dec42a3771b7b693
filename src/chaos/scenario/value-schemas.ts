/** Schemas of the values that several parts of a scenario share. */
import * as z from 'zod';
import { durationMs } from '../../supervisor/config/value-schemas.ts';

/** A shorter interval would keep a core busy, and a shorter timeout would fail every attempt. */
export const timingMinMs = 10;

/** Converts a limit that the schema has accepted, such as `< 3s`, to milliseconds. */
export function limitMs(text: string): number {
  return durationMs(text.replace(/^<=?\s*/, ''));
}

export const durationPattern = String.raw`(?:\d+(?:\.\d+)?(?:ms|s|m|h))+`;

export const timeoutsPattern = /^(\d{1,4}(?:\.\d+)?)(?:\.\.(\d{1,4}(?:\.\d+)?))? timeouts?$/;

/** Returns the bounds of a time in election timeouts, such as `0.5 timeouts` or `1..2 timeouts`. Null for other texts. */
export function timeoutsIn(text: string): readonly [min: number, max: number] | null {
  const [, min, max = min] = timeoutsPattern.exec(text) ?? [];
  return Number(min) <= Number(max) ? [Number(min), Number(max)] : null;
}

export function text(error: string) {
  return z.string({ error }).trim().min(1, { error });
}

export function words(description: string, error: string) {
  return text(error).describe(description);
}

export function whole(from: number, to: number) {
  const error = `expected a number from ${from} to ${to}`;
  return z.int({ error }).min(from, { error }).max(to, { error });
}
