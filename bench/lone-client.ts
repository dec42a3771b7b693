/**
 * How long a client that sends one write at a time waits for three members, beside real etcd: `npm run bench -- lone-client [PUTS]`. Needs
 * REAL_ETCD_DIR.
 *
 * Each put goes to both clusters, one after the other and in random order, so that other programs on the machine slow both alike.
 */
import { loadavg } from 'node:os';
import { join, resolve } from 'node:path';
import { EtcdClient } from '../src/etcd/client/etcd-client.ts';
import { TestMember } from '../test/support/member.ts';
import { cpuMicros } from '../test/support/process-use.ts';

interface Subject {
  readonly name: string;
  readonly members: readonly TestMember[];
  readonly leader: EtcdClient;
  readonly follower: EtcdClient;
}

const valueBytes = 256;
const warmUpWriters = 50;
const warmUpPuts = 20_000;

const puts = Number(process.argv[2] ?? 2000);
const realFolder = process.env['REAL_ETCD_DIR'];
if (realFolder === undefined) {
  console.error('bench: set REAL_ETCD_DIR to a folder that holds etcd 3.6.5');
  process.exit(2);
}

/** Starts three members by themselves, because `startCluster()` would put real ones behind a proxy. */
async function start(name: string, binary: string): Promise<Subject> {
  const members = await Promise.all([1, 2, 3].map((at) => TestMember.create({ name: `infra${at}`, binary })));
  const all = members.map(({ options }) => `${options.name}=${options.peerUrl}`);
  try {
    await Promise.all(members.map((member) => member.start([`--initial-cluster=${all}`]).ready));
  } catch (error) {
    await Promise.all(members.map((member) => member.close()));
    throw error;
  }
  const clients = members.map(({ endpoint }) => new EtcdClient({ endpoints: [endpoint] }));
  let leader: EtcdClient | undefined;
  for (const client of clients) {
    const status = await client.call('/etcdserverpb.Maintenance/Status', {});
    if (status.ok && status.value.header?.memberId === status.value.leader) leader = client;
  }
  const follower = clients.find((client) => client !== leader);
  if (leader === undefined || follower === undefined) throw new Error(`${name} has no leader`);
  for (const client of clients) if (client !== leader && client !== follower) client.close();
  return { name, members, leader, follower };
}

async function put(client: EtcdClient, i: number): Promise<void> {
  const request = { key: Buffer.from(`key${i}`), value: Buffer.alloc(valueBytes, 'v') };
  const answer = await client.call('/etcdserverpb.KV/Put', request);
  if (!answer.ok) throw new Error(`a put failed: ${answer.error.message}`);
}

async function warmUp({ leader }: Subject): Promise<void> {
  let left = warmUpPuts;
  const writer = async (): Promise<void> => {
    while (left-- > 0) await put(leader, left);
  };
  await Promise.all(Array.from({ length: warmUpWriters }, writer));
}

function usedBy({ members }: Subject): number {
  return members.reduce((sum, { pid }) => sum + cpuMicros(pid), 0);
}

async function measure(title: string, subjects: readonly Subject[], at: 'leader' | 'follower'): Promise<void> {
  const measured = subjects.map((subject) => ({ subject, waits: [] as number[], cpuBefore: usedBy(subject) }));
  for (let i = 0; i < puts; i++) {
    const inTurn = Math.random() < 0.5 ? measured : measured.toReversed();
    for (const { subject, waits } of inTurn) {
      const begunMs = performance.now();
      await put(subject[at], i);
      waits.push((performance.now() - begunMs) * 1000);
    }
  }
  for (const { subject, waits, cpuBefore } of measured) {
    waits.sort((a, b) => a - b);
    const cells = [0.1, 0.5, 0.9].map((share) => waits[Math.floor(share * waits.length)] ?? Number.NaN);
    cells.push((usedBy(subject) - cpuBefore) / puts);
    console.log(
      `${title.padEnd(22)} ${subject.name.padEnd(10)} ${cells.map((one) => one.toFixed(0).padStart(7)).join('')}`,
    );
  }
}

const subjects = [
  await start('etcd 3.6.5', join(realFolder, 'etcd')),
  await start('bundled', resolve('dist/shims/etcd')),
];
try {
  console.log(`${puts} puts each, µs; load ${loadavg()[0]?.toFixed(0)}`);
  console.log('                                      p10    p50    p90    CPU');
  await measure('new members, leader', subjects, 'leader');
  for (const subject of subjects) await warmUp(subject);
  await measure('leader', subjects, 'leader');
  await measure('follower', subjects, 'follower');
  console.log(`load ${loadavg()[0]?.toFixed(0)}`);
} finally {
  for (const { members, leader, follower } of subjects) {
    leader.close();
    follower.close();
    await Promise.all(members.map((member) => member.close()));
  }
}
