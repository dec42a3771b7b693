/** Locks and elections: real etcdctl before bundled members, and the services of both side by side. */
import { type ChildProcess, spawn } from 'node:child_process';
import { dirname, join } from 'node:path';
import type { Cluster, ClusterOptions } from 'clusterctl';
import { afterEach, describe, expect, it } from 'vitest';
import type { Result } from '../../src/base/result.ts';
import { type CallFailure, errorText, statusText } from '../../src/etcd/client/call-failure.ts';
import { EtcdClient } from '../../src/etcd/client/etcd-client.ts';
import { ServerStream } from '../../src/etcd/client/server-stream.ts';
import { startCluster } from '../support/clusters/lenient-cluster.ts';
import { bundledEtcd } from '../support/member/member.ts';
import { realProgram } from '../support/real-etcd/real-etcd.ts';
import { until } from '../support/until.ts';

const realEtcd = realProgram('etcd');
const bundledEtcdctl = join(dirname(bundledEtcd), 'etcdctl');

const closers: (() => Promise<void> | void)[] = [];
afterEach(async () => {
  for (const close of closers.splice(0).reverse()) await close();
});

async function start(options: ClusterOptions = {}): Promise<Cluster> {
  const cluster = await startCluster(options);
  closers.push(() => cluster.close());
  return cluster;
}

function clientOf(cluster: Cluster): EtcdClient {
  const client = new EtcdClient({ endpoints: cluster.endpoints.slice(0, 1) });
  closers.push(() => client.close());
  return client;
}

/** Resolves when this many clients hold or await the lock or the election. */
async function queued(client: EtcdClient, name: string, count: number): Promise<void> {
  const range = { key: Buffer.from(`${name}/`), rangeEnd: Buffer.from(`${name}0`) };
  await until(async () => {
    const answer = await client.call('/etcdserverpb.KV/Range', range);
    return answer.ok && answer.value.count === count;
  });
}

/** Starts etcdctl, whose lines can be awaited one by one. */
function running(
  etcdctl: string,
  cluster: Cluster,
  ...args: string[]
): { readonly child: ChildProcess; line(): Promise<string> } {
  const child = spawn(etcdctl, [`--endpoints=${cluster.endpoints}`, ...args], { stdio: ['ignore', 'pipe', 'inherit'] });
  closers.push(() => void child.kill('SIGKILL'));
  const lines: string[] = [];
  const readers: ((line: string) => void)[] = [];
  let rest = '';
  child.stdout.on('data', (chunk: Buffer) => {
    const parts = (rest + chunk.toString()).split('\n');
    rest = parts.pop() ?? '';
    for (const part of parts) {
      const reader = readers.shift();
      if (reader === undefined) lines.push(part);
      else reader(part);
    }
  });
  const line = async () => lines.shift() ?? new Promise<string>((resolve) => readers.push(resolve));
  return { child, line };
}

describe.skipIf(realEtcd === null).each([
  ['real', realProgram('etcdctl') ?? ''],
  ['bundled', bundledEtcdctl],
])('%s etcdctl before bundled members', (_, etcdctl) => {
  it('locks, and hands the lock over', async () => {
    const cluster = await start();
    const first = running(etcdctl, cluster, 'lock', 'name');
    expect(await first.line()).toMatch(/^name\/[0-9a-f]+$/);
    const second = running(etcdctl, cluster, 'lock', 'name');
    let isHandedOver = false;
    const next = second.line().finally(() => {
      isHandedOver = true;
    });
    await queued(clientOf(cluster), 'name', 2);
    expect(isHandedOver).toBe(false);
    first.child.kill('SIGINT');
    expect(await next).toMatch(/^name\/[0-9a-f]+$/);
  });

  it('elects, and tells those who listen', async () => {
    const cluster = await start();
    const listener = running(etcdctl, cluster, 'elect', '--listen', 'name');
    const first = running(etcdctl, cluster, 'elect', 'name', 'one');
    const key = await first.line();
    expect([key, await first.line()]).toEqual([expect.stringMatching(/^name\/[0-9a-f]+$/), 'one']);
    expect([await listener.line(), await listener.line()]).toEqual([key, 'one']);
    running(etcdctl, cluster, 'elect', 'name', 'two');
    first.child.kill('SIGINT');
    expect([await listener.line(), await listener.line()]).toEqual([expect.not.stringContaining(key), 'two']);
  });
});

const [Lock, Election] = ['/v3lockpb.Lock', '/v3electionpb.Election'] as const;

/** Uses the services in a fixed order, and returns what they have answered, without what differs between any two clusters. */
async function story(cluster: Cluster): Promise<string[]> {
  const client = clientOf(cluster);
  const told: string[] = [];
  const leases = new Map<string, string>();
  const plain = (value: unknown): string =>
    JSON.stringify(value, (name, item) => {
      if (/^(?:clusterId|memberId|raftTerm)$/.test(name)) return 'set';
      if (typeof item === 'bigint') return leases.get(item.toString(16)) ?? 'new lease';
      if (item?.type !== 'Buffer') return item;
      return Buffer.from(item.data)
        .toString()
        .replace(/(?<=\/)[0-9a-f]+$/, (hex) => leases.get(hex) ?? 'new lease');
    });
  const tell = async <T>(what: string, call: Promise<Result<T, CallFailure>>): Promise<T | null> => {
    const answer = await call;
    told.push(`${what}: ${answer.ok ? plain(answer.value) : statusText(answer.error)}`);
    return answer.ok ? answer.value : null;
  };
  const grant = async (name: string): Promise<bigint> => {
    const lease = await client.call('/etcdserverpb.Lease/LeaseGrant', { ttl: 600 });
    if (!lease.ok) throw new Error(errorText(lease.error));
    leases.set(lease.value.id.toString(16), name);
    return lease.value.id;
  };

  const [one, two] = [await grant('one'), await grant('two')];
  const name = Buffer.from('n');
  const held = await tell('lock', client.call(`${Lock}/Lock`, { name, lease: one }));
  await tell('again', client.call(`${Lock}/Lock`, { name, lease: one }));
  await tell('unknown lease', client.call(`${Lock}/Lock`, { name, lease: 99n }));
  const leaving = new AbortController();
  const left = tell('left', client.call(`${Lock}/Lock`, { name, lease: two }, { signal: leaving.signal }));
  await queued(client, 'n', 2);
  leaving.abort();
  await left;
  await queued(client, 'n', 1);
  const waiting = client.call(`${Lock}/Lock`, { name, lease: two });
  await queued(client, 'n', 2);
  await tell('unlock', client.call(`${Lock}/Unlock`, { key: held?.key ?? name }));
  await tell('next', waiting);
  await tell('no key', client.call(`${Lock}/Unlock`, {}));
  await tell('no lease', client.call(`${Lock}/Lock`, { name: Buffer.from('own') }));

  const election = Buffer.from('e');
  const observed = new ServerStream(client, `${Election}/Observe`, { name: election })[Symbol.asyncIterator]();
  const observe = async (what: string) => told.push(`${what}: ${plain((await observed.next()).value)}`);
  await tell('no leader', client.call(`${Election}/Leader`, { name: election }));
  const run = (lease: bigint, value: string) =>
    client.call(`${Election}/Campaign`, { name: election, lease, value: Buffer.from(value) });
  const first = await tell('campaign', run(one, 'a'));
  await observe('the first leader');
  await tell('the same candidate with another value', run(one, 'b'));
  await observe('its value');
  const successor = run(two, 'c');
  await queued(client, 'e', 2);
  const leader = first?.leader ?? null;
  await tell('proclaim', client.call(`${Election}/Proclaim`, { leader, value: Buffer.from('d') }));
  await observe('what it proclaims');
  await tell('nobody proclaims', client.call(`${Election}/Proclaim`, {}));
  await tell('resign', client.call(`${Election}/Resign`, { leader }));
  await tell('the next leader', successor);
  await observe('its value');
  await tell('proclaim too late', client.call(`${Election}/Proclaim`, { leader, value: Buffer.from('e') }));
  await tell('resign again', client.call(`${Election}/Resign`, { leader }));
  await tell('leader', client.call(`${Election}/Leader`, { name: election }));
  return told;
}

describe.skipIf(realEtcd === null)('the services', () => {
  it('of a bundled member answer like those of a real one', async () => {
    const [real, bundled] = [await start({ members: 1, etcd: realEtcd ?? '' }), await start({ members: 1 })];
    expect(await story(bundled)).toEqual(await story(real));
  });
});
