/**
 * Reads YAML as etcd reads its configuration file. Go's YAML parser turns it into JSON, and its fields are then found regardless of case.
 */
import type { Scalar } from 'yaml';
import { parseGoInt, parseGoUint } from '../go/number.ts';
import { err, ok, type Result } from '../result.ts';
import { findUndecoded } from '../text/decode-text.ts';
import { YamlText } from './yaml.ts';

/** Returns the values. Integers are bigints, and keys are in lower case. The error is for people, and names the line. */
export function readGoYaml(text: string): Result<unknown, string> {
  const undecoded = findUndecoded(text);
  const yaml = new YamlText(text, { lenient: true });
  const value = undecoded === null ? yaml.read(goScalar) : err({ ...undecoded, offset: undecoded.at });
  if (value.ok) return ok(folded(value.value));
  const { offset, message, hint } = value.error;
  return err(`line ${yaml.position(offset).line}: ${message}${hint === undefined ? '' : ` (${hint})`}`);
}

const words = new Map<string, boolean | null>([
  ...['y', 'Y', 'yes', 'Yes', 'YES', 'true', 'True', 'TRUE', 'on', 'On', 'ON'].map((word) => [word, true] as const),
  ...['n', 'N', 'no', 'No', 'NO', 'false', 'False', 'FALSE', 'off', 'Off', 'OFF'].map((word) => [word, false] as const),
  ...['', '~', 'null', 'Null', 'NULL'].map((word) => [word, null] as const),
]);

/** Reads a scalar by the rules of YAML 1.1 as Go applies them: 0o17 and 017 are numbers, but 12:30 and 2024-01-01 are not. */
export function goScalar({ source = '', type, tag }: Scalar): string | bigint | number | boolean | null {
  const isText = type !== 'PLAIN' && tag === undefined;
  if (isText || tag === 'tag:yaml.org,2002:str') return source;
  const word = words.get(source);
  if (word !== undefined) return word;
  const digits = source.replaceAll('_', '');
  const integer = /^[-+]?\d/.test(digits) ? firstOf(parseGoInt(digits), parseGoUint(digits, 64)) : null;
  if (integer !== null) return integer;
  return /^[-+]?(?:\.\d+|\d+(?:\.\d*)?)(?:[eE][-+]?\d+)?$/.test(digits) ? Number(digits) : source;
}

function firstOf(...parsed: readonly Result<bigint, unknown>[]): bigint | null {
  for (const one of parsed) if (one.ok) return one.value;
  return null;
}

/** Puts keys into lower case. If several differ only in case, the last one in Go's order counts. */
function folded(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(folded);
  if (typeof value !== 'object' || value === null) return value;
  const entries = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1));
  return Object.fromEntries(entries.map(([key, inner]) => [key.toLowerCase(), folded(inner)]));
}
