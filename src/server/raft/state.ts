/** What a node knows in every role (Raft, figure 2, "State"), and its settings. */
import type { Random } from '../../base/ports.ts';
import type { ConfState, Entry, HardState } from '../../etcd/proto/raftpb.ts';
import { Configuration } from './configuration.ts';
import type { RaftEvent } from './events.ts';
import { Log, type Position } from './log.ts';
import { Outbox } from './outbox.ts';

export interface RaftLimits {
  /** The most bytes of entries in one message, and in one batch to apply. A single entry may be larger. */
  readonly maxSizePerMsg: number;
  /** The most appends with entries that a leader sends to a follower without an answer. */
  readonly maxInflightMsgs: number;
  /** The same limit in bytes of entry data. The last append may exceed it. */
  readonly maxInflightBytes: number;
}

export interface RaftSettings extends RaftLimits {
  readonly id: bigint;
  /** The election timeout in ticks. A tick is the time between two heartbeats. */
  readonly electionTicks: number;
  /** Whether a node asks if it could win before it begins a new term (thesis §9.6). */
  readonly preVote: boolean;
  readonly random: Random;
  /** Hears of each event as it happens, with the term at that moment. It must not call the node. */
  report(event: RaftEvent, term: number): void;
}

/** What a node finds on its disk when it starts. */
export interface Stored {
  readonly hardState: HardState;
  /** The last entry of the newest snapshot, or 0 and 0. `entries` follow it. */
  readonly start: Position;
  readonly entries: readonly Entry[];
  /** The last entry that the state machine includes, and the members after that entry. */
  readonly applied: number;
  readonly confState: ConfState;
}

/** The answer to `readIndex`: a read that began before that call is linearizable once the entry `index` is applied. */
export interface ConfirmedRead {
  readonly context: Uint8Array | null;
  readonly index: number;
}

/** The election timeouts that a snapshot may take to install. A large one takes seconds even on a healthy disk. */
const installTimeouts = 10;

export class State {
  readonly id: bigint;
  readonly settings: RaftSettings;
  readonly log: Log;
  readonly outbox: Outbox;
  term: number;
  /** The candidate that this node has voted for in this term, or 0n. */
  vote: bigint;
  /** The members after the last change that was applied. In the thesis, a change counts as soon as it is in the log; etcd's members wait. */
  configuration: Configuration;
  /** This node's own reads that were confirmed since the last flush. */
  readonly reads: ConfirmedRead[] = [];

  constructor(settings: RaftSettings, { hardState, start, entries, applied, confState }: Stored) {
    this.id = settings.id;
    this.settings = settings;
    this.log = new Log(start, entries, applied);
    this.log.commit(hardState.commit);
    this.outbox = new Outbox(this.log, hardState);
    this.term = hardState.term;
    this.vote = hardState.vote;
    this.configuration = new Configuration(confState);
  }

  /**
   * Whether the disk has completed no save for an election timeout. A stalled node must not keep a leadership alive, so
   * it neither sends nor answers heartbeats. Its timers stop too, so that a cluster whose disks are all slow keeps its
   * leader. etcd has both effects, because a save blocks the loop that ticks and sends.
   */
  get isStalled(): boolean {
    const timeouts = this.log.isInstalling ? installTimeouts : 1;
    return this.outbox.waitedTicks > timeouts * this.settings.electionTicks;
  }

  configure(configuration: Configuration): void {
    this.configuration = configuration;
    this.report({ type: 'configured', configuration });
  }

  report(event: RaftEvent): void {
    this.settings.report(event, this.term);
  }
}
