/**
 * Measures what watching ports costs an idle run with an open dashboard, including the CPU time of `lsof` and `ps`.
 *
 *   npm run bench -- ports
 */
import { spawn, spawnSync } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { PortObserver } from '../src/supervisor/observe/port-observer.ts';
import type { ProcessSpec } from '../src/supervisor/process/spec.ts';

const seconds = 120;
const processCount = 5;
const tickMs = 500;

async function watch(isScanning: boolean): Promise<void> {
  // The observer reads only these fields.
  const spec = { command: 'sleep', env: {}, port: null, ready: { type: 'started' } } as ProcessSpec;
  const children = Array.from({ length: processCount }, () => spawn('sleep', [String(seconds)]));
  const running = children.map(({ pid = 0 }) => ({ spec, pid, ready: true }));
  const observer = new PortObserver(
    () => running,
    () => {},
  );
  const timer = setInterval(() => observer.scanIfDue(), tickMs);
  if (isScanning) await sleep(seconds * 1000);
  clearInterval(timer);
  for (const child of children) child.kill();
}

/** Runs this file again under a shell, whose `times` also counts grandchildren. */
function cpuSecondsOf(mode: string): number {
  const { stdout } = spawnSync('/bin/sh', ['-c', '"$@"; times', 'sh', ...process.argv.slice(0, 2), mode], {
    encoding: 'utf8',
  });
  return [...stdout.matchAll(/(\d+)m([\d.]+)s/g)].reduce(
    (sum, [, minutes, rest]) => sum + 60 * Number(minutes) + Number(rest),
    0,
  );
}

const mode = process.argv[2];
if (mode === 'scan' || mode === 'baseline') await watch(mode === 'scan');
else {
  const percent = (100 * (cpuSecondsOf('scan') - cpuSecondsOf('baseline'))) / seconds;
  console.log(`watching ports for the first ${seconds} s: ${percent.toFixed(2)} % of a core (goal: below 1 %)`);
}
