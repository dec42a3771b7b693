/**
 * Runs searches and scenarios on a simulated shop, with the real engine, phases, steps, probes, actions and judge. Faults on processes and
 * links are only modelled: they take their time, and a restart of db may break web.
 */

import { stringify } from 'yaml';
import { seededRandom } from '../../../src/base/algorithms/prng.ts';
import { pause } from '../../../src/base/async/pause.ts';
import { CallPhase } from '../../../src/chaos/phases/calls/call-phase.ts';
import { FaultPhase } from '../../../src/chaos/phases/faults/fault-phase.ts';
import { type CheckReport, type ScenarioResult, type Span, severest } from '../../../src/chaos/result/result.ts';
import { Actions } from '../../../src/chaos/runner/actions/actions.ts';
import { checkAnswers } from '../../../src/chaos/runner/expect/answers.ts';
import { judge } from '../../../src/chaos/runner/judge.ts';
import { Probes } from '../../../src/chaos/runner/probes/probes.ts';
import { StepRunner } from '../../../src/chaos/runner/steps/steps.ts';
import { settledAtMs } from '../../../src/chaos/scenario/ending.ts';
import type { Scenario } from '../../../src/chaos/scenario/scenario.ts';
import type { PlannedStep } from '../../../src/chaos/scenario/schedule.ts';
import { scheduleOf } from '../../../src/chaos/scenario/schedule.ts';
import { Deadline } from '../../../src/chaos/search/deadline.ts';
import { SearchEngine } from '../../../src/chaos/search/engine.ts';
import { findingOf } from '../../../src/chaos/search/finding.ts';
import type { Drive, Lab, Purpose, Ran, Room, Script } from '../../../src/chaos/search/lab.ts';
import { TrialSelection } from '../../../src/chaos/search/selection.ts';
import { symptomsOf } from '../../../src/chaos/search/symptom.ts';
import { Violations } from '../../../src/chaos/search/violations.ts';
import type { ReportedTopology } from '../../../src/chaos/topology.ts';
import { ManualClock } from '../../support/manual-clock.ts';
import { call, scenarioOf } from '../phases/faults/shop.ts';
import { correctVariants, defects, participants, type Shop, SimulatedShop } from './simulated-shop.ts';

export interface SearchDraw extends Shop {
  readonly forMs: number;
  readonly startupMs: number;
  readonly stalls: readonly Span[];
  readonly settleWithinMs: number;
  /** The contents of the key `explore`. */
  readonly explore: string;
  readonly isProbed?: boolean;
  /** The value of the key `atomic`, if the shop has `commits`. The default is `true`. */
  readonly atomic?: string;
  /** Damaged data outlives its stack. */
  readonly keepsData?: boolean;
  /** The default is 1. With more, the search checks two copies side by side. */
  readonly jobs?: number;
  /** The port of web in every run. */
  readonly fixedPort?: number;
  /** False leaves out the faults at calls. */
  readonly hasSweep?: boolean;
  /** Adds runs that the engine does not start: a survey before the trials, and a replay before each finding. */
  readonly hasSideRuns?: boolean;
  /** Further results of checks, by the number of their run. The first run is 1. */
  readonly planted?: ReadonlyMap<number, readonly CheckReport[]>;
}

export const defaultForMs = 600_000;

export function drawSearch(seed: number): SearchDraw {
  const random = seededRandom(seed);
  const pick = <T>(first: T, ...rest: readonly T[]): T => [first, ...rest][random.below(rest.length + 1)] ?? first;
  const length = 1 + random.below(12);
  const culpritAt = random.below(length);
  const settleWithinMs = pick(3_000, 10_000);
  const forMs = pick(defaultForMs, 5_000 + random.below(120_000));
  return {
    variant: pick<Shop['variant']>(...defects, ...correctVariants),
    calls: Array.from(
      { length },
      (_, at) => `${at === culpritAt || random.below(3) === 0 ? 'insert into' : 'select from'} t${at}`,
    ),
    culprit: `insert into t${culpritAt}`,
    callMs: pick(2, 20, 100),
    lateMs: 200 + random.below(settleWithinMs - 300),
    heartbeatMs: pick(null, 500 + random.below(20_000)),
    settleWithinMs,
    forMs,
    startupMs: 500 + random.below(5_000),
    stalls: Array.from({ length: random.below(4) }, () => random.below(Math.min(forMs, 120_000))).map((fromMs) => ({
      fromMs,
      toMs: fromMs + pick(300, 3_000, 12_000),
    })),
    explore: '',
  };
}

/** A correct shop on a machine without stalls. */
export const plainDraw: SearchDraw = {
  variant: 'none',
  calls: ['begin', 'insert into a', 'insert into b', 'commit'],
  culprit: 'insert into a',
  callMs: 10,
  lateMs: 2_500,
  heartbeatMs: null,
  settleWithinMs: 3_000,
  forMs: defaultForMs,
  startupMs: 1_000,
  stalls: [],
  explore: 'only: [call]',
};

function scenarioFor(draw: SearchDraw, rest: string): Scenario {
  const atomic = 'commits' in draw && (draw.atomic ?? 'true');
  return scenarioOf(`actions: { order: { exec: curl order, timeout: 10s, settleWithin: ${draw.settleWithinMs}ms, atomic: ${atomic} } }
${'commits' in draw ? '' : 'expect: { exec: audit }'}
${draw.isProbed ? 'probes: { health: { exec: health } }' : ''}
${rest}`);
}

/** Runs the steps of a scenario, as `chaos run` does. The action is named `order`. */
export async function simulateRun(draw: SearchDraw, steps: Script['steps']): Promise<ScenarioResult> {
  const clock = new ManualClock({ startMs: 1, stalls: draw.stalls });
  const deadline = new Deadline(clock, draw.forMs, new AbortController().signal);
  const lab = new SimulatedLab(draw, scenarioFor(draw, `steps: ${JSON.stringify(steps)}`), deadline);
  const ran = await clock.run(lab.run({ steps, isQuiet: true }, 'baseline'));
  if (ran === null) throw new Error('the run was interrupted');
  return ran.result;
}

export async function simulateSearch(draw: SearchDraw) {
  const scenario = scenarioFor(draw, `explore: { ${draw.explore} }`);
  const clock = new ManualClock({ startMs: 1, stalls: draw.stalls });
  const deadline = new Deadline(clock, draw.forMs, new AbortController().signal);
  const selection = new TrialSelection(scenario.explore);
  const lab = new SimulatedLab(draw, scenario, deadline);
  const jobLimit = { jobs: draw.jobs ?? 1 };
  const swept = draw.hasSweep === false ? [] : scenario.actions;
  const engine = new SearchEngine({
    violations: lab.violations,
    jobLimit,
    deadline,
    selection,
    lab,
    topology: { participants, tasks: [], calls: [call('web', 'db')], processes: [] },
    phases: [
      ...swept.map((action) => new CallPhase(action, { scenario, spared: [], selection, clock })),
      new FaultPhase({ scenario, probed: [], random: seededRandom(1), exclusionsOf: async () => new Map() }),
    ],
    listener: {
      note() {},
      planned() {},
      learned() {},
      async recall({ trial }, phase, replay) {
        if (draw.hasSideRuns) await replay(phase.scriptOf(trial));
      },
      save: (failure, phase) => findingOf(failure, phase, String),
    },
  });
  if (draw.hasSideRuns) await clock.run(lab.run({ steps: [{ wait: '1s' }] }, 'trial'));
  await clock.run(engine.search());
  return {
    ...engine.verdict(),
    verdictWith: engine.verdict.bind(engine),
    tookMs: deadline.elapsedMs(),
    stacks: lab.stacks,
    judgedRuns: lab.judgedRuns,
    ...jobLimit,
  };
}

type Observed = Pick<ScenarioResult, 'steps' | 'faults' | 'calls' | 'topology'> & {
  readonly reports: readonly CheckReport[];
};

const anyResult = {
  version: 1,
  name: '',
  file: '',
  seed: 1,
  startedAt: '',
  startMs: 0,
  durationMs: 0,
  members: [],
  etcd: { program: '', version: '' },
} as const;

class SimulatedLab implements Lab {
  stacks = 0;
  readonly violations = new Violations();
  /** The runs that have reached their verdict, by their numbers. */
  readonly judgedRuns = new Map<number, Purpose>();
  readonly #draw: SearchDraw;
  readonly #scenario: Scenario;
  readonly #deadline: Deadline;
  readonly #keptDamage = new Set<string>();
  #last: Promise<unknown> = Promise.resolve();

  constructor(draw: SearchDraw, scenario: Scenario, deadline: Deadline) {
    this.#draw = draw;
    this.#scenario = scenario;
    this.#deadline = deadline;
    deadline.startupMs = draw.startupMs;
  }

  async room(): Promise<Room> {
    await this.#last;
    await pause(0, new AbortController().signal, this.#deadline.clock);
    return 'any';
  }

  run(script: Script, purpose: Purpose, drive?: Drive): Promise<Ran | null> {
    this.stacks++;
    const ran = this.#run(this.stacks, script, purpose, drive);
    this.#last = ran;
    return ran;
  }

  async #run(number: number, script: Script, purpose: Purpose, drive?: Drive): Promise<Ran | null> {
    const { startupMs, planted, fixedPort } = this.#draw;
    const signal = this.#deadline.signalFor(purpose, drive !== undefined);
    await pause(startupMs, signal, this.#deadline.clock);
    if (signal.aborted) return null;
    const observed = await this.#perform(script, signal, drive);
    if (signal.aborted) return null;

    const ran = ranOf({
      ...observed,
      reports: [...observed.reports, ...(planted?.get(number) ?? [])],
      ...(fixedPort !== undefined && { topology: topologyWithPort(fixedPort) }),
    });
    this.violations.record(ran, purpose);
    this.judgedRuns.set(number, purpose);
    return ran;
  }

  async #perform(script: Script, signal: AbortSignal, drive?: Drive): Promise<Observed> {
    const { clock } = this.#deadline;
    const scenario = this.#scenario;
    const damaged = this.#draw.keepsData ? this.#keptDamage : new Set<string>();
    const shop = new SimulatedShop(this.#draw, scenario, clock, signal, damaged);
    const { context } = shop;
    const actions = new Actions(scenario, context, undefined, drive !== undefined);
    const runner = new StepRunner(context, { begin() {}, end() {}, check() {} }, { actions });
    const probes = new Probes(script.isQuiet ? [] : scenario.probes, context, clock.monotonicMs());
    const observe = (reports: readonly CheckReport[]) => ({
      steps: runner.results,
      reports,
      faults: context.faults.periods,
    });
    await probes.start();
    await (drive?.(actions, (violation) => ranOf(observe(violation === null ? [] : [violation]))) ??
      runner.carryOut(stepsOf(script)));
    await runner.heal(signal);
    const reports = actions.violation === null ? [] : [actions.violation];
    if (shop.hasCrashed)
      reports.push({ kind: 'process', subject: 'web', outcome: 'failed', code: 'crashed', detail: '' });
    if (script.isQuiet && !actions.hasEnded) {
      await probes.settle(settledAtMs(context.faults.periods, script.settleMs ?? null) - clock.monotonicMs());
      reports.push(
        ...(await checkAnswers(scenario.expect, context, clock.monotonicMs() + 10_000, Number.MAX_SAFE_INTEGER)),
      );
      reports.push(...(await actions.checkAtomicity()));
      if (reports.every(({ outcome }) => outcome === 'passed')) reports.push(...(await actions.checkRecovery()));
    }
    reports.push(...(await probes.judgeAnswers()));
    await probes.close();
    await shop.close();
    return { ...observe(reports), ...(actions.shownTrial && { calls: actions.shownTrial.calls }) };
  }
}

function topologyWithPort(port: number): ReportedTopology {
  const web = {
    name: 'web',
    group: 'web',
    type: 'service',
    cwd: '',
    hasReadyCheck: true,
    port,
    dependsOn: [],
  } as const;
  return { participants, tasks: [], calls: [], processes: [web] };
}

function stepsOf({ steps }: Script): readonly PlannedStep[] {
  const text = stringify(
    { actions: { order: { exec: 'order' } }, steps },
    { schema: 'failsafe', aliasDuplicateObjects: false },
  );
  return scheduleOf(scenarioOf(text), 1, []);
}

function ranOf({ reports, ...observed }: Observed): Ran {
  const checks = reports.map(judge);
  const outcome = severest([...checks, ...observed.steps].map((result) => result.outcome));
  const result = { ...anyResult, ...observed, checks, outcome };
  return { result, symptoms: symptomsOf(result), logs: [], evidence: null };
}
