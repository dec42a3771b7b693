/** What a process has used, for benchmarks. Reads Linux's /proc. */
import { readFileSync } from 'node:fs';

const kernelTicksPerSecond = 100;

/** Returns the user and system time of a process with all its threads, in microseconds (proc(5), fields 14 and 15). */
export function cpuMicros(pid: number): number {
  return microsAt(pid, 14);
}

/** Returns the same for all children of this process that have ended, together with their own (fields 16 and 17). */
export function childrenCpuMicros(): number {
  return microsAt(process.pid, 16);
}

function microsAt(pid: number, userField: number): number {
  const stat = readFileSync(`/proc/${pid}/stat`, 'latin1');
  // The fields after the name begin with the third.
  const [user, system] = stat
    .slice(stat.lastIndexOf(')') + 2)
    .split(' ')
    .slice(userField - 3);
  return ((Number(user) + Number(system)) * 1e6) / kernelTicksPerSecond;
}

export function residentMegabytes(pid: number): number {
  return megabytes(`/proc/${pid}/status`, 'VmRSS');
}

/** Returns the largest resident set size so far. */
export function peakMegabytes(pid: number): number {
  return megabytes(`/proc/${pid}/status`, 'VmHWM');
}

/** Returns the proportional set size: each page is divided among the processes that share it, so the sizes of processes can be added. */
export function proportionalMegabytes(pid: number): number {
  return megabytes(`/proc/${pid}/smaps_rollup`, 'Pss');
}

function megabytes(file: string, field: string): number {
  return Number(new RegExp(`^${field}:\\s+(\\d+)`, 'm').exec(readFileSync(file, 'latin1'))?.[1] ?? 0) / 1024;
}

export function childrenOf(pid: number): readonly number[] {
  return (readFileSync(`/proc/${pid}/task/${pid}/children`, 'latin1').match(/\d+/g) ?? []).map(Number);
}
