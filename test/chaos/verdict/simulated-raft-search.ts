/** Runs the real engine and the phase of faults on a declared Raft whose runs are only modelled: each step takes a fixed time. */
import { join } from 'node:path';
import { pause } from '../../../src/base/pause.ts';
import { seededRandom } from '../../../src/base/prng.ts';
import { SerialQueue } from '../../../src/base/serial-queue.ts';
import { FaultPhase } from '../../../src/chaos/phases/faults/fault-phase.ts';
import type { CheckReport, FaultPeriod, ScenarioResult } from '../../../src/chaos/result/result.ts';
import { judge } from '../../../src/chaos/runner/judge.ts';
import { Deadline } from '../../../src/chaos/search/deadline.ts';
import { SearchEngine } from '../../../src/chaos/search/engine.ts';
import { findingOf } from '../../../src/chaos/search/findings.ts';
import type { Purpose, Ran, Script } from '../../../src/chaos/search/lab.ts';
import type { Phase } from '../../../src/chaos/search/phase.ts';
import { findingScript } from '../../../src/chaos/search/saved-findings.ts';
import { TrialSelection } from '../../../src/chaos/search/selection.ts';
import { symptomsOf } from '../../../src/chaos/search/symptom.ts';
import { Violations } from '../../../src/chaos/search/violations.ts';
import { readSequences } from '../../../src/chaos/sequence-files.ts';
import { ManualClock } from '../../support/manual-clock.ts';
import { call, scenarioOf } from '../phases/faults/shop.ts';
import { membersOf } from '../runner/clusters/fake-cluster.ts';

/** Returns the checks that fail in a run with these faults, which began at `startMs`. */
export type Defect = (
  faults: readonly FaultPeriod[],
  run: { startMs: number; consistency: string; number: number },
) => readonly CheckReport[];

const topology = { participants: membersOf('kv', ['a', 'b', 'c']), tasks: [], calls: [call('a', 'b')], processes: [] };
const sequences = readSequences(join(import.meta.dirname, '../../../examples/chaos'));
const stepMs = 2_000;

/** With `startsBroken`, the run without faults is given to the engine as failed. `earlier` phases have their turns first. One stack runs at a time. */
export async function simulateRaftSearch(
  defect: Defect,
  { forMs = 300_000, startsBroken = false, failedRunMs = 0, earlier = [] as readonly Phase[] } = {},
) {
  const scenario = scenarioOf('load: { workload: register, client: x }');
  const clock = new ManualClock({ startMs: 1 });
  const deadline = new Deadline(clock, forMs, new AbortController().signal);
  const queue = new SerialQueue();
  const runs: { purpose: Purpose; faults: string; startMs: number }[] = [];
  const sightings: string[] = [];
  const scripts: Script[] = [];
  let current: Script['consistency'] = 'linearizable';

  const violations = new Violations();

  async function perform(script: Script, purpose: Purpose): Promise<Ran | null> {
    const { consistency = current } = script;
    const startMs = clock.monotonicMs();
    const timed = script.steps.map((step, at) => ({
      step,
      fromMs: startMs + (at + 1) * stepMs,
      toMs: startMs + (at + 2) * stepMs,
    }));
    const faults = timed.flatMap(({ step, ...span }) => {
      const command = step['sequence'] ? 'sequence' : step['fault'];
      return typeof command === 'string' ? { ...span, command, type: command.split(' ')[0] ?? '', text: '' } : [];
    });
    const number = runs.push({ purpose, faults: faults.map(({ command }) => command).join(), startMs });
    const checks = defect(faults, { startMs, consistency: consistency ?? '', number }).map(judge);
    const durationMs = (timed.length + 1) * stepMs + (checks.length > 0 ? failedRunMs : 0);
    await pause(durationMs, deadline.signalFor(purpose), clock);
    if (deadline.signalFor(purpose).aborted) return null;
    const steps = timed.flatMap(({ step, toMs }) =>
      step['wait'] === 'recovered' ? { until: 'recovered', outcome: 'passed', endMs: toMs } : [],
    );
    const outcome = checks.length > 0 ? 'failed' : 'passed';
    const result = { outcome, steps, checks, faults, topology, durationMs } as unknown as ScenarioResult;
    const ran = { result, symptoms: symptomsOf(result), consistency, logs: [], evidence: null };
    violations.record(ran, purpose);
    return ran;
  }

  const phase = new FaultPhase({
    scenario,
    sequences,
    probed: [],
    random: seededRandom(1),
    exclusionsOf: async () => new Map(),
  });
  const engine = new SearchEngine({
    violations,
    deadline,
    topology,
    selection: new TrialSelection(scenario.explore),
    lab: { run: (script, purpose) => queue.run(() => perform(script, purpose)), hasRoom: () => idle() },
    phases: [...earlier, phase],
    listener: {
      note() {},
      planned() {},
      learned() {},
      weakened(consistency) {
        current = consistency;
      },
      sighted(failure, { wording }) {
        sightings.push(wording.faultsOf?.(failure) ?? '');
        return () => {};
      },
      found(failure, of) {
        scripts.push(findingScript(failure, of));
        return findingOf(failure, of, String);
      },
    },
  });
  const idle = () => queue.run(() => pause(1, new AbortController().signal, clock)).then(() => true);
  const first = startsBroken ? await clock.run(perform(phase.scriptOf([]), 'baseline')) : null;
  await clock.run(engine.search(first ?? undefined));
  return { ...engine.verdict(), runs, sightings, scripts };
}
