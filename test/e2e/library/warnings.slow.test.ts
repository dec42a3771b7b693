/** Warnings arrive from a real cluster, and fail a test with `failOnWarnings`. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type ClusterOptions, startCluster } from 'clusterctl';
import { execa } from 'execa';
import { expect, it, onTestFinished } from 'vitest';
import { until } from '../../support/until.ts';

const bin = join(import.meta.dirname, '../../../bin/clusterctl');

async function start(options: ClusterOptions) {
  const cluster = await startCluster({ recovery: 'etcd', ...options });
  onTestFinished(() => cluster.close());
  return cluster;
}

function newFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

/** Resolves to the codes of the warnings with which a call rejects. */
async function codesOf(call: Promise<unknown>): Promise<readonly string[]> {
  const message = await call.then(() => '', String);
  return message === '' ? [] : (message.match(/(?<=\[)[\w-]+(?=\]$)/gm) ?? [message]);
}

async function put(url = ''): Promise<void> {
  const request = { method: 'POST', headers: { connection: 'close' }, body: '{"key":"YQ=="}' };
  expect((await fetch(`${url}/v3/kv/put`, request)).status).toBe(200);
}

it('each test of a shared cluster is judged by itself', { timeout: 120_000 }, async () => {
  const cluster = await start({ members: 1, links: true });
  const [relayed] = await cluster.endpointsOf('app');

  await cluster.partition({ isolate: 'app' });
  expect(await codesOf(cluster.reset())).toEqual(['no-effect']);

  // The client has left the relay, as a client does that syncs its endpoints.
  await put(relayed);
  await put(cluster.endpoints[0]);
  await cluster.reset();
  await cluster.during(cluster.partition({ isolate: 'app' }), () => put(cluster.endpoints[0]));
  expect(await codesOf(cluster.reset())).toEqual(['idle-cut']);

  cluster.acceptWarnings('fault-already-over');
  await cluster.during(cluster.change('compact'), () => {});
  expect(await codesOf(cluster.reset())).toEqual([]);

  await put(cluster.endpoints[0]);
  await cluster.during(cluster.change('compact'), () => {});
  expect(await codesOf(cluster.reset())).toEqual(['fault-already-over']);

  // A fault on the only member is a fault on all members, so the wait is about the recovery.
  await cluster.kill('etcd1', { for: '2s' });
  await cluster.newLeader({ within: '1m' });
  expect(await codesOf(cluster.reset())).toEqual([]);

  await expect(cluster.newLeader({ within: 100 })).rejects.toThrow('as before');
});

it('check() names a dead member, and close() and summary() report its crash', async () => {
  const folder = newFolder();
  writeFileSync(
    join(folder, 'Procfile'),
    'etcd: etcd\nweb: echo redis://a:secret@host; printf unfinished; exec sleep 600\n',
  );
  const cluster = await start({ procfile: join(folder, 'Procfile'), members: 3 });
  await cluster.during(cluster.kill('etcd3'), () => {});
  await cluster.caughtUp({ within: '1m' });
  await cluster.load();
  const status = async () => {
    const { stdout } = await execa(bin, ['status', '--json'], { env: cluster.env });
    const { processes }: { processes: { name: string; pid: number; state: string }[] } = JSON.parse(stdout);
    return processes.find(({ name }) => name === 'etcd2') ?? expect.fail(stdout);
  };
  process.kill((await status()).pid, 'SIGKILL');
  await until(async () => (await status()).state === 'stopped', { everyMs: 100 });

  await expect(cluster.check()).rejects.toThrow('etcd2 has exited');
  await expect(cluster.close()).rejects.toThrow(/etcd2 terminated by SIGKILL.*\[crash\].*^etcd2 \| /ms);

  const summary = await cluster.summary();
  expect(summary).toMatch(/leads in term.*f1: etcd3 is killed.*etcd2 terminated by SIGKILL unexpectedly.*^etcd2 \| /ms);
  expect(summary).toContain('web | redis://a:***@host\nweb | unfinished');
  expect(summary).not.toMatch(/^etcd[13] \| /m);
});

it('a session sends a warning in both fields, and fails its close', async () => {
  const requests = [
    { command: 'start', members: 1 },
    { command: 'fault', fault: 'restart etcd1' },
    { command: 'heal', id: 'f1' },
    { command: 'close' },
  ];
  const input = requests.map((request) => JSON.stringify(request)).join('\n');
  const { stdout } = await execa(bin, ['session'], { input, cwd: newFolder(), reject: false });
  expect(stdout.split('\n').map((line) => JSON.parse(line))).toMatchObject([
    { ok: true, warnings: [] },
    { ok: true, warnings: [] },
    { ok: true, warnings: [expect.any(String)], qualifiers: [{ level: 'warning', code: 'fault-already-over' }] },
    { ok: false, warnings: [], code: 'inconclusive' },
  ]);
});

it('a scenario whose command outlasts its fault passes with a hint, and says what it has checked', async () => {
  const cwd = newFolder();
  const steps =
    '[{ etcdctl: get missing }, { fault: pause leader, for: 5s }, { run: etcdctl --dial-timeout 1m --command-timeout 1m put a 1 }]';
  writeFileSync(join(cwd, 's.yaml'), `cluster: { members: 2 }\nsteps: ${steps}\n`);
  const args = ['chaos', 'run', 's.yaml', '--report', 'evidence'];
  const { stdout, exitCode } = await execa(bin, args, { cwd, reject: false });
  expect(exitCode, stdout).toBe(0);
  expect(stdout).toMatch(/get missing: found no key.*clusterctl's own load/s);
  expect(readFileSync(join(cwd, 'evidence/summary.md'), 'utf8')).toContain('**Hint:** s.yaml:2: the command began');
});
