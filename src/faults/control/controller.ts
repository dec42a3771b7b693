/** The faults of one run. `kinds` implements each fault; this folder admits, injects and heals the faults, one change at a time. */
import { err, ok, type Result } from '../../base/result.ts';
import { messageOf } from '../../base/thrown.ts';
import type { FaultReply } from '../../supervisor/control/protocol.ts';
import type { FaultFacts } from '../../supervisor/observe/model.ts';
import { fileCallsOf } from '../disk/aim-steps.ts';
import { outrunOwnLog } from '../etcd/outrun-log.ts';
import { composeLinks } from '../links/compose.ts';
import { trafficOn } from '../links/on-links.ts';
import type { Link } from '../model/link-backend.ts';
import { endsOf } from '../model/link-resolver.ts';
import { TargetResolver } from '../model/target-resolver.ts';
import { type FileCalls, type Outcome, type SteeredLinks, success } from '../model/tools.ts';
import type { FaultCommand } from '../table.ts';
import { type ActiveFault, ActiveFaults } from './active-faults.ts';
import { Admission } from './admission.ts';
import { Healer } from './healer.ts';
import { Injector } from './injector.ts';
import { settleLeftovers } from './leftovers.ts';
import type { FaultOptions } from './options.ts';

export class FaultController {
  /** A fault whose `--for` is over stays until this resolves. */
  beforeTimedHeal: ((forMs: number) => Promise<void>) | undefined;
  readonly #options: FaultOptions;
  readonly #active: ActiveFaults;
  readonly #admission: Admission;
  readonly #injector: Injector;
  readonly #healer: Healer;
  #closing: Promise<void> | null = null;
  #settling: Promise<void> | null = null;
  /** Aborted when the run is ending. */
  readonly #lifetime = new AbortController();

  constructor(options: FaultOptions) {
    this.#options = options;
    const { signal } = this.#lifetime;
    this.#active = new ActiveFaults(options, signal, async (id) => {
      await this.beforeTimedHeal?.(this.#active.get(id)?.request.forMs ?? 0);
      return this.#healer.healInTime(id);
    });
    this.#admission = new Admission(options, this.#active, signal);
    this.#healer = new Healer(options, this.#active);
    this.#injector = new Injector(options, this.#active, this.#admission, this.#healer);
  }

  get dataLoss(): Admission['dataLoss'] {
    return this.#admission.dataLoss;
  }

  /** The members of declared clusters that a fault may have removed, and that are not back yet. */
  get absentMembers(): readonly string[] {
    return this.#options.declared?.absent ?? [];
  }

  /** Resolves to the name of the process that a target such as `leader` stands for now. */
  async processOf(target: string): Promise<Result<string, string>> {
    const found = new TargetResolver(await this.#options.participants(), this.#options.random).process(target);
    return found.ok ? ok(found.value.name) : found;
  }

  /** Returns the active faults, oldest first. */
  faults(): readonly FaultFacts[] {
    return this.#active.all.map(({ facts }) => facts);
  }

  /** See `outrunOwnLog`. Never rejects. */
  outrunLog(name: string, signal: AbortSignal): Promise<Result<number, string>> {
    return outrunOwnLog(name, this.#options, signal).catch((error: unknown) => err(messageOf(error)));
  }

  fileCallsOf(name: string): Result<FileCalls, string> {
    return fileCallsOf(name, this.#options);
  }

  /**
   * For a fault that defers another fault: resolves to the text of the deferred fault, or to why that fault does not count. Undefined while the triggering
   * call has not come.
   */
  firingOf(id: string): Promise<Result<string, string>> | undefined {
    return this.#injector.firings.get(id);
  }

  /** Returns a clause that lists the calls on the links of a healed `call` fault, unless it has hit one. */
  callsSeenBy(id: string): string | undefined {
    return this.#injector.seenCalls.get(id);
  }

  /** Returns a fault that could not be healed if this process became another kind of etcd, or null if there is none. */
  faultTiedTo(name: string): FaultFacts | null {
    const isTied = ({ kind, plan }: ActiveFault) =>
      (kind.isTiedToEtcd === true && plan.process === name) || endsOf(plan.links ?? []).includes(name);
    return this.#active.all.find(isTied)?.facts ?? null;
  }

  get hasOnlyLinks(): boolean {
    return this.#active.all.some(({ kind, facts }) => kind.keepsOnlyLinks && facts.effectiveMs !== null);
  }

  /** See `FaultTools.steerLinks`. */
  steerLinks(links: SteeredLinks | null): Promise<Outcome> {
    return this.#active.queue.run(async () => {
      const [steerer] = this.#active.steerers;
      if (this.#closing !== null || steerer === undefined) return err('the run is stopping');
      this.#active.steered = links && { ...links, plan: steerer.plan };
      return this.#options.links.setLinks(composeLinks(this.#active.plans));
    });
  }

  /** Resolves to a counter that rises when something is sent on these links, and when held messages go on. */
  async traffic(links: readonly Link[]): Promise<number> {
    const { sent, released } = await trafficOn(links, this.#options.links);
    return sent + released;
  }

  /** Whether a fault will outlast the run unless the fault is undone while the members still run. */
  get wantsMembers(): boolean {
    return this.#active.all.some(({ kind }) => kind.outlastsRun);
  }

  /** Carries out a command. Resolves when the effect has been observed, or after a few seconds. */
  async execute(command: FaultCommand): Promise<Result<FaultReply, string>> {
    // A client may notice a deferred kill before the kill is reported.
    if (this.#injector.firings.size > 0) await Promise.all(this.#injector.firings.values());
    switch (command.type) {
      case 'list':
        return ok(this.#list());
      case 'heal':
        return this.#healer.heal(command.ids);
      case 'resume':
        return this.#healer.resume(command.target);
      default: {
        const prepared = this.#options.prepareInjection?.() ?? success;
        return prepared.ok ? this.#injector.inject(command) : prepared;
      }
    }
  }

  /** Call this when the state of a process may have changed. Ends faults that were undone externally. */
  reconcile(): void {
    const faults = this.#active.all;
    if (faults.length === 0) return;
    // `kill all` has a fault for each process, and each of them changes, so a listing for each fault would take cubic time.
    const processes = new Map(this.#options.processes.all().map((process) => [process.name, process]));
    for (const active of faults) {
      const { kind, plan, starts } = active;
      const process = plan.process === undefined ? undefined : processes.get(plan.process);
      if (kind.isUndone?.(process === undefined || process.starts > starts, process) !== true) continue;
      this.#active.end(active);
      if ('steps' in kind) void this.#options.procedures.end(plan);
    }
  }

  /** Call this after the admin socket folder was recreated, so that members still get their faults at a start. */
  rewriteOrders(): void {
    this.#options.members.rewriteOrders();
  }

  /** Call this before any process starts. */
  async prepare(): Promise<void> {
    await this.#options.standIns?.survey();
  }

  /** Fails if a process is known only to point to an etcd that runs without that process. */
  checkRunsHere(name: string): Outcome {
    return this.#options.standIns?.admit(name) ?? success;
  }

  /** Completes what notes record and no active fault owns. Call this after starting the processes. Concurrent calls share the work. */
  async settle(): Promise<void> {
    if (this.#settling === null && this.faults().length > 0) return;
    const replace = (target: string, isLearnerFirst: boolean) =>
      this.execute({ type: 'replace', target, isLearnerFirst, isForced: true });
    this.#settling ??= settleLeftovers(this.#options, replace, this.#lifetime.signal).finally(() => {
      this.#settling = null;
    });
    await this.#settling;
  }

  /** Heals everything except processes that are down, and accepts no more commands. */
  close(): Promise<void> {
    this.#lifetime.abort();
    this.#options.procedures.close();
    this.#options.declared?.close();
    this.#closing ??= this.#active.queue.run(() => this.#healer.healAtEnd());
    return this.#closing;
  }

  #list(): FaultReply {
    const faults = [...this.#active.all, ...this.#active.steerers].map(({ facts }) => facts);
    const lines = faults.map(({ id, text }) => `${id}: ${text}`);
    return { text: lines.length === 0 ? 'no fault is active' : lines.join('\n'), faults };
  }
}
