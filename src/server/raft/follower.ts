/** A follower takes entries, heartbeats and snapshots from the leader of its term (Raft §5.3 and §7), and passes requests on to it. */
import {
  type Entry,
  type Message,
  type MessageType,
  messageType,
  newMessage,
  type Snapshot,
} from '../../etcd/proto/raftpb.ts';
import { Configuration } from './configuration.ts';
import { ElectionTimer } from './election-timer.ts';
import type { State } from './state.ts';

export class Follower {
  readonly name = 'follower';
  readonly timer: ElectionTimer;
  /** The leader of this term, or 0n while it is not known. */
  leader = 0n;
  readonly #state: State;

  constructor(state: State, timer = new ElectionTimer(state.settings)) {
    this.#state = state;
    this.timer = timer;
  }

  /** Handles a MsgApp, MsgHeartbeat or MsgSnap of this term. */
  follow(message: Message): void {
    this.leader = message.from;
    this.timer.elapsed = 0;
    if (message.type === messageType.app) this.#append(message);
    else if (message.type === messageType.heartbeat) this.#heartbeat(message);
    else if (message.snapshot !== null) this.#restore(message.snapshot);
  }

  /** The AppendEntries RPC of figure 2. `index` and `logTerm` name the entry before the new ones. */
  #append({ index, logTerm, entries, commit }: Message): void {
    const { log } = this.#state;
    if (index < log.committed) {
      // The entry may be compacted. But every leader has what is committed, so it can go on from there.
      this.#acknowledge(log.committed);
    } else if (log.termAt(index) === logTerm) {
      const last = index + entries.length;
      log.merge(entries);
      // Entries after `last` may be left from another leader.
      log.commit(Math.min(commit, last));
      this.#acknowledge(last);
    } else this.#reject(index, log.lastPossibleMatch({ index, term: logTerm }));
  }

  #acknowledge(index: number): void {
    const { id, term, outbox } = this.#state;
    outbox.promise(newMessage(messageType.appResp, id, this.leader, { term, index }));
  }

  /** Tells the leader that this log lacks the entry `index`, and that the two logs differ after `rejectHint`. */
  #reject(index: number, rejectHint: number): void {
    const { id, term, log, outbox } = this.#state;
    const logTerm = log.termAt(rejectHint) ?? 0;
    outbox.promise(
      newMessage(messageType.appResp, id, this.leader, { term, index, reject: true, rejectHint, logTerm }),
    );
  }

  /** A heartbeat names no entry to compare. The leader therefore commits only what this node has acknowledged. */
  #heartbeat({ commit, context }: Message): void {
    const { id, term, log, outbox } = this.#state;
    log.commit(commit);
    if (this.#state.isStalled) return;
    outbox.send(newMessage(messageType.heartbeatResp, id, this.leader, { term, context }));
  }

  /** The InstallSnapshot RPC of figure 13. */
  #restore(snapshot: Snapshot): void {
    const state = this.#state;
    const { log } = state;
    const { index, term, confState } = snapshot.metadata;
    const configuration = new Configuration(confState);
    // A log that has the snapshot's last entry is kept: later entries may have been acknowledged.
    if (log.termAt(index) === term) log.commit(index);
    const isNeeded = index > log.committed && configuration.isMember(state.id);
    if (isNeeded) {
      log.restart({ index, term });
      state.outbox.install(snapshot);
      state.configure(configuration);
    }
    const type = isNeeded ? 'snapshotRestored' : 'snapshotIgnored';
    state.report({ type, snapshot: { index, term }, committed: log.committed });
    this.#acknowledge(log.committed);
  }

  /** Passes a MsgProp or MsgReadIndex of the node `from` on to the leader. Returns false if none is known. Any term's leader may take it. */
  forward(type: MessageType, from: bigint, entries: readonly Entry[]): boolean {
    if (this.leader === 0n) return false;
    this.#state.outbox.send(newMessage(type, from, this.leader, { entries }));
    return true;
  }
}
