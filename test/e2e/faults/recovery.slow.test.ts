/** What operators do to a whole cluster, and what clients and checks make of it. */
import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type Cluster, startCluster } from 'clusterctl';
import { execa } from 'execa';
import { afterAll, describe, expect, it } from 'vitest';
import type { ScenarioResult } from '../../../src/chaos/evidence/result.ts';
import { TestClient } from '../../support/client.ts';
import { FaultRun } from '../../support/fault-run.ts';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const cwd = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
afterAll(() => rmSync(cwd, { recursive: true, force: true }));

function etcdctl(env: Readonly<Record<string, string>>, ...words: readonly string[]) {
  const endpoints = { ETCDCTL_ENDPOINTS: env['CLUSTERCTL_ENDPOINTS'] ?? '' };
  return execa(join(root, 'dist/shims/etcdctl'), words, { env: { ...env, ...endpoints }, reject: false });
}

/** Resolves to a line for each step and each check of a scenario. */
async function resultsOf(scenario: string, env: Readonly<Record<string, string>> = {}): Promise<readonly string[]> {
  writeFileSync(join(cwd, 'a.yaml'), scenario);
  await execa(join(root, 'bin/clusterctl'), ['chaos', 'run', 'a.yaml', '--report', 'out'], { cwd, env, reject: false });
  const { steps, checks }: ScenarioResult = JSON.parse(readFileSync(join(cwd, 'out/result.json'), 'utf8'));
  return [...steps, ...checks].map(({ outcome, name, detail }) => `${outcome} ${name}: ${detail}`);
}

/** Resolves to the revision of a write. */
async function put(run: FaultRun, name: string): Promise<number> {
  await run.until('all agree', () => run.agrees());
  const client = new TestClient(run.clientUrl(name));
  const outcome = await client.put('key', 'value', 10_000);
  client.close();
  if (!outcome.ok) throw new Error(JSON.stringify(outcome));
  return Number((outcome.answer['header'] as { revision: string }).revision);
}

describe('a restore', () => {
  it('hands out the same revisions again, also on a member that was down, unless it raises them', async () => {
    await using run = await FaultRun.start({ members: 3 });
    expect(await run.refusal('restore')).toContain('there is no snapshot yet');
    await put(run, 'etcd1');
    await run.do('snapshot');
    await run.until('all agree', () => run.agrees());
    expect(await run.refusal('restore')).toContain('nothing was written since the snapshot (revision 2)');
    expect([await put(run, 'etcd1'), await put(run, 'etcd2')]).toEqual([3, 4]);

    await run.do('kill', 'etcd3');
    await run.do('restore');
    expect(await run.member('etcd3')).toBeNull();
    await run.do('heal', '--all');
    expect(await put(run, 'etcd3')).toBe(3);

    await run.do('restore', '--bump-revision', '1000');
    expect(await put(run, 'etcd1')).toBe(1003);
    await run.do('alarm', 'etcd1', '--nospace');
    expect(await run.refusal('restore')).toContain('heal that fault first');
  });
});

describe('a rotation of certificates', () => {
  it('locks out a client that has kept its old files, and no other', async () => {
    await using cluster = await startCluster({ members: 1, tls: true });
    const old = (variable: string) => {
      copyFileSync(cluster.env[variable] ?? '', join(cwd, variable));
      return { [variable]: join(cwd, variable) };
    };
    const kept = [old('ETCDCTL_CACERT'), { ...old('ETCDCTL_CERT'), ...old('ETCDCTL_KEY') }];
    await cluster.change('rotate-certificates');
    const read = async (files: object, timeout: string) =>
      (await etcdctl({ ...cluster.env, ...files }, 'get', 'a', '--command-timeout', timeout)).exitCode;
    expect(await Promise.all([read({}, '30s'), ...kept.map((files) => read(files, '1s'))])).toEqual([0, 1, 1]);
  });
});

describe('a member that is replaced at a new address', () => {
  it('has other ports for clients and peers, which the next cluster in the same folder keeps', async () => {
    const stateDir = join(cwd, 'moved');
    await using cluster = await startCluster({ stateDir });
    const urls = async ({ env }: Cluster): Promise<readonly string[]> =>
      (await etcdctl(env, 'member', 'list', '--command-timeout=30s')).stdout.match(/http:[^,]+/g) ?? [];
    const before = await urls(cluster);
    await cluster.load({ puts: 10, watchers: 1 });
    await cluster.change({ replace: 'etcd2', newAddress: true });
    await cluster.check();
    const after = await urls(cluster);
    expect(after.filter((url) => !before.includes(url))).toEqual([expect.any(String), cluster.endpoints[1]]);
    await cluster.close();
    await using next = await startCluster({ stateDir });
    expect([next.endpoints, await urls(next)]).toEqual([cluster.endpoints, after]);
  });
});

describe('a scenario', () => {
  it('with authentication checks its load across a power failure and a restore, and gives everybody the user', async () => {
    const results = await resultsOf(
      `
cluster: { auth: { password: 0755 }, flags: { bcrypt-cost: 4 } }
run: test "$ETCDCTL_USER" = root:0755 && sleep 1000
setup: [{ run: '! env -u ETCDCTL_USER etcdctl --endpoints "$CLUSTERCTL_ENDPOINTS" get a' }]
load: { puts: 20/s, gets: 20/s, watchers: 1 }
steps:
  - { fault: snapshot }
  - { fault: partition --isolate leader }
  - { repeat: 2, do: [{ etcdctl: put a b --dial-timeout 30s --command-timeout 30s, on: majority }] }
  - { fault: heal --all }
  - { fault: kill all --lose-unsynced }
  - { fault: restore }
  - { fault: heal --all }
  - { wait: caught-up, within: 1m, expect: { majority: accepts } }
  - { etcdctl: get a --dial-timeout 30s --user root:0755 --count-only --write-out fields, on: leader }
`,
      { PATH: `${join(root, 'dist/shims')}:${process.env['PATH']}` },
    );
    expect(results.filter((line) => !line.startsWith('passed'))).toEqual([]);
    expect(results).toContainEqual(expect.stringMatching(/^passed etcdctl get a .*"Count" : 0/));
    expect(results).toContainEqual(
      expect.stringMatching(/^passed serializability: before the restore: .*; after the restore: /),
    );
  });

  it('names the login that the cluster refuses', async () => {
    const enable = ['user add root:pw', 'user grant-role root root', 'auth enable'].map(
      (line) => `{ etcdctl: ${line} }`,
    );
    // Among so many watchers, some are behind when their next watch is refused.
    const scenario = `cluster: { members: 1 }\nload: { puts: 50/s, watchers: 100 }\nsteps: [{ wait: 1s }, ${enable.join()}]`;
    expect(await resultsOf(scenario)).toContainEqual(
      expect.stringMatching(
        /^inconclusive load: .*rejected the credentials: etcdserver: user name is empty .*cluster\.auth/,
      ),
    );
  });
});
