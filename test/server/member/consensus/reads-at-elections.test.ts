/** Linearizable reads while the leader changes, in a simulated cluster. */
import { expect, it } from 'vitest';
import { type RpcError, rpcErrors } from '../../../../src/etcd/grpc/status.ts';
import { Cluster } from '../../../simulator/cluster.ts';
import { healthyScenario, whenServing } from '../../../simulator/episodes/episode.ts';
import { link } from '../../../simulator/trials/links.ts';

it('a read that has asked the old leader fails with "leader changed", and the next one succeeds', async () => {
  const cluster = await Cluster.found(healthyScenario(1, 3));
  const [leader, ...followers] = await whenServing(cluster);
  const readAtFollowers = async (): Promise<readonly (RpcError | null)[]> => {
    const errors: (RpcError | null)[] = [];
    for (const follower of followers)
      follower.runMember((member) => member.linearizableRead((error) => errors.push(error)));
    await cluster.pass(6_000);
    return errors;
  };

  link(cluster, leader, followers, false);
  expect(await readAtFollowers()).toEqual([rpcErrors.leaderChanged, rpcErrors.leaderChanged]);
  expect(followers).toContain(cluster.leader());
  expect(await readAtFollowers()).toEqual([null, null]);
});
