/** Users, roles, passwords and tokens across bundled members and real etcd 3.6.5: in one cluster, and one after the other on the same data. */
import { generateKeyPairSync } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Member } from 'clusterctl';
import { describe, expect, it } from 'vitest';
import { createAuthority } from '../support/certificates/certificates.ts';
import { TestClient } from '../support/clients/client.ts';
import { outcomesWith, unexpectedOutcomes } from '../support/clients/open-calls.ts';
import { scratchFolder } from '../support/clusters/clusters.ts';
import { startCluster } from '../support/clusters/lenient-cluster.ts';
import { startWritten } from '../support/clusters/procfile.ts';
import { databaseOf } from '../support/member/database.ts';
import { bundledEtcd, TestMember } from '../support/member/member.ts';
import { debianEtcd, realProgram, run } from '../support/real-etcd/real-etcd.ts';

const etcd = realProgram('etcd') ?? '';
const etcdctl = realProgram('etcdctl') ?? '';
const denied = expect.stringContaining('etcdserver: permission denied');
const flags = { 'bcrypt-cost': 4 };
const flagWords = ['--bcrypt-cost=4'];

type Asked = Pick<Member, 'endpoint'>;

/** Runs etcdctl at one member. Resolves to what it says, with errors after "Error: ". */
async function ctl(member: Asked, ...args: string[]): Promise<string> {
  const { stdout, stderr } = await run(etcdctl, [`--endpoints=${member.endpoint}`, '--command-timeout=15s', ...args]);
  return stdout || stderr;
}

const asRoot = '--user=root:secret of root';
const asAnn = '--user=ann:secret of ann';

/** Makes the users root and ann, who may read and write the keys that begin with "app/". Each command goes to the next member. */
async function secure(members: readonly Asked[]): Promise<void> {
  const commands = [
    ['user', 'add', 'root:secret of root'],
    ['user', 'add', 'ann:secret of ann'],
    ['role', 'add', 'app'],
    ['role', 'grant-permission', 'app', 'readwrite', 'app/', '--prefix'],
    ['user', 'grant-role', 'ann', 'app'],
    ['user', 'grant-role', 'root', 'root'],
    ['auth', 'enable'],
  ];
  for (const [index, command] of commands.entries()) {
    const output = await ctl(members[index % members.length] as Asked, ...command);
    expect(output).not.toContain('Error');
  }
}

/** Checks who may do what at a member. */
async function expectRights(member: Asked): Promise<void> {
  expect(await ctl(member, asAnn, 'put', 'app/a', 'v')).toBe('OK\n');
  expect(await ctl(member, asAnn, 'get', 'app/', '--prefix', '--print-value-only')).toBe('v\n');
  expect(await ctl(member, asAnn, 'get', 'app')).toEqual(denied);
  expect(await ctl(member, asAnn, 'del', 'app/', '--from-key')).toEqual(denied);
  expect(await ctl(member, asAnn, 'user', 'list')).toEqual(denied);
  expect(await ctl(member, asRoot, 'user', 'list')).toBe('ann\nroot\n');
  expect(await ctl(member, 'get', 'app/a')).toContain('etcdserver: user name is empty');
  expect(await ctl(member, '--user=ann:wrong', 'get', 'app/a')).toContain('invalid user ID or password');
}

/** Returns what the database of a stopped member holds about users and roles. */
async function storedAuth(member: Pick<Member, 'dataDir'>): Promise<unknown> {
  const { auth, authUsers, authRoles } = await databaseOf(member);
  return { auth, authUsers, authRoles };
}

async function tokenFrom(member: Asked, name = 'ann'): Promise<string> {
  const client = new TestClient(member.endpoint);
  const login = { name, password: `secret of ${name}` };
  const outcome = await client.call('etcdserverpb.Auth/Authenticate', login);
  client.close();
  return outcome.ok ? String(outcome.answer['token']) : outcome.message;
}

/** Reads a key of ann's with a token. Resolves to the error, or to "ok". */
async function readWith(token: string, member: Asked): Promise<string> {
  const client = new TestClient(member.endpoint);
  const outcome = await client.call('etcdserverpb.KV/Range', { key: Buffer.from('app/a') }, { metadata: { token } });
  client.close();
  return outcome.ok ? 'ok' : outcome.message;
}

describe.skipIf(etcd === '' || etcdctl === '')('authentication (needs REAL_ETCD_DIR)', () => {
  it.for([
    ['3.6.5', etcd],
    ['3.5.23', realProgram('etcd-last-release')],
  ])('is the same at all members of a cluster with etcd %s, and so are their databases', async ([, real], { skip }) => {
    if (real === null || real === undefined) return skip('it is not here');
    await using cluster = await startCluster({ etcd: ['bundled', real, 'bundled'], flags });
    const { members } = cluster;
    await secure(members);
    for (const member of members) await expectRights(member);
    for (const member of members) {
      const token = await tokenFrom(member);
      for (const other of members) expect(await readWith(token, other)).toBe('ok');
    }
    const [first, second] = members as [Member, Member];
    const token = await tokenFrom(second);
    expect(await ctl(first, asRoot, 'user', 'revoke-role', 'ann', 'app')).toContain('revoked');
    for (const member of members)
      await expect.poll(() => readWith(token, member)).toBe('etcdserver: permission denied');
    expect(await ctl(second, asRoot, 'user', 'delete', 'ann')).toContain('deleted');
    for (const member of members)
      await expect.poll(() => readWith(token, member)).toBe('etcdserver: invalid auth token');
    for (const { name } of members) await cluster.stop(name);
    const stored = await Promise.all(members.map(storedAuth));
    expect(stored[0]).toEqual(stored[1]);
    expect(stored[2]).toEqual(stored[1]);
  });

  it('lets everybody log in whose password etcd 3.4 has put into the log', async ({ skip }) => {
    const old = debianEtcd();
    if (old === null) return skip('it is not here');
    await using cluster = await startCluster({ etcd: [old, 'bundled'], flags });
    const [first, second] = cluster.members as [Member, Member];
    await secure([first]);
    await expectRights(second);
  });

  it('stays when the other kind continues with the data, and its tokens end', async () => {
    await using member = await TestMember.create({ flags: flagWords });
    await member.start().ready;
    await secure([member]);
    const status = await ctl(member, asRoot, 'auth', 'status');
    expect(status).toContain('Authentication Status: true');
    for (const binary of [etcd, bundledEtcd]) {
      const token = await tokenFrom(member);
      await member.kill('SIGTERM');
      const before = await storedAuth(member);
      member.binary = binary;
      await member.start().ready;
      expect(await readWith(token, member)).toBe('etcdserver: invalid auth token');
      await expectRights(member);
      expect(await ctl(member, asRoot, 'auth', 'status')).toBe(status);
      await member.kill('SIGTERM');
      expect(await storedAuth(member)).toEqual(before);
      await member.start().ready;
    }
  });

  it('with signed tokens is the same at all members, also after they restart', async () => {
    const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
    const keyFile = join(scratchFolder(), 'token.key');
    writeFileSync(keyFile, privateKey.export({ type: 'sec1', format: 'pem' }));
    const jwt = `jwt,sign-method=ES256,priv-key=${keyFile},ttl=10m`;
    await using cluster = await startCluster({ etcd: ['bundled', etcd], flags: { ...flags, 'auth-token': jwt } });
    const { members } = cluster;
    await secure(members);
    const tokens = await Promise.all(members.map((member) => tokenFrom(member)));
    for (const member of members) {
      for (const token of tokens) expect(await readWith(token, member)).toBe('ok');
    }
    await Promise.all(members.map(({ name }) => cluster.stop(name)));
    await cluster.heal();
    await cluster.caughtUp();
    for (const member of members) {
      for (const token of tokens) expect(await readWith(token, member)).toBe('ok');
    }
    expect(await ctl(members[0] as Member, asRoot, 'role', 'add', 'x')).toBe('Role x created\n');
    for (const member of members) await expect.poll(() => readWith(tokens[0] ?? '', member)).toMatch(/^etcdserver: /);

    // One login adds many roles. After the password has changed, only real etcd accepts it, and then both members apply the request.
    const [bundled, real] = members as [Member, Member];
    const token = await tokenFrom(real, 'root');
    const addRoles = (member: Member, ...names: string[]) =>
      outcomesWith(
        member.endpoint,
        token,
        names.map((name) => ({ rpc: 'etcdserverpb.Auth/RoleAdd', request: { name } })),
      );
    expect(await addRoles(bundled, 'a', 'b')).toEqual(['ok', 'ok']);
    const client = new TestClient(real.endpoint);
    await client.call(
      'etcdserverpb.Auth/UserChangePassword',
      { name: 'root', password: 'new' },
      { metadata: { token } },
    );
    client.close();
    expect(await addRoles(bundled, 'c')).toEqual(['etcdserver: revision of auth store is old']);
    expect(await addRoles(real, 'd')).toEqual(['ok']);
    for (const member of members)
      expect(await ctl(member, '--user=root:new', 'role', 'list')).toBe('a\napp\nb\nd\nx\n');
  });

  it('takes the names of users from client certificates', async () => {
    const authority = createAuthority(scratchFolder());
    const { certFile, keyFile } = authority.issue('server', ['127.0.0.1', 'localhost']);
    const own = ['cert-file', 'key-file', 'trusted-ca-file'];
    const files = [certFile, keyFile, authority.caFile];
    const secured = ['', 'peer-'].flatMap((side) => [
      ...own.map((flag, i) => `--${side}${flag}=${files[i]}`),
      `--${side}client-cert-auth`,
    ]);
    await using cluster = await startWritten(['etcd', etcd], { scheme: 'https', flags: secured });
    const as = (name: string): string[] => {
      const issued = authority.issue(name, []);
      return [`--cert=${issued.certFile}`, `--key=${issued.keyFile}`, `--cacert=${authority.caFile}`];
    };
    const [first, second] = cluster.members as [Member, Member];
    const root = as('root');
    for (const command of [
      ['user', 'add', 'root', '--no-password'],
      ['user', 'add', 'ann', '--no-password'],
      ['role', 'add', 'app'],
      ['role', 'grant-permission', 'app', 'readwrite', 'app/', '--prefix'],
      ['user', 'grant-role', 'ann', 'app'],
      ['user', 'grant-role', 'root', 'root'],
      ['auth', 'enable'],
    ])
      expect(await ctl(first, ...root, ...command)).not.toContain('Error');
    const [ann, stranger] = [as('ann'), as('stranger')];
    for (const member of [first, second]) {
      expect(await ctl(member, ...ann, 'put', 'app/a', 'v')).toBe('OK\n');
      expect(await ctl(member, ...ann, 'put', 'b', 'v')).toEqual(denied);
      expect(await ctl(member, ...stranger, 'get', 'app/a')).toEqual(denied);
      expect(await ctl(member, ...root, 'user', 'list')).toBe('ann\nroot\n');
    }
  });

  it('leaves open in real etcd 3.6.5 what this project has recorded', async () => {
    await using member = await TestMember.create({ binary: etcd, flags: flagWords });
    await member.start().ready;
    expect(await unexpectedOutcomes(member.endpoint, '3.6.5')).toEqual([]);
  });

  it('leaves open in a bundled member only what later releases leave open', async () => {
    await using member = await TestMember.create({ flags: flagWords });
    await member.start().ready;
    expect(await unexpectedOutcomes(member.endpoint, 'later')).toEqual([]);
  });
});
