/** Injects faults, and reports each as effective only after its effect has been observed. */
import { pause } from '../../base/async/pause.ts';
import { err, ok, type Result } from '../../base/result.ts';
import type { FaultReply } from '../../supervisor/control/protocol.ts';
import type { FaultFacts } from '../../supervisor/observe/model.ts';
import { type Applied, type FaultReport, firstFailure, type Outcome, success, type Trigger } from '../model/tools.ts';
import { nestedFault } from '../planning/parse.ts';
import type { FaultPlan } from '../planning/plan.ts';
import { carrierOf, type Injection } from '../table.ts';
import type { ActiveFault, ActiveFaults } from './active-faults.ts';
import type { Admission } from './admission.ts';
import type { Healer } from './healer.ts';
import { lift } from './lifting.ts';
import type { FaultOptions } from './options.ts';
import { type Begun, replyOf } from './reply.ts';

/** If a fault shows no effect within this time, its command returns anyway, and the supervisor keeps watching. */
const effectTimeoutMs = 3_000;
/** The command of an armed fault waits for at most this share of `--for`, so that a test can use the rest for requests. */
const armedWaitShare = 1 / 3;
/** Poll intervals for an effect. The intervals start short, because most faults show within milliseconds. */
const firstPollMs = 2;
const earlyPollMs = 10;
const earlyMs = 500;
const pollMs = 250;

export class Injector {
  /** What has come of the faults that defer another fault, by their ids. */
  readonly firings = new Map<string, Promise<Result<string, string>>>();
  /** See `FaultController.callsSeenBy`. */
  readonly seenCalls = new Map<string, string>();
  readonly #options: FaultOptions;
  readonly #active: ActiveFaults;
  readonly #admission: Admission;
  readonly #healer: Healer;

  constructor(options: FaultOptions, active: ActiveFaults, admission: Admission, healer: Healer) {
    this.#options = options;
    this.#active = active;
    this.#admission = admission;
    this.#healer = healer;
  }

  /** Resolves when the effect has been observed, or after a few seconds. */
  async inject(command: Injection): Promise<Result<FaultReply, string>> {
    const begun = await this.#active.queue.run(async () => {
      const plans = await this.#admission.plan(command);
      return plans.ok ? ok(await Promise.all(plans.value.map((plan) => this.#begin(plan, command)))) : plans;
    });
    if (!begun.ok) return begun;
    const faults = begun.value.flatMap((result) => (result.ok ? result.value : []));
    const all = faults.map(({ active }) => active);
    const outcomes = await Promise.all(begun.value.map((result) => (result.ok ? result.value.done : result)));
    const outcome = firstFailure(outcomes);
    if (!outcome.ok) {
      // The faults of one command stand or fall together.
      if (begun.value.length > 1) await this.#healer.heal(all.map(({ facts }) => facts.id));
      return outcome;
    }
    const reports = outcomes.flatMap((done) => (done.ok ? (done.value ?? []) : []));
    return ok(replyOf(faults, reports, this.#options));
  }

  async #begin(plan: FaultPlan, request: Injection): Promise<Result<Begun, string>> {
    const kind = carrierOf(plan);
    if ('steps' in kind) {
      const gaps = kind.gaps ? await kind.gaps(plan, this.#options) : [];
      const active = this.#active.add(plan, request);
      this.#active.injected(active, gaps);
      return ok({ active, gaps, done: kind.lasts ? this.#proceed(active) : this.#finish(active) });
    }
    const isEffective = await kind.watch(plan, this.#options);
    const active = this.#active.add(plan, request);
    const replaced = this.#active.all.filter((other) => other !== active && replaces(active, other));
    for (const other of replaced) other.lifetime.abort();
    const applied = await kind.apply(plan, this.#options, this.#active.plans);
    if (!applied.ok) {
      this.#active.withdraw(active);
      for (const other of replaced) this.#active.end(other);
      await lift([plan], this.#active.plans, this.#options);
      return applied;
    }
    const report: FaultReport = applied.value ?? {};
    const gaps = kind.gaps ? await kind.gaps(plan, this.#options) : [];
    this.#active.injected(active, [report.summary ?? [], report.doubt ?? [], gaps].flat());
    for (const other of replaced) this.#active.end(other);
    const polled = new AbortController();
    const missed = Promise.withResolvers<void>();
    const check = async () => {
      const isSeen = await isEffective();
      if (!isSeen) missed.resolve();
      return isSeen;
    };
    const observed = this.#observe(active, () => this.#poll(active, check).finally(() => polled.abort()));
    const { forMs = Number.POSITIVE_INFINITY } = plan.command;
    const timeoutMs = kind.effectTimeoutMs ?? effectTimeoutMs;
    const late = pause(kind.isArmed ? Math.min(timeoutMs, forMs * armedWaitShare) : timeoutMs, polled.signal);
    const done = late.then(() => (polled.signal.aborted ? observed : success));
    if (kind.onProcess === 'silences' && kind.keepsDown?.(plan.command)) active.checked = done;
    if (plan.links !== undefined) active.checked = Promise.race([done, missed.promise]);
    return ok({ ...report, active, gaps, done });
  }

  /** Marks a fault as effective when `poll` resolves, or heals the fault if the fault has hit only a stand-in. */
  async #observe(active: ActiveFault, poll: () => Promise<void>): Promise<Outcome> {
    const { standIns, outsideServers, processes } = this.#options;
    const { kind, plan, lifetime } = active;
    const isSuspect = standIns?.isSuspect(plan.process) === true;
    const witness = isSuspect ? standIns : outsideServers?.isDoubtful(plan.process) ? outsideServers : undefined;
    const isDoubtful = kind.onProcess === 'silences' && witness !== undefined;
    // The stand-in may be all that runs.
    const release = isDoubtful ? processes.hold() : null;
    await poll();
    const confirmed = isDoubtful ? witness.confirm(plan.process, lifetime.signal) : success;
    return this.#conclude(active, await confirmed).finally(() => release?.());
  }

  /** Executes a fault that ends as soon as its steps are done. */
  async #finish(active: ActiveFault): Promise<Applied> {
    const { procedures } = this.#options;
    if (active.plan.links !== undefined) this.#active.steerers.add(active);
    const done = await procedures.begin(active.plan);
    this.#active.steerers.delete(active);
    if (done.ok && done.value?.summary !== undefined) this.#active.explain(active, done.value.summary);
    if (done.ok) this.#active.markEffective(active);
    this.#active.end(active);
    if (active.kind.bringsNewMember) await this.#active.setLinks();
    const ended = await procedures.end(active.plan);
    return done.ok && !ended.ok ? ended : done;
  }

  /** Executes the steps of a lasting fault, and rolls the steps back on failure. */
  async #proceed(active: ActiveFault): Promise<Outcome> {
    const trigger = active.kind.isArmed && this.#triggerOf(active);
    const begun = await this.#options.procedures.begin(active.plan, trigger);
    return trigger !== undefined && begun.ok ? success : this.#conclude(active, firstFailure([begun]));
  }

  /** An armed fault whose nested fault has failed has no effect, and stays listed with the reason. */
  #triggerOf(active: ActiveFault): Trigger {
    return {
      hit: async (caller) => {
        const firing = this.#fire(active, caller);
        if (active.kind.defers) this.firings.set(active.facts.id, firing);
        await firing;
        if (active.successor !== undefined) this.#endWith(active, active.successor);
        // The call stays held until the fault ends.
        else if (active.kind.defers) await this.#healer.heal([active.facts.id]);
      },
      missed: async (reason) => {
        this.firings.set(active.facts.id, Promise.resolve(err(reason)));
        this.#active.explain(active, reason);
        await this.#healer.heal([active.facts.id]);
      },
      unhit: (calls) => {
        this.seenCalls.set(active.facts.id, calls);
        this.#active.explain(active, `no call was hit; ${calls}`);
      },
      spent: async () => {
        if (active.facts.effectiveMs !== null) await this.#healer.heal([active.facts.id]);
      },
    };
  }

  /** Injects the fault that an armed fault sets off, if any. Resolves to the injected fault's text. */
  async #fire(active: ActiveFault, caller: string): Promise<Result<string, string>> {
    const nested = nestedFault(active.plan.command, caller);
    let fault: FaultFacts | undefined;
    if (nested.ok && nested.value !== null) {
      // A heal that is already queued must not leave a new fault behind.
      await this.#active.queue.done;
      if (active.lifetime.signal.aborted) return err('healed before the call');
      const injected = await this.inject(nested.value);
      fault = injected.ok ? injected.value.faults[0] : undefined;
      if (active.kind.defers && fault !== undefined) active.successor = fault.id;
      const reason = injected.ok ? (injected.value.doubt ?? injected.value.hint) : injected.error;
      if (reason !== undefined) {
        this.#active.explain(active, `${nested.value.type} failed: ${reason}`);
        return err(reason);
      }
    }
    if (active.facts.effectiveMs === null) this.#active.markEffective(active);
    return ok(fault?.text ?? '');
  }

  /** Ends a fault together with the fault that it has deferred, whose heal starts the process. */
  #endWith(active: ActiveFault, successor: string): void {
    const end = () => {
      if (active.lifetime.signal.aborted) return;
      this.#active.end(active);
      void this.#options.procedures.end(active.plan);
    };
    const signal = this.#active.get(successor)?.lifetime.signal;
    if (signal?.aborted === false) signal.addEventListener('abort', end);
    else end();
  }

  async #conclude(active: ActiveFault, done: Outcome): Promise<Outcome> {
    if (active.lifetime.signal.aborted) return success;
    if (done.ok) {
      this.#active.markEffective(active);
      return done;
    }
    const healed = await this.#healer.heal([active.facts.id]);
    return healed.ok || done.error.includes(healed.error) ? done : err(`${done.error}; ${healed.error}`);
  }

  /** Resolves when the effect of a fault has been observed, or the fault is over. */
  async #poll(active: ActiveFault, isEffective: () => Promise<boolean>): Promise<void> {
    const signal = active.lifetime.signal;
    const startMs = performance.now();
    for (
      let waitMs = firstPollMs;
      !signal.aborted && !(await isEffective());
      waitMs = Math.min(2 * waitMs, earlyPollMs)
    ) {
      await pause(performance.now() - startMs < earlyMs ? waitMs : pollMs, signal);
    }
  }
}

function replaces({ kind, plan }: ActiveFault, other: ActiveFault): boolean {
  const isAlike = kind.keepsOnlyLinks === true && other.kind.keepsOnlyLinks === true;
  return isAlike && other.plan.targets.some((name) => plan.targets.includes(name));
}
