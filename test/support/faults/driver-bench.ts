/** A Raft driver for which the test moves the disk, the network and the turns of the event loop. */

import { seededRandom } from '../../../src/base/algorithms/prng.ts';
import {
  confChangeType,
  type Entry,
  emptyConfState,
  type HardState,
  type Message,
  type Snapshot,
} from '../../../src/etcd/proto/raftpb.ts';
import { confChange } from '../../../src/etcd/proto/raftpb-tables.ts';
import { shortcutsOf } from '../../../src/etcd/recovery.ts';
import { type LeaderChange, RaftDriver } from '../../../src/server/member/consensus/driver.ts';
import { defaultLimits } from '../../../src/server/member/consensus/raft-config.ts';

export interface Save {
  readonly hardState: HardState | null;
  readonly entries: readonly Entry[];
  readonly mustSync: boolean;
  readonly done: (error: Error | null) => void;
}

/** With `preVote`, the node asks whether it could win before it campaigns. */
export class DriverBench {
  readonly saves: Save[] = [];
  readonly sent: Message[] = [];
  readonly applied: Entry[] = [];
  readonly installs: {
    readonly snapshot: Snapshot;
    readonly hardState: HardState | null;
    readonly done: () => void;
    readonly fail: (error: Error) => void;
  }[] = [];

  readonly leaders: LeaderChange[] = [];
  readonly failures: Error[] = [];
  readonly driver: RaftDriver;
  /** Whether the database keeps up, so that entries may be applied. */
  mayApply = true;
  /** Whether too much waits for the disk. */
  isCongested = false;
  /** Whether the other members can be reached. */
  reachesOthers = true;
  /** An entry with this text takes several turns to apply. */
  takesLong: string | null = null;
  onApply: (entry: Entry) => void = () => {};
  #turns: (() => void)[] = [];

  constructor(id: bigint, voters: readonly bigint[], preVote = false) {
    const entries = voters.map((nodeId, i): Entry => {
      const data = confChange.encode({ id: 0n, type: confChangeType.addNode, nodeId, context: null });
      return { type: 1, term: 1, index: i + 1, data };
    });
    const hardState: HardState = { term: 1, vote: 0n, commit: voters.length };
    this.driver = new RaftDriver(
      {
        ...defaultLimits,
        id,
        electionTicks: 10,
        preVote,
        shortcuts: shortcutsOf('fast'),
        random: seededRandom(1),
        report() {},
      },
      { hardState, start: { index: 0, term: 0 }, entries, applied: 0, confState: emptyConfState },
      {
        wal: {
          isCongested: () => this.isCongested,
          save: (state, saved, mustSync, done) => this.saves.push({ hardState: state, entries: saved, mustSync, done }),
        },
        schedule: (callback) => this.#turns.push(callback),
        soon: (callback) => this.#turns.push(callback),
        send: (messages) => this.sent.push(...messages),
        reaches: () => this.reachesOthers,
        mayApply: () => this.mayApply,
        apply: (committed) => {
          for (const [at, entry] of committed.entries()) {
            if (this.takesLong !== null && String(entry.data) === this.takesLong) {
              this.mayApply = false;
              return at;
            }
            this.applied.push(entry);
            this.onApply(entry);
            if (entry.type !== 1) continue;
            this.driver.raft.applyConfChange(confChange.decode(entry.data ?? Buffer.alloc(0)));
          }
          return committed.length;
        },
        install: (snapshot, state) =>
          new Promise((done, fail) => this.installs.push({ snapshot, hardState: state, done, fail })),
        readConfirmed() {},
        leaderChanged: (change) => this.leaders.push(change),
        diskFailed: (error) => this.failures.push(error),
      },
    );
    this.driver.runNow();
  }

  turn(): void {
    for (const callback of this.#turns.splice(0)) callback();
  }

  /** Finishes the oldest save on the disk, and lets everything happen that follows from it. */
  disk(error: Error | null = null): void {
    this.saves.shift()?.done(error);
    this.turn();
  }

  sentOf(type: number): Message[] {
    return this.sent.filter((message) => message.type === type);
  }
}

/** Makes the driver the leader. It must be the only voter. */
export function lead(bench: DriverBench): void {
  bench.driver.update((raft) => raft.campaign());
  bench.turn();
  while (bench.saves.length > 0) bench.disk();
}
