/**
 * Connects Raft to the disk, the network and the state.
 *
 * There is one pass in each turn of the event loop, so that everything that arrived in a turn becomes one batch: one MsgProp, one append to
 * the WAL with one fdatasync, one write to each peer. A pass sends first, then saves, then applies. So a leader's own sync overlaps with
 * those of its followers (Raft thesis §10.2.1), and they are told of a commit before its client is.
 *
 * Without the shortcut `runsDuringSyncs`, there is no flush and no tick until the save is durable.
 */

import { type Entry, type HardState, type Message, messageType, type Snapshot } from '../../../etcd/proto/raftpb.ts';
import type { Shortcuts } from '../../../etcd/recovery.ts';
import { flawOf } from '../../raft/malformed.ts';
import { isFollowerTraffic, type Save } from '../../raft/outbox.ts';
import { Raft } from '../../raft/raft.ts';
import type { ConfirmedRead, RaftSettings, Stored } from '../../raft/state.ts';
import type { Wal } from '../../storage/wal/wal.ts';
import { QueuedProposals } from './queued-proposals.ts';

/** etcd's limit for the committed entries that wait to be applied. */
const unappliedMax = { usual: 5_000, urgent: 10_000 };

/** etcd's limit for the MsgProps of a peer that wait for a leader. */
const parkedMax = 4_096;

/** What the driver reports and asks for. Callbacks run during a pass. They may call the driver, which then runs again. */
export interface DriverPorts {
  readonly wal: Pick<Wal, 'save' | 'isCongested'>;
  /** Runs the callback once, after the I/O of this turn of the event loop. */
  schedule(callback: () => void): void;
  /** Runs the callback once, as soon as the current code has returned. */
  soon(callback: () => void): void;
  /** Sends messages to other members. Never blocks, and may drop messages. */
  send(messages: readonly Message[]): void;
  /** Returns whether messages get through to another member. */
  reaches(id: bigint): boolean;
  /** See ReplicatedState. */
  mayApply(): boolean;
  /** See ReplicatedState. */
  apply(entries: readonly Entry[]): number;
  /** See ReplicatedState. */
  install(snapshot: Snapshot, hardState: HardState | null): Promise<void>;
  readConfirmed(read: ConfirmedRead): void;
  leaderChanged(change: LeaderChange): void;
  /** Called when the leader, the term or the role has changed. */
  raftChanged?(): void;
  /** Called when the disk failed. Nothing is acknowledged after that. */
  diskFailed(error: Error): void;
}

/** The election, change or loss of a leader. An id of 0n means none. */
export interface LeaderChange {
  readonly term: number;
  readonly previous: bigint;
  readonly leader: bigint;
}

export interface DriverSettings extends RaftSettings {
  readonly shortcuts: Pick<Shortcuts, 'keepsProposals' | 'dropsLateProposals' | 'runsDuringSyncs'>;
}

/** What waits for a sync that blocks the driver. */
interface BlockingSync {
  readonly messages: readonly Message[];
  /** Raft gets one tick for all of them. */
  missedTicks: number;
}

export class RaftDriver {
  /** A change must be followed by `wake`, as in `update`. */
  readonly raft: Raft;
  /** The leader and the term as of the last pass, and so as the rest of the member has been told. */
  leaderId = 0n;
  raftTerm: number;
  #role: Raft['role'] = 'follower';
  readonly #ports: DriverPorts;
  readonly #proposals: QueuedProposals;
  readonly #shortcuts: DriverSettings['shortcuts'];
  readonly #localId: bigint;
  /** Other members' MsgProps that wait until a leader is known. */
  readonly #parked: Message[] = [];
  #blockingSync: BlockingSync | null = null;
  /** Whether committed entries wait for the database, or for an entry that takes long. */
  #isApplyHeld = false;
  #isScheduled = false;
  #isInPass = false;
  #stopped = false;

  constructor(settings: DriverSettings, stored: Stored, ports: DriverPorts) {
    this.raft = new Raft(settings, stored);
    this.raftTerm = this.raft.term;
    this.#ports = ports;
    this.#localId = settings.id;
    this.#shortcuts = settings.shortcuts;
    this.#proposals = new QueuedProposals(settings.maxSizePerMsg);
  }

  /** Queues an entry's data for the next pass. It stays queued while no leader can take it. */
  propose(data: Uint8Array): void {
    this.#proposals.add(data);
    this.wake();
  }

  /** Returns whether proposals must be refused now, because this member is transferring its leadership. */
  refusesProposals(): boolean {
    return !this.#shortcuts.keepsProposals && (this.raft.leadership?.successor ?? 0n) !== 0n;
  }

  /** Appends an entry if this member leads at this moment, and returns whether it has. The entry is never forwarded to another leader. */
  proposeAsLeader(data: Uint8Array): boolean {
    this.wake();
    return !this.#stopped && this.raft.role === 'leader' && this.raft.propose([data]);
  }

  /** Removes those proposals that were never handed to Raft, and returns them. */
  dropQueued(proposals: ReadonlySet<Uint8Array>): ReadonlySet<Uint8Array> {
    return this.#proposals.drop(proposals);
  }

  /** Withdraws a proposal that no client waits for any more. If Raft has not received it yet, it never will. */
  withdraw(data: Uint8Array): void {
    if (this.#proposals.withdraw(data)) this.wake();
  }

  /** Returns whether this member is so far behind, with its disk or with applying, that clients should come back later. */
  isOverloaded(request: keyof typeof unappliedMax = 'usual'): boolean {
    const { committed, applied } = this.raft.log;
    return this.#ports.wal.isCongested() || (this.#isApplyHeld && committed - applied > unappliedMax[request]);
  }

  /** Handles a message from another member. */
  step(message: Message): void {
    if (this.#stopped) return;
    // A leader sends its entries again, and more of them at a time than may wait for the disk. Proposals may get lost on any way.
    const addsEntries = message.type === messageType.app || message.type === messageType.prop;
    if (addsEntries && message.entries.length > 0 && this.#ports.wal.isCongested()) return;
    // A snapshot of this member's own may be on its way to the disk. It counts only if the WAL says that its index is committed.
    if (message.type === messageType.snap) this.saveCommit();
    if (message.type === messageType.prop && !this.#shortcuts.dropsLateProposals && this.raft.role !== 'leader')
      this.#park(message);
    else this.raft.receive(message);
    this.wake();
  }

  #park(message: Message): void {
    if (this.#parked.length < parkedMax && flawOf(message, this.#localId) === null) this.#parked.push(message);
  }

  /** The ticks that the current sync has held up. */
  get missedTicks(): number {
    return this.#blockingSync?.missedTicks ?? 0;
  }

  /** Advances Raft's time by one heartbeat interval. */
  tick(): void {
    if (this.#blockingSync !== null) {
      this.#blockingSync.missedTicks++;
      return;
    }
    this.saveCommit();
    this.update((raft) => raft.tick());
  }

  /** Runs a function against Raft, then carries out what follows from it. */
  update(change: (raft: Raft) => void): void {
    if (this.#stopped) return;
    change(this.raft);
    this.wake();
  }

  /** Continues to apply entries. Called when the database has caught up, at least a little, or when an entry that took long is done. */
  resumeApplying(): void {
    if (this.#isInPass) this.wake();
    else if (this.#isApplyHeld) this.#apply();
  }

  /** Writes the commit index of the last pass, without a sync. It precedes everything that the WAL is given after this call. */
  saveCommit(): void {
    const hardState = this.#stopped ? null : this.raft.takeCommit();
    if (hardState !== null) this.#ports.wal.save(hardState, [], false, (error) => error !== null && this.#fail(error));
  }

  /** Writes the commit index and stops. After this nothing is saved, sent or applied. */
  stop(): void {
    this.saveCommit();
    this.#stopped = true;
  }

  /** Asks for a pass at the end of this turn. */
  wake(): void {
    if (this.#isScheduled || this.#stopped) return;
    this.#isScheduled = true;
    this.#ports.schedule(this.#scheduledPass);
  }

  readonly #scheduledPass = (): void => {
    this.#isScheduled = false;
    this.runNow();
  };

  /** Runs a pass without waiting for the end of the turn. */
  readonly runNow = (): void => {
    if (this.#stopped) return;
    this.#isInPass = true;
    if (this.#parked.length > 0 && this.raft.leader !== 0n)
      for (const { entries } of this.#parked.splice(0)) this.raft.proposeEntries(entries);
    this.#proposals.tidy();
    if (!this.#proposals.isEmpty && this.#reachesLeader()) this.#proposals.handTo(this.raft);
    if (this.#blockingSync === null) this.#flush();
    this.#apply();
  };

  /** A proposal to a leader that has just died would be lost, and its client would wait until it times out. So it waits here for the next. */
  #reachesLeader(): boolean {
    const { role, leader } = this.raft;
    if (!this.#shortcuts.keepsProposals) return leader !== 0n;
    return leader === this.leaderId && (role === 'leader' || (leader !== 0n && this.#ports.reaches(leader)));
  }

  #flush(): void {
    const { messages, save, reads } = this.raft.flush();
    this.#reportChanges();
    const blocks = !this.#shortcuts.runsDuringSyncs && save !== null && save.snapshot === null;
    // A follower of etcd syncs before it sends. The promises among these messages have waited for their own sync.
    if (blocks) this.#blockingSync = { messages: messages.filter(isFollowerTraffic), missedTicks: 0 };
    if (messages.length > 0)
      this.#ports.send(blocks ? messages.filter((message) => !isFollowerTraffic(message)) : messages);
    if (save !== null) this.#save(save);
    for (const read of reads) this.#ports.readConfirmed(read);
  }

  #reportChanges(): void {
    const { leader, term, role } = this.raft;
    const previous = this.leaderId;
    if (leader === previous && term === this.raftTerm && role === this.#role) return;
    this.leaderId = leader;
    this.raftTerm = term;
    this.#role = role;
    if (leader !== previous) this.#ports.leaderChanged({ term, previous, leader });
    this.#ports.raftChanged?.();
    if (!this.#proposals.isEmpty) this.wake();
  }

  #save({ hardState, entries, snapshot }: Save): void {
    if (snapshot === null) this.#ports.wal.save(hardState, entries, true, this.#saved);
    else this.#ports.install(snapshot, hardState).then(() => this.#saved(null), this.#fail);
  }

  readonly #saved = (error: Error | null): void => {
    if (error !== null) this.#fail(error);
    if (this.#stopped) return;
    this.raft.saved();
    if (this.#blockingSync !== null) this.#unblock(this.#blockingSync);
    // Nothing that could join the batch will arrive in this turn, and clients are waiting.
    this.#ports.soon(this.runNow);
  };

  #unblock({ messages, missedTicks }: BlockingSync): void {
    this.#blockingSync = null;
    if (messages.length > 0) this.#ports.send(messages);
    if (missedTicks > 0) this.raft.tick();
  }

  readonly #fail = (error: unknown): void => {
    if (this.#stopped) return;
    this.#stopped = true;
    this.#ports.diskFailed(error instanceof Error ? error : new Error(String(error)));
  };

  /** Applies committed entries, as far as the state takes them. */
  #apply(): void {
    const { raft } = this;
    this.#isInPass = true;
    while (raft.canApply && !this.#stopped && this.#ports.mayApply()) {
      const entries = raft.toApply();
      const last = entries[this.#ports.apply(entries) - 1];
      if (last === undefined) break;
      raft.applied(last.index);
    }
    this.#isApplyHeld = raft.canApply;
    this.#isInPass = false;
  }
}
