/** nginx, a static Go program and PostgreSQL get the same verdicts with and without Docker's restrictions. Needs root. */
import { chmodSync, cpSync, mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { UserRuns } from '../support/faults/user-runs.ts';

const runs = new UserRuns();
const stack = join(runs.home, 'stack');
const page = 'http://127.0.0.1:$CLUSTERCTL_PORT_FRONT/';
afterAll(() => runs.remove());

beforeAll(async () => {
  cpSync(join(import.meta.dirname, '../testdata/container'), stack, { recursive: true });
  await execa('go', ['build', '-o', 'app', 'app.go'], { cwd: stack, env: { CGO_ENABLED: '0' } });
  await execa('cc', ['-o', 'other-kernel', 'other-kernel.c'], { cwd: runs.home });
}, 300_000);

describe.each([
  ['without restrictions', ''],
  ['as root in a container', '../other-kernel docker'],
  ['as a user in a container', '../other-kernel docker setpriv --reuid nobody --regid nogroup --clear-groups'],
])('%s', { timeout: 180_000 }, (_, wrapper) => {
  it.concurrent.each([
    ['app=db', 'APP=buggy', 1, 503],
    ['app=db', 'APP=fixed', 0, 503],
    ['front=app', 'FRONT=buggy', 1, 504],
    ['front=app', 'FRONT=fixed', 0, 504],
  ])('a partition of %s with %s exits with %i', async (link, variable, code, status) => {
    const cwd = mkdtempSync(join(runs.home, 'r'));
    cpSync(stack, cwd, { recursive: true });
    chmodSync(cwd, 0o777);
    const scenario = {
      cluster: { procfile: 'Procfile' },
      probes: { page: { http: page, outage: '< 2m', interval: '2s' } },
      steps: [{ fault: `partition --link ${link}`, expect: { http: { [page]: status } } }, { fault: 'heal --all' }],
      settle: '1s',
    };
    writeFileSync(join(cwd, 's.yaml'), JSON.stringify(scenario));
    const line = `${variable} ${wrapper} ../bin/clusterctl chaos run s.yaml --report evidence`;
    const env = { PATH: process.env['PATH'] ?? '', HOME: cwd, CLUSTERCTL_TAP: 'on' };
    const { exitCode, all } = await execa('sh', ['-c', line], { cwd, env, extendEnv: false, all: true, reject: false });
    expect(exitCode, all).toBe(code);
    expect(all).toContain(String(status));
    // Root cannot see the UDP sockets of another user's process. That gap does not concern TCP.
    expect(all).not.toMatch(
      /cannot see(?! process \d+ of \w+, and may miss its datagrams)|missed|no packet is dropped/,
    );
  });
});
