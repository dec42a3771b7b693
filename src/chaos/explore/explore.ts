/** Explores a subject from its first run to the result: learn, plan, search. */

import { basename } from 'node:path';
import { counted, listed } from '../../base/english.ts';
import type { Complaint } from '../../base/files/checked-yaml.ts';
import { seededRandom } from '../../base/prng.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { messageOf } from '../../base/thrown.ts';
import { causesOf } from '../evidence/causes.ts';
import { severest } from '../evidence/result.ts';
import type { ExplorePlan } from '../scenario/scenario.ts';
import { isCallPattern, sweep, withSweep } from '../sweep/sweep.ts';
import type { ReportedTopology } from '../topology.ts';
import { candidatesOf } from './candidates.ts';
import { explain } from './cause.ts';
import { patternComplaints } from './choose.ts';
import type { Failure, Ran } from './confirm.ts';
import { type LabOptions, ProcessLab } from './lab.ts';
import { checkSideBySide, learn, protectData, runInTurn, sparedAtCalls } from './learn.ts';
import type { Shard } from './plan.ts';
import { Planner } from './planner.ts';
import type { Entry } from './queue.ts';
import { gapsOf, missedServers, sharedServers, uncalledServices, withLaterRun } from './reach.ts';
import {
  type Exploration,
  type ExploreListener,
  type Finding,
  learnedText,
  outcomeOf,
  progressText,
  summaryText,
} from './result.ts';
import { notReached, Search } from './search.ts';
import { projectOf } from './subject.ts';
import { sightingText } from './symptom.ts';
import { noTotals } from './totals.ts';
import { trialWords } from './trial.ts';
import { writeFinding } from './write.ts';

export interface ExploreRequest extends LabOptions {
  /** The folder for the scenarios that are found. */
  readonly out: string;
  readonly shard?: Shard | undefined;
  readonly listener: ExploreListener;
}

export interface Explored {
  readonly result: Exploration;
  /** Empty unless the run without faults has passed. */
  readonly entries: readonly Entry[];
}

/** With `forMs: 0`, it only plans. The error has the problems in the key `explore`, which only a first run reveals. */
export async function explore(request: ExploreRequest): Promise<Result<Explored, readonly Complaint[]>> {
  const { subject, listener } = request;
  const note = (text: string) => listener.note(text);
  const lab = new ProcessLab(request);
  listener.watch(() => 'a run without faults');
  const first = await learn(subject, lab);
  const topology = first?.result.topology;
  if (first?.result.outcome !== 'passed' || topology === undefined)
    return ok({ result: startOf(first, request), entries: [] });

  for (const gap of gapsOf(topology, subject.scenario.explore)) note(gap);
  const complaints = [
    ...patternComplaints(
      subject.scenario.explore,
      candidatesOf(topology),
      (pattern) =>
        isCallPattern(pattern, subject.scenario) ||
        topology.participants.some(({ name, isService }) => isService && name === pattern),
    ),
  ];
  if (complaints.length > 0) return err(complaints);
  const spared = protectData(first, topology, lab, note);
  const learned = { first, topology, spared };
  const swept = await sweep({
    ...request,
    spared: [...spared, ...sparedAtCalls(first, topology, subject, note)],
    baseline: first,
    leftMs: () => lab.leftMs(),
  });
  const { result, entries } = swept?.endsSearch
    ? withoutSearch(request, learned)
    : await searchFaults(request, lab, learned, swept !== null);
  return ok({ result: withSweep(result, swept), entries });
}

function withoutSearch(request: ExploreRequest, { first, topology }: Learned): Explored {
  const { explore } = request.subject.scenario;
  const doubts = reachDoubts(topology, explore);
  const outcome = doubts.length === 0 ? 'passed' : 'inconclusive';
  const summary = [...doubts, 'not tried: all other faults'].join('; ');
  return { result: { ...startOf(first, request), outcome, summary, gaps: gapsOf(topology, explore) }, entries: [] };
}

function reachDoubts(topology: ReportedTopology, explore: ExplorePlan): readonly string[] {
  const missed = [
    ...missedServers(topology, explore).map((address) => `${address} (undeclared)`),
    ...uncalledServices(topology, explore).map((name) => `${name} (never called)`),
  ];
  return missed.length === 0 ? [] : [`no faults on ${listed(missed, 'and')}`];
}

interface Learned {
  readonly first: Ran;
  readonly topology: ReportedTopology;
  /** The groups that must not be killed. */
  readonly spared: readonly string[];
}

async function searchFaults(
  request: ExploreRequest,
  lab: ProcessLab,
  learned: Learned,
  isAfterSweep: boolean,
): Promise<Explored> {
  const { seed, shard, out, listener, interrupted } = request;
  const { subject, slots } = lab;
  const { scenario } = subject;
  const { first, spared } = learned;
  let { topology } = learned;
  const note = (text: string) => listener.note(text);
  const random = seededRandom(seed);
  const planner = new Planner({ subject, first, spared, shard, random });
  const planTrials = async () => {
    const plan = await planner.plan(topology);
    const counts = `${counted(plan.singles.length, 'single fault')} and ${counted(plan.pairs.length, 'pair')}`;
    note(`${learnedText(topology)}.  ${counts} planned${shard ? ` for shard ${shard.index}/${shard.count}` : ''}`);
    return plan;
  };
  const [plan] = await Promise.all([planTrials(), checkSideBySide(lab, note)]);

  const found = new Map<Failure, Finding>();
  const search: Search = new Search(plan, lab, random, {
    sighted: ({ symptom, trial }) => note(`! seen once, repeating: ${sightingText(symptom, trial)}`),
    found(failure) {
      const finding = writeFinding(failure, explain(failure, first, scenario), subject, out);
      found.set(failure, finding);
      listener.found(finding);
    },
    async ran({ result }) {
      const known = topology;
      topology = withLaterRun(known, result.topology ?? known);
      if (slots.jobs !== 1) runInTurn(sharedServers(topology, scenario.explore), lab, note);
      if (topology.calls.length > known.calls.length) search.add(await planTrials());
    },
  });
  listener.watch(
    () =>
      `${progressText(search.entries)}; ${slots.running} running${search.confirming === 0 ? '' : `, ${search.confirming} to confirm`}`,
  );
  // What was found before an error, such as a full disk, is still reported.
  const stopped = await search.run().then(
    () => (interrupted.aborted ? ['interrupted'] : []),
    (error: unknown) => [messageOf(error)],
  );

  const doubts = [...stopped, ...reachDoubts(topology, scenario.explore)];
  const scope = shard ? [`shard ${shard.index}/${shard.count}`] : [];
  const start = startOf(first, request);
  const entries = [...search.entries, ...planner.leftOut];
  const findings = [...found.values()];
  const result: Exploration = {
    ...start,
    ...lab.totals,
    outcome: severest([outcomeOf(findings, entries, isAfterSweep), doubts.length === 0 ? 'passed' : 'inconclusive']),
    learned: learnedText(topology),
    gaps: gapsOf(topology, scenario.explore),
    summary: [...doubts, ...scope, summaryText(search.entries, planner.leftOut)].join('; '),
    scenarios: [
      ...start.scenarios,
      ...[...found].map(([{ ran }, { file }]) => ({ ...ran.result, name: basename(file, '.yaml'), file })),
    ],
    findings,
    trials: entries.map(({ trial, finding, ...entry }) => ({
      faults: trialWords(trial),
      ...entry,
      detail: entry.detail ?? notReached,
      finding: (finding && found.get(finding)?.file) ?? null,
    })),
  };
  return { result, entries };
}

/** Returns the result of a search that ends with its first run. */
function startOf(first: Ran | null, { subject, seed }: ExploreRequest): Exploration {
  const { name } = subject.scenario;
  const empty = {
    version: 1,
    name,
    project: projectOf(subject),
    seed,
    gaps: [],
    findings: [],
    trials: [],
    ...noTotals,
  } as const;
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
