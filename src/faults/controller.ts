/**
 * Injects, watches and heals the faults of one run. plan.ts decides what a fault does, and the backends know how to apply it to the
 * members. This file keeps things in order: there is one change at a time, a fault is reported as active only after its effect has been
 * observed, and everything is healed at the end. There is one exception to the order. If a cluster has to agree before a fault can be
 * undone, other changes go on meanwhile, because one of them may bring back the quorum.
 */
import type { Random } from '../base/ports.ts';
import { err, ok, type Result } from '../base/result.ts';
import { Turns } from '../base/turns.ts';
import { isSevered } from '../supervisor/observe/links.ts';
import type { FaultFacts, RunEvent } from '../supervisor/observe/model.ts';
import { type ActiveFault, ActiveFaults } from './active-faults.ts';
import { applyEffect, type EffectTargets, liftEffects, refusalOf, startAgain } from './apply-effect.ts';
import type { FaultCommand } from './command.ts';
import { composeLinks } from './compose.ts';
import { baselineOf, type EffectSources, seeEffect } from './effect.ts';
import {
  bringsNewMember,
  isAlarm,
  isLimit,
  isMomentary,
  isTiedToEtcd,
  isUndone,
  needsCluster,
  processOf,
} from './effects.ts';
import { settleLeftovers } from './leftovers.ts';
import { type FaultPlan, type PlannedCommand, planFault } from './plan.ts';
import type { ProcessView } from './view.ts';

export interface FaultOptions extends EffectSources, EffectTargets {
  readonly members: EffectTargets['members'];
  /** Returns who runs, and who leads which cluster, at this moment. */
  views(): Promise<readonly ProcessView[]>;
  readonly random: Random;
  /** Returns the Unix time in milliseconds. */
  now(): number;
  readonly onEvent: (event: RunEvent) => void;
}

/** The result of a command. */
export interface FaultOutcome {
  /** The result for people, with a line for each fault. */
  readonly text: string;
  /** The faults that were injected, healed or listed. */
  readonly faults: readonly FaultFacts[];
}

/** Faults that are being healed. */
interface Lifted {
  /** The ids that were asked for, also of faults that were healed before. */
  readonly known: readonly string[];
  readonly chosen: readonly ActiveFault[];
  /** Null if nothing went wrong. */
  readonly problem: string | null;
}

/**
 * If a fault shows no effect within this time, its command is answered anyway, and the supervisor keeps watching. A disk waits for the next
 * write, which may never come.
 */
const biteMs = 3_000;
const diskBiteMs = 500;

export class FaultController {
  readonly #options: FaultOptions;
  readonly #turns = new Turns();
  readonly #active: ActiveFaults;
  #closing: Promise<void> | null = null;
  /** Aborted when the run is ending. */
  readonly #over = new AbortController();

  constructor(options: FaultOptions) {
    this.#options = options;
    this.#active = new ActiveFaults({
      processes: options.processes,
      now: () => options.now(),
      onEvent: options.onEvent,
      turns: this.#turns,
      over: this.#over.signal,
      heal: (id) => this.#healInTime(id),
      flap: () => this.#turns.take(() => this.#setLinks()),
    });
  }

  /** Returns the faults that nobody has healed, oldest first. */
  faults(): readonly FaultFacts[] {
    return this.#active.all.map(({ facts }) => facts);
  }

  /** Returns a fault that could not be healed if this process became another kind of etcd, or null if there is none. */
  faultTiedTo(name: string): FaultFacts | null {
    return this.#active.all.find(({ effect }) => isTiedToEtcd(effect, name))?.facts ?? null;
  }

  /** Whether a fault will outlast the run unless it is undone while the members still run. */
  get wantsMembers(): boolean {
    return this.#active.all.some(({ effect }) => isAlarm(effect));
  }

  /** Carries out a command. Resolves when the effect has been observed, or after a few seconds. */
  async execute(command: FaultCommand): Promise<Result<FaultOutcome, string>> {
    switch (command.type) {
      case 'list':
        return ok(this.#list());
      case 'heal':
        return this.#heal(command.ids);
      case 'resume':
        return this.#resume(command.target);
      default:
        return this.#inject(command);
    }
  }

  /** Call this when the state of a process may have changed. It ends faults that somebody else has undone. */
  reconcile(): void {
    for (const active of this.#active.all) {
      const { effect, before } = active;
      const process = this.#options.processes.all().find(({ name }) => name === processOf(effect));
      if (!isUndone(effect, before.starts, process)) continue;
      this.#active.end(active);
      if (effect.type === 'procedure') void this.#options.procedures.end(effect.procedure);
    }
  }

  /** Call this when the folder of the admin sockets was lost and is there again, so that members that start later get their faults. */
  rewriteOrders(): void {
    this.#options.members.rewriteOrders();
  }

  /** Puts in order what an earlier run has left in the middle of a fault. Call this when the processes have been told to start. */
  async settle(): Promise<void> {
    const { processes, procedures } = this.#options;
    const replace = (target: string) =>
      this.execute({ type: 'replace', target, isLearnerFirst: false, isForced: true });
    await settleLeftovers(processes, replace, (name, memberId) => procedures.disarm(name, memberId), this.#over.signal);
  }

  /** Heals everything except processes that are down, and accepts no more commands. */
  close(): Promise<void> {
    this.#over.abort();
    this.#options.procedures.close();
    this.#closing ??= this.#turns.take(async () => {
      const all = this.#active.all;
      for (const active of all) this.#active.end(active);
      await this.#undoAlone(all.filter(({ effect }) => !needsCluster(effect)));
      await this.#undo(all.filter(({ effect }) => needsCluster(effect)));
    });
    return this.#closing;
  }

  #list(): FaultOutcome {
    const faults = this.faults();
    const lines = faults.map(({ id, text }) => `${id}: ${text}`);
    return { text: lines.length === 0 ? 'no fault is active' : lines.join('\n'), faults };
  }

  async #inject(command: PlannedCommand): Promise<Result<FaultOutcome, string>> {
    const begun = await this.#turns.take(async () => {
      if (this.#closing !== null) return err('everything is being stopped already');
      const plan = planFault(command, await this.#views(), this.#options.random);
      return plan.ok ? this.#begin(plan.value, command) : plan;
    });
    if (!begun.ok) return begun;
    const { active, done } = begun.value;
    const giveUp = new AbortController();
    const late = new Promise<null>((resolve) => {
      const timer = setTimeout(() => resolve(null), active.effect.type === 'disk' ? diskBiteMs : biteMs);
      giveUp.signal.addEventListener('abort', () => clearTimeout(timer));
    });
    // A fault of several steps has its own time limits.
    const waitsForEnd = isMomentary(active.effect) || active.effect.type === 'procedure';
    const problem = await (waitsForEnd ? done : Promise.race([done, late]));
    giveUp.abort();
    if (problem !== null) return err(problem);
    const { id, text, injectedMs, bitMs } = active.facts;
    const shown = bitMs === null ? unseen(active) : `after ${bitMs - injectedMs} ms`;
    return ok({ text: `${id}: ${text} (${shown})`, faults: [active.facts] });
  }

  /** Returns who runs, who leads, and who is cut off from whom. */
  async #views(): Promise<readonly ProcessView[]> {
    const cuts = composeLinks(this.#active.effects).filter(isSevered);
    const cutFrom = (name: string) =>
      new Set(cuts.flatMap(({ from, to }) => (from === name ? [to] : to === name ? [from] : [])));
    return (await this.#options.views()).map((view) => ({ ...view, cutFrom: cutFrom(view.name) }));
  }

  /** Starts a fault. `done` resolves when its effect has been observed: to null, or to the reason why it cannot be. */
  async #begin(
    plan: FaultPlan,
    request: PlannedCommand,
  ): Promise<Result<{ readonly active: ActiveFault; readonly done: Promise<string | null> }, string>> {
    const { effect } = plan;
    const refusal = refusalOf(effect, this.#active.effects, this.#options);
    if (refusal !== null) return err(refusal);
    const baseline = await baselineOf(effect, this.#options);
    const before = { ...baseline, running: baseline.running || this.#active.isToReturn(processOf(effect)) };
    const active = this.#active.add(plan, request, before);
    const applied = await applyEffect(effect, this.#active.effects, this.#options);
    if (!applied.ok) {
      this.#active.withdraw(active);
      await liftEffects([effect], this.#active.effects, this.#options);
      return applied;
    }
    this.#active.injected(active);
    return ok({ active, done: this.#watch(active, applied.value) });
  }

  #watch(active: ActiveFault, action: Promise<string | null>): Promise<string | null> {
    if (isMomentary(active.effect)) return this.#finish(active, action);
    return active.effect.type === 'procedure' ? this.#proceed(active, action) : this.#awaitEffect(active);
  }

  async #finish(active: ActiveFault, action: Promise<string | null>): Promise<string | null> {
    const problem = await action;
    if (problem === null) this.#active.markEffective(active);
    this.#active.end(active);
    if (bringsNewMember(active.effect)) await this.#turns.take(() => this.#setLinks());
    return problem;
  }

  /** Waits for a fault of several steps. If it fails, what it has done is undone. */
  async #proceed(active: ActiveFault, action: Promise<string | null>): Promise<string | null> {
    const problem = await action;
    if (active.over.signal.aborted) return null;
    if (problem === null) {
      this.#active.markEffective(active);
      return null;
    }
    const healed = await this.#heal([active.facts.id]);
    return healed.ok ? problem : `${problem}; ${healed.error}`;
  }

  async #setLinks(): Promise<void> {
    if (this.#closing === null) await this.#options.links.setLinks(composeLinks(this.#active.effects));
  }

  async #awaitEffect(active: ActiveFault): Promise<null> {
    const seen = await seeEffect(active.effect, active.before, this.#options, active.over.signal);
    if (seen && !active.over.signal.aborted) this.#active.markEffective(active);
    return null;
  }

  async #heal(ids: readonly string[] | 'all'): Promise<Result<FaultOutcome, string>> {
    const lifted = await this.#turns.take(() => this.#liftChosen(ids));
    if (!lifted.ok) return lifted;
    const { known, chosen } = lifted.value;
    // The cluster may have no quorum until another fault is healed, so nobody else waits for it.
    const refusal = await this.#undo(chosen.filter(({ effect }) => needsCluster(effect)));
    if (chosen.some(({ effect }) => bringsNewMember(effect))) await this.#turns.take(() => this.#setLinks());
    const problem = lifted.value.problem ?? refusal;
    if (problem !== null) return err(problem);
    const gone = known.filter((id) => !chosen.some(({ facts }) => facts.id === id));
    const lines = [
      ...chosen.map(({ facts }) => `${facts.id} healed: ${facts.text}`),
      ...gone.map((id) => `${id} was healed already`),
    ];
    const text = lines.length === 0 ? 'no fault is active' : lines.join('\n');
    return ok({ text, faults: chosen.map(({ facts }) => facts) });
  }

  /** Undoes the chosen faults as far as that needs no cluster, and starts what they have ended. */
  async #liftChosen(ids: readonly string[] | 'all'): Promise<Result<Lifted, string>> {
    const ofAll = this.faults().map(({ id }) => id);
    const known = ids === 'all' ? ofAll : [...new Set(ids)];
    const stranger = known.find((id) => !this.#active.wasInjected(id));
    if (stranger !== undefined) {
      const active = ofAll.length === 0 ? 'none is active' : `active: ${ofAll.join(', ')}`;
      return err(`there is no fault ${stranger} (${active})`);
    }
    const chosen = known.flatMap((id) => this.#active.get(id) ?? []);
    for (const active of chosen) active.over.abort();
    // One that fails must not keep the others from being healed.
    const problems = [
      await this.#undoAlone(chosen.filter(({ effect }) => !needsCluster(effect))),
      // A member whose data cannot be put back stays down, because its fault is still active.
      await startAgain(chosen, this.#active.effects, this.#options),
    ];
    return ok({ known, chosen, problem: problems.find((one) => one !== null) ?? null });
  }

  /** Undoes faults for which no cluster has to agree, and ends those that are undone. Resolves to null, or to what went wrong. */
  async #undoAlone(faults: readonly ActiveFault[]): Promise<string | null> {
    // A member that can open nothing accepts no connection, and so no order to lift other faults.
    const unlimited = await this.#undo(faults.filter(({ effect }) => isLimit(effect)));
    const others = faults.filter(({ effect }) => !isLimit(effect));
    const effects = others.map(({ effect }) => effect);
    const stuck = await liftEffects(effects, this.#active.effects, this.#options);
    const undone = await this.#undo(others.filter(({ effect }) => !stuck.has(effect)));
    return unlimited ?? [...stuck.values()][0] ?? undone;
  }

  /** Undoes faults of several steps, and ends all that are undone. Resolves to null, or to what went wrong. */
  async #undo(faults: readonly ActiveFault[]): Promise<string | null> {
    const problems = await Promise.all(
      faults.map(async (active) => {
        const { effect } = active;
        const problem = effect.type === 'procedure' ? await this.#options.procedures.end(effect.procedure) : null;
        if (problem === null) this.#active.end(active);
        return problem;
      }),
    );
    return problems.find((problem) => problem !== null) ?? null;
  }

  /** Heals a fault whose time is over. Resolves to null, or to the reason why it cannot be healed. */
  async #healInTime(id: string): Promise<string | null> {
    await this.#turns.done; // it may still be about to begin, and fail
    const healed = this.#active.get(id) === null ? null : await this.#heal([id]);
    return healed === null || healed.ok ? null : healed.error;
  }

  /** `target` is the name of a paused process, or what `pause` called it, such as `leader`. */
  async #resume(target: string): Promise<Result<FaultOutcome, string>> {
    // A pause that was ordered before has to be known.
    await this.#turns.done;
    const paused = this.#active.all.filter(({ effect }) => effect.type === 'pause');
    const byName = paused.filter(({ facts }) => facts.targets.includes(target));
    const asCalled = paused.filter(({ request }) => request.type === 'pause' && request.target === target);
    const chosen = byName.length > 0 ? byName : asCalled;
    if (chosen.length > 0) return this.#heal(chosen.map(({ facts }) => facts.id));
    const stopped = this.#options.processes.all().find((one) => one.name === target && one.isPartlySuspended());
    if (stopped !== undefined) {
      // Somebody has sent SIGSTOP without us.
      stopped.signal('SIGCONT');
      return ok({ text: `${target} goes on`, faults: [] });
    }
    const names = paused.flatMap(({ facts }) => facts.targets);
    return err(`${target} is not paused (${names.length === 0 ? 'nobody is' : `paused: ${names.join(', ')}`})`);
  }
}

function unseen({ over, effect }: ActiveFault): string {
  if (over.signal.aborted) return 'healed before an effect was observed';
  switch (effect.type) {
    case 'links':
      return 'no effect observed yet: no message has passed there since';
    case 'disk':
      return 'no effect observed yet: nothing was written since';
    default:
      return 'no effect observed yet';
  }
}
