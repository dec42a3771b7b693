/** Explores a subject from its first run to the result: learn, plan, search. */

import { basename } from 'node:path';
import { counted } from '../../base/english.ts';
import type { Complaint } from '../../base/files/checked-yaml.ts';
import { seededRandom } from '../../base/prng.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { messageOf } from '../../base/thrown.ts';
import { causesOf } from '../evidence/causes.ts';
import { severest } from '../evidence/result.ts';
import { candidatesOf, isWanted } from './candidates.ts';
import type { Failure, Ran } from './confirm.ts';
import { type LabOptions, ProcessLab } from './lab.ts';
import { learn, patternComplaints, refusalsOf } from './learn.ts';
import { planOf } from './plan.ts';
import { type Exploration, type Finding, learnedText, outcomeOf, progressText, summaryText } from './result.ts';
import { type Entry, newEntry, Search } from './search.ts';
import { noTotals } from './totals.ts';
import { trialWords } from './trial.ts';
import { writeFinding } from './write.ts';

export interface ExploreRequest extends LabOptions {
  /** The folder for the scenarios that are found. */
  readonly out: string;
  readonly listener: ExploreListener;
}

export interface ExploreListener {
  /** From now on, `status` tells what is happening. */
  watch(status: () => string): void;
  note(text: string): void;
  found(finding: Finding): void;
}

export interface Explored {
  readonly result: Exploration;
  /** Empty unless the run without faults has passed. */
  readonly entries: readonly Entry[];
}

/** With `forMs: 0`, it only plans. The error has the mistakes in the key `explore`, which show only once the faults are known. */
export async function explore(request: ExploreRequest): Promise<Result<Explored, readonly Complaint[]>> {
  const { subject, seed, listener, interrupted } = request;
  const { scenario } = subject;
  const lab = new ProcessLab(request);
  listener.watch(() => 'a run without faults');
  const first = await learn(subject, lab, (text) => listener.note(text));
  const start = startOf(first, request);
  const topology = first?.result.topology;
  if (start.outcome !== 'passed' || topology === undefined) return ok({ result: start, entries: [] });

  const fitting = candidatesOf(topology);
  const complaints = [...patternComplaints(scenario.explore, fitting)];
  if (complaints.length > 0) return err(complaints);
  const wanted = fitting.filter((one) => isWanted(one, scenario.explore));
  const refusals = await refusalsOf(subject, wanted);
  const random = seededRandom(seed);
  const plan = planOf(
    scenario,
    wanted.filter((one) => !refusals.has(one)),
    random,
  );
  listener.note(
    `${start.learned}.  ${counted(plan.singles.length, 'single fault')} and ${counted(plan.pairs.length, 'pair')} planned`,
  );

  const found = new Map<Failure, Finding>();
  const search = new Search(plan, lab, random, (failure) => {
    const finding = writeFinding(failure, subject, request.out);
    found.set(failure, finding);
    listener.found(finding);
  });
  listener.watch(
    () =>
      `${progressText(search.entries)}; ${lab.running} running${search.confirming === 0 ? '' : `, ${search.confirming} to confirm`}`,
  );
  // What was found before an error, such as a full disk, is still reported.
  const stopped = await search.run().then(() => (interrupted.aborted ? 'interrupted' : null), messageOf);

  const leftOut = fitting
    .filter((one) => refusals.has(one) || !wanted.includes(one))
    .map((candidate) =>
      newEntry(
        [{ candidate, ms: plan.holdMs, isBehind: false }],
        'single',
        refusals.get(candidate) ?? 'left out by explore',
      ),
    );
  const entries = [...search.entries, ...leftOut];
  const findings = [...found.values()];
  const result: Exploration = {
    ...start,
    ...lab.totals,
    outcome: severest([outcomeOf(findings, entries), stopped === null ? 'passed' : 'inconclusive']),
    summary: `${stopped === null ? '' : `${stopped}; `}${summaryText(search.entries, leftOut)}`,
    scenarios: [
      ...start.scenarios,
      ...[...found].map(([{ ran }, { file }]) => ({ ...ran.result, name: basename(file, '.yaml'), file })),
    ],
    findings,
    trials: entries.map(({ trial, finding, ...entry }) => ({
      faults: trialWords(trial),
      ...entry,
      finding: (finding && found.get(finding)?.file) ?? null,
    })),
  };
  return ok({ result, entries });
}

/** Returns the result of a search that ends with its first run. */
function startOf(first: Ran | null, { subject, seed }: ExploreRequest): Exploration {
  const { name } = subject.scenario;
  const empty = { version: 1, name, seed, findings: [], trials: [], ...noTotals } as const;
  if (first === null) return { ...empty, outcome: 'inconclusive', learned: '', summary: 'interrupted', scenarios: [] };
  const { result, evidence } = first;
  const [cause] = causesOf(result);
  return {
    ...empty,
    outcome: result.outcome,
    learned: result.topology === undefined ? '' : learnedText(result.topology),
    summary:
      cause === undefined ? '' : `the run without faults must pass first (${evidence}): ${cause.name}: ${cause.detail}`,
    scenarios: [{ ...result, name }],
  };
}
