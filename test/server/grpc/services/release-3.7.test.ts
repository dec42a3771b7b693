/** What a member answers differently as 3.7, through the bundled client and etcdctl. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { etcdctl } from '../../../../src/cli/etcd-tools/etcdctl/commands.ts';
import { EtcdClient } from '../../../../src/etcd/client/etcd-client.ts';
import { ServerStream } from '../../../../src/etcd/client/server-stream.ts';
import { sortTarget } from '../../../../src/etcd/proto/etcdserverpb-kv.ts';
import { rangeRequest } from '../../../../src/etcd/proto/etcdserverpb-kv-tables.ts';
import { releases } from '../../../../src/etcd/releases.ts';
import { TestClient } from '../../../support/clients/client.ts';
import { type ServedMember, serveFakeMember } from '../../../support/member/served-member.ts';
import { runTool } from '../../../support/real-etcd/tool-host.ts';

let served: ServedMember;
let client: EtcdClient;
beforeEach(async () => {
  served = await serveFakeMember(releases['3.7']);
  client = new EtcdClient({ endpoints: [served.address] });
});
afterEach(async () => {
  client.close();
  await served.close();
});

const all = { key: Buffer.from('a'), rangeEnd: Buffer.from('b') };

/** Resolves to what the etcdctl of 3.7 prints, or to its error. */
async function ctl(line: string): Promise<string> {
  const words = ['--etcd-version=3.7', `--endpoints=${served.address}`, ...line.split(' ')];
  const { code, stdout, stderr } = await runTool(etcdctl, words);
  return code === 0 ? stdout : (/^Error: .*/m.exec(stderr)?.[0] ?? stderr);
}

function fill(keys: number, bytes: number): void {
  const txn = served.member.store.beginWrite();
  for (let at = 0; at < keys; at++) txn.put(Buffer.from(`a${1000 + at}`), Buffer.alloc(bytes, 255 - (at % 200)), 0n);
  txn.end();
}

async function turnAuthOn(): Promise<void> {
  const lines = [
    'user add root:r',
    'user add al:a',
    'user grant-role root root',
    'role add reader',
    'user grant-role al reader',
  ];
  for (const line of [...lines, 'role grant-permission reader read a b', 'auth enable']) await ctl(line);
}

it.each(['', ' --limit 25', ' --keys-only', ' --rev 1', ' --consistency s', ' --order ASCEND', ' --sort-by VALUE'])(
  'get --stream%s prints what get prints',
  async (flags) => {
    fill(45, 2);
    const line = `get a --prefix -w json${flags}`;
    expect(await ctl(`${line} --stream`)).toBe(await ctl(line));
    expect(await ctl(`${line} --stream`)).toContain('"revision":2');
  },
);

it.each([
  ['--order DESCEND', 'RangeStream does not support custom sort orders'],
  ['--sort-by VALUE --order ASCEND', 'RangeStream does not support custom sort orders'],
  ['--min-mod-rev 3', 'RangeStream does not support revision filters'],
  ['--rev 99', 'required revision is a future revision'],
])('a stream with %s is refused', async (flags, text) => {
  expect(await ctl(`get a --prefix --stream ${flags}`)).toContain(text);
});

it('a linearizable stream waits for the quorum, and a learner refuses every stream', async () => {
  served.member.linearizableRead = (done) => done({ code: 9, message: 'no quorum' });
  expect(await ctl('get a --stream')).toContain('no quorum');
  expect(await ctl('get a --stream --consistency s')).toBe('');
  served.member.learner = true;
  expect(await ctl('get a --stream --consistency s --command-timeout 200ms')).toMatch(/^Error: /);
});

it('a stream reads no further than its client, and ends when its user loses the permission', {
  tags: 'slow',
}, async () => {
  fill(400, 100_000);
  await turnAuthOn();
  const reader = new EtcdClient({ endpoints: [served.address], user: { name: 'al', password: 'a' } });
  const stream = new ServerStream(reader, '/etcdserverpb.KV/RangeStream', all);
  let keys = 0;
  for await (const { rangeResponse } of stream) {
    if (keys === 0) served.member.auth.deleteRole('reader');
    keys += rangeResponse?.kvs.length ?? 0;
  }
  reader.close();
  expect(stream.failure?.message).toBe('etcdserver: permission denied');
  expect(keys).toBeLessThan(400);
});

it('every user gets the status, anybody the status of auth, and a token takes the place of a login', async () => {
  await turnAuthOn();
  expect(await ctl('endpoint status -w fields --user al:a')).toMatch(
    /"Version" : "3.7.4".*"DBSizeQuota" : 2147483648/s,
  );
  expect(await client.call('/etcdserverpb.Maintenance/Status', {})).toMatchObject({ ok: false });
  expect(await ctl('auth status')).toContain('Authentication Status: true');
  expect(await ctl('get a --stream')).toBe('Error: etcdserver: user name is empty');
  const login = await client.call('/etcdserverpb.Auth/Authenticate', { name: 'al', password: 'a' });
  const token = login.ok ? login.value.token : '';
  expect(await ctl(`get a --stream --auth-jwt-token ${token}`)).toBe('');
  expect(await ctl(`get z --stream --auth-jwt-token ${token}`)).toBe('Error: etcdserver: permission denied');
});

it.each([1, 1000])(
  'a read of keys only tells no leases unless it sorts by value, with %i keys at once',
  async (keysAtOnce) => {
    served.member.store.keysAtOnce = keysAtOnce;
    await client.call('/etcdserverpb.Lease/LeaseGrant', { id: 77n, ttl: 600 });
    for (const key of ['a1', 'a2', 'a3'])
      await client.call('/etcdserverpb.KV/Put', { key: Buffer.from(key), lease: 77n });
    const leaseIn = async (line: string) => /"lease":77/.test(await ctl(`get a --prefix -w json ${line}`.trim()));
    const lines = ['', '--keys-only', '--keys-only --stream', '--keys-only --sort-by VALUE'];
    expect(await Promise.all(lines.map(leaseIn))).toEqual([true, false, false, true]);
    const none = { requestRange: null, requestPut: null, requestDeleteRange: null, requestTxn: null };
    const read = { ...none, requestRange: rangeRequest.create({ ...all, keysOnly: true, sortTarget: sortTarget.mod }) };
    const write = { ...none, requestDeleteRange: { key: Buffer.from('z'), rangeEnd: Buffer.alloc(0), prevKv: false } };
    for (const success of [[read], [read, write]]) {
      const answer = await client.call('/etcdserverpb.KV/Txn', { success });
      expect(answer.ok && answer.value.responses[0]?.responseRange?.kvs.map(({ lease }) => lease)).toEqual([
        0n,
        0n,
        0n,
      ]);
    }
  },
);

it('a watch from a negative revision is not created', async () => {
  const other = new TestClient(`http://${served.address}`);
  const stream = other.stream('etcdserverpb.Watch/Watch').on('error', () => {});
  stream.write({ create_request: { key: Buffer.from('a'), start_revision: -5 } });
  const answer = await new Promise((resolve) => stream.once('data', resolve));
  stream.cancel();
  other.close();
  expect(answer).toMatchObject({
    watch_id: '-1',
    canceled: true,
    cancel_reason: 'etcdserver: mvcc: required revision has been compacted',
  });
});

it('the tools of 3.7 draw boxes and group their help, and those of 3.6 have no --stream', async () => {
  expect(await ctl('member list -w table')).toMatch(/^┌─+┬.*┐\n│ +ID +│.*\n├.*┤\n│ 8211f1d0f64f3269 │.*\n└.*┘\n$/);
  expect(await ctl('version')).toBe('etcdctl version: 3.7.4\nAPI version: 3.7\n');
  expect(await ctl('help')).toMatch(/\nConcurrency commands\n {2}elect .*\n {2}lock .*\n\n/);
  expect(await ctl('options')).toContain('--auth-jwt-token string');
  expect(await ctl('get a --stream --etcd-version 3.6')).toBe('Error: unknown flag: --stream');
});
