/**
 * Tries what may still reach a leader that leads again after another one. While it led for the first time, it was cut off together with a
 * neighbour. That one acknowledged entries that the others have replaced since, or asked for reads that nobody could confirm.
 */
import type { Random } from '../../../src/base/ports.ts';
import { type Message, messageType } from '../../../src/etcd/proto/raftpb.ts';
import { readAt } from '../clients/checked-read.ts';
import type { Cluster } from '../cluster.ts';
import type { Machine } from '../world/machine.ts';
import { link } from './links.ts';
import { recover, recoveryMs } from './recovery.ts';

/** With fewer voters, a leader and its neighbour are a quorum. */
const votersMin = 5;
const tries = 3;
/** What the two write that the others never get, and the fewer entries that replace it. */
const strayWrites = 20;
const writes = 2;
/** How long requests take while all is well. */
const momentMs = 30;

export async function tryReturns(cluster: Cluster, random: Random): Promise<void> {
  for (let left = tries; left > 0 && cluster.checks.violation === null; left--) {
    const machines = cluster.voters();
    const old = cluster.leader();
    const [near, ...far] = machines.filter((machine) => machine !== old);
    if (machines.length < votersMin || old === null || near === undefined) return;
    await tryReturn(cluster, old, near, far, random.below(2) === 0);
    for (const one of [old, near]) link(cluster, one, machines, true);
    await recover(cluster);
  }
}

/** With `reads`, the neighbour always hears the old leader. Otherwise it gets nothing after the old leader has returned. */
async function tryReturn(
  cluster: Cluster,
  old: Machine,
  near: Machine,
  far: readonly Machine[],
  reads: boolean,
): Promise<void> {
  const { sent } = cluster;
  const pass = (forMs: number, isOver?: () => boolean): Promise<void> =>
    cluster.run(cluster.world.nowMs + forMs, isOver);
  let acknowledgement: Message | null = null;
  const sending = (machine: Machine, message: Message): void => {
    if (machine === near && message.to === old.memberId && message.type === messageType.appResp)
      acknowledgement = message;
  };
  sent.add(sending);
  for (const one of [old, near]) link(cluster, one, far, false);
  put(cluster, old, strayWrites);
  await pass(momentMs);
  sent.delete(sending);
  await pass(recoveryMs, () => far.includes(cluster.leader() ?? old));
  const next = cluster.leader();
  if (next === null || !far.includes(next)) return;
  put(cluster, next, writes);
  await pass(momentMs);
  if (reads) readAt(cluster, near);
  else link(cluster, old, [near], false);
  await pass(1);
  link(cluster, old, far, true);
  await pass(recoveryMs, () => old.member?.appliedIndex() === next.member?.appliedIndex());
  cluster.moveLeader(next, old);
  await pass(recoveryMs, () => cluster.leader() === old);
  if (!reads) {
    // The old leader reaches one other member, which is not a quorum.
    link(cluster, old, far.slice(1), false);
    const late: Message | null = acknowledgement;
    if (late !== null) old.runMember((member) => member.step(late));
  }
  put(cluster, old, 1);
  await pass(momentMs);
}

function put(cluster: Cluster, machine: Machine, count: number): void {
  for (let left = count; left > 0; left--) cluster.put(machine, `return${left}`, `${count}`);
}
