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
