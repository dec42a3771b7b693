/** Measures the sweep of calls on the example double-charge, with the default `settleWithin`. */
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { execa } from 'execa';
import { seededRandom } from '../../src/base/algorithms/prng.ts';
import type { ScenarioResult } from '../../src/chaos/result/result.ts';
import { CallInterceptor } from '../../src/faults/calls/interceptor.ts';
import { CallLedger } from '../../src/faults/calls/ledger.ts';
import { clientPreface } from '../../src/server/http2/frame.ts';

/** The first bytes of a connection, and a request: for HTTP/2, a HEADERS frame and a DATA frame. */
const requests = {
  Redis: ['PING\r\n', '*1\r\n$4\r\nPING\r\n'],
  'HTTP/2': [clientPreface, '\0\0\x03\x01\x04\0\0\0\x01\x83\x86\x84\0\0\x02\0\x01\0\0\0\x01hi'],
} as const;

export async function printSweepRows(): Promise<void> {
  const cwd = mkdtempSync(join(tmpdir(), 'clusterctl-bench-'));
  const file = join(cwd, 'shop/explore.yaml');
  /** Resolves to the faults of the first stack, and the seconds from its start to the first line with each mark. */
  async function sweep(app: string) {
    const printedMs = new Map<string, number>();
    const options = { cwd, env: { APP: app }, reject: false };
    for await (const line of execa(resolve('bin/clusterctl'), ['chaos', 'explore', file, '--report', app], options))
      for (const mark of ['found/', '3 of 3'])
        if (line.includes(mark) && !printedMs.has(mark)) printedMs.set(mark, Date.now());
    const { faults = [], startedAt }: ScenarioResult = JSON.parse(
      readFileSync(join(cwd, app, 'sweep-1/result.json'), 'utf8'),
    );
    const secondsTo = (mark: string) =>
      (((printedMs.get(mark) ?? Number.NaN) - Date.parse(startedAt)) / 1_000).toFixed(1);
    return { faults, secondsTo };
  }
  try {
    cpSync('examples/chaos/double-charge', join(cwd, 'shop'), { recursive: true });
    writeFileSync(file, readFileSync(file, 'utf8').replace(/^ *settleWithin:.*\n/m, ''));
    const { faults } = await sweep('fixed');
    // Each trial before the first kill has one fault.
    const trials = faults.findIndex(({ command }) => command.includes('--kill-caller'));
    const trialsMs = (faults[trials]?.fromMs ?? Number.NaN) - (faults[0]?.fromMs ?? 0);
    const { secondsTo } = await sweep('buggy');
    console.log('| sweep of calls | measured | goal |\n|---|---|---|');
    console.log(`| trials a second, without restarts | ${((1_000 * trials) / trialsMs).toFixed(1)} | 10 |`);
    console.log(`| from the stack's start to a written finding | ${secondsTo('found/')} s | 15 s |`);
    console.log(`| to the end of its two repetitions | ${secondsTo('3 of 3')} s | |`);
    for (const [protocol, [first, request]] of Object.entries(requests))
      console.log(
        `| a request of ${protocol} on a link that is not counted | ${uncountedNs(first, request).toFixed(0)} ns | 0 |`,
      );
  } finally {
    rmSync(cwd, { recursive: true, force: true });
  }
}

/** Returns the CPU time that the interceptor adds to one chunk. */
function uncountedNs(first: string, request: string): number {
  const wire = { pass() {}, block: () => () => {}, reset() {}, end() {} };
  const hooks = { ledger: new CallLedger(seededRandom(1), () => 0), onHit: async () => {}, onSpent() {} };
  const interceptor = new CallInterceptor({ caller: 'web', server: 'db' }, wire, hooks);
  interceptor.push('up', Buffer.from(first));
  const [chunk, rounds, before] = [Buffer.from(request, 'latin1'), 1_000_000, process.cpuUsage()];
  for (let round = 0; round < rounds; round++) interceptor.push('up', chunk);
  return (1_000 * process.cpuUsage(before).user) / rounds;
}
