/**
 * Searches a simulated shop with the real engine, phases, actions and judge. Faults on processes and links are only
 * modelled: they take their time, and one of them may crash web.
 */

import { pause } from '../../../src/base/pause.ts';
import { seededRandom } from '../../../src/base/prng.ts';
import { CallPhase } from '../../../src/chaos/phases/calls/call-phase.ts';
import { FaultPhase } from '../../../src/chaos/phases/faults/fault-phase.ts';
import {
  type CheckReport,
  type ScenarioResult,
  type Span,
  type StepResult,
  severest,
} from '../../../src/chaos/result/result.ts';
import { Actions } from '../../../src/chaos/runner/actions/actions.ts';
import { checkAnswers } from '../../../src/chaos/runner/expect/answers.ts';
import { judge } from '../../../src/chaos/runner/judge.ts';
import { settledAtMs } from '../../../src/chaos/scenario/ending.ts';
import type { Scenario } from '../../../src/chaos/scenario/scenario.ts';
import { Deadline } from '../../../src/chaos/search/deadline.ts';
import { Engine } from '../../../src/chaos/search/engine.ts';
import { findingOf } from '../../../src/chaos/search/findings.ts';
import type { Drive, Lab, Purpose, Ran, Script, WrittenStep } from '../../../src/chaos/search/lab.ts';
import { Selection } from '../../../src/chaos/search/selection.ts';
import { symptomsOf } from '../../../src/chaos/search/symptom.ts';
import { durationMs } from '../../../src/supervisor/config/value-schemas.ts';
import { call, scenarioOf } from '../phases/faults/shop.ts';
import { correctVariants, defects, participants, type Shop, SimulatedShop } from './simulated-shop.ts';
import { VirtualClock } from './virtual-clock.ts';

export interface SearchDraw extends Shop {
  readonly forMs: number;
  readonly startupMs: number;
  readonly stalls: readonly Span[];
  readonly settleWithinMs: number;
  /** The contents of the key `explore`. */
  readonly explore: string;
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

export async function simulateSearch(draw: SearchDraw) {
  const scenario =
    scenarioOf(`actions: { order: { exec: order, timeout: 10s, settleWithin: ${draw.settleWithinMs}ms, atomic: ${'commits' in draw} } }
${'commits' in draw ? '' : 'expect: { exec: audit }'}
explore: { ${draw.explore} }`);
  const clock = new VirtualClock(draw.stalls);
  const deadline = new Deadline(clock, draw.forMs, new AbortController().signal);
  const selection = new Selection(scenario.explore);
  const lab = new SimulatedLab(draw, scenario, deadline);
  const engine = new Engine({
    deadline,
    selection,
    lab,
    topology: { participants, tasks: [], calls: [call('web', 'db')], processes: [] },
    phases: [
      ...scenario.actions.map((action) => new CallPhase(action, { scenario, spared: [], selection, clock })),
      new FaultPhase({ scenario, probed: [], random: seededRandom(1), exclusionsOf: async () => new Map() }),
    ],
    listener: {
      note() {},
      planned() {},
      learned() {},
      sighted: () => () => {},
      found: (failure, phase) => findingOf(failure, phase, String),
    },
  });
  await clock.run(engine.search());
  return { ...engine.verdict(), tookMs: deadline.elapsedMs(), stacks: lab.stacks };
}

type Observed = Pick<ScenarioResult, 'steps' | 'faults' | 'calls'> & { readonly reports: readonly CheckReport[] };

const anyStep = { text: '', name: '', line: 1, startMs: 0, endMs: 0, outcome: 'passed', detail: '' } as const;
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
  readonly #draw: SearchDraw;
  readonly #scenario: Scenario;
  readonly #deadline: Deadline;
  #last: Promise<unknown> = Promise.resolve();

  constructor(draw: SearchDraw, scenario: Scenario, deadline: Deadline) {
    this.#draw = draw;
    this.#scenario = scenario;
    this.#deadline = deadline;
    deadline.startupMs = draw.startupMs;
  }

  hasRoom(): Promise<boolean> {
    return this.#last.then(() => true);
  }

  run(script: Script, purpose: Purpose, drive?: Drive): Promise<Ran | null> {
    const ran = this.#run(script, this.#deadline.signalFor(purpose, drive !== undefined), drive);
    this.#last = ran;
    this.stacks++;
    return ran;
  }

  async #run(script: Script, signal: AbortSignal, drive?: Drive): Promise<Ran | null> {
    await pause(this.#draw.startupMs, signal, this.#deadline.clock);
    if (signal.aborted) return null;
    const observed = await (script.isQuiet ? this.#sweep(script, signal, drive) : this.#inject(script, signal));
    return signal.aborted ? null : ranOf(observed);
  }

  async #sweep(script: Script, signal: AbortSignal, drive?: Drive): Promise<Observed> {
    const { clock } = this.#deadline;
    const shop = new SimulatedShop(this.#draw, clock, signal);
    const { context } = shop;
    const actions = new Actions(this.#scenario, context);
    const steps: StepResult[] = [];
    await drive?.(actions, (violation) =>
      ranOf({ steps, reports: violation === null ? [] : [violation], faults: context.faults.periods }),
    );
    const written = drive
      ? []
      : scenarioOf(JSON.stringify({ actions: { order: { exec: 'order' } }, steps: unrolled(script.steps) })).steps;
    for (const { action } of written)
      if (action.type === 'action' && !signal.aborted && steps.every(({ outcome }) => outcome === 'passed'))
        steps.push({ ...anyStep, action: 'action', ...(await actions.step('order', action.faults)) });
    const reports = actions.violation === null ? [] : [actions.violation];
    if (!actions.hasEnded) {
      await pause(settledAtMs(context.faults.periods, script.settleMs ?? null) - clock.monotonicMs(), signal, clock);
      reports.push(
        ...(await checkAnswers(this.#scenario.expect, context, clock.monotonicMs() + 10_000, Number.MAX_SAFE_INTEGER)),
      );
      reports.push(...(await actions.checkAtomicity(drive === undefined)));
      if (reports.every(({ outcome }) => outcome === 'passed')) reports.push(...(await actions.checkRecovery()));
    }
    shop.close();
    return {
      steps,
      reports,
      faults: context.faults.periods,
      ...(actions.shownTrial && { calls: actions.shownTrial.calls }),
    };
  }

  async #inject(script: Script, signal: AbortSignal): Promise<Observed> {
    const steps: StepResult[] = [];
    for (const step of unrolled(script.steps)) {
      if (this.#draw.variant === 'restart-crash' && /^(?:restart|kill) db/.test(String(step['fault'])))
        return {
          steps,
          reports: [{ kind: 'process', subject: 'web', outcome: 'failed', code: 'crashed', detail: '' }],
        };
      await pause(durationMs(String(step['for'] ?? '2s')), signal, this.#deadline.clock);
      if (step['wait'] === 'recovered') steps.push({ ...anyStep, until: 'recovered' });
    }
    return { steps, reports: [] };
  }
}

function ranOf({ reports, ...observed }: Observed): Ran {
  const checks = reports.map(judge);
  const outcome = severest([...checks, ...observed.steps].map((result) => result.outcome));
  const result = { ...anyResult, ...observed, checks, outcome };
  return { result, symptoms: symptomsOf(result), logs: [], evidence: null };
}

function unrolled(steps: readonly (WrittenStep | string)[]): readonly WrittenStep[] {
  return steps.flatMap((step) => {
    if (typeof step === 'string') return [];
    const body = step['do'];
    return typeof body === 'object'
      ? Array.from({ length: Number(step['repeat']) }, () => unrolled(body)).flat()
      : step;
  });
}
