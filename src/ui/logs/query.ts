/**
 * What the user searches for: a regular expression, as `clusterctl logs --grep` takes it. It is tried on the line as the process wrote it,
 * and without its colours. If it contains `=`, it is also tried on the line as the pane shows it, where fields are `name=value`. Pure but for Buffer.
 */

import { err, ok, type Result } from '../../base/result.ts';
import { messageOf } from '../../base/thrown.ts';
import { type MemberNames, patternWithIds } from './member-names.ts';

export interface Query {
  /** What the user has typed. */
  readonly pattern: string;
  /** The same with the ids of members beside their names, because lines are written with ids. */
  readonly written: string;
  readonly ignoreCase: boolean;
  /** Tests a single line, and keeps no state between tests. */
  readonly regex: RegExp;
  /**
   * Bytes that every matching line without colours contains, or null if none are known. With `asShown` this is true only for lines in which JSON has not
   * escaped characters by their code (`\\u0074` for `t`).
   */
  readonly literal: Buffer | null;
  /** Whether a test of a single line may take forever. */
  readonly mayRunAway: boolean;
  /** Whether lines also match if they do so only in the form in which they are shown. */
  readonly asShown: boolean;
}

/** The longest pattern that can be typed. */
const patternCharactersMax = 500;

/** Parses a pattern, which must not be empty. The error is for the user. */
export function parseQuery(
  pattern: string,
  ignoreCase: boolean,
  names: MemberNames = new Map(),
): Result<Query, string> {
  if (pattern.length > patternCharactersMax) return err(`longer than ${patternCharactersMax} characters`);
  try {
    const written = patternWithIds(pattern, names);
    const regex = new RegExp(written, ignoreCase ? 'iu' : 'u');
    const asShown = pattern.includes('=');
    const literal = asShown ? nameOf(written, ignoreCase) : literalOf(written, ignoreCase);
    return ok({ pattern, written, ignoreCase, regex, literal, mayRunAway: repeats.test(pattern), asShown });
  } catch (error) {
    const text = messageOf(error);
    return err(text.replace(/^Invalid regular expression: \/.*\/[a-z]*: /su, ''));
  }
}

/** Matches the signs that repeat something. Without them, a pattern cannot be tried on a text in more ways than the text has places. */
const repeats = /[*+?{]/;

/** Characters that stand for something other than themselves. */
const special = /[\\^$.*+?()[\]{}|/]/;
/** Matches signs that repeat the character before them, possibly zero times. */
const optional = /[*?{]/;

/** Returns the end of the name before `=`. It comes from one place in the line, and is written there as it is shown. */
function nameOf(pattern: string, ignoreCase: boolean): Buffer | null {
  const before = literalOf(pattern, ignoreCase)?.toString().split('=', 1)[0] ?? '';
  const name = /[\w-]*$/.exec(before)?.[0] ?? '';
  return name.length < literalCharactersMin ? null : Buffer.from(name);
}

function literalOf(pattern: string, ignoreCase: boolean): Buffer | null {
  if (pattern.replaceAll(/\\./gsu, '').includes('|')) return null;
  const characters = [...pattern.replace(/^\^/, '')];
  let literal: string[] = [];
  for (let at = 0; at < characters.length; at++) {
    let character = characters[at] ?? '';
    if (character === '\\' && special.test(characters[at + 1] ?? '')) character = characters[++at] ?? '';
    else if (special.test(character)) break;
    if (optional.test(characters[at + 1] ?? '')) break;
    literal.push(character);
    if (characters[at + 1] === '+') break;
  }
  // This character stands for a byte that is not UTF-8.
  const bad = literal.indexOf('\ufffd');
  if (bad >= 0) literal = literal.slice(0, bad);
  if (ignoreCase) {
    const cased = literal.findIndex((character) => /\p{L}|[^\0-\x7f]/u.test(character));
    if (cased >= 0) literal = literal.slice(0, cased);
  }
  return literal.length < literalCharactersMin ? null : Buffer.from(literal.join(''));
}

/** The shortest text that is worth looking for. A single character is in every line. */
const literalCharactersMin = 2;
