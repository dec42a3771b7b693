import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { descriptorLimit, limiting, SoftLimits, setLimit } from '../../../src/faults/kinds/limit.ts';
import { type FaultTools, success } from '../../../src/faults/model/tools.ts';
import { stepsOf, undo } from './steps-of.ts';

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
    const tools = { processes: { all: () => [{ name: 'a', pids: () => [...pids] }] } };
    const limit = { resource: 'files', more: 10 } as const;
    const steps = stepsOf({ type: 'limit', target: 'a', limit }, tools);
    try {
      const before = limitNow(pids[0] ?? 0);
      expect(await steps.begin(new AbortController().signal)).toEqual(success);
      master.stdin.write('\n');
      const [output] = await once(master.stdout, 'data');
      pids.push(Number(output));
      expect(limitNow(Number(output))).not.toBe(before);
      expect(await undo(steps)).toEqual(success);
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
      const set = await setLimit(...order);
      running--;
      return set;
    });
    const tools = { processes: { all: () => [{ name: 'a', pids: () => [pid] }] } } as unknown as FaultTools;
    const stepsFor = (more: number) =>
      limiting({ type: 'limit', target: 'a', limit: { resource: 'files', more } }, tools, limits);
    try {
      const before = limitNow(pid);
      const faults = [stepsFor(5), stepsFor(10)];
      for (const fault of faults) expect(await fault.begin(new AbortController().signal)).toEqual(success);
      expect(limitNow(pid)).not.toBe(before);
      expect(await Promise.all(faults.map(undo))).toEqual([success, success]);
      expect([limitNow(pid), together]).toEqual([before, 1]);
    } finally {
      child.kill();
    }
  },
);
