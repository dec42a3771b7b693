/**
 * The loop between the Raft core and the outside. It carries out every Ready, in the order that Raft demands.
 *
 * There is one pass per turn of the event loop (`schedule`), so that everything that arrived in a turn becomes one batch: one MsgProp, one
 * WAL append with one fdatasync, one write per peer. Storage writes are asynchronous: a leader sends MsgApp while its own disk syncs.
 * Whatever needs durability (acknowledgements, votes, and requests for votes) is stepped or sent when the WAL reports it (etcd-io/raft,
 * AsyncStorageWrites; but see `askingAfterSave`).
 *
 *   QueuedProposals → RawNode → Ready ┬→ messages to other members
 *                        ▲            ├→ LogWriter ───────────┐
 *                        │            └→ committed entries ───┤
 *                        └── responses of what is done ───────┘
 */
import {
  changedMessage,
  type Entry,
  type HardState,
  type Message,
  messageType,
  type Snapshot,
} from '../../../etcd/proto/raftpb.ts';
import type { RaftConfig } from '../../raft/config.ts';
import type { MemoryStorage } from '../../raft/log/storage.ts';
import { RawNode } from '../../raft/raw-node.ts';
import { askingAfterSave } from '../../raft/ready.ts';
import { localAppendThread, localApplyThread, type ReadState } from '../../raft/types.ts';
import { LogWriter, type WritableWal } from './log-writer.ts';
import { QueuedProposals } from './queued-proposals.ts';

/** etcd's limit for the committed entries that wait to be applied. */
const unappliedMax = { usual: 5_000, urgent: 10_000 };

/** What the driver reports and asks for. Callbacks run during a pass. They may call the driver, which then runs again. */
export interface DriverPorts {
  readonly wal: WritableWal;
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
  /**
   * Makes a snapshot from the leader durable, with its hard state, and replaces this member's database by the one that came with it.
   * Rejects if the disk fails.
   */
  install(snapshot: Snapshot, hardState: HardState | null): Promise<void>;
  readStates(states: readonly ReadState[]): void;
  leaderChanged(change: LeaderChange): void;
  /** Called when the leader, the term or the role has changed. */
  raftChanged?(): void;
  /** Called when the disk failed. Nothing may be acknowledged after that. */
  diskFailed(error: Error): void;
}

/** The election, change or loss of a leader. An id of 0n means none. */
export interface LeaderChange {
  readonly term: number;
  readonly previous: bigint;
  readonly leader: bigint;
}

export class RaftDriver {
  readonly node: RawNode;
  readonly #ports: DriverPorts;
  readonly #localId: bigint;
  #leader = 0n;
  #term = 0;
  readonly #proposals: QueuedProposals;
  readonly #log: LogWriter;
  /** Committed entries that wait for the database, or for an entry that takes long. Raft limits how many it hands out. */
  readonly #heldApplies: Message[] = [];
  #scheduled = false;
  #wokenSoon = false;
  #stopped = false;

  constructor(config: RaftConfig, storage: MemoryStorage, restored: HardState, ports: DriverPorts) {
    this.node = new RawNode({ ...config, storage, asyncStorageWrites: true });
    this.#ports = ports;
    this.#localId = config.id;
    this.#term = restored.term;
    this.#proposals = new QueuedProposals(config.maxSizePerMsg);
    this.#log = new LogWriter(restored, {
      wal: ports.wal,
      storage,
      installing: () => this.#skipHeldApplies(),
      install: (snapshot, hardState) => ports.install(snapshot, hardState),
      installed: () => this.#wake(),
      deliver: (responses) => this.#deliver(responses),
      saved: () => this.#wakeSoon(),
      failed: (error) => {
        this.#stopped = true;
        ports.diskFailed(error);
      },
    });
  }

  get leaderId(): bigint {
    return this.#leader;
  }

  get raftTerm(): number {
    return this.#term;
  }

  /** Queues an entry's data for the next pass. It stays queued while no leader can take it. */
  propose(data: Uint8Array): void {
    this.#proposals.add(data);
    this.#wake();
  }

  /**
   * Hands an entry's data to Raft if this member leads at this moment, and returns whether it does. The entry is never forwarded to another
   * leader.
   */
  proposeAsLeader(data: Uint8Array): boolean {
    if (this.#stopped || this.node.basicStatus().raftState !== 'StateLeader') return false;
    if (!this.node.proposeEntries([data]).ok) return false;
    this.#wake();
    return true;
  }

  /** Removes those proposals that were never handed to Raft, and returns them. */
  dropQueued(proposals: ReadonlySet<Uint8Array>): ReadonlySet<Uint8Array> {
    return this.#proposals.drop(proposals);
  }

  /** Withdraws a proposal that no client waits for any more. If Raft has not received it yet, it never will. */
  withdraw(data: Uint8Array): void {
    if (this.#proposals.withdraw(data)) this.#wake();
  }

  /**
   * Returns whether this member is so far behind that clients should come back later: with its disk, or with what it has to apply. A database
   * that is being defragmented applies nothing.
   */
  isOverloaded(request: keyof typeof unappliedMax = 'usual'): boolean {
    if (this.#ports.wal.isCongested()) return true;
    if (this.#heldApplies.length === 0) return false;
    const { applied, commit } = this.node.basicStatus();
    return commit - applied > unappliedMax[request];
  }

  /** Handles a message from another member. */
  step(message: Message): void {
    if (this.#stopped) return;
    // A leader sends its entries again, and more of them at a time than may wait for the disk. Proposals may get lost on any way.
    const addsEntries = message.type === messageType.app || message.type === messageType.prop;
    if (addsEntries && message.entries.length > 0 && this.#ports.wal.isCongested()) return;
    this.node.step(message);
    // Raft uses the snapshot's configuration from now on. This pass must handle the snapshot before any older entry is applied.
    if (message.type === messageType.snap) this.#pass();
    else this.#wake();
  }

  /** Advances Raft's time by one heartbeat interval. */
  tick(): void {
    if (this.#stopped) return;
    this.#log.saveCommit();
    this.node.tick();
    this.#wake();
  }

  /** Runs a function against the core, then carries out what follows from it. */
  update(change: (node: RawNode) => void): void {
    if (this.#stopped) return;
    change(this.node);
    this.#wake();
  }

  /** Carries out what is ready now. Used at the start, where replay is synchronous. */
  runNow(): void {
    this.#pass();
  }

  /** Continues to apply entries. Called when the database has caught up, at least a little, or when an entry that took long is done. */
  resumeApplying(): void {
    if (this.#heldApplies.length === 0 || this.#stopped) return;
    while (this.#heldApplies[0] !== undefined && this.#ports.mayApply()) {
      this.#applyNow(this.#heldApplies.shift() as Message);
    }
    this.#wake();
  }

  /** Stops the driver. After this no pass runs, and nothing is saved, sent or applied. */
  stop(): void {
    this.#log.stop();
    this.#stopped = true;
  }

  #wake(): void {
    if (this.#scheduled || this.#stopped) return;
    this.#scheduled = true;
    this.#ports.schedule(this.#scheduledPass);
  }

  /** Used after a disk write: nothing else that could join the batch will arrive in this turn, and clients are waiting. */
  #wakeSoon(): void {
    if (this.#wokenSoon || this.#stopped) return;
    this.#wokenSoon = true;
    this.#ports.soon(this.#soonPass);
  }

  readonly #soonPass = (): void => {
    this.#wokenSoon = false;
    this.#pass();
  };

  readonly #scheduledPass = (): void => {
    this.#scheduled = false;
    this.#pass();
  };

  #pass(): void {
    if (this.#stopped) return;
    this.#proposals.tidy();
    if (!this.#proposals.isEmpty && this.#reachesLeader()) this.#proposals.handTo(this.node);
    const outgoing: Message[] = [];
    while (!this.#stopped && this.node.hasReady()) {
      const ready = this.node.ready();
      const changed = ready.softState !== null || (ready.hardState !== null && ready.hardState.term !== this.#term);
      if (ready.hardState !== null) this.#term = ready.hardState.term;
      if (ready.softState !== null) this.#noteLeader(ready.softState.lead);
      if (changed) this.#ports.raftChanged?.();
      if (ready.readStates.length > 0) this.#ports.readStates(ready.readStates);
      let append: Message | null = null;
      let apply: Message | null = null;
      // Requests for votes come only with a changed hard state, because the candidate has voted for itself.
      const messages = ready.hardState === null ? ready.messages : askingAfterSave(ready.messages);
      for (const message of messages) {
        if (message.to === localAppendThread) append = message;
        else if (message.to === localApplyThread) apply = message;
        else outgoing.push(message);
      }
      // Messages are sent before the disk is touched, so that the leader's own sync and those of its followers overlap (Raft thesis
      // §10.2.1).
      if (outgoing.length > 0) this.#ports.send(outgoing.splice(0));
      if (append !== null) this.#log.append(append);
      if (apply !== null) this.#applyCommitted(apply);
    }
  }

  /**
   * Returns whether proposals can reach the leader. A proposal to a leader that has just died would be lost, and its client would wait
   * until the request times out. So it waits here for the next leader, and the next tick tries again.
   */
  #reachesLeader(): boolean {
    return this.#leader === this.#localId || (this.#leader !== 0n && this.#ports.reaches(this.#leader));
  }

  #noteLeader(leader: bigint): void {
    if (leader === this.#leader) return;
    const previous = this.#leader;
    this.#leader = leader;
    this.#ports.leaderChanged({ term: this.#term, previous, leader });
    if (leader !== 0n) this.#wake();
  }

  /** Writes the latest known commit index. It precedes everything that the WAL is given after this call. */
  saveCommit(): void {
    this.#log.saveCommit();
  }

  /**
   * Delivers responses that had to wait for the disk. Those to this member are stepped. The others are sent: votes, requests for votes and
   * acknowledgements.
   */
  #deliver(responses: readonly Message[]): void {
    let remote: Message[] | null = null;
    for (const response of responses) {
      if (response.to === this.#localId) this.node.step(response);
      else {
        remote ??= [];
        remote.push(response);
      }
    }
    if (remote !== null) this.#ports.send(remote);
  }

  #applyCommitted(message: Message): void {
    if (this.#heldApplies.length > 0 || !this.#ports.mayApply()) this.#heldApplies.push(message);
    else this.#applyNow(message);
  }

  /** Counts the entries that wait as applied, because a snapshot that is being installed includes their effect. */
  #skipHeldApplies(): void {
    for (const held of this.#heldApplies.splice(0)) for (const response of held.responses) this.node.step(response);
  }

  #applyNow(message: Message): void {
    const count = this.#ports.apply(message.entries);
    let applied = message;
    if (count < message.entries.length) {
      this.#heldApplies.unshift(partOf(message, message.entries.slice(count)));
      applied = partOf(message, message.entries.slice(0, count));
    }
    // Raft is told of a part as well: snapshots of the applied entries let the log be compacted up to there.
    if (count > 0) for (const response of applied.responses) this.node.step(response);
  }
}

/** Returns a copy of a message with committed entries that holds only `entries`. */
function partOf(message: Message, entries: Message['entries']): Message {
  const responses = message.responses.map((response) => changedMessage(response, { entries }));
  return changedMessage(message, { entries, responses });
}
