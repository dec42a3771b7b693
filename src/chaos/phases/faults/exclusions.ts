/** Chooses the faults that the subject allows. */

import type { Complaint } from '../../../base/files/checked-yaml.ts';
import { faultVerbs } from '../../../faults/table.ts';
import { scenarioProblems } from '../../runner/lint/lint.ts';
import { parseScenario } from '../../scenario/parse.ts';
import {
  type ExplorePlan,
  operationsPattern,
  replicationPattern,
  sequencePattern,
  stormPattern,
} from '../../scenario/scenario.ts';
import { sequenceNames } from '../../scenario/sequence-table.ts';
import type { WrittenStep } from '../../search/lab.ts';
import { isAddress } from '../../search/reach.ts';
import { TrialSelection } from '../../search/selection.ts';
import { type Subject, scenarioText } from '../../search/subject.ts';
import { holdOf } from '../../search/timing.ts';
import { endangersData, type FaultChoice, leftOutByUser, termsOf } from './choices.ts';
import { singleFault } from './move.ts';
import { stepsOf } from './trial.ts';

/**
 * Resolves to the reason for each fault that is left out. `spared` are the groups that must not be killed, and
 * `volatile` the groups that must not be restarted.
 */
export async function exclusionsOf(
  subject: Subject,
  selection: TrialSelection,
  choices: readonly FaultChoice[],
  spared: readonly string[],
  volatile: readonly string[] = [],
): Promise<ReadonlyMap<FaultChoice, string>> {
  const reasons = new Map<FaultChoice, string>();
  for (const choice of choices) {
    const forgetful = choice.restarts?.find((cluster) => volatile.includes(cluster));
    if (!selection.allows(termsOf(choice))) reasons.set(choice, leftOutByUser);
    else if (choice.whyUnavailable !== undefined) reasons.set(choice, choice.whyUnavailable);
    else if (forgetful !== undefined)
      reasons.set(choice, `clusters.${forgetful}.persistent is false, so no member is restarted`);
    else if (choice.verb === 'kill' && !choice.staysDown && choice.aim.names.some((name) => spared.includes(name)))
      reasons.set(choice, endangersData);
  }
  const allowed = choices.filter((choice) => !reasons.has(choice));
  return new Map([...reasons, ...(await refusalsOf(subject, allowed))]);
}

/** Finds the patterns of `only` and `except` that match no fault. `except` may name a verb that the run lacks. */
export function* patternComplaints(
  explore: ExplorePlan,
  choices: readonly FaultChoice[],
  isOtherwiseValid = (_pattern: string) => false,
): Generator<Complaint> {
  const known = new Set([...choices.map(({ verb }) => verb), ...choices.flatMap(({ aim }) => aim.names)]);
  const selection = new TrialSelection(explore);
  const allowed = choices.filter((choice) => selection.allows(termsOf(choice)));
  for (const { key, at, pattern } of selection.unmatched()) {
    if (
      isOtherwiseValid(pattern) ||
      (key === 'except' &&
        ([
          ...faultVerbs,
          operationsPattern,
          stormPattern,
          replicationPattern,
          sequencePattern,
          ...sequenceNames,
        ].includes(pattern) ||
          isAddress(pattern)))
    )
      continue;
    const nearest = selection.nearest(pattern);
    const message = `explore.${key}: no fault of this run matches ${pattern}`;
    const hint = nearest === null ? `use words from: ${[...known].join(', ')}` : `did you mean ${nearest}?`;
    yield { path: ['explore', key, at], target: 'value', message, hint };
  }
  if (explore.except.length > 0 && !explore.only.some(isOtherwiseValid) && allowed.length === 0)
    yield {
      path: ['explore', 'except'],
      target: 'key',
      message: 'explore.except: this excludes every fault',
      hint: 'remove a pattern',
    };
}

/** Resolves to the lint error of each fault that cannot work here, such as new certificates without TLS. */
async function refusalsOf(
  subject: Subject,
  choices: readonly FaultChoice[],
): Promise<ReadonlyMap<FaultChoice, string>> {
  if (choices.length === 0) return new Map();
  const problem = await lintError(
    subject,
    stepsOf(choices.map((choice) => singleFault(choice, holdOf(subject.scenario)))),
  );
  if (problem === null) return new Map();
  if (choices.length < 2) return new Map(choices.map((choice) => [choice, problem]));
  const middle = Math.ceil(choices.length / 2);
  return new Map([
    ...(await refusalsOf(subject, choices.slice(0, middle))),
    ...(await refusalsOf(subject, choices.slice(middle))),
  ]);
}

/** The results of `lintError`, by subject and steps. All election sequences ask about the same few faults. */
const lintErrors = new WeakMap<Subject, Map<string, string | null>>();

/** Resolves to the first lint error of the subject with these steps, or to null. */
async function lintError(subject: Subject, steps: readonly WrittenStep[]): Promise<string | null> {
  const known = lintErrors.getOrInsertComputed(subject, () => new Map<string, string | null>());
  const key = JSON.stringify(steps);
  if (!known.has(key)) {
    const { file, flags, scenario } = subject;
    const parsed = parseScenario(
      file,
      scenarioText(subject, { steps, seed: 0, cwd: scenario.cwd, isPortable: scenario.isPortable }),
    );
    const [problem] = parsed.ok ? await scenarioProblems(parsed.value, file, flags) : parsed.error;
    known.set(key, problem?.message ?? null);
  }
  return known.get(key) ?? null;
}
