/** The result of one step, before it has its place among the results of the scenario. */

import { invariant } from '../../../base/assert.ts';
import type { Qualifier } from '../../../base/notices/qualifier.ts';
import type { CheckReport, StepResult } from '../../result/result.ts';
import { excuseMissedProgress } from '../context/missed-progress.ts';
import type { StepContext } from '../context/step-context.ts';
import { judge } from '../judge.ts';

export type Verdict = Pick<
  StepResult,
  | 'outcome'
  | 'detail'
  | 'when'
  | 'downMs'
  | 'hasUnjudgedHang'
  | 'failover'
  | 'observed'
  | 'isPartial'
  | 'unsentWrites'
  | 'isUndeposed'
  | 'unmetExpectation'
>;

/** The result of a step. */
export interface Done extends Verdict {
  /** The ids of the faults that stay active after the step, if any. */
  readonly faults?: readonly string[];
  /** When these heal by themselves, or a little earlier. */
  readonly healsMs?: number;
  /** When the last of them was injected. */
  readonly injectedMs?: number;
  /** Why the step may have done less than it says. The run reports it with the step's line. */
  readonly warning?: Qualifier;
}

/** Returns the result of a step that has run out of time. */
export function late(context: StepContext, startMs: number, detail: string): Done {
  const when = { fromMs: startMs, toMs: context.clock.monotonicMs() };
  return excuseMissedProgress<Done>({ outcome: 'failed', detail, when }, context);
}

/** Returns the result of a step that needs a crashed member. The crash fails a check of its own. */
export function endedByCrash(member: string): Done {
  return { outcome: 'inconclusive', detail: `ended, because ${member} has crashed` };
}

/** Joins the results of one fault on each member of a name. */
export function together([first, ...others]: readonly Done[]): Done {
  invariant(first !== undefined, 'a name stands for a member at least');
  if (others.length === 0) return first;
  const all = [first, ...others];
  const observed = all.flatMap((done) => done.observed ?? []).join(', ');
  return {
    ...(all.find(({ outcome }) => outcome !== 'passed') ?? first),
    detail: all.map(({ detail }) => detail).join('; '),
    faults: all.flatMap(({ faults = [] }) => faults),
    ...(observed !== '' && { observed }),
  };
}

/** Returns the verdict on a step together with its expectations. */
export function withAnswers(done: Verdict, reports: readonly CheckReport[]): Verdict {
  const answers = reports.map(judge);
  const bad =
    answers.find(({ outcome }) => outcome === 'failed') ?? answers.find(({ outcome }) => outcome !== 'passed');
  const output = bad === undefined ? answers.map(({ detail }) => detail) : [`expected ${bad.name}: ${bad.detail}`];
  const { outcome, when } = bad ?? done;
  return {
    outcome,
    detail: [done.detail, ...output].filter((text) => text !== '').join('; '),
    when,
    ...(bad && { unmetExpectation: bad.name }),
    ...(done.failover && { failover: done.failover }),
    ...(done.observed !== undefined && { observed: done.observed }),
    ...(done.isUndeposed && { isUndeposed: true }),
    ...(done.downMs !== undefined && { downMs: done.downMs }),
    ...(done.hasUnjudgedHang && { hasUnjudgedHang: true }),
    ...(done.isPartial && { isPartial: true }),
    ...(done.unsentWrites !== undefined && { unsentWrites: done.unsentWrites }),
  };
}
