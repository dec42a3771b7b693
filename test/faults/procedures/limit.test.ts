import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { descriptorLimit, Limiting, SoftLimits, setLimit } from '../../../src/faults/procedures/limit.ts';
import type { ProcedureTools } from '../../../src/faults/procedures/steps.ts';

it.each([
  [[0, 1, 2], 0, 3],
  [[0, 1, 2, 5, 9], 0, 3],
  [[0, 1, 2, 5, 9], 2, 6],
  [[0, 1, 2, 5, 9], 3, 7],
  [[], 2, 2],
])('with %j open, %i more are possible below %i', (open, more, limit) => {
  expect(descriptorLimit(open, more)).toBe(limit);
});

function limitNow(pid: number): string | undefined {
  return /^Max open files +(\d+)/m.exec(readFileSync(`/proc/${pid}/limits`, 'latin1'))?.[1];
}

it.runIf(process.platform === 'linux')(
  'a healed limit does not stay with a worker that was started meanwhile',
  async () => {
    const master = spawn('sh', ['-c', 'while read -r _; do sleep 600 & echo $!; done'], { detached: true });
    const pids = [master.pid ?? 0];
    const tools = { processes: { all: () => [{ name: 'a', pids: () => [...pids] }] } } as unknown as ProcedureTools;
    const limit = { resource: 'files', more: 10 } as const;
    const limiting = new Limiting({ type: 'limit', name: 'a', limit }, tools, new SoftLimits());
    try {
      const before = limitNow(pids[0] ?? 0);
      expect(await limiting.begin(new AbortController().signal)).toBeNull();
      master.stdin.write('\n');
      const [said] = await once(master.stdout, 'data');
      pids.push(Number(said));
      expect(limitNow(Number(said))).not.toBe(before);
      expect(await limiting.end()).toBeNull();
      expect(pids.map(limitNow)).toEqual([before, before]);
    } finally {
      process.kill(-(master.pid ?? 0), 'SIGKILL');
    }
  },
);

it.runIf(process.platform === 'linux')(
  'two limits that are healed at once are taken back one after the other',
  async () => {
    const child = spawn('sleep', ['600']);
    const pid = child.pid ?? 0;
    let running = 0;
    let together = 0;
    const limits = new SoftLimits(async (...order) => {
      together = Math.max(together, ++running);
      const problem = await setLimit(...order);
      running--;
      return problem;
    });
    const tools = { processes: { all: () => [{ name: 'a', pids: () => [pid] }] } } as unknown as ProcedureTools;
    const limiting = (more: number) =>
      new Limiting({ type: 'limit', name: 'a', limit: { resource: 'files', more } }, tools, limits);
    try {
      const before = limitNow(pid);
      const faults = [limiting(5), limiting(10)];
      for (const fault of faults) expect(await fault.begin(new AbortController().signal)).toBeNull();
      expect(limitNow(pid)).not.toBe(before);
      expect(await Promise.all(faults.map((fault) => fault.end()))).toEqual([null, null]);
      expect([limitNow(pid), together]).toEqual([before, 1]);
    } finally {
      child.kill();
    }
  },
);
