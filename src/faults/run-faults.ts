/** Connects the faults of a run to its supervisor: which processes there are, who leads, and how faults reach the processes. */

import { randomInt } from 'node:crypto';
import { withDeadline } from '../base/async/deadline.ts';
import { pause } from '../base/async/pause.ts';
import { timerMsMax } from '../base/ports.ts';
import { err, ok } from '../base/result.ts';
import { isAlive } from '../supervisor/containers/container.ts';
import { containerAddresses } from '../supervisor/containers/container-addresses.ts';
import { withDependencies } from '../supervisor/dependency-order.ts';
import { joiningEnvOf } from '../supervisor/etcd/fault-notes.ts';
import { clusterHintOf } from '../supervisor/etcd/members.ts';
import { leadersIn, withVotes } from '../supervisor/observe/cluster-progress.ts';
import { isEtcd, type MemberFacts, type Observation, type RunEvent } from '../supervisor/observe/model.ts';
import type { Observer } from '../supervisor/observe/observer.ts';
import type { Participant } from '../supervisor/participant.ts';
import { sharedTable } from '../supervisor/process/parts.ts';
import type { SupervisedProcess } from '../supervisor/process/process.ts';
import { isWanted } from '../supervisor/process/process-status.ts';
import { isGroupPartlySuspended } from '../supervisor/process/scan.ts';
import type { Supervisor } from '../supervisor/supervisor.ts';
import { FaultController } from './control/controller.ts';
import { OutsideServers } from './control/outside-servers.ts';
import { Procedures } from './control/procedures.ts';
import { MemberChanges } from './declared/member-changes.ts';
import { memberCommands } from './declared/member-commands.ts';
import { noteRemoval } from './declared/removal-notes.ts';
import { memberDisk, tracedDisk } from './disk/disk.ts';
import type { DiskTracers } from './disk/tracers.ts';
import { AdminBackend } from './etcd/admin-backend.ts';
import { answers, memberClients } from './etcd/member-clients.ts';
import { StandIns } from './etcd/stand-ins.ts';
import type { ClusterFabric } from './links/cluster-fabric.ts';
import type { LinkEnd } from './links/direct-connections.ts';
import { linksOf } from './links/link-carriers.ts';
import type { Relay } from './links/relay.ts';
import type { LiveParticipant } from './model/live-state.ts';
import type { ContainerHandle, FaultProcesses, ProcessHandle } from './model/processes.ts';
import { type FaultTools, firstFailure, type Outcome, type SteeredLinks, success } from './model/tools.ts';
import type { FaultPlan } from './planning/plan.ts';
import { requiresTls } from './protocols/postgres/optional-tls.ts';
import type { ProxyThread } from './proxy/thread.ts';
import type { RemoteFaults } from './remote/remote-faults.ts';

/**
 * The timeout for polling roles. The supervisor usually knows the leader already, and a paused or partitioned member
 * never responds.
 */
const viewTimeoutMs = 300;
/** A transfer takes at most an election timeout. etcd responds within this time, whatever the outcome. */
const moveTimeoutMs = 10_000;
/** How long the end of a run waits for a cluster that has no quorum. */
const endTimeoutMs = 3_000;

export interface RunFaultsOptions {
  readonly supervisor: Supervisor;
  readonly inventory: () => readonly Participant[];
  /** Knows who leads, and the ids of etcds that are not bundled. */
  readonly observer: Pick<Observer, 'poll' | 'pollRoles' | 'reportsOf' | 'observation'>;
  readonly proxy: ProxyThread;
  readonly fabric: ClusterFabric;
  readonly tracers: DiskTracers;
  /** Null if the run has no relay. */
  readonly relay: Relay | null;
  /** Null unless the cluster runs elsewhere. */
  readonly remote: { readonly faults: RemoteFaults } | null;
  /** Writes a line into the log of a process, or of a member that runs elsewhere. */
  readonly note: FaultProcesses['note'];
  /** Returns the process that calls the library, or the command of `test`, with its descendants. */
  readonly testEnd: () => LinkEnd;
  /** Variables by which the commands of declared clusters find the run. */
  readonly variables: Readonly<Record<string, string>>;
  readonly onEvent: (event: RunEvent) => void;
  readonly prepareInjection: () => Outcome;
  /** What only the run can do, because the run knows its files. */
  readonly ofRun: Pick<FaultTools, 'chooseRelease' | 'newCertificates' | 'giveNewAddress'>;
}

export function newRunFaults({
  supervisor,
  inventory,
  observer,
  proxy,
  fabric,
  tracers,
  relay,
  remote,
  note,
  testEnd,
  variables,
  onEvent,
  prepareInjection,
  ofRun,
}: RunFaultsOptions): FaultController {
  const standIns = new StandIns(supervisor, observer, answers);
  const outsideServers = new OutsideServers(supervisor);
  const processes = new SupervisedFaultProcesses(supervisor, standIns, outsideServers, note);
  const factsOf = async () => factsIn(await observer.poll(viewTimeoutMs));
  const admin = new AdminBackend(processes, async () => {
    const facts = [...(await factsOf())];
    return new Map(facts.flatMap(([name, { memberId }]) => (memberId === null ? [] : [[name, memberId] as const])));
  });
  const live = async () => {
    const observation = await observer.pollRoles(viewTimeoutMs);
    return withLiveState(inventory(), processes.all(), observation);
  };
  const moveLeader = (from: string, to: string) => moveLeadership(from, to, processes, admin, factsOf);
  const leaderOf = async (names: readonly string[]) =>
    leadersIn(await observer.pollRoles(viewTimeoutMs)).find((name) => names.includes(name)) ?? null;
  const tapped = () => supervisor.processes.flatMap(({ spec }) => (spec.launcher === undefined ? [] : [spec.name]));
  const diskOf: FaultTools['diskOf'] = (name) => {
    const spec = supervisor.processes.find((process) => process.spec.name === name)?.spec;
    const tracer = tracers.of(name, spec);
    if (tracer.ok) return ok(tracedDisk(name, tracer.value, tracers.stateDir, processes));
    return spec?.data === undefined || spec.adminSocket !== null ? ok(memberDisk(name, admin, processes)) : tracer;
  };
  const reports = (names: readonly string[]) => observer.reportsOf(names, viewTimeoutMs);
  const declared = new MemberChanges({
    ...memberCommands(() => supervisor.processes.map(({ spec }) => spec), variables),
    processes,
    leaderOf,
    reports,
    noteRemoval: (member, isRemoved) => noteRemoval(tracers.stateDir, member, isRemoved),
  });
  const tools = {
    ...memberClients,
    ...ofRun,
    processes,
    links: linksOf({
      admin,
      fabric,
      proxy,
      bypass: (links) => relay?.bypass(links, [...processes.all(), testEnd()]) ?? null,
      whyUnused: (links) => relay?.whyUnused(links, tapped(), processes.all()) ?? null,
      gaps: async (rules) => relay?.gaps(rules, processes.all()) ?? [],
    }),
    ...(relay !== null && { relay }),
    members: admin,
    diskOf,
    leaderOf,
    reports,
    declared,
    steerLinks: (links: SteeredLinks | null): Promise<Outcome> => controller.steerLinks(links),
    hasOnlyLinks: (): boolean => controller.hasOnlyLinks,
    moveLeader,
    ...(remote !== null && { remote: remote.faults }),
  };
  const controller = new FaultController({
    ...tools,
    ...(remote !== null && { adopt: (plan: FaultPlan) => remote.faults.adopt(plan) }),
    prepareInjection,
    standIns,
    outsideServers,
    fileLosses: async (name, isGraceful) =>
      supervisor.processes.find(({ spec }) => spec.name === name)?.containers.lossesAtExit(isGraceful) ?? [],
    participants: relay === null ? live : async () => relay.withCalls(await live(), tapped()),
    procedures: new Procedures(tools),
    random: { below: (bound) => randomInt(bound) },
    now: () => Date.now(),
    onEvent,
  });
  return controller;
}

/** Heals all faults if any fault would outlast the run. Resolves when the processes may stop; null means at once. */
export function healBeforeEnd(faults: FaultController): Promise<void> | null {
  if (!faults.wantsMembers) return null;
  const healed = new AbortController();
  void faults.close().finally(() => healed.abort());
  return pause(endTimeoutMs, healed.signal);
}

function factsIn({ processes }: Observation): ReadonlyMap<string, MemberFacts> {
  return new Map(processes.filter(isEtcd).map(({ name, member }) => [name, member]));
}

function withLiveState(
  inventory: readonly Participant[],
  handles: readonly ProcessHandle[],
  observation: Observation,
): readonly LiveParticipant[] {
  const leaders = leadersIn(observation);
  return withVotes(inventory, observation).map((participant) => {
    const { name, etcd } = participant;
    const handle = handles.find((candidate) => candidate.name === name);
    const facts = observation.processes.find((candidate) => candidate.name === name);
    const isFollower = etcd !== undefined || facts?.member?.role === 'follower';
    return {
      ...participant,
      state: handle?.state ?? (facts?.state === 'stopped' ? 'stopped' : 'running'),
      paused: handle?.paused ?? false,
      role: leaders.includes(name) ? 'leader' : isFollower ? 'follower' : undefined,
      clusterId: facts?.member?.clusterId ?? undefined,
    };
  });
}

async function moveLeadership(
  from: string,
  to: string,
  processes: FaultProcesses,
  admin: AdminBackend,
  factsOf: () => Promise<ReadonlyMap<string, MemberFacts>>,
): Promise<Outcome> {
  const leader = processes.all().find(({ name }) => name === from);
  if (leader?.adminSocket != null) return admin.moveLeader(from, to);
  const successor = (await factsOf()).get(to)?.memberId ?? null;
  if (leader?.endpoint == null || successor === null)
    return err(`${successor === null ? to : from} does not report its member id: wait until it is ready`);
  const { moveLeader } = await import('../etcd/client/move-leader.ts');
  return moveLeader(leader.endpoint, successor, moveTimeoutMs);
}

class SupervisedFaultProcesses implements FaultProcesses {
  readonly #supervisor: Supervisor;
  /** How often each process had been started when a fault last killed or stopped the process. */
  readonly #endedAt = new WeakMap<SupervisedProcess, number>();
  readonly #standIns: StandIns;
  readonly #outsideServers: OutsideServers;
  readonly note: FaultProcesses['note'];

  constructor(
    supervisor: Supervisor,
    standIns: StandIns,
    outsideServers: OutsideServers,
    note: FaultProcesses['note'],
  ) {
    this.#supervisor = supervisor;
    this.#standIns = standIns;
    this.#outsideServers = outsideServers;
    this.note = note;
  }

  all(): readonly ProcessHandle[] {
    const { processes } = this.#supervisor;
    const needs = (name: string) =>
      withDependencies(new Map(processes.map(({ spec }) => [spec.name, spec.dependsOn])), [name]);
    const table = sharedTable();
    return processes.map((process) => ({
      name: process.spec.name,
      state: process.isDown ? 'stopped' : process.settled && process.state.type === 'running' ? 'running' : 'changing',
      ready: process.ready,
      paused: process.paused,
      isWanted: isWanted(process),
      wasEndedByFault: this.#endedAt.get(process) === process.starts,
      isSuspended: () => (process.group === null ? false : process.group.isSuspended()),
      isPartlySuspended: () => isGroupPartlySuspended(process.pid),
      signal: (signal) => process.group?.signalParts(signal),
      pids: () => (process.isDown ? [] : (process.group?.findParts(table) ?? [])),
      needs: () => needs(process.spec.name),
      ...(process.containers.owned !== null && { containers: containerHandle(process) }),
      requiresTls: () => requiresTls(process.spec.env, process.spec.command),
      starts: process.starts,
      endpoint: process.spec.endpoint,
      cluster: () => clusterHintOf(process.spec.command, process.spec.env),
      adminSocket: process.spec.adminSocket,
      generated: process.spec.generated,
    }));
  }

  async kill(name: string): Promise<void> {
    const process = this.#find(name);
    this.#noteEnd(process);
    noteParts(process);
    process?.kill();
    await process?.until(() => process.isDown);
  }

  setVariables(name: string, variables: Readonly<Record<string, string>>): () => void {
    const process = this.#find(name);
    if (process === undefined) return () => {};
    const before = process.variables;
    process.variables = { ...before, ...variables };
    return () => {
      process.variables = before;
    };
  }

  async control(command: 'start' | 'stop' | 'restart', name: string): Promise<Outcome> {
    const process = this.#find(name);
    if (command === 'stop') this.#noteEnd(process);
    if (command !== 'start') noteParts(process);
    const owned = process?.containers.owned;
    const isSuspect = this.#standIns.isSuspect(name) || this.#outsideServers.isDoubtful(name);
    const isDoubtful = command === 'restart' && process?.state.type === 'running' && isSuspect;
    const done = await (isDoubtful ? this.#restartSuspect(name) : this.#execute(command, name));
    const survivor = command === 'restart' ? owned?.all.find(isAlive) : undefined;
    return survivor === undefined
      ? done
      : err(`the engine has not stopped container ${survivor.name}: see clusterctl logs ${name}`);
  }

  /** Checks between the stop and the start that the server has exited too. */
  async #restartSuspect(name: string): Promise<Outcome> {
    const release = this.hold();
    await this.#execute('stop', name);
    const witness = this.#standIns.isSuspect(name) ? this.#standIns : this.#outsideServers;
    const confirmed = await witness.confirm(name, new AbortController().signal);
    return firstFailure([await this.#execute('restart', name).finally(release), confirmed]);
  }

  async #execute(command: 'start' | 'stop' | 'restart', name: string): Promise<Outcome> {
    const done = await this.#supervisor.execute({ command, names: [this.#supervisor.nameOfOnly(name)] });
    return done.ok ? success : done;
  }

  async startNewMember(name: string): Promise<Outcome> {
    const process = this.#find(name);
    if (process === undefined) return err(`${name} was removed from the run: clusterctl status lists the processes`);
    const dependsOn = process.spec.dependsOn.filter((other) => other !== name);
    const spec = { ...process.spec, dependsOn };
    const joining = { ...spec, env: { ...spec.env, ...joiningEnvOf(spec.generated?.dataDir ?? '') } };
    process.adopt(joining);
    const started = await this.control('start', name);
    // A reload may have brought another spec.
    if (process.spec === joining) process.adopt(spec);
    return started;
  }

  async rollingRestart(names: readonly string[], signal: AbortSignal): Promise<Outcome> {
    for (const name of names) noteParts(this.#find(name));
    const done = await withDeadline(timerMsMax, signal, () =>
      this.#supervisor.execute({ command: 'rolling-restart', names }),
    );
    return done.ok ? success : done;
  }

  pause(name: string): void {
    this.#find(name)?.pause();
  }

  resume(name: string): void {
    this.#find(name)?.resume();
  }

  hold(): () => void {
    return this.#supervisor.hold();
  }

  #noteEnd(process: SupervisedProcess | undefined): void {
    if (process !== undefined) this.#endedAt.set(process, process.starts);
  }

  #find(name: string): SupervisedProcess | undefined {
    return this.#supervisor.processes.find(({ spec }) => spec.name === name);
  }
}

function containerHandle({ spec, containers }: SupervisedProcess): ContainerHandle {
  return {
    states: () => containers.running.map(({ state }) => (state === 'paused' ? state : 'running')),
    addresses: () => containerAddresses(containers.running, spec),
    settled: async () => containers.owned?.settled() ?? success,
  };
}

/** Call this before stopping a process. Members have no children, and `kill all` must be fast. */
function noteParts(process: SupervisedProcess | undefined): void {
  if (process?.state.type === 'running' && process.spec.endpoint === null) process.group?.rememberParts();
}
