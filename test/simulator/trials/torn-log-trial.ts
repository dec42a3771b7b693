/**
 * Tears the log of a member again and again. Power fails while it saves many entries at once, then while the next process repairs the log, and
 * once more when little has been added. The files of the log are so small that any record may be the last one in its file.
 */
import type { Random } from '../../../src/base/ports.ts';
import type { Message } from '../../../src/etcd/proto/raftpb.ts';
import type { Cluster } from '../cluster.ts';
import { carryOut } from '../faults/faults.ts';
import type { Machine } from '../world/machine.ts';
import { anyMember } from './any-member.ts';
import { recover, recoveryMs } from './recovery.ts';

const rounds = 4;
/** The others still have this many entries for a member that was down, and send a database instead of so many. */
const writesToMiss = 15;
const writesToLag = 130;
/** The changes of the disk during which a start repairs the log, and some more. */
const repairSteps = 16;
const repairsMax = 3;
/** An entry does not fit into one sector, so it may be torn. */
const valueBytes = 600;
/** So many entries that are sent together are saved together. */
const entriesMin = 3;
const segmentBytesMin = 512;
/** How long a process takes at most to start, and writes to arrive everywhere. */
const startMs = 200;
/** How long it may take until the leader knows what a member has missed. */
const timeoutMs = 1_500;

export async function tryTornLogs(cluster: Cluster, random: Random): Promise<void> {
  for (let left = rounds; left > 0 && cluster.checks.violation === null; left--) {
    const machine = anyMember(cluster, random);
    machine.segmentBytes = segmentBytesMin << random.below(4);
    await tear(cluster, random, machine);
    await recover(cluster);
    cluster.kill(machine, random.below(2) === 0);
    cluster.start(machine);
    await recover(cluster);
  }
}

async function tear(cluster: Cluster, random: Random, machine: Machine): Promise<void> {
  cluster.kill(machine, false);
  await cluster.run(cluster.world.nowMs + recoveryMs, () => cluster.leader() !== null);
  write(cluster, entriesMin + random.below(random.below(4) === 0 ? writesToLag : writesToMiss));
  await cluster.pass(startMs);
  cluster.tell(machine, () => 'is to lose power while it saves what it has missed');
  losePowerWhileSaving(cluster, machine);
  cluster.start(machine);
  await cluster.run(cluster.world.nowMs + timeoutMs, () => !machine.isRunning);
  cluster.sent.clear();
  machine.disk.watcher = null;
  for (let left = random.below(repairsMax + 1); left > 0; left--) {
    cluster.kill(machine, true);
    cluster.start(machine);
    const power = random.below(2) === 0;
    machine.after(random.below(repairSteps), () => cluster.kill(machine, power));
    await cluster.pass(startMs);
    machine.calmDown();
  }
  await fallAfterVote(cluster, machine);
  cluster.start(machine);
  await recover(cluster);
  write(cluster, 1 + random.below(3));
  await cluster.pass(startMs);
}

/** Ends the leader, and then the process that votes for another one. In its log, only the vote has replaced the beginning of what was torn. */
async function fallAfterVote(cluster: Cluster, machine: Machine): Promise<void> {
  const leader = cluster.leader();
  if (leader === null) return;
  cluster.kill(leader, false);
  carryOut(cluster, { type: 'fallWhen', moment: 'vote', by: 'kill', forMs: startMs });
  cluster.start(machine);
  await cluster.run(cluster.world.nowMs + recoveryMs, () => cluster.leader() !== null);
  cluster.start(leader);
}

function write(cluster: Cluster, count: number): void {
  const leader = cluster.leader();
  for (let left = count; left > 0 && leader !== null; left--)
    cluster.put(leader, 'torn', `${left}`.padEnd(valueBytes, '.'));
}

/** Lets the machine lose power instead of carrying out the sync of many entries that it is about to be sent. */
function losePowerWhileSaving(cluster: Cluster, machine: Machine): void {
  const sending = (_: Machine, { to, entries }: Message): void => {
    if (to !== machine.memberId || entries.length < entriesMin) return;
    cluster.sent.delete(sending);
    machine.disk.watcher = ({ type, path }) => {
      if (type !== 'sync' || !path.includes('/wal')) return false;
      machine.disk.watcher = null;
      cluster.kill(machine, true);
      return true;
    };
  };
  cluster.sent.add(sending);
}
