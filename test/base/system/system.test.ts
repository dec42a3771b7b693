/** What every system must do. `npm run test:macos` runs this on Linux with the implementation for macOS. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { LockMode, Release } from '../../../src/base/system/api.ts';
import { lock as linuxLock } from '../../../src/base/system/linux-locks.ts';
import { system } from '../../../src/base/system/system.ts';
import { trySignal } from '../../../src/supervisor/process/alive.ts';
import { isLinux, isRunning, setsid } from '../../support/machine/processes.ts';
import { programOnPath } from '../../support/real-etcd/real-etcd.ts';

/** Starts a shell as the leader of a session. Resolves when it has printed a number. */
async function started(script: string): Promise<{ pid: number; said: number }> {
  const child = spawn('/bin/sh', ['-c', script], { detached: true, stdio: ['ignore', 'pipe', 'inherit'] });
  const pid = child.pid ?? 0;
  onTestFinished(() => trySignal(-pid, 'SIGKILL'));
  const said = Number(String(await once(child.stdout, 'data')));
  onTestFinished(() => trySignal(said, 'SIGKILL'));
  return { pid, said };
}

async function listener(host: string) {
  const server = createServer((socket) => socket.on('error', () => {}).resume());
  onTestFinished(() => void server.close());
  await once(server.listen(0, host), 'listening');
  return { server, port: (server.address() as AddressInfo).port };
}

describe('a process', () => {
  it('is listed among the descendants of the caller, or of an older process', async () => {
    const { pid, said: child } = await started('sleep 60 & echo $!; wait');
    const table = await system.environments();
    expect(table.ids([])).toEqual(expect.arrayContaining([process.pid, pid, child]));
    expect(table.ids([process.ppid])).toContain(process.ppid);
  });

  it('has a parent, a group, children and memory, can be suspended, and has no status after it exits', async () => {
    const { pid, said: child } = await started('sleep 60 & echo $!; wait');
    const status = system.status(pid);
    expect(status).toMatchObject({ parentId: process.pid, groupId: pid, isSuspended: false });
    const table = system.processes();
    expect(table.status(pid)?.startedAt).toBe(status?.startedAt);
    expect(table.children(pid)).toEqual([child]);
    expect(table.residentBytes(process.pid)).toBeGreaterThan(10_000_000);
    process.kill(pid, 'SIGSTOP');
    await expect.poll(() => system.status(pid)?.isSuspended, { timeout: 10_000 }).toBe(true);
    process.kill(child, 'SIGKILL'); // it stays a zombie, because its parent stands still
    await expect.poll(() => system.status(child), { timeout: 10_000 }).toBe(null);
  });

  it.runIf(isLinux)('keeps its status and its sockets after its main thread has exited', async ({ skip }) => {
    skip(programOnPath('python3') === null, 'needs python3');
    const { pid } = await started(`exec python3 -uc '
import ctypes, os, socket, threading, time
server = socket.create_server(("127.0.0.1", 0))
threading.Thread(target=time.sleep, args=(60,)).start()
os.write(1, b"%d" % os.getpid())
ctypes.CDLL(None).pthread_exit(None)'`);
    await expect.poll(() => readFileSync(`/proc/${pid}/stat`, 'utf8'), { timeout: 10_000 }).toContain(') Z ');
    expect([system.status(pid)?.groupId, system.isZombie(pid)]).toEqual([pid, false]);
    expect((await system.listeners())?.of(pid)).toHaveLength(1);
  });

  it('shows its environment', async () => {
    const { pid } = await started(
      `WANTED=a/b exec '${process.execPath}' -e 'console.log("0"); setInterval(Date, 1e3)'`,
    );
    expect((await system.environments()).environment(pid)?.split('\0')).toContain('WANTED=a/b');
  });

  it('is killed with its descendants in other sessions', async () => {
    const { pid, said: stray } = await started(`(${setsid} sh -c 'echo $$; exec sleep 60' & wait) & wait`);
    await system.killTree(pid);
    await expect.poll(() => [pid, stray].filter(isRunning), { timeout: 10_000 }).toEqual([]);
  });
});

describe('a port', () => {
  it('has one claim at a time, which does not block a server', async () => {
    const { port, server } = await listener('127.0.0.1');
    const release = await system.claimPort(port);
    expect(release).not.toBe(null);
    await once(server.close(), 'close');
    expect(await system.listenError('127.0.0.1', port)).toBe(null);
    expect(await system.claimPort(port)).toBe(null);
    await release?.();
    const again = await system.claimPort(port);
    expect(again).not.toBe(null);
    await again?.();
  });

  it.each(['127.0.0.1', '0.0.0.0'])('is taken while a server listens on %s', async (host) => {
    const { port, server } = await listener(host);
    expect(await system.listenError('127.0.0.1', port)).toBe('EADDRINUSE');
    expect(await system.listening([port])).toEqual([port]);
    expect(system.portHolder(port)?.pid).toBe(process.pid);
    await once(server.close(), 'close');
    expect(await system.listening([port])).toEqual([]);
    expect(system.portHolder(port)).toBe(null);
  });

  it('shows in both ends of a connection', async () => {
    const { port, server } = await listener('127.0.0.1');
    const socket = connect(port, '127.0.0.1');
    onTestFinished(() => void socket.destroy());
    await Promise.all([once(socket, 'connect'), once(server, 'connection')]);
    const ends = system.connections([process.pid]);
    expect(ends).toContainEqual({
      pid: process.pid,
      localPort: socket.localPort,
      remoteHost: socket.remoteAddress,
      remotePort: port,
    });
    expect(ends).toContainEqual({
      pid: process.pid,
      localPort: port,
      remoteHost: socket.localAddress,
      remotePort: socket.localPort,
    });
  });
});

describe('a lock', () => {
  type Lock = (path: string, mode: LockMode) => Promise<Release | null>;
  const withoutFlock: Lock = (path, mode) => linuxLock(path, mode, 'no-such-flock');

  /** Returns the pairs of modes in which a second lock can be had beside a first one. */
  async function pairsAllowed(first: Lock, second: Lock): Promise<string[]> {
    const folder = mkdtempSync(join(tmpdir(), 'clusterctl-lock-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const path = join(folder, 'db');
    writeFileSync(path, '');
    const allowed: string[] = [];
    for (const mode of ['shared', 'exclusive'] as const) {
      const release = await first(path, mode);
      expect(release).not.toBe(null);
      for (const other of ['shared', 'exclusive'] as const) {
        const beside = await second(path, other);
        if (beside !== null) allowed.push(`${mode} ${other}`);
        await beside?.();
      }
      await release?.();
    }
    return allowed;
  }

  it('is shared by readers only', async () => {
    expect(await pairsAllowed(system.lock, system.lock)).toEqual(['shared shared']);
  });

  it("excludes a tool from a member's files on Linux without flock(1)", async ({ skip }) => {
    skip(!isLinux, 'needs Linux');
    expect(await pairsAllowed(withoutFlock, withoutFlock)).toEqual(['shared shared']);
  });
});
