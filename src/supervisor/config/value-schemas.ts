/** Schemas of the values that several settings share. */
import * as z from 'zod';
import { parseDuration } from '../../base/text/duration.ts';

export const durationMaxMs = 24 * 60 * 60 * 1000;

export function duration(description: string) {
  const error = 'expected a duration such as 150ms, 2s or 1m, at most 24h';
  return z
    .string({ error })
    .regex(/^(\d+(\.\d+)?(ms|s|m|h))+$/, { error, abort: true })
    .refine((text) => durationMs(text) <= durationMaxMs, { error })
    .describe(description);
}

/** Converts a duration that the schema has accepted to milliseconds. */
export function durationMs(text: string): number {
  const parsed = parseDuration(text);
  return parsed.ok ? Number(parsed.value / 1_000_000n) : Number.NaN;
}

export function words(description: string, error: string) {
  return z.string({ error }).min(1, { error }).describe(description);
}

export function wholeNumber(max: number, error: string) {
  return z.int({ error }).min(1, { error }).max(max, { error });
}
