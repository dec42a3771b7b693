/** The syncs of the log that block the event loop: which ones do, and what must hold for them as for all others. */
import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../../../src/base/algorithms/prng.ts';
import type { Disk, DiskFile } from '../../../../src/base/ports.ts';
import { QuickSyncs } from '../../../../src/server/storage/wal/quick-syncs.ts';
import { Wal, type WalOptions } from '../../../../src/server/storage/wal/wal.ts';
import { SimDisk } from '../../../simulator/world/disk.ts';

describe('a sync blocks the event loop', () => {
  it('only if it is of few bytes', () => {
    const syncs = new QuickSyncs();
    expect([1, 4096, 4097].map((bytes) => syncs.choose(bytes))).toEqual([true, true, false]);
  });

  it('unless the disk is slow, which is tried now and then', () => {
    const syncs = new QuickSyncs();
    /** Makes syncs that take this long if they block, and returns how many did. */
    const blockedOf = (count: number, durationMs: number) => {
      let blocked = 0;
      for (let i = 0; i < count; i++) {
        if (!syncs.choose(100)) continue;
        syncs.blocked(durationMs);
        blocked++;
      }
      return blocked;
    };
    expect([blockedOf(7, 50), blockedOf(1, 0.1), blockedOf(7, 50)]).toEqual([7, 1, 7]);
    expect(blockedOf(1 + 10 * 101, 50)).toBe(1 + 10);
    expect(blockedOf(200, 0.1)).toBe(100);
  });
});

/** A disk on which syncs can block, and are noted as "now". The others are "later". */
class Syncs {
  readonly calls: string[] = [];
  readonly disk: Disk;
  /** What a blocking sync does. */
  now: () => void = () => undefined;
  /** What other syncs wait for. */
  later: () => Promise<void> = async () => undefined;

  constructor() {
    const disk = new SimDisk(seededRandom(1));
    const watched = (file: DiskFile): DiskFile => ({
      ...file,
      datasync: async () => {
        this.calls.push('later');
        await this.later();
        await file.datasync();
      },
      datasyncNow: () => {
        this.calls.push('now');
        this.now();
        return true;
      },
    });
    this.disk = {
      open: async (path, mode) => watched(await disk.open(path, mode)),
      list: (path) => disk.list(path),
      exists: (path) => disk.exists(path),
      makeDirectory: (path) => disk.makeDirectory(path),
      rename: (from, to) => disk.rename(from, to),
      remove: (path) => disk.remove(path),
      syncDirectory: (path) => disk.syncDirectory(path),
    };
  }
}

async function logOn(syncs: Syncs, options: WalOptions = { zeroWindowBytes: 0 }): Promise<Wal> {
  const wal = await Wal.create(syncs.disk, '/data/wal', Buffer.from('metadata'), { monotonicMs: () => 0, ...options });
  syncs.calls.length = 0;
  return wal;
}

function saved(wal: Wal, index: number, bytes = 20): Promise<Error | null> {
  return new Promise((done) => wal.save(null, [{ type: 0, term: 1, index, data: Buffer.alloc(bytes) }], true, done));
}

describe('a log whose disk is quick', () => {
  it('answers a short save after a sync that blocks, and a long one after one that does not', async () => {
    const syncs = new Syncs();
    const wal = await logOn(syncs);
    await saved(wal, 1).then(() => syncs.calls.push('answered'));
    await saved(wal, 2, 10_000).then(() => syncs.calls.push('answered'));
    expect(syncs.calls).toEqual(['now', 'answered', 'later', 'answered']);
    await wal.close();
  });

  it('fails for good if a sync that blocks does', async () => {
    const syncs = new Syncs();
    const wal = await logOn(syncs);
    syncs.now = () => {
      throw new Error('EIO');
    };
    expect((await saved(wal, 1))?.message).toBe('WAL /data/wal failed: EIO');
    expect((await saved(wal, 2))?.message).toBe('WAL /data/wal failed: EIO');
    expect(syncs.calls).toEqual(['now']);
    await wal.close();
  });

  // The kernel reports a write that failed to one of two syncs only.
  it('acknowledges nothing that a sync of zeros in the background has lost', async () => {
    const syncs = new Syncs();
    const wal = await logOn(syncs, { segmentBytes: 65_536, zeroWindowBytes: 8192, zeroChunkBytes: 8192 });
    let fail = (_: Error): void => undefined;
    let zeros: Promise<void> | null = null;
    syncs.later = () => {
      if (zeros !== null) return zeros.catch(() => undefined);
      zeros = new Promise((_, reject) => {
        fail = reject;
      });
      return zeros;
    };
    // Zeros are written once the log has grown.
    let index = 0;
    while (zeros === null) {
      expect(await saved(wal, ++index, 500)).toBe(null);
      await new Promise((done) => setImmediate(done));
    }
    const second = saved(wal, ++index);
    await new Promise((done) => setImmediate(done));
    fail(new Error('EIO'));
    expect((await second)?.message).toBe('WAL /data/wal failed: EIO');
    await wal.close();
  });
});
