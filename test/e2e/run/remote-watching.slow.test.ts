/** `--endpoints` shows a cluster that runs elsewhere, and writes only what it has been allowed to. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';
import { EtcdClient } from '../../../src/etcd/client/etcd-client.ts';
import { elsewhere } from '../../support/clusters/elsewhere.ts';
import { realProgram } from '../../support/real-etcd/real-etcd.ts';

// Each test runs many commands, one after the other.
vi.setConfig({ testTimeout: 180_000 });

const etcd = realProgram('etcd') ?? 'bundled';

it('watching changes nothing: no revision, lease, alarm, member or Raft index', async () => {
  const { endpoints, run, write, etcdctl } = await elsewhere({ members: 3, etcd });
  await etcdctl('put', 'theirs', 'x');
  await etcdctl('lease', 'grant', '600');
  // Listing alarms adds to the log itself.
  const lists = async () => [
    await etcdctl('alarm', 'list'),
    await etcdctl('lease', 'list'),
    await etcdctl('member', 'list'),
  ];
  const indexes = async () => {
    const all: { Status: { header: { revision: number }; raftIndex: number; raftTerm: number } }[] = JSON.parse(
      await etcdctl('endpoint', 'status', '--cluster', '-w=json'),
    );
    return all.map(({ Status }) => `${Status.header.revision} ${Status.raftIndex} ${Status.raftTerm}`);
  };
  const listed = await lists();
  await expect.poll(async () => new Set(await indexes()).size).toBe(1);
  const before = await indexes();

  const one = `--endpoints=${endpoints[0]}`;
  const scenario = {
    cluster: { endpoints, writePrefix: 'unused' },
    load: { gets: 20, watchers: 1 },
    probes: { up: { http: `${endpoints[0]}/version`, outage: '< 30s' } },
    steps: [{ wait: 'caught-up' }, { wait: '1s' }],
    expect: { leaderless: '< 30s', oneLeader: 'per-term', hashes: true, watches: false },
  };
  const [status, timeline, chaos, started] = await Promise.all([
    run(['status', '--cluster', one]),
    run(['timeline', one, '--duration=1s']),
    run(['chaos', 'run', write('watch.yaml', scenario)]),
    run(['start', '--detach', one]),
  ]);
  expect(started.all).toContain('the cluster is watched by supervisor');
  const [waited, killed, stopped] = [
    await run(['wait', '--for=leader']),
    await run(['fault', 'kill', 'leader']),
    await run(['run', 'stop', 'leader']),
  ];
  await run(['stop']);

  expect(status.stdout.match(/^etcd\d +(?:leader|follower) /gm), status.all).toHaveLength(3);
  expect(timeline.stdout).toMatch(/etcd\d leads in term \d+\n\nLEADER/);
  expect(chaos.exitCode, chaos.all).toBe(0);
  expect(waited.exitCode).toBe(0);
  expect(killed).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('there is no command for kill') });
  expect(stopped).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('runs elsewhere') });
  expect(await indexes()).toEqual(before);
  expect(await lists()).toEqual(listed);
});

it('a load stays below its prefix and is not confused by the writes, leases and compactions of others', async () => {
  const { endpoints, run, write, etcdctl, cwd } = await elsewhere({ members: 3, etcd });
  const theirs = ['chaos', 'chaos/load/keys/0000001', 'load/keys/0000001'];
  for (const key of theirs) await etcdctl('put', key, 'theirs');
  const load = { puts: 30, gets: 30, deletes: 5, swaps: 5, txns: 5, leases: 2, locks: 2, watchers: 3, timeout: '10s' };
  const steps = [{ wait: '3s', expect: { majority: 'accepts' } }];
  const file = write('load.yaml', { cluster: { endpoints }, load, steps });
  const running = run(['chaos', 'run', file, '--write-prefix=chaos', '--report=report']);

  const client = new EtcdClient({ endpoints });
  let isOver = false;
  let compactions = 0;
  const disturb = async () => {
    for (let round = 0; !isOver; round++) {
      const lease = await client.call('/etcdserverpb.Lease/LeaseGrant', { ttl: 60 });
      const id = lease.ok ? lease.value.id : 0n;
      const put = await client.call('/etcdserverpb.KV/Put', { key: Buffer.from('busy'), lease: id });
      await client.call('/etcdserverpb.Lease/LeaseRevoke', { id });
      const revision = put.ok && round % 10 === 0 ? put.value.header?.revision : undefined;
      if (revision !== undefined && (await client.call('/etcdserverpb.KV/Compact', { revision })).ok) compactions++;
    }
  };
  const [{ exitCode, all }] = await Promise.all([running.finally(() => (isOver = true)), disturb()]);
  client.close();

  expect(exitCode, all).toBe(0);
  expect(compactions).toBeGreaterThan(1);
  for (const check of ['lost writes', 'watches', 'leases', 'locks', 'hashes']) expect(all).toContain(check);
  const history = readFileSync(join(cwd, 'report/history.jsonl'), 'utf8');
  expect(history).not.toContain('"type":"compact"');
  expect(history.match(/"key":"(?!chaos\/[0-9a-f]{12}\/load\/).*?"/g)).toBeNull();
  expect((await etcdctl('get', '', '--prefix')).split('\n')).toEqual(theirs.flatMap((key) => [key, 'theirs']));
});

it('certificates and a login are taken as etcdctl takes them, and a stranger’s certificate is not', async () => {
  // So many logins at the usual cost would time out on a busy machine.
  const flags = { 'bcrypt-cost': 4 };
  const { outside, endpoints, run, write, etcdctl } = await elsewhere({ members: 1, tls: true, etcd, flags });
  await etcdctl('user', 'add', 'root:secret');
  await etcdctl('auth', 'enable');
  const { ETCDCTL_CACERT = '', ETCDCTL_CERT = '', ETCDCTL_KEY = '' } = outside.cluster.env;
  const status = [
    'status',
    `--endpoints=${endpoints[0]?.replace('https://', '')}`,
    '--cert',
    ETCDCTL_CERT,
    '--key',
    ETCDCTL_KEY,
  ];
  const trusting = [...status, '--cacert', ETCDCTL_CACERT];
  const cluster = { endpoints, cacert: ETCDCTL_CACERT, cert: ETCDCTL_CERT, key: ETCDCTL_KEY, writePrefix: 'chaos/' };
  const file = write('tls.yaml', {
    cluster,
    load: { puts: 5, gets: 5, watchers: 1 },
    steps: [
      { etcdctl: 'get x --dial-timeout=30s --command-timeout=30s', expect: { majority: 'accepts' } },
      { wait: '500ms' },
    ],
  });
  // One at a time, because a login has a timeout of seconds.
  const untrusted = await run([...status, '--user=root:secret']);
  const anonymous = await run(trusting);
  const wrong = await run([...trusting, '--user=root:guess']);
  const right = await run([...trusting, '--user=root'], { ETCDCTL_PASSWORD: 'secret' });
  const chaos = await run(['chaos', 'run', file, '--user=root', '--password=secret', '--json']);
  expect(untrusted).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('unknown authority') });
  expect(anonymous).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('add --user root') });
  expect(wrong).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('authentication failed') });
  expect(right.stdout, right.all).toMatch(/^etcd1 +leader /m);
  expect(chaos.exitCode, chaos.all).toBe(0);
  expect(chaos.all).not.toContain('secret');
});
