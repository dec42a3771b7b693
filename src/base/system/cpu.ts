/** Measures idle CPU time. A container sees all cores of its host, but may use only its quota. */
import { readFileSync } from 'node:fs';
import { availableParallelism, cpus } from 'node:os';
import { tryOr } from '../try-or.ts';

export interface CpuSample {
  readonly atMs: number;
  readonly hostCores: number;
  /** Summed over the cores of the host. */
  readonly idleMs: number;
  readonly totalMs: number;
  /** What the quota and the affinity allow. May be a fraction. */
  readonly usableCores: number;
  /** The CPU time of the container, or null if it is unknown. */
  readonly usedMs: number | null;
}

/** Reads cgroups of either version. */
export function sampleCpu(cgroup = '/sys/fs/cgroup'): CpuSample {
  const numberIn = (file: string, pattern = /^(\d+)/) =>
    Number(pattern.exec(tryOr(() => readFileSync(`${cgroup}/${file}`, 'utf8'), ''))?.[1]);
  const quota =
    numberIn('cpu.max') / numberIn('cpu.max', / (\d+)/) ||
    numberIn('cpu/cpu.cfs_quota_us') / numberIn('cpu/cpu.cfs_period_us');
  const sum = (values: readonly number[]) => values.reduce((a, b) => a + b, 0);
  const times = cpus().map((cpu) => cpu.times);
  return {
    atMs: performance.now(),
    hostCores: times.length,
    idleMs: sum(times.map(({ idle }) => idle)),
    totalMs: sum(times.flatMap(Object.values)),
    usableCores: Math.min(availableParallelism(), quota || Number.POSITIVE_INFINITY),
    usedMs: numberIn('cpu.stat', /^usage_usec (\d+)/m) / 1e3 || numberIn('cpuacct/cpuacct.usage') / 1e6 || null,
  };
}

/** Returns the share of the usable cores that both the quota and the host have left between two samples. Pure. */
export function idleShare(before: CpuSample, after: CpuSample): number {
  const { hostCores, usableCores } = after;
  const idleOnHost = (hostCores * (after.idleMs - before.idleMs)) / (after.totalMs - before.totalMs);
  const used =
    usableCores >= hostCores || before.usedMs === null || after.usedMs === null
      ? hostCores - idleOnHost
      : (after.usedMs - before.usedMs) / (after.atMs - before.atMs);
  return Math.min(idleOnHost, usableCores - used) / usableCores;
}
