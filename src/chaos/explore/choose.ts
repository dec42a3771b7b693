/** Chooses the faults that the subject allows. */
import type { Complaint } from '../../base/files/checked-yaml.ts';
import { faultVerbs } from '../../faults/table.ts';
import { scenarioProblems } from '../runner/lint.ts';
import { parseScenario } from '../scenario/parse.ts';
import type { ExplorePlan } from '../scenario/scenario.ts';
import { type Candidate, isWanted, matches } from './candidates.ts';
import { holdOf } from './plan.ts';
import { isAddress } from './reach.ts';
import { type Subject, scenarioText } from './subject.ts';
import { stepsOf } from './trial.ts';

/** Resolves to the reason for each fault that is left out. `spared` are the groups that must not be killed. */
export async function exclusionsOf(
  subject: Subject,
  candidates: readonly Candidate[],
  spared: readonly string[],
): Promise<ReadonlyMap<Candidate, string>> {
  const reasons = new Map<Candidate, string>();
  for (const candidate of candidates) {
    if (!isWanted(candidate, subject.scenario.explore)) reasons.set(candidate, 'left out by explore');
    else if (candidate.verb === 'kill' && candidate.aim.names.some((name) => spared.includes(name)))
      reasons.set(candidate, 'it could damage data outside the state folder');
  }
  const allowed = candidates.filter((candidate) => !reasons.has(candidate));
  return new Map([...reasons, ...(await refusalsOf(subject, allowed))]);
}

/** Finds the patterns of `only` and `except` that match no fault. `except` may name a verb that the run lacks. */
export function* patternComplaints(
  explore: ExplorePlan,
  candidates: readonly Candidate[],
  isOtherwiseValid = (_pattern: string) => false,
): Generator<Complaint> {
  const known = new Set([...candidates.map(({ verb }) => verb), ...candidates.flatMap(({ aim }) => aim.names)]);
  for (const key of ['only', 'except'] as const)
    for (const [at, pattern] of explore[key].entries()) {
      if (
        isOtherwiseValid(pattern) ||
        candidates.some((candidate) => matches(candidate, pattern)) ||
        (key === 'except' && (faultVerbs.includes(pattern) || isAddress(pattern)))
      )
        continue;
      const message = `explore.${key}: no fault of this run matches ${pattern}`;
      yield { path: ['explore', key, at], target: 'value', message, hint: `use words from: ${[...known].join(', ')}` };
    }
  if (
    explore.except.length > 0 &&
    !explore.only.some(isOtherwiseValid) &&
    !candidates.some((candidate) => isWanted(candidate, explore))
  )
    yield {
      path: ['explore', 'except'],
      target: 'key',
      message: 'explore.except: this excludes every fault',
      hint: 'remove a pattern',
    };
}

/** Resolves to the lint error of each fault that cannot work here, such as new certificates without TLS. */
async function refusalsOf(subject: Subject, candidates: readonly Candidate[]): Promise<ReadonlyMap<Candidate, string>> {
  const { file, flags, scenario } = subject;
  const steps = stepsOf(candidates.map((candidate) => ({ candidate, ms: holdOf(scenario), isBehind: false })));
  const parsed = parseScenario(file, scenarioText(subject, { steps, seed: 0, cwd: scenario.cwd }));
  const [problem] = parsed.ok ? await scenarioProblems(parsed.value, file, flags) : parsed.error;
  if (problem === undefined) return new Map();
  if (candidates.length < 2) return new Map(candidates.map((candidate) => [candidate, problem.message]));
  const middle = Math.ceil(candidates.length / 2);
  return new Map([
    ...(await refusalsOf(subject, candidates.slice(0, middle))),
    ...(await refusalsOf(subject, candidates.slice(middle))),
  ]);
}
