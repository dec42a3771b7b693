/** The example of an application under test: its scenario finds the mistake in the queue, and passes without it. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { afterAll, expect, it } from 'vitest';

const root = fileURLToPath(new URL('../..', import.meta.url));
const report = mkdtempSync(join(tmpdir(), 'clusterctl-queue-'));
afterAll(() => rmSync(report, { recursive: true }));

it.each([
  ['queue.js', 1, /failed +command node audit\.js: .* pays \d+ times for order/],
  ['queue-fixed.js', 0, /passed +command node audit\.js: .* orders, each of them once/],
])('with %s, the shop exits with %i', async (queue, code, finding) => {
  const scenario = join(root, 'examples/chaos/job-queue/leader-loss.yaml');
  const words = ['chaos', 'run', scenario, '--seed', '1', '--report', report];
  const { exitCode, all } = await execa(join(root, 'bin/clusterctl'), words, {
    all: true,
    reject: false,
    env: { QUEUE: queue, CLUSTERCTL_RECOVERY: '' },
  });
  expect(all).toMatch(finding);
  expect(exitCode).toBe(code);
});
