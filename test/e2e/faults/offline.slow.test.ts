/** `offline` makes a member silent for the processes of the run and for the clients of a test. */
import { once } from 'node:events';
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
  // The load has connected directly, and has left no such connection.
  await cluster.offline('follower');
}, 120_000);

/** Connects to the first member at the address of etcd's member list, as a client does that syncs its endpoints. */
const syncing = `const [first] = process.env.CLUSTERCTL_ENDPOINTS.split(',');
const { members } = await (await fetch(first + '/v3/cluster/member/list', { method: 'POST', body: '{}' })).json();
const { port } = new URL(members.find(({ name }) => name === 'etcd1').clientURLs[0]);
const socket = (await import('node:net')).connect(port, '127.0.0.1');
socket.write('GET /version HTTP/1.1\\r\\nHost: a\\r\\n\\r\\n');
await (await import('node:events')).once(socket, 'data');`;
const refusal = /the test.* bypasses the relay: .*member list/;

it("is refused while a client of the library's caller has left the relay", async () => {
  await using cluster = await startCluster({ links: true });
  const script = `${syncing}console.log('connected'); process.stdin.resume().on('end', () => socket.destroy());`;
  const client = execa(process.execPath, ['--input-type=module', '-e', script], { env: cluster.env });
  await once(client.stdout, 'data');
  await expect(cluster.offline('etcd1')).rejects.toThrow(refusal);
  client.stdin.end();
  await client;
  await using fault = await cluster.offline('etcd1');
  expect(fault.targets).toEqual(['etcd1']);
}, 120_000);

it('is refused while the command of a test has left the relay', async () => {
  const fault = `(await import('node:child_process')).spawnSync(${JSON.stringify(program)}, ['fault', 'offline', 'etcd1'], { stdio: 'inherit' })`;
  writeFileSync(join(cwd, 'syncing.mjs'), `${syncing}process.exit(${fault}.status);`);
  const words = ['test', '--members', '3', '--links', '--', process.execPath, 'syncing.mjs'];

  const ran = await execa(program, words, { cwd, env: { TMPDIR: cwd }, reject: false, all: true });

  expect([ran.all, ran.exitCode]).toEqual([expect.stringMatching(refusal), 1]);
}, 120_000);

it('silences a member for the command of a test', async () => {
  const script = `const [first, second] = process.env.CLUSTERCTL_ENDPOINTS.split(',');
const version = (url, ms) => fetch(url + '/version', { signal: AbortSignal.timeout(ms) }).then((r) => r.status, (error) => error.name);
await version(first, 30_000);
(await import('node:child_process')).execFileSync(${JSON.stringify(program)}, ['fault', 'offline', 'etcd1']);
console.log('responses:', await version(first, 500), await version(second, 30_000));`;
  writeFileSync(join(cwd, 'test.mjs'), script);
  const words = ['test', '--members', '3', '--links', '--', process.execPath, 'test.mjs'];

  const ran = await execa(program, words, { cwd, env: { TMPDIR: cwd }, reject: false, all: true });

  expect([ran.all, ran.exitCode]).toEqual([expect.stringContaining('responses: TimeoutError 200'), 0]);
}, 120_000);

it('fails an application that throttles its changes, although the fault is due before the change', async () => {
  // It reads the copy of one member. Until the file `hurry` exists, it shows a change only 3 s later.
  const app = `const [first] = process.env.CLUSTERCTL_ENDPOINTS.split(',');
let shown = '';
const read = () => fetch(first + '/v3/kv/range', { method: 'POST', body: '{"key":"aw==","serializable":true}' }).then((r) => r.json());
(async () => { for (;;) {
  const value = atob((await read().catch(() => ({}))).kvs?.[0].value ?? '');
  await new Promise((resolve) => setTimeout(resolve, value === shown || require('fs').existsSync('hurry') ? 20 : 3000));
  shown = value;
} })();
require('http').createServer((_, response) => response.end(shown)).listen(process.env.PORT, '127.0.0.1');`;
  writeFileSync(join(cwd, 'throttled.cjs'), app);
  writeFileSync(
    join(cwd, 'throttled.yaml'),
    `run: node throttled.cjs
load: false
probes: { fresh: { put: k, http: "http://127.0.0.1:$PORT/", outage: 6s } }
steps: [{ wait: 1s }, { fault: partition --isolate etcd1, for: 6100ms }, { run: touch hurry }]
settle: 1s
`,
  );

  const ran = await execa(program, ['chaos', 'run', 'throttled.yaml'], {
    cwd,
    env: { TMPDIR: cwd },
    reject: false,
    all: true,
  });

  expect([ran.all, ran.exitCode]).toEqual([expect.stringContaining('the last change of k has not arrived'), 1]);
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
