/** Executes the steps of a scenario, and records the result of each. */

import { invariant, unreachable } from '../../../base/assert.ts';
import type { Clock } from '../../../base/ports.ts';
import { ok, type Result } from '../../../base/result.ts';
import { listed } from '../../../base/text/english.ts';
import { groupIn } from '../../../faults/model/target-resolver.ts';
import { targetsOf } from '../../../faults/planning/plan.ts';
import { type FaultCommand, isInjection, verbOf } from '../../../faults/table.ts';
import type { FaultFacts } from '../../../supervisor/observe/model.ts';
import type { StateCaption } from '../../recording/format.ts';
import type { CheckReport, Span, StepResult } from '../../result/result.ts';
import { pastSnapshot } from '../../scenario/scenario.ts';
import type { PlannedStep, Task } from '../../scenario/schedule.ts';
import type { Actions } from '../actions/actions.ts';
import type { MemberSteps } from '../clusters/member-steps.ts';
import type { StepContext } from '../context/step-context.ts';
import { lastHealMs } from '../crashes/crash-loop.ts';
import { checkAnswers, expectWithinMs } from '../expect/answers.ts';
import { Rechecks } from '../expect/rechecks.ts';
import { timingOf } from '../faults/check-timing.ts';
import { CountedElections } from '../faults/counted-elections.ts';
import { pendingHeal } from '../faults/heal-wait.ts';
import { topologyOf } from '../faults/observed-run.ts';
import { lateSuccess, type Success } from '../faults/under-fault.ts';
import type { AroundSequence } from '../loads/load.ts';
import type { ProgressListener } from '../request.ts';
import { pause } from '../waits.ts';
import { untilFired } from './aimed-kills.ts';
import { runCommandStep } from './command-step.ts';
import { type Done, endedByCrash, withAnswers } from './done.ts';
import { FaultSteps, type FaultStepTools } from './fault-step.ts';
import { type FaultStep, Overlaps } from './overlaps.ts';
import type { AwaitedProgress, ProgressCheck } from './progress-check.ts';
import { runSequence } from './sequence.ts';
import { checkOf, faultsLeftMs, waitFor } from './wait-step.ts';

type Single = Exclude<Task, { type: 'list' | 'parallel' | 'sequence' }>;

/** What the steps on single members of a Raft need. */
interface Steering {
  readonly members: MemberSteps;
  readonly around: AroundSequence;
  readonly progress: Pick<ProgressCheck, 'watch'>;
}

interface StepTools extends Partial<Pick<FaultStepTools, 'aroundFault' | 'failovers'>> {
  /** Resolves to why a fault would not meet the application, or to null. */
  readonly untilStarted?: () => Promise<string | null>;
  readonly actions?: Actions;
  readonly steering?: Steering;
}

const endedEarly: Done = { outcome: 'inconclusive', detail: 'the run ended during this step' };

export class StepRunner {
  readonly #context: StepContext;
  readonly #progress: ProgressListener;
  readonly #faults: FaultSteps;
  readonly #untilStarted: () => Promise<string | null>;
  readonly #actions: Actions | undefined;
  readonly #rechecks: Rechecks;
  readonly #overlaps = new Overlaps();
  readonly #elections = new CountedElections();
  /** The line of the last command since the last wait for a new leader. */
  #commandLine: number | null = null;
  readonly #results: StepResult[] = [];
  /** Resolve when the faults that last longer than their step are healed. */
  readonly #lasting = new Set<Promise<void>>();
  /** The kills that wait for a file call, by id, each with the index of the kill's result. */
  readonly #aimed = new Map<string, number>();
  readonly #steering: Steering | undefined;
  /** The try of the running sequence. Null outside a sequence. */
  #try: number | null = null;
  #isInSequence = false;
  #hasStopped = false;
  readonly #clock: Clock;

  constructor(context: StepContext, progress: ProgressListener, tools: StepTools = {}) {
    const {
      aroundFault = (_command, execute) => execute(),
      untilStarted = async () => null,
      failovers,
      steering,
    } = tools;
    const isInSequence = () => this.#try !== null;
    this.#faults = new FaultSteps(context, {
      aroundFault,
      failovers,
      members: steering?.members,
      isInSequence,
      beforeHeal: (id) => this.#untilChecksRecover([id]),
    });
    this.#steering = steering;
    this.#clock = context.clock;
    this.#untilStarted = untilStarted;
    this.#actions = tools.actions;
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

  /** Whether a sequence runs, or prepares its next try. */
  get isInSequence(): boolean {
    return this.#isInSequence;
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
      if (step.says !== undefined) this.#progress.say?.(this.#withMembers(step.says));
      const isGroup = 'steps' in task || task.type === 'sequence';
      if (isGroup) this.#rechecks.replace(step.expect);
      if (task.type === 'sequence') await this.#sequence(step, task);
      else if (task.type === 'list') await this.carryOut(task.steps);
      else if (task.type === 'parallel') await Promise.all(task.steps.map((branch) => this.carryOut([branch])));
      else await this.#single(step, task, step.atMs === null ? null : startMs + step.atMs);
      if (isGroup) await this.#expectAfter(step);
      if (this.#progress.reached && task.type !== 'sequence' && (!isGroup || step.says !== undefined))
        await this.#reached('step', step);
    }
  }

  async #reached(kind: StateCaption['kind'], { text, says }: Pick<PlannedStep, 'text' | 'says'>): Promise<void> {
    // The sentence of a step that has not passed would be false.
    const say = says === undefined || this.#hasStopped ? {} : { say: this.#withMembers(says) };
    await this.#progress.reached?.({ kind, text, ...say, ...(this.#try !== null && { try: this.#try }) });
  }

  #withMembers(sentence: string): string {
    return this.#steering?.members.withMembers(sentence) ?? sentence;
  }

  /**
   * Lets the faults last for the time that the faults were given, and heals all faults that are left then. Returns
   * early if `stopped` aborts, because the run heals everything as it closes.
   */
  async heal(stopped: AbortSignal): Promise<Result<void, string>> {
    const { run, interrupted } = this.#context;
    await this.awaitAimedKills();
    // An expired fault can still be active if undoing the fault needs members that another fault keeps down.
    const isLasting = () => run.faults.faults().some(({ healsMs }) => healsMs !== null && healsMs > this.#clock.now());
    while (!this.#hasStopped && isLasting() && !interrupted.aborted) {
      await Promise.race([run.changed(1_000), ...this.#lasting]);
    }
    // A fault whose time is over may still be held for a probe.
    const timesMs = run.faults
      .faults()
      .flatMap(({ injectedMs, healsMs }) => (healsMs === null ? [] : healsMs - injectedMs));
    if (!this.#hasStopped && timesMs.length > 0) await this.#context.untilProbesDecide(Math.max(...timesMs));
    const healable = () => run.faults.faults().flatMap(({ id }) => (this.#faults.unhealed.has(id) ? [] : id));
    await this.#untilChecksRecover(healable());
    if (!this.#hasStopped) await this.#rechecks.beforeHeal();
    await this.close();
    if (stopped.aborted) return ok(undefined);
    const { promise: calledOff, resolve } = Promise.withResolvers<null>();
    const stop = (): void => resolve(null);
    stopped.addEventListener('abort', stop);
    const ids = this.#faults.unhealed.size === 0 ? 'all' : healable();
    const healed = await Promise.race([
      ids.length === 0 ? ok(undefined) : run.faults.execute({ type: 'heal', ids }),
      calledOff,
    ]);
    stopped.removeEventListener('abort', stop);
    if (healed?.ok === false) return healed;
    for (const id of this.#faults.unhealed) this.#context.faults.keep(id);
    // A fault that could not be healed would never end.
    if (healed !== null) await Promise.all(this.#lasting);
    return ok(undefined);
  }

  /** Resolves when a command may run, of a step or of a script: one that ends a fault waits for the checks. */
  async beforeFaultCommand(command: FaultCommand): Promise<void> {
    const ids = this.#healedBy(command);
    if (ids.length > 0) await this.#untilChecksRecover(ids);
  }

  /** A sequence and a search time their faults themselves, so a trial waits only for a probe that is undecided. */
  async #untilChecksRecover(ids: readonly string[] | 'all'): Promise<void> {
    const context = this.#context;
    if (this.#hasStopped || this.#try !== null || context.interrupted.aborted) return;
    if (context.isFromSearch) return ids.length === 0 ? undefined : context.untilProbesDecide();
    const heal = pendingHeal(context.faults.timeline.records, ids);
    let open = heal === null ? [] : context.gapSources.flatMap((gapsBefore) => gapsBefore(heal));
    const problemOf = () => {
      open = open.filter((gap) => !gap.isOver());
      return open.length === 0 || this.#hasStopped
        ? null
        : `keep the faults for ${listed(
            open.map(({ name }) => name),
            'and',
          )}`;
    };
    const text = problemOf();
    if (text === null) return;
    if (heal !== null && heal.slowing.length > 0) {
      await this.#rechecks.beforeHeal();
      await context.run.faults.execute({ type: 'heal', ids: heal.slowing });
    }
    this.#progress.begin(text, 0);
    await context.until(Number.POSITIVE_INFINITY, problemOf);
  }

  /** Returns the faults that a command heals. The target of `resume` may be a role, so it stands for each pause. */
  #healedBy(command: FaultCommand): readonly string[] | 'all' {
    if (command.type === 'heal') return command.ids;
    const isEnded = ({ type, targets }: FaultFacts): boolean =>
      command.type === 'restart'
        ? ['kill', 'stop', 'pause'].includes(type) && targets.includes(command.target)
        : command.type === 'resume' && type === 'pause';
    return this.#context.run.faults.faults().flatMap((fault) => (isEnded(fault) ? fault.id : []));
  }

  /** Completes the result of each step that has aimed a kill, when the kill's file call has come or is overdue. */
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
    await Promise.all([this.#rechecks.close(), this.#steering?.members.requests.end()]);
  }

  async #sequence(step: PlannedStep, task: Extract<Task, { type: 'sequence' }>): Promise<void> {
    const { text, name, line } = step;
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
    const [crashed] = this.#context.lostMembers;
    const obstacle = crashed === undefined ? absence : endedByCrash(crashed).detail;
    this.#isInSequence = true;
    const done =
      obstacle === null
        ? await runSequence(task, { ...tools, carryOut: (steps, number) => this.#tryOnce(step, steps, number) })
        : ({ outcome: 'inconclusive', detail: obstacle } as const);
    this.#isInSequence = false;
    if (this.#hasStopped) return;
    const endMs = this.#clock.monotonicMs();
    this.#note({
      text,
      name,
      line,
      action: 'sequence',
      startMs,
      endMs,
      ...(this.#context.interrupted.aborted ? endedEarly : done),
    });
  }

  /** The step that misses its state counts as passed, because the result of the sequence reports the miss. */
  async #tryOnce(sequence: PlannedStep, steps: readonly PlannedStep[], number: number): Promise<StepResult | null> {
    const first = this.#results.length;
    this.#try = number;
    if (this.#progress.reached) await this.#reached('start', sequence);
    await this.carryOut(steps).finally(() => {
      this.#try = null;
    });
    if (this.#context.interrupted.aborted) return null;
    const own = this.#results.slice(first);
    const miss = own.find(({ outcome }) => outcome === 'inconclusive');
    if (miss === undefined || own.some(({ outcome }) => outcome === 'failed')) return null;
    for (const [at, result] of own.entries()) this.#results[first + at] = { ...result, outcome: 'passed' };
    this.#hasStopped = false;
    const says = `Try ${number} has missed its state: ${miss.detail.replace(/^not reached: /, '')}.`;
    this.#progress.say?.(says);
    if (this.#progress.reached) await this.#reached('miss', { text: sequence.text, says });
    return miss;
  }

  /** Resolves to why a fault would not meet the application, or to null. */
  async #untilApplication(): Promise<string | null> {
    await this.#context.untilBaseline();
    const absence = await this.#untilStarted();
    if (absence === null) await this.#actions?.beforeFault();
    return absence;
  }

  /** `dueMs` is the time of the step's `at`, which earlier steps may have overrun. */
  async #single(step: PlannedStep, task: Single, dueMs: number | null): Promise<void> {
    const startMs = this.#clock.monotonicMs();
    if (task.type === 'fault') await this.beforeFaultCommand(task.command);
    this.#progress.begin(step.text, step.line);
    if (task.type === 'fault')
      await (isInjection(task.command) ? this.#rechecks.beforeFault() : this.#rechecks.beforeHeal());
    const { text, name, line, expect } = step;
    this.#rechecks.replace(expect);
    if (task.type === 'run' || task.type === 'etcdctl' || task.type === 'action') this.#commandLine = line;
    const isOnAll = task.type === 'fault' && targetsOf(task.command).some((target) => groupIn(target) !== null);
    const fromMs = this.#clock.monotonicMs();
    const done = await (isOnAll
      ? this.#context.faults.asOne(text.replace('fault ', ''), () => this.#do(task))
      : this.#doOrExamine(task));
    if (done.warning !== undefined) this.#context.qualify(done.warning.code, done.warning.text, line);
    if (done.outcome === 'passed') this.#qualifyPass(task, { fromMs, toMs: this.#clock.monotonicMs() }, line);
    const endMs = done.healsMs ?? this.#clock.monotonicMs() + expectWithinMs;
    const answers = done.outcome === 'passed' ? await this.#expect(step, endMs) : [];
    // The steps of a sequence are the story of its failure, so the step that was cut short is kept, without a verdict.
    const isCutShort = this.#context.interrupted.aborted;
    if (isCutShort && this.#try === null) return;
    const at = this.#results.length;
    const action = { action: task.type, ...(task.type === 'wait' && { until: task.until }) };
    this.#note({
      text,
      name,
      line,
      ...action,
      ...(this.#try !== null && { try: this.#try }),
      startMs,
      ...(task.type === 'fault' && { appliedMs: isInjection(task.command) ? this.#injectedMs(done, fromMs) : fromMs }),
      endMs: this.#clock.monotonicMs(),
      ...(isCutShort ? endedEarly : withAnswers(done, answers)),
    });
    if (isCutShort) return;
    const { faults = [], healsMs = Number.POSITIVE_INFINITY, injectedMs } = done;
    if (task.type === 'fault' && injectedMs !== undefined)
      this.#checkOverlaps({ text, startMs: dueMs ?? startMs, injectedMs, forMs: task.command.forMs }, faults);
    const { isArmed, defers } = task.type === 'fault' ? verbOf(task.command) : {};
    for (const id of faults.filter((one) => !this.#faults.unhealed.has(one))) {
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

  /** Resolves to the results of a step's `expect`, which must be met by `endMs`. */
  async #expect({ expect, line, task }: PlannedStep, endMs: number): Promise<readonly CheckReport[]> {
    const fromMs = this.#clock.monotonicMs();
    const answers = await checkAnswers(expect, this.#context, endMs);
    for (const { kind, outcome, subject = '', when } of answers) {
      // A refusal is confirmed by a timeout, and the end of a fault cannot have caused that timeout.
      if (outcome !== 'passed' || subject === 'refuses' || when === undefined) continue;
      this.#context.metExpectations.push({ subject, atMs: when.toMs });
      this.#warnIfLate({ check: kind, isLaterExpect: task.type !== 'fault', fromMs, toMs: when.toMs }, line);
    }
    return answers;
  }

  /** Warns if a step has passed only after its fault, or on the election of an earlier wait. */
  #qualifyPass(task: Single, span: Span, line: number): void {
    const timed = timedAs(task);
    const members = timed?.members?.flatMap((name) => this.#steering?.members.names.get(name) ?? name);
    if (timed !== null) this.#warnIfLate({ ...span, check: timed.check, members }, line);
    if (task.type !== 'wait' || task.until !== 'new-leader') return;

    // Without a command between two waits, nothing suggests that the author expects a second election.
    const commandLine = this.#commandLine;
    this.#commandLine = null;
    if (!this.#elections.isReused(this.#context.run.observer.observation(), span) || commandLine === null) return;
    const advice = 'use a fault step to require another election, or wait: leader if none is expected';
    const text = `wait: new-leader has passed on the same election as before the command in line ${commandLine} (${advice})`;
    this.#context.qualify('reused-election', text, line);
  }

  /** A step whose fault has ended with it returns no ids, and is given the first fault since `sinceMs`. */
  #injectedMs({ faults }: Done, sinceMs: number): number {
    const record = this.#context.faults.timeline.records.find(
      ({ fault, fromMs }) => faults?.includes(fault.id) ?? fromMs >= Math.floor(sinceMs) - 1,
    );
    return record?.fromMs ?? sinceMs;
  }

  /** A sequence is spared, because it times its faults to reach a state. */
  #warnIfLate(success: Success, line: number): void {
    if (this.#try !== null || timingOf(success.check).rule !== 'success') return;
    const { faults, run } = this.#context;
    const late = lateSuccess(success, faults.timeline.records, run.observer.observation(), () => topologyOf(run));
    if (late !== null) this.#context.qualify(late.code, late.text, line, late.level);
  }

  #checkOverlaps(step: FaultStep, faults: readonly string[]): void {
    const warning = this.#overlaps.warningFor(step);
    if (warning !== null) this.#context.qualify(warning.code, warning.text);
    const healed = Promise.all(faults.map((id) => this.#context.faults.healed(id)));
    void healed.then(() => this.#overlaps.ended(step, this.#clock.monotonicMs()));
  }

  /** Changes the result of a fault whose expectation was met at first, but no longer is. */
  #revoke(at: number, done: Done, answer: CheckReport): void {
    const result = this.#results[at];
    if (result === undefined || result.outcome === 'failed' || this.#context.interrupted.aborted) return;
    const later = { ...answer, detail: `met at first, but not later in the fault: ${answer.detail}` };
    this.#note({ ...result, ...withAnswers(done, [later]) }, at);
  }

  /** Checks what is expected after a group of steps. */
  async #expectAfter(step: PlannedStep): Promise<void> {
    const { majority, minority, checks } = step.expect;
    if (majority === null && minority === null && checks.length === 0) return;
    if (this.#hasStopped) return;
    const startMs = this.#clock.monotonicMs();
    const answers = await this.#expect(step, startMs + expectWithinMs);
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
      const aftermath = isArmed ? this.#context.faults.timeline.of(id)?.fault.aftermath : undefined;
      for (const gap of aftermath?.gaps ?? []) this.#context.qualify('partial-fault', gap, result?.line);
      // An armed fault passes its step before the fault has had an effect.
      if (!hadEffect && result?.outcome === 'passed' && !this.#context.interrupted.aborted) {
        const unhit = [`no call was hit: ${result.detail}`, this.#context.run.faults.callsSeenBy(id) ?? []].flat();
        this.#note({ ...result, outcome: 'inconclusive', detail: aftermath?.summary ?? unhit.join('; ') }, at);
      }
      this.#lasting.delete(completed);
    });
    this.#lasting.add(completed);
  }

  /**
   * In a sequence, a wait that times out may have met a bug. If the members were only slow, the wait gets a second
   * chance.
   */
  async #doOrExamine(task: Single): Promise<Done> {
    const doing = this.#do(task);
    const awaited = awaitedBy(task);
    const withinMs = 'withinMs' in task ? task.withinMs : null;
    if (this.#steering === undefined || this.#try === null || awaited === null || withinMs === null) return doing;
    const { progress, members } = this.#steering;
    const succeeds = doing.then(({ outcome }) => outcome !== 'inconclusive');
    const examined = await progress.watch(succeeds, withinMs, members.electionMs, awaited);
    const done = await doing;
    if (examined === 'working' && done.outcome === 'inconclusive' && task.type !== 'state') return this.#do(task);
    return typeof examined === 'string' ? done : { outcome: examined.outcome, detail: examined.detail };
  }

  async #do(task: Single): Promise<Done> {
    switch (task.type) {
      case 'fault': {
        const absence = this.#try === null ? await this.#untilApplication() : null;
        return absence === null ? this.#faults.carryOut(task) : { outcome: 'inconclusive', detail: absence };
      }
      case 'names':
      case 'state':
      case 'writes':
      case 'reads':
        invariant(this.#steering !== undefined, 'a scenario with steps on members passes its steering to its steps');
        return this.#steering.members.carryOut(task);
      case 'action':
        invariant(this.#actions !== undefined, 'a scenario with actions passes them to its steps');
        return task.recovers
          ? this.#actions.recoveryStep(task.name)
          : this.#actions.step(task.name, task.faults, task.overlap);
      case 'pause':
        await pause(task.ms, this.#context.interrupted, this.#clock);
        return { outcome: 'passed', detail: '' };
      case 'wait':
        if (this.#aimed.size > 0) {
          await this.awaitAimedKills();
          if (this.#hasStopped)
            return { outcome: 'inconclusive', detail: 'skipped, because an earlier step has not passed' };
        }
        return waitFor(
          task.until,
          task.withinMs + (task.afterFaults ? faultsLeftMs(this.#context) : 0),
          this.#context,
          this.#try !== null,
        );
      case 'run':
        return runCommandStep(task, this.#context, this.#steering?.members.names);
      case 'etcdctl': {
        // A write that prepares a fault must follow the application's login and watches.
        const absence = this.#context.awaitsEtcd ? await this.#untilStarted() : null;
        return absence === null ? runCommandStep(task, this.#context) : { outcome: 'inconclusive', detail: absence };
      }
      default:
        return unreachable(task);
    }
  }
}

/** Returns the row of a step in `check-timing.ts`, and the members that the step names. Null for requests that are not awaited. */
function timedAs(task: Single): Pick<Success, 'check' | 'members'> | null {
  if (task.type === 'wait') return { check: `wait ${task.until}` };
  if (task.type === 'state') {
    const { state } = task;
    const name = state.type === 'role' && state.role === 'leader' ? 'leader' : state.type;
    return { check: `member ${name}`, members: state.members };
  }
  if (task.type === 'writes' || task.type === 'reads')
    return task.withinMs === null ? null : { check: `step ${task.type}`, members: [task.to] };
  return { check: task.type === 'fault' && task.untilFailover ? 'step until failover' : `step ${task.type}` };
}

/** Returns null for a step whose timeout says nothing about the progress of the cluster. */
function awaitedBy(task: Single): AwaitedProgress | null {
  if (task.type === 'writes')
    return task.count === pastSnapshot || task.forMs !== undefined ? 'long-writes' : 'response';
  if (task.type === 'state') return task.state.type === 'role' && task.state.role === 'leader' ? 'leader' : null;
  if (task.type === 'wait' && task.until === 'leader') return 'leader';
  return task.type === 'reads' || (task.type === 'wait' && task.until === 'caught-up') ? 'response' : null;
}
