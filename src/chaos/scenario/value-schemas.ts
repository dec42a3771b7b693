/** Schemas of the values that several parts of a scenario share. */
import * as z from 'zod';
import { parseDuration } from '../../base/duration.ts';

export const timeMaxMs = 24 * 60 * 60 * 1000;

/** Converts a time that the schema has accepted to milliseconds. */
export function timeMs(text: string): number {
  const parsed = parseDuration(text);
  return parsed.ok ? Number(parsed.value / 1_000_000n) : Number.NaN;
}

/** Converts a limit that the schema has accepted, such as `< 3s`, to milliseconds. */
export function limitMs(text: string): number {
  return timeMs(text.replace(/^<=?\s*/, ''));
}

export const timePattern = String.raw`(?:\d+(?:\.\d+)?(?:ms|s|m|h))+`;

export function time(description: string) {
  const error = 'expected a time such as 150ms, 2s or 1m, at most 24h';
  return z
    .string({ error })
    .regex(new RegExp(`^${timePattern}$`), { error, abort: true })
    .refine((value) => timeMs(value) <= timeMaxMs, { error })
    .describe(description);
}

export function text(error: string) {
  return z.string({ error }).trim().min(1, { error });
}

export function words(description: string, error: string) {
  return text(error).describe(description);
}

export const commandError = 'expected a command, as for the shell';

export function whole(from: number, to: number) {
  const error = `expected a number from ${from} to ${to}`;
  return z.int({ error }).min(from, { error }).max(to, { error });
}
