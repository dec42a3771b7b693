import { describe, expect, it } from 'vitest';
import { ok } from '../../../src/base/result.ts';
import { type CallFailure, connectionFailure, serverFailure } from '../../../src/etcd/client/call-failure.ts';
import type { CallOptions, EtcdClient, StreamHandler } from '../../../src/etcd/client/etcd-client.ts';
import { rpcErrors } from '../../../src/etcd/grpc/status.ts';
import { leaseKeepAliveRequest, leaseKeepAliveResponse } from '../../../src/etcd/proto/etcdserverpb-lease.ts';
import { reopenMs } from '../../../src/server/proxy/forward.ts';
import { LeaseStreams } from '../../../src/server/proxy/lease-streams.ts';
import { ManualClock } from '../../support/manual-clock.ts';
import { credentials, FakeCall } from './fake-call.ts';

function rig() {
  const clock = new ManualClock();
  const opened: { sent: bigint[]; options: CallOptions; answer(ttl: number): void; end(failure: CallFailure): void }[] =
    [];
  const stream = async (_: string, { message, end }: StreamHandler<object>, options: CallOptions) => {
    const sent: bigint[] = [];
    opened.push({ sent, options, end, answer: (ttl) => message({ header: null, id: sent.shift(), ttl }) });
    return ok({ send: ({ id }: { id: bigint }) => sent.push(id) });
  };
  // Only LeaseKeepAlive is called, and nothing but `send` of its stream.
  const streams = new LeaseStreams({ clock, stream: stream as unknown as EtcdClient['stream'] });
  const renewing = (id: bigint, ...headers: string[]) => {
    const call = new FakeCall();
    streams.serve(call, credentials(...headers));
    call.send(leaseKeepAliveRequest.encode({ id }));
    return call;
  };
  return { opened, renewing, later: () => clock.advance(reopenMs) };
}

const answers = (call: FakeCall) => call.written.map((bytes) => leaseKeepAliveResponse.decode(bytes).ttl);
const refusal = ({ code, message }: { code: number; message: string }) => serverFailure(code, message);

describe('renewals at a proxy', () => {
  it('share a stream for each token, and each gets an answer of its own', async () => {
    const { opened, renewing, later } = rig();
    const calls = ['ann', 'ann', 'bob'].map((token) => renewing(1n, 'token', token));
    await later();
    expect(opened.map(({ options, sent }) => [options.metadata?.['token'], sent])).toEqual([
      ['ann', [1n, 1n]],
      ['bob', [1n]],
    ]);
    opened[0]?.answer(5);
    expect(calls.map(answers)).toEqual([[5], [], []]);
  });

  it('are sent to the next member if their client still waits', async () => {
    const { opened, renewing, later } = rig();
    const [gone, waiting] = [renewing(1n), renewing(2n)];
    await later();
    gone.cancel();
    opened[0]?.end(connectionFailure('EOF', null, false));
    await later();
    expect(opened[1]?.sent).toEqual([2n]);
    opened[1]?.answer(5);
    expect([answers(waiting), waiting.outcome]).toEqual([[5], null]);
  });

  it('fail only for the client whose renewal was refused', async () => {
    const { opened, renewing, later } = rig();
    const calls = [renewing(1n), renewing(2n)];
    await later();
    opened[0]?.end(refusal(rpcErrors.permissionDenied));
    await later();
    expect([calls.map(({ outcome }) => outcome), opened[1]?.sent]).toEqual([[rpcErrors.permissionDenied, null], [2n]]);
  });

  it('fail without a leader if their clients require one', async () => {
    const { opened, renewing, later } = rig();
    const calls = [1n, 2n].map((id) => renewing(id, 'hasleader', 'true'));
    await later();
    opened[0]?.end(refusal(rpcErrors.noLeader));
    expect(calls.map(({ outcome }) => outcome)).toEqual([rpcErrors.noLeader, rpcErrors.noLeader]);
  });

  it('are answered after the client has ended its side, and leave no stream behind', async () => {
    const { opened, renewing, later } = rig();
    const call = renewing(1n);
    call.halfClose();
    await later();
    expect(call.outcome).toBeNull();
    opened[0]?.answer(5);
    expect([answers(call), call.outcome, opened[0]?.options.signal?.aborted]).toEqual([[5], 'ended', true]);
  });
});
