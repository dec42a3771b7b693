import { mkdtempSync, readdirSync, readlinkSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import type { GroupLeader } from '../../../src/supervisor/process/leader.ts';
import { startOnPipes } from '../../../src/supervisor/process/on-pipes.ts';
import { closeEnds, PipePool, type Pipes, pipesIdIn } from '../../../src/supervisor/process/pipes.ts';

function programs(count: number): Parameters<PipePool['prepare']>[0] {
  return Array.from({ length: count }, () => ({ tty: false, generated: null, command: 'true', cwd: '/', env: {} }));
}

/** Takes pipes from the stock as soon as there are some. */
async function taken(stock: PipePool): Promise<Pipes | null> {
  for (;;) {
    let pipes: ReturnType<PipePool['take']> = null;
    await new Promise<void>((resolve) => {
      pipes = stock.take(resolve);
      if (pipes !== 'later') resolve();
    });
    if (pipes !== 'later') return pipes;
  }
}

async function outputOf(leader: GroupLeader | null): Promise<readonly string[]> {
  if (leader?.stdout == null || leader.stderr === null) throw new Error('it has not started');
  return Promise.all([text(leader.stdout), text(leader.stderr)]);
}

/** Returns how many ends of pipes this process has open. */
function openEnds(): number {
  const links = readdirSync('/proc/self/fd').map((descriptor) => {
    try {
      return readlinkSync(`/proc/self/fd/${descriptor}`);
    } catch {
      return ''; // it belonged to readdirSync
    }
  });
  return links.filter((link) => pipesIdIn(link) !== null).length;
}

describe.runIf(process.platform === 'linux')('a process on pipes', () => {
  it('can open /dev/stdout and /dev/stderr', async () => {
    const stock = new PipePool();
    const command = 'echo a > /dev/stdout; echo b > /dev/stderr; echo c | tee /dev/stderr';
    const leader = startOnPipes({ command, cwd: '/' }, process.env, await taken(stock), () => {});
    expect(await outputOf(leader)).toEqual(['a\nc\n', 'b\nc\n']);
    await stock.close();
  });

  it('reads nothing, and no end, from its standard input', async () => {
    const stock = new PipePool();
    const leader = startOnPipes(
      { command: 'read line; echo "read $?"', cwd: '/' },
      process.env,
      await taken(stock),
      () => {},
    );
    const output = outputOf(leader);
    const isOver = await Promise.race([output.then(() => true), new Promise((r) => setTimeout(r, 100, false))]);
    expect(isOver).toBe(false);
    process.kill(leader?.pid ?? 0, 'SIGTERM');
    expect(await output).toEqual(['', '']);
    await stock.close();
  });

  it('takes few descriptors in advance, however many processes are to start', async () => {
    await expect.poll(openEnds).toBe(0);
    const stock = new PipePool();
    stock.prepare(programs(24));
    let most = 0;
    for (let started = 0; started < 24; started++) {
      const pipes = await taken(stock);
      most = Math.max(most, openEnds());
      if (pipes === null) throw new Error('it has got no pipes');
      closeEnds([...pipes.ours, ...pipes.theirs]);
    }
    expect(most).toBeLessThan(100);
    await stock.close();
    expect(openEnds()).toBe(0);
  });

  it('gets pipes again after they could not be made once', async () => {
    const stock = new PipePool();
    const before = process.env['TMPDIR'];
    process.env['TMPDIR'] = '/no such folder';
    try {
      expect(await new Promise((resolve) => stock.take(() => resolve(stock.take(() => {}))))).toBeNull();
    } finally {
      if (before === undefined) delete process.env['TMPDIR'];
      else process.env['TMPDIR'] = before;
    }
    const pipes = await taken(stock);
    expect(pipes).not.toBeNull();
    if (pipes !== null) closeEnds([...pipes.ours, ...pipes.theirs]);
    await stock.close();
  });

  it('is called when there are pipes for it, and not each time when others get some', async () => {
    const stock = new PipePool();
    const count = 40;
    let calls = 0;
    await new Promise<void>((resolve) => {
      let served = 0;
      const start = () => {
        const pipes = stock.take(() => {
          calls++;
          start();
        });
        if (pipes === 'later' || pipes === null) return;
        closeEnds([...pipes.ours, ...pipes.theirs]);
        if (++served === count) resolve();
      };
      for (let at = 0; at < count; at++) start();
    });
    expect(calls).toBe(count);
    await stock.close();
  });

  it('leaves no pipe open, whether it starts or not', async () => {
    await expect.poll(openEnds).toBe(0);
    const stock = new PipePool();
    stock.prepare(programs(4));
    expect(
      await outputOf(startOnPipes({ command: 'true', cwd: '/' }, process.env, await taken(stock), () => {})),
    ).toEqual(['', '']);
    const pipes = await taken(stock);
    const error = await new Promise((resolve) =>
      startOnPipes({ command: 'true', cwd: '/no such folder' }, process.env, pipes, resolve),
    );
    expect(error).toMatchObject({ code: 'ENOENT' });
    stock.prepare(programs(4));
    await stock.close(); // before more are being made
    await expect.poll(openEnds).toBe(0);
  });

  it('leaves no temporary folder when close() resolves, although mkfifo was running', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'ctl-pipes-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const stock = new PipePool();
    vi.stubEnv('TMPDIR', folder);
    stock.prepare(programs(4));
    vi.unstubAllEnvs();
    expect(readdirSync(folder)).toHaveLength(1);

    await stock.close();
    expect(readdirSync(folder)).toEqual([]);
  });

  it('leaves no pipe open if the run ends while they are being made', async () => {
    const stock = new PipePool();
    const start = new Promise((resolve) => stock.take(() => resolve(stock.take(() => {}))));
    await null; // mkfifo runs now, and its end cannot be known before the next turn
    const closed = stock.close();
    expect(await start).toBeNull();
    await closed;
    expect(openEnds()).toBe(0);
  });
});
