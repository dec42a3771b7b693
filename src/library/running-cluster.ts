/** A running cluster as programs see it. Each method sends requests to the cluster's supervisor. */

import { isDeepStrictEqual } from 'node:util';
import { Activity } from '../base/async/activity.ts';
import { pollUntil } from '../base/async/poll-until.ts';
import { SerialQueue } from '../base/async/serial-queue.ts';
import { qualifier, qualifiersOf } from '../base/notices/qualifier.ts';
import { err, ok } from '../base/result.ts';
import type { Span } from '../chaos/result/result.ts';
import type { TestEvent } from '../chaos/runner/test-judge.ts';
import type { FaultCommand } from '../faults/table.ts';
import { etcdCluster } from '../supervisor/config/clusters.ts';
import type { FaultReply } from '../supervisor/control/protocol.ts';
import { endpointsValue, endpointsVariable } from '../supervisor/etcd/endpoint.ts';
import {
  type ClusterMilestone,
  followedLeaders,
  milestoneCheck,
  removedMembers,
  withClusters,
  withNewLeader,
} from '../supervisor/observe/cluster-progress.ts';
import { ineffectiveWarnings } from '../supervisor/observe/event-text.ts';
import type { Aftermath, FaultFacts, Observation, RunEvent } from '../supervisor/observe/model.ts';
import {
  type Certificates,
  type CheckOptions,
  type ClockTrouble,
  type Cluster,
  type ClusterChange,
  ClusterError,
  type DiskTrouble,
  type Fault,
  type FaultOptions,
  type Forceable,
  type KillOptions,
  type Leader,
  type LinkOptions,
  type Load,
  type LoadOptions,
  type Member,
  type MessageOptions,
  type PartitionOptions,
  type PartitionShape,
  type PassedCheck,
  type ResetOptions,
  type RestartOptions,
  type Shortage,
  type Target,
  type Time,
  type WaitOptions,
} from './api.ts';
import { CheckedLoad, checkLoadOptions } from './checked-load.ts';
import { etcdProgram, releaseName } from './etcd-program.ts';
import {
  changeFault,
  clockFault,
  cutAfterFault,
  damageFault,
  delayFault,
  diskFault,
  killFault,
  lossFault,
  offlineFault,
  partitionFault,
  processFault,
  rateFault,
  starveFault,
} from './fault-commands.ts';
import type { HostMember } from './host-protocol.ts';
import { requireKnown } from './known-options.ts';
import { untilMembersListen } from './member-ports.ts';
import { writtenSince } from './process-log.ts';
import { monotonicMs, nextPoll } from './real-time.ts';
import type { SupervisorProcess } from './supervisor-process.ts';
import { milliseconds } from './time.ts';
import { acceptedCodes, type Warnings } from './warnings.ts';

const timeoutMs = 10_000;
/** How long the members may take to catch up before a check, or in a reset. */
const recoveryMs = 30_000;
/** How long followers may take to hear of a leader that has just been elected. */
const followMs = 1_000;

const messageKeys = { for: true, messages: true, flap: true } as const;
const linkKeys = { ...messageKeys, member: true, links: true } as const;
const changeKeys = {
  replace: true,
  learner: true,
  newAddress: true,
  force: true,
  remove: true,
  outdate: true,
  alarm: true,
  of: true,
  elections: true,
  defrag: true,
  restore: true,
} as const;

/** The moment at which the block of `during` begins. */
export interface BlockStart {
  /** On the clock of `monotonicMs`. */
  readonly atMs: number;
  readonly isUnderFault: boolean;
}

export class RunningCluster implements Cluster {
  readonly tls: Certificates | null;
  readonly #supervisor: SupervisorProcess;
  readonly #warnings: Warnings;
  #members: readonly HostMember[] = [];
  /** Tests compare members with `===`, so a member keeps its object until it changes. */
  #publicMembers: readonly Member[] = [];
  #load: Promise<CheckedLoad> | null = null;
  /** Until a load is judged, no other load may begin, because both loads would write to the same file. */
  #isChecking = false;
  /** The response to each injection, by the id of its first fault. The target `all` injects several. */
  readonly #injections = new Map<string, FaultReply>();
  readonly #resets = new SerialQueue();
  /** Pending calls that change the cluster. The supervisor may not have received all their requests yet. */
  readonly #changes = new Activity();
  #cancelled = new AbortController().signal;

  constructor(supervisor: SupervisorProcess, warnings: Warnings) {
    this.#warnings = warnings;
    this.#supervisor = supervisor;
    this.#setMembers(supervisor.ready.members);
    this.tls = supervisor.ready.tls;
  }

  get members(): readonly Member[] {
    return this.#publicMembers;
  }

  get endpoints(): readonly string[] {
    return this.members.map(({ endpoint }) => endpoint);
  }

  get env(): Readonly<Record<string, string>> {
    const { variables } = this.#supervisor.ready;
    if (this.members.length === 0) return variables;
    const updated = (urls: string) => urls.replace(/[^,]+/g, (url) => this.#memberFirstAt(url)?.endpoint ?? url);
    return {
      ...Object.fromEntries(Object.entries(variables).map(([name, value]) => [name, updated(value)])),
      [endpointsVariable]: endpointsValue(this.endpoints),
    };
  }

  async endpointsOf(name: string): Promise<readonly string[]> {
    const { endpoints = [] } = await this.#supervisor.ask({ command: 'endpoints-of', name });
    return endpoints;
  }

  async leader(options: WaitOptions = {}): Promise<Leader> {
    requireKnown('leader()', options, { within: true });
    return this.#leaderIn(await this.#judgedWait('leader', options));
  }

  async newLeader(options: WaitOptions = {}): Promise<Leader> {
    requireKnown('newLeader()', options, { within: true });
    const observation = await this.#judgedWait('new-leader', options);
    return this.#leaderIn(withNewLeader(observation)[0] ?? observation);
  }

  async caughtUp(options: WaitOptions = {}): Promise<void> {
    requireKnown('caughtUp()', options, { within: true });
    await this.#judgedWait('caught-up', options);
  }

  async log(target: Target): Promise<string> {
    const name = await this.#nameOf(target);
    const { status } = await this.#supervisor.ask({ command: 'status', names: [] });
    if (status.history === null)
      throw new ClusterError(
        'refused',
        'no log is available, because the log history could not be written: check the permissions and free space of stateDir',
      );
    return writtenSince(status.startedAt, status.history, name);
  }

  summary(): Promise<string> {
    return this.#supervisor.summary();
  }

  async kill(target: Target, options: KillOptions = {}): Promise<Fault> {
    requireKnown('kill()', options, {
      for: true,
      loseUnsynced: true,
      tearWal: true,
      strict: true,
      keep: true,
      before: true,
    });
    if (options.before) requireKnown('kill()', options.before, { call: true, file: true, nth: true, during: true });
    return this.#inject(killFault(target, options));
  }

  async stop(target: Target, options: FaultOptions = {}): Promise<Fault> {
    requireKnown('stop()', options, { for: true });
    return this.#inject(processFault('stop', target, options));
  }

  async pause(target: Target, options: FaultOptions = {}): Promise<Fault> {
    requireKnown('pause()', options, { for: true });
    return this.#inject(processFault('pause', target, options));
  }

  async restart(target: Target, options: RestartOptions = {}): Promise<void> {
    requireKnown('restart()', options, { etcd: true, etcdVersion: true });
    const { etcd, etcdVersion } = options;
    const release = etcdVersion === undefined ? {} : { etcdVersion: releaseName(etcdVersion) };
    if (etcd === undefined) return void (await this.#execute({ type: 'restart', target, ...release }));
    await this.#changes.track(async () => {
      const name = await this.#nameOf(target);
      await this.#supervisor.ask({ command: 'choose-etcd', name, etcd: etcdProgram(etcd, 'etcd') });
      await this.#execute({ type: 'restart', target: name, ...release });
      await this.#becomeReady(name);
    });
  }

  async elect(target: Target): Promise<boolean> {
    return (await this.#execute({ type: 'elect', target })).isElected === true;
  }

  async moveLeader(to?: Target): Promise<void> {
    try {
      await this.#execute({ type: 'move-leader', to: to ?? null });
    } catch (error) {
      // A member that leads already cannot be given the leadership, but nothing is missing.
      const leader = to === undefined ? null : await this.leader({ within: followMs }).catch(() => null);
      if (leader === null || leader.name !== to) throw error;
    }
  }

  async partition(shape: PartitionShape, options: PartitionOptions = {}): Promise<Fault> {
    requireKnown('partition()', shape, {
      isolate: true,
      halves: true,
      bridge: true,
      ring: true,
      links: true,
      leader: true,
    });
    requireKnown('partition()', options, { ...messageKeys, mode: true });
    return this.#inject(partitionFault(shape, options));
  }

  async offline(
    targets: Target | readonly Target[],
    options: FaultOptions & Pick<MessageOptions, 'flap'> = {},
  ): Promise<Fault> {
    requireKnown('offline()', options, { for: true, flap: true });
    return this.#inject(offlineFault(targets, options));
  }

  async delay(by: Time, options: LinkOptions & { readonly jitter?: Time } = {}): Promise<Fault> {
    requireKnown('delay()', options, { ...linkKeys, jitter: true });
    return this.#inject(delayFault(by, options));
  }

  async loss(share: number, options: LinkOptions = {}): Promise<Fault> {
    requireKnown('loss()', options, linkKeys);
    return this.#inject(lossFault(share, options));
  }

  async rate(bytesPerSecond: number, options: LinkOptions): Promise<Fault> {
    requireKnown('rate()', options, linkKeys);
    return this.#inject(rateFault(bytesPerSecond, options));
  }

  async cutAfter(bytes: number, options: LinkOptions): Promise<Fault> {
    requireKnown('cutAfter()', options, linkKeys);
    return this.#inject(cutAfterFault(bytes, options));
  }

  async disk(target: Target, trouble: DiskTrouble, options: FaultOptions = {}): Promise<Fault> {
    requireKnown('disk()', trouble, { slow: true, fail: true, full: true, short: true });
    requireKnown('disk()', options, { for: true });
    return this.#inject(diskFault(target, trouble, options));
  }

  async clock(target: Target, trouble: ClockTrouble, options: FaultOptions = {}): Promise<Fault> {
    requireKnown('clock()', trouble, { jump: true, strobe: true, drift: true });
    requireKnown('clock()', options, { for: true });
    return this.#inject(clockFault(target, trouble, options));
  }

  async starve(target: Target, of: Shortage, options: FaultOptions = {}): Promise<Fault> {
    requireKnown('starve()', of, { cpu: true, files: true, memory: true });
    requireKnown('starve()', options, { for: true });
    return this.#inject(starveFault(target, of, options));
  }

  async damage(
    target: Target,
    what: 'wal' | 'database' | 'snapshot' | 'wipe',
    options: FaultOptions & Forceable = {},
  ): Promise<Fault> {
    requireKnown('damage()', options, { for: true, force: true });
    return this.#inject(damageFault(target, what, options));
  }

  async change(change: ClusterChange, options: FaultOptions = {}): Promise<Fault> {
    if (typeof change === 'object') {
      requireKnown('change()', change, changeKeys);
      if ('restore' in change) requireKnown('change()', change.restore, { bumpRevision: true, force: true });
    }
    requireKnown('change()', options, { for: true });
    return this.#inject(changeFault(change, options));
  }

  async fault(line: string): Promise<Fault> {
    const { fault } = await this.executeLine(line);
    const heal = async () => {};
    return fault ?? { id: '', targets: [], heal, [Symbol.asyncDispose]: heal };
  }

  /** Carries out a line of `clusterctl fault`. `fault` is null if the line has injected nothing. */
  executeLine(line: string): Promise<FaultReply & { readonly fault: Fault | null }> {
    return this.#changes.track(async () => {
      // The table of faults is loaded only by programs that use the table.
      const { parseFaultLine } = await import('./fault-line.ts');
      const command = parseFaultLine(line, (item) => this.#warnings.add([item]));
      const reply = await this.#carryOut(command);
      return { ...reply, fault: command.type === 'list' || command.type === 'heal' ? null : this.#faultOf(reply) };
    });
  }

  /** Later waits for a leader, or for members to catch up, reject with `timed-out` when `signal` aborts. */
  cancelWaitsOn(signal: AbortSignal): void {
    this.#cancelled = signal;
  }

  acceptWarnings(...codes: readonly string[]): void {
    this.#warnings.accept(acceptedCodes(codes));
  }

  async heal(): Promise<void> {
    await this.#execute({ type: 'heal', ids: 'all' });
  }

  async during<T>(fault: Fault | Promise<Fault>, block: (fault: Fault) => T | Promise<T>): Promise<T> {
    const injected = await fault;
    return this.finishDuring(injected, await this.beginDuring(injected), () => block(injected));
  }

  /** The first half of `during`, for a session, whose client runs the block between two requests. */
  async beginDuring({ id }: Fault): Promise<BlockStart> {
    const { faults } = await this.#execute({ type: 'list' });
    return { atMs: monotonicMs(), isUnderFault: faults.some((active) => active.id === id) };
  }

  /** Runs the rest of the block, judges the block, and heals the fault. */
  async finishDuring<T>(injected: Fault, start: BlockStart, block: () => T | Promise<T>): Promise<T> {
    const reply = this.#injections.get(injected.id);
    const { faults = [injected], hint, doubt, lostWrites } = reply ?? {};
    const [facts] = reply?.faults ?? [];
    if (!start.isUnderFault && facts !== undefined && !facts.staysInEffect) this.#warnOfEnd(facts);
    const hadEffect = async () => (await Promise.all(faults.map(({ id }) => this.#hadEffect(id)))).every(Boolean);
    let result: T;
    try {
      result = await block();
      if (facts?.healsMs != null)
        await this.#judge({ type: 'succeeded', check: 'during', tookMs: monotonicMs() - start.atMs });
      // A power failure always kills its process, but the kill alone does not test durability.
      if (lostWrites !== undefined && doubt !== undefined) throw new ClusterError('inconclusive', doubt);
      if (await hadEffect()) return result;
    } finally {
      await injected.heal();
    }

    // The heal of `stale-primary` looks for the effect once more, and names the cause if there is none.
    const aftermath = facts?.staysInEffect ? await this.#aftermathOf(injected.id) : undefined;
    if (aftermath !== undefined && (await hadEffect())) return result;
    const why = aftermath ? ` (${aftermath.summary})` : hint === undefined ? '' : ` (when it began, ${hint})`;
    throw new ClusterError('inconclusive', `the fault on ${injected.targets.join(', ')} has had no effect${why}`);
  }

  async load(options: LoadOptions = {}): Promise<Load> {
    checkLoadOptions(options);
    if (this.#isChecking) throw stillChecking();
    if (this.#load !== null) throw new ClusterError('refused', 'a load is already running: call check() first');
    // Report a closed or exited cluster directly. The load would only report missing responses.
    const running = this.#execute({ type: 'list' }).then(() => this.#judge({ type: 'load-starts' }));
    const { load, stateDir } = this.#supervisor.ready;
    const target = { ...load, endpoints: this.#endpointsOfLoad() };
    const cluster = {
      members: () => this.#members.map((member) => ({ ...member, endpoint: member.directEndpoint })),
      hasFaults: async () => (await this.#execute({ type: 'list' })).faults.length > 0,
    };
    this.#load = this.#changes.track(() => running.then(() => CheckedLoad.start(target, cluster, stateDir, options)));
    try {
      return await this.#load;
    } catch (error) {
      this.#load = null;
      throw error;
    }
  }

  async check(options: CheckOptions = {}): Promise<readonly PassedCheck[]> {
    requireKnown('check()', options, { writeGap: true, within: true });
    const { writeGap, within = recoveryMs } = options;
    const writeGapMs = writeGap === undefined ? null : milliseconds(writeGap, 'writeGap');
    if (this.#isChecking) throw stillChecking();
    this.#isChecking = true;
    try {
      const load = await this.#load;
      if (load === null) throw new ClusterError('refused', 'there is nothing to check: call load() first');
      const judgeGaps = (gaps: readonly Span[]) =>
        this.#supervisor.judgeGaps({ tookMs: monotonicMs() - load.startMs, gaps });
      const before = writeGapMs === null ? null : await judgeGaps([]);
      if (writeGapMs !== null && before?.holdsHeal) {
        if (before.slowing.length > 0) await this.#execute({ type: 'heal', ids: before.slowing });
        await load.untilWritten(writeGapMs);
      }
      await this.heal();
      await this.#judgeEnd();
      await this.#requireMembers(load);
      await this.caughtUp({ within });
      await this.#requireMembers(load);
      const passed = await load
        .check(writeGapMs, async (gaps) => (await judgeGaps(gaps))?.clauses ?? [])
        .finally(() => {
          this.#load = null;
        });
      await this.#judge({ type: 'load-passed', tookMs: monotonicMs() - load.startMs });
      const error = this.#warnings.takeError();
      if (error !== null) throw error;
      return passed;
    } finally {
      this.#isChecking = false;
    }
  }

  async reset(options: ResetOptions = {}): Promise<void> {
    requireKnown('reset()', options, { rootPassword: true, within: true });
    const { rootPassword = null, within = recoveryMs } = options;
    if (rootPassword !== null && typeof rootPassword !== 'string')
      throw new TypeError('rootPassword: expected a string');
    const withinMs = milliseconds(within, 'within');
    if (this.members.length === 0) throw noEtcd();
    await this.#resets.run(async () => {
      if (this.#isChecking) throw stillChecking();
      await this.#judgeEnd();
      const startMs = monotonicMs();
      // A test that has timed out keeps running, and may inject more faults during the reset.
      for (let isDone = false; !isDone;) {
        const { changed, isIdle } = this.#changes;
        if (this.#isChecking) throw stillChecking();
        await (await this.#load?.catch(() => null))?.discard();
        this.#load = null;
        this.#setMembers(await this.#supervisor.reset({ rootPassword, withinMs, spentMs: monotonicMs() - startMs }));
        isDone = isIdle && !changed.aborted;
      }
      await this.#endTest();
    });
  }

  async close(): Promise<void> {
    const load = await this.#load?.catch(() => null);
    await this.#judgeEnd();
    await load?.close();
    this.#load = null;
    const refusal = await this.#supervisor.close();
    await this.#endTest();
    if (refusal !== null) throw new ClusterError('inconclusive', refusal);
  }

  /** The error has the summary, because a runner's hook for failures has already seen the test pass. */
  async #endTest(): Promise<void> {
    const error = this.#warnings.endTest();
    if (error !== null) throw new ClusterError(error.code, `${error.message}\n${await this.summary()}`.trimEnd());
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** Resolves to the names of all processes, members or not. */
  async processNames(): Promise<readonly string[]> {
    const { status } = await this.#supervisor.ask({ command: 'status', names: [] });
    return status.processes.map(({ name }) => name);
  }

  async #judge(event: TestEvent): Promise<void> {
    this.#warnings.add(await this.#supervisor.judge(event));
  }

  #judgeEnd(): Promise<void> {
    return this.#judge({ type: 'ended', awaitsRestarts: this.#warnings.failsOn('crash') });
  }

  /** Like `#until`, and then has the wait compared with the faults. */
  async #judgedWait(milestone: ClusterMilestone, options: WaitOptions): Promise<Observation> {
    const startMs = monotonicMs();
    const observation = await this.#until(milestone, options);
    const tookMs = monotonicMs() - startMs;
    await this.#judge({ type: 'succeeded', check: `wait ${milestone}`, tookMs, clusters: [etcdCluster] });
    return observation;
  }

  #warnOfEnd({ command, healsMs }: FaultFacts): void {
    const advice =
      healsMs === null
        ? 'it does not last, so start the requests of the test before it'
        : 'drop `for`, and heal the fault afterwards';
    this.#warnings.add([qualifier('fault-already-over', `\`${command}\` was over before the test went on: ${advice}`)]);
  }

  /** Rejects if a member of the load has exited. The load would only report a missing response, and much later. */
  async #requireMembers(load: CheckedLoad): Promise<void> {
    const { observation } = await this.#supervisor.ask({ command: 'observation' });
    if (observation === undefined) return;
    const loaded = this.#members.filter(({ directEndpoint }) => this.#endpointsOfLoad().includes(directEndpoint));
    const removed = removedMembers(observation);
    const dead = observation.processes.find(
      ({ name, state, exit }) =>
        state === 'stopped' &&
        exit !== null &&
        !removed.includes(name) &&
        loaded.some((member) => member.name === name),
    );
    if (dead === undefined) return;
    await load.discard();
    this.#load = null;
    throw new ClusterError(
      'inconclusive',
      `the load cannot be checked, because ${dead.name} has exited, and is still down after the heal: log('${dead.name}') says why`,
    );
  }

  /** Carries out any command of `clusterctl fault`. */
  async #carryOut(command: FaultCommand): Promise<FaultReply> {
    const reply = await this.#executeInStep(command);
    // The call waits for an effect, which may take longer than the fault lasts.
    const timed = command.forMs === undefined ? undefined : reply.faults.find(({ healsMs }) => healsMs !== null);
    if (timed === undefined || timed.share === 'all' || timed.share === 'majority') return reply;
    // A fault on the only member is a fault on all members.
    if (this.members.length === 1 && this.members.some(({ name }) => timed.targets.includes(name))) return reply;
    const { faults } = await this.#execute({ type: 'list' });
    if (!faults.some(({ id }) => id === timed.id)) this.#warnOfEnd(timed);
    return reply;
  }

  /** Executes a command, and keeps the members' addresses and the load in step with the command. */
  #executeInStep(command: FaultCommand): Promise<FaultReply> {
    if (command.type === 'replace' && command.hasNewAddress)
      return this.#changes.track(() => this.#execute(command).finally(() => this.#followMove()));
    return command.type === 'restore' ? this.#changes.track(() => this.#restore(command)) : this.#execute(command);
  }

  /** Returns what a command has injected as one fault, or null if the command has injected nothing. */
  #faultOf(reply: FaultReply): Fault | null {
    const { faults: injected, lostWrites } = reply;
    const [fault] = injected;
    if (fault === undefined) return null;
    // `resume` returns the fault that the command has healed.
    if (!this.#injections.has(fault.id)) this.#injections.set(fault.id, reply);
    const heal = async (): Promise<void> => {
      const { faults } = await this.#execute({ type: 'list' });
      const ids = injected.map(({ id }) => id).filter((id) => faults.some((active) => active.id === id));
      // A timed fault may have healed itself a moment ago.
      await (ids.length > 0 ? this.#execute({ type: 'heal', ids }) : this.#untilMembersListen());
    };
    const targets = [...new Set(injected.flatMap((facts) => facts.targets))];
    return { id: fault.id, targets, ...(lostWrites && { lostWrites }), heal, [Symbol.asyncDispose]: heal };
  }

  async #inject(command: FaultCommand): Promise<Fault> {
    const fault = this.#faultOf(await this.#carryOut(command));
    if (fault === null) throw new ClusterError('refused', `${command.type} did not inject a fault`);
    return fault;
  }

  async #restore(command: FaultCommand): Promise<FaultReply> {
    const load = await this.#load;
    if (load === null) return this.#execute(command);
    if (this.#isChecking) throw stillChecking();
    return load.thread.aroundRestore(() => this.#execute(command));
  }

  #setMembers(members: readonly HostMember[]): void {
    this.#members = members;
    this.#publicMembers = members.map(
      ({ directEndpoint, ...member }) => this.#publicMembers.find((old) => isDeepStrictEqual(old, member)) ?? member,
    );
  }

  /** Takes over the new address of a member, also if its replacement has failed halfway. */
  async #followMove(): Promise<void> {
    this.#setMembers((await this.#supervisor.members()) ?? this.#members);
    (await this.#load?.catch(() => null))?.thread.updateEndpoints();
  }

  /** The load checks etcd, and so bypasses the relay. */
  #endpointsOfLoad(): readonly string[] {
    return this.#supervisor.ready.load.endpoints.map((first) => this.#memberFirstAt(first)?.directEndpoint ?? first);
  }

  /** Returns the member, as it is now, that had this URL of its own at the start. */
  #memberFirstAt(url: string): HostMember | undefined {
    const first = this.#supervisor.ready.members.find(({ directEndpoint }) => directEndpoint === url);
    return this.#members.find(({ name }) => name === first?.name);
  }

  /** Tells whether a fault has shown its effect, also if the fault is over. */
  async #aftermathOf(id: string): Promise<Aftermath | undefined> {
    const { observation } = await this.#supervisor.ask({ command: 'observation' });
    return observation?.events.flatMap((event) => (event.type === 'fault-healed' && event.id === id ? event : []))[0]
      ?.aftermath;
  }

  async #hadEffect(id: string): Promise<boolean> {
    const { faults } = await this.#execute({ type: 'list' });
    const active = faults.find((fault) => fault.id === id);
    if (active !== undefined) return active.effectiveMs !== null;
    // An observation waits for unresponsive members, so an active fault would last longer.
    const { observation } = await this.#supervisor.ask({ command: 'observation' });
    return hadEffectIn(observation?.events ?? [], id);
  }

  /** Resolves to the name of the process that is meant now. */
  async #nameOf(target: Target): Promise<string> {
    const { status, names: [name = target] = [] } = await this.#supervisor.ask({ command: 'status', names: [target] });
    if (status.processes.some((process) => process.name === name)) return name;
    throw new ClusterError('refused', `${target} has several instances: name one of them`);
  }

  /** Waits until a process is ready. A timeout is not an error, because a running member may lack a quorum. */
  async #becomeReady(name: string): Promise<void> {
    for (const endMs = monotonicMs() + timeoutMs; monotonicMs() < endMs; await nextPoll()) {
      const { status } = await this.#supervisor.ask({ command: 'status', names: [] });
      const process = status.processes.find((candidate) => candidate.name === name);
      if (process?.ready === true) return;
      if (process?.state === 'stopped')
        throw new ClusterError(
          'not-ready',
          `${name} exited after the restart with another etcd: cluster.log('${name}') says why`,
        );
    }
  }

  async #execute(command: FaultCommand): Promise<FaultReply> {
    const ask = () => this.#supervisor.ask({ command: 'fault', fault: command });
    const { fault = { text: '', faults: [] }, status } = await (command.type === 'list'
      ? ask()
      : this.#changes.track(ask));
    this.#warnings.ofReply(fault, status.services ?? []);
    if (command.type === 'heal') {
      this.#warnings.add(qualifiersOf('no-effect', ineffectiveWarnings(fault.faults)));
      await this.#judge({ type: 'healed' });
    }
    if (command.type === 'heal' || command.type === 'restart') await this.#untilMembersListen();
    return fault;
  }

  async #untilMembersListen(): Promise<void> {
    if (this.members.length === 0) return;
    const processes = async () => (await this.#supervisor.ask({ command: 'status', names: [] })).status.processes;
    for (const name of await untilMembersListen(processes, timeoutMs))
      this.#warnings.add([
        qualifier('slow-start', `${name} accepts no connection after ${timeoutMs / 1_000} s: see its log`),
      ]);
  }

  /** If there are several clusters, this is about the first. */
  #leaderIn(observation: Observation): Leader {
    const [leader] = followedLeaders(observation);
    const member = this.members.find(({ name }) => name === leader?.name);
    if (leader === undefined && this.members.length > 0)
      throw new Error('the leader is a member that startCluster() has not started');
    if (leader === undefined || member === undefined) throw noEtcd();
    return { ...member, term: leader.term ?? 0 };
  }

  /** Resolves to the first observation that shows the milestone. Rejects with what is missing when the time is up. */
  async #until(milestone: ClusterMilestone, { within = timeoutMs }: WaitOptions): Promise<Observation> {
    if (this.members.length === 0) throw noEtcd();
    const withinMs = milliseconds(within, 'within');
    const problemOf = milestoneCheck(milestone, Date.now());
    const poll = async () => {
      const { observation } = await this.#supervisor.ask({ command: 'observation' });
      if (observation === undefined) return err('the supervisor did not report the state of the cluster');
      const ofEtcds = withClusters(observation, [etcdCluster]);
      const problem = problemOf(ofEtcds);
      return problem === null ? ok(ofEtcds) : err(problem);
    };
    const signal = this.#cancelled;
    const reached = await pollUntil(poll, { timeoutMs: withinMs, signal, pause: nextPoll, nowMs: monotonicMs });
    if (!reached.ok)
      throw new ClusterError('timed-out', `${signal.aborted ? 'cancelled' : `after ${withinMs} ms`}: ${reached.error}`);
    return reached.value;
  }
}

/** Whether a fault that is over had an effect. A run forgets its oldest events; then the fault counts. */
function hadEffectIn(events: readonly RunEvent[], id: string): boolean {
  const isInjected = events.some((event) => event.type === 'fault-injected' && event.fault.id === id);
  return !isInjected || events.some((event) => event.type === 'fault-effective' && event.id === id);
}

function noEtcd(): ClusterError {
  return new ClusterError(
    'refused',
    'this method needs an etcd cluster: pass members to startCluster(), or add etcd to the Procfile',
  );
}

function stillChecking(): ClusterError {
  return new ClusterError('refused', 'the load is still being checked: wait for check()');
}
