/** Records the CPU time of each test file for CI's summary, including that of the child processes which have been reaped. */
import { readFileSync } from 'node:fs';
import { afterAll } from 'vitest';
import { isLinux } from '../machine/processes.ts';

declare module 'vitest' {
  interface TaskMeta {
    cpuSeconds?: number;
  }
}

const ticksPerSecond = 100;

/** Sums the fields utime, stime, cutime and cstime of proc_pid_stat(5). */
function cpuSeconds(): number {
  const fields = readFileSync('/proc/self/stat', 'latin1').replace(/.*\) /, '').split(' ');
  return fields.slice(11, 15).reduce((sum, ticks) => sum + Number(ticks), 0) / ticksPerSecond;
}

if (isLinux) {
  const start = cpuSeconds();
  // biome-ignore lint/correctness/noEmptyPattern: Vitest requires a pattern for the fixtures
  afterAll(({}, file) => {
    file.meta.cpuSeconds = cpuSeconds() - start;
  });
}
