/** Runs `chaos explore` from its first run to the result: learns the application, chooses the phases, and starts the engine. */

import { rmSync } from 'node:fs';
import type { Complaint } from '../base/files/checked-yaml.ts';
import { seededRandom } from '../base/prng.ts';
import type { Redacted } from '../base/redactor.ts';
import { err, ok, type Result } from '../base/result.ts';
import { historyClock } from './clock.ts';
import { causesOf } from './evidence/causes.ts';
import { CallPhase } from './phases/calls/call-phase.ts';
import { candidatesOf } from './phases/faults/candidates.ts';
import { exclusionsOf, patternComplaints } from './phases/faults/choose.ts';
import { FaultPhase } from './phases/faults/fault-phase.ts';
import { surveyScript } from './phases/power/cut.ts';
import { PowerPhase } from './phases/power/power-phase.ts';
import { isPowerPattern, storesOf, surveyDoubts, untestedGaps } from './phases/power/stores.ts';
import type { DiskResult } from './result/disk-result.ts';
import { comparisonLines } from './result/write-comparison.ts';
import { overwrittenNote, recheckedRuns } from './runner/actions/recheck.ts';
import type { Scenario } from './scenario/scenario.ts';
import { Deadline } from './search/deadline.ts';
import { Engine, type EngineListener } from './search/engine.ts';
import type { Lab, Ran } from './search/lab.ts';
import { checkSideBySide, learn, protectData, runInTurn, sparedAtCalls } from './search/learn.ts';
import type { Failure, Phase } from './search/phase.ts';
import { type LabOptions, ProcessLab } from './search/process-lab.ts';
import { gapsOf, reachDoubts, sharedServers, uncalledServices } from './search/reach.ts';
import { detailLines } from './search/report.ts';
import { type Exploration, type Finding, learnedText } from './search/result.ts';
import { Selection, type Shard } from './search/selection.ts';
import { projectOf } from './search/subject.ts';
import { sightingText } from './search/symptom.ts';
import { noTotals } from './search/totals.ts';
import { writeFinding } from './search/write.ts';
import type { ReportedTopology } from './topology.ts';

export interface SearchRequest extends LabOptions {
  /** With 0, the search only plans. */
  readonly forMs: number;
  /** The folder for the scenarios that are found. */
  readonly out: string;
  readonly shard?: Shard | undefined;
  readonly interrupted: AbortSignal;
  readonly listener: SearchListener;
}

export interface SearchListener {
  /** From now on, `status` returns the progress. */
  watch(status: () => string): void;
  note(text: string): void;
  found(finding: Redacted<Finding>): void;
}

/** A search whose run without faults has passed. */
interface Search {
  readonly request: SearchRequest;
  readonly lab: ProcessLab;
  readonly deadline: Deadline;
  readonly selection: Selection;
  readonly baseline: Ran;
  readonly topology: ReportedTopology;
  readonly note: (text: string) => void;
}

/** The error has the problems in the key `explore`, which only a first run reveals. */
export async function runSearch(request: SearchRequest): Promise<Result<Redacted<Exploration>, readonly Complaint[]>> {
  const { subject, listener, redactor } = request;
  const { scenario } = subject;
  const note = (text: string) => listener.note(text);
  const deadline = new Deadline(historyClock, request.forMs, request.interrupted);
  try {
    const lab = new ProcessLab(request, deadline);
    if (scenario.actions.some(({ atomic }) => atomic !== null))
      note('each action runs many times, and will leave test rows in the database, some of them half done');
    listener.watch(() => 'a run without faults');
    const baseline = await learn(subject, lab);
    const topology = baseline?.result.topology;
    if (baseline?.result.outcome !== 'passed' || topology === undefined)
      return ok(redactor.redact(startOf(baseline, request)));

    for (const gap of gapsOf(topology, reachOf(scenario, topology))) note(gap);
    const isOtherwiseValid = (pattern: string) =>
      isCallPattern(pattern, scenario) ||
      isPowerPattern(pattern) ||
      topology.participants.some(({ name, isService }) => isService && name === pattern);
    const complaints = [...patternComplaints(scenario.explore, candidatesOf(topology), isOtherwiseValid)];
    if (complaints.length > 0) return err(complaints);
    const selection = new Selection(scenario.explore, request.shard);
    return ok(redactor.redact(await runEngine({ request, lab, deadline, selection, baseline, topology, note })));
  } finally {
    deadline.close();
  }
}

async function runEngine(search: Search): Promise<Exploration> {
  const { request, baseline } = search;
  const { phases, doubts } = await phasesOf(search);
  const disks: DiskResult[] = [];
  const lab = cautiousLab(search, ({ result }) => disks.push(...(result.disks ?? [])));
  const engine = new Engine({ ...search, phases, lab, listener: listenerOf(search) });
  request.listener.watch(() => engine.status());
  await (request.forMs === 0 ? engine.plan() : engine.search());

  const { topology } = engine;
  const start = startOf(baseline, request);
  const explore = reachOf(request.subject.scenario, topology);
  const verdict = engine.verdict([...reachDoubts(topology, explore), ...doubts]);
  const sweeps = phases.filter((phase) => phase instanceof CallPhase);
  return {
    ...start,
    ...verdict,
    learned: learnedText(topology),
    summary: verdict.summary + (sweeps.length === phases.length ? '; not tried: all other faults' : ''),
    gaps: [...gapsOf(topology, explore), ...verdict.gaps, ...overwriteGaps(verdict.trials), ...untestedGaps(disks)],
    caveats: [
      ...verdict.caveats,
      ...unusedServices(request.subject.scenario, topology).map(
        (name) => `unchecked: ${name}, because no connection to it was seen`,
      ),
    ],
    scenarios: [...start.scenarios, ...verdict.scenarios],
    ...(sweeps.length > 0 && { actions: sweeps.flatMap(({ sequence }) => sequence ?? []) }),
  };
}

/** A search of nothing but the calls of atomic actions can pass although they do not use every service. */
function unusedServices(scenario: Scenario, topology: ReportedTopology): readonly string[] {
  const isAtomic = triesOnlyCalls(scenario) && scenario.actions.every(({ atomic }) => atomic !== null);
  return isAtomic && topology.calls.length > 0 ? uncalledServices(topology, scenario.explore) : [];
}

function reachOf(scenario: Scenario, topology: ReportedTopology): Scenario['explore'] {
  return { ...scenario.explore, except: [...scenario.explore.except, ...unusedServices(scenario, topology)] };
}

/** These do not prevent a pass, because an update is meant to overwrite. */
function overwriteGaps(trials: Exploration['trials']): readonly string[] {
  const checks = trials.flatMap((trial) => (trial.phase === 'call' ? trial.checks : []));
  const gaps = checks
    .filter(({ coverage }) => coverage.some(({ what, seen }) => what === recheckedRuns && seen === 0))
    .map(({ name }) => `${name}: ${overwrittenNote}. To notice late retries, let each run write data of its own`);
  return [...new Set(gaps)];
}

interface Phases {
  /** In the order of their turns. */
  readonly phases: readonly Phase[];
  /** Reasons against a pass. */
  readonly doubts: readonly string[];
}

async function phasesOf(search: Search): Promise<Phases> {
  const spared = protectData(search.baseline, search.topology, search.lab, search.note);
  const { phases, doubts } = await powerPhases(search, spared);
  return { phases: [...callPhases(search, spared), ...phases, ...faultPhases(search, spared)], doubts };
}

async function powerPhases({ request, lab, topology }: Search, spared: readonly string[]): Promise<Phases> {
  const { scenario } = request.subject;
  const stores = storesOf(topology, scenario.explore, spared);
  if (stores.length === 0) return { phases: [], doubts: [] };
  request.listener.watch(() => 'a run that lists the file calls');
  const namesOf = (all: readonly { readonly name: string }[]) => all.map(({ name }) => name);
  const survey = await lab.run(
    surveyScript(namesOf(stores), namesOf(scenario.actions)),
    request.forMs === 0 ? 'baseline' : 'trial',
  );
  return {
    phases: [new PowerPhase(scenario, stores, survey?.result.disks ?? [])],
    doubts: surveyDoubts(stores, survey),
  };
}

function callPhases(
  { request: { subject }, baseline, topology, selection, deadline, note }: Search,
  owners: readonly string[],
): readonly Phase[] {
  const { scenario } = subject;
  const { actions, explore, expect, probes } = scenario;
  if (actions.length === 0 || explore.except.includes('call')) return [];
  const spared = [...owners, ...sparedAtCalls(baseline, topology, subject, note)];
  const isChecked = expect.checks.length > 0 || probes.some((probe) => probe.type === 'polled' && probe.isInvariant);
  if (!isChecked && actions.some(({ atomic }) => atomic === null))
    note(
      'without expect, wrong data after a failed call goes unnoticed: add atomic: true to the action, or expect: { exec: … }',
    );
  return actions.map((action) => new CallPhase(action, { scenario, spared, selection, clock: deadline.clock }));
}

function faultPhases({ request, lab, baseline, selection }: Search, spared: readonly string[]): readonly Phase[] {
  const { scenario } = request.subject;
  if (triesOnlyCalls(scenario)) return [];
  const phase = new FaultPhase({
    scenario,
    probed: baseline.result.probes?.flatMap(({ processes = [] }) => processes) ?? [],
    shard: request.shard,
    random: seededRandom(request.seed),
    exclusionsOf: (candidates) => exclusionsOf(lab.subject, selection, candidates, spared),
  });
  return [phase];
}

function triesOnlyCalls(scenario: Scenario): boolean {
  const { only, except } = scenario.explore;
  return only.length > 0 && only.every((pattern) => isCallPattern(pattern, scenario)) && !except.includes('call');
}

/** Whether a pattern of `only` or `except` is about calls, which are not known before the sweep. */
function isCallPattern(pattern: string, { actions }: Scenario): boolean {
  return actions.length > 0 && pattern.split(/\s+/).includes('call');
}

/** Checks that two stacks work side by side before it first offers room for several. */
function cautiousLab({ lab, note }: Search, onRun: (ran: Ran) => void): Lab {
  let checked: Promise<void> | undefined;
  return {
    async run(script, purpose, drive) {
      const ran = await lab.run(script, purpose, drive);
      if (ran !== null) onRun(ran);
      return ran;
    },
    async hasRoom() {
      checked ??= checkSideBySide(lab, note);
      await checked;
      return lab.hasRoom();
    },
  };
}

function listenerOf({ request, lab, baseline, selection, note }: Search): EngineListener {
  const { scenario } = request.subject;
  const write = (failure: Failure, phase: Phase) =>
    writeFinding(failure, phase, { ...request, subject: lab.subject, baseline });
  return {
    note,
    planned() {
      for (const { key, pattern } of selection.unmatched()) {
        const isLearned = isCallPattern(pattern, scenario) || (key === 'only' && isPowerPattern(pattern));
        if (pattern === 'call' || !isLearned) continue;
        const nearest = selection.nearest(pattern);
        const hint = nearest === null ? 'chaos explore --plan lists the trials' : `did you mean ${nearest}?`;
        request.warn(`explore.${key}: no planned trial matches ${pattern}: ${hint}`);
      }
    },
    learned(topology) {
      if (lab.slots.jobs !== 1) runInTurn(sharedServers(topology, scenario.explore), lab, note);
    },
    sighted(failure, phase) {
      if (phase.type === 'batch') {
        note(`! seen once, repeating: ${sightingText(failure.symptom, phase.describe(failure.trial).faults)}`);
        return () => {};
      }
      // These repetitions run one after the other, so the user gets the cause and a draft of the scenario first.
      const draft = write(failure, phase);
      const details = draft.writes
        ? comparisonLines(draft.writes)
            .slice(1)
            .map((line) => `  ${line}`)
        : detailLines(draft);
      note([`! seen once, repeating: ${draft.title}  ${draft.file}`, ...details].join('\n'));
      return () => rmSync(draft.file, { force: true });
    },
    found(failure, phase) {
      const finding = write(failure, phase);
      request.listener.found(finding);
      return finding;
    },
  };
}

/** Returns the result of a search that ends with its first run. */
function startOf(first: Ran | null, { subject, seed }: SearchRequest): Exploration {
  const { name } = subject.scenario;
  const empty = {
    version: 1,
    name,
    project: projectOf(subject),
    seed,
    extent: { planned: 0, tried: 0, essential: 0, essentialTried: 0 },
    gaps: [],
    caveats: [],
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
      cause === undefined
        ? ''
        : `the run without faults must pass first (${evidence}): ${subject.isFromFlags ? cause.name.replace(/^action (\w+) \(line \d+\)$/, '$1') : cause.name}: ${cause.detail}`,
    scenarios: [{ ...result, name }],
  };
}
