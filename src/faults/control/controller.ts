/**
 * Injects, watches and heals the faults of one run. `kinds` implements each fault. This file orders them: one change
 * runs at a time, a fault is reported as active only after its effect has been observed, and all faults are healed at
 * the end. The exception is an undo that needs a quorum: other changes continue meanwhile, because one of them may
 * restore the quorum.
 */

import { deferred } from '../../base/deferred.ts';
import { pause } from '../../base/pause.ts';
import type { Random } from '../../base/ports.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { SerialQueue } from '../../base/serial-queue.ts';
import { type FileLoss, keepDataAdvice } from '../../supervisor/containers/container-data.ts';
import type { FaultReply } from '../../supervisor/control/protocol.ts';
import { isSevered } from '../../supervisor/observe/links.ts';
import type { FaultFacts, RunEvent } from '../../supervisor/observe/model.ts';
import { hasContainers } from '../../supervisor/participant.ts';
import { fileCallsOf } from '../disk/aim-steps.ts';
import type { StandIns } from '../etcd/stand-ins.ts';
import { composeLinks } from '../links/compose.ts';
import { trafficOn } from '../links/on-links.ts';
import type { Link } from '../model/link-backend.ts';
import { endsOf } from '../model/link-resolver.ts';
import type { LiveParticipant } from '../model/live-state.ts';
import { TargetResolver } from '../model/target-resolver.ts';
import {
  type Applied,
  type FaultReport,
  type FaultTools,
  type FileCalls,
  findProcess,
  firstFailure,
  type Outcome,
  type SteeredLinks,
  success,
  type Trigger,
} from '../model/tools.ts';
import { formatMs } from '../model/words.ts';
import { planFaults } from '../planning/all-target.ts';
import { faultProblem } from '../planning/dry-run.ts';
import { formatFault, nestedFault } from '../planning/parse.ts';
import type { FaultPlan } from '../planning/plan.ts';
import { dependsOnRecovery, recoveryNote } from '../planning/recovery-note.ts';
import { carrierOf, type FaultCommand, type Injection } from '../table.ts';
import { type ActiveFault, ActiveFaults } from './active-faults.ts';
import { settleLeftovers } from './leftovers.ts';
import { lift, startAgain } from './lifting.ts';
import type { OutsideServers } from './outside-servers.ts';
import type { Procedures } from './procedures.ts';

export interface FaultOptions extends FaultTools {
  readonly procedures: Pick<Procedures, 'begin' | 'end' | 'close'>;
  /** Adapts a plan to the fault commands of a remote cluster. Absent if the run has none. */
  adopt?(plan: FaultPlan): Result<FaultPlan, string>;
  readonly standIns?: StandIns;
  readonly outsideServers?: OutsideServers;
  /** Resolves to what the containers of a process lose if it exits now. */
  fileLosses?(name: string, isGraceful: boolean): Promise<readonly FileLoss[]>;
  /** Returns the bundled members for which the user has chosen no recovery. */
  membersWithDefaultRecovery?(): readonly string[];
  /** False if the run has only etcd members and is not a test, so that advice about their recovery would not apply. */
  readonly mayTestApplication?: () => boolean;
  /** Returns the running processes and the current leader of each cluster. */
  participants(): Promise<readonly LiveParticipant[]>;
  readonly random: Random;
  /** Returns the Unix time in milliseconds. */
  now(): number;
  readonly onEvent: (event: RunEvent) => void;
}

/** Faults that are being healed. */
interface Lifted {
  /** The requested ids, including those of faults that were already healed. */
  readonly known: readonly string[];
  readonly chosen: readonly ActiveFault[];
  readonly outcome: Outcome;
}

/** A fault that has begun. `done` resolves when its command can return. */
interface Begun extends FaultReport {
  readonly active: ActiveFault;
  readonly done: Promise<Applied>;
  readonly gaps: readonly string[];
}

/** If a fault shows no effect within this time, its command returns anyway, and the supervisor keeps watching. */
const effectTimeoutMs = 3_000;
/** Poll intervals for an effect. They start short, because most faults show within milliseconds. */
const firstPollMs = 2;
const earlyPollMs = 10;
const earlyMs = 500;
const pollMs = 250;

export class FaultController {
  /** The `note` of any fault so far, or null. */
  note: string | null = null;
  readonly #fileLosses: (FileLoss & { readonly atMs: number })[] = [];
  readonly #options: FaultOptions;
  readonly #queue = new SerialQueue();
  readonly #active: ActiveFaults;
  readonly #firings = new Map<string, Promise<Result<string, string>>>();
  /** The instantaneous faults on links that are in progress. All but the first are about to be refused. */
  readonly #steerers = new Set<ActiveFault>();
  #closing: Promise<void> | null = null;
  #settling: Promise<void> | null = null;
  /** Aborted when the run is ending. */
  readonly #lifetime = new AbortController();

  constructor(options: FaultOptions) {
    this.#options = options;
    this.#active = new ActiveFaults({
      processes: options.processes,
      now: () => options.now(),
      onEvent: options.onEvent,
      queue: this.#queue,
      signal: this.#lifetime.signal,
      heal: (id) => this.#healInTime(id),
      flap: () => this.#queue.run(() => this.#setLinks()),
    });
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

  fileCallsOf(name: string): Result<FileCalls, string> {
    return fileCallsOf(name, this.#options);
  }

  /**
   * For a fault that defers another: resolves to the text of the other, or to why it does not count. Undefined while its
   * call has not come.
   */
  firingOf(id: string): Promise<Result<string, string>> | undefined {
    return this.#firings.get(id);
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
    return this.#queue.run(async () => {
      const [steerer] = this.#steerers;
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

  /** Whether a fault will outlast the run unless it is undone while the members still run. */
  get wantsMembers(): boolean {
    return this.#active.all.some(({ kind }) => kind.outlastsRun);
  }

  /** Carries out a command. Resolves when the effect has been observed, or after a few seconds. */
  async execute(command: FaultCommand): Promise<Result<FaultReply, string>> {
    // A client may notice a deferred kill before it is reported.
    if (this.#firings.size > 0) await Promise.all(this.#firings.values());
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

  /** Call this when the state of a process may have changed. It ends faults that were undone externally. */
  reconcile(): void {
    for (const active of this.#active.all) {
      const { kind, plan, starts } = active;
      const process = findProcess(plan.process, this.#options);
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

  /** Fails if a process is known only to point to an etcd that runs without it. */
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
    this.#closing ??= this.#queue.run(async () => {
      const all = this.#active.all;
      // A cluster that runs elsewhere outlives the run, so its faults are reported as healed only once they are.
      for (const active of all) {
        if (active.plan.isRemote) this.#active.healing(active);
        else this.#active.end(active);
      }
      await this.#undoAlone(all.filter(({ kind }) => !kind.needsQuorum));
      await this.#undo(all.filter(({ kind }) => kind.needsQuorum));
    });
    return this.#closing;
  }

  #list(): FaultReply {
    const faults = [...this.#active.all, ...this.#steerers].map(({ facts }) => facts);
    const lines = faults.map(({ id, text }) => `${id}: ${text}`);
    return { text: lines.length === 0 ? 'no fault is active' : lines.join('\n'), faults };
  }

  async #inject(command: Injection): Promise<Result<FaultReply, string>> {
    const begun = await this.#queue.run(async () => {
      const plans = await this.#plan(command);
      if (!plans.ok) return plans;
      const described = await Promise.all(plans.value.map((plan) => this.#withDataLoss(plan)));
      return ok(await Promise.all(described.map((plan) => this.#begin(plan, command))));
    });
    if (!begun.ok) return begun;
    const faults = begun.value.flatMap((result) => (result.ok ? result.value : []));
    const all = faults.map(({ active }) => active);
    const outcomes = await Promise.all(begun.value.map((result) => (result.ok ? result.value.done : result)));
    const outcome = firstFailure(outcomes);
    const [election] = outcomes.flatMap((done) => (done.ok && done.value?.isElected !== undefined ? done.value : []));
    if (!outcome.ok) {
      // The faults of one command stand or fall together.
      if (begun.value.length > 1) await this.#heal(all.map(({ facts }) => facts.id));
      return outcome;
    }
    const described = all.map((active) => this.#describe(active));
    const hint = described.find((description) => description.hint !== null)?.hint ?? null;
    const text = described.map(({ line }) => line).join('\n');
    const doubt = all[0]?.plan.doubt ?? faults.find((fault) => fault.doubt !== undefined)?.doubt;
    const gaps = faults.flatMap((fault) => fault.gaps);
    const isPowerFailure = faults.some(({ lostWrites }) => lostWrites !== undefined);
    const members = this.#options.membersWithDefaultRecovery?.() ?? [];
    const isMilder =
      this.#options.mayTestApplication?.() === true && all.some(({ plan }) => dependsOnRecovery(plan, members));
    if (isMilder) this.note = recoveryNote;
    return ok({
      text,
      faults: all.map(({ facts }) => facts),
      ...(election && { isElected: election.isElected, election: election.summary ?? '' }),
      ...(hint !== null && { hint }),
      ...(isMilder && { note: recoveryNote }),
      ...(doubt !== undefined && { doubt }),
      ...(gaps.length > 0 && { gaps }),
      ...(isPowerFailure && { lostWrites: faults.flatMap(({ lostWrites = [] }) => lostWrites) }),
    });
  }

  async #plan(command: Injection): Promise<Result<readonly FaultPlan[], string>> {
    if (this.#closing !== null) return err('cannot inject a fault while the run is stopping');
    const participants = await this.#participants();
    const planned = planFaults(command, participants, this.#options.random);
    if (!planned.ok) return planned;
    const nested = nestedFault(command);
    const problem = nested.ok ? nested.value && faultProblem(nested.value, participants) : nested.error;
    if (problem !== null) return err(problem);
    const plans: FaultPlan[] = [];
    for (const plan of planned.value) {
      const admitted = this.#admit(plan);
      if (!admitted.ok) return admitted;
      plans.push(admitted.value);
    }
    const reached = await this.#reachesServers(plans);
    if (!reached.ok) return reached;
    // `#reachesServers` waits for a Docker client that is starting, and other faults are possible once it has a container.
    const targets = new Set(plans.flatMap((plan) => plan.targets));
    const uncontained = participants.filter((one) => targets.has(one.name) && !hasContainers(one));
    const isOutdated = this.#options.processes
      .all()
      .some(
        ({ name, containers }) =>
          (containers?.states().length ?? 0) > 0 && uncontained.some((one) => one.name === name),
      );
    return isOutdated ? this.#plan(command) : ok(plans);
  }

  /** Returns the plan as it will be carried out, unless the fault is impossible in this run. */
  #admit(planned: FaultPlan): Result<FaultPlan, string> {
    const adopted = this.#options.adopt?.(planned) ?? ok(planned);
    if (!adopted.ok) return adopted;
    const plan = adopted.value;
    const kind = carrierOf(plan);
    const hit = kind.onProcess === undefined ? [] : plan.targets.map((name) => this.checkRunsHere(name));
    const admitted = firstFailure([...hit, kind.admit?.(plan, this.#options, this.#active.plans) ?? success]);
    return admitted.ok ? adopted : admitted;
  }

  /** Fails if a process fault would miss the server of one of its targets. */
  async #reachesServers(plans: readonly FaultPlan[]): Promise<Outcome> {
    const targets = plans.flatMap((plan) => {
      const { family, onProcess, ends } = carrierOf(plan);
      const hitsProcess = family === 'process' || onProcess !== undefined;
      return hitsProcess ? plan.targets.map((name) => ({ name, isGraceful: ends === 'gracefully' })) : [];
    });
    return this.#options.outsideServers?.admit(targets) ?? success;
  }

  /** Adds to the text of a fault that it removes the files of a container. */
  async #withDataLoss(plan: FaultPlan): Promise<FaultPlan> {
    const { ends } = carrierOf(plan);
    if (ends === undefined) return plan;
    const found = plan.targets.map(async (name) => this.#options.fileLosses?.(name, ends === 'gracefully') ?? []);
    const losses = (await Promise.all(found)).flat();
    const atMs = this.#options.now();
    for (const { text, isCertain } of losses)
      this.#fileLosses.push({
        text: `at \`${formatFault(plan.command)}\`, ${text}: ${keepDataAdvice}`,
        isCertain,
        atMs,
      });
    const certain = losses.filter(({ isCertain }) => isCertain()).map(({ text }) => text);
    return { ...plan, text: [plan.text, ...certain].join('; ') };
  }

  /** The first fault after which a container has lost its files, with its Unix time. Null if there is none. */
  get dataLoss(): { readonly text: string; readonly atMs: number } | null {
    return this.#fileLosses.find(({ isCertain }) => isCertain()) ?? null;
  }

  #describe(active: ActiveFault): { readonly line: string; readonly hint: string | null } {
    const { id, text, injectedMs, effectiveMs } = active.facts;
    const { kind, plan } = active;
    const hint = effectiveMs === null && 'hint' in kind ? kind.hint(plan, this.#options) : outlasted(active);
    const shown = effectiveMs === null ? unseen(active, hint) : `after ${effectiveMs - injectedMs} ms`;
    return { line: `${id}: ${text} (${shown})`, hint };
  }

  /** Returns the running processes, the leaders and the partitions. */
  async #participants(): Promise<readonly LiveParticipant[]> {
    const cuts = composeLinks(this.#active.plans).filter(isSevered);
    const cutFrom = (name: string) =>
      new Set(cuts.flatMap(({ from, to }) => (from === name ? [to] : to === name ? [from] : [])));
    return (await this.#options.participants()).map((participant) => ({
      ...participant,
      cutFrom: cutFrom(participant.name),
    }));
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
    const missed = deferred();
    const check = async () => {
      const isSeen = await isEffective();
      if (!isSeen) missed.resolve();
      return isSeen;
    };
    const observed = this.#observe(active, () => this.#poll(active, check).finally(() => polled.abort()));
    const late = pause(kind.effectTimeoutMs ?? effectTimeoutMs, polled.signal);
    const done = late.then(() => (polled.signal.aborted ? observed : success));
    if (kind.onProcess === 'silences' && kind.keepsDown?.(plan.command)) active.checked = done;
    if (plan.links !== undefined) active.checked = Promise.race([done, missed.promise]);
    return ok({ ...report, active, gaps, done });
  }

  /** Marks a fault as effective when `poll` resolves, or heals it if it has hit only a stand-in. */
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
    if (active.plan.links !== undefined) this.#steerers.add(active);
    const done = await procedures.begin(active.plan);
    this.#steerers.delete(active);
    if (done.ok && done.value?.summary !== undefined) this.#active.explain(active, done.value.summary);
    if (done.ok) this.#active.markEffective(active);
    this.#active.end(active);
    if (active.kind.bringsNewMember) await this.#queue.run(() => this.#setLinks());
    const ended = await procedures.end(active.plan);
    return done.ok && !ended.ok ? ended : done;
  }

  /** Executes the steps of a lasting fault, and rolls them back on failure. */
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
        if (active.kind.defers) this.#firings.set(active.facts.id, firing);
        await firing;
        if (active.successor !== undefined) this.#endWith(active, active.successor);
        // The call stays held until the fault ends.
        else if (active.kind.defers) await this.#heal([active.facts.id]);
      },
      missed: async (reason) => {
        this.#firings.set(active.facts.id, Promise.resolve(err(reason)));
        this.#active.explain(active, reason);
        await this.#heal([active.facts.id]);
      },
      spent: async () => {
        if (active.facts.effectiveMs !== null) await this.#heal([active.facts.id]);
      },
    };
  }

  /** Injects the fault that an armed one sets off, if any. Resolves to its text. */
  async #fire(active: ActiveFault, caller: string): Promise<Result<string, string>> {
    const nested = nestedFault(active.plan.command, caller);
    let fault: FaultFacts | undefined;
    if (nested.ok && nested.value !== null) {
      // A heal that is already queued must not leave a new fault behind.
      await this.#queue.done;
      if (active.lifetime.signal.aborted) return err('healed before the call');
      const injected = await this.#inject(nested.value);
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

  /** Ends a fault together with the one that it has deferred, whose heal starts the process. */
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
    const healed = await this.#heal([active.facts.id]);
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

  async #setLinks(): Promise<void> {
    if (this.#closing === null) await this.#options.links.setLinks(composeLinks(this.#active.plans));
  }

  async #heal(ids: readonly string[] | 'all'): Promise<Result<FaultReply, string>> {
    const lifted = await this.#queue.run(() => this.#liftChosen(ids));
    if (!lifted.ok) return lifted;
    const { known, chosen } = lifted.value;
    // A steerer needs the queue to put its links back.
    const steerers = [...this.#steerers].filter(({ facts }) => ids === 'all' || ids.includes(facts.id));
    await Promise.all(steerers.map(({ plan }) => this.#options.procedures.end(plan)));
    // The cluster may have no quorum until another fault is healed, so this must not block other requests.
    const undone = await this.#undo(chosen.filter(({ kind }) => kind.needsQuorum));
    if (chosen.some(({ kind }) => kind.bringsNewMember)) await this.#queue.run(() => this.#setLinks());
    const outcome = firstFailure([lifted.value.outcome, undone]);
    if (!outcome.ok) return outcome;
    const faults = [...chosen, ...steerers].map(({ facts }) => facts);
    const gone = known.filter((id) => !faults.some((fault) => fault.id === id));
    const lines = [
      ...faults.map(({ id, command }) => `${id} healed: \`${command}\` is undone`),
      ...gone.map((id) => `${id} was healed already`),
    ];
    const text = lines.length === 0 ? 'no fault is active' : lines.join('\n');
    return ok({ text, faults });
  }

  /** Undoes the chosen faults as far as that needs no cluster, and starts what they have ended. */
  async #liftChosen(ids: readonly string[] | 'all'): Promise<Result<Lifted, string>> {
    const ofAll = this.faults().map(({ id }) => id);
    const known =
      ids === 'all' ? ofAll : [...new Set(ids.flatMap((id) => [id, this.#active.get(id)?.successor ?? id]))];
    const stranger = known.find((id) => !this.#active.wasInjected(id));
    if (stranger !== undefined) {
      const active = ofAll.length === 0 ? 'none is active' : `active: ${ofAll.join(', ')}`;
      return err(`there is no fault ${stranger} (${active})`);
    }
    const chosen = known.flatMap((id) => this.#active.get(id) ?? []);
    for (const active of chosen) active.lifetime.abort();
    // One that fails must not keep the others from being healed.
    const outcomes = [
      await this.#undoAlone(chosen.filter(({ kind }) => !kind.needsQuorum)),
      // A member whose data cannot be put back stays down, because its fault is still active.
      await startAgain(chosen, this.#active.plans, this.#options),
    ];
    return ok({ known, chosen, outcome: firstFailure(outcomes) });
  }

  /** Undoes faults for which no cluster has to agree. */
  async #undoAlone(faults: readonly ActiveFault[]): Promise<Outcome> {
    const first = await this.#undo(faults.filter(({ kind }) => kind.healsFirst));
    return firstFailure([first, await this.#undo(faults.filter(({ kind }) => !kind.healsFirst))]);
  }

  /** Lifts faults, then undoes the steps of those that have some, and ends all that are undone. */
  async #undo(faults: readonly ActiveFault[]): Promise<Outcome> {
    const plans = faults.map(({ plan }) => plan);
    const lifted = await lift(plans, this.#active.plans, this.#options);
    const outcomes = faults.map(async (active, at) => {
      const undone = 'steps' in active.kind ? await this.#options.procedures.end(active.plan) : (lifted[at] ?? success);
      if (undone.ok) this.#active.end(active);
      return undone;
    });
    return firstFailure(await Promise.all(outcomes));
  }

  /** Heals an expired fault. */
  async #healInTime(id: string): Promise<Outcome> {
    await this.#queue.done; // it may still be about to begin, and fail
    await this.#active.get(id)?.checked;
    const healed = this.#active.get(id) === null ? success : await this.#heal([id]);
    return healed.ok ? success : healed;
  }

  /** `target` is the name of a paused process, or what `pause` called it, such as `leader`. */
  async #resume(target: string): Promise<Result<FaultReply, string>> {
    // A pause that was requested earlier may not have begun yet.
    await this.#queue.done;
    const paused = this.#active.all.filter(({ request }) => request.type === 'pause');
    const byName = paused.filter(({ facts }) => facts.targets.includes(target));
    const asCalled = paused.filter(({ request }) => request.type === 'pause' && request.target === target);
    const chosen = byName.length > 0 ? byName : asCalled;
    if (chosen.length > 0) return this.#heal(chosen.map(({ facts }) => facts.id));
    const stopped = this.#options.processes
      .all()
      .find((process) => process.name === target && process.isPartlySuspended());
    if (stopped !== undefined) {
      // The process got SIGSTOP from outside the run.
      stopped.pids();
      stopped.signal('SIGCONT');
      return ok({ text: `${target} goes on`, faults: [] });
    }
    const names = paused.flatMap(({ facts }) => facts.targets);
    return err(
      `${target} is not paused (${names.length === 0 ? 'no process is paused' : `paused: ${names.join(', ')}`})`,
    );
  }
}

function replaces({ kind, plan }: ActiveFault, other: ActiveFault): boolean {
  const isAlike = kind.keepsOnlyLinks === true && other.kind.keepsOnlyLinks === true;
  return isAlike && other.plan.targets.some((name) => plan.targets.includes(name));
}

/** Says that the time of a fault on a remote member was over before its effect showed. Null if it was not. */
function outlasted({ plan: { isRemote, command }, facts, lifetime }: ActiveFault): string | null {
  if (!isRemote || command.forMs === undefined || facts.effectiveMs !== null || !lifetime.signal.aborted) return null;
  return `the command and its effect took longer than \`for\` (${formatMs(command.forMs)}), which includes both: raise \`for\``;
}

function unseen({ lifetime, kind }: ActiveFault, hint: string | null): string {
  if (hint !== null) return `no effect observed: ${hint}`;
  if (lifetime.signal.aborted) return 'healed before an effect was observed';
  if (kind.isArmed) return 'armed';
  return 'whyUnseen' in kind ? `no effect observed yet: ${kind.whyUnseen}` : 'no effect observed yet';
}
