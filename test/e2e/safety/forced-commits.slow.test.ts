/** What the file `db` holds if a member is killed as soon as it has reported something. The batch interval is too long to help. */
import { describe, expect, it, onTestFinished } from 'vitest';
import type { TestClient } from '../../support/clients/client.ts';
import { clientOf } from '../../support/clusters/clusters.ts';
import { databaseOf } from '../../support/member/database.ts';
import { TestMember } from '../../support/member/member.ts';
import { until } from '../../support/until.ts';

async function started(flags: readonly string[]) {
  const member = await TestMember.create({ flags });
  onTestFinished(() => member.close());
  await member.start().ready;
  return { member, client: clientOf(member) };
}

async function ask(client: TestClient, method: string, request: object = {}) {
  const outcome = await client.call(`etcdserverpb.${method}`, request);
  if (!outcome.ok) throw new Error(`${method}: ${outcome.message}`);
  return outcome.answer;
}

const noInterval = '--backend-batch-interval=1h';

describe('the database of a member', () => {
  it('has the first keys after the usual interval', async () => {
    const { member, client } = await started([]);
    await client.put('k', 'v');
    await until(async () => Object.keys((await databaseOf(member)).key ?? {}).length === 1);
  });

  it('has what etcd commits before it answers', async () => {
    const { member, client } = await started([noInterval]);
    /** Returns the file as it is at the answer. A hash before the request commits what came earlier. */
    const fileAfter = async (method: string, request: object = {}) => {
      await ask(client, 'Maintenance/Hash');
      await ask(client, method, request);
      process.kill(member.pid, 'SIGSTOP');
      return databaseOf(member).finally(() => process.kill(member.pid, 'SIGCONT'));
    };
    await ask(client, 'Lease/LeaseGrant', { ID: 7, TTL: 600 });
    expect((await fileAfter('Lease/LeaseRevoke', { ID: 7 })).lease).toEqual({});

    const alarm = { memberID: 1, alarm: 'NOSPACE' };
    await ask(client, 'Maintenance/Alarm', { ...alarm, action: 'ACTIVATE' });
    expect((await fileAfter('Maintenance/Alarm', { ...alarm, action: 'DEACTIVATE' })).alarm).toEqual({});

    for (const value of ['1', '2', '3']) await client.put('k', value);
    expect((await fileAfter('KV/Compact', { revision: 4 })).meta).toHaveProperty('scheduledCompactRev');
    await member.waitForLog('finished scheduled compaction');
    expect(Object.keys((await databaseOf(member)).key ?? {})).toHaveLength(1);

    const added = await ask(client, 'Cluster/MemberAdd', { peerURLs: ['unix://nobody:1'], isLearner: true });
    const { ID } = added['member'] as { ID: string };
    expect(Object.keys((await fileAfter('Cluster/MemberRemove', { ID })).members_removed ?? {})).toHaveLength(1);

    expect(
      (await fileAfter('Auth/UserAdd', { name: 'root', options: { no_password: true } })).authUsers,
    ).toHaveProperty('root');
    expect((await fileAfter('Auth/RoleAdd', { name: 'root' })).authRoles).toHaveProperty('root');
    await ask(client, 'Auth/UserGrantRole', { user: 'root', role: 'root' });
    expect((await fileAfter('Auth/AuthEnable')).auth).toMatchObject({ authEnabled: '\x01' });
  });

  it('opens in the lower release once the member has reported its storage version', async () => {
    const member = await TestMember.create({ flags: [noInterval] });
    onTestFinished(() => member.close());
    await member.start(['--etcd-version=3.7']).ready;
    const client = clientOf(member);
    const reports = (version: string) =>
      until(async () => (await ask(client, 'Maintenance/Status'))['storageVersion'] === version);
    await reports('3.7.0');
    await ask(client, 'Maintenance/Downgrade', { action: 'ENABLE', version: '3.6' });
    await reports('3.6.0');
    await member.kill('SIGKILL');
    await member.start(['--etcd-version=3.6']).ready;
  });
});
