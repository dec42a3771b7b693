/** Measures the sweep of calls on the example double-charge. The times come from the faults and checks of its first stack. */
import { mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { execa } from 'execa';
import { seededRandom } from '../../src/base/prng.ts';
import type { ScenarioResult } from '../../src/chaos/evidence/result.ts';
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
  async function firstStack(app: string): Promise<ScenarioResult> {
    const words = ['chaos', 'explore', resolve('examples/chaos/double-charge/explore.yaml'), '--report', app];
    await execa(resolve('bin/clusterctl'), words, { cwd, env: { APP: app }, reject: false });
    return JSON.parse(readFileSync(join(cwd, app, 'sweep-1/result.json'), 'utf8'));
  }
  try {
    const { faults = [] } = await firstStack('fixed');
    // Each trial before the first kill has one fault.
    const trials = faults.findIndex(({ command }) => command.includes('--kill-caller'));
    const trialsMs = (faults[trials]?.fromMs ?? Number.NaN) - (faults[0]?.fromMs ?? 0);
    const { durationMs, startedAt } = await firstStack('buggy');
    const writtenMs = statSync(join(cwd, 'found/order-1.yaml')).mtimeMs - Date.parse(startedAt);
    console.log('| sweep of calls | measured | goal |\n|---|---|---|');
    console.log(`| trials a second, without restarts | ${((1_000 * trials) / trialsMs).toFixed(1)} | 10 |`);
    console.log(`| from the stack's start to the first sight | ${(durationMs / 1_000).toFixed(1)} s | |`);
    console.log(`| to the finding, after two repetitions | ${(writtenMs / 1_000).toFixed(1)} s | 15 s |`);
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
