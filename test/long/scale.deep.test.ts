/**
 * Many watchers, leases and connections at once, and the memory that is left when they are gone. By default there are few, so that this takes
 * seconds. SCALE=1 is the whole: 10,000 watchers that get 1,000 events each, 100,000 leases, and 5,000 connections. SCALE_BINARY runs it on
 * another etcd, for its figures.
 */
import { afterAll, afterEach, beforeAll, expect, it, vi } from 'vitest';
import { EtcdClient } from '../../src/etcd/client/etcd-client.ts';
import { revocationsPerSecond } from '../../src/server/lease/primary.ts';
import { WatchReceiver } from '../support/clients/watch-receiver.ts';
import { TestMember } from '../support/member/member.ts';
import { until } from '../support/until.ts';

const scale = Number(process.env['SCALE'] ?? 0.05);
const binary = process.env['SCALE_BINARY'];
const many = (whole: number) => Math.ceil(whole * scale);
const callsAtOnce = 200;
vi.setConfig({ testTimeout: 30 * 60_000 });

let member: TestMember;
let client: EtcdClient;
let receivers: WatchReceiver[] = [];
beforeAll(async () => {
  member = await TestMember.create(binary === undefined ? {} : { binary });
  await member.start().ready;
  client = new EtcdClient({ endpoints: [member.endpoint] });
});
afterEach(() => closeReceivers());
afterAll(async () => {
  client.close();
  await member.close();
});

function closeReceivers(): void {
  for (const receiver of receivers.splice(0)) receiver.close();
}

/** Does the work for 0, 1, 2 … with many calls at once. */
async function each(count: number, atOnce: number, work: (i: number) => Promise<void>): Promise<void> {
  let next = 0;
  const worker = async (): Promise<void> => {
    while (next < count) await work(next++);
  };
  await Promise.all(Array.from({ length: atOnce }, worker));
}

/** Opens connections with watchers of a key that does not exist, puts it this many times, and returns once everybody has seen that. */
async function watchPuts(
  key: string,
  puts: number,
  { connections, ...load }: { readonly connections: number; readonly streams: number; readonly watchers: number },
): Promise<void> {
  const port = Number(new URL(member.endpoint).port);
  receivers = Array.from({ length: connections }, () => new WatchReceiver(port, { key, isOrdered: true, ...load }));
  const sum = (of: 'responses' | 'events' | 'misplaced') => receivers.reduce((total, one) => total + one[of], 0);
  const watchers = connections * load.streams * load.watchers;
  await until(() => sum('responses') === watchers);
  const begunMs = performance.now();
  await each(puts, 8, async (i) => {
    const put = await client.call('/etcdserverpb.KV/Put', { key: Buffer.from(key), value: Buffer.from(`${i}`) });
    expect(put.ok).toBe(true);
  });
  await until(() => sum('events') >= watchers * puts);
  const seconds = (performance.now() - begunMs) / 1000;
  const { heap, resident } = await memory();
  console.log(
    `${watchers} watchers, ${puts} events each: ${seconds.toFixed(1)} s, ${heap} MB of heap, ${resident} MB RSS`,
  );
  expect([sum('events'), sum('misplaced')]).toEqual([watchers * puts, 0]);
  closeReceivers();
}

/** What the member occupies, in MB. */
interface Memory {
  readonly heap: number;
  readonly resident: number;
}

async function memory(): Promise<Memory> {
  const text = await (await fetch(`${member.endpoint}/metrics`)).text();
  const megabytes = (name: string) =>
    Math.round(Number(new RegExp(`^${name} (.*)$`, 'm').exec(text)?.[1] ?? Number.NaN) / 2 ** 20);
  return { heap: megabytes('go_memstats_heap_alloc_bytes'), resident: megabytes('process_resident_memory_bytes') };
}

/** Waits until the member has as little on its heap as before, and returns the memory that it then keeps. It collects garbage when it is idle. */
async function freed(before: Memory): Promise<Memory> {
  const heap = async (): Promise<number> => (await memory()).heap;
  await expect.poll(heap, { timeout: 5 * 60_000, interval: 1000 }).toBeLessThan(before.heap + 10);
  const after = await memory();
  console.log(
    `afterwards ${after.heap} MB of heap, ${after.resident} MB RSS; before ${before.heap} and ${before.resident}`,
  );
  return after;
}

/** Expects that a load leaves no more memory behind the second time than the first. */
async function expectFlat(load: () => Promise<void>): Promise<void> {
  const before = await memory();
  await load();
  const first = await freed(before);
  await load();
  await freed(before);
  // The pages of collected garbage are given back a little later.
  const resident = async (): Promise<number> => (await memory()).resident;
  await expect.poll(resident, { timeout: 60_000, interval: 1000 }).toBeLessThan(first.resident * 1.15);
}

it('every watcher gets each event once and in order, and leaves nothing behind', async () => {
  const load = { connections: 10, streams: 10, watchers: many(100) };
  let rounds = 0;
  await expectFlat(() => watchPuts(`watched ${rounds++}`, many(1000), load));
});

it('thousands of connections are served at once, and leave nothing behind', async () => {
  let rounds = 0;
  await expectFlat(() => watchPuts(`connected ${rounds++}`, 10, { connections: many(5000), streams: 1, watchers: 1 }));
});

it('leases live as long as they are renewed, and then end in time', async () => {
  const before = await memory();
  const ttl = scale < 1 ? 10 : 60;
  const renewForMs = scale < 1 ? 2000 : 60_000;
  const ids: bigint[] = [];
  const living = async (): Promise<number> => {
    const listed = await client.call('/etcdserverpb.Lease/LeaseLeases', {});
    return listed.ok ? listed.value.leases.length : Number.NaN;
  };
  let answers = 0;
  let lost = 0;
  const renewals = await client.stream('/etcdserverpb.Lease/LeaseKeepAlive', {
    message: ({ ttl: left }) => {
      answers++;
      if (left <= 0) lost++;
    },
    end: () => {},
  });
  if (!renewals.ok) throw new Error(renewals.error.message);
  let allGrantedMs = Number.POSITIVE_INFINITY;
  const granting = each(many(100_000), callsAtOnce, async () => {
    const granted = await client.call('/etcdserverpb.Lease/LeaseGrant', { ttl });
    if (!granted.ok) throw new Error(granted.error.message);
    ids.push(granted.value.id);
  }).finally(() => {
    allGrantedMs = performance.now();
  });
  let renewedMs = 0;
  let asked = 0;
  while (renewedMs < allGrantedMs + renewForMs) {
    renewedMs = performance.now();
    for (const id of ids) renewals.value.send({ id });
    asked += ids.length;
    await until(() => answers === asked);
    await new Promise((done) => setTimeout(done, (ttl * 1000) / 10));
  }
  await granting;
  renewals.value.finish();
  const { heap, resident } = await memory();
  expect(lost).toBe(0);
  let firstEndS = Number.NaN;
  let endedS = 0;
  const limitS = ttl + 1.5 * (ids.length / revocationsPerSecond) + 10;
  const haveAllEnded = async (): Promise<boolean> => {
    const left = await living();
    endedS = (performance.now() - renewedMs) / 1000;
    if (left < ids.length && Number.isNaN(firstEndS)) firstEndS = endedS;
    return left === 0;
  };
  await until(haveAllEnded, { withinMs: limitS * 1000, everyMs: 100 });
  console.log(
    `${ids.length} leases, ${asked} renewals: ended ${firstEndS.toFixed(1)} to ${endedS.toFixed(1)} s after that, ${heap} MB of heap, ${resident} MB RSS`,
  );
  expect(firstEndS).toBeGreaterThan(ttl);
  expect(endedS).toBeLessThan(limitS);
  await freed(before);
});
