/**
 * Counts the function calls that three members make for one put, with V8's coverage counters. Unlike a time, that count does not depend on
 * the machine or its load. Calls in Node's own JavaScript count too.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { EtcdClient } from '../../../src/etcd/client/etcd-client.ts';
import { bundledEtcd, TestMember } from './member.ts';

/** Runs in each member. At each SIGUSR2 it writes down the calls since the one before. */
const counter = `
if (require('node:worker_threads').isMainThread) {
  const session = new (require('node:inspector').Session)();
  session.connect();
  session.post('Profiler.enable');
  session.post('Profiler.startPreciseCoverage', { callCount: true });
  process.on('SIGUSR2', () => session.post('Profiler.takePreciseCoverage', (_, { result }) => {
    const calls = result.flatMap(({ url, functions }) =>
      functions.map(({ functionName, ranges }) => [url.startsWith('node:') ? url + ' ' + functionName : functionName, ranges[0].count]));
    require('node:fs').writeFileSync('calls.json', JSON.stringify(calls));
    console.log('calls are counted');
  }));
}`;

/** Heartbeats and commits of the database depend on the clock, so they are made rare. */
const flags = ['--heartbeat-interval=5000', '--election-timeout=50000', '--backend-batch-interval=1m'];

/** Resolves to the calls for one put at the leader, by the name of the function. Functions of the same name are counted together. */
export async function callsOfPut(puts: number, { binary = bundledEtcd } = {}): Promise<Map<string, number>> {
  const env = { CLUSTERCTL_NODE_OPTIONS: '--require ./counter.cjs' };
  const members = await Promise.all(
    [1, 2, 3].map((at) => TestMember.create({ name: `infra${at}`, binary, flags, env })),
  );
  const clients = members.map(({ endpoint }) => new EtcdClient({ endpoints: [endpoint] }));
  try {
    for (const { folder } of members) writeFileSync(join(folder, 'counter.cjs'), counter);
    const all = members.map(({ options }) => `${options.name}=${options.peerUrl}`);
    await Promise.all(members.map((member) => member.start([`--initial-cluster=${all}`]).ready));
    const leader = await leaderAmong(clients);
    for (const client of clients) if (client !== leader) client.close();
    await put(leader, 20);
    await Promise.all(members.map(count));
    // Something else may happen during a round, such as a probe or the first commit of a database. The one with the fewest calls counts.
    let fewest: Map<string, number> | null = null;
    for (let round = 0; round < 4; round++) {
      await put(leader, puts, round * puts);
      const calls = new Map<string, number>();
      for (const [name, times] of (await Promise.all(members.map(count))).flat()) {
        calls.set(name, (calls.get(name) ?? 0) + times / puts);
      }
      if (fewest === null || totalOf(calls) < totalOf(fewest)) fewest = calls;
    }
    return fewest ?? new Map();
  } finally {
    for (const client of clients) client.close();
    await Promise.all(members.map((member) => member.close()));
  }
}

/** Resolves to the client whose only endpoint is the leader. */
export async function leaderAmong(clients: readonly EtcdClient[]): Promise<EtcdClient> {
  for (const client of clients) {
    const status = await client.call('/etcdserverpb.Maintenance/Status', {});
    if (status.ok && status.value.header?.memberId === status.value.leader) return client;
  }
  throw new Error('no member leads');
}

/** Makes one put after the other, of 256 bytes each. */
export async function put(client: EtcdClient, times: number, first = 0): Promise<void> {
  for (let i = first; i < first + times; i++) {
    const answer = await client.call('/etcdserverpb.KV/Put', {
      key: Buffer.from(`key${i}`),
      value: Buffer.alloc(256, 'v'),
    });
    if (!answer.ok) throw new Error(`a put failed: ${answer.error.message}`);
  }
}

async function count(member: TestMember): Promise<[string, number][]> {
  const counted = member.waitForLog('calls are counted', member.log.length);
  member.process?.kill('SIGUSR2');
  await counted;
  return JSON.parse(readFileSync(join(member.folder, 'calls.json'), 'utf8'));
}

export function totalOf(calls: ReadonlyMap<string, number>): number {
  return [...calls.values()].reduce((sum, times) => sum + times, 0);
}

/** Returns the messages between members that these calls have sent: each passes `PeerTransport.#transmit`. */
export function messagesAmong(calls: ReadonlyMap<string, number>): number {
  return calls.get('#transmit') ?? Number.NaN;
}
