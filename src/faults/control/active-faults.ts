/** The active faults of a run. Reports their changes as events and log lines; other files decide on the changes. */
import { SerialQueue } from '../../base/async/serial-queue.ts';
import type { Aftermath, FaultFacts } from '../../supervisor/observe/model.ts';
import { composeLinks } from '../links/compose.ts';
import type { FaultKind } from '../model/kind.ts';
import { without } from '../model/link-resolver.ts';
import { groupIn } from '../model/target-resolver.ts';
import { findProcess, type Outcome, type SteeredLinks } from '../model/tools.ts';
import { formatFault } from '../planning/parse.ts';
import { type FaultPlan, targetsOf } from '../planning/plan.ts';
import { carrierOf, type Injection } from '../table.ts';
import { Flapping } from './flapping.ts';
import { HealTimer } from './heal-timer.ts';
import { bringsBack, type Injected } from './lifting.ts';
import type { FaultOptions } from './options.ts';

export interface ActiveFault extends Injected {
  facts: FaultFacts;
  /** The command as it was given, with words such as `leader`. */
  readonly request: Injection;
  readonly kind: FaultKind<Injection>;
  /** How often the fault's process had been started before the fault. */
  readonly starts: number;
  /** Aborted when the fault has ended or is being healed. */
  readonly lifetime: AbortController;
  /** Null if the fault needs an explicit heal. */
  readonly timer: HealTimer | null;
  /** Null if the fault stays for as long as it is active. */
  readonly flapping: Flapping | null;
  /**
   * Resolves when the process has exited, the links have been checked once, or the wait for either has timed out. A
   * timed heal waits for this promise, because a fault would count as ineffective if the check takes longer than
   * `--for`.
   */
  checked?: Promise<unknown>;
  /** The id of the fault that this fault has deferred, once the deferred fault is injected. */
  successor?: string;
}

export class ActiveFaults {
  /** The links of an instantaneous fault that changes links while it runs. */
  steered: (SteeredLinks & { readonly plan: FaultPlan }) | null = null;
  /** The instantaneous faults on links that are in progress. All but the first are about to be refused. */
  readonly steerers = new Set<ActiveFault>();
  /** The changes of faults. */
  readonly queue = new SerialQueue();
  readonly #options: FaultOptions;
  readonly #ending: AbortSignal;
  readonly #heal: (id: string) => Promise<Outcome>;
  readonly #byId = new Map<string, ActiveFault>();
  #lastId = 0;

  /** `ending` aborts when the run is ending, and `heal` heals an expired fault. */
  constructor(options: FaultOptions, ending: AbortSignal, heal: (id: string) => Promise<Outcome>) {
    this.#options = options;
    this.#ending = ending;
    this.#heal = heal;
  }

  /** All active faults, oldest first. */
  get all(): readonly ActiveFault[] {
    return [...this.#byId.values()];
  }

  /** What the faults are to do now, without the faults that are absent for a while or being healed. */
  get plans(): readonly FaultPlan[] {
    const { steered } = this;
    const plans = this.all.flatMap(({ plan, kind, flapping, lifetime }) => {
      const isLifted = lifetime.signal.aborted && kind.lastsUntilUndone !== true;
      if (isLifted || flapping?.isAbsent === true) return [];
      return kind.keepsOnlyLinks && steered ? { ...plan, links: without(steered.open, plan.links ?? []) } : plan;
    });
    return steered === null ? plans : [...plans, { ...steered.plan, links: steered.cut }];
  }

  /** Applies the rules of `plans` to the links, as a change of its own. */
  setLinks(): Promise<void> {
    return this.queue.run(async () => {
      if (!this.#ending.aborted) await this.#options.links.setLinks(composeLinks(this.plans));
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

  /** Adds a fault that is about to be applied. An instantaneous fault is not listed. */
  add(plan: FaultPlan, request: Injection): ActiveFault {
    const { command, text, targets, links = [] } = plan;
    const { type, flapMs } = command;
    const kind = carrierOf(plan);
    const forMs = kind.defers ? undefined : command.forMs;
    const injectedMs = this.#options.now();
    const shown = kind.withoutSecrets?.(command) ?? command;
    const [group] = targetsOf(request).flatMap((target) => groupIn(target) ?? []);
    const facts: FaultFacts = {
      id: `f${++this.#lastId}`,
      type,
      command: formatFault(shown),
      injection: shown,
      delayMs: links[0]?.delayMs || null,
      text,
      targets,
      ...(group && { share: group.share }),
      links: links.map(
        ({ mode, jitterMs, isRelayed, refuses, bytesPerSecond, cutAfterBytes, isStale, ...link }) => link,
      ),
      ...(plan.holders && { holders: plan.holders }),
      ...(kind.isSuspending && { isSuspending: true }),
      ...(kind.staysInEffect && { staysInEffect: true }),
      ...(flapMs !== undefined && { isFlapping: true }),
      injectedMs,
      effectiveMs: null,
      healsMs: forMs === undefined ? null : injectedMs + forMs,
    };
    const process = findProcess(plan.process, this.#options);
    const isRestarting = process?.state === 'changing' && process.isWanted;
    const wasRunning =
      process !== undefined &&
      (process.state === 'running' || isRestarting || this.all.some((fault) => bringsBack(fault, process)));
    const timer = forMs === undefined ? null : this.#timerOf(facts, forMs);
    const flapping = flapMs === undefined ? null : new Flapping(flapMs, () => this.setLinks());
    const lifetime = new AbortController();
    const active = { facts, request, plan, kind, starts: process?.starts ?? 0, wasRunning, lifetime, timer, flapping };
    if (group !== undefined) {
      // All processes may be down, but a heal is expected.
      const release = this.#options.processes.hold();
      lifetime.signal.addEventListener('abort', () => void this.queue.done.then(release));
    }
    if (kind.lasts) this.#byId.set(facts.id, active);
    return active;
  }

  #timerOf(facts: FaultFacts, forMs: number): HealTimer {
    const onDelayed = (problem: string) => this.#note(facts, `healing is incomplete: ${problem}`);
    const options = { heal: () => this.#heal(facts.id), onDelayed, signal: this.#ending };
    return new HealTimer(forMs, options, this.#options.processes);
  }

  /** Removes a fault that could not be applied. The fault has not been announced yet. */
  withdraw({ facts, lifetime, timer, flapping }: ActiveFault): void {
    this.#byId.delete(facts.id);
    if (facts.id === `f${this.#lastId}`) this.#lastId--;
    lifetime.abort();
    timer?.end(this.queue.done);
    flapping?.end();
  }

  /** Reports that a fault has been applied, and what the fault misses. */
  injected(active: ActiveFault, gaps: readonly string[] = []): void {
    active.facts = { ...active.facts, text: [active.facts.text, ...gaps].join('; ') };
    const { facts } = active;
    this.#note(facts, facts.text);
    this.#options.onEvent({ type: 'fault-injected', atMs: facts.injectedMs, fault: facts });
  }

  /** Reports that the effect of a fault has been observed. */
  markEffective(active: ActiveFault): void {
    const { id, injectedMs } = active.facts;
    const atMs = Math.max(this.#options.now(), injectedMs);
    active.facts = { ...active.facts, effectiveMs: atMs };
    this.#options.onEvent({ type: 'fault-effective', atMs, id, afterMs: atMs - injectedMs });
  }

  /** Adds to the text of a fault what has come of the fault, or why the fault has had no effect. */
  explain(active: ActiveFault, reason: string): void {
    active.facts = { ...active.facts, text: `${active.plan.text}; ${reason}` };
    this.#note(active.facts, reason);
  }

  /** Records what a lifted fault has left behind. The aftermath may show an effect which came after the last poll. */
  setAftermath(active: ActiveFault, aftermath: Aftermath): void {
    if (!this.#byId.has(active.facts.id)) return;
    if (active.facts.effectiveMs === null && aftermath.readOnly.connections > 0) this.markEffective(active);
    active.facts = { ...active.facts, aftermath };
  }

  /** Reports that a fault is about to be undone, which may take a while. */
  healing({ facts, lifetime }: ActiveFault): void {
    lifetime.abort();
    this.#note(facts, 'is being healed');
  }

  /** Ends a fault and reports it as healed. Other code undoes the effect. Safe to repeat. */
  end(active: ActiveFault): void {
    const { id, command, aftermath } = active.facts;
    if (!this.#byId.delete(id) && active.kind.lasts) return;
    active.lifetime.abort();
    active.flapping?.end();
    // This turn may still start what the fault has ended.
    active.timer?.end(this.queue.done);
    if (active.kind.lasts) this.#note(active.facts, aftermath ? `healed; ${aftermath.summary}` : 'healed');
    this.#options.onEvent({
      type: 'fault-healed',
      atMs: this.#options.now(),
      id,
      command,
      ...(aftermath && { aftermath }),
    });
  }

  #note({ id, targets }: FaultFacts, text: string): void {
    for (const name of targets) this.#options.processes.note(name, `fault ${id}: ${text}`);
  }
}
