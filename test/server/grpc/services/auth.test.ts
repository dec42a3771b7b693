/**
 * What users may do through gRPC. The recorded calls of etcd 3.6.5 are replayed in golden.test.ts. These are about holes that later releases
 * closed, and about secrets.
 */
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { TestClient } from '../../../support/clients/client.ts';
import { type ServedMember, serveFakeMember } from '../../../support/member/served-member.ts';

const denied = 'etcdserver: permission denied';
const key = (text: string) => Buffer.from(text);

let served: ServedMember;
let client: TestClient;
const tokens = new Map<string, string>();

/** Makes a call for a user. Resolves to the text of the error, or null. */
async function call(user: string, rpc: string, request: object): Promise<string | null> {
  const outcome = await client.call(`etcdserverpb.${rpc}`, request, { metadata: { token: tokens.get(user) ?? '' } });
  return outcome.ok ? null : outcome.message;
}

/** Resolves to the reason why a watch is refused, or to an empty text. */
async function watch(user: string, create_request: object): Promise<string> {
  const metadata = { token: tokens.get(user) ?? '' };
  const answer = await client.exchange('etcdserverpb.Watch/Watch', { create_request }, { metadata });
  return answer.ok ? String(answer.answer['cancel_reason']) : answer.message;
}

beforeAll(async () => {
  served = await serveFakeMember();
  client = new TestClient(`http://${served.address}`);
  const must = async (rpc: string, request: object) => {
    const outcome = await client.call(`etcdserverpb.${rpc}`, request);
    if (!outcome.ok) throw new Error(`${rpc}: ${outcome.message}`);
    return outcome.answer;
  };
  const users = { root: null, reader: 'READ', writer: 'WRITE' };
  for (const [name, permType] of Object.entries(users)) {
    await must('Auth/UserAdd', { name, password: `secret of ${name}` });
    await must('Auth/RoleAdd', { name });
    await must('Auth/UserGrantRole', { user: name, role: name });
    if (permType !== null) await must('Auth/RoleGrantPermission', { name, perm: { permType, key: key('foo') } });
  }
  await must('Auth/AuthEnable', {});
  for (const name of Object.keys(users)) {
    const { token } = await must('Auth/Authenticate', { name, password: `secret of ${name}` });
    tokens.set(name, String(token));
  }
});
afterAll(async () => {
  client.close();
  await served.close();
});

describe('a user who may read one key', () => {
  it('cannot watch the keys after it', async () => {
    expect(await watch('reader', { key: key('foo') })).toBe('');
    for (const range_end of ['\0', 'fop', 'foo\0\0'])
      expect(await watch('reader', { key: key('foo'), range_end: key(range_end) })).toContain(denied);
  });

  it('cannot read another one in a nested transaction', async () => {
    const read = (text: string) => ({ request_range: { key: key(text) } });
    const nested = (text: string) => ({ success: [{ request_txn: { success: [read(text)] } }] });
    expect(await call('reader', 'KV/Txn', nested('foo'))).toBeNull();
    expect(await call('reader', 'KV/Txn', nested('bar'))).toBe(denied);
  });
});

describe('a user who may write one key', () => {
  const put = (fields: object) => ({ request_put: { key: key('foo'), value: key('v'), ...fields } });

  it('cannot read it by writing in a transaction', async () => {
    expect(await call('writer', 'KV/Txn', { success: [put({})] })).toBeNull();
    expect(await call('writer', 'KV/Txn', { success: [put({ prev_kv: true })] })).toBe(denied);
    expect(await call('writer', 'KV/Txn', { failure: [put({ prev_kv: true })] })).toBe(denied);
  });

  it('cannot attach it to a lease with keys of others in a transaction', async () => {
    expect(await call('root', 'Lease/LeaseGrant', { TTL: 100, ID: 5 })).toBeNull();
    expect(await call('writer', 'KV/Txn', { success: [put({ lease: 5 })] })).toBeNull();
    expect(await call('root', 'KV/Put', { key: key('bar'), lease: 5 })).toBeNull();
    expect(await call('writer', 'KV/Txn', { success: [put({ lease: 5 })] })).toBe(denied);
  });
});

it('a refused transaction never gets into the log, because older members would carry it out', async () => {
  const { proposed } = served.member;
  const before = proposed.length;
  const request_txn = { success: [{ request_put: { key: key('bar'), value: key('v') } }] };
  expect(await call('writer', 'KV/Txn', { success: [{ request_txn }] })).toBe(denied);
  expect(proposed.length).toBe(before);
});

it('asking whether authentication is on never gets into the log, because etcd before 3.4.31 would exit', async () => {
  const { proposed } = served.member;
  const before = proposed.length;
  expect(await call('root', 'Auth/AuthStatus', {})).toBeNull();
  expect(await call('reader', 'Auth/AuthStatus', {})).toBe(denied);
  expect(proposed.length).toBe(before);
});

it('names that are too long never get into the log, because real members would exit', async () => {
  const { proposed } = served.member;
  const before = proposed.length;
  const name = 'x'.repeat(32_769);
  for (const rpc of ['Auth/UserAdd', 'Auth/RoleAdd'])
    expect(await call('root', rpc, { name, password: 'p' })).toContain('at most 32768 bytes');
  expect(proposed.length).toBe(before);
});

it('passwords never get into the log', async () => {
  expect(await call('root', 'Auth/UserChangePassword', { name: 'reader', password: 'secret again' })).toBeNull();
  expect(served.member.proposed.some((entry) => entry.includes('secret'))).toBe(false);
});

it('a login does not wait for an old token that its client still sends', async () => {
  const waiting = vi.spyOn(served.member, 'whenApplied').mockImplementation(() => {});
  const login = { name: 'root', password: 'secret of root' };
  const metadata = { token: 'issued.999999' };
  expect(await client.call('etcdserverpb.Auth/Authenticate', login, { metadata })).toMatchObject({ ok: true });
  waiting.mockRestore();
});
