import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { idleShare, sampleCpu } from '../../../src/base/system/cpu.ts';

it.each([
  ['an idle container on a busy host', 4, 16, 1, 0.75],
  ['a container that uses its quota', 4, 60, 4, 0],
  ['an idle container on a saturated host', 4, 1, 0, 0.25],
  ['a machine without a quota', 64, 16, 1, 0.25],
])('idleShare counts the cores that are left to %s', (_, usableCores, idleOnHost, used, share) => {
  const before = { atMs: 0, hostCores: 64, idleMs: 0, totalMs: 0, usableCores, usedMs: 0 };
  expect(idleShare(before, { ...before, atMs: 1, idleMs: idleOnHost, totalMs: 64, usedMs: used })).toBe(share);
});

it.each([
  [2, { 'cpu.max': '50000 100000\n', 'cpu.stat': 'usage_usec 7000\nuser_usec 1\n' }],
  [1, { 'cpu/cpu.cfs_quota_us': '50000\n', 'cpu/cpu.cfs_period_us': '100000\n', 'cpuacct/cpuacct.usage': '7000000\n' }],
])('sampleCpu reads the quota and the usage of cgroup v%i', (_, files) => {
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-cgroup-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  }
  expect(sampleCpu(folder)).toMatchObject({ usableCores: 0.5, usedMs: 7 });
});
