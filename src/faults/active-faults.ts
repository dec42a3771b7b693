/**
 * The faults of a run that nobody has healed yet. What becomes of each is told here, as events and in the logs of its processes. The
 * controller decides what happens to them, and in which order.
 */
import type { Turns } from '../base/turns.ts';
import type { FaultFacts, RunEvent } from '../supervisor/observe/model.ts';
import type { Baseline } from './effect.ts';
import { bringsBack, type FaultEffect, isMomentary, lastsUntilUndone } from './effects.ts';
import { Flapping } from './flapping.ts';
import { HealTimer } from './heal-timer.ts';
import type { FaultPlan, PlannedCommand } from './plan.ts';
import type { FaultProcesses } from './processes.ts';

export interface ActiveFault {
  facts: FaultFacts;
  readonly request: PlannedCommand;
  readonly effect: FaultEffect;
  readonly before: Baseline;
  /** Aborted when nobody needs to watch the fault any more, because it is over or being healed. */
  readonly over: AbortController;
  /** Null if somebody has to heal the fault. */
  readonly timer: HealTimer | null;
  /** Null if the fault stays for as long as it is active. */
  readonly flapping: Flapping | null;
}

export interface ActiveFaultsOptions {
  readonly processes: FaultProcesses;
  /** Returns the Unix time in milliseconds. */
  now(): number;
  readonly onEvent: (event: RunEvent) => void;
  /** The changes of faults. */
  readonly turns: Turns;
  /** Aborted when the run is ending. */
  readonly over: AbortSignal;
  /** Heals a fault whose time is over. Resolves to null, or to the reason why it cannot be healed. */
  heal(id: string): Promise<string | null>;
  /** Called whenever a fault comes or goes for a while. */
  flap(): Promise<void>;
}

export class ActiveFaults {
  readonly #options: ActiveFaultsOptions;
  readonly #byId = new Map<string, ActiveFault>();
  #lastId = 0;

  constructor(options: ActiveFaultsOptions) {
    this.#options = options;
  }

  /** All of them, oldest first. */
  get all(): readonly ActiveFault[] {
    return [...this.#byId.values()];
  }

  /** What they are to do now, without those that are absent for a while or being healed. */
  get effects(): readonly FaultEffect[] {
    return this.all.flatMap(({ effect, flapping, over }) => {
      const isLifted = over.signal.aborted && !lastsUntilUndone(effect);
      return isLifted || flapping?.isAbsent === true ? [] : [effect];
    });
  }

  get(id: string): ActiveFault | null {
    return this.#byId.get(id) ?? null;
  }

  /** Whether there has ever been a fault with this id. */
  wasInjected(id: string): boolean {
    const [, number] = /^f(\d+)$/.exec(id) ?? [];
    return number !== undefined && Number(number) >= 1 && Number(number) <= this.#lastId;
  }

  /** Whether a process is down only because of an active fault, so that it starts again when the last one that keeps it down is healed. */
  isToReturn(name: string | null): boolean {
    const process = this.#options.processes.all().find((one) => one.name === name);
    return (
      process !== undefined && this.all.some(({ effect, before }) => before.running && bringsBack(effect, process))
    );
  }

  /** Adds a fault that is about to be applied. One that is over as soon as it is done is not listed. */
  add(plan: FaultPlan, request: PlannedCommand, before: Baseline): ActiveFault {
    const { type, command, delayMs, text, targets, effect, forMs, flapMs } = plan;
    const links = effect.type === 'links' ? effect.rules.map(({ mode, jitterMs, ...link }) => link) : [];
    const id = `f${++this.#lastId}`;
    const injectedMs = this.#options.now();
    const healsMs = forMs === null ? null : injectedMs + forMs;
    const facts = { id, type, command, delayMs, text, targets, links, injectedMs, bitMs: null, healsMs };
    const timer = forMs === null ? null : this.#timerOf(facts, forMs);
    const flapping = flapMs === null ? null : new Flapping(flapMs, () => this.#options.flap());
    const active = { facts, request, effect, before, over: new AbortController(), timer, flapping };
    if (!isMomentary(effect)) this.#byId.set(id, active);
    return active;
  }

  #timerOf(facts: FaultFacts, forMs: number): HealTimer {
    const { heal, over, processes } = this.#options;
    const onDelayed = (problem: string) => this.#note(facts, `not everything was restored: ${problem}`);
    return new HealTimer(forMs, { heal: () => heal(facts.id), onDelayed, over }, processes);
  }

  /** Takes back the last fault, because it could not be applied. Nobody has heard of it. */
  withdraw({ facts, timer, flapping }: ActiveFault): void {
    this.#byId.delete(facts.id);
    this.#lastId--;
    timer?.end(this.#options.turns.done);
    flapping?.end();
  }

  /** Tells that a fault has been applied. */
  injected({ facts }: ActiveFault): void {
    this.#note(facts, facts.text);
    this.#options.onEvent({ type: 'fault-injected', atMs: facts.injectedMs, fault: facts });
  }

  /** Tells that the effect of a fault has been observed. */
  markEffective(active: ActiveFault): void {
    const { id, injectedMs } = active.facts;
    const bitMs = Math.max(this.#options.now(), injectedMs);
    active.facts = { ...active.facts, bitMs };
    this.#options.onEvent({ type: 'fault-effective', atMs: bitMs, id, afterMs: bitMs - injectedMs });
  }

  /** Ends a fault and reports it as healed. Its effect is undone by others. Safe to repeat. */
  end(active: ActiveFault): void {
    const { id, command } = active.facts;
    if (!this.#byId.delete(id) && !isMomentary(active.effect)) return;
    active.over.abort();
    active.flapping?.end();
    // This turn may still start what the fault has ended.
    active.timer?.end(this.#options.turns.done);
    if (!isMomentary(active.effect)) this.#note(active.facts, 'healed');
    this.#options.onEvent({ type: 'fault-healed', atMs: this.#options.now(), id, command });
  }

  #note({ id, targets }: FaultFacts, text: string): void {
    for (const name of targets) this.#options.processes.note(name, `fault ${id}: ${text}`);
  }
}
