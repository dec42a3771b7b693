/** The facts about a write that the rules read. `atomic`, the planner of races and their judge all state them. Pure. */

import { type Answers, mapAnswers } from '../scenario/answers.ts';
import { isIncidental, type Role, type RoleOf } from './default-answers.ts';
import type { Exemption, WriteFacts } from './model.ts';
import { type Rule, rulingOn } from './rules/rule.ts';
import { type CommittedWrite, isSameStatement } from './writes.ts';

/** Returns the facts that one write shows by itself. The others are those of ordinary data. */
export function factsOf(write: CommittedWrite, role: Role | null): WriteFacts {
  return {
    ...write,
    role,
    isRegular: true,
    alwaysExpires: write.expires === true,
    setsOnlyTimes: false,
    isConstant: false,
    isPrepared: false,
    isLeftToExpect: false,
    queuesJob: false,
    isInOutbox: false,
    isTemporary: false,
    isForwarded: false,
    isPurpose: false,
  };
}

/** Applies the rules of the stage `kind`. */
export function withExemption<Facts extends WriteFacts>(
  write: Facts,
  answers: Answers,
  rules: readonly Rule[],
): Facts & { readonly exemption: Exemption | null } {
  const ruling = rulingOn(rules, 'kind', { write, answers });
  return {
    ...write,
    exemption: ruling?.effect === 'ignore' ? { id: ruling.id, sentence: ruling.sentence } : null,
    ...(ruling?.effect === 'require' && { role: null }),
  };
}

/**
 * Returns a function that says whether a worker makes a write, or the write follows the end of the action. The process
 * that makes the first write of data in an execution handles the action, and every other process is a worker.
 */
export function deferredFilter(
  executions: readonly (readonly CommittedWrite[])[],
  roleOf: RoleOf,
): (write: CommittedWrite) => boolean {
  const isData = (write: CommittedWrite): boolean => !write.expires && !isIncidental(roleOf(write, false));
  const handlers = new Set(executions.map((writes) => withoutLeadingPolls(writes.filter(isData))[0]?.caller));
  return ({ caller, isLate }) => isLate || !handlers.has(caller);
}

/**
 * A worker's poll, or the end of its last job, can precede the action's first write. Such writes have no id, and the
 * worker makes each of them again after another process has written the id.
 */
function withoutLeadingPolls(writes: readonly CommittedWrite[]): readonly CommittedWrite[] {
  const at = writes.findIndex(({ caller }) => caller !== writes[0]?.caller);
  const later = writes.slice(at);
  const recurs = (write: CommittedWrite): boolean =>
    !write.hasId && later.some((other) => isSameStatement(other, write));
  return at > 0 && later[0]?.hasId === true && writes.slice(0, at).every(recurs) ? later : writes;
}

/** Replaces a name such as `POST /` with those of the operations that are sent to that URL, such as `POST / PutItem`. */
export function withOperations(answers: Answers, writes: readonly CommittedWrite[]): Answers {
  const namesFor = (name: string): readonly string[] => {
    const named = writes.filter(
      ({ target, ambiguity }) => target === name || (ambiguity === 'operation' && target.replace(/ \w+$/, '') === name),
    );
    return named.length === 0 ? [name] : named.map(({ target }) => target);
  };
  return mapAnswers((answer) => [...new Set(answers[answer].flatMap(namesFor))]);
}

/** A key also expires if another command of the execution sets its expiry, as after `INCR`. */
export function withExpiries(writes: readonly CommittedWrite[]): readonly CommittedWrite[] {
  const keyOf = ({ server, key }: CommittedWrite): string => `${server} ${key}`;
  const keys = new Set(writes.filter(({ expires }) => expires).map(keyOf));
  return writes.map((write) => (keys.has(keyOf(write)) ? { ...write, expires: true } : write));
}
