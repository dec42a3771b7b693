/** The flags that aim a kill at a file call, as words and as JSON. Pure. */

import { integerFrom, object, oneOf, orElse, text } from '../../base/json/json-check.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { listed } from '../../base/text/english.ts';
import { aimedPeriods, type FileAim, fileCallTypes } from '../model/file-call.ts';
import { type Flags, flagValue, flagWords, type Words } from '../model/words.ts';

const calls = [...fileCallTypes, 'any'] as const;
const nthMax = 1_000_000;
/** So many characters fit into `Aim` of disk.h in any encoding. */
const filePattern = /^(?!\.{0,2}\/|--)\P{Cc}{1,255}$/u;
const fileExpected = 'a path relative to the data folder, such as wal/*.log';

export const aimFlags = {
  before: { takes: 'value', valueName: 'CALL', summary: 'Wait for this file call, and kill before it', values: calls },
  file: { takes: 'value', valueName: 'PATTERN', summary: 'With --before: only calls on these files' },
  nth: { takes: 'value', valueName: 'N', summary: 'With --before: the Nth such call (default 1)' },
  during: {
    takes: 'value',
    valueName: 'PERIOD',
    summary: 'With --before: in the next start, a stop or a recovery',
    values: aimedPeriods,
  },
} as const satisfies Flags;

export const aimField = object<FileAim>({
  call: oneOf(calls),
  file: orElse(text(filePattern, fileExpected), undefined),
  nth: integerFrom(1, nthMax),
  during: orElse(oneOf(aimedPeriods), undefined),
});

/** Returns undefined without --before. */
export function parseAim(words: Words): Result<FileAim | undefined, string> {
  const given = Object.keys(aimFlags).filter((name) => words.flags.has(name));
  const repeated = given.find((name) => words.flags.get(name)?.length !== 1);
  if (repeated !== undefined) return err(`--${repeated} is given twice`);
  const call = parseChoice(words, 'before', calls);
  if (!call.ok) return call;
  if (call.value === undefined)
    return given.length === 0 ? ok(undefined) : err(`--${given[0]} needs --before, as in --before sync`);
  const during = parseChoice(words, 'during', aimedPeriods);
  if (!during.ok) return during;
  const [file, nth] = [flagValue(words, 'file'), flagValue(words, 'nth') ?? '1'];
  if (file !== null && !filePattern.test(file)) return err(`invalid --file ${file}: expected ${fileExpected}`);
  if (!/^[1-9]\d*$/.test(nth) || Number(nth) > nthMax)
    return err(`invalid --nth ${nth}: expected an integer from 1 to ${nthMax}`);
  return ok({
    call: call.value,
    nth: Number(nth),
    ...(file && { file }),
    ...(during.value && { during: during.value }),
  });
}

/** Returns undefined without the flag. */
export function parseChoice<Choice extends string>(
  words: Words,
  flag: string,
  choices: readonly Choice[],
): Result<Choice | undefined, string> {
  const value = flagValue(words, flag);
  const choice = choices.find((known) => known === value);
  return value === null || choice !== undefined
    ? ok(choice)
    : err(`invalid --${flag} ${value}: expected ${listed(choices, 'or')}`);
}

export function aimWords({ call, file, nth, during }: FileAim): readonly string[] {
  return flagWords({ before: call, file: file ?? null, nth: nth > 1 && String(nth), during: during ?? null });
}
