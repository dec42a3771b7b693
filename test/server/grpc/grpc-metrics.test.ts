import { expect, it } from 'vitest';
import { rpcErrors, statusCode } from '../../../src/etcd/grpc/status.ts';
import { leaseKeepAliveRequest } from '../../../src/etcd/proto/etcdserverpb-lease.ts';
import { registerLease } from '../../../src/server/grpc/services/lease.ts';
import { frameType } from '../../../src/server/http2/frame.ts';
import { measureGrpc } from '../../../src/server/metric-hooks.ts';
import { createMetrics } from '../../../src/server/metrics/scrape.ts';
import { TestClient } from '../../support/clients/client.ts';
import { ManualClock } from '../../support/manual-clock.ts';
import { FakeMember } from '../../support/member/fake-member.ts';
import { startPort } from '../http2/port.ts';
import { dataFrame, frame, RawPeer, requestFields, word } from '../http2/raw-peer.ts';

/** Calls a method that takes a quarter of a second, and returns the metrics of its duration. */
async function observed(mode: 'basic' | 'extensive'): Promise<string[]> {
  const clock = new ManualClock();
  const { grpc, port } = await startPort({}, { clock });
  grpc.addUnary('/etcdserverpb.KV/Put', (_request, call) => {
    call.admitted();
    void clock.advance(250).then(() => call.respond(new Uint8Array(0)));
  });
  const metrics = createMetrics({ mode, features: [] });
  measureGrpc(metrics, grpc);
  const client = new TestClient(`http://127.0.0.1:${port}`);
  expect(await client.call('etcdserverpb.KV/Put', { key: Buffer.from('k') })).toMatchObject({ ok: true });
  client.close();
  return metrics
    .scrape()
    .split('\n')
    .filter((line) => /^grpc_server_handling_seconds_(sum|count)\{grpc_method="Put"/.test(line));
}

it('calls are timed with --metrics=extensive only', async () => {
  const labels = 'grpc_method="Put",grpc_service="etcdserverpb.KV",grpc_type="unary"';
  expect(await observed('extensive')).toEqual([
    `grpc_server_handling_seconds_sum{${labels}} 0.25`,
    `grpc_server_handling_seconds_count{${labels}} 1`,
  ]);
  expect(await observed('basic')).toEqual([]);
});

it.each([
  ['Unavailable', 10_000],
  ['Unavailable', 9_980],
  ['Canceled', 5_000],
])('a write counts as %s if its client gives up after %i of 10000 ms, as in etcd', async (code, afterMs) => {
  const clock = new ManualClock();
  const { grpc, port } = await startPort({}, { clock });
  const leaving = new AbortController();
  const cancelled = new Promise<void>((done) =>
    grpc.addUnary('/etcdserverpb.KV/Put', (_request, call) => {
      call.admitted();
      call.onCancel(done);
      void clock.advance((call.deadlineMs ?? 0) - 10_000 + afterMs).then(() => leaving.abort());
    }),
  );
  const metrics = createMetrics({ mode: 'basic', features: [] });
  measureGrpc(metrics, grpc);
  const client = new TestClient(`http://127.0.0.1:${port}`);
  await client.call('etcdserverpb.KV/Put', {}, { deadlineMs: 10_000, signal: leaving.signal });
  await cancelled;
  client.close();
  expect(metrics.scrape()).toMatch(
    new RegExp(`^grpc_server_handled_total\\{grpc_code="${code}",grpc_method="Put".* 1$`, 'm'),
  );
});

it('Lock and Election are printed from their first call on, as by etcd', async () => {
  const { grpc, port } = await startPort();
  grpc.addUnary('/v3lockpb.Lock/Lock', (_request, call) => {
    call.admitted();
    call.fail(rpcErrors.leaseNotFound);
  });
  const metrics = createMetrics({ mode: 'extensive', features: [] });
  measureGrpc(metrics, grpc);
  expect(metrics.scrape()).not.toMatch(/v3lockpb|v3electionpb/);
  const client = new TestClient(`http://127.0.0.1:${port}`);
  expect(await client.call('v3lockpb.Lock/Lock', {})).toMatchObject({ ok: false });
  client.close();
  expect(metrics.scrape()).toMatch(/^grpc_server_started_total\{grpc_method="Lock",.*\} 1$/m);
});

it('an error counts as the answer to its request, as in etcd', async () => {
  const { grpc, port } = await startPort();
  const path = '/etcdserverpb.KV/Put';
  grpc.addUnary(path, (_request, call) => {
    call.admitted();
    call.fail(rpcErrors.leaseNotFound);
  });
  const counters = grpc.find(path)?.counters;
  const client = new TestClient(`http://127.0.0.1:${port}`);
  expect(await client.call('etcdserverpb.KV/Put', {})).toMatchObject({ ok: false });
  client.close();
  expect(counters).toMatchObject({ messagesReceived: 1, messagesSent: 1 });
});

it('calls that the member refuses do not count, and neither do requests that it cannot decode, as in etcd', async () => {
  const { grpc, port } = await startPort();
  const member = new FakeMember();
  registerLease(grpc, member);
  const client = new TestClient(`http://127.0.0.1:${port}`);
  const methods = ['LeaseLeases', 'LeaseKeepAlive'].map((name) => grpc.find(`/etcdserverpb.Lease/${name}`));
  member.isLearner = () => true;
  expect(await client.call('etcdserverpb.Lease/LeaseLeases', {})).toMatchObject({ ok: false });
  expect(await client.exchange('etcdserverpb.Lease/LeaseKeepAlive', { ID: 7 })).toMatchObject({ ok: false });
  member.isLearner = () => false;
  const peer = await RawPeer.connect(port);
  peer.send(peer.call(1, '/etcdserverpb.Lease/LeaseLeases', Buffer.of(0xff)));
  await peer.end(1);
  peer.destroy();
  for (const method of methods) {
    const { open, started, handled, messagesReceived, messagesSent } = method?.counters ?? expect.fail('no method');
    expect({ open, started, messagesReceived, messagesSent }).toEqual({
      open: 0,
      started: 0,
      messagesReceived: 0,
      messagesSent: 0,
    });
    expect(new Set(handled)).toEqual(new Set([0]));
  }
  expect(await client.call('etcdserverpb.Lease/LeaseLeases', {})).toMatchObject({ ok: true });
  expect(methods[0]?.counters).toMatchObject({ started: 1, messagesReceived: 1, messagesSent: 1 });
  client.close();
});

it('a cancelled stream of renewals counts as unavailable, and its end as a message, as in etcd', async () => {
  const { grpc, port } = await startPort();
  registerLease(grpc, new FakeMember());
  const path = '/etcdserverpb.Lease/LeaseKeepAlive';
  const peer = await RawPeer.connect(port);
  peer.send(peer.headers(1, requestFields(path)), dataFrame(1, leaseKeepAliveRequest.encode({ id: 7n }), 0));
  await peer.sync();
  peer.send(frame(frameType.rstStream, 0, 1, word(8)));
  await peer.sync();
  const counters = grpc.find(path)?.counters;
  expect(counters).toMatchObject({ messagesReceived: 2, messagesSent: 1 });
  expect(counters?.handled[statusCode.unavailable]).toBe(1);
  peer.destroy();
});
