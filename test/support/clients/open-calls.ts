/**
 * All methods of the API, with harmless requests, and who gets an answer while authentication is on. Measured on real etcd 3.6.5 and 3.6.17.
 * The only difference between them that is no hole is left as in 3.6.5: from 3.6.9 on, every user may ask for the status.
 */
import { type Client, credentials, loadPackageDefinition, Metadata, type ServiceError } from '@grpc/grpc-js';
import { fromJSON } from '@grpc/proto-loader';
import { schema } from '../../etcd/proto/schema.ts';
import { TestClient } from './client.ts';

/** The lease with the key "leased", and one without keys. */
const leaseWithKey = 78;
const leaseWithoutKeys = 77;

export interface OpenCall {
  readonly rpc: string;
  readonly request: object;
  /** What somebody without a token gets: "ok", or the text of an error. Default: that he must say who he is. */
  readonly stranger?: string;
  /** What a user without any role gets. Default: that he has no permission. */
  readonly plain?: string;
  /** What etcd 3.6.5 answered instead, before a later release closed the hole. */
  readonly recorded?: { readonly stranger?: string; readonly plain?: string };
}

const key = Buffer.from('a');

export const openCalls: readonly OpenCall[] = [
  { rpc: 'etcdserverpb.KV/Range', request: { key } },
  { rpc: 'etcdserverpb.KV/Range', request: { key, serializable: true } },
  { rpc: 'etcdserverpb.KV/Put', request: { key } },
  { rpc: 'etcdserverpb.KV/DeleteRange', request: { key } },
  { rpc: 'etcdserverpb.KV/Txn', request: {}, stranger: 'ok', plain: 'ok' },
  { rpc: 'etcdserverpb.KV/Txn', request: { success: [{ request_range: { key } }] } },
  {
    rpc: 'etcdserverpb.KV/Txn',
    request: { success: [{ request_txn: { success: [{ request_range: { key } }] } }] },
    recorded: { stranger: 'ok', plain: 'ok' },
  },
  {
    rpc: 'etcdserverpb.KV/Txn',
    request: { success: [{ request_txn: { success: [{ request_put: { key } }] } }] },
    recorded: { stranger: 'ok', plain: 'ok' },
  },
  {
    rpc: 'etcdserverpb.KV/Compact',
    request: { revision: 1 },
    recorded: { stranger: 'ok', plain: 'etcdserver: mvcc: required revision has been compacted' },
  },
  { rpc: 'etcdserverpb.Watch/Watch', request: { create_request: { key } } },
  { rpc: 'etcdserverpb.Lease/LeaseGrant', request: { TTL: 100 }, plain: 'ok', recorded: { stranger: 'ok' } },
  { rpc: 'etcdserverpb.Lease/LeaseLeases', request: {}, recorded: { stranger: 'ok', plain: 'ok' } },
  {
    rpc: 'etcdserverpb.Lease/LeaseTimeToLive',
    request: { ID: leaseWithKey },
    plain: 'ok',
    recorded: { stranger: 'ok' },
  },
  { rpc: 'etcdserverpb.Lease/LeaseTimeToLive', request: { ID: leaseWithKey, keys: true } },
  {
    rpc: 'etcdserverpb.Lease/LeaseKeepAlive',
    request: { ID: leaseWithKey },
    recorded: { stranger: 'ok', plain: 'ok' },
  },
  {
    rpc: 'etcdserverpb.Lease/LeaseKeepAlive',
    request: { ID: leaseWithoutKeys },
    plain: 'ok',
    recorded: { stranger: 'ok' },
  },
  { rpc: 'etcdserverpb.Lease/LeaseRevoke', request: { ID: leaseWithKey } },
  {
    rpc: 'etcdserverpb.Lease/LeaseRevoke',
    request: { ID: 1 },
    plain: 'etcdserver: requested lease not found',
    recorded: { stranger: 'etcdserver: requested lease not found' },
  },
  { rpc: 'etcdserverpb.Cluster/MemberList', request: {}, plain: 'ok', recorded: { stranger: 'ok' } },
  {
    rpc: 'etcdserverpb.Cluster/MemberList',
    request: { linearizable: true },
    plain: 'ok',
    recorded: { stranger: 'ok' },
  },
  { rpc: 'etcdserverpb.Cluster/MemberAdd', request: { peerURLs: ['http://127.0.0.1:1'] } },
  { rpc: 'etcdserverpb.Cluster/MemberRemove', request: { ID: 1 } },
  { rpc: 'etcdserverpb.Cluster/MemberUpdate', request: { ID: 1, peerURLs: ['http://127.0.0.1:1'] } },
  { rpc: 'etcdserverpb.Cluster/MemberPromote', request: { ID: 1 } },
  { rpc: 'etcdserverpb.Maintenance/Alarm', request: {}, plain: 'ok', recorded: { stranger: 'ok' } },
  {
    rpc: 'etcdserverpb.Maintenance/Alarm',
    request: { action: 'DEACTIVATE', alarm: 'NOSPACE' },
    recorded: { stranger: 'ok', plain: 'ok' },
  },
  { rpc: 'etcdserverpb.Maintenance/Status', request: {} },
  { rpc: 'etcdserverpb.Maintenance/Defragment', request: {} },
  { rpc: 'etcdserverpb.Maintenance/Hash', request: {} },
  { rpc: 'etcdserverpb.Maintenance/HashKV', request: {} },
  { rpc: 'etcdserverpb.Maintenance/Snapshot', request: {} },
  { rpc: 'etcdserverpb.Maintenance/MoveLeader', request: { targetID: 1 } },
  { rpc: 'etcdserverpb.Maintenance/Downgrade', request: { version: '3.5' } },
  { rpc: 'etcdserverpb.Auth/AuthEnable', request: {} },
  { rpc: 'etcdserverpb.Auth/AuthDisable', request: {} },
  { rpc: 'etcdserverpb.Auth/AuthStatus', request: {} },
  {
    rpc: 'etcdserverpb.Auth/Authenticate',
    request: { name: 'plain', password: 'wrong' },
    stranger: 'etcdserver: authentication failed, invalid user ID or password',
    plain: 'etcdserver: authentication failed, invalid user ID or password',
  },
  { rpc: 'etcdserverpb.Auth/UserAdd', request: { name: 'x', options: { no_password: true } } },
  { rpc: 'etcdserverpb.Auth/UserGet', request: { name: 'root' } },
  { rpc: 'etcdserverpb.Auth/UserGet', request: { name: 'plain' }, plain: 'ok' },
  { rpc: 'etcdserverpb.Auth/UserList', request: {} },
  { rpc: 'etcdserverpb.Auth/UserDelete', request: { name: 'x' } },
  { rpc: 'etcdserverpb.Auth/UserChangePassword', request: { name: 'x' } },
  { rpc: 'etcdserverpb.Auth/UserGrantRole', request: { user: 'x', role: 'x' } },
  { rpc: 'etcdserverpb.Auth/UserRevokeRole', request: { name: 'x', role: 'x' } },
  { rpc: 'etcdserverpb.Auth/RoleAdd', request: { name: 'x' } },
  { rpc: 'etcdserverpb.Auth/RoleGet', request: { role: 'x' } },
  { rpc: 'etcdserverpb.Auth/RoleList', request: {} },
  { rpc: 'etcdserverpb.Auth/RoleDelete', request: { role: 'x' } },
  { rpc: 'etcdserverpb.Auth/RoleGrantPermission', request: { name: 'x', perm: { key } } },
  { rpc: 'etcdserverpb.Auth/RoleRevokePermission', request: { role: 'x', key } },
  { rpc: 'v3lockpb.Lock/Lock', request: { name: key } },
  { rpc: 'v3lockpb.Lock/Unlock', request: { key } },
  { rpc: 'v3electionpb.Election/Campaign', request: { name: key } },
  { rpc: 'v3electionpb.Election/Proclaim', request: { leader: { name: key, key } } },
  { rpc: 'v3electionpb.Election/Leader', request: { name: key } },
  { rpc: 'v3electionpb.Election/Observe', request: { name: key }, stranger: 'ended', plain: 'ended' },
  { rpc: 'v3electionpb.Election/Resign', request: { leader: { name: key, key } } },
  { rpc: 'grpc.health.v1.Health/Check', request: {}, stranger: 'ok', plain: 'ok' },
  { rpc: 'grpc.health.v1.Health/Watch', request: {}, stranger: 'ok', plain: 'ok' },
];

const loaded = loadPackageDefinition(
  fromJSON(schema, { keepCase: true, longs: String, enums: String, defaults: true }),
);

/** Turns authentication on, with the users root and plain and two leases. Returns the token of plain. */
async function turnOn(url: string): Promise<string> {
  const client = new TestClient(url);
  const must = async (rpc: string, request: object) => {
    const outcome = await client.call(rpc, request);
    if (!outcome.ok) throw new Error(`${rpc}: ${outcome.message}`);
    return outcome.answer;
  };
  await must('etcdserverpb.Lease/LeaseGrant', { TTL: 1000, ID: leaseWithoutKeys });
  await must('etcdserverpb.Lease/LeaseGrant', { TTL: 1000, ID: leaseWithKey });
  await must('etcdserverpb.KV/Put', { key: Buffer.from('leased'), lease: leaseWithKey });
  await must('etcdserverpb.Auth/UserAdd', { name: 'root', password: 'root' });
  await must('etcdserverpb.Auth/UserAdd', { name: 'plain', password: 'plain' });
  await must('etcdserverpb.Auth/UserGrantRole', { user: 'root', role: 'root' });
  await must('etcdserverpb.Auth/AuthEnable', {});
  const { token } = await must('etcdserverpb.Auth/Authenticate', { name: 'plain', password: 'plain' });
  client.close();
  return String(token);
}

/** Returns the calls whose outcome is another one than listed. */
export async function unexpectedOutcomes(url: string, release: '3.6.5' | 'later'): Promise<unknown[]> {
  const token = await turnOn(url);
  const clients = new Map<string, Client>();
  const unexpected: unknown[] = [];
  for (const call of openCalls) {
    const recorded = release === '3.6.5' ? call.recorded : undefined;
    const expected = [
      recorded?.stranger ?? call.stranger ?? 'etcdserver: user name is empty',
      recorded?.plain ?? call.plain ?? 'etcdserver: permission denied',
    ];
    const service = call.rpc.replace(/\/.*/, '');
    const client = clients.get(service) ?? clientOf(url, service);
    clients.set(service, client);
    const seen = [await outcomeOf(client, call, null), await outcomeOf(client, call, token)];
    if (seen.join() !== expected.join()) unexpected.push({ ...call, expected, seen });
  }
  for (const client of clients.values()) client.close();
  return unexpected;
}

/** Makes each call with a token, and returns its outcome. */
export async function outcomesWith(url: string, token: string, calls = openCalls): Promise<string[]> {
  const outcomes: string[] = [];
  for (const call of calls) {
    const client = clientOf(url, call.rpc.replace(/\/.*/, ''));
    outcomes.push(await outcomeOf(client, call, token));
    client.close();
  }
  return outcomes;
}

function clientOf(url: string, service: string): Client {
  let at: unknown = loaded;
  for (const part of service.split('.')) at = Reflect.get(at as object, part);
  return new (at as typeof Client)(new URL(url).host, credentials.createInsecure());
}

/** Makes a call of any kind. Resolves to "ok" at its first answer, or to the text of its error. */
function outcomeOf(client: Client, { rpc, request }: OpenCall, token: string | null): Promise<string> {
  const call = Reflect.get(client, rpc.replace(/.*\//, ''));
  const metadata = new Metadata();
  if (token !== null) metadata.set('token', token);
  const options = { deadline: Date.now() + 10_000 };
  const { requestStream, responseStream } = call;
  return new Promise((done) => {
    const failed = ({ details }: ServiceError) => done(details);
    if (!responseStream) {
      const finish = (error: ServiceError | null) => (error === null ? done('ok') : failed(error));
      Reflect.apply(call, client, [request, metadata, options, finish]);
      return;
    }
    const stream = Reflect.apply(call, client, requestStream ? [metadata, options] : [request, metadata, options]);
    stream.on('error', failed);
    stream.on('end', () => done('ended'));
    stream.on('data', ({ cancel_reason: reason = '' }: { readonly cancel_reason?: string }) => {
      done(reason.replace(/^.* desc = /, '') || 'ok');
      stream.cancel();
    });
    if (requestStream) stream.write(request);
  });
}
