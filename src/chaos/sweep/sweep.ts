/** The first part of a search: fails the calls of each action in turn, and adds the results to those of the search. */
import { counted } from '../../base/english.ts';
import { messageOf } from '../../base/thrown.ts';
import { type Outcome, severest } from '../evidence/result.ts';
import type { Exploration } from '../explore/result.ts';
import type { Scenario } from '../scenario/scenario.ts';
import { ActionSweep, type SweepRequest, type TrialCounts } from './action-sweep.ts';
import { Stacks } from './stacks.ts';

export interface Swept
  extends Required<Pick<Exploration, 'outcome' | 'summary' | 'findings' | 'trials' | 'scenarios' | 'actions'>> {
  /** No other faults are wanted, the user has interrupted, or broken data has outlived its stack. */
  readonly endsSearch: boolean;
}

/** Resolves to null if the subject has no actions, or leaves out the fault `call`. */
export async function sweep(request: SweepRequest): Promise<Swept | null> {
  const { scenario } = request.subject;
  if (!isSwept(scenario)) return null;
  if (
    scenario.expect.checks.length === 0 &&
    !scenario.probes.some((probe) => probe.type === 'polled' && probe.isInvariant)
  )
    request.listener.note('without expect, wrong data after a failed call goes unnoticed: add expect: { exec: … }');
  const stacks = new Stacks(request);
  const sweeps = scenario.actions.map(({ name }) => new ActionSweep(name, request, stacks));
  for (const action of sweeps) {
    // What was found before an error, such as a full disk, is still reported.
    await action.run().catch((error) => (action.problem = messageOf(error)));
    if (action.isStackBroken) break;
  }
  const trials = sweeps.flatMap((action) => action.trials);
  const { only } = scenario.explore;
  const wantsOnlyCalls = only.length > 0 && only.every((pattern) => isCallPattern(pattern, scenario));
  const problems = sweeps.flatMap(({ problem }) => problem ?? []);
  const { aborted } = request.interrupted;
  if (aborted) problems.push('interrupted');
  return {
    outcome: severest([...sweeps.map(outcomeOf), aborted ? 'inconclusive' : 'passed']),
    summary: [sweepSummary(sweeps), ...problems].join('; '),
    findings: sweeps.flatMap(({ findings }) => [...findings.values()]),
    trials,
    scenarios: sweeps.flatMap(({ scenarios }) => scenarios),
    actions: sweeps.flatMap(({ sequence }) => sequence ?? []),
    endsSearch: aborted || wantsOnlyCalls || sweeps.some(({ isStackBroken }) => isStackBroken),
  };
}

/** Accounts for every trial, so that the numbers add up to those that were announced. */
function sweepSummary(sweeps: readonly ActionSweep[]): string {
  const trials = sweeps.flatMap((action) => action.trials);
  const total = (key: keyof TrialCounts) => sweeps.reduce((sum, { counts }) => sum + counts[key], 0);
  const unlessZero = (count: number, text: string) => (count === 0 ? '' : `, ${count} ${text}`);
  const untried = trials.filter(({ outcome }) => outcome === 'not-tried').length;
  return [
    `${counted(total('planned'), 'trial')} planned at calls`,
    unlessZero(trials.length - total('planned'), 'added for retries and clean-ups'),
    `: ${trials.length - untried} tried`,
    unlessZero(total('redundant'), 'skipped after a finding at the same call'),
    unlessZero(total('missed'), 'not tried because the call did not come'),
    unlessZero(untried - total('redundant') - total('missed'), 'not tried because the search ended'),
  ].join('');
}

/** Whether a pattern of `only` or `except` is about the sweep, whose trials are not known in advance. */
export function isCallPattern(pattern: string, { actions }: Pick<Scenario, 'actions'>): boolean {
  return actions.length > 0 && pattern.split(/\s+/).includes('call');
}

function isSwept({ actions, explore }: Scenario): boolean {
  return actions.length > 0 && !explore.except.includes('call');
}

/** An action of which no planned trial was tried has shown nothing. */
function outcomeOf({ trials, problem, sequence }: ActionSweep): Outcome {
  const outcomes = trials.flatMap(({ outcome }) => (outcome === 'not-tried' ? [] : outcome));
  const isOpen = problem !== null || sequence === null || (trials.length > 0 && outcomes.length === 0);
  return severest([...outcomes, isOpen ? 'inconclusive' : 'passed']);
}

export function withSweep(result: Exploration, swept: Swept | null): Exploration {
  if (swept === null) return result;
  const trials = [...swept.trials, ...result.trials];
  const hasTried = trials.some(({ outcome }) => outcome !== 'not-tried');
  return {
    ...result,
    outcome: severest([result.outcome, swept.outcome, hasTried ? 'passed' : 'inconclusive']),
    summary: [swept.summary, result.summary].filter((text) => text !== '').join('; '),
    findings: [...swept.findings, ...result.findings],
    trials,
    scenarios: [...result.scenarios, ...swept.scenarios],
    actions: swept.actions,
  };
}
