/**
 * Replaces an entry of a deposed leader while the entry is being synced. That sync ends when the replacement is committed
 * but not yet on this disk, so the member must not apply the replacement yet.
 */
import { Violation } from '../violation.ts';
import { type Episode, electionTimeoutMs } from './episode.ts';

/** A sync takes at least half of this, which is longer than two elections. */
const syncMs = 10 * electionTimeoutMs;

export const replacedEntry: Episode = {
  settings: () => ({}),

  async play(cluster, [deposed, ...others]) {
    await cluster.pass(electionTimeoutMs);
    for (const { number } of others) cluster.network.cut(deposed.number, number);
    deposed.slowDisks.add({ syncMs });
    cluster.put(deposed, 'key', 'replaced');
    await cluster.pass(4 * electionTimeoutMs);
    const isReplaced = (): boolean => (cluster.leader() ?? deposed) !== deposed;
    // Each split vote costs up to two more election timeouts.
    if (!isReplaced()) await cluster.run(cluster.world.nowMs + 6 * electionTimeoutMs, isReplaced);
    const leader = cluster.leader() ?? deposed;
    if (leader === deposed) throw new Violation('progress', 'a leader that reaches no follower is not replaced');
    // Without an acknowledgement, only the first append of a further leader tells the member that the replacement is committed.
    for (const other of others) if (other !== leader) cluster.moveLeader(leader, other);
    await cluster.pass(syncMs);
  },
};
