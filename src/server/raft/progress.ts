/**
 * How a leader brings its log to one follower (Raft §5.3). It works in one of three modes:
 *
 *   probe     It does not know where the two logs agree. It sends one append, and waits for the answer.
 *   stream    They agree. It sends each entry at once, without waiting for answers (thesis §10.2.2).
 *   snapshot  The entries that the follower needs are compacted. It sends a snapshot, and nothing else until that has arrived or failed.
 */
import { type Entry, type Message, messageType, newMessage } from '../../etcd/proto/raftpb.ts';
import type { State } from './state.ts';

export class Progress {
  readonly id: bigint;
  /** The last entry that the follower is known to have on disk: `matchIndex` in figure 2. */
  match = 0;
  /** Whether the follower has answered since the leader last looked for its quorum. */
  isActive: boolean;
  /** The last round of reads for which the follower has confirmed the leader. */
  round = 0;
  readonly #state: State;
  #mode: 'probe' | 'stream' | 'snapshot' = 'probe';
  /** The next entry to send: `nextIndex` in figure 2. */
  #next: number;
  /** Whether an append is to be sent even without news, to learn what the follower has. */
  #mustAsk = true;
  /** Whether an answer to a heartbeat may cause such a question. Reads bring many heartbeats, so this is allowed once in a tick. */
  #mayAskAgain = true;
  /** Whether the entries from `#next` on were sent in a probe. */
  #hasProbed = false;
  /** The streamed appends that are not acknowledged yet, oldest first, and the sum of their bytes. */
  #inFlight: { readonly lastIndex: number; readonly bytes: number }[] = [];
  #inFlightBytes = 0;
  /** The highest commit index that the streamed appends let the follower adopt. */
  #commitSent = 0;
  /** The last entry of the snapshot that was sent. */
  #snapshotIndex = 0;

  constructor(state: State, id: bigint, isActive: boolean) {
    this.#state = state;
    this.id = id;
    this.isActive = isActive;
    this.#next = state.log.lastIndex + 1;
  }

  /** Sends what the follower lacks: entries, the commit index, or a snapshot. */
  flush(): void {
    const { log, settings } = this.#state;
    if (this.#mode === 'snapshot' || (this.#mode === 'probe' && !this.#mustAsk)) return;
    if (this.#next <= log.start.index) {
      // A snapshot is too much work to spend on a node that may be down.
      if (this.isActive) this.#sendSnapshot();
      return;
    }
    if (this.#mode === 'probe') {
      // A repeated probe is empty. On a narrow link, copies of the entries would pile up behind the first probe.
      this.#sendAppend(this.#hasProbed ? [] : log.slice(this.#next, log.lastIndex, settings.maxSizePerMsg));
      this.#hasProbed = true;
      return;
    }
    while (this.#next <= log.lastIndex && !this.#isWindowFull) {
      const entries = log.slice(this.#next, log.lastIndex, settings.maxSizePerMsg);
      this.#sendAppend(entries);
      this.#next += entries.length;
      const bytes = entries.reduce((sum, { data }) => sum + (data?.length ?? 0), 0);
      this.#inFlight.push({ lastIndex: this.#next - 1, bytes });
      this.#inFlightBytes += bytes;
    }
    // A commit is announced at once. Clients expect to find a write at every member right after its answer, also if the leader then dies.
    if (this.#mustAsk || this.#commitSent < Math.min(log.committed, this.#next - 1)) this.#sendAppend([]);
  }

  get #isWindowFull(): boolean {
    const { maxInflightMsgs, maxInflightBytes } = this.#state.settings;
    return this.#inFlight.length >= maxInflightMsgs || this.#inFlightBytes >= maxInflightBytes;
  }

  #sendAppend(entries: readonly Entry[]): void {
    const { id, term, log, outbox } = this.#state;
    const index = this.#next - 1;
    const logTerm = log.termAt(index) ?? 0;
    outbox.send(newMessage(messageType.app, id, this.id, { term, index, logTerm, entries, commit: log.committed }));
    this.#commitSent = Math.min(log.committed, index + entries.length);
    this.#mustAsk = false;
  }

  /** The message describes the state machine as it is now. Whoever sends it adds the data, and may put a later state in its place. */
  #sendSnapshot(): void {
    const state = this.#state;
    const { id, term, log, configuration } = state;
    const metadata = { index: log.applied, term: log.termAt(log.applied) ?? 0, confState: configuration.confState };
    state.outbox.send(newMessage(messageType.snap, id, this.id, { term, snapshot: { data: null, metadata } }));
    state.report({ type: 'snapshotSent', to: this.id, snapshot: metadata });
    this.#mode = 'snapshot';
    this.#snapshotIndex = metadata.index;
  }

  /** Sends a heartbeat. It commits only what the follower has acknowledged, because its other entries may not be the leader's. */
  sendHeartbeat(context: Uint8Array | null): void {
    const { id, term, log, outbox } = this.#state;
    const commit = Math.min(log.committed, this.match);
    outbox.send(newMessage(messageType.heartbeat, id, this.id, { term, commit, context }));
  }

  ticked(): void {
    this.#mayAskAgain = true;
  }

  /** Notes an answer to a heartbeat. If entries are still unacknowledged, an append or its answer may have been lost. */
  heartbeatAnswered(): void {
    if (!this.#mayAskAgain || (this.#mode === 'stream' && this.match === this.#state.log.lastIndex)) return;
    this.#mayAskAgain = false;
    this.#mustAsk = true;
  }

  /** Notes that the follower has the leader's entries up to `index` on disk. Answers may be late or repeated. */
  acknowledged(index: number): void {
    this.match = Math.max(this.match, index);
    while ((this.#inFlight[0]?.lastIndex ?? Number.POSITIVE_INFINITY) <= index)
      this.#inFlightBytes -= this.#inFlight.shift()?.bytes ?? 0;
    const needed = this.#mode === 'snapshot' ? this.#state.log.start.index : this.#next - 1;
    if (index < needed) return;
    this.#mode = 'stream';
    this.#next = this.match + 1;
  }

  /** Notes that the follower lacks the entry `index`, and goes back as far as its hint allows. */
  rejected({ index, rejectHint, logTerm }: Message): void {
    // The answer is a late one, or the follower has lost what it had acknowledged. To ask again at once would flood it.
    if (index <= this.match) return;
    if (this.#mode === 'snapshot' || (this.#mode === 'probe' && index !== this.#next - 1)) return;
    // etcd 3.4 gives no term with its hint.
    const possible =
      logTerm === 0 ? rejectHint : this.#state.log.lastPossibleMatch({ index: rejectHint, term: logTerm });
    this.#probeAfter(Math.min(possible, index - 1), true);
  }

  /** Notes that a message did not get through, so that those streamed after it are of no use. */
  unreachable(): void {
    if (this.#mode === 'stream') this.#probeAfter(this.match, true);
  }

  /** Notes that the snapshot has arrived or failed. The follower's next answer, to that or to a heartbeat, decides how to go on. */
  snapshotEnded(hasArrived: boolean): void {
    if (this.#mode === 'snapshot') this.#probeAfter(hasArrived ? this.#snapshotIndex : this.#next - 1, false);
  }

  #probeAfter(index: number, mustAsk: boolean): void {
    this.#mode = 'probe';
    this.#next = Math.max(index, this.match) + 1;
    this.#inFlight = [];
    this.#inFlightBytes = 0;
    this.#hasProbed = false;
    this.#mustAsk = mustAsk;
  }
}
