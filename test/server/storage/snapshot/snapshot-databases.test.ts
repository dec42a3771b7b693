import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../../../src/base/algorithms/prng.ts';
import { emptyConfState } from '../../../../src/etcd/proto/raftpb.ts';
import {
  removeCutOffFiles,
  removeSnapshotDatabases,
  saveSnapshotDatabase,
} from '../../../../src/server/storage/snapshot/snapshot-databases.ts';
import { SimDisk } from '../../../simulator/world/disk.ts';

const directory = '/data/snap';

async function diskWith(...names: string[]): Promise<SimDisk> {
  const disk = new SimDisk(seededRandom(1));
  await disk.makeDirectory(directory);
  for (const name of names) await (await disk.open(`${directory}/${name}`, 'create')).close();
  return disk;
}

async function* chunks(bytes: number): AsyncGenerator<Uint8Array> {
  yield Buffer.alloc(bytes / 2);
  yield Buffer.alloc(bytes / 2);
}

describe('a start', () => {
  it('removes what transfers, snapshots and defragmentations of etcd have left half done, and nothing else', async () => {
    const kept = [
      '0000000000000002-0000000000000028.snap',
      '0000000000000028.snap.db',
      'db',
      'db.tmp.defrag',
      'mine.tmp',
    ];
    const left = ['0000000000000002-0000000000000029.snap.tmp', 'db.tmp.1234567', 'tmp0', 'tmp12'];
    const disk = await diskWith(...kept, ...left);
    await removeCutOffFiles(disk, directory);
    expect(await disk.list(directory)).toEqual([...kept].sort());
  });
});

describe('databases of snapshots', () => {
  it('arrive side by side, from a deposed leader and from its successor', async () => {
    const disk = await diskWith('db');
    const arrive = (index: number) =>
      saveSnapshotDatabase(disk, directory, chunks(index), async () => ({
        data: null,
        metadata: { confState: emptyConfState, index, term: 1 },
      }));
    const stored = await Promise.all([arrive(0x10), arrive(0x200)]);
    expect(stored.map(({ bytes }) => bytes)).toEqual([0x10, 0x200]);
    const names = ['0000000000000010.snap.db', '0000000000000200.snap.db'];
    expect(await disk.list(directory)).toEqual([...names, 'db']);
    const files = await Promise.all(names.map((name) => disk.open(`${directory}/${name}`, 'read')));
    expect(await Promise.all(files.map((file) => file.size()))).toEqual([0x10, 0x200]);
  });

  it('go when a newer snapshot is durable', async () => {
    const disk = await diskWith('0000000000000010.snap.db', '0000000000000028.snap.db', '28.snap.db', 'db');
    expect(await removeSnapshotDatabases(disk, directory, 0x28)).toEqual(['0000000000000010.snap.db']);
    expect(await disk.list(directory)).toEqual(['0000000000000028.snap.db', '28.snap.db', 'db']);
  });
});
