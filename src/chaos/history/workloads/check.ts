/** Runs the checkers of a workload on each key of its history. */

import { counted } from '../../../base/text/english.ts';
import type { Verdict } from '../verdict.ts';
import { type CheckLimits, type Finding, findingsOf, type Verdicts } from '../verdict.ts';
import { checkWriteGap } from '../write-gap.ts';
import { checkCounter } from './counter.ts';
import { andMore, entryOf, passed, undecided } from './describe.ts';
import { finalState } from './final-state.ts';
import {
  type Consistency,
  consistencies,
  guaranteesProblem,
  hasChanged,
  isWrite,
  type KeyHistory,
  mayHaveChanged,
  type Objections,
  type Operation,
  type Workload,
  type WorkloadHistory,
} from './history.ts';
import { checkLock, refusalsWhileHeld } from './lock.ts';
import { checkQueue } from './queue.ts';
import { checkRegister } from './register.ts';
import { checkSet } from './set.ts';
import { sortedBy } from './sweep.ts';

const checkers: Readonly<Record<Workload, (key: KeyHistory) => Objections>> = {
  register: checkRegister,
  set: checkSet,
  counter: checkCounter,
  queue: checkQueue,
  lock: checkLock,
};

export function checkWorkload(history: WorkloadHistory, limits: CheckLimits): readonly Finding[] {
  const { mistakes } = history;
  return findingsOf({
    client: mistakes.length === 0 ? null : undecided(`${mistakes[0]}${andMore(mistakes.length)}`),
    history: emptiness(history),
    ...checkKeys(history, limits.isUnfinished),
    'write gap': writeGapOf(history, limits),
  });
}

/** Returns the strongest consistency below the history's own that the history does not break. Null if there is none. */
export function weakerConsistency(history: WorkloadHistory, isUnfinished = false): Consistency | null {
  const { workload, guarantees } = history;
  const holds = (consistency: Consistency) =>
    guaranteesProblem(workload, { ...guarantees, consistency }) === null &&
    Object.values(checkKeys({ ...history, guarantees: { ...guarantees, consistency } }, isUnfinished)).every(
      (verdict) => verdict?.type !== 'failed',
    );
  return consistencies.slice(consistencies.indexOf(guarantees.consistency) + 1).find(holds) ?? null;
}

/** Gives each check its worst verdict on any key. */
function checkKeys(history: WorkloadHistory, isUnfinished = false): Verdicts {
  const keys = Map.groupBy(history.operations, ({ key }) => key);
  const nodes = new Set(history.operations.map(({ node }) => node));
  nodes.delete('');
  // A queue is not drained through followers that reject every request. The recovery phase has tried those.
  if (history.workload === 'queue' && history.operations.some(({ phase }) => phase === 'recovery')) nodes.clear();
  const answers = history.operations.filter(({ outcome }) => outcome === 'ok').length;
  const clean = passed(`nothing wrong in ${counted(answers, 'answer')} about ${counted(keys.size, 'key')}`);
  const rankOf = (verdict: Verdict) =>
    verdict === clean ? -1 : ['passed', 'undecided', 'failed'].indexOf(verdict.type);
  const worst: Record<string, Verdict> = {};
  for (const [key, operations] of keys) {
    const { finals, objections } = isUnfinished
      ? { finals: [], objections: {} }
      : finalState(history, key, operations, nodes);
    const found = {
      ...checkers[history.workload]({ ...history.guarantees, initial: history.initial, key, operations, finals }),
      ...objections,
    };
    for (const [check, verdict] of Object.entries(found)) {
      const before = worst[check] ?? clean;
      worst[check] = verdict !== null && rankOf(verdict) > rankOf(before) ? verdict : before;
    }
  }
  return worst;
}

/** A history in which the store has done nothing breaks no promise, and proves none. The first pass does not count. */
function emptiness({ workload, operations }: WorkloadHistory): Verdict | null {
  const counting = operations.filter(({ phase }) => phase !== 'first');
  const { error = '' } = counting.findLast((operation) => operation.error !== '') ?? {};
  const nothing = (text: string) => undecided(error === '' ? text : `${text}; the last error was: ${error}`);
  if (counting.length < operations.length && !counting.some(hasChanged))
    return nothing('no write was acknowledged after the first pass');
  const showsSomething = ({ type, outcome, answer }: Operation) =>
    outcome === 'ok' && (workload === 'lock' ? Boolean(answer) : type === 'read' || answer !== null);
  if (!counting.some(showsSomething)) return nothing('no response contains data that can be checked');
  const firstWriteMs = operations.find(mayHaveChanged)?.callMs ?? Infinity;
  const isObserved = counting.some((operation) => showsSomething(operation) && operation.returnMs >= firstWriteMs);
  return isObserved || !operations.some(({ type }) => isWrite(type))
    ? null
    : nothing('no read follows a successful write');
}

function writeGapOf({ operations, hasClock }: WorkloadHistory, limits: CheckLimits): Verdict | null {
  const { writeGapMs: maxMs } = limits;
  const writes = operations.filter(({ type, phase }) => isWrite(type) && phase === 'steps');
  const acknowledged = sortedBy(
    [...writes.filter(hasChanged), ...refusalsWhileHeld(operations)],
    ({ returnMs }) => returnMs,
  );
  // A run's clients want to write throughout the steps, also while they are stuck in other operations.
  const isRun = operations.some(({ phase }) => phase === 'recovery');
  const tries = isRun
    ? operations.filter(({ phase, type, outcome }) => phase === 'steps' && (isWrite(type) || outcome !== 'ok'))
    : writes;
  if (!hasClock || (acknowledged.length === 0 && maxMs === null))
    return maxMs === null
      ? null
      : undecided(
          hasClock ? 'no write was acknowledged' : 'the history has no timestamps: add :time to each operation',
        );
  const [fromMs, toMs] = [tries[0]?.callMs ?? 0, tries.at(-1)?.callMs ?? 0];
  return checkWriteGap({ fromMs, toMs, acknowledged, witnessOf: (write) => [entryOf(write)] }, limits);
}
