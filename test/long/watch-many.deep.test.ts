/** `watch` on a large tree. */
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { execa } from 'execa';
import { expect, it } from 'vitest';
import { project } from '../e2e/supervisor-project.ts';
import { needsGit } from '../support/machine/git.ts';

const here = project();

/** Returns the processor time of a process in ticks of 10 ms. */
function ticksOf(pid: number | undefined): number {
  const [user, system] = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]?.split(' ').slice(11, 13) ?? [];
  return Number(user) + Number(system);
}

it('is idle beside 50,000 files, and restarts once for a checkout that changes 5,000', async (test) => {
  needsGit(test);
  const files = (step: number, text: string) =>
    Object.fromEntries(
      Array.from({ length: 50_000 / step }, (_, at) => [`src/${(at * step) % 2_003}/${at * step}.ts`, text]),
    );
  const git = (...args: string[]) =>
    execa('git', ['-c', 'user.name=test', '-c', 'user.email=test@example.com', ...args], { cwd: here.cwd });
  here.write({
    // Empty files have no blocks, which some disks take milliseconds to free.
    ...files(1, ''),
    Procfile: 'web: exec sleep 600\n',
    'clusterctl.yaml': 'processes: { web: { watch: ["src/**"] } }',
  });
  await git('init');
  for (const changes of [{}, files(10, 'newer')]) {
    here.write(changes);
    await git('add', '.');
    await git('commit', '--quiet', '--message', 'Change');
  }
  const started = here.run('start');
  await started.seen(/watching 50000 files/);
  // Node collects the garbage of the start some seconds later, so the quietest of several periods counts.
  const used: number[] = [];
  for (let period = 0; period < 4; period++) {
    const before = ticksOf(started.child.pid);
    await sleep(5_000);
    used.push(ticksOf(started.child.pid) - before);
  }
  expect(Math.min(...used)).toBeLessThanOrEqual(2);

  await git('checkout', '--quiet', 'HEAD~');
  await started.seen(/changed: restarting[\s\S]*Starting web/);
  // If a part of the checkout were still pending, the next file would join that part, and never be named.
  expect(started.lines).toContainEqual(expect.stringContaining('and 4999 more have changed'));
  here.write({ 'src/last.ts': '' });
  await started.seen(/src\/last.ts/);
  expect(started.lines.filter((line) => line.includes('changed'))).toEqual([
    expect.stringContaining('and 4999 more have changed'),
    'web | src/last.ts has changed: restarting',
  ]);
  expect((await started.endBy('SIGINT')).code).toBe(0);
  // Removing so many files can take longer than a hook may.
  await execa('rm', ['-rf', 'src', '.git'], { cwd: here.cwd });
});
