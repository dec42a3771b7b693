/** `etcdctl check`: puts a load on a cluster, and judges how it copes. */
import { randomFillSync } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import type { FlagValues } from '../../../../base/cobra/flags.ts';
import { goQuote } from '../../../../base/go/quote.ts';
import { ok, type Result } from '../../../../base/result.ts';
import { bytesOfText } from '../../../../base/text/byte-text.ts';
import { type CallFailure, errorText } from '../../../../etcd/client/call-failure.ts';
import type { EtcdClient } from '../../../../etcd/client/etcd-client.ts';
import { keyRange } from '../../../../etcd/client/key-range.ts';
import { getPage } from '../../../../etcd/client/member-socket.ts';
import { exitCode, Failure } from '../../cobra/failure.ts';
import type { checkDatascaleFlags, checkPerfFlags } from '../flags.ts';
import { LoadReport } from '../load-report.ts';
import { type Session, succeeded } from '../session.ts';

type CheckFlags = FlagValues<typeof checkPerfFlags | typeof checkDatascaleFlags>;

/** Writes per second, and clients that write one after the other. */
const perfLoads = {
  s: { limit: 150, clients: 50 },
  m: { limit: 1000, clients: 200 },
  l: { limit: 8000, clients: 500 },
  xl: { limit: 15_000, clients: 1000 },
};
/** Keys altogether, and clients that write them. */
const datascaleLoads = {
  s: { limit: 10_000, clients: 50 },
  m: { limit: 100_000, clients: 200 },
  l: { limit: 1_000_000, clients: 500 },
  xl: { limit: 3_000_000, clients: 1000 },
};
const loadNames = new Map<string, keyof typeof perfLoads>([
  ['s', 's'],
  ['small', 's'],
  ['m', 'm'],
  ['medium', 'm'],
  ['l', 'l'],
  ['large', 'l'],
  ['xl', 'xl'],
  ['xLarge', 'xl'],
]);

const perfMs = 60_000;
const cleanupMs = 30_000;
/** Timers are late by a millisecond or two, so writes that were due since then may follow at once. */
const latenessMs = 2;

export async function perf(session: Session, _args: readonly string[], flags: CheckFlags): Promise<void> {
  const { limit, clients: count } = perfLoads[loadOf(flags)];
  const { host } = session;
  const clients = await connectAll(session, count);
  await expectNoKeys(clients, flags.prefix, `'etcdctl del --prefix ${flags.prefix}'`);
  const interruption = host.ctrlC();
  const report = new LoadReport();
  const startMs = performance.now();
  let nextMs = startMs;
  await write(clients, { prefix: flags.prefix, keyBytes: 256, valueBytes: 1024 }, report, async () => {
    const nowMs = performance.now();
    const dueMs = Math.max(nextMs, nowMs - latenessMs);
    if (interruption.aborted || dueMs >= startMs + perfMs) return false;
    nextMs = dueMs + 1000 / limit;
    if (dueMs > nowMs) await pause(dueMs - nowMs);
    host.progress(`${Math.round((dueMs - startMs) / 1000)} of ${perfMs / 1000} s`);
    return true;
  });
  const tookMs = performance.now() - startMs;
  host.progress('');
  const removed = await removeKeys(clients, flags.prefix);
  if (removed.ok) await compactIf(flags, session, clients, removed.value);
  else host.print(`FAIL: Cleanup failed during key deletion: ERROR(${errorText(removed.error)})\n`);
  await defragmentIf(flags, session);
  const { text, isPassed } = report.verdict(limit, tookMs);
  host.print(text);
  if (!isPassed) throw new Failure(exitCode.failed, '');
}

export async function datascale(session: Session, _args: readonly string[], flags: CheckFlags): Promise<void> {
  const { limit, clients: count } = datascaleLoads[loadOf(flags)];
  const { host } = session;
  const clients = await connectAll(session, count);
  await expectNoKeys(clients, flags.prefix, `etcdctl del --prefix ${flags.prefix}`);
  const before = await memoryOf(session, 'before');
  const [keyBytes, valueBytes] = [512, 512];
  host.print(
    `Start data scale check for work load [${limit} key-value pairs, ${keyBytes + valueBytes} bytes per key-value, ${count} concurrent clients].\n`,
  );
  const report = new LoadReport();
  let written = 0;
  await write(clients, { prefix: flags.prefix, keyBytes, valueBytes }, report, async () => {
    if (written === limit) return false;
    written++;
    if (written % 100 === 0) host.progress(`${written} of ${limit} keys`);
    return true;
  });
  host.progress('');
  const after = await memoryOf(session, 'after');
  await compactIf(flags, session, clients, succeeded(await removeKeys(clients, flags.prefix)));
  await defragmentIf(flags, session);
  if (report.errorText !== '') {
    host.print(report.errorText);
    throw new Failure(exitCode.failed, '');
  }
  const megabytes = (after - before) / 1024 ** 2;
  host.print(`PASS: Approximate system memory used : ${megabytes.toFixed(2)} MB.\n`);
}

function loadOf({ load }: CheckFlags): keyof typeof perfLoads {
  const name = loadNames.get(load);
  if (name === undefined) throw new Failure(exitCode.badFeature, `unknown load option ${load}`);
  return name;
}

type Clients = readonly [EtcdClient, ...EtcdClient[]];

/** Each client has a connection of its own, like the separate programs that it stands for. */
async function connectAll(session: Session, count: number): Promise<Clients> {
  const first = await session.connect();
  return [first, ...(await Promise.all(Array.from({ length: count - 1 }, () => session.connect())))];
}

async function expectNoKeys([client]: Clients, prefix: string, remedy: string): Promise<void> {
  const range = keyRange(prefix, undefined, true, false);
  const { kvs } = succeeded(await client.call('/etcdserverpb.KV/Range', { ...range, limit: 1 }));
  if (kvs.length > 0)
    throw new Failure(exitCode.badInput, `prefix ${goQuote(prefix)} has keys. Delete with ${remedy} first`);
}

interface Shape {
  readonly prefix: string;
  /** The length of a key after the prefix. */
  readonly keyBytes: number;
  readonly valueBytes: number;
}

/** Lets every client write random keys, one after the other, until `next` resolves to false. */
async function write(
  clients: Clients,
  { prefix, keyBytes, valueBytes }: Shape,
  report: LoadReport,
  next: () => Promise<boolean>,
): Promise<void> {
  const start = bytesOfText(prefix);
  const value = Buffer.alloc(valueBytes);
  const randomBytes = 8;
  const writeOn = async (client: EtcdClient) => {
    while (await next()) {
      const key = Buffer.alloc(start.length + keyBytes);
      start.copy(key);
      randomFillSync(key, start.length, randomBytes);
      const startMs = performance.now();
      const answer = await client.call('/etcdserverpb.KV/Put', { key, value });
      report.add(performance.now() - startMs, answer.ok ? null : errorText(answer.error));
    }
  };
  await Promise.all(clients.map(writeOn));
}

/** Resolves to the revision that this has. */
async function removeKeys([client]: Clients, prefix: string): Promise<Result<number, CallFailure>> {
  const range = keyRange(prefix, undefined, true, false);
  const answer = await client.call('/etcdserverpb.KV/DeleteRange', range, { timeoutMs: cleanupMs });
  return answer.ok ? ok(answer.value.header?.revision ?? 0) : answer;
}

async function compactIf(
  { 'auto-compact': isWanted }: CheckFlags,
  { host }: Session,
  [client]: Clients,
  revision: number,
): Promise<void> {
  if (!isWanted) return;
  host.print(`Compacting with revision ${revision}\n`);
  const request = { revision, physical: true };
  succeeded(await client.call('/etcdserverpb.KV/Compact', request, { timeoutMs: cleanupMs }));
  host.print(`Compacted with revision ${revision}\n`);
}

async function defragmentIf({ 'auto-defrag': isWanted }: CheckFlags, session: Session): Promise<void> {
  const { endpoints } = await session.settings();
  for (const endpoint of isWanted ? endpoints : []) {
    session.host.print(`Defragmenting ${goQuote(endpoint)}\n`);
    const client = await session.connect({ endpoints: [endpoint] });
    succeeded(await client.call('/etcdserverpb.Maintenance/Defragment', {}, { timeoutMs: cleanupMs }));
    session.host.print(`Defragmented ${goQuote(endpoint)}\n`);
  }
}

const memoryMetric = 'process_resident_memory_bytes';

/** Resolves to the memory that the first endpoint uses, in bytes. */
async function memoryOf(session: Session, when: 'before' | 'after'): Promise<number> {
  const { endpoints, tls, flags } = await session.settings();
  const [first = ''] = endpoints;
  const url = /^\w+:\/\//.test(first) ? first : `http://${first}`;
  const { cacert = null, cert = null, key = null } = tls ?? {};
  const endpoint = { url, socket: null, cacert, cert, key };
  const answer = await getPage(endpoint, '/metrics', flags['command-timeout'].ms);
  const value = answer.ok ? new RegExp(`^${memoryMetric} (\\S+)$`, 'm').exec(answer.value.body)?.[1] : undefined;
  if (value !== undefined) return Number(value);
  session.host.print(answer.ok ? `could not find: ${memoryMetric}\n` : `fetch error: ${answer.error}\n`);
  session.host.print(`FAIL: Could not read ${memoryMetric} ${when} the put operations.\n`);
  throw new Failure(exitCode.failed, '');
}
