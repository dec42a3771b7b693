/** The setting `recovery`, from the user to running members. test/simulator/recovery.test.ts has its timing. */
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, it, onTestFinished, vi } from 'vitest';
import { startCluster } from '../../support/clusters/lenient-cluster.ts';
import { freeClientPort, freePorts } from '../../support/machine/ports.ts';

const program = join(import.meta.dirname, '../../../bin/clusterctl');

function clusterctl(words: readonly string[], files: Readonly<Record<string, string>>, variable = '') {
  const cwd = mkdtempSync(join(tmpdir(), 'recovery-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text);
  return execa(program, words, { cwd, all: true, reject: false, env: { CLUSTERCTL_RECOVERY: variable } });
}

async function post(endpoint: string, path: string, body: object, timeoutMs = 60_000): Promise<string> {
  const signal = AbortSignal.timeout(timeoutMs);
  return (await fetch(`${endpoint}/v3/${path}`, { method: 'POST', body: JSON.stringify(body), signal })).text();
}

it('an isolated follower holds a renewal, and with recovery etcd delivers an abandoned write after the heal', async () => {
  // The follower must keep its leader during the cut.
  await using cluster = await startCluster({
    recovery: 'etcd',
    processes: false,
    flags: { 'election-timeout': 50_000 },
  });
  const leader = await cluster.leader();
  const follower = cluster.members.find(({ name }) => name !== leader.name) ?? expect.unreachable();
  const key = btoa('key');
  await post(follower.endpoint, 'lease/grant', { ID: 1, TTL: 600 });
  await cluster.partition({ isolate: follower.name });
  const renewal = post(follower.endpoint, 'lease/keepalive', { ID: 1 });
  const write = post(follower.endpoint, 'kv/put', { key, value: btoa('old') }, 2_000).catch(() => 'abandoned');
  expect(await Promise.race([renewal, write])).toBe('abandoned');
  await post(leader.endpoint, 'kv/put', { key, value: btoa('new') });
  await cluster.heal();
  expect(await renewal).toContain('"TTL":"600"');
  await expect.poll(() => post(leader.endpoint, 'kv/range', { key }), { timeout: 30_000 }).toContain(btoa('old'));
});

/** etcd waits this long for an open stream when it stops. */
const requestTimeoutMs = 7_000;

/** Resolves to how long `stop` takes while a client watches a key. */
async function msWithWatch(endpoint: string, stop: () => Promise<unknown>): Promise<number> {
  const watcher = execa(program, ['etcdctl', 'watch', 'key', '--rev=1', '--endpoints', endpoint], { reject: false });
  try {
    await post(endpoint, 'kv/put', { key: btoa('key') });
    await once(watcher.stdout, 'data');
    const startMs = performance.now();
    await stop();
    return performance.now() - startMs;
  } finally {
    watcher.kill();
    await watcher;
  }
}

it('by default, a restart in a test waits for a watch like etcd, and the end of the test does not', async () => {
  vi.stubEnv('CLUSTERCTL_RECOVERY', '');
  onTestFinished(() => void vi.unstubAllEnvs());
  await using cluster = await startCluster({ members: 1 });
  const [endpoint = ''] = cluster.endpoints;
  expect(await msWithWatch(endpoint, () => cluster.restart('etcd1'))).toBeGreaterThan(requestTimeoutMs - 1_000);
  await cluster.leader();
  expect(await msWithWatch(endpoint, () => cluster.close())).toBeLessThan(requestTimeoutMs - 2_000);
});

it('by default, a restart under start does not wait for a watch', async () => {
  const cwd = mkdtempSync(join(tmpdir(), 'recovery-'));
  const run = execa({ cwd, env: { CLUSTERCTL_RECOVERY: '' } });
  onTestFinished(() => run`${program} stop`.then(() => rmSync(cwd, { recursive: true })));
  const port = await freeClientPort(1);
  await run`${program} start --detach --members 1 --client-port ${port}`;
  const restart = () => run`${program} restart etcd1`;
  expect(await msWithWatch(`http://127.0.0.1:${port}`, restart)).toBeLessThan(requestTimeoutMs - 2_000);
});

it('by default, a member behind a script stops at once, unless its stop is asked for by name', async () => {
  const cwd = mkdtempSync(join(tmpdir(), 'recovery-'));
  const run = execa({ cwd, env: { CLUSTERCTL_RECOVERY: '' } });
  onTestFinished(() => run({ reject: false })`${program} stop`.then(() => rmSync(cwd, { recursive: true })));
  const [url = '', peer] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
  const flags = `--listen-client-urls ${url} --advertise-client-urls ${url} --listen-peer-urls ${peer}`;
  writeFileSync(join(cwd, 'member.sh'), `mkdir -p data && etcd --data-dir data ${flags}; true`);
  writeFileSync(join(cwd, 'Procfile'), 'db: sh member.sh');
  const msOf = async (...words: readonly string[]) => {
    await expect.poll(() => post(url, 'kv/range', { key: btoa('key') })).toContain('header');
    return msWithWatch(url, () => run`${program} ${words}`);
  };
  await run`${program} start --detach --set-ports=false`;
  expect(await msOf('restart', 'db')).toBeLessThan(requestTimeoutMs - 2_000);
  expect(await msOf('stop', 'db')).toBeGreaterThan(requestTimeoutMs - 1_000);
  await run`${program} restart db`;
  expect(await msOf('stop')).toBeLessThan(requestTimeoutMs - 2_000);
});

it.each([
  [[], 'slow', 'invalid value "slow" for CLUSTERCTL_RECOVERY: expected etcd or fast'],
  [['--recovery=fast', '--etcd=system'], '', 'recovery fast works only for the bundled etcd'],
])('start refuses the flags %j with the variable %j', async (flags, variable, error) => {
  const { all, exitCode } = await clusterctl(['start', '--members=1', ...flags], {}, variable);
  expect([exitCode, all]).toEqual([2, expect.stringContaining(error)]);
});
