import { afterEach, describe, expect, it } from 'vitest';
import { seededRandom } from '../../../../src/base/algorithms/prng.ts';
import { putRequest } from '../../../../src/etcd/proto/etcdserverpb-kv-tables.ts';
import { internalField } from '../../../../src/etcd/proto/raft-internal.ts';
import {
  confChangeType,
  type Entry,
  emptyConfState,
  messageType,
  newMessage,
} from '../../../../src/etcd/proto/raftpb.ts';
import { encodeV2Store } from '../../../../src/server/cluster/v2-store.ts';
import {
  type DatabaseForFollower,
  type SnapshotSettings,
  Snapshots,
} from '../../../../src/server/member/state/snapshots.ts';
import type { MemberState } from '../../../../src/server/member/state/state.ts';
import { Log } from '../../../../src/server/raft/log.ts';
import { loadNewestSnapshot } from '../../../../src/server/storage/snapshot/snapshot-files.ts';
import { validSnapshots } from '../../../../src/server/storage/wal/read.ts';
import { Wal } from '../../../../src/server/storage/wal/wal.ts';
import { SimDisk } from '../../../simulator/world/disk.ts';
import { silentLogger } from '../../../simulator/world/silent-logger.ts';
import { unmeasured } from '../../../simulator/world/unmeasured.ts';
import { ManualClock } from '../../../support/manual-clock.ts';
import { AppliedState, confChange, request } from '../../../support/member/applied-state.ts';
import { encodePutRequest } from '../../../support/member/kv-requests.ts';
import { notedMaintenance } from '../../../support/member/maintenance-metrics.ts';
import { openOn } from '../../storage/backend/backends.ts';

const directory = '/data';
const term = 3;
const turn = () => new Promise((done) => setImmediate(done));

const closers: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const close of closers.splice(0).reverse()) await close();
});

/** The log, the database and the snapshots of a member that applies the entries it is given. */
class Bench {
  readonly disk = new SimDisk(seededRandom(1));
  readonly clock = new ManualClock();
  readonly log = new Log({ index: 0, term: 0 }, [], 0);
  readonly snapshots: Snapshots;
  readonly failures: Error[] = [];
  readonly notes: string[] = [];
  readonly #wal: Wal;
  readonly #applied: AppliedState;

  private constructor(disk: SimDisk, wal: Wal, applied: AppliedState, settings: Partial<SnapshotSettings>) {
    this.disk = disk;
    this.#wal = wal;
    this.#applied = applied;
    const all = { snapshotCount: 10, snapshotCatchupEntries: 5, maxSnapshots: 0, maxWals: 0, ...settings };
    this.snapshots = new Snapshots(
      {
        clock: this.clock,
        disk,
        logger: silentLogger,
        metrics: { ...unmeasured, maintenance: notedMaintenance(this.notes) },
        failed: (error) => this.failures.push(error),
      },
      all,
      0,
      {
        wal,
        directory,
        consensus: {
          log: this.log,
          driver: {
            saveCommit: () => wal.save({ term, vote: 0n, commit: applied.appliedIndex }, [], false, () => undefined),
          },
        },
        states: { current: applied.state },
      },
    );
  }

  static async open(settings: Partial<SnapshotSettings> = {}): Promise<Bench> {
    const disk = new SimDisk(seededRandom(1));
    await disk.makeDirectory(directory);
    const { backend } = await openOn(disk);
    const applied = await AppliedState.over(backend);
    const limits = { segmentBytes: 2048, zeroWindowBytes: 0, monotonicMs: () => 0 };
    const wal = await Wal.create(disk, `${directory}/wal`, Buffer.from('metadata'), limits);
    const bench = new Bench(disk, wal, applied, settings);
    closers.push(async () => {
      await bench.snapshots.stop();
      await backend.close();
      await wal.close();
    });
    return bench;
  }

  /** Saves, commits and applies the entries up to this index, `batch` at a time. */
  async applyTo(index: number, batch = 1): Promise<void> {
    while (this.#applied.appliedIndex < index) {
      const first = this.#applied.appliedIndex + 1;
      const count = Math.min(batch, index - first + 1);
      const value = Buffer.alloc(100, 65 + (first % 26));
      const put = request(internalField.put, encodePutRequest(putRequest.create({ key: Buffer.from('k'), value })));
      const entries = Array.from({ length: count }, (_, i) => ({ ...put, term, index: first + i }));
      const error = await new Promise((done) =>
        this.#wal.save({ term, vote: 0n, commit: first - 1 }, entries, true, done),
      );
      if (error !== null) throw error;
      for (const entry of entries) this.log.append(entry);
      for (const entry of entries) this.#applied.apply(entry);
      this.snapshots.applied();
      // The member takes no new snapshot while one is in progress, so this waits for it.
      for (let turns = 0; turns < 12; turns++) await turn();
    }
  }

  get appliedIndex(): number {
    return this.#applied.appliedIndex;
  }

  /** Applies an entry at once, and starts to write it to the file. */
  write(entry: Entry): void {
    this.#applied.apply(entry);
    void this.#applied.state.backend.commit();
  }

  async files(suffix: string): Promise<string[]> {
    return (await this.disk.list(directory)).filter((name) => name.endsWith(suffix));
  }

  /** Returns the indexes of the .snap files. */
  async indexes(): Promise<number[]> {
    return (await this.files('.snap')).map((name) => Number.parseInt(name.slice(17, 33), 16));
  }

  async segments(): Promise<string[]> {
    return (await this.disk.list(`${directory}/wal`)).filter((name) => name.endsWith('.wal'));
  }
}

/** Returns the content of the database in an outgoing snapshot, read as a member reads its own. */
async function contentOf({ database }: DatabaseForFollower): Promise<MemberState> {
  const disk = new SimDisk(seededRandom(2));
  await disk.makeDirectory(directory);
  const chunks: Uint8Array[] = [];
  for await (const chunk of database) chunks.push(Uint8Array.from(chunk));
  const file = await disk.open(`${directory}/db`, 'create');
  await file.writev(chunks, 0);
  await file.close();
  const { backend } = await openOn(disk);
  closers.push(() => backend.close());
  return (await AppliedState.over(backend)).state;
}

describe('a snapshot', () => {
  it('is taken when more entries than --snapshot-count were applied since the last', async () => {
    const bench = await Bench.open({ snapshotCount: 10 });
    await bench.applyTo(10);
    expect(await bench.indexes()).toEqual([]);
    await bench.applyTo(11);
    expect(await bench.indexes()).toEqual([11]);
    await bench.applyTo(21);
    expect(await bench.indexes()).toEqual([11]);
    await bench.applyTo(40, 6);
    expect(await bench.indexes()).toEqual([11, 27, 39]);
  });

  it('is one that the next start takes: the log knows it, and that it is committed', async () => {
    const bench = await Bench.open();
    await bench.applyTo(12, 12);
    const known = await validSnapshots(bench.disk, `${directory}/wal`);
    expect(known.ok && known.value.map(({ index }) => index)).toEqual([0, 12]);
    const { snapshot } = await loadNewestSnapshot(bench.disk, directory, () => true);
    expect(snapshot?.metadata).toMatchObject({ index: 12, term });
  });

  it('ends the member if it cannot be written', async () => {
    const bench = await Bench.open();
    await bench.applyTo(10);
    for (let i = 0; i < 4; i++)
      await bench.disk.makeDirectory(`${directory}/0000000000000003-000000000000000b.snap/${i}`);
    await bench.applyTo(11);
    expect(bench.failures.map(String)).toEqual([expect.stringMatching(/ENOTEMPTY/)]);
  });

  it('is kept while it is the newest that the log knows, whatever an interrupted one has left', async () => {
    const bench = await Bench.open({ maxSnapshots: 1 });
    await bench.applyTo(11);
    await (await bench.disk.open(`${directory}/0000000000000003-0000000000000014.snap`, 'create')).close();
    await bench.clock.advance(30_000);
    await bench.snapshots.stop();
    expect(await bench.indexes()).toEqual([11, 20]);
  });
});

describe('the log in memory', () => {
  it('is cut in steps of a hundred entries, but for --snapshot-catchup-entries', async () => {
    const bench = await Bench.open({ snapshotCount: 1000, snapshotCatchupEntries: 5 });
    await bench.applyTo(105, 35);
    expect(bench.log.start.index + 1).toBe(1);
    await bench.applyTo(106);
    expect(bench.log.start.index + 1).toBe(102);
    expect(bench.log.lastIndex).toBe(106);
    await bench.applyTo(206, 10);
    expect(bench.log.start.index + 1).toBe(102);
    await bench.applyTo(207);
    expect(bench.log.start.index + 1).toBe(203);
    expect(await bench.indexes()).toEqual([]);
  });
});

describe('a database for a follower', () => {
  const message = newMessage(messageType.snap, 1n, 2n, { term });

  it('keeps the log whole while it is on its way, and half a minute after', async () => {
    const bench = await Bench.open({ snapshotCount: 1000, snapshotCatchupEntries: 5 });
    await bench.applyTo(50, 25);
    const first = await bench.snapshots.outgoing(message);
    const second = await bench.snapshots.outgoing(message);
    expect(first.message.snapshot?.metadata.index).toBe(50);
    await bench.applyTo(150, 25);
    await first.sent(true);
    await bench.clock.advance(30_000);
    await bench.applyTo(175, 25);
    expect(bench.log.start.index + 1).toBe(1);
    await second.sent(true);
    await bench.clock.advance(29_999);
    await bench.applyTo(200, 25);
    expect(bench.log.start.index + 1).toBe(1);
    await bench.clock.advance(1);
    await bench.applyTo(201);
    expect(bench.log.start.index + 1).toBe(197);
  });

  it('that did not arrive no longer keeps the log whole', async () => {
    const bench = await Bench.open({ snapshotCount: 1000, snapshotCatchupEntries: 5 });
    await bench.applyTo(50, 25);
    const outgoing = await bench.snapshots.outgoing(message);
    await outgoing.sent(false);
    await bench.applyTo(106, 25);
    expect(bench.log.start.index + 1).toBe(102);
  });

  it('goes with the index, the voters and the members that it holds, whatever is written meanwhile', async () => {
    const bench = await Bench.open({ snapshotCount: 1000 });
    const founders = [1n, 2n, 3n];
    for (const id of founders) bench.write(confChange(confChangeType.addNode, id));
    let overtaken = 0;
    for (let id = 4n; id < 20n; id++) {
      const begunAt = bench.appliedIndex;
      const making = bench.snapshots.outgoing(message);
      bench.write(confChange(confChangeType.addNode, id));
      // Some changes arrive while the database is being pinned.
      for (let turns = id % 4n; turns > 0n; turns--) await Promise.resolve();
      bench.write(confChange(confChangeType.removeNode, id - 1n));
      const outgoing = await making;
      const held = await contentOf(outgoing);
      await outgoing.sent(true);
      const { data, metadata } = outgoing.message.snapshot ?? { data: null, metadata: null };
      expect(metadata).toEqual({ ...held.applied, confState: held.confState });
      const { membership } = held;
      const members = { members: membership.members(), removed: membership.removed(), version: null };
      expect(data).toEqual(encodeV2Store(members));
      if (held.applied.index > begunAt) overtaken++;
    }
    expect(overtaken).toBeGreaterThan(0);
  });

  it('that nobody reads, or not to its end, is given back', async () => {
    const bench = await Bench.open();
    await bench.applyTo(5);
    for (const reads of [0, 1]) {
      const { database, sent } = await bench.snapshots.outgoing(message);
      const pieces = database[Symbol.asyncIterator]();
      for (let i = 0; i < reads; i++) expect(await pieces.next()).toMatchObject({ done: false });
      await sent(true);
      expect(await pieces.next()).toEqual({ done: true, value: undefined });
    }
  });
});

describe('every thirty seconds', () => {
  it('snapshots beyond --max-snapshots and released segments beyond --max-wals go, the oldest first', async () => {
    const bench = await Bench.open({ maxSnapshots: 2, maxWals: 2 });
    await bench.applyTo(60);
    const before = await bench.segments();
    expect(before.length).toBeGreaterThan(4);
    await bench.clock.advance(29_999);
    expect(await bench.segments()).toEqual(before);
    await bench.clock.advance(1);
    for (let turns = 0; turns < 20; turns++) await turn();
    expect(await bench.indexes()).toEqual([44, 55]);
    expect(await bench.segments()).toEqual(before.slice(-2));
  });

  it('segments that the newest snapshot does not cover stay, however many', async () => {
    const bench = await Bench.open({ snapshotCount: 1000, maxWals: 1 });
    await bench.applyTo(60);
    const before = await bench.segments();
    await bench.clock.advance(30_000);
    expect(await bench.segments()).toEqual(before);
  });

  it('nothing goes where 0 is no limit', async () => {
    const bench = await Bench.open({ maxSnapshots: 0, maxWals: 0 });
    await bench.applyTo(60);
    const before = await bench.segments();
    await bench.clock.advance(60_000);
    expect(await bench.segments()).toEqual(before);
    expect(await bench.indexes()).toEqual([11, 22, 33, 44, 55]);
  });
});

describe('a database of the leader', () => {
  /** Returns the database of a leader that has applied `index` entries. */
  async function databaseAt(index: number) {
    const leader = await Bench.open({ snapshotCount: 1000 });
    await leader.applyTo(index, 50);
    return (await leader.snapshots.outgoing(messageAt(0))).database;
  }
  const messageAt = (index: number) => {
    const snapshot = { data: null, metadata: { confState: emptyConfState, index, term } };
    return newMessage(messageType.snap, 2n, 1n, { term, snapshot });
  };

  it('that was never installed goes with the next snapshot of one’s own', async () => {
    const bench = await Bench.open();
    await bench.snapshots.receive(messageAt(5), await databaseAt(5));
    await bench.snapshots.receive(messageAt(200), await databaseAt(200));
    expect(await bench.files('.snap.db')).toEqual(['0000000000000005.snap.db', '00000000000000c8.snap.db']);
    await bench.applyTo(11);
    expect(await bench.files('.snap.db')).toEqual(['00000000000000c8.snap.db']);
  });

  it('that is ahead of its message is a snapshot of what it holds', async () => {
    const bench = await Bench.open();
    await bench.snapshots.receive(messageAt(7), await databaseAt(7));
    expect(bench.snapshots.asArrived(messageAt(7))).toEqual(messageAt(7));
    await bench.snapshots.receive(messageAt(5), await databaseAt(9));
    expect(bench.snapshots.asArrived(messageAt(5)).snapshot?.metadata).toMatchObject({ index: 9, term });
    expect(await bench.files('.snap.db')).toEqual(['0000000000000007.snap.db', '0000000000000009.snap.db']);
  });

  it('that is not what its message says is refused', async () => {
    const bench = await Bench.open();
    const behind = /^the database of the snapshot at index 8 holds the state after entry 7 only$/;
    await expect(bench.snapshots.receive(messageAt(8), await databaseAt(7))).rejects.toThrow(behind);
    async function* text() {
      yield Buffer.from('no database');
    }
    await expect(bench.snapshots.receive(messageAt(8), text())).rejects.toThrow('is corrupt');
    expect(await bench.disk.list(directory)).toEqual(['db', 'wal']);
  });

  it('that breaks off leaves nothing behind', async () => {
    const bench = await Bench.open();
    async function* broken() {
      yield Buffer.from('half');
      throw new Error('the leader is gone');
    }
    await expect(bench.snapshots.receive(messageAt(5), broken())).rejects.toThrow('the leader is gone');
    expect(await bench.disk.list(directory)).toEqual(['db', 'wal']);
  });
});
