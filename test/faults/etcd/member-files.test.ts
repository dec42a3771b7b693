import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, it } from 'vitest';
import { entryType } from '../../../src/etcd/proto/raftpb.ts';
import { damage, tearWal } from '../../../src/faults/etcd/member-files.ts';
import { nodeDisk } from '../../../src/server/storage/node-disk.ts';
import { Wal } from '../../../src/server/storage/wal/wal.ts';
import { readFaultNote, undoDamage } from '../../../src/supervisor/etcd/fault-notes.ts';

const segmentBytes = 64 * 1024;
const folders: string[] = [];
afterEach(() => {
  for (const folder of folders.splice(0)) rmSync(folder, { recursive: true });
});

/** Returns the data folder of a member with this many entries in its log. */
async function memberWith(entries: number): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-files-'));
  folders.push(folder);
  const dataDir = join(folder, 'etcd1');
  await nodeDisk.makeDirectory(join(dataDir, 'member', 'snap'));
  const wal = await Wal.create(nodeDisk, join(dataDir, 'member', 'wal'), Buffer.from('metadata'), { segmentBytes });
  const written = Array.from({ length: entries }, (_, at) => ({
    type: entryType.normal,
    term: 1,
    index: at + 1,
    data: Buffer.alloc(20 + (at % 90), 'x'),
  }));
  await new Promise((done) => wal.save(null, written, true, done));
  await wal.close();
  return dataDir;
}

async function open(dataDir: string) {
  const opened = await Wal.open(nodeDisk, join(dataDir, 'member', 'wal'), { index: 0, term: 0 }, { segmentBytes });
  if (opened.ok) await opened.value.wal.close();
  return opened;
}

describe('a torn log', () => {
  // Wherever in its sector the log ends.
  it.each([1, 2, 5, 8, 21])('with %i entries loses none of them', async (entries) => {
    const dataDir = await memberWith(entries);
    expect(await tearWal(dataDir)).toEqual({ ok: true, value: undefined });
    const opened = await open(dataDir);
    expect(opened.ok && [opened.value.entries.length, opened.value.repaired !== null]).toEqual([entries, true]);
  });
});

describe('damage', () => {
  it('to a record of the log is found, and undone', async () => {
    const dataDir = await memberWith(30);
    const [segment = ''] = readdirSync(join(dataDir, 'member', 'wal')).filter((name) => name.endsWith('.wal'));
    const path = join(dataDir, 'member', 'wal', segment);
    const before = readFileSync(path);
    expect((await damage(dataDir, 'wal')).ok).toBe(true);
    expect((await open(dataDir)).ok).toBe(false);
    undoDamage(dataDir);
    undoDamage(dataDir);
    expect(readFileSync(path).equals(before)).toBe(true);
    expect(readFaultNote(dataDir)).toBe(null);
  });

  it('by a loss of everything is undone, whatever the member has written since', async () => {
    const dataDir = await memberWith(1);
    expect((await damage(dataDir, 'wipe')).ok).toBe(true);
    expect(existsSync(join(dataDir, 'member'))).toBe(false);
    await nodeDisk.makeDirectory(join(dataDir, 'member', 'wal'));
    undoDamage(dataDir);
    expect((await open(dataDir)).ok).toBe(true);
    expect(readdirSync(join(dataDir, '..'))).toEqual(['etcd1']);
  });

  it('needs something that can be damaged', async () => {
    expect(await damage(await memberWith(1), 'snapshot')).toMatchObject({ ok: false });
  });
});
