/** Checks faults that other programs send as JSON. docs/spec/control-protocol.md describes their fields. Pure. */

import { numberFrom, object, oneOf } from '../../base/json/json-check.ts';
import { err, type Result } from '../../base/result.ts';
import type { FaultFacts } from '../../supervisor/observe/model.ts';
import { type FaultCommand, faultVerbs, type Injection, isInjection, verbCalled } from '../table.ts';
import { timeMaxMs, times } from './parse.ts';

/** Returns the command, or says which of its fields is wrong. */
export function checkFaultCommand(value: object): Result<FaultCommand, string> {
  const verb = verbCalled('type' in value ? value.type : null);
  if (verb === undefined) return err(`fault.type: expected one of ${faultVerbs.join(', ')}`);
  const given = times.filter(({ field, trait }) => field in value && verb[trait] === true);
  const timed = Object.fromEntries(given.map(({ field, minMs }) => [field, numberFrom(minMs, timeMaxMs)]));
  // The fields of the verb are those of its command, which the type of the whole table no longer shows.
  const checked = object({ type: oneOf([verb.type]), ...verb.fields, ...timed })(value, 'fault') as Result<
    FaultCommand,
    string
  >;
  const together = checked.ok ? verb.checkTogether?.(checked.value) : undefined;
  return together?.ok === false ? together : checked;
}

/** Returns the typed command of a fault, or null if another release has sent none or an unknown one. */
export function injectionOf({ injection = {} }: Pick<FaultFacts, 'injection'>): Injection | null {
  const checked = checkFaultCommand(injection);
  return checked.ok && isInjection(checked.value) ? checked.value : null;
}
