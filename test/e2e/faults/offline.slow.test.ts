/** `offline` makes a member silent for the processes of the run and for the clients of a test. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { startCluster } from 'clusterctl';
import { execa } from 'execa';
import { afterAll, expect, it } from 'vitest';

const program = fileURLToPath(new URL('../../../bin/clusterctl', import.meta.url));
const cwd = mkdtempSync(join(tmpdir(), 'clusterctl-offline-'));
afterAll(() => rmSync(cwd, { recursive: true, force: true }));

/** Resolves to the status of a request that needs no quorum, or to the name of the error. */
function version(endpoint: string, timeoutMs: number): Promise<number | string> {
  return fetch(`${endpoint}/version`, { signal: AbortSignal.timeout(timeoutMs) }).then(
    async (response) => (await response.text()) && response.status,
    (error: Error) => error.name,
  );
}

it("silences a member for the library's endpoints, which an isolation does not", async () => {
  await using cluster = await startCluster({ links: true });
  const { name, endpoint } = await cluster.leader();
  expect(cluster.env['CLUSTERCTL_ENDPOINTS']).toBe(cluster.endpoints.join());
  await cluster.load();
  expect(await version(endpoint, 30_000)).toBe(200);

  await cluster.during(cluster.offline('leader'), async () => {
    const next = await cluster.newLeader();
    expect(next.name).not.toBe(name);
    expect([await version(endpoint, 500), await version(next.endpoint, 30_000)]).toEqual(['TimeoutError', 200]);
  });
  await cluster.during(cluster.partition({ isolate: name }), async () => {
    expect(await version(endpoint, 30_000)).toBe(200);
  });

  await cluster.change({ replace: 'follower', newAddress: true });
  const moved = await Promise.all(cluster.endpoints.map((url) => version(url, 30_000)));
  expect(moved).toEqual([200, 200, 200]);
  await cluster.check();
}, 120_000);

it.each(['auto', 'off'])(
  'fails a scenario whose application has no timeout, with the tap %s',
  async (tap) => {
    const app = `const [first] = process.env.CLUSTERCTL_ENDPOINTS.split(',');
require('http').createServer((_, response) => fetch(first + '/version').then((r) => r.text()).then((text) => response.end(text), () => response.writeHead(503).end())).listen(process.env.PORT, '127.0.0.1');`;
    writeFileSync(join(cwd, 'app.cjs'), app);
    writeFileSync(
      join(cwd, 'gone.yaml'),
      `run: node app.cjs
load: false
probes: { version: { http: "http://127.0.0.1:$PORT/", outage: 3s } }
steps: [{ fault: offline etcd1, for: 5s }]
settle: 1s
`,
    );
    const env = { TMPDIR: cwd, CLUSTERCTL_TAP: tap };

    const ran = await execa(program, ['chaos', 'run', 'gone.yaml'], { cwd, env, reject: false, all: true });

    expect(ran.all).toMatch(/^Cause: probe version/m);
    expect(ran.all).toContain('etcd1 is offline');
    expect(ran.exitCode).toBe(1);
  },
  120_000,
);
