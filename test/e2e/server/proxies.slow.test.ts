/** `etcd gateway` and `etcd grpc-proxy` as users start them. */
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Cluster } from 'clusterctl';
import { describe, expect, it, onTestFinished } from 'vitest';
import { createAuthority } from '../../support/certificates/certificates.ts';
import { TestWatch } from '../../support/clients/watch.ts';
import { clientOf, memberOf, scratchFolder } from '../../support/clusters/clusters.ts';
import { startCluster } from '../../support/clusters/lenient-cluster.ts';
import { startWritten } from '../../support/clusters/procfile.ts';
import { freePorts } from '../../support/machine/ports.ts';
import { newMember } from '../../support/member/discovery.ts';
import { bundledEtcd } from '../../support/member/member.ts';
import { page, startProxy, watching } from '../../support/member/proxy.ts';
import { run } from '../../support/real-etcd/real-etcd.ts';
import { until } from '../../support/until.ts';

const key = Buffer.from('k');

async function cluster(members: number, flags = {}): Promise<Cluster> {
  const started = await startCluster({ members, flags: { 'bcrypt-cost': 4, ...flags } });
  onTestFinished(() => started.close());
  return started;
}

async function ctl(endpoint: string, words: string, input = ''): Promise<string> {
  const args = [`--endpoints=${endpoint}`, ...words.split(' ')];
  const { stdout, stderr } = await run(join(dirname(bundledEtcd), 'etcdctl'), args, {}, { input });
  return stdout + stderr;
}

describe('a gRPC proxy', () => {
  it("gives nobody the cached reads or the events of another user, and passes on a member's refusals", async () => {
    const proxy = await startProxy('grpc-proxy', (await cluster(1)).endpoints);
    const client = clientOf(proxy);
    for (const name of ['root', 'ann']) await client.call('etcdserverpb.Auth/UserAdd', { name, password: 'p' });
    await client.call('etcdserverpb.Auth/UserGrantRole', { user: 'root', role: 'root' });
    await client.call('etcdserverpb.Auth/AuthEnable', {});
    const login = async (name: string) => {
      const outcome = await client.call('etcdserverpb.Auth/Authenticate', { name, password: 'p' });
      return { token: outcome.ok ? String(outcome.answer['token']) : '' };
    };
    const users = [await login('root'), await login('ann'), {}, { token: 'forged.1' }];
    const read = (metadata = {}) => client.call('etcdserverpb.KV/Range', { key, serializable: true }, { metadata });
    await until(
      async () => (await read(users[0])).ok && !(await page(proxy, '/proxy/metrics')).includes('cache_hits_total 0'),
    );
    const refusals = ['permission denied', 'user name is empty', 'invalid auth token'].map((text) =>
      expect.stringContaining(text),
    );
    const reads = await Promise.all(users.map(read));
    expect(reads.map((one) => one.ok || one.message)).toEqual([true, ...refusals]);
    const watches = [];
    for (const user of users) watches.push(...(await watching(proxy, user)));
    expect(watches).toEqual(['created', ...refusals]);
  });

  it('keeps its clients in a namespace, registers there, and passes on streams', async () => {
    const { endpoints } = await cluster(1, { 'etcd-version': '3.7' });
    const flags = ['--namespace=app/', '--resolver-prefix=proxies', '--resolver-ttl=60'];
    const [proxy, second] = await Promise.all([
      startProxy('grpc-proxy', endpoints, { flags }),
      startProxy('grpc-proxy', endpoints, { flags }),
    ]);
    const [direct, { endpoint }] = [endpoints.join(), proxy];
    await until(() => [proxy, second].every((one) => one.log().includes('registered session with lease')));
    expect((await ctl(endpoint, 'member list')).match(/127\.0\.0\.1:\d+/g)?.sort()).toEqual(
      [proxy, second].map((one) => one.endpoint.slice(7)).sort(),
    );
    const told = await watching(proxy);
    await clientOf({ endpoint: direct }).put('k', 'outside');
    await clientOf(proxy).put('k', '1');
    expect(await ctl(endpoint, 'txn', 'value("k") = "1"\n\nput l 2\nget k\n\n\n')).toBe('SUCCESS\n\nOK\n\nk\n1\n');
    expect(await ctl(direct, 'get app/a app/m')).toBe('app/k\n1\napp/l\n2\n');
    expect(await ctl(endpoint, '--etcd-version=3.7 get k m --stream')).toBe('k\n1\nl\n2\n');
    expect(await ctl(endpoint, 'del k m --range --prev-kv')).toBe('2\nk\n1\nl\n2\n');
    await expect.poll(() => told).toEqual(['created', 'k@5', 'k@7']);
    expect((await clientOf(proxy).snapshot()).length).toBeGreaterThan(4096);
  });

  it('is not blocked by watches and locks when the member allows few streams', async () => {
    const proxy = await startProxy('grpc-proxy', (await cluster(1, { 'max-concurrent-streams': 3 })).endpoints);
    const client = clientOf(proxy);
    const watches = [];
    for (const name of 'abcde') watches.push(await TestWatch.open(proxy, name));
    expect(await page(proxy, '/metrics')).toContain('etcd_debugging_mvcc_watch_stream_total 1\n');
    const lock = () => client.call('v3lockpb.Lock/Lock', { name: Buffer.from('Lock') });
    await lock();
    for (let i = 0; i < 5; i++) void lock();
    const locks = { key: Buffer.from('Lock/'), range_end: Buffer.from('Lock0'), count_only: true };
    await expect.poll(() => client.call('etcdserverpb.KV/Range', locks)).toMatchObject({ answer: { count: '6' } });
    await client.put('z', 'v');
    for (const watch of watches) {
      await watch.until(() => watch.keys.includes('z'));
      watch.close();
    }
  });

  it('ends only the stream of the client whose watch is too large for the member', async () => {
    const proxy = await startProxy('grpc-proxy', (await cluster(1, { 'max-request-bytes': 1000 })).endpoints);
    const told = await watching(proxy);
    const large = await TestWatch.open(proxy, 'x'.repeat(600_000));
    large.close();
    expect(large.failure).toContain('larger than max');
    await clientOf(proxy).put('k', 'v');
    await expect.poll(() => told).toEqual(['created', 'k@2']);
  });

  it('keeps streamed reads in order while a member is cut off', async () => {
    const members = await cluster(3, { 'etcd-version': '3.7' });
    const [lagging, current] = [memberOf(members, 0), memberOf(members, 1)];
    const flags = ['--experimental-serializable-ordering'];
    const { endpoint } = await startProxy('grpc-proxy', members.endpoints, { flags });
    await clientOf(current).put('k', 'old');
    await members.caughtUp();
    await members.partition({ isolate: lagging.name });
    await until(async () => (await clientOf(current).put('k', 'new', 1_000)).ok);
    const read = () => ctl(endpoint, '--etcd-version=3.7 --command-timeout=1s get k --stream --consistency=s');
    await until(async () => (await read()) === 'k\nnew\n');
    for (const _ of members.members) expect(await read()).not.toContain('old');
  });

  it('follows the members, so that it outlives the only one that it was given', async () => {
    const members = await cluster(3);
    const { name, endpoint } = memberOf(members, 0);
    const proxy = await startProxy('grpc-proxy', [endpoint], { flags: ['--endpoints-auto-sync-interval=50ms'] });
    await until(() => proxy.log().includes('set etcd endpoints by autoSync'));
    await members.kill(name);
    expect(await clientOf(proxy).get('k')).toMatchObject({ ok: true });
  });

  it('speaks TLS on both sides, and refuses a certificate that would make its clients a user', async () => {
    const folder = scratchFolder();
    const authority = createAuthority(folder);
    const { caFile } = authority;
    const [server, nameless] = [authority.issue('server', ['127.0.0.1']), authority.issue('', [])];
    expect(new X509Certificate(readFileSync(nameless.certFile)).subject).not.toMatch(/CN=./);
    const serving = [`--cert-file=${server.certFile}`, `--key-file=${server.keyFile}`, `--trusted-ca-file=${caFile}`];
    const showing = ({ certFile, keyFile }: typeof server) => [
      `--cacert=${caFile}`,
      `--cert=${certFile}`,
      `--key=${keyFile}`,
    ];
    const member = await newMember({ scheme: 'https', flags: [...serving, '--peer-auto-tls'] });
    await member.start().ready;
    const secure = async (flags: readonly string[]) =>
      (await startProxy('grpc-proxy', [member.endpoint], { flags: [...flags, ...showing(nameless)] })).endpoint.replace(
        'http',
        'https',
      );
    const endpoint = await secure(serving);
    expect(await ctl(endpoint, `${showing(server).join(' ')} put k v`)).toBe('OK\n');
    expect(await ctl(endpoint, `--cacert=${caFile} --command-timeout=1s get k`)).toContain('Error: ');
    expect(await ctl(await secure(['--auto-tls', `--data-dir=${folder}`]), '--insecure-skip-tls-verify get k')).toBe(
      'k\nv\n',
    );
    const named = await run(bundledEtcd, ['grpc-proxy', 'start', `--endpoints=${member.endpoint}`, ...showing(server)]);
    expect(named).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('cert has non empty Common Name (server)'),
    });
  });
});

it('status lists grpc-proxy as a proxy, not a member', async () => {
  const address = `127.0.0.1:${(await freePorts(1))[0]}`;
  const entries = [`front: etcd grpc-proxy start --listen-addr=${address} --endpoints=$CLUSTERCTL_ENDPOINTS`];
  const started = await startWritten(['etcd'], { entries });
  onTestFinished(() => started.close());
  expect(await clientOf({ endpoint: `http://${address}` }).get('k')).toMatchObject({ ok: true });
  expect(started.members.map(({ name }) => name)).toEqual(['etcd1']);
  const clusterctl = join(dirname(bundledEtcd), '../../bin/clusterctl');
  expect((await run(clusterctl, ['status', '--cluster'], started.env)).stdout).toContain(
    `\nfront: a proxy at ${address}, running\n`,
  );
});

it('a gateway leaves out members that are down, and uses one that is back at once if it has no other', async () => {
  const [member, [unused]] = await Promise.all([newMember(), freePorts(1)]);
  const gateway = await startProxy('gateway', [`127.0.0.1:${unused}`, member.endpoint]);
  await expect(page(gateway, '/version')).rejects.toThrow();
  await member.start().ready;
  const value = 'v'.repeat(1_000_000);
  expect(await clientOf(gateway).put('k', value)).toMatchObject({ ok: true });
  expect(await ctl(gateway.endpoint, 'get k --print-value-only')).toBe(`${value}\n`);
  expect(await page(gateway, '/health')).toContain('"health":"true"');
  expect(gateway.log()).toContain(`"activated","address":"${member.endpoint.slice(7)}"`);
});

it.for([
  ['gateway start --nope', 'Error: unknown flag: --nope\nUsage:\n  etcd gateway start [flags]'],
  ['gateway start --listen-addr=PORT', 'failed to validate listen address'],
  [
    'gateway start --endpoints=localhost',
    'error parsing endpoint "localhost": address localhost: missing port in address',
  ],
  [
    'gateway start --listen-addr=127.0.0.1:PORT --endpoints=localhost:PORT',
    "should not resolve to the proxy's listen addr",
  ],
  ['grpc-proxy start --endpoints= ', 'no endpoints found'],
  ['grpc-proxy start --endpoints=127.0.0.1:PORT --resolver-prefix=p', 'invalid resolver-ttl 0'],
  ['grpc-proxy start --endpoints=127.0.0.1:PORT --experimental-leasing-prefix=p', 'is not supported'],
] as const)('etcd %s is refused', async ([words, text]) => {
  const [port] = await freePorts(1);
  const { code, stderr } = await run(bundledEtcd, words.replaceAll('PORT', `${port}`).trim().split(' '));
  expect([code, stderr]).toEqual([1, expect.stringContaining(text)]);
});
