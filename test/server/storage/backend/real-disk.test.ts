/** The backend on this machine's disk. */
import { cp, mkdtemp, open, rename, rm, truncate, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { nodeClock } from '../../../../src/base/node-ports.ts';
import type { Disk } from '../../../../src/base/ports.ts';
import type { Backend } from '../../../../src/server/storage/backend/backend.ts';
import { type BackendOptions, openBackend } from '../../../../src/server/storage/backend/open.ts';
import { BoltDb } from '../../../../src/server/storage/bolt/db.ts';
import { isCorruption } from '../../../../src/server/storage/bolt/errors.ts';
import { lockFile } from '../../../../src/server/storage/directory-lock.ts';
import { DiskFaults } from '../../../../src/server/storage/disk-faults.ts';
import { nodeDisk } from '../../../../src/server/storage/node-disk.ts';
import { check } from '../../../support/member/bolt-check.ts';
import { contentOf, copyOf, put, text } from './backends.ts';
import { buildWriter, revisionsAt, revisionsIn, writeUntilKilled } from './killed-writer.ts';

let scratch = '';

beforeAll(async () => {
  scratch = await mkdtemp(join(tmpdir(), 'backend-'));
});

afterAll(async () => {
  await rm(scratch, { recursive: true, force: true });
});

async function freshPath(): Promise<string> {
  return join(await mkdtemp(join(scratch, 'data-')), 'db');
}

async function opened(path: string, options: Partial<BackendOptions> = {}): Promise<Backend> {
  const result = await openBackend({ disk: nodeDisk, clock: nodeClock, path, ...options });
  if (!result.ok) throw new Error(result.error);
  return result.value;
}

describe('a backend on a real disk', () => {
  it('keeps what was marked, and shows it after each commit', async () => {
    const path = await freshPath();
    const backend = await opened(path);
    expect(contentOf(backend).key).toEqual({});
    for (let index = 1; index <= 50; index++) {
      put(backend, 'key', `k${index}`, `v${index}`);
      put(backend, 'lease', 'last', `${index}`);
      backend.mark(index, 1);
      await backend.commit();
      expect(backend.committedIndex).toBe(index);
      expect(text(backend.get('lease', Buffer.from('last')))).toBe(String(index));
    }
    await backend.close();
    const again = await opened(path);
    expect(again.committedIndex).toBe(50);
    expect(Object.keys(contentOf(again).key ?? {})).toHaveLength(50);
    await again.close();
  });

  it('commits by itself after the interval', async () => {
    const path = await freshPath();
    const backend = await opened(path, { batchIntervalMs: 5 });
    const committed = new Promise<void>((resolve) => {
      backend.onCommitted = resolve;
    });
    put(backend, 'key', 'a', '1');
    backend.mark(1, 1);
    await committed;
    expect(backend.committedIndex).toBe(1);
    await backend.close();
  });

  it('gives snapshots, hashes and defragments while writes go on', { tags: 'slow' }, async () => {
    const path = await freshPath();
    const backend = await opened(path);
    let index = 0;
    const rewrite = () => {
      for (let i = 0; i < 3000; i++) put(backend, 'key', `k${i}`, `${index}`.padEnd(100, '.'));
      backend.mark(++index, 1);
    };
    rewrite();
    await backend.commit();
    const before = contentOf(backend);
    const snapshot = await backend.snapshot();
    const chunks: Uint8Array[] = [];
    for await (const chunk of snapshot.chunks()) {
      rewrite();
      await backend.commit();
      chunks.push(chunk);
    }
    snapshot.release();
    expect(Buffer.concat(chunks).length).toBe(snapshot.bytes);
    expect((await copyOf(chunks)).content).toEqual(before);
    const size = backend.size();
    const hashed = backend.hash();
    const defragmented = backend.defragment();
    rewrite();
    await Promise.all([hashed, defragmented]);
    expect(backend.size()).toBeLessThan(size);
    await backend.commit();
    expect(text(backend.get('key', Buffer.from('k7')))).toBe(String(index - 1).padEnd(100, '.'));
    const hash = await backend.hash();
    await backend.close();
    const again = await opened(path);
    expect(await again.hash()).toBe(hash);
    await again.close();
  });

  it('goes on without its path and without another descriptor', async () => {
    const path = await freshPath();
    let open = nodeDisk.open;
    const disk: Disk = { ...nodeDisk, open: (...asked) => open(...asked) };
    const news: unknown[] = [];
    const options = { disk, sumsPath: `${path}.sums`, onSums: (one: unknown) => news.push(one) };
    const backend = await opened(path, options);
    await backend.commit();
    open = () => Promise.reject(new Error('too many open files'));
    await rename(dirname(path), `${dirname(path)}-moved`);
    put(backend, 'key', 'large', 'v'.repeat(5_000_000));
    backend.mark(1, 1);
    await expect(backend.defragment()).rejects.toThrow('too many open files');
    await backend.hash();
    (await backend.snapshot()).release();
    put(backend, 'key', 'small', 'v');
    backend.mark(2, 1);
    await backend.close();
    open = nodeDisk.open;
    await rename(`${dirname(path)}-moved`, dirname(path));
    const again = await opened(path, options);
    expect([Object.keys(contentOf(again).key ?? {}), again.committedIndex, news]).toEqual([['large', 'small'], 2, []]);
    await again.close();
  });

  it('lets the member work during a large commit, and shows nothing of it before its end', async () => {
    const seen: unknown[] = [];
    const turn = async () => void seen.push(backend.get('key', Buffer.from('k0')));
    const backend: Backend = await opened(await freshPath(), { turn });
    for (let i = 0; i < 8; i++) put(backend, 'key', `k${i}`, 'v'.repeat(1_100_000));
    backend.mark(1, 1);
    await backend.close();
    // One pause follows each value that is added to the tree, and one each page that is encoded.
    expect(seen).toEqual(Array(8 + 3).fill(null));
  });

  it('commits nothing after a batch that was lost', async () => {
    const path = await freshPath();
    const faults = new DiskFaults();
    const backend = await opened(path, { disk: faults.wrap(nodeDisk), batchLimit: 1 });
    await backend.commit();
    faults.set({ delayMs: 0, error: null, isFull: true });
    backend.onFailed = () => faults.set(null);
    put(backend, 'key', 'lost', 'v');
    backend.mark(1, 1);
    put(backend, 'key', 'later', 'v'.repeat(300_000));
    backend.mark(2, 1);
    await expect(backend.commit()).rejects.toThrow('ENOSPC');
    await backend.close();
    const again = await opened(path);
    expect([Object.keys(contentOf(again).key ?? {}), again.committedIndex]).toEqual([[], 0]);
    await again.close();
  });

  it('is refused a file that another holds, by the words of who should be stopped', async () => {
    const path = await freshPath();
    const holder = await opened(path, { lock: lockFile });
    const refused = await openBackend({ disk: nodeDisk, clock: nodeClock, path, lock: lockFile });
    expect(refused).toEqual({
      ok: false,
      error: `the database ${path} is in use by another process, perhaps another etcd: stop it first`,
    });
    // The lock must stay with the file that replaces the old one.
    await holder.defragment();
    expect((await openBackend({ disk: nodeDisk, clock: nodeClock, path, lock: lockFile })).ok).toBe(false);
    await holder.close();
    await (await opened(path, { lock: lockFile })).close();
  });

  it('has locked the copy of a defragmentation when that gets the name of the database', async () => {
    const path = await freshPath();
    await (await opened(path)).close();
    const seen: boolean[] = [];
    const disk: Disk = {
      ...nodeDisk,
      rename: async (from, to) => {
        if (to === path) seen.push((await lockFile(from, { isShared: true })).ok);
        await nodeDisk.rename(from, to);
      },
    };
    const backend = await opened(path, { disk, lock: lockFile });
    await backend.defragment();
    await backend.close();
    expect(seen).toEqual([false]);
    await (await opened(path, { lock: lockFile })).close();
  });

  it('refuses what is no database, or one that was cut short', async () => {
    const path = await freshPath();
    await writeFile(path, Buffer.alloc(20_000, 'no database'));
    const options = { disk: nodeDisk, clock: nodeClock };
    expect(await openBackend({ ...options, path })).toMatchObject({
      ok: false,
      error: expect.stringMatching(/^database .* is corrupt: both meta pages are invalid/),
    });
    const other = await freshPath();
    const backend = await opened(other);
    for (let i = 0; i < 1000; i++) put(backend, 'key', `k${i}`, 'v'.repeat(100));
    backend.mark(1, 1);
    await backend.close();
    await truncate(other, 30_000);
    expect(await openBackend({ ...options, path: other })).toMatchObject({
      ok: false,
      error: expect.stringMatching(/is corrupt: it has 30000 bytes, but \d+ pages of 4096/),
    });
  });

  it('says which page is damaged, before it commits anything', async () => {
    const path = await freshPath();
    const backend = await opened(path);
    for (let i = 0; i < 5000; i++) put(backend, 'key', `k${i}`, 'v'.repeat(100));
    backend.mark(1, 1);
    const size = await backend.commit().then(() => backend.size());
    await backend.close();
    const file = await nodeDisk.open(path, 'readWrite');
    // This damages the headers of many pages, so that leaves in use are among them.
    for (let page = 20; page < size / 4096 / 2; page += 3) await file.writev([Buffer.alloc(8, 0xff)], page * 4096);
    await file.close();
    const damaged = await openBackend({ disk: nodeDisk, clock: nodeClock, path });
    if (!damaged.ok) throw new Error(damaged.error);
    const failure = new Promise<string>((resolve) => {
      damaged.value.onFailed = ({ message }) => resolve(message);
    });
    await expect(damaged.value.commit()).rejects.toThrow(/is corrupt: page \d+: it says that it is page/);
    expect(await failure).toMatch(/is corrupt: page \d+/);
    await damaged.value.close();
  });

  it('is sound after kill -9, with all that was said to be committed', { tags: 'slow' }, async () => {
    const writer = await buildWriter(scratch);
    const path = await freshPath();
    for (let round = 0; round < 2; round++) {
      const committed = await writeUntilKilled(writer, path, 12);
      const copy = `${path}.copy`;
      await cp(path, copy);
      const db = await BoltDb.open(nodeDisk, copy);
      expect(await check(db)).toEqual([]);
      await db.close();
      const backend = await opened(path);
      expect(backend.committedIndex).toBeGreaterThanOrEqual(committed);
      expect(revisionsIn(backend)).toEqual(revisionsAt(backend.committedIndex));
      await backend.close();
    }
  });
});

describe('page checksums', () => {
  const pageSize = 1024;
  const value = 'v'.repeat(700);

  async function flipBit(path: string, at: number): Promise<void> {
    const file = await open(path, 'r+');
    const byte = Buffer.alloc(1);
    await file.read(byte, 0, 1, at);
    byte[0] = (byte[0] ?? 0) ^ 4;
    await file.write(byte, 0, 1, at);
    await file.close();
  }

  async function filled(path: string): Promise<Backend> {
    const backend = await opened(path, { sumsPath: `${path}.sums`, pageSize, cacheBytesMax: 0 });
    for (let index = 1; index <= 3_600; index++) {
      put(backend, 'key', `k${String(index).padStart(6, '0')}`, value);
      backend.mark(index, 1);
      if (index % 600 === 0) await backend.commit();
    }
    return backend;
  }

  it('find a page that has changed since its commit, and say so at once', async () => {
    const path = await freshPath();
    const backend = await filled(path);
    const failures: string[] = [];
    backend.onFailed = ({ message }) => failures.push(message);
    await flipBit(path, 2_000 * pageSize + 700);
    expect(() => contentOf(backend)).toThrow(`database ${path} is corrupt: page 2000: `);
    expect(failures).toEqual([expect.stringContaining(`of bucket "key", has the checksum`)]);
    await backend.close();
  });

  it('are checked by a hash and at the start, too', async () => {
    const path = await freshPath();
    const backend = await filled(path);
    const failed = new Promise<unknown>((done) => {
      backend.onFailed = ({ cause }) => done(cause);
    });
    await flipBit(path, 2_000 * pageSize + 700);
    await expect(backend.hash()).rejects.toThrow(`database ${path} is corrupt: page 2000: `);
    expect(isCorruption(await failed)).toBe(true);
    await backend.close();
    const again = await opened(path, { sumsPath: `${path}.sums`, pageSize });
    await expect(again.commit()).rejects.toThrow(`database ${path} is corrupt: page 2000: `);
    await again.close();
  });
});
