/**
 * All checks of a run. They are told what members do and send, look at each member after every event in which it did something, and keep
 * the first violation.
 */

import type { RpcError } from '../../../src/etcd/grpc/status.ts';
import { type Entry, type HardState, type Message, messageType } from '../../../src/etcd/proto/raftpb.ts';
import type { WalSnapshot } from '../../../src/etcd/proto/walpb.ts';
import { shortcutsOf } from '../../../src/etcd/recovery.ts';
import { releases } from '../../../src/etcd/releases.ts';
import type { RaftView } from '../../../src/server/member/consensus/raft-view.ts';
import { retryIntervalMs } from '../../../src/server/member/consensus/read-barrier.ts';
import type { LocalMember } from '../../../src/server/member/member.ts';
import type { OpenedMember } from '../../../src/server/member/opened-member.ts';
import { requestNumberOf } from '../clients/request-number.ts';
import { StateModel } from '../model/state-model.ts';
import type { Scenario } from '../scenario.ts';
import { Violation } from '../violation.ts';
import { aheadMaxMs } from '../world/busy-clock.ts';
import type { Machine, MachineWatcher } from '../world/machine.ts';
import type { Network } from '../world/network.ts';
import type { World } from '../world/world.ts';
import { CandidateChecks } from './candidate-checks.ts';
import { CatchUpChecks } from './catch-up-checks.ts';
import { type Asked, ClientChecks } from './client-checks.ts';
import { CommitChecks } from './commit-checks.ts';
import { HearingChecks } from './hearing-checks.ts';
import { LeadershipChecks } from './leadership-checks.ts';
import { LeaseChecks } from './lease-checks.ts';
import { RaftChecks } from './raft-checks.ts';
import { Reach } from './reach.ts';
import { ReadChecks } from './read-checks.ts';
import { SnapshotChecks } from './snapshot-checks.ts';
import { StateChecks } from './state-checks.ts';
import { TimeoutChecks } from './timeout-checks.ts';

/** The longest time that a removed member may continue. */
const removalMaxMs = 3_000;

/** With this share of lost messages, several in a row get lost, and an entry may need this many heartbeats until it arrives. */
const lossy = { perMille: 50, heartbeats: 16 };

export interface ChecksPorts {
  readonly world: World;
  readonly network: Network;
  /** Returns the machine whose member has this id, or null if none has opened it yet. */
  machineOf(id: bigint): Machine | null;
  /** Called for each member that has done something. */
  observed(machine: Machine, view: RaftView): void;
  /** Called for the first violation. */
  broken(violation: Violation): void;
}

export class Checks implements MachineWatcher {
  /** The first violation that was found, or null. */
  violation: Violation | null = null;
  readonly model: StateModel;
  readonly clients: ClientChecks;
  readonly states: StateChecks;
  readonly leases: LeaseChecks;
  readonly raft: RaftChecks;
  readonly #candidates = new CandidateChecks();
  readonly #catchUps: CatchUpChecks;
  readonly #commits = new CommitChecks((id, index) => this.raft.termOf(id, index));
  readonly #leadership: LeadershipChecks;
  readonly #reads: ReadChecks;
  readonly #timeouts: TimeoutChecks;
  readonly #hearing: HearingChecks;
  readonly #snapshots: SnapshotChecks;
  readonly #ports: ChecksPorts;
  /** Whether a sync of the log holds up a member's ticks and messages. */
  readonly #syncsBlock: boolean;
  /**
   * When members that know of their removal learned of it. A member that restarts may have to learn it again, because neither its database
   * nor the commit index in its log has to be durable when it applies an entry.
   */
  readonly #removedMs = new Map<Machine, number>();
  /** Machines that did something during the current event. */
  readonly #active: Machine[] = [];
  /** Comparisons that are made after the current event. */
  readonly #answers: (() => void)[] = [];

  constructor(scenario: Scenario, ports: ChecksPorts) {
    const { elections, links } = scenario;
    const { world, network, machineOf } = ports;
    const nowMs = (): number => world.nowMs;
    const reach = new Reach(network, machineOf);
    const runningSince = (id: bigint): number | null => reach.runningSince(id);
    const connectedSince = (one: bigint, other: bigint): number | null => reach.connectedSince(one, other);
    const appliedIndex = (id: bigint): number => machineOf(id)?.member?.appliedIndex() ?? 0;
    this.#ports = ports;
    this.#syncsBlock = !shortcutsOf(scenario.recovery).runsDuringSyncs;
    this.model = new StateModel(releases[scenario.release]);
    this.clients = new ClientChecks(this.model, () => this.raft.committedIndex);
    this.leases = new LeaseChecks(world, elections.timeoutMs, scenario.hasSlowProcessors ? aheadMaxMs : 0);
    this.raft = new RaftChecks({
      nowMs,
      applied: (entry) => {
        const effect = this.model.apply(entry);
        if (effect?.type === 'published') this.raft.members.publish(entry.index, effect.attributes);
        else if (effect?.type === 'leaseGranted') this.leases.begun(effect.id);
        else if (effect?.type === 'leaseRevoked') this.leases.revoked(effect.id);
        else if (effect?.type === 'leaseExpired') this.leases.expired(effect.id);
      },
      appliedIndex,
      membership: (id) => machineOf(id)?.member?.membership ?? null,
    });
    this.states = new StateChecks(this.model, this.raft.members);
    this.#reads = new ReadChecks({
      nowMs,
      committedIndex: () => this.raft.committedIndex,
      voters: (id) => this.raft.votersOf(id),
    });
    this.#leadership = new LeadershipChecks(scenario, { nowMs, runningSince, connectedSince });
    const heartbeats = links.lossPerMille < lossy.perMille ? 4 : lossy.heartbeats;
    const waitMaxMs = this.#leadership.settledMs + heartbeats * elections.heartbeatMs;
    // A read whose request a fault has lost waits for its retry, and a lossy link can lose that one too.
    const readMaxMs = waitMaxMs + (links.lossPerMille > 0 ? retryIntervalMs : 0);
    this.#timeouts = new TimeoutChecks(readMaxMs, {
      nowMs,
      reach,
      leader: () => this.#leadership.newest,
      machineOf,
      voters: (id) => this.raft.votersOf(id),
      installedMs: (id) => this.#snapshots.installedMs(id),
    });
    this.#catchUps = new CatchUpChecks(waitMaxMs, {
      nowMs,
      connectedSince,
      strainedUntil: (id) =>
        machineOf(id)?.slowIo.hangs ? Number.POSITIVE_INFINITY : (machineOf(id)?.strainedUntilMs ?? 0),
    });
    this.#hearing = new HearingChecks(elections, {
      nowMs,
      view: (id) => machineOf(id)?.member?.raftView() ?? null,
      viewBefore: (id) => this.raft.viewOf(id),
      runningSince,
    });
    this.#snapshots = new SnapshotChecks({
      nowMs,
      appliedIndex,
      reliableSince: (one, other) => reach.reliableSince(one, other),
    });
  }

  /** Runs a check. A violation ends the run, and only the first one counts. */
  verify(action: () => void): void {
    if (this.violation !== null) return;
    try {
      action();
    } catch (error) {
      this.crashed(error);
    }
  }

  /** Ends the run because of an error that nobody has handled. A check throws a Violation; any other error would end a member. */
  crashed(error: unknown): void {
    if (this.violation !== null) return;
    this.violation = error instanceof Violation ? error : new Violation('crash', stackOf(error));
    this.#ports.broken(this.violation);
  }

  /** Must be called when a member answers a linearizable read. Returns whether the client gets what it asked for. */
  released(asked: Asked, member: LocalMember, error: RpcError | null): boolean {
    const { memberId } = member;
    this.clients.settled(asked);
    this.verify(() => this.#timeouts.answered(memberId, asked.atMs));
    if (error !== null) return false;
    this.verify(() => this.clients.released(asked, member.appliedIndex()));
    return true;
  }

  /** Checks what a member told a client, after everything that led to it is known. */
  compare(answer: () => void): void {
    this.#answers.push(answer);
  }

  /** Looks at everything that happened since the last call. */
  observe(): void {
    this.verify(this.#observeAll);
  }

  readonly #observeAll = (): void => {
    for (let machine = this.#active.shift(); machine !== undefined; machine = this.#active.shift())
      this.#observe(machine);
    if (this.#answers.length === 0) return;
    for (const compare of this.#answers.splice(0)) compare();
  };

  opened({ name, lives }: Machine, opened: OpenedMember): void {
    this.verify(() => this.raft.opened(name, lives, opened));
    this.verify(() => this.states.opened(opened.state, name, this.#ports.world.nowMs));
    const { snapshot } = opened;
    if (snapshot !== null) this.verify(() => this.states.checkSnapshot(snapshot, name));
  }

  saving({ memberId }: Machine, hardState: HardState | null, entries: readonly Entry[]): void {
    this.verify(() => this.raft.saving(memberId, hardState, entries));
    if (hardState !== null) this.verify(() => this.#hearing.saving(memberId, hardState));
  }

  synced({ memberId }: Machine, hardState: HardState | null, entries: readonly Entry[]): void {
    this.raft.synced(memberId, hardState, entries);
  }

  releasing({ memberId }: Machine, index: number): void {
    this.verify(() => this.raft.releasing(memberId, index));
  }

  snapshotSaved({ member, memberId, name }: Machine, snapshot: WalSnapshot): void {
    const state = member?.appliedState;
    if (state !== undefined) this.verify(() => this.states.snapshotSaved(state, snapshot.index, name));
    this.raft.snapshotSaved(memberId, snapshot);
    this.#snapshots.saved(memberId, snapshot.index);
  }

  ran(machine: Machine): void {
    if (!this.#active.includes(machine)) this.#active.push(machine);
  }

  ending(machine: Machine): void {
    this.verify(() => this.#observe(machine));
  }

  sending(machine: Machine, message: Message): void {
    this.#leadership.sending(message);
    this.verify(() => {
      if (message.type === messageType.prop) this.#checkForwarded(machine, message);
      this.raft.sending(message);
      // A promotion in this very event may have completed the quorum, and the checks learn of it only afterwards.
      if (message.type === messageType.readIndexResp) this.compare(() => this.#reads.sending(message));
      else this.#reads.sending(message);
      this.#hearing.sending(message);
      this.#snapshots.sending(message);
    });
  }

  received(message: Message): void {
    this.#hearing.received(message);
    this.#leadership.received(message);
    this.#reads.received(message);
  }

  /** Checks what a member forwards for its own clients. What it passes on for another member may have lost its client on the way. */
  #checkForwarded({ memberId, name }: Machine, { from, entries }: Message): void {
    // A client may give up while Raft has its request, and the message waits for a sync.
    if (from !== memberId || this.#syncsBlock) return;
    for (const { data } of entries) {
      const number = data === null ? null : requestNumberOf(data);
      if (number !== null) this.clients.forwarding(number, name);
    }
  }

  #observe(machine: Machine): void {
    const { member, memberId, name } = machine;
    if (member === null) return;
    // A stalled member stops its timers, like a paused one.
    const { nowMs } = this.#ports.world;
    const isBlocked = this.#syncsBlock && (machine.slowIo.delaysLog || machine.strainedUntilMs >= nowMs);
    if (isBlocked || member.isLogStalled()) machine.steadySinceMs = nowMs;
    const view = member.raftView();
    this.#ports.observed(machine, view);
    const appliedIndex = member.appliedIndex();
    this.raft.observe(memberId, view, appliedIndex);
    this.states.observe(member, name, this.#ports.world.nowMs);
    if (member.membership.isRemoved(memberId) && !machine.isStopping) this.#checkRemoved(machine);
    else if (this.#removedMs.size > 0) this.#removedMs.delete(machine);
    const voters = this.raft.members.votersAfter(appliedIndex);
    const committedVoters = this.raft.members.votersAfter(view.committed);
    this.#candidates.observe(memberId, name, view, appliedIndex, voters, committedVoters);
    this.#commits.observe(memberId, name, view);
    this.#catchUps.observe(memberId, name, view);
    this.#leadership.observe(memberId, name, view, voters);
  }

  /** Checks that a member that knows of its removal stops. Before that, it may answer the client that asked for its removal. */
  #checkRemoved(machine: Machine): void {
    const { nowMs } = this.#ports.world;
    const sinceMs = Math.max(this.#removedMs.get(machine) ?? nowMs, machine.steadySinceMs);
    this.#removedMs.set(machine, sinceMs);
    if (nowMs - sinceMs > removalMaxMs) throw new Violation('members', `${machine.name} is removed, and goes on`);
  }
}

function stackOf(error: unknown): string {
  return error instanceof Error ? (error.stack ?? error.message) : String(error);
}
