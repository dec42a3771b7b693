/**
 * Observes a run: process states, resource usage and cluster leaders. Starts, exits, log lines, reports of bundled
 * members and roles in declared clusters are always tracked, so that the timeline is complete. The rest is measured
 * only on demand.
 */

import { isDeepStrictEqual } from 'node:util';
import { within } from '../../base/async/within.ts';
import type { AdminMessage } from '../../etcd/admin-protocol.ts';
import type { Membership } from '../config/clusters.ts';
import { containerAddresses } from '../containers/container-addresses.ts';
import type { Exit } from '../process/machine.ts';
import type { ProcessSpec } from '../process/spec.ts';
import type { RoleSample } from './claims.ts';
import { DeclaredMember } from './declared-member.ts';
import { highestAround, withLag } from './member-facts.ts';
import type { MemberSource } from './member-source.ts';
import type { MessageFacts, Observation, RunEvent } from './model.ts';
import { isMember, type MemberFacts } from './model.ts';
import { type ObservedProcess, observationOf, type Troubles } from './observation.ts';
import { type EtcdSpec, ObservedMember, type Probe } from './observed-member.ts';
import { PortObserver, type RunningProcess } from './port-observer.ts';
import { UsageMeter } from './process-usage.ts';
import { withMessages } from './recent-messages.ts';
import type { RemoteMember } from './remote-member.ts';
import { RunEvents } from './run-events.ts';

export interface ObserverOptions {
  /** Whether ports are scanned periodically while there are subscribers. The default is false. */
  readonly watchesPorts?: boolean;
  /** Returns who has connected to whom through the relay, if there is one. */
  calls?(): Observation['calls'];
  services?(): Observation['services'];
  troubles?(): Troubles;
  /** Returns the colour of a process by its name. */
  colourIndexOf(name: string): number;
  /** Called when an etcd must be polled for the first time. */
  openProbe(): Promise<Probe>;
}

/** Receives the roles that the members of all clusters report. */
export interface RoleListener {
  onSample(sample: RoleSample): void;
  /**
   * The process has exited, is suspended, or has left its cluster. The process reports nothing until it is awake again.
   */
  onAsleep(process: string): void;
  /**
   * The listener first gets the last sample of each member that is awake, because a fault may precede the next sample.
   */
  readonly needsLastSamples?: true;
}

/** The interval between two polls of etcds that do not report by themselves. */
const tickMs = 500;
/** These four intervals are in ticks. Without members, no leader depends on how soon an external pause is noticed. */
const usageEvery = 2;
const usageWithoutMembersEvery = 6;
const healthEvery = 4;
const metricsEvery = 10;
/**
 * The interval of bundled members' periodic reports, with and without a viewer. The members also report every change.
 */
const watchedPushMs = 500;
const idlePushMs = 10_000;
/** A little longer than one poll can take. */
const pollTimeoutMs = 1_200;
/** How long the observer keeps looking after a single request, so that the next request finds rates. */
const leaseMs = 10_000;

export class Observer {
  readonly ports = new PortObserver(
    () => this.#runningProcesses(),
    () => this.changed(),
  );
  readonly #options: ObserverOptions;
  #processes: () => readonly ObservedProcess[] = () => [];
  #remote: readonly RemoteMember[] = [];
  readonly #members = new Map<string, MemberSource>();
  readonly #lastSamples = new Map<string, RoleSample>();
  readonly #roleListeners = new Set<RoleListener>();
  readonly #usage = new UsageMeter(tickMs);
  /** The members that are suspended. */
  #paused: ReadonlySet<string> = new Set();
  readonly #events = new RunEvents(() => this.changed());
  #observation: Observation;
  #dirty = false;
  #isNotifying = false;
  readonly #listeners = new Set<() => void>();
  #messages: readonly MessageFacts[] = [];
  readonly #messageListeners = new Set<(messages: readonly AdminMessage[]) => void>();
  #lease: NodeJS.Timeout | null = null;
  #timer: NodeJS.Timeout | null = null;
  #ticks = 0;
  readonly #raftLogWatchers = new Set<symbol>();
  #probe: Promise<Probe> | null = null;
  #closed = false;

  constructor(options: ObserverOptions) {
    this.#options = options;
    const startedMs = Date.now();
    this.#observation = { atMs: startedMs, startedMs, processes: [], links: [], faults: [], events: [], messages: [] };
  }

  /** Sets whose processes are watched. The function is called whenever the processes may have changed. */
  watch(processes: () => readonly ObservedProcess[]): void {
    this.#processes = processes;
    this.changed();
  }

  /** Starts observing these remote members. Call `changed` when a member stops or resumes responding. */
  watchRemote(members: readonly RemoteMember[]): void {
    this.#remote = members;
    for (const { spec } of members) this.#expectEtcd(spec).started(spec);
    this.changed();
  }

  /** Returns the newest observation. Without changes, the same object is returned for half a second. */
  observation(): Observation {
    if (this.#dirty) {
      this.#observation = observationOf(this.#observation, {
        processes: this.#processes(),
        remote: this.#remote,
        members: this.#members,
        clusters: this.#events.clusters,
        usage: this.#usage,
        ports: this.ports,
        calls: this.#options.calls?.(),
        services: this.#options.services?.(),
        troubles: this.#options.troubles?.(),
        faults: this.#events.faults,
        leaderBaselines: this.#events.baselines.all,
        events: this.#events.all,
        messages: this.#messages,
        colourIndexOf: (name) => this.#options.colourIndexOf(name),
      });
    }
    this.#dirty = false;
    return this.#observation;
  }

  /** Observes everything, and calls `listener` after changes, at most once a turn. Returns the unsubscriber. */
  subscribe(listener: () => void): () => void {
    this.#listeners.add(listener);
    this.#pace();
    return () => {
      this.#listeners.delete(listener);
      this.#pace();
    };
  }

  /** Includes the Raft logs of bundled members in observations, until the returned function is called. */
  watchRaftLogs(): () => void {
    const watcher = Symbol();
    this.#raftLogWatchers.add(watcher);
    this.#pace();
    return () => {
      this.#raftLogWatchers.delete(watcher);
      this.#pace();
    };
  }

  /** Streams new events until the returned function is called. Polls the etcds that do not push reports. */
  follow(follower: (event: RunEvent) => void): () => void {
    const leave = this.#events.follow(follower);
    this.#pace();
    return () => {
      leave();
      this.#pace();
    };
  }

  /**
   * Streams the Raft messages that bundled members report, until the returned function is called. Both ends of a link
   * report the messages, and reports from different members arrive in any order.
   */
  followMessages(listener: (messages: readonly AdminMessage[]) => void): () => void {
    this.#messageListeners.add(listener);
    this.#pace();
    return () => {
      this.#messageListeners.delete(listener);
      this.#pace();
    };
  }

  /** Reports leadership claims until the returned function is called. Meanwhile etcds are polled at every tick. */
  followRoles(listener: RoleListener): () => void {
    if (listener.needsLastSamples) for (const sample of this.#lastSamples.values()) listener.onSample(sample);
    this.#roleListeners.add(listener);
    this.#pace();
    return () => {
      this.#roleListeners.delete(listener);
      this.#pace();
    };
  }

  /** Polls all etcds now, and the declared members that report a commit index. Resolves when all have responded or failed, or after `timeoutMs`. */
  async poll(timeoutMs = pollTimeoutMs): Promise<Observation> {
    const isFirst = this.#timer === null;
    this.#renewLease();
    this.#measure();
    const running = this.#runningEtcds();
    const polls = [...this.#members.values()].flatMap((member) =>
      member instanceof DeclaredMember && member.facts.hasCommit ? member.askNow() : [],
    );
    if (running.length > 0) {
      const probe = await this.#openProbe();
      for (const member of running)
        polls.push(
          member.requestStatusIfConnected(),
          member.poll(probe),
          member.checkHealth(probe),
          member.readMetrics(probe),
        );
    }
    if (polls.length > 0) await within(Promise.all(polls), timeoutMs);
    if (isFirst) this.#sampleLag();
    return this.observation();
  }

  /**
   * From now on, `new-leader` requires another election, as in a new run. `timeoutMs` is the timeout for the members'
   * status.
   */
  async resetLeaderBaselines(timeoutMs: number): Promise<void> {
    if (!this.#events.baselines.isDisturbed) return;
    // The last election may not have been reported yet.
    await this.pollRoles(timeoutMs);
    this.#events.baselines.reset();
    this.#dirty = true;
  }

  /**
   * Resolves to an observation with current roles. Unlike `poll`, this method waits neither for paused members nor for
   * health checks.
   */
  async pollRoles(timeoutMs: number): Promise<Observation> {
    if (this.#usage.hasResumedProcess()) this.#measure();
    const running = this.#runningEtcds();
    const awake = running.filter(({ name }) => !this.#paused.has(name));
    const pollOthers = async () => {
      this.#renewLease();
      this.#measure();
      const probe = await this.#openProbe();
      await within(Promise.all(awake.map((member) => member.poll(probe))), timeoutMs);
    };
    const hasOthers = running.some(({ isBundled }) => !isBundled);
    await Promise.all([...awake.map((member) => member.requestStatus()), hasOthers && pollOthers()]);
    return this.observation();
  }

  /** Asks these members for their roles, also in declared clusters. Members that log their roles are not asked. */
  async refreshRoles(names: readonly string[], timeoutMs: number): Promise<Observation> {
    const refresh = async (member: MemberSource | undefined) => {
      if (member instanceof DeclaredMember) await member.askNow();
      if (!(member instanceof ObservedMember) || !member.running) return;
      await (member.reportsItself ? member.requestStatusIfConnected() : member.poll(await this.#openProbe()));
    };
    const awake = names.filter((name) => !this.#paused.has(name));
    await within(Promise.all(awake.map((name) => refresh(this.#members.get(name)))), timeoutMs);
    return this.observation();
  }

  /** Returns the last responses that no pattern of a role has matched, by the members of this declared cluster. */
  unmatchedResponses(cluster: string): ReadonlyMap<string, string> {
    const responses = new Map<string, string>();
    for (const [name, member] of this.#members)
      if (member instanceof DeclaredMember && member.membership.cluster === cluster && member.unmatched !== undefined)
        responses.set(name, member.unmatched);
    return responses;
  }

  /** Resolves to the facts of these members after `refreshRoles`, with the current role and term of an etcd that logs none. */
  async reportsOf(names: readonly string[], timeoutMs: number): Promise<ReadonlyMap<string, MemberFacts>> {
    const etcds = this.#runningEtcds().filter(({ name, reportsItself }) => names.includes(name) && !reportsItself);
    const ask = async (member: ObservedMember) =>
      this.#paused.has(member.name) || member.askRaftStatus(await this.#openProbe());
    const [{ processes }] = await Promise.all([
      this.refreshRoles(names, timeoutMs),
      within(Promise.all(etcds.map(ask)), timeoutMs),
    ]);
    const named = processes.filter(isMember).filter(({ name }) => names.includes(name));
    return new Map(
      named.map(({ name, member }) => [name, { ...member, ...etcds.find((etcd) => etcd.name === name)?.raftStatus }]),
    );
  }

  /** Keeps the regular polls going for a while without a subscriber. */
  #renewLease(): void {
    clearTimeout(this.#lease ?? undefined);
    this.#lease = setTimeout(() => {
      this.#lease = null;
      this.#pace();
    }, leaseMs).unref();
    this.#pace();
  }

  /** Records that a fault was injected, showed its effect, or was healed. */
  record(event: RunEvent): void {
    this.#events.addFault(event);
    if (this.#isWatched()) setTimeout(() => this.#measure(), 50).unref(); // so that a pause shows at once
  }

  /** Returns a function that reads the output of the process, in blocks of whole lines. */
  logReader(name: string): (block: Buffer) => void {
    return (block) => this.#members.get(name)?.readLog(block);
  }

  /** Called when a process of the run has started. */
  started(spec: ProcessSpec, pid: number): void {
    const { name } = spec;
    this.#noteMemberships();
    if (spec.endpoint !== null) this.#expectEtcd(spec);
    const member = this.#members.get(name);
    if (member !== undefined) this.#events.add({ type: 'member-started', atMs: Date.now(), name, pid });
    member?.started(spec);
    this.changed();
  }

  /** Called when the main process has exited. The process's descendants may still be alive. */
  exited({ name }: ProcessSpec, exit: Exit): void {
    const member = this.#members.get(name);
    if (member !== undefined) {
      member.exited();
      const atMs = Date.now();
      this.#events.add({ type: 'member-exited', atMs, name, code: exit.code, signal: exit.signal });
      this.#events.step({ type: 'exited', process: name, atMs });
      this.#asleep(name);
    }
    this.changed();
  }

  /** Called when something about the processes may have changed. */
  changed(): void {
    this.#dirty = true;
    this.#noteMemberships();
    this.#notePauses();
    if (this.#isNotifying || this.#listeners.size === 0 || this.#closed) return;
    this.#isNotifying = true;
    setImmediate(() => {
      this.#isNotifying = false;
      for (const listener of this.#listeners) listener();
    });
  }

  close(): void {
    this.#closed = true;
    this.#listeners.clear();
    this.#messageListeners.clear();
    this.#roleListeners.clear();
    this.#events.close();
    clearTimeout(this.#lease ?? undefined);
    this.#lease = null;
    this.#pace();
    for (const member of this.#members.values()) member.exited();
    void this.#probe?.then((probe) => probe.close());
  }

  /** Gives each member of a declared cluster its source, running or not. A reload may change the members. */
  #noteMemberships(): void {
    const processes = this.#processes();
    if (this.#closed || processes.length === 0) return;
    const wanted = new Map(processes.map(({ spec }) => [spec.name, spec.membership]));
    const outdated = [...this.#members].filter(([name, member]) => {
      if (!(member instanceof DeclaredMember)) return wanted.get(name) !== undefined;
      return member.membership !== wanted.get(name) && !isDeepStrictEqual(member.membership, wanted.get(name));
    });
    // Ending a source and starting a source both call back, so the map is brought up to date first.
    for (const [name] of outdated) this.#members.delete(name);
    const added = processes.flatMap(({ spec, state }) => {
      if (spec.membership === undefined || this.#members.has(spec.name)) return [];
      return [{ spec, state, member: this.#addDeclared(spec.name, spec.membership) }];
    });
    if (outdated.length === 0 && added.length === 0) return;
    for (const [name, member] of outdated) {
      member.exited();
      this.#asleep(name);
    }
    const clusters = new Map<string, readonly string[]>();
    for (const [name, membership] of wanted)
      if (membership !== undefined)
        clusters.set(membership.cluster, [...(clusters.get(membership.cluster) ?? []), name]);
    const learners = [...wanted].flatMap(([name, membership]) => (membership?.kind === 'learner' ? name : []));
    this.#events.declare(clusters, learners);
    for (const { spec, state, member } of added) {
      if (state.type !== 'running') continue;
      member.started(spec);
      if (this.#paused.has(spec.name)) member.setPaused(true);
    }
  }

  /** Notes which members are suspended, by a fault or by anything else, because a suspended member does not lead. */
  #notePauses(): void {
    if (this.#members.size === 0) return;
    const isPaused = ({ spec: { name }, pid, paused }: ObservedProcess) =>
      this.#members.has(name) && (paused || this.#usage.of(name, pid)?.paused === true);
    // Silence counts as a pause, not an exit: a leader that only we cannot reach continues in the same term.
    const silent = this.#remote.flatMap(({ spec, isSilent }) => (isSilent ? [spec.name] : []));
    const now = new Set([
      ...silent,
      ...this.#processes().flatMap((process) => (isPaused(process) ? [process.spec.name] : [])),
    ]);
    const before = this.#paused;
    this.#paused = now;
    const atMs = Date.now();
    for (const process of [...now, ...before].filter((name) => now.has(name) !== before.has(name))) {
      const isPaused = now.has(process);
      this.#members.get(process)?.setPaused?.(isPaused);
      if (silent.includes(process)) this.#etcd(process)?.forgetRole();
      const isNoticedLate = !this.#processes().some(({ spec, paused }) => spec.name === process && paused);
      this.#events.step({ type: isPaused ? 'paused' : 'resumed', process, atMs, isNoticedLate });
      if (isPaused) this.#asleep(process, isNoticedLate);
    }
  }

  #asleep(name: string, isNoticedLate = false): void {
    this.#events.forget(name, Date.now(), isNoticedLate);
    this.#lastSamples.delete(name);
    for (const listener of this.#roleListeners) listener.onAsleep(name);
  }

  #sampled(sample: RoleSample): void {
    if (this.#paused.has(sample.process)) return;
    this.#lastSamples.set(sample.process, sample);
    for (const listener of this.#roleListeners) listener.onSample(sample);
  }

  #addDeclared(name: string, membership: Membership): DeclaredMember {
    const member: DeclaredMember = new DeclaredMember(name, membership, {
      onFacts: () => this.changed(),
      onSample: (sample) => {
        this.#events.addSample(sample, Date.now());
        this.#sampled(sample);
        for (const other of sample.leads ? this.#members.values() : [])
          if (other instanceof DeclaredMember && other.membership.cluster === membership.cluster)
            other.yieldTo(member.facts);
      },
      onSilent: () => this.#events.forget(name, Date.now(), true),
    });
    this.#members.set(name, member);
    return member;
  }

  /** Gets ready for a new instance of an etcd. */
  #expectEtcd(spec: EtcdSpec): ObservedMember {
    const etcd = this.#etcd(spec.name) ?? this.#addEtcd(spec);
    this.#events.step({ type: 'started', process: spec.name });
    etcd.reportMessages(this.#wantsMessages());
    etcd.pushEvery(this.#pushMs(), this.#raftLogWatchers.size > 0);
    return etcd;
  }

  #etcd(name: string): ObservedMember | undefined {
    const member = this.#members.get(name);
    return member instanceof ObservedMember ? member : undefined;
  }

  /** Returns the members that have more to measure than their role. */
  #etcds(): readonly ObservedMember[] {
    return [...this.#members.values()].filter((member) => member instanceof ObservedMember);
  }

  #runningEtcds(): readonly ObservedMember[] {
    return this.#etcds().filter(({ running }) => running);
  }

  #addEtcd(spec: EtcdSpec): ObservedMember {
    const member = new ObservedMember(spec, {
      onSample: (sample) => this.#sampled(sample),
      onInput: (input) => this.#events.step(input),
      onFacts: () => this.changed(),
      onMessages: (messages) => {
        this.#messages = withMessages(
          this.#messages,
          messages,
          Date.now() - performance.timeOrigin - performance.now(),
        );
        this.changed();
        for (const listener of this.#messageListeners) listener(messages);
      },
    });
    this.#members.set(spec.name, member);
    return member;
  }

  #isWatched(): boolean {
    return this.#listeners.size > 0 || this.#roleListeners.size > 0 || this.#lease !== null;
  }

  #wantsMessages(): boolean {
    return this.#listeners.size > 0 || this.#messageListeners.size > 0;
  }

  #pushMs(): number {
    return this.#isWatched() ? watchedPushMs : idlePushMs;
  }

  /** Starts the measurements that are needed now, and stops the other measurements. */
  #pace(): void {
    for (const member of this.#etcds()) {
      member.pushEvery(this.#pushMs(), this.#raftLogWatchers.size > 0);
      member.reportMessages(this.#wantsMessages());
    }
    // No event reports an external SIGCONT, so a paused process is polled until it resumes.
    const isNeeded = !this.#closed && (this.#isWatched() || this.#events.isFollowed || this.#usage.hasPausedProcess);
    if (isNeeded && this.#timer === null) {
      this.#ticks = 0;
      this.#timer = setInterval(() => this.#tick(), tickMs).unref();
    }
    if (!isNeeded && this.#timer !== null) {
      clearInterval(this.#timer);
      this.#timer = null;
    }
  }

  #tick(): void {
    const tick = this.#ticks++;
    const isWatched = this.#isWatched();
    const running = this.#runningEtcds();
    const asked = isWatched ? running : running.filter((member) => !member.reportsItself);
    if (asked.length > 0) void this.#ask(asked, isWatched, tick);
    if (this.#roleListeners.size > 0) for (const member of running) void member.requestStatusIfConnected();
    if (!isWatched) {
      if (this.#usage.hasResumedProcess()) this.#measure();
      return;
    }
    if (tick % usageEvery === 0) {
      if (this.#options.watchesPorts === true && this.#listeners.size > 0) this.ports.scanIfDue();
      if (this.#members.size > 0 || tick % usageWithoutMembersEvery === 0 || this.#isUsageUnsettled()) this.#measure();
      this.#sampleLag();
    }
  }

  /** Whether a running process has no CPU figure yet, or may have been resumed. */
  #isUsageUnsettled(): boolean {
    const isNew = ({ spec, state, pid }: ObservedProcess) =>
      state.type === 'running' && this.#usage.of(spec.name, pid)?.cpu == null;
    return this.#usage.hasPausedProcess || this.#processes().some(isNew);
  }

  async #ask(members: readonly ObservedMember[], isWatched: boolean, tick: number): Promise<void> {
    const probe = await this.#openProbe();
    for (const member of members) {
      if (member.due) void member.poll(probe);
      if (isWatched && tick % healthEvery === 0) void member.checkHealth(probe);
      if (isWatched && tick % metricsEvery === 0) void member.readMetrics(probe);
    }
  }

  #openProbe(): Promise<Probe> {
    // A reload may have changed the etcds' certificates.
    for (const { spec } of this.#processes()) this.#etcd(spec.name)?.reachedAt(spec.endpoint);
    this.#probe ??= this.#options.openProbe();
    return this.#probe;
  }

  #runningProcesses(): readonly RunningProcess[] {
    return this.#processes().flatMap((process) => {
      const { pid, ready } = process.status(new Date());
      const published = containerAddresses(process.containers?.running ?? [], process.spec);
      return pid === null || process.spec.inProcess !== undefined ? [] : { spec: process.spec, pid, ready, published };
    });
  }

  #measure(): void {
    const suspended = this.#events.faults.flatMap(({ isSuspending, targets }) => (isSuspending ? targets : []));
    const running = ({ spec: { name, endpoint, port }, pid, state, paused }: ObservedProcess) => ({
      name,
      member: this.#members.has(name)
        ? { port: endpoint === null ? port : Number(URL.canParse(endpoint.url) && new URL(endpoint.url).port) || null }
        : undefined,
      pid: state.type === 'idle' ? 0 : pid,
      isSuspendedByRun: paused || suspended.includes(name),
    });
    if (!this.#usage.measure(this.#processes().map(running))) return;
    this.changed();
    this.#pace();
  }

  #sampleLag(): void {
    const members = this.#runningEtcds();
    const records = members.map(({ record }) => record);
    const nowMs = Date.now();
    for (const member of members) {
      const { record } = member;
      const { clusterId } = record.facts;
      const cluster = records.filter(({ facts }) => facts.clusterId === clusterId);
      if (clusterId !== null) member.record = withLag(record, highestAround(record, cluster, nowMs));
    }
    this.changed();
  }
}
