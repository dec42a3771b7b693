/** Real and bundled members send each other their databases, when a follower needs entries that are no longer in the log. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Cluster, Member } from 'clusterctl';
import { describe, expect, it } from 'vitest';
import { put } from '../support/clients/calls.ts';
import { hashesOf } from '../support/clients/write-load.ts';
import { memberOf, untilLogged } from '../support/clusters/clusters.ts';
import { startCluster } from '../support/clusters/lenient-cluster.ts';
import { debianEtcd, realProgram, run } from '../support/real-etcd/real-etcd.ts';

const etcd = realProgram('etcd');
const last = realProgram('etcd-last-release');
const old = debianEtcd();
const benchmark = realProgram('benchmark');

const flags = { 'snapshot-count': 50 };
/** All releases but 3.4 know this name. */
const env = { ETCD_EXPERIMENTAL_SNAPSHOT_CATCHUP_ENTRIES: '10' };
/** More entries than any leader's log keeps for a follower. In 3.4 this number cannot be set; it is 5000. */
const oldCatchupEntries = 5_000;

/** Makes single writes, each of which is an entry in the log. */
async function putEntries({ endpoint }: Member, count: number): Promise<void> {
  // etcdctl would need a process for each write.
  const args = [`--endpoints=${endpoint}`, '--clients=20', '--conns=2', 'put', `--total=${count}`, '--val-size=32'];
  expect(await run(benchmark ?? '', args)).toMatchObject({ code: 0 });
}

/** Expects that all members soon have the same content. */
async function agree(cluster: Cluster): Promise<void> {
  // A real member's status does not include what came in a snapshot until another entry follows.
  await put(memberOf(cluster, 0), 'after', 'v');
  await cluster.caughtUp({ within: '30s' });
  expect(new Set(await hashesOf(cluster.endpoints)).size).toBe(1);
}

describe.skipIf(benchmark === null)('database snapshots (needs REAL_ETCD_DIR)', () => {
  it.for([
    { from: 'bundled', to: 'real 3.6.5', leader: 'bundled', follower: etcd, third: etcd },
    { from: 'real 3.6.5', to: 'bundled', leader: etcd, follower: 'bundled', third: 'bundled' },
    { from: 'bundled', to: 'bundled', leader: 'bundled', follower: 'bundled', third: 'bundled' },
    { from: 'bundled', to: 'real 3.5.23', leader: 'bundled', follower: last, third: 'bundled' },
    { from: 'real 3.5.23', to: 'bundled', leader: last, follower: 'bundled', third: last },
    { from: 'bundled', to: 'real 3.4.23', leader: 'bundled', follower: old, third: 'bundled' },
    { from: 'real 3.4.23', to: 'bundled', leader: old, follower: 'bundled', third: old },
  ])('go from $from to $to', async ({ leader, follower, third }, { skip }) => {
    if (leader === null || follower === null || third === null) return skip('one of its etcds is not here');
    await using cluster = await startCluster({ etcd: [leader, follower, third], flags, env });
    const [first, second] = [memberOf(cluster, 0), memberOf(cluster, 1)];
    await cluster.moveLeader(first.name);
    await putEntries(first, 20);
    const killed = await cluster.kill(second.name);
    await putEntries(first, leader === old ? oldCatchupEntries + 500 : 300);
    await killed.heal();
    await agree(cluster);
    const received = follower === old ? 'received and saved database snapshot' : 'applied snapshot';
    await untilLogged(cluster, second.name, received);

    // What came with the snapshot survives a crash.
    await putEntries(first, 20);
    await (await cluster.kill(second.name)).heal();
    await agree(cluster);
    if (follower === 'bundled') {
      const left = readdirSync(join(second.dataDir ?? '', 'member', 'snap'));
      // A database that arrived when it was no longer needed is removed with the next snapshot, as in etcd.
      expect(left.some((name) => name.endsWith('.snap'))).toBe(true);
    }
  });
});
