/** What a proxy does to calls with one answer: cache, order and namespace. */
import { describe, expect, it } from 'vitest';
import { err, ok } from '../../../src/base/result.ts';
import { deadlineFailure } from '../../../src/etcd/client/call-failure.ts';
import { rpcErrors } from '../../../src/etcd/grpc/status.ts';
import { responseHeader } from '../../../src/etcd/proto/etcdserverpb-header.ts';
import type { ResponseHeader } from '../../../src/etcd/proto/etcdserverpb-kv.ts';
import {
  deleteRangeRequest,
  putRequest,
  rangeRequest,
  rangeResponse,
  rangeStreamResponse,
  txnRequest,
} from '../../../src/etcd/proto/etcdserverpb-kv-tables.ts';
import { leaseTimeToLiveResponse } from '../../../src/etcd/proto/etcdserverpb-lease.ts';
import { Metadata } from '../../../src/server/grpc/metadata.ts';
import { credentialsOf, headerCharsMax } from '../../../src/server/proxy/credentials.ts';
import { type Forward, type ProxiedCall, revisionOf } from '../../../src/server/proxy/forward.ts';
import { Namespace } from '../../../src/server/proxy/namespace.ts';
import { Ordering } from '../../../src/server/proxy/ordering.ts';
import { ageMsMax, entriesMax, entryBytesMax, ReadCache } from '../../../src/server/proxy/read-cache.ts';
import { ManualClock } from '../../support/manual-clock.ts';
import { credentials } from './fake-call.ts';

const bytes = (text: string) => Buffer.from(text, 'latin1');
const noOp = { requestRange: null, requestPut: null, requestDeleteRange: null, requestTxn: null };

function call(method: string, request: Uint8Array = new Uint8Array(), ...headers: string[]): ProxiedCall {
  return { path: `/${method}`, request, credentials: credentials(...headers), limit: {} };
}

const rangeOf = (key: string, rangeEnd = '', serializable = true) =>
  rangeRequest.create({ key: bytes(key), rangeEnd: bytes(rangeEnd), serializable });
const read = (request = rangeOf('b'), ...headers: string[]) =>
  call('etcdserverpb.KV/Range', rangeRequest.encode(request), ...headers);
const putOf = (key: string) => putRequest.create({ key: bytes(key) });
const put = (key: string) => call('etcdserverpb.KV/Put', putRequest.encode(putOf(key)));
const txn = (op: object) =>
  call('etcdserverpb.KV/Txn', txnRequest.encode({ compare: [], success: [], failure: [{ ...noOp, ...op }] }));
const del = (key: string, end: string) =>
  call(
    'etcdserverpb.KV/DeleteRange',
    deleteRangeRequest.encode(deleteRangeRequest.create({ key: bytes(key), rangeEnd: bytes(end) })),
  );
const answerAt = (revision: number) =>
  ok(rangeResponse.encode(rangeResponse.create({ header: responseHeader.create({ revision }) })));

async function revision(answer: ReturnType<Forward>): Promise<number | null> {
  const answered = await answer;
  return answered.ok ? revisionOf(answered.value) : null;
}

describe('the cache of a proxy', () => {
  /** Each call that reaches the member gets the next revision. */
  function cached() {
    const [clock, member] = [new ManualClock(), { revision: 0, answer: null as ReturnType<Forward> | null }];
    const cache = new ReadCache(clock);
    const forward = cache.around(async () => member.answer ?? answerAt(++member.revision));
    return { clock, member, cache, ask: (one: ProxiedCall) => revision(forward(one)) };
  }

  it('answers a serializable read again until it is a second old', async () => {
    const { ask, clock } = cached();
    await ask(read());
    await clock.advance(ageMsMax - 1);
    expect(await ask(read())).toBe(1);
    await clock.advance(1);
    expect(await ask(read())).toBe(2);
  });

  it('never answers a linearizable read', async () => {
    const { ask } = cached();
    const strict = read(rangeOf('b', '', false));
    expect([await ask(read()), await ask(strict), await ask(strict)]).toEqual([1, 2, 3]);
  });

  it("never gives one user's answer to another, or to a client without a login", async () => {
    const { ask } = cached();
    const users = [['token', 'ann'], ['token', 'bob'], ['authorization', 'eve'], [], ['token', 'ann']];
    const answers = [];
    for (const headers of users) answers.push(await ask(read(rangeOf('b'), ...headers)));
    expect(answers).toEqual([1, 2, 3, 4, 1]);
  });

  it.each([
    ['a put of the key', rangeOf('b'), put('b'), true],
    ['a put of another key', rangeOf('b'), put('b\0'), false],
    ['a put into the range', rangeOf('b', 'c'), put('bb'), true],
    ['a put at the end of the range', rangeOf('b', 'c'), put('c'), false],
    ['a put into a range without an end', rangeOf('b', '\0'), put('\xff'), true],
    ['a deletion without an end', rangeOf('b'), del('a', '\0'), true],
    ['a deletion before the key', rangeOf('b'), del('a', 'b'), false],
    [
      'a put in a nested transaction',
      rangeOf('b'),
      txn({ requestTxn: { compare: [], success: [{ ...noOp, requestPut: putOf('b') }], failure: [] } }),
      true,
    ],
    ['the end of a lease', rangeOf('b'), call('etcdserverpb.Lease/LeaseRevoke'), true],
    ['a change of rights', rangeOf('b'), call('etcdserverpb.Auth/RoleRevokePermission'), true],
    ['a login', rangeOf('b'), call('etcdserverpb.Auth/Authenticate'), false],
  ])('knows whether %s outdates an answer', async (_, range, write, outdates) => {
    const { ask } = cached();
    await ask(read(range));
    await ask(write);
    expect(await ask(read(range))).toBe(outdates ? 3 : 1);
  });

  it('keeps no answer that a write has overtaken, even one whose outcome is unknown', async () => {
    const { ask, member } = cached();
    let arrive = () => {};
    member.answer = new Promise((done) => (arrive = () => done(answerAt(0))));
    const slow = ask(read());
    member.answer = Promise.resolve(err(deadlineFailure()));
    await ask(put('b'));
    arrive();
    await slow;
    member.answer = null;
    expect(await ask(read())).toBe(1);
  });

  it('keeps no answer of a member that lags behind a write', async () => {
    const { ask, member } = cached();
    member.revision = 5;
    await ask(put('b'));
    member.revision = 0;
    expect([await ask(read()), await ask(read())]).toEqual([1, 2]);
  });

  it('has limits for the number and the size of answers', async () => {
    const { ask, cache } = cached();
    await ask(read(rangeOf('k'.repeat(entryBytesMax))));
    expect(cache.size).toBe(0);
    for (let i = 0; i <= entriesMax; i++) await ask(read(rangeOf(`${i}`)));
    expect(cache.size).toBe(entriesMax);
  });
});

it('ordered reads ask again, linearizably, if a member lags, and never repeat a write', async () => {
  const asked: string[] = [];
  const ask = new Ordering().around(async ({ path, request }) => {
    const range = path.endsWith('Txn')
      ? txnRequest.decode(request).failure[0]?.requestRange
      : rangeRequest.decode(request);
    asked.push(range == null ? 'write' : range.serializable ? 'loose' : 'strict');
    return answerAt(asked.at(-1) === 'strict' ? 9 : 5);
  });
  expect([await revision(ask(read())), await revision(ask(txn({ requestRange: rangeOf('b') })))]).toEqual([9, 9]);
  await ask(txn({ requestPut: putOf('b') }));
  expect(asked).toEqual(['loose', 'strict', 'loose', 'strict', 'write']);
});

it('a streamed read is ordered with other reads', () => {
  const ordering = new Ordering();
  const path = '/etcdserverpb.KV/RangeStream';
  const chunk = (header: ResponseHeader | null) =>
    rangeStreamResponse.encode({ rangeResponse: rangeResponse.create({ header }) });
  const lastChunk = (revision: number) => chunk(responseHeader.create({ revision }));
  const strict = read(rangeOf('b', '', false)).request;
  ordering.note(path, lastChunk(7));
  const firstChunks = [lastChunk(7), lastChunk(6), chunk(null)];
  expect(firstChunks.map(ordering.begin(path, read().request))).toEqual([null, strict, strict]);
  expect(ordering.begin(read().path, read().request)(answerAt(6).value)).toEqual(strict);
});

describe('a namespace', () => {
  it.each([
    ['n/', 'a', '', 'n/a', ''],
    ['n/', 'a', 'b', 'n/a', 'n/b'],
    ['n/', '\0', '\0', 'n/\0', 'n0'],
    ['n\xff', 'a', '\0', 'n\xffa', 'o'],
    ['n/', '', '', '', ''],
  ])('%j turns the range from %j to %j into %j to %j', (prefix, key, end, ownKey, ownEnd) => {
    const { request } = new Namespace(bytes(prefix)).translationOf('/etcdserverpb.KV/Txn');
    const nested = (range: object) =>
      txn({ requestTxn: { compare: [], success: [{ ...noOp, requestRange: range }], failure: [] } });
    expect(request(nested(rangeOf(key, end)).request)).toEqual(nested(rangeOf(ownKey, ownEnd)).request);
  });

  it('shows only its own keys of a lease', () => {
    const { response } = new Namespace(bytes('n/')).translationOf('/etcdserverpb.Lease/LeaseTimeToLive');
    const withKeys = (...keys: string[]) =>
      leaseTimeToLiveResponse.encode(leaseTimeToLiveResponse.create({ keys: keys.map(bytes) }));
    expect(response(withKeys('n', 'n/a', 'o/b'))).toEqual(withKeys('a'));
  });
});

it('a token that could break the shared connection to a member is refused', () => {
  const judged = (token: string) => credentialsOf(new Metadata(['token', token]));
  expect(judged('t'.repeat(headerCharsMax)).ok).toBe(true);
  for (const token of ['t'.repeat(headerCharsMax + 1), 'a\x7f'])
    expect(judged(token)).toEqual(err(rpcErrors.invalidAuthToken));
});
