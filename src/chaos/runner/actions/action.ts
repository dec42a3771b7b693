/** Runs one action of a scenario, tells the checks its outcome, and traces its calls. */

import type { Result } from '../../../base/result.ts';
import { quoted } from '../../../base/text/shortened.ts';
import type { Run } from '../../../run/run.ts';
import { durationText } from '../../../supervisor/observe/event-text.ts';
import { observedCaller } from '../../../supervisor/participant.ts';
import { stillListens } from '../../../supervisor/ready/attempt.ts';
import { type AttemptResult, defaultTiming, targetOf } from '../../../supervisor/ready/check.ts';
import { expandRequest } from '../../../supervisor/ready/request.ts';
import type { Trace } from '../../call-sites.ts';
import type { CheckReport, Span } from '../../result/result.ts';
import { type ActionPlan, actionVariables, type ExpectedCheck, nothingExpected } from '../../scenario/scenario.ts';
import { excuseMissedProgress } from '../context/missed-progress.ts';
import { failureRateText, Steadiness } from '../context/steadiness.ts';
import type { StepContext } from '../context/step-context.ts';
import type { TimedAttempt } from '../context/timed-attempt.ts';
import { timedAttempt } from '../context/timed-attempt.ts';
import { checkAnswers, type ExpectContext } from '../expect/answers.ts';
import { isStuckSince } from '../probes/stuck-pool.ts';
import { pause, pollUntil } from '../waits.ts';
import { mayBeStarting } from './first-failure.ts';
import type { CallTracer, TracedRun } from './tracer.ts';

const prepareTimeoutMs = 60_000;
const retryMs = 100;
/** A pool of ten connections has used one of them twice by then. */
const stuckExecutionsMax = 20;
const expectTimeoutMs = 60_000;

/** What actions need from a scenario and its run. */
export interface ActionContext
  extends Omit<ExpectContext, 'faults'>,
    Pick<StepContext, 'faults' | 'actionVariables' | 'startAppending' | 'relayed' | 'untilBaseline'> {
  readonly ports: Pick<StepContext['ports'], 'until' | 'opensLate' | 'awaitsStart'>;
  readonly run: TracedRun & {
    readonly faults: Pick<Run['faults'], 'faults' | 'execute'>;
    readonly observer: Pick<Run['observer'], 'observation'>;
  };
}

export interface ActionResult {
  readonly execution: Execution;
  readonly attempt: AttemptResult;
  readonly tookMs: number;
  /** The failed check if the action has timed out, or null. */
  readonly hang: CheckReport | null;
}

export interface Execution extends Span {
  readonly id: number;
  readonly outcome: 'succeeded' | 'failed';
  /** A fault has overlapped it. */
  readonly isFaulted: boolean;
  /** The end of the run has aborted it, so its failure shows nothing. */
  readonly isAborted?: true;
}

interface Preparation {
  readonly id: number;
  /** If `prepare` has failed, the action is not run, and counts as failed. */
  readonly failure: TimedAttempt | null;
}

export class ScenarioAction {
  readonly plan: ActionPlan;
  readonly context: ActionContext;
  readonly tracer: CallTracer;
  /** The name under which the connections of its command pass the relay. Null if they bypass it. */
  caller: string | null = null;
  /** Its command may send several requests that the relay cannot observe. */
  hidesRequests = false;
  /** The targets to which its command writes directly, beside driving a process. */
  bypassedTargets: readonly string[] = [];
  successes = 0;
  failures = 0;
  /** When the last successful execution began. */
  succeededMs = Number.NEGATIVE_INFINITY;
  /** How long the last attempt at `expect` took. */
  checkMs = 0;
  /** All its executions so far, in their order. */
  readonly executions: Execution[] = [];
  readonly #prepared: Preparation[] = [];
  readonly #expect: readonly ExpectedCheck[];

  constructor(plan: ActionPlan, expect: readonly ExpectedCheck[], context: ActionContext, tracer: CallTracer) {
    this.tracer = tracer;
    this.plan = plan;
    this.#expect = expect;
    this.context = context;
  }

  get hasExpect(): boolean {
    return this.#expect.length > 0;
  }

  /** Runs the action once. `extraMs` is added to its timeout. */
  async run(extraMs = 0): Promise<ActionResult> {
    const { id, failure } = this.#prepared.shift() ?? (await this.prepare());
    const result = await this.tracer.withExecutionId(id, () => this.#attempt(id, extraMs, failure));
    this.executions.push(result.execution);
    return result;
  }

  /** Runs the action as one of a pair, with further variables. The execution is not among `executions`. */
  runInPair(id: number, extraMs: number, variables: Readonly<Record<string, string>> = {}): Promise<ActionResult> {
    // The addresses of an observed command would replace those in `variables`.
    return this.#attempt(id, extraMs, null, variables, this.caller === observedCaller ? null : this.caller);
  }

  /** Runs `prepare` for the next execution now, so that it precedes the trace and the faults of that execution. */
  async prepareExecution(): Promise<void> {
    this.#prepared.push(await this.prepare());
  }

  /** Runs the command `prepare`, if the action has one. */
  async prepare(sharedId?: number): Promise<Preparation> {
    const { context, plan, tracer } = this;
    const id = sharedId ?? tracer.nextId();
    if (plan.prepare === null) return { id, failure: null };
    await context.ports.until(plan.prepare, true);
    await tracer.startUnjudged();
    this.#announce(id, 'none');
    const { result, ...times } = await timedAttempt({ type: 'exec', command: plan.prepare }, context, {
      timeoutMs: Math.max(plan.timeoutMs, prepareTimeoutMs),
      signal: context.interrupted,
      start: (command) => context.startAppending(command, `prepare-${plan.name}`),
    });
    if (result.type !== 'passed' && (await this.#opensLate(plan.prepare))) return this.prepare(sharedId);
    return {
      id,
      failure:
        result.type === 'passed' ? null : { ...times, result: { ...result, message: `prepare: ${result.message}` } },
    };
  }

  async #attempt(
    id: number,
    extraMs: number,
    unprepared: TimedAttempt | null,
    variables = {},
    caller = this.caller,
  ): Promise<ActionResult> {
    const { context, plan } = this;
    this.#announce(id, 'none');
    context.actionVariables = { ...context.actionVariables, ...variables };
    const timeoutMs = plan.timeoutMs + extraMs;
    const log = `action-${plan.name}`;
    const start =
      plan.check.type === 'exec' && caller !== null
        ? await context.relayed(plan.check.command, log, caller)
        : (command: string) => context.startAppending(command, log);
    const { askedMs, answeredMs, result } =
      unprepared ??
      (await timedAttempt(plan.check, context, {
        timeoutMs,
        signal: context.interrupted,
        start,
        hasStatus: plan.hasStatus,
      }));
    if (result.type === 'passed') {
      this.successes++;
      this.succeededMs = askedMs;
    } else this.failures++;
    const outcome = result.type === 'passed' ? 'succeeded' : 'failed';
    this.#announce(id, outcome);
    const isFaulted = context.faults.periods.some(({ toMs }) => toMs > askedMs);
    const aborted = outcome === 'failed' && context.interrupted.aborted && ({ isAborted: true } as const);
    const execution = { id, outcome, isFaulted, fromMs: askedMs, toMs: answeredMs, ...aborted } as const;
    const isHanging = result.type !== 'passed' && result.code === 'timeout';
    const detail = `hangs: not done within ${durationText(timeoutMs)} (actions.${plan.name}.timeout sets the limit)`;
    return {
      execution,
      attempt: result,
      tookMs: answeredMs - askedMs,
      hang: isHanging ? this.failure('hangs', detail, askedMs) : null,
    };
  }

  /**
   * Like `run`, but the first request of a run waits for its port: a process without a ready check may not listen yet.
   */
  async runWhenListening(): Promise<ActionResult> {
    const { context, plan } = this;
    const isFirst = this.successes + this.failures === 0 && context.faults.periods.length === 0;
    const ports = context.run.faults.faults().length === 0 ? await this.untilListening() : null;
    if (ports?.ok !== false && isFirst && plan.check.type === 'http') {
      const check = { ...plan.check, ...defaultTiming, url: expandRequest(plan.check, context.variable).url };
      const signal = context.interrupted;
      await pollUntil(() => stillListens(check, signal), {
        timeoutMs: plan.timeoutMs,
        signal,
        clock: this.context.clock,
      });
    }
    const tlsFallbacks = await this.tracer.tlsFallbackCount();
    const result = await this.run();
    if (result.attempt.type !== 'passed' && (await this.tracer.tlsFallbackCount()) > tlsFallbacks)
      return this.runWhenListening();
    if (result.attempt.type !== 'passed' && (await this.#opensLate(targetOf(plan.check))))
      return this.runWhenListening();
    if (ports?.ok !== false && (await this.#awaitsStart(result.attempt))) return this.runWhenListening();
    if (ports?.ok !== false || result.attempt.type === 'passed') return result;
    return { ...result, attempt: { ...result.attempt, message: ports.error } };
  }

  async #awaitsStart(attempt: AttemptResult): Promise<boolean> {
    const { context, plan } = this;
    const isFirst = this.successes === 0 && context.faults.periods.length === 0;
    if (!isFirst || attempt.type === 'passed' || !mayBeStarting(attempt)) return false;
    return context.ports.awaitsStart(targetOf(plan.check), `${plan.name} ${outcomeText(attempt)}`);
  }

  /** After a fault, a failure is not a sign of a port that is still closed. */
  async #opensLate(target: string): Promise<boolean> {
    return this.context.faults.periods.length === 0 && (await this.context.ports.opensLate(target));
  }

  untilListening(): Promise<Result<void, string>> {
    return this.context.ports.until(targetOf(this.plan.check));
  }

  /**
   * Repeats the action until it succeeds, and after a failure until it is steady, because a pool may hold broken
   * connections. Resolves to the failed check, or
   * null. Stalls of the machine do not count towards `settleWithin`.
   */
  async runUntilSuccess(): Promise<CheckReport | null> {
    await this.untilListening();
    const fromMs = this.context.clock.monotonicMs();
    const { interrupted: signal, stalls, clock } = this.context;
    const timeoutMs = this.plan.settleWithinMs;
    const steadiness = new Steadiness();
    for (;;) {
      const startMs = stalls.runningMs();
      const { attempt, hang } = await this.run();
      if (attempt.type === 'passed') {
        steadiness.succeed(stalls.runningMs() - startMs);
        if (!steadiness.isPending || signal.aborted) return null;
        continue;
      }
      if (hang !== null) return hang;
      steadiness.fail(startMs);
      const { downSinceMs, intermittent } = steadiness;
      if (stalls.runningMs() - (downSinceMs ?? startMs) >= timeoutMs || signal.aborted) {
        const rate = intermittent === null ? '' : ` (${failureRateText(intermittent, 'execution')})`;
        const detail = `does not work again within ${durationText(timeoutMs)}${rate}: ${outcomeText(attempt)}`;
        const failure = this.failure('not-recovered', detail, fromMs, timeoutMs);
        return (await this.#staysReadOnly()) ? { ...failure, isCertain: true } : failure;
      }
      await pause(retryMs, signal, clock);
    }
  }

  /** Call this when the limit is over. Resolves to whether a kept connection refuses two more writes, which no busy machine explains. */
  async #staysReadOnly(): Promise<boolean> {
    const { run, clock, interrupted } = this.context;
    const limitMs = clock.now();
    for (let executions = 0; !interrupted.aborted && run.faults.faults().length === 0; executions++) {
      const calls = (await run.relay?.freshCalls()) ?? [];
      if (isStuckSince(calls, limitMs)) return true;
      if (executions === stuckExecutionsMax || !calls.some(({ readOnly }) => readOnly?.stuck !== undefined)) break;
      if ((await this.run()).hang !== null) break;
    }
    return false;
  }

  /** Repeats the checks of the scenario's `expect` until they hold, or the time is over. */
  checkExpectations(withinMs = this.plan.settleWithinMs): Promise<readonly CheckReport[]> {
    const endMs = this.context.clock.monotonicMs() + withinMs;
    return checkAnswers({ ...nothingExpected, checks: this.#expect }, this.context, endMs, endMs + expectTimeoutMs);
  }

  /** Checks `expect` with the id and the outcome of this execution, by default the last one. */
  async unmetExpectation(execution = this.executions.at(-1), withinMs?: number): Promise<CheckReport | null> {
    if (execution !== undefined) this.#announce(execution.id, execution.outcome);
    const checks = await this.checkExpectations(withinMs);
    this.checkMs = Math.max(0, ...checks.map(({ when }) => (when === undefined ? 0 : when.toMs - when.fromMs)));
    return checks.find(({ outcome }) => outcome !== 'passed') ?? null;
  }

  /** Stalls make it inconclusive, unless the machine has run for more than `limitMs` since `fromMs`. */
  failure(code: 'hangs' | 'not-recovered', detail: string, fromMs: number, limitMs?: number): CheckReport {
    const when = { fromMs, toMs: this.context.clock.monotonicMs() };
    const report: CheckReport = { kind: 'action', subject: this.plan.name, outcome: 'failed', code, detail, when };
    return excuseMissedProgress(report, this.context, { limitMs });
  }

  /** Resolves to a function that reads the calls on all links from now on, until the next trace starts. */
  async startTrace(): Promise<() => Promise<Trace>> {
    await this.tracer.start();
    return () => this.tracer.read();
  }

  #announce(id: number, outcome: 'none' | 'succeeded' | 'failed'): void {
    const { plan, successes, failures } = this;
    this.context.actionVariables = actionVariables({ name: plan.name, id, outcome, successes, failures });
  }
}

/** Quotes neither the response nor the output, which may contain the application's data. */
export function briefOutcome(attempt: AttemptResult): string {
  if (attempt.type === 'passed') return 'succeeded';
  const { code, status, exitCode } = attempt;
  const reasons = {
    status: `status ${status}`,
    content: 'unexpected content',
    exit: exitCode == null ? 'killed' : `exit code ${exitCode}`,
    timeout: 'timeout',
    'no-response': 'no response',
  };
  return `failed (${reasons[code]})`;
}

/** For a failure that the user has to look into. */
export function outcomeText(attempt: AttemptResult): string {
  if (attempt.type === 'passed') return briefOutcome(attempt);
  const body = attempt.code === 'status' && attempt.body ? `: ${quoted(attempt.body)}` : '';
  return `failed (${attempt.message}${body})`;
}
