/**
 * Measures how long short requests wait while a member reads, sorts, deletes or revokes many keys.
 *
 *   npm run bench -- long-work [keys, 100000] [PROGRAM, dist/shims/etcd]
 *
 * Prints how long the long request took, and the longest wait of a client that read one key meanwhile. `idle` shows the longest wait with
 * no long request, which is the machine's own noise.
 */

import { type ChildProcess, fork, spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { type ClientHttp2Session, connect } from 'node:http2';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { sortOrder, sortTarget } from '../src/etcd/proto/etcdserverpb-kv.ts';
import { putRequest, rangeRequest } from '../src/etcd/proto/etcdserverpb-kv-tables.ts';
import { leaseGrantRequest, leaseRevokeRequest, leaseTimeToLiveRequest } from '../src/etcd/proto/etcdserverpb-lease.ts';
import { freePorts } from '../test/support/machine/ports.ts';
import { encodeDeleteRangeRequest, encodeRangeRequest, encodeTxnRequest } from '../test/support/member/kv-requests.ts';

const open = Uint8Array.of(0);
const all = rangeRequest.create({ key: open, rangeEnd: open });
const lease = 7n;
const putsPerTxn = 128;

/** Makes a call, and resolves when the answer has ended. The answer's bytes are not kept. */
function call(session: ClientHttp2Session, method: string, request: Uint8Array): Promise<void> {
  return new Promise((done, fail) => {
    const headers = { ':method': 'POST', ':path': `/etcdserverpb.${method}`, 'content-type': 'application/grpc' };
    const stream = session.request({ ...headers, te: 'trailers' });
    let status = '';
    const note = (fields: Record<string, unknown>) => {
      status = String(fields['grpc-status'] ?? status);
    };
    stream.on('response', note);
    stream.on('trailers', note);
    stream.on('error', fail);
    stream.on('end', () => (status === '0' ? done() : fail(new Error(`${method} ends with status ${status}`))));
    stream.resume();
    const prefix = Buffer.alloc(5);
    prefix.writeUInt32BE(request.length, 1);
    stream.end(Buffer.concat([prefix, request]));
  });
}

/** Sends the long request from a process of its own, so that the work of receiving the answer does not disturb the measurement. */
function callElsewhere(endpoint: string, method: string, request: Uint8Array): Promise<void> {
  const child = fork(process.argv[1] ?? '', [], { env: { ...process.env, LONG_WORK: endpoint } });
  return new Promise((done, fail) => {
    child.once('message', () => child.send({ method, request: Buffer.from(request).toString('base64') }));
    child.once('exit', (code) => (code === 0 ? done() : fail(new Error(`${method} failed`))));
  });
}

function serveCalls(endpoint: string): void {
  const session = connect(endpoint, { settings: { initialWindowSize: 1 << 24 } });
  session.on('connect', () => {
    session.setLocalWindowSize(1 << 24);
    process.send?.('ready');
  });
  process.once('message', ({ method, request }: { method: string; request: string }) => {
    call(session, method, Buffer.from(request, 'base64')).then(
      () => process.exit(0),
      () => process.exit(1),
    );
  });
}

async function start(program: string, directory: string): Promise<{ child: ChildProcess; endpoint: string }> {
  const [client, peer] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
  const urls = [`--listen-client-urls=${client}`, `--advertise-client-urls=${client}`, `--listen-peer-urls=${peer}`];
  const cluster = [`--initial-advertise-peer-urls=${peer}`, `--initial-cluster=default=${peer}`];
  const child = spawn(program, [`--data-dir=${directory}`, ...urls, ...cluster], { stdio: 'ignore' });
  for (;;) {
    if ((await fetch(`${client}/health`).catch(() => null))?.status === 200) return { child, endpoint: client ?? '' };
    if (child.exitCode !== null) throw new Error(`${program} ended with ${child.exitCode}`);
    await new Promise((done) => setTimeout(done, 20));
  }
}

async function fill(session: ClientHttp2Session, keys: number): Promise<void> {
  const value = Buffer.alloc(100, 'v');
  for (let from = 0; from < keys;) {
    const txns: Promise<void>[] = [];
    for (let i = 0; i < 16 && from < keys; i++) {
      const success = [];
      for (let end = Math.min(keys, from + putsPerTxn); from < end; from++) {
        const key = Buffer.from(`key/${(from * 7919) % keys}`);
        success.push({ type: 'put' as const, request: putRequest.create({ key, value, lease }) });
      }
      txns.push(call(session, 'KV/Txn', encodeTxnRequest({ compare: [], success, failure: [] })));
    }
    await Promise.all(txns);
  }
}

/** Reads one key again and again until the work is done. Returns the longest wait in ms. */
async function longestWait(session: ClientHttp2Session, work: Promise<unknown>): Promise<number> {
  let isOver = false;
  const over = work.finally(() => {
    isOver = true;
  });
  const one = encodeRangeRequest(rangeRequest.create({ key: Buffer.from('key/1'), serializable: true }));
  let longest = 0;
  while (!isOver) {
    const begun = performance.now();
    await call(session, 'KV/Range', one);
    longest = Math.max(longest, performance.now() - begun);
    await new Promise((done) => setTimeout(done, 1));
  }
  await over;
  return longest;
}

async function main(keys: number, program: string): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'long-work-'));
  const { child, endpoint } = await start(program, join(folder, 'data'));
  const session = connect(endpoint);
  const measure = async (name: string, work: () => Promise<unknown>): Promise<void> => {
    const begun = performance.now();
    let end = '';
    const done = work().catch((error: Error) => {
      end = `; ${error.message}`;
    });
    const wait = await longestWait(session, done);
    const took = performance.now() - begun;
    console.log(
      `${name.padEnd(22)}${took.toFixed(0).padStart(7)} ms, others wait ${wait.toFixed(0).padStart(6)} ms${end}`,
    );
  };
  const range = (choices: Partial<typeof all>) => () =>
    callElsewhere(endpoint, 'KV/Range', encodeRangeRequest({ ...all, ...choices }));
  try {
    await call(session, 'Lease/LeaseGrant', leaseGrantRequest.encode({ id: lease, ttl: 3600 }));
    await fill(session, keys);
    await measure('idle', () => new Promise((done) => setTimeout(done, 1000)));
    await measure('range', range({}));
    await measure('keys only', range({ keysOnly: true }));
    await measure('sort by version', range({ sortOrder: sortOrder.descend, sortTarget: sortTarget.version }));
    await measure('sort by value', range({ sortOrder: sortOrder.ascend, sortTarget: sortTarget.value }));
    await measure('keys of the lease', () =>
      callElsewhere(endpoint, 'Lease/LeaseTimeToLive', leaseTimeToLiveRequest.encode({ id: lease, keys: true })),
    );
    await measure('revoke the lease', () =>
      callElsewhere(endpoint, 'Lease/LeaseRevoke', leaseRevokeRequest.encode({ id: lease })),
    );
    await call(session, 'Lease/LeaseGrant', leaseGrantRequest.encode({ id: lease, ttl: 3600 }));
    await fill(session, keys);
    await measure('delete the range', () =>
      callElsewhere(endpoint, 'KV/DeleteRange', encodeDeleteRangeRequest({ key: open, rangeEnd: open, prevKv: false })),
    );
  } finally {
    session.destroy();
    const ended = new Promise((done) => child.once('exit', done));
    child.kill('SIGTERM');
    await ended;
    rmSync(folder, { recursive: true });
  }
}

const endpoint = process.env['LONG_WORK'];
if (endpoint === undefined)
  await main(Number(process.argv[2] ?? 100_000), resolve(process.argv[3] ?? 'dist/shims/etcd'));
else serveCalls(endpoint);
