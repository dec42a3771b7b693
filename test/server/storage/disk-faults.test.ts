import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { DiskFaults, syncDelayMaxMs } from '../../../src/server/storage/disk-faults.ts';
import { nodeDisk } from '../../../src/server/storage/node-disk.ts';

const folders: string[] = [];
afterEach(() => {
  vi.useRealTimers();
  for (const folder of folders.splice(0)) rmSync(folder, { recursive: true });
});

async function fileUnder(faults: DiskFaults) {
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-sync-'));
  folders.push(folder);
  return faults.wrap(nodeDisk).open(join(folder, 'file'), 'create');
}

describe('a disk under faults', () => {
  it('works as it is while nothing is ordered', async () => {
    const faults = new DiskFaults();
    const file = await fileUnder(faults);
    await file.writev([Buffer.from('abc')], 0);
    await file.datasync();
    expect(file.datasyncNow()).toBe(true);
    await file.sync();
    const bytes = Buffer.alloc(3);
    expect([await file.read(bytes, 0), bytes.toString(), await file.size(), faults.hits]).toEqual([3, 'abc', 3, 0]);
    await file.close();
  });

  it('is slow, then healthy again', async () => {
    const faults = new DiskFaults();
    const file = await fileUnder(faults);
    faults.set({ delayMs: 40, error: null, isFull: false });
    expect(file.datasyncNow()).toBe(false);
    const startMs = performance.now();
    await file.datasync();
    expect(performance.now() - startMs).toBeGreaterThanOrEqual(39);
    faults.set(null);
    await file.datasync();
    expect(faults.hits).toBe(1);
    await file.close();
  });

  it('fails as the operating system would, and only its syncs', async () => {
    const faults = new DiskFaults();
    const file = await fileUnder(faults);
    faults.set({ delayMs: 0, error: 'EIO', isFull: false });
    await file.writev([Buffer.from('abc')], 0);
    await expect(file.datasync()).rejects.toMatchObject({
      code: 'EIO',
      errno: -5,
      syscall: 'fdatasync',
      message: 'EIO: i/o error, fdatasync',
    });
    expect(file.datasyncNow()).toBe(false);
    await expect(file.sync()).rejects.toThrow('EIO: i/o error, fsync');
    expect(faults.hits).toBe(2);
    await file.close();
  });

  it('takes nothing while it is full, and recovers', async () => {
    const faults = new DiskFaults();
    const file = await fileUnder(faults);
    faults.set({ delayMs: 0, error: null, isFull: true });
    const error = { code: 'ENOSPC', message: 'ENOSPC: no space left on device, write' };
    await expect(file.writev([Buffer.from('abc')], 0)).rejects.toMatchObject(error);
    expect(() => file.writeNow(Buffer.from('abc'), 0)).toThrow(error.message);
    await expect(fileUnder(faults)).rejects.toThrow('ENOSPC: no space left on device, open');
    await file.sync();
    expect(faults.hits).toBe(3);
    faults.set(null);
    expect([file.writeNow(Buffer.from('abc'), 0), await file.size()]).toEqual([true, 3]);
    await file.close();
  });

  it('loses what was not synced when the power goes, and tells nobody of anything any more', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout'] });
    const faults = new DiskFaults();
    const [file, other] = [await fileUnder(faults), await fileUnder(faults)];
    await file.writev([Buffer.from('aaaa')], 0);
    const lost = faults.unsynced.losePower();
    expect(file.datasyncNow()).toBe(false);
    await file.writev([Buffer.from('bb')], 0);
    await file.datasync();
    await file.writev([Buffer.from('cc'), Buffer.from('c')], 1);
    file.writeNow(Buffer.from('ddd'), 3);
    await other.writev([Buffer.from('ee')], 0);
    let isTold = false;
    const told = () => {
      isTold = true;
    };
    expect(faults.unsynced.isPowerOff).toBe(false);
    await vi.advanceTimersByTimeAsync(100);
    expect(faults.unsynced.isPowerOff).toBe(true);
    void file.datasync().then(told);
    void other.sync().then(told);
    let lostBytes = 0;
    void lost.then((bytes) => {
      lostBytes = bytes;
    });
    await expect.poll(() => lostBytes).toBe(8);
    expect(file.writeNow(Buffer.from('x'), 0)).toBe(false);
    const bytes = Buffer.alloc(6);
    await file.read(bytes, 0);
    expect(bytes.toString()).toBe('bbaa\0\0');
    await other.read(bytes, 0);
    expect(bytes.subarray(0, 2).toString()).toBe('\0\0');
    expect(isTold).toBe(false);
  });

  it('refuses what it cannot do', () => {
    const faults = new DiskFaults();
    expect(faults.set({ delayMs: 0, error: 'EPERM', isFull: false })).toEqual({
      ok: false,
      error: 'unsupported sync error EPERM: expected one of EIO, ENOSPC, EDQUOT, EROFS',
    });
    expect(faults.set({ delayMs: syncDelayMaxMs, error: null, isFull: false }).ok).toBe(true);
    expect(faults.set({ delayMs: syncDelayMaxMs + 1, error: null, isFull: false }).ok).toBe(false);
  });
});
