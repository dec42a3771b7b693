/** Splits the words of a fault into operands and flags, and reads the values that occur in them. Pure. */
import { formatDuration, parseDuration } from '../base/duration.ts';
import { err, ok, type Result } from '../base/result.ts';
import { delayMaxMs } from './limits.ts';

/** Whether a flag takes no value, needs one, or can do without. */
export type FlagKind = 'none' | 'value' | 'optional';
export type Flags = Readonly<Record<string, FlagKind>>;

export interface Words {
  readonly operands: readonly string[];
  readonly flags: ReadonlyMap<string, readonly string[]>;
}

export function splitWords(verb: string, kinds: Flags, words: readonly string[]): Result<Words, string> {
  const operands: string[] = [];
  const flags = new Map<string, string[]>();
  for (let at = 0; at < words.length; at++) {
    const word = words[at] ?? '';
    const [, name, text] = /^--?([a-z-]+)(?:=(.*))?$/.exec(word) ?? [];
    if (name === undefined) {
      operands.push(word);
      continue;
    }
    const kind = Object.hasOwn(kinds, name) ? kinds[name] : undefined;
    if (kind === undefined) return err(`fault ${verb}: there is no --${name}; ${possibleFlags(kinds)}`);
    const next = words[at + 1];
    const takesNext = text === undefined && kind !== 'none' && next !== undefined && !next.startsWith('--');
    if (kind === 'value' && text === undefined && !takesNext) return err(`fault ${verb}: --${name} needs a value`);
    if (kind === 'none' && text !== undefined) return err(`fault ${verb}: --${name} takes no value`);
    if (takesNext) at++;
    flags.set(name, [...(flags.get(name) ?? []), text ?? (takesNext ? next : '')]);
  }
  return ok({ operands, flags });
}

export function possibleFlags(kinds: Flags): string {
  const names = Object.keys(kinds);
  return names.length === 0 ? 'it takes no flags' : `there are ${names.map((name) => `--${name}`).join(', ')}`;
}

/** Returns the last value of a flag, or null if it is not there. */
export function flagValue({ flags }: Words, name: string): string | null {
  return flags.get(name)?.at(-1) ?? null;
}

/** Returns the only operand. `wanted` says what it is. */
export function only(operands: readonly string[], wanted: string): Result<string, string> {
  const [first, second] = operands;
  if (first === undefined) return err(`say ${wanted}`);
  return second === undefined ? ok(first) : err(`one at a time: ${first}, then ${second}`);
}

/** Returns null if the text is no time from 0 to `maxMs`. */
export function milliseconds(text: string, maxMs = delayMaxMs): number | null {
  const ms = signedMilliseconds(text);
  return ms !== null && ms >= 0 && ms <= maxMs ? ms : null;
}

export function signedMilliseconds(text: string): number | null {
  const duration = parseDuration(text);
  return duration.ok ? Number(duration.value / 1_000n) / 1_000 : null;
}

/** Returns the share (0 to 1) that a text such as `5%` names. Null if it names none, or nothing. */
export function shareOf(text: string): number | null {
  const [, digits] = /^(\d{1,3}(?:\.\d{1,4})?)%?$/.exec(text) ?? [];
  const share = Number(digits) / 100;
  return share > 0 && share <= 1 ? share : null;
}

export function formatShare(share: number): string {
  return `${Number((share * 100).toFixed(4))}%`;
}

/** Formats a time as somebody would type it: `50ms`, `1.5s`. */
export function formatMs(ms: number): string {
  return formatDuration(BigInt(Math.round(ms * 1_000)) * 1_000n);
}
