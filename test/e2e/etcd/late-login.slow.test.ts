import type { Member } from 'clusterctl';
import { expect, it, onTestFinished } from 'vitest';
import { startCluster } from '../../support/clusters/lenient-cluster.ts';

it('a member that has not applied a login yet waits for it, and then accepts its token', async () => {
  const cluster = await startCluster({ flags: { 'bcrypt-cost': 4 } });
  onTestFinished(() => cluster.close());
  const leader = await cluster.leader();
  const follower = cluster.members.find(({ name }) => name !== leader.name) ?? leader;
  const post = async ({ endpoint }: Member, path: string, body: object, token = '') => {
    const headers = token === '' ? {} : { authorization: token };
    const answer = await fetch(`${endpoint}/v3/${path}`, { method: 'POST', body: JSON.stringify(body), headers });
    return (await answer.json()) as { readonly token?: string };
  };
  const root = { name: 'root', password: 'secret' };
  await post(follower, 'auth/user/add', root);
  await post(follower, 'auth/user/grant', { user: 'root', role: 'root' });
  await post(follower, 'auth/enable', {});
  await cluster.delay(300, { links: [`${leader.name}>${follower.name}`] });
  const { token } = await post(leader, 'auth/authenticate', root);
  expect(await post(follower, 'kv/range', { key: 'YQ==', serializable: true }, token)).toHaveProperty('header');
});
