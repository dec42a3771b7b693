/** The facts about a write that the rules read. `atomic`, the planner of races and their judge all state them. Pure. */

import type { Answers } from '../scenario/answers.ts';
import { isIncidental, type Role, type RoleOf } from './default-answers.ts';
import type { Exemption, WriteFacts } from './model.ts';
import { type Rule, rulingOn } from './rules/rule.ts';
import type { CommittedWrite } from './writes.ts';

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
  const handlers = new Set(
    executions.map((writes) => writes.find((write) => !write.expires && !isIncidental(roleOf(write, false)))?.caller),
  );
  return ({ caller, isLate }) => isLate || !handlers.has(caller);
}

/** A key also expires if another command of the execution sets its expiry, as after `INCR`. */
export function withExpiries(writes: readonly CommittedWrite[]): readonly CommittedWrite[] {
  const keyOf = ({ server, key }: CommittedWrite): string => `${server} ${key}`;
  const keys = new Set(writes.filter(({ expires }) => expires).map(keyOf));
  return writes.map((write) => (keys.has(keyOf(write)) ? { ...write, expires: true } : write));
}
