/** The facts about a write that the rules read. `atomic`, the planner of races and their judge all state them. Pure. */

import type { Answers } from '../scenario/answers.ts';
import { isIncidental, type Role, type RoleOf } from './default-answers.ts';
import { type Rule, type Ruling, rulingOn } from './rules/rule.ts';
import type { CommittedWrite } from './writes.ts';

export interface WriteFacts extends CommittedWrite {
  /** What its name suggests. Null if a rule requires it. */
  readonly role: Role | null;
  /** Every execution without faults makes it. In a race, at least half of the controls do. */
  readonly isRegular: boolean;
  readonly alwaysExpires: boolean;
  /** All values that it stores look like times. Only races compare the values of columns. */
  readonly setsOnlyTimes: boolean;
  /** Every execution stores the same value at the same key, and `prepare` does not reset it. */
  readonly isConstant: boolean;
  /** It changes a table into which `prepare` has inserted rows. */
  readonly isPrepared: boolean;
  /** Its table or key holds jobs. */
  readonly isInOutbox: boolean;
  /** It is an insert that a delete cancels, or that delete. The insert of a job for a worker is not temporary. */
  readonly isTemporary: boolean;
  /** It is a request to a process whose own writes are compared. */
  readonly isForwarded: boolean;
  /** The rules would excuse all writes of the action, and this is one that the action exists for. */
  readonly isPurpose: boolean;
  /** The action was seen to fail when the request of this write was lost. */
  readonly isVital?: true;
}

/** The rule that leaves a kind of write out of the comparison. */
export type Exemption = Pick<Ruling<'kind'>, 'id' | 'sentence'>;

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
