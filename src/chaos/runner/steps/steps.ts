/** Executes the steps of a scenario, and records the result of each. */

import { join } from 'node:path';
import { invariant, unreachable } from '../../../base/assert.ts';
import { deferred } from '../../../base/deferred.ts';
import type { EnvironmentVariables } from '../../../base/environment-variables.ts';
import type { Clock } from '../../../base/ports.ts';
import { ok, type Result } from '../../../base/result.ts';
import { shellWord } from '../../../base/shell-word.ts';
import { groupIn, roleIn } from '../../../faults/model/target-resolver.ts';
import { ledClustersOf, retarget, targetsOf } from '../../../faults/planning/plan.ts';
import { type FaultCommand, isInjection, verbOf } from '../../../faults/table.ts';
import { bundledFolders } from '../../../run/bundled-folders.ts';
import { etcdCluster } from '../../../supervisor/config/clusters.ts';
import { endpointsValue, endpointsVariable } from '../../../supervisor/etcd/endpoint.ts';
import {
  followedLeaders,
  leaderProblem,
  milestoneCheck,
  removedMembers,
  withClusters,
} from '../../../supervisor/observe/cluster-progress.ts';
import { durationText, inTerm } from '../../../supervisor/observe/event-text.ts';
import { type FaultFacts, isMember, type Observation } from '../../../supervisor/observe/model.ts';
import { describeExit } from '../../../supervisor/process/machine.ts';
import { fromUnixMs } from '../../clock.ts';
import type { CheckReport, StepResult } from '../../result/result.ts';
import { addresseesOf } from '../../scenario/addressees.ts';
import { recoveredWithinMs } from '../../scenario/parse-steps.ts';
import type { Addressee, Milestone } from '../../scenario/scenario.ts';
import type { PlannedStep, Task } from '../../scenario/schedule.ts';
import { sidesOf } from '../../scenario/sides.ts';
import type { Actions } from '../actions/actions.ts';
import type { Failovers } from '../clusters/failovers.ts';
import type { MemberSteps } from '../clusters/member-steps.ts';
import { lastWords } from '../context/program.ts';
import type { StepContext } from '../context/step-context.ts';
import { lastHealMs } from '../crashes/crash-loop.ts';
import { checkAnswers, expectWithinMs } from '../expect/answers.ts';
import { Rechecks } from '../expect/rechecks.ts';
import { judge } from '../judge.ts';
import type { AroundFault, AroundSequence } from '../loads/load.ts';
import type { ProgressListener } from '../request.ts';
import { pause } from '../waits.ts';
import { untilFired } from './aimed-kills.ts';
import { type FaultStep, Overlaps } from './overlaps.ts';
import { readinessProblem, recoveredCheck } from './recovered.ts';
import { runSequence } from './sequence.ts';
import { untilFailover } from './until-failover.ts';

const endpointsFlag = /(?:^|[\s'"])--endpoints(?:$|[\s=])/;
const userFlag = /(?:^|[\s'"])--user(?:$|[\s=])/;
/** How long a fault that depends on the leader waits for an election. */
const leaderWithinMs = 10_000;
/** How long it may take until the effect of a fault is seen. A fault without an observed effect proves nothing. */
const effectWithinMs = 30_000;

type Verdict = Pick<StepResult, 'outcome' | 'detail' | 'when' | 'failover' | 'observed'>;

/** The result of a step. */
interface Done extends Verdict {
  /** The ids of the faults that stay active after the step, if any. */
  readonly faults?: readonly string[];
  /** When these heal by themselves, or a little earlier. */
  readonly healsMs?: number;
  /** When the last of them was injected. */
  readonly injectedMs?: number;
}

type Single = Exclude<Task, { type: 'sequence' | 'parallel' | 'tries' }>;

/** What the steps on single members of a Raft need. */
interface Steering {
  readonly members: MemberSteps;
  readonly around: AroundSequence;
}

export class StepRunner {
  readonly #context: StepContext;
  readonly #progress: ProgressListener;
  readonly #aroundFault: AroundFault;
  /** Resolves to why a fault would not meet the application, or to null. */
  readonly #untilStarted: () => Promise<string | null>;
  readonly #actions: Actions | undefined;
  readonly #failovers: Pick<Failovers, 'of' | 'restMs'> | undefined;
  readonly #rechecks: Rechecks;
  readonly #overlaps = new Overlaps();
  readonly #results: StepResult[] = [];
  /** Resolve when the faults that last longer than their step are healed. */
  readonly #lasting = new Set<Promise<void>>();
  /**
   * The members that `random` stands for in faults that have not taken effect yet. Parallel faults choose others if
   * they can.
   */
  readonly #chosen = new Set<string>();
  /** The kills that wait for a file call, by id, each with the index of its result. */
  readonly #aimed = new Map<string, number>();
  readonly #warnings = new Set<string>();
  readonly #steering: Steering | undefined;
  /** The try of the running sequence. Null outside one. */
  #try: number | null = null;
  #hasStopped = false;
  readonly #clock: Clock;

  constructor(
    context: StepContext,
    progress: ProgressListener,
    aroundFault: AroundFault = (_command, execute) => execute(),
    untilStarted = async (): Promise<string | null> => null,
    actions?: Actions,
    failovers?: Pick<Failovers, 'of' | 'restMs'>,
    steering?: Steering,
  ) {
    this.#steering = steering;
    this.#failovers = failovers;
    this.#clock = context.clock;
    this.#untilStarted = untilStarted;
    this.#actions = actions;
    this.#aroundFault = aroundFault;
    this.#context = context;
    this.#progress = progress;
    this.#rechecks = new Rechecks(context);
  }

  /**
   * The results of the steps, in the order in which they began. Faults that are not healed yet have no final result.
   */
  get results(): readonly StepResult[] {
    return this.#results;
  }

  /** True once a step has not passed. */
  get hasStopped(): boolean {
    return this.#hasStopped || this.#actions?.violation != null;
  }

  /** How long a step has waited for a recovery since the last heal, if that wait has failed. Otherwise 0. */
  get waitedInVainMs(): number {
    const wait = this.#results.find(
      ({ until, outcome }) => (until === 'recovered' || until === 'caught-up') && outcome !== 'passed',
    );
    return wait === undefined ? 0 : Math.max(0, wait.endMs - lastHealMs(this.#context.faults.periods, wait.startMs));
  }

  /** Executes the steps in order, and stops at the first failure. */
  async carryOut(steps: readonly PlannedStep[]): Promise<void> {
    const { interrupted } = this.#context;
    const startMs = this.#clock.monotonicMs();
    for (const [at, step] of steps.entries()) {
      if (step.atMs !== null) await pause(startMs + step.atMs - this.#clock.monotonicMs(), interrupted, this.#clock);
      if (this.#hasStopped || interrupted.aborted) return;
      const { task } = step;
      await this.#steering?.members.prepareFor(steps[at + 1]?.task);
      if (step.says !== undefined) this.#progress.say?.(this.#steering?.members.withMembers(step.says) ?? step.says);
      if ('steps' in task || task.type === 'tries') this.#rechecks.replace(step.expect);
      if (task.type === 'tries') await this.#sequence(step, task);
      else if (task.type === 'sequence') await this.carryOut(task.steps);
      else if (task.type === 'parallel') await Promise.all(task.steps.map((branch) => this.carryOut([branch])));
      else {
        await this.#single(step, task, step.atMs === null ? null : startMs + step.atMs);
        continue;
      }
      await this.#expectAfter(step);
    }
  }

  /**
   * Lets the faults last for the time that they were given, and heals all that are left then. Returns early if
   * `stopped` aborts, because the run heals everything as it closes.
   */
  async heal(stopped: AbortSignal): Promise<Result<void, string>> {
    const { run, interrupted } = this.#context;
    await this.awaitAimedKills();
    // An expired fault can still be active if undoing it needs members that another fault keeps down.
    const isLasting = () => run.faults.faults().some(({ healsMs }) => healsMs !== null && healsMs > this.#clock.now());
    while (!this.#hasStopped && isLasting() && !interrupted.aborted) {
      await Promise.race([run.changed(1_000), ...this.#lasting]);
    }
    if (!this.#hasStopped) await this.#rechecks.beforeHeal();
    await this.close();
    if (stopped.aborted) return ok(undefined);
    const { promise: calledOff, resolve: stop } = deferred();
    stopped.addEventListener('abort', stop);
    const healed = await Promise.race([run.faults.execute({ type: 'heal', ids: 'all' }), calledOff]);
    stopped.removeEventListener('abort', stop);
    if (healed?.ok === false) return healed;
    // A fault that could not be healed would never end.
    if (healed !== undefined) await Promise.all(this.#lasting);
    return ok(undefined);
  }

  /** Completes the result of each step that has aimed a kill, when its file call has come or is overdue. */
  async awaitAimedKills(): Promise<void> {
    for (const [id, at] of this.#aimed) {
      if (this.#hasStopped) return;
      const fired = await untilFired(id, this.#context);
      const result = this.#results[at];
      if (!this.#aimed.delete(id) || result === undefined) continue;
      if (fired.ok) this.#note({ ...result, detail: fired.value }, at);
      else if (!this.#context.interrupted.aborted)
        this.#note({ ...result, outcome: 'inconclusive', detail: fired.error }, at);
    }
  }

  /** Resolves when no expectation is being checked. */
  async close(): Promise<void> {
    await Promise.all([this.#rechecks.close(), this.#steering?.members.endWrites()]);
  }

  async #sequence({ text, name, line }: PlannedStep, task: Extract<Task, { type: 'tries' }>): Promise<void> {
    invariant(this.#steering !== undefined, 'a scenario with a sequence passes its steering to its steps');
    const startMs = this.#clock.monotonicMs();
    this.#progress.begin('prepare the sequence', 0);
    await this.#rechecks.beforeFault();
    const absence = await this.#untilApplication();
    const tools = {
      ...this.#steering,
      context: this.#context,
      caughtUp: () => checkOf('caught-up', this.#clock.now()),
    };
    const done =
      absence === null
        ? await runSequence(task, { ...tools, carryOut: (steps, number) => this.#tryOnce(steps, number) })
        : ({ outcome: 'inconclusive', detail: absence } as const);
    if (this.#context.interrupted.aborted || this.#hasStopped) return;
    const endMs = this.#clock.monotonicMs();
    this.#note({ text, name, line, action: 'sequence', startMs, endMs, ...done });
  }

  /** The step that misses its state counts as passed, because the result of the sequence reports it. */
  async #tryOnce(steps: readonly PlannedStep[], number: number): Promise<StepResult | null> {
    const first = this.#results.length;
    this.#try = number;
    await this.carryOut(steps).finally(() => {
      this.#try = null;
    });
    const own = this.#results.slice(first);
    const miss = own.find(({ outcome }) => outcome === 'inconclusive');
    if (miss === undefined || own.some(({ outcome }) => outcome === 'failed')) return null;
    for (const [at, result] of own.entries()) this.#results[first + at] = { ...result, outcome: 'passed' };
    this.#hasStopped = false;
    this.#progress.say?.(`Try ${number} has missed its state: ${miss.detail.replace(/^not reached: /, '')}.`);
    return miss;
  }

  /** Resolves to why a fault would not meet the application, or to null. */
  async #untilApplication(): Promise<string | null> {
    await this.#context.untilBaseline();
    const absence = await this.#untilStarted();
    if (absence === null) await this.#actions?.beforeFault();
    return absence;
  }

  /** `dueMs` is the time of its `at`, which earlier steps may have overrun. */
  async #single(step: PlannedStep, task: Single, dueMs: number | null): Promise<void> {
    const startMs = this.#clock.monotonicMs();
    this.#progress.begin(step.text, step.line);
    if (task.type === 'fault')
      await (isInjection(task.command) ? this.#rechecks.beforeFault() : this.#rechecks.beforeHeal());
    const { text, name, line, expect } = step;
    this.#rechecks.replace(expect);
    const isOnAll = task.type === 'fault' && targetsOf(task.command).some((target) => groupIn(target) !== null);
    const done = await (isOnAll
      ? this.#context.faults.asOne(text.replace('fault ', ''), () => this.#do(task))
      : this.#do(task));
    const endMs = done.healsMs ?? this.#clock.monotonicMs() + expectWithinMs;
    const answers = done.outcome === 'passed' ? await checkAnswers(expect, this.#context, endMs) : [];
    if (this.#context.interrupted.aborted) return;
    const at = this.#results.length;
    const action = { action: task.type, ...(task.type === 'wait' && { until: task.until }) };
    this.#note({
      text,
      name,
      line,
      ...action,
      ...(this.#try !== null && { try: this.#try }),
      startMs,
      endMs: this.#clock.monotonicMs(),
      ...withAnswers(done, answers),
    });
    const { faults = [], healsMs = Number.POSITIVE_INFINITY, injectedMs } = done;
    if (task.type === 'fault' && injectedMs !== undefined)
      this.#checkOverlaps({ text, startMs: dueMs ?? startMs, injectedMs, forMs: task.command.forMs }, faults);
    const { isArmed, defers } = task.type === 'fault' ? verbOf(task.command) : {};
    for (const id of faults) {
      this.#follow(at, id, isArmed && !defers);
      if (defers) this.#aimed.set(id, at);
    }
    if (
      task.type === 'fault' &&
      verbOf(task.command).lasts &&
      (task.idleMs ?? task.untilFailover) === undefined &&
      !this.#hasStopped
    )
      this.#rechecks.add({ expect, answers, faults, healsMs, onBroken: (answer) => this.#revoke(at, done, answer) });
  }

  #checkOverlaps(step: FaultStep, faults: readonly string[]): void {
    const warning = this.#overlaps.warningFor(step);
    if (warning !== null) this.#context.warn(warning);
    const healed = Promise.all(faults.map((id) => this.#context.faults.healed(id)));
    void healed.then(() => this.#overlaps.ended(step, this.#clock.monotonicMs()));
  }

  /** Changes the result of a fault whose expectation was met at first, but no longer is. */
  #revoke(at: number, done: Done, answer: CheckReport): void {
    const result = this.#results[at];
    if (result === undefined || result.outcome === 'failed') return;
    const later = { ...answer, detail: `met at first, but not later in the fault: ${answer.detail}` };
    this.#note({ ...result, ...withAnswers(done, [later]) }, at);
  }

  /** Checks what is expected after a group of steps. */
  async #expectAfter(step: PlannedStep): Promise<void> {
    const { majority, minority, checks } = step.expect;
    if (majority === null && minority === null && checks.length === 0) return;
    if (this.#hasStopped) return;
    const startMs = this.#clock.monotonicMs();
    const answers = await checkAnswers(step.expect, this.#context, startMs + expectWithinMs);
    if (this.#context.interrupted.aborted) return;
    const done = withAnswers({ outcome: 'passed', detail: '' }, answers);
    const { text, name, line } = step;
    this.#note({ text, name, line, startMs, endMs: this.#clock.monotonicMs(), ...done });
  }

  #note(result: StepResult, at = this.#results.length): void {
    this.#results[at] = result;
    this.#hasStopped ||= result.outcome !== 'passed';
    this.#progress.end(result);
  }

  /** Completes the result of a fault when it is over. */
  #follow(at: number, id: string, isArmed = false): void {
    const completed = this.#context.faults.healed(id).then(async () => {
      const hadEffect = !isArmed || (await this.#context.faults.effect(id)) !== null;
      const result = this.#results[at];
      if (result !== undefined) this.#results[at] = { ...result, endMs: this.#clock.monotonicMs() };
      // An armed fault passes its step before it has had an effect.
      if (!hadEffect && result?.outcome === 'passed' && !this.#context.interrupted.aborted)
        this.#note({ ...result, outcome: 'inconclusive', detail: `no call was hit: ${result.detail}` }, at);
      this.#lasting.delete(completed);
    });
    this.#lasting.add(completed);
  }

  async #do(task: Single): Promise<Done> {
    switch (task.type) {
      case 'fault': {
        const absence = this.#try === null ? await this.#untilApplication() : null;
        if (absence !== null) return { outcome: 'inconclusive', detail: absence };
        const commands = this.#steering?.members.commandsOf(task.command) ?? [task.command];
        return together(await Promise.all(commands.map((command) => this.#fault({ ...task, command }))));
      }
      case 'names':
      case 'state':
      case 'writes':
        invariant(this.#steering !== undefined, 'a scenario with steps on members passes its steering to its steps');
        return this.#steering.members.carryOut(task);
      case 'action':
        invariant(this.#actions !== undefined, 'a scenario with actions passes them to its steps');
        return this.#actions.step(task.name, task.faults, task.overlap);
      case 'pause':
        await pause(task.ms, this.#context.interrupted, this.#clock);
        return { outcome: 'passed', detail: '' };
      case 'wait':
        if (this.#aimed.size > 0) {
          await this.awaitAimedKills();
          if (this.#hasStopped)
            return { outcome: 'inconclusive', detail: 'skipped, because an earlier step has not passed' };
        }
        return this.#wait(task.until, task.withinMs + (task.afterFaults ? this.#faultsLeftMs() : 0));
      case 'run':
        return this.#commandOn(task);
      case 'etcdctl': {
        // A write that prepares a fault must follow the application's login and watches.
        const absence = this.#context.awaitsEtcd ? await this.#untilStarted() : null;
        return absence === null ? this.#commandOn(task) : { outcome: 'inconclusive', detail: absence };
      }
      default:
        return unreachable(task);
    }
  }

  #fault(task: Extract<Task, { type: 'fault' }>): Promise<Done> {
    if (task.untilFailover !== undefined) return this.#injectUntilFailover(task, task.untilFailover.minMs);
    return task.idleMs === undefined ? this.#inject(task) : this.#injectWhileIdle(task, task.idleMs);
  }

  async #injectUntilFailover(task: Extract<Task, { type: 'fault' }>, minMs: number): Promise<Done> {
    const { forMs: maxMs = minMs, ...command } = task.command;
    const { isFair, interrupted } = this.#context;
    if (isFair) await pause(this.#failovers?.restMs() ?? 0, interrupted, this.#clock);
    if (interrupted.aborted) return { outcome: 'inconclusive', detail: 'the run ended early' };
    const injected = await this.#inject({ ...task, command });
    const [id] = injected.faults ?? [];
    if (injected.outcome !== 'passed' || id === undefined) return injected;
    const failover = this.#failovers?.of(id);
    if (failover === undefined) {
      const reason =
        'a failover requires that the target is a member, that the others run and can elect a leader, that no other fault is active, and that a cut reaches the links between members';
      return { outcome: 'inconclusive', detail: `${injected.detail}; but ${reason}` };
    }
    const seen = await untilFailover(failover, { minMs, maxMs }, this.#context);
    const healed = await this.#context.run.faults.execute({ type: 'heal', ids: [id] });
    if (!healed.ok) return { outcome: 'inconclusive', detail: healed.error };
    return { ...seen, outcome: 'passed', detail: `${injected.detail}; ${seen.detail}` };
  }

  #injectWhileIdle(task: Extract<Task, { type: 'fault' }>, idleMs: number): Promise<Done> {
    const { idleGate, run, interrupted } = this.#context;
    return idleGate.idle(async () => {
      const { outcome, detail } = await this.#inject(task);
      if (outcome !== 'passed') return { outcome, detail };
      const startMs = this.#clock.monotonicMs();
      const caughtUp = checkOf('caught-up', this.#clock.now());
      const withinMs = recoveredWithinMs + this.#faultsLeftMs();
      const ready = await this.#context.until(withinMs, (now) => caughtUp(now) ?? readinessProblem(run));
      if (!ready.ok) return this.#late(startMs, `${detail}; not ready within ${withinMs} ms: ${ready.error}`);
      await pause(idleMs, interrupted, this.#clock);
      return { outcome, detail: `${detail}; then idle for ${durationText(idleMs)}` };
    });
  }

  async #inject({ command, order, mustElect }: Extract<Task, { type: 'fault' }>): Promise<Done> {
    for (const cluster of ledClustersOf(command)) {
      const problemOf = (now: Observation) =>
        leaderProblem(withClusters(now, cluster === null ? undefined : [cluster]));
      const led = await this.#context.untilRoles(leaderWithinMs, problemOf);
      if (!led.ok)
        return { outcome: 'inconclusive', detail: `this fault requires a leader, but none was elected: ${led.error}` };
    }
    // Without a follower in the end, the fault says what is wrong.
    for (const target of targetsOf(command).flatMap((one) => roleIn(one) ?? []))
      if (target.role === 'follower')
        await this.#context.untilRoles(leaderWithinMs, (now) =>
          electionProblem(withClusters(now, target.cluster === null ? undefined : [target.cluster])),
        );
    const { run } = this.#context;
    const running = run.everybody
      .map((process) => process.status(new Date(this.#clock.now())))
      .filter(({ state, paused }) => state === 'running' && !paused);
    const able = order.filter((name) => running.some((process) => process.name === name));
    const names = [...able.filter((name) => !this.#chosen.has(name)), ...able.filter((name) => this.#chosen.has(name))];
    const healsMs =
      command.forMs === undefined || verbOf(command).defers
        ? {}
        : { healsMs: this.#clock.monotonicMs() + command.forMs };
    const chosen = names.slice(0, targetsOf(command).filter((target) => target === 'random').length);
    for (const name of chosen) this.#chosen.add(name);
    // If too few members run, `random` stays, and the fault says what is wrong.
    const aimed = retarget(command, (target) => (target === 'random' ? (names.shift() ?? target) : target));
    const execute = () => run.faults.execute(aimed);
    // The load must know of a restore even in a sequence.
    const done = await (this.#try === null || aimed.type === 'restore' ? this.#aroundFault(aimed, execute) : execute());
    for (const name of chosen) this.#chosen.delete(name);
    if (!done.ok) return { outcome: 'inconclusive', detail: done.error };
    const { faults, text, hint, doubt, election, isElected } = done.value;
    if (mustElect && !isElected) return { outcome: 'inconclusive', detail: `not reached: ${election}` };
    if ('env' in command && command.env !== undefined)
      await this.#warnOfUnreached(faults.flatMap(({ targets }) => targets));
    if (doubt !== undefined) return { outcome: 'inconclusive', detail: doubt };
    if (faults.length === 0 || !isInjection(command)) return { outcome: 'passed', detail: text.replaceAll('\n', '; ') };
    if (verbOf(command).isArmed)
      return { outcome: 'passed', detail: text, faults: faults.map(({ id }) => id), ...healsMs };
    // The election's own clause already names its winner.
    if (election !== undefined) this.#steering?.members.newLeaders();
    const crashed = command.type === 'kill' || command.type === 'stop';
    const observed = election ?? (crashed && this.#try !== null ? endText(command, faults) : undefined);
    const effects = await Promise.all(faults.map((fault) => this.#effectOf(fault)));
    const unseen = faults[effects.indexOf(null)];
    if (unseen !== undefined)
      return {
        outcome: 'inconclusive',
        detail: `${unseen.text}: no effect was observed${hint === undefined ? '' : `: ${hint}`}`,
      };
    const detail = faults.map((fault, at) => `${fault.text} (after ${Math.round(effects[at] ?? 0)} ms)`).join('; ');
    const injectedMs = fromUnixMs(Math.max(...faults.map((fault) => fault.injectedMs)), this.#clock);
    return {
      outcome: 'passed',
      detail,
      faults: faults.map(({ id }) => id),
      ...healsMs,
      injectedMs,
      ...(observed && { observed }),
    };
  }

  async #warnOfUnreached(processes: readonly string[]): Promise<void> {
    for (const text of await this.#context.run.unreachedVariables(processes)) {
      if (!this.#warnings.has(text)) this.#context.warn(text);
      this.#warnings.add(text);
    }
  }

  /**
   * Resolves to the milliseconds that a fault took to show its effect, or to null if it shows none. Some show only with
   * the next write.
   */
  async #effectOf({ id, injectedMs, effectiveMs }: FaultFacts): Promise<number | null> {
    if (effectiveMs !== null) return effectiveMs - injectedMs;
    const late = pause(effectWithinMs, this.#context.interrupted, this.#clock).then(() => null);
    return Promise.race([this.#context.faults.effect(id), late]);
  }

  /** Returns how long it takes until the last fault with a time is due to heal. */
  #faultsLeftMs(): number {
    return Math.max(0, ...this.#context.run.faults.faults().map(({ healsMs }) => (healsMs ?? 0) - this.#clock.now()));
  }

  async #wait(until: Milestone, withinMs: number): Promise<Done> {
    const startMs = this.#clock.monotonicMs();
    const problemOf =
      until === 'recovered'
        ? recoveredCheck(this.#context, checkOf('caught-up', this.#clock.now()))
        : checkOf(until, this.#clock.now());
    let lost: string | undefined;
    const waited = await this.#context.until(withinMs, (now) => {
      // The verdict is known, so the rest of the time would only delay it.
      if (until === 'recovered' && now.faults.length === 0) [lost] = this.#context.lostProbes;
      return lost === undefined ? problemOf(now) : null;
    });
    const tookMs = Math.round(this.#clock.monotonicMs() - startMs);
    if (lost !== undefined)
      return this.#late(startMs, `not after ${tookMs} ms: the probe ${lost} has missed its limit, and is still down`);
    if (!waited.ok && this.#try !== null)
      return { outcome: 'inconclusive', detail: `not reached: after ${withinMs} ms, ${waited.error}` };
    if (!waited.ok)
      return this.#late(startMs, `not within ${withinMs} ms: ${waited.error}${await this.#context.memberTrouble()}`);
    return {
      outcome: 'passed',
      detail: `after ${tookMs} ms${reached(until, this.#context.run.observer.observation())}`,
    };
  }

  /** Returns the result of a step that has run out of time. */
  #late(startMs: number, detail: string): Done {
    return this.#context.stalls.excuse<Done>({
      outcome: 'failed',
      detail,
      when: { fromMs: startMs, toMs: this.#clock.monotonicMs() },
    });
  }

  /** Runs a command with the endpoints of the members that it is meant for. */
  async #commandOn(task: Extract<Task, { type: 'run' | 'etcdctl' }>): Promise<Done> {
    const { members } = this.#context;
    const names = task.on === undefined ? ok([...members.keys()]) : await this.#addressees(task.on);
    if (!names.ok) return { outcome: 'inconclusive', detail: names.error };
    const endpoints = endpointsValue(names.value.flatMap((name) => members.get(name)?.url ?? []));
    const env = task.on === undefined ? {} : { [endpointsVariable]: endpoints };
    if (task.type === 'run') return this.#command(task.command, task.withinMs, env);
    const bundled = bundledFolders();
    if (!bundled.ok) return { outcome: 'inconclusive', detail: bundled.error };
    const etcdctl = join(bundled.value.last, 'etcdctl');
    const done = await this.#command(`exec ${shellWord(etcdctl)} ${task.line}`, task.withinMs, {
      ...env,
      // etcdctl refuses a flag if its variable is set as well.
      ETCDCTL_ENDPOINTS: endpointsFlag.test(task.line) ? undefined : endpoints,
      ...(userFlag.test(task.line) && { ETCDCTL_USER: undefined }),
    });
    if (done.outcome === 'passed' || task.on !== undefined || endpointsFlag.test(task.line)) return done;
    const { minority } = sidesOf(await this.#context.poll());
    const advice = `it may have asked ${minority.join(' or ')}, which is cut off: add on: majority to the step`;
    return minority.length === 0 ? done : { ...done, detail: `${done.detail} (${advice})` };
  }

  async #addressees(on: Addressee): Promise<Result<readonly string[], string>> {
    let names: Result<readonly string[], string> = ok([]);
    await this.#context.until(on === 'minority' ? 0 : leaderWithinMs, (now) => {
      names = addresseesOf(on, withClusters(now, [etcdCluster]));
      return names.ok ? null : names.error;
    });
    return names;
  }

  async #command(command: string, withinMs: number, env: EnvironmentVariables): Promise<Done> {
    const startMs = this.#clock.monotonicMs();
    const program = this.#context.start(command, 'commands', env);
    const exit = await program.endedWithin(withinMs, this.#context.interrupted);
    await this.#context.end(program);
    if (exit === null) return this.#late(startMs, `not done within ${withinMs} ms (within sets the timeout)`);
    const output = lastWords(program);
    return { outcome: exit.code === 0 ? 'passed' : 'failed', detail: output === '' ? describeExit(exit) : output };
  }
}

/** Joins the results of one fault on each member of a name. */
function together([first, ...others]: readonly Done[]): Done {
  invariant(first !== undefined, 'a name stands for a member at least');
  if (others.length === 0) return first;
  const all = [first, ...others];
  const observed = all.flatMap((done) => done.observed ?? []).join(', ');
  return {
    ...(all.find(({ outcome }) => outcome !== 'passed') ?? first),
    detail: all.map(({ detail }) => detail).join('; '),
    faults: all.flatMap(({ faults = [] }) => faults),
    ...(observed !== '' && { observed }),
  };
}

function endText({ type, forMs }: FaultCommand, faults: readonly FaultFacts[]): string {
  const what = forMs !== undefined ? 'restarted' : type === 'kill' ? 'was killed' : 'was stopped';
  return `${faults.flatMap(({ targets }) => targets).join(', ')} ${what}`;
}

/** Returns the verdict on a step together with its expectations. */
function withAnswers(done: Verdict, reports: readonly CheckReport[]): Verdict {
  const answers = reports.map(judge);
  const bad =
    answers.find(({ outcome }) => outcome === 'failed') ?? answers.find(({ outcome }) => outcome !== 'passed');
  const output = bad === undefined ? answers.map(({ detail }) => detail) : [`expected ${bad.name}: ${bad.detail}`];
  const { outcome, when } = bad ?? done;
  return {
    outcome,
    detail: [done.detail, ...output].filter((text) => text !== '').join('; '),
    when,
    ...(done.failover && { failover: done.failover }),
    ...(done.observed !== undefined && { observed: done.observed }),
  };
}

/**
 * Returns a function that says why the cluster has not reached this state, or null once it has. Use each function for
 * one wait, which begins at `beganMs` in Unix time.
 */
export function checkOf(until: Exclude<Milestone, 'recovered'>, beganMs?: number): (now: Observation) => string | null {
  if (until === 'healed')
    return ({ faults: [fault] }) => (fault === undefined ? null : `a fault is still active: ${fault.text}`);
  const problemOf = milestoneCheck(until, beganMs);
  if (until !== 'caught-up') return problemOf;
  return (now) => absentProblem(now) ?? (hasCluster(now) ? problemOf(now) : null);
}

/** Returns why no member follows yet, or null. A cluster without a quorum has no leader, but may well have a follower. */
function electionProblem({ processes }: Observation): string | null {
  const awake = processes.filter(({ state }) => state === 'running');
  return awake.length === 0 || awake.some(({ member }) => member?.role === 'follower') ? null : 'no member follows';
}

export function hasCluster({ processes }: Observation): boolean {
  return processes.some(isMember);
}

/**
 * Returns which member is not running and ready yet, or null. Without a cluster, all processes count that have not
 * finished. Removed members, and those that a fault keeps down for good, are not waited for.
 */
function absentProblem(now: Observation): string | null {
  const { processes, faults } = now;
  const timed = faults.find(({ healsMs }) => healsMs !== null);
  if (timed !== undefined) return `a fault is still active: ${timed.text}`;
  const removed = removedMembers(now);
  const awaited = processes.filter(({ name, member, state, exit }) =>
    hasCluster(now)
      ? member !== null && !removed.includes(name)
      : state !== 'stopped' || (exit !== null && exit.code !== 0),
  );
  const away = awaited.find(
    ({ name, state, ready }) =>
      !(state === 'running' && ready) && !faults.some(({ targets }) => targets.includes(name)),
  );
  return away === undefined ? null : `${away.name} is not running and ready yet`;
}

function reached(until: Milestone, now: Observation): string {
  const leaders = followedLeaders(now).map(({ name, term }) => `${name} leads${inTerm(term)}`);
  return leaders.length === 0 || until === 'healed' ? '' : `: ${leaders.join(', ')}`;
}
