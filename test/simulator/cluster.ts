/**
 * A simulated cluster: the machines that run members, the network between them, and the checks after every step. Machines beyond the
 * founders are spares, which join when a member is added.
 */

import { seededRandom } from '../../src/base/algorithms/prng.ts';
import type { Random } from '../../src/base/ports.ts';
import { putRequest } from '../../src/etcd/proto/etcdserverpb-kv-tables.ts';
import { alarmAction, alarmRequest } from '../../src/etcd/proto/etcdserverpb-maintenance.ts';
import { internalField } from '../../src/etcd/proto/raft-internal.ts';
import type { Message } from '../../src/etcd/proto/raftpb.ts';
import { type Recovery, shortcutsOf } from '../../src/etcd/recovery.ts';
import type { MemberRecord } from '../../src/server/cluster/member.ts';
import type { EtcdConfig } from '../../src/server/config/config.ts';
import type { LocalMember } from '../../src/server/member/member.ts';
import { encodePutRequest } from '../support/member/kv-requests.ts';
import { Checks } from './checks/checks.ts';
import { describeMessage, type TraceEvent } from './diagram.ts';
import type { Scenario, Target } from './scenario.ts';
import { Violation } from './violation.ts';
import { configOf, configsOf } from './world/config.ts';
import { LateAnswers } from './world/late-answers.ts';
import { Machine } from './world/machine.ts';
import { Network } from './world/network.ts';
import { peersOf, withHostName } from './world/peers.ts';
import { silentLogger } from './world/silent-logger.ts';
import { World } from './world/world.ts';

/** The number of machines that may join later. */
const sparesMax = 2;
/** How long it takes until a process that ended by itself is started again. */
const restartMs = 300;
/** The time until a peer learns that a process has ended, or can be reached. */
const noticeMs = 2;

export class Cluster {
  readonly world = new World();
  readonly network: Network;
  readonly checks: Checks;
  readonly machines: readonly Machine[];
  /** A hash of all messages and their times. Two runs with the same digest are identical. */
  digest = 0x811c9dc5;
  /** How often all faults have been ended. */
  healings = 0;
  /** Receives the events of the run, if it is set. */
  trace: ((event: TraceEvent) => void) | null = null;
  /** What happens to a machine at its next start, and when the next snapshot reaches it. */
  readonly onStart = new Map<Machine, () => void>();
  readonly onSnapshot = new Map<Machine, () => void>();
  /** What happens to a machine when it has opened its data directory the next time. */
  readonly onOpened = new Map<Machine, () => void>();
  /** Called when a burst of requests has begun, and when a member begins to stop or gets a snapshot. More clients join in then. */
  readonly onBurst = new Set<() => void>();
  readonly onUpheaval = new Set<(machine: Machine) => void>();
  /** Called for each message after it was sent. */
  readonly sent = new Set<(machine: Machine, message: Message) => void>();
  readonly #scenario: Scenario;
  readonly #random: Random;
  readonly #byId = new Map<bigint, Machine>();
  readonly #lateAnswers = new LateAnswers((message) =>
    this.world.soon(() => this.#machineOf(message.to)?.runMember((member) => member.step(message))),
  );
  /**
   * Machines whose processes may end by themselves, because their disk was made to fail, or because they join with information from a
   * member that lags behind.
   */
  readonly #excused = new Set<Machine>();
  /** The role of each machine that was last reported, for the trace. */
  readonly #parts = new Map<Machine, string>();

  private constructor(scenario: Scenario) {
    const machines = scenario.members + sparesMax;
    this.#scenario = scenario;
    this.#random = seededRandom(scenario.seed + 1);
    this.network = new Network(this.world, seededRandom(scenario.seed + 2), machines);
    this.network.quality = scenario.links;
    this.checks = new Checks(scenario, {
      world: this.world,
      network: this.network,
      machineOf: (id) => this.#machineOf(id),
      observed: (machine, { role, term }) => {
        if (this.trace !== null) this.#tellPart(machine, `${role} t${term}`);
      },
      broken: ({ check, message }) => this.tell(null, () => `${check}: ${message.split('\n')[0]}`),
    });
    this.machines = Array.from({ length: machines }, (_, number) => this.#machine(number));
  }

  /** Starts the founders. */
  static async found(scenario: Scenario): Promise<Cluster> {
    const cluster = new Cluster(scenario);
    const founders = cluster.founders();
    const urls = new Map(founders.map(({ name, url }) => [name, url]));
    const configs = (await configsOf(urls, scenario.flags)).map((config) => cluster.#withRecovery(config));
    for (const [at, machine] of founders.entries()) machine.config = configs[at] ?? null;
    for (const machine of founders) machine.start();
    return cluster;
  }

  get recovery(): Recovery {
    return this.#scenario.recovery;
  }

  #withRecovery(config: EtcdConfig): EtcdConfig {
    return { ...config, shortcuts: shortcutsOf(this.recovery) };
  }

  #machine(number: number): Machine {
    const name = `m${number + 1}`;
    const machine: Machine = new Machine({
      number,
      name,
      url: `http://127.0.0.1:${7001 + number}`,
      world: this.world,
      random: this.#random,
      logger: silentLogger,
      raftLimits: this.#scenario.raftLimits,
      longRestOneIn: this.#scenario.longRestOneIn,
      keysAtOnce: this.#scenario.keysAtOnce,
      segmentBytes: this.#scenario.segmentBytes,
      databaseBytesMax: this.#scenario.databaseBytesMax,
      signsTokens: this.#scenario.logins === 'jwt',
      hasQuickSyncs: this.#scenario.hasQuickSyncs,
      hardware: {
        lateOperations: this.#scenario.hasLateOperations ? seededRandom(this.#scenario.seed + 20 + number) : null,
        slowProcessor: this.#scenario.hasSlowProcessors ? seededRandom(this.#scenario.seed + 30 + number) : null,
      },
      watcher: this.checks,
      opened: (_, { memberId, hardState }) => {
        this.#byId.set(memberId, machine);
        this.#excused.delete(machine);
        this.tell(machine, () => `starts, life ${machine.lives}, term ${hardState.term}`);
        this.onOpened.get(machine)?.();
        this.onOpened.delete(machine);
      },
      failed: (_, problem) => this.#failed(machine, problem),
      stopping: () => {
        this.tell(machine, () => 'stops');
        for (const join of this.onUpheaval) join(machine);
      },
      stopped: () => {
        this.tell(machine, () => 'has stopped');
        this.#gone(machine);
      },
      peersOf: () =>
        peersOf(machine, {
          world: this.world,
          network: this.network,
          machines: this.machines,
          machineOf: (id) => this.#machineOf(id),
          received: (message) => this.checks.received(message),
          receiving: (receiver) => {
            this.onSnapshot.get(receiver)?.();
            this.onSnapshot.delete(receiver);
            for (const join of this.onUpheaval) join(receiver);
          },
          sending: (message) => {
            this.#addToDigest(message);
            if (this.trace !== null)
              this.tell(machine, () => `→ ${this.#byId.get(message.to)?.name} ${describeMessage(message)}`, true);
            this.checks.sending(machine, message);
            // On a slow processor, even a message that is ignored takes time.
            if (!this.#scenario.hasSlowProcessors) this.#lateAnswers.sending(message);
            for (const told of this.sent) told(machine, message);
          },
        }),
    });
    machine.speed = this.#scenario.disks;
    return machine;
  }

  /** Returns the machine on which a member runs, or ran last. A member that was replaced has none. */
  #machineOf(id: bigint): Machine | null {
    const machine = this.#byId.get(id);
    return machine?.memberId === id ? machine : null;
  }

  #addToDigest({ type, term, index }: Message): void {
    let hash = Math.imul(this.digest ^ (this.world.nowMs * 1_000), 0x01000193);
    hash = Math.imul(hash ^ type, 0x01000193);
    hash = Math.imul(hash ^ term, 0x01000193);
    this.digest = Math.imul(hash ^ index, 0x01000193);
  }

  /** Runs until a given time, or until `isOver` returns true. Ends immediately at a violation. */
  async run(untilMs: number, isOver: () => boolean = () => false): Promise<void> {
    const isEnough = (): boolean => this.checks.violation !== null || isOver();
    try {
      await this.world.runUntil(untilMs, isEnough, () => this.checks.observe());
    } catch (error) {
      this.checks.crashed(error);
    }
  }

  /** Runs for this time. A negative one counts as 0. */
  pass(forMs: number): Promise<void> {
    return this.run(this.world.nowMs + Math.max(0, forMs));
  }

  #tellPart(machine: Machine, part: string): void {
    if (this.#parts.get(machine) === part) return;
    this.#parts.set(machine, part);
    this.tell(machine, () => part);
  }

  /** Checks what a member told a client, after everything that led to it is known. If the process has ended, the client gets no answer. */
  compare(member: LocalMember, answer: () => void): void {
    if (this.machines.some((machine) => machine.member === member)) this.checks.compare(answer);
  }

  tell(machine: Machine | null, text: () => string, isMessage = false): void {
    this.trace?.({ atMs: this.world.nowMs, machine: machine?.number ?? null, text: text(), isMessage });
  }

  #failed(machine: Machine, problem: string): void {
    this.tell(machine, () => `ends: ${problem.split('\n')[0]}`);
    // The failure of a disk may end its process only in the next life.
    if (!this.#excused.has(machine) && !problem.includes('injected failure')) {
      this.checks.verify(() => {
        throw new Violation('crash', `${machine.name} ends by itself: ${problem}`);
      });
      return;
    }
    this.#gone(machine);
    this.world.after(restartMs, () => this.#startAgain(machine));
  }

  /** Makes the machine's disk fail at the next change, which ends the process. This does not count as a fault of the process. */
  failDisk(machine: Machine, code: string): void {
    this.#excused.add(machine);
    machine.failDisk(code);
  }

  /** Ends the machine's process for good: it has lost its data, and must refuse to run. */
  replaceDisk(machine: Machine): void {
    this.kill(machine, true);
    machine.disk.erase();
    this.#excused.add(machine);
  }

  start(machine: Machine): void {
    if (machine.isRunning) return;
    machine.start();
    this.onStart.get(machine)?.();
    this.onStart.delete(machine);
    for (const other of this.machines) {
      if (other === machine) continue;
      this.world.after(noticeMs, () => other.runMember((member) => member.peerConnected()));
    }
  }

  /**
   * Starts a machine again. A member that has yet to join does so with the current members, because the one that added it may have been
   * gone before it learned of that.
   */
  #startAgain(machine: Machine): void {
    if (machine.isRunning) return;
    const members = this.leader()?.member?.members() ?? [];
    const isNew = machine.number >= this.#scenario.members && machine.memberId === 0n;
    if (!isNew) this.start(machine);
    else if (members.length > 0) void this.join(machine, members);
  }

  kill(machine: Machine, power: boolean): void {
    const { isRunning } = machine;
    if (power) machine.losePower();
    else machine.kill();
    this.tell(machine, () => (power ? 'loses power' : 'is killed'));
    // Nobody is told that a machine has lost power.
    if (isRunning && !power) this.#gone(machine);
  }

  #gone({ memberId, number }: Machine): void {
    for (const other of this.machines) {
      if (other.number === number || this.network.connectedSince(number, other.number) === null) continue;
      const delayMs = noticeMs + this.network.extraMs(number, other.number);
      this.world.after(delayMs, () => other.runMember((member) => member.peerProcessGone(memberId)));
    }
  }

  /** Ends all faults. Machines that are down are started again. */
  heal(): void {
    this.healings++;
    this.network.heal();
    this.onSnapshot.clear();
    this.sent.clear();
    this.onStart.clear();
    this.cancelDowngrade();
    for (const machine of this.machines) {
      machine.speed = { syncMinMs: 0.1, syncMaxMs: 1 };
      machine.slowDisks.clear();
      machine.slowIo.lift();
      machine.calmDown();
      machine.resume();
      if (this.memberMachines().includes(machine)) this.#startAgain(machine);
    }
  }

  cancelDowngrade(): void {
    this.leader()?.runMember((member) => {
      if (member.downgrade().enabled) void member.cancelDowngrade();
    });
  }

  /** Disarms all alarms for lack of space that any member knows. */
  disarm(): void {
    for (const machine of this.checks.model.hasSpaceAlarm ? this.running() : []) {
      machine.runMember((member) => {
        for (const { memberId, alarm } of member.alarms()) {
          const request = alarmRequest.encode({ action: alarmAction.deactivate, memberId, alarm });
          member.propose(internalField.alarm, request, () => undefined);
        }
      });
    }
  }

  /** Writes as root at the member of a machine, if it is running. `done` is called while the entry is applied, if that succeeds. */
  put(machine: Machine, key: string | Uint8Array, value: string, done: () => void = () => undefined): void {
    const request = encodePutRequest(putRequest.create({ key: Buffer.from(key), value: Buffer.from(value) }));
    machine.runMember((member) => {
      const root = member.auth.isEnabled ? { username: 'root', authRevision: member.auth.revision } : undefined;
      member.propose(internalField.put, request, (outcome) => outcome.ok && done(), undefined, root);
    });
  }

  /** Asks a leader to hand over. If it says that it has, the other one must have led. */
  moveLeader(from: Machine, { memberId, name }: Machine): void {
    from.runMember((member) => {
      const { term, role } = member.raftView();
      void member.moveLeader(memberId).then((moved) => {
        if (!moved.ok || role !== 'leader' || memberId === from.memberId) return;
        // The other one may have won its election in the current event.
        if (!this.checks.raft.hasLed(memberId, term)) this.checks.observe();
        this.checks.verify(() => {
          if (!this.checks.raft.hasLed(memberId, term))
            throw new Violation(
              'leadership',
              `${from.name} says that ${name} leads, which it never did since term ${term}`,
            );
        });
      });
    });
  }

  /** Lets a spare machine join, if there is one left. */
  async addMember(isLearner: boolean): Promise<void> {
    const spare = this.spare();
    const leader = this.leader()?.member ?? null;
    if (spare === null || leader === null) return;
    const added = await leader.addMember([spare.url], isLearner);
    this.tell(spare, () => (added.ok ? 'is added' : `is not added: ${added.error.message}`));
    if (!added.ok) return;
    await this.join(spare, added.value.members);
  }

  /** Starts a member that was added. It gets everything from the others. */
  async join(machine: Machine, members: readonly MemberRecord[]): Promise<void> {
    const urls = members.flatMap(({ peerUrls }) =>
      this.machines.filter(({ url }) => peerUrls.includes(url)).map(({ name, url }) => [name, url] as const),
    );
    // The member may have been removed again before it could start.
    if (!urls.some(([name]) => name === machine.name)) return;
    const flags = [...this.#scenario.flags, '--initial-cluster-state=existing'];
    const named = urls.map(([name, url]) => [name, name === machine.name ? url : withHostName(url)] as const);
    machine.config = this.#withRecovery(
      await configOf(machine.name, new Map(this.#scenario.hasHostNames ? named : urls), flags),
    );
    this.#excused.add(machine);
    this.start(machine);
  }

  founders(): readonly Machine[] {
    return this.machines.slice(0, this.#scenario.members);
  }

  /** Returns a machine that has never run, or null if there is none left. */
  spare(): Machine | null {
    return this.machines.find(({ config }) => config === null) ?? null;
  }

  /** Returns the members according to the leader. */
  members(): readonly MemberRecord[] {
    return this.leader()?.member?.membership.members() ?? [];
  }

  /** Returns the running machines whose votes the leader counts. */
  voters(): readonly Machine[] {
    const voters = this.leader()?.member?.raftView().voters ?? [];
    return this.running().filter(({ memberId }) => voters.includes(memberId));
  }

  /** Returns the machines whose members belong to the cluster according to the leader. */
  memberMachines(): Machine[] {
    const members = this.members();
    if (members.length === 0) return this.machines.filter(({ config }) => config !== null);
    return this.machines.filter(({ url }) => members.some(({ peerUrls }) => peerUrls.includes(url)));
  }

  leader(): Machine | null {
    let newest: Machine | null = null;
    let newestTerm = 0;
    for (const machine of this.machines) {
      const view = machine.member?.raftView();
      if (view?.role !== 'leader' || view.term <= newestTerm) continue;
      newest = machine;
      newestTerm = view.term;
    }
    return newest;
  }

  /** Returns the machines whose members take part now. */
  running(): Machine[] {
    return this.machines.filter(({ member }) => member !== null);
  }

  target(target: Target): Machine | null {
    if (typeof target === 'number') return this.machines[target] ?? null;
    const leader = this.leader();
    if (target === 'leader') return leader;
    const followers = this.running().filter((machine) => machine !== leader);
    return followers.length === 0 ? null : (followers[this.#random.below(followers.length)] ?? null);
  }
}
