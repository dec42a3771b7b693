/** The setting `recovery`, from the user to running members. test/simulator/recovery.test.ts has its timing. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startCluster } from 'clusterctl';
import { execa } from 'execa';
import { expect, it, onTestFinished } from 'vitest';
import { recoveryNote } from '../../../src/faults/planning/recovery-note.ts';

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

it.each([
  ['nothing is set', '{}', 1],
  ['clusterctl.yaml sets fast', 'recovery: fast', 0],
])('a fault points to real etcd only without a setting: %s', async (_, settings, notes) => {
  const script = `"$0" fault compact && "$0" fault pause etcd1`;
  const { stderr, exitCode } = await clusterctl(['test', '--members=1', '--', 'sh', '-c', script, program], {
    'clusterctl.yaml': settings,
  });
  expect([exitCode, stderr.split(recoveryNote).length - 1]).toEqual([0, notes]);
});

it.each([
  ['--members 1', 'etcd1', 0],
  ['--members 1 -f Procfile', 'web\netcd1', 1],
])('start %s runs %j, and points to real etcd only with an application', async (flags, names, notes) => {
  const script = `"$0" start --detach ${flags} >&2 && "$0" run list && "$0" fault pause etcd1 >&2; "$0" stop >&2`;
  const { stdout, stderr } = await clusterctl(['exec', 'sh', '-c', script, program], {
    Procfile: 'web: sleep 1000',
    'clusterctl.yaml': 'basePort: none',
  });
  expect([stdout, stderr.split(recoveryNote).length - 1]).toEqual([names, notes]);
});

it('the result of a scenario without a setting points to real etcd', async () => {
  const scenario = 'cluster: { members: 1 }\nload: false\nsteps: [{ fault: restart etcd1 }]';
  const { stdout } = await clusterctl(['chaos', 'run', 's.yaml', '--json'], { 's.yaml': scenario });
  expect(JSON.parse(stdout).scenarios[0].warnings).toContainEqual(expect.stringContaining(recoveryNote));
});

it.each([
  [[], 'slow', 'invalid value "slow" for CLUSTERCTL_RECOVERY: expected etcd or fast'],
  [['--recovery=fast', '--etcd=system'], '', 'recovery fast works only for the bundled etcd'],
])('start refuses the flags %j with the variable %j', async (flags, variable, error) => {
  const { all, exitCode } = await clusterctl(['start', '--members=1', ...flags], {}, variable);
  expect([exitCode, all]).toEqual([2, expect.stringContaining(error)]);
});
