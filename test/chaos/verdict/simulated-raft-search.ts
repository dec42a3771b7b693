/** Runs the real engine and the phase of faults on a declared Raft whose runs are only modelled: each step takes a fixed time. */

import { seededRandom } from '../../../src/base/algorithms/prng.ts';
import { pause } from '../../../src/base/async/pause.ts';
import { FaultPhase } from '../../../src/chaos/phases/faults/fault-phase.ts';
import type { CheckReport, FaultPeriod, ScenarioResult } from '../../../src/chaos/result/result.ts';
import { judge } from '../../../src/chaos/runner/judge.ts';
import { Deadline } from '../../../src/chaos/search/deadline.ts';
import type { DriverOptions } from '../../../src/chaos/search/driver.ts';
import { SearchEngine } from '../../../src/chaos/search/engine.ts';
import { findingOf } from '../../../src/chaos/search/finding.ts';
import type { Lab, OnCutOff, Purpose, Ran, Script } from '../../../src/chaos/search/lab.ts';
import type { Phase } from '../../../src/chaos/search/phase.ts';
import type { Finding } from '../../../src/chaos/search/result.ts';
import { findingScript } from '../../../src/chaos/search/saved-findings.ts';
import { TrialSelection } from '../../../src/chaos/search/selection.ts';
import { symptomsOf } from '../../../src/chaos/search/symptom.ts';
import { Violations } from '../../../src/chaos/search/violations.ts';
import { roundsFor } from '../../../src/chaos/search/write.ts';
import { readSequences } from '../../../src/chaos/sequence-files.ts';
import type { ClusterTraits } from '../../../src/supervisor/config/clusters.ts';
import type { Participant } from '../../../src/supervisor/participant.ts';
import { ManualClock } from '../../support/manual-clock.ts';
import { call, scenarioOf } from '../phases/faults/shop.ts';
import { membersOf } from '../runner/clusters/fake-cluster.ts';

/** Returns the checks that fail in a run with these faults, which began at `startMs`. `steps` is JSON. */
export type Defect = (
  faults: readonly FaultPeriod[],
  run: { startMs: number; consistency: string; number: number; steps: string },
) => readonly CheckReport[];

/** Relative to the working folder, because a benchmark bundles this file. */
const sequences = readSequences('examples/chaos');
const stepMs = 2_000;

interface Options {
  readonly forMs?: number;
  /** The run without faults is given to the engine as failed. */
  readonly startsBroken?: boolean;
  readonly failedRunMs?: number;
  /** Replaces the fixed time of the steps. */
  readonly durationMsOf?: (script: Script) => number;
  readonly findingsMax?: number;
  /** Each run reports a longer election timeout than the last. */
  readonly measuresTimeouts?: boolean;
  /** If present, the search also has an application, with these phases. */
  readonly earlier?: readonly Phase[];
  /** A survey plans these phases. */
  readonly surveyed?: readonly Phase[];
  /** How many stacks run at once. The default is one. */
  readonly jobs?: number;
  readonly traits?: Partial<ClusterTraits>;
  readonly saved?: DriverOptions['saved'];
  /** The members have data folders, so the sequences restart them by power failures. */
  readonly hasData?: boolean;
}

function withData(member: Participant): Participant {
  const data = { path: member.name, realPath: `/${member.name}`, isInStateDir: true };
  return { ...member, process: { runtime: 'linux', dependsOn: [], data } };
}

export async function simulateRaftSearch(defect: Defect, options: Options = {}) {
  const { forMs = 300_000, startsBroken = false, failedRunMs = 0, earlier = [], surveyed, jobs = 1, saved } = options;
  const participants = membersOf('kv', ['a', 'b', 'c'], options.traits).map((member) =>
    options.hasData ? withData(member) : member,
  );
  const topology = { participants, tasks: [], calls: [call('a', 'b')], processes: [] };
  const scenario = scenarioOf('load: { workload: register, client: x }');
  const clock = new ManualClock({ startMs: 1 });
  const deadline = new Deadline(clock, forMs, new AbortController().signal);
  const runs: { purpose: Purpose; faults: string; startMs: number; script: Script }[] = [];
  const lines: { text: string; atMs: number }[] = [];
  const saves: (Finding & { atMs: number })[] = [];
  const prints: (Finding & { atMs: number })[] = [];
  const files = new Map<string, Script & { rounds: number | undefined }>();
  let current: Script['consistency'] = 'linearizable';

  const violations = new Violations();

  async function perform(script: Script, purpose: Purpose, onCutOff?: OnCutOff): Promise<Ran | null> {
    const { consistency = current } = script;
    const startMs = clock.monotonicMs();
    const timed = script.steps.map((step, at) => ({
      step,
      fromMs: startMs + (at + 1) * stepMs,
      toMs: startMs + (at + 2) * stepMs,
    }));
    const faults = timed.flatMap(({ step, ...span }) => {
      const losesPower = JSON.stringify(step).includes('--lose-unsynced');
      const command = step['sequence'] ? (losesPower ? 'kill a --lose-unsynced' : 'sequence') : step['fault'];
      return typeof command === 'string' ? { ...span, command, type: command.split(' ')[0] ?? '', text: '' } : [];
    });
    const number = runs.push({ purpose, faults: faults.map(({ command }) => command).join(), startMs, script });
    const checks = defect(faults, {
      startMs,
      consistency: consistency ?? '',
      number,
      steps: JSON.stringify(script.steps),
    }).map(judge);
    const stepsMs = options.durationMsOf?.(script) ?? (timed.length + 1) * stepMs;
    const durationMs = stepsMs + (checks.length > 0 ? failedRunMs : 0);
    await pause(durationMs, deadline.signalFor(purpose), clock);
    const hasFailed = checks.length > 0 && clock.monotonicMs() >= startMs + stepsMs;
    const steps = timed.flatMap(({ step, toMs }) =>
      step['wait'] === 'recovered'
        ? { until: 'recovered', outcome: 'passed', startMs: startMs + stepMs, endMs: toMs }
        : [],
    );
    if (deadline.signalFor(purpose).aborted && !hasFailed) {
      onCutOff?.({ steps: steps.filter(({ endMs }) => endMs <= clock.monotonicMs()) } as unknown as ScenarioResult);
      return null;
    }
    const outcome = checks.length > 0 ? 'failed' : 'passed';
    const measured = options.measuresTimeouts && { electionTimeoutMs: 300 + 10 * number };
    const result = {
      outcome,
      steps,
      checks,
      faults,
      topology,
      startMs,
      durationMs,
      ...measured,
    } as unknown as ScenarioResult;
    const ran = { result, symptoms: symptomsOf(result), consistency, logs: [], evidence: null };
    violations.record(ran, purpose);
    return ran;
  }

  const never = new AbortController().signal;
  let running = 0;
  const lab: Lab = {
    run(script, purpose, _drive, onCutOff) {
      running++;
      return perform(script, purpose, onCutOff).finally(() => running--);
    },
    room: () => pause(250, never, clock).then(() => (running < jobs ? 'any' : 'none')),
  };

  const phase = new FaultPhase({
    scenario,
    sequences,
    probed: [],
    mayProbeAnything: true,
    testsOnlyRaft: earlier.length === 0,
    random: seededRandom(1),
    exclusionsOf: async () => new Map(),
  });
  const engine = new SearchEngine({
    violations,
    deadline,
    topology,
    selection: new TrialSelection(scenario.explore),
    lab,
    testsOnlyRaft: earlier.length === 0,
    findingsMax: options.findingsMax,
    ...(saved && { saved }),
    survey: surveyed && (() => lab.run({ steps: [{ wait: 'survey' }] }, 'trial').then(() => surveyed)),
    phases: [...earlier, phase],
    listener: {
      note: (text) => lines.push({ text, atMs: deadline.elapsedMs() }),
      planned() {},
      learned() {},
      weakened(consistency) {
        current = consistency;
      },
      save(failure, of, previous) {
        const finding = findingOf(failure, of, (name) => previous?.file ?? `${name}-${saves.length + 1}`);
        saves.push({ ...finding, atMs: deadline.elapsedMs() });
        files.set(finding.file, { ...findingScript(failure, of), rounds: roundsFor(failure, of) });
        return finding;
      },
      found: (finding) => prints.push({ ...finding, atMs: deadline.elapsedMs() }),
      withdraw: ({ file }) => files.delete(file),
    },
  });
  const first = startsBroken ? await clock.run(perform(phase.scriptOf([]), 'baseline')) : null;
  await clock.run(engine.search(first ?? undefined));
  return { ...engine.verdict(), runs, lines, saves, prints, files, tookMs: deadline.elapsedMs() };
}
