/** Parses and formats the arguments of a fault, such as `partition --isolate leader`. Pure. */
import type { Hint } from '../../base/notices/qualifier.ts';
import { repeatedFlagHint } from '../../base/notices/repeated-flag.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { shellWord, shellWords } from '../../base/shell/shell-word.ts';
import type { Verb } from '../model/kind.ts';
import { type Flags, flagValue, formatMs, milliseconds, splitWords } from '../model/words.ts';
import { type FaultCommand, faultVerbs, type Injection, isInjection, kindOf, verbCalled, verbOf } from '../table.ts';

/** The duration flags, with the trait that allows each. Faster flapping would have no visible effect. */
export const times = [
  { flag: 'flap', field: 'flapMs', trait: 'flaps', minMs: 20, summary: 'On for this time, then off, and so on' },
  { flag: 'for', field: 'forMs', trait: 'lasts', minMs: 1, summary: 'Heal it after this time' },
] as const;
export const timeMaxMs = 24 * 60 * 60_000;

/** Returns all flags of a verb, including the flags of the verb's times. */
export function flagsOf(verb: Verb<FaultCommand>): Flags {
  const timed = times.filter(({ trait }) => verb[trait] === true);
  return {
    ...verb.flags,
    ...Object.fromEntries(timed.map(({ flag, summary }) => [flag, { takes: 'value', valueName: 'TIME', summary }])),
  };
}

/** Parses a command, whose first word is the verb. The error is a sentence that says what is possible. */
export function parseFault([first, ...rest]: readonly string[]): Result<FaultCommand, string> {
  const verb = verbCalled(first);
  if (verb === undefined) {
    const problem = first === undefined ? 'fault: missing command' : `fault: unknown command ${first}`;
    return err(`${problem}; expected one of ${faultVerbs.join(', ')}`);
  }
  const words = splitWords(verb.type, flagsOf(verb), rest);
  if (!words.ok) return words;
  const parsed = verb.parse(words.value);
  if (!parsed.ok) return err(`fault ${first}: ${parsed.error}`);
  let command = parsed.value;
  for (const { flag, field, minMs } of times) {
    const text = flagValue(words.value, flag);
    if (text === null) continue;
    const ms = milliseconds(text, timeMaxMs);
    if (ms === null || ms < minMs) {
      return err(
        `fault ${first}: --${flag} ${text}: expected a time such as 5s or 500ms, of ${formatMs(timeMaxMs)} at most`,
      );
    }
    command = { ...command, [field]: ms };
  }
  const nested = nestedFault(command);
  return nested.ok ? ok(command) : nested;
}

/** Returns a hint for each flag of a valid command that has lost a value, as `--for` in `--for 1s --for 2s`. */
export function repeatedFlagHints([first, ...rest]: readonly string[]): readonly Hint[] {
  const verb = verbCalled(first);
  if (verb === undefined) return [];
  const flags = flagsOf(verb);
  const words = splitWords(verb.type, flags, rest);
  if (!words.ok) return [];
  return [...words.value.flags]
    .filter(([name, values]) => flags[name]?.isRepeatable !== true && new Set(values).size > 1)
    .map(([name]) => repeatedFlagHint(`--${name}`));
}

/** Returns the fault that a command sets off at a call of `caller`, or null if the command sets off no fault. */
export function nestedFault(command: FaultCommand, caller?: string): Result<Injection | null, string> {
  const text = verbOf(command).setsOff?.(command, caller) ?? null;
  if (text === null) return ok(null);
  const words = shellWords(text);
  const parsed = words === null ? err(`unterminated quote in ${text}`) : parseFault(words);
  if (!parsed.ok) return parsed;
  const nested = parsed.value;
  // A load has to be told of a restore in advance.
  if (isInjection(nested) && kindOf(nested).goesBackTo === undefined) return ok(nested);
  return err(`fault ${command.type} cannot trigger ${nested.type}: name a fault such as kill leader`);
}

/** Returns a valid command, followed by the faults that the command sets off. */
export function withNestedFaults(command: Injection): readonly Injection[] {
  const nested = nestedFault(command);
  return nested.ok && nested.value !== null ? [command, ...withNestedFaults(nested.value)] : [command];
}

/** Returns the arguments that `parseFault` reads as this command. */
export function faultWords(command: FaultCommand): readonly string[] {
  const timed = times.flatMap(({ flag, field }) => {
    const ms = command[field];
    return ms === undefined ? [] : [`--${flag}`, formatMs(ms)];
  });
  return [command.type, ...verbOf(command).format(command), ...timed];
}

/** Returns a command as people type it after `clusterctl fault`, quoted for a shell. */
export function formatFault(command: FaultCommand): string {
  return faultWords(command).map(shellWord).join(' ');
}
