/** Tries writes that reach a leader while it hands over. It takes no new entries then, but the next leader must get them from it. */
import type { Cluster } from '../cluster.ts';
import { Violation } from '../violation.ts';

const handovers = 3;
/** How long a write may wait for the next leader while all is well. */
const answerMaxMs = 1_000;

export async function tryWrites(cluster: Cluster): Promise<void> {
  // A fault may still be waiting for a handover.
  cluster.sent.clear();
  for (let left = handovers; left > 0 && cluster.checks.violation === null; left--) {
    const leader = cluster.leader();
    const follower = cluster.target('follower');
    if (leader === null || follower === null) return;
    let isWritten = false;
    cluster.moveLeader(leader, follower);
    cluster.put(leader, 'handover', `${left}`, () => {
      isWritten = true;
    });
    await cluster.run(cluster.world.nowMs + answerMaxMs, () => isWritten);
    cluster.checks.verify(() => {
      if (!isWritten) throw new Violation('progress', `a write has no answer ${answerMaxMs} ms after a handover began`);
    });
  }
}
