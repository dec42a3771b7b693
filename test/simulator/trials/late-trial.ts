/**
 * Tries what takes effect late, because disks are stalled or links are slow: an update of a member after its promotion, the record of a
 * snapshot after old files were removed, a database while the one before it is still being installed, and one that never arrives in time.
 */
import type { Random } from '../../../src/base/ports.ts';
import { type Message, messageType } from '../../../src/etcd/proto/raftpb.ts';
import type { EtcdConfig } from '../../../src/server/config/config.ts';
import type { SetGates } from '../../../src/server/config/feature-gates.ts';
import type { Cluster } from '../cluster.ts';
import { oneOf } from '../one-of.ts';
import { Violation } from '../violation.ts';
import type { NamedOperation } from '../world/disk.ts';
import type { Machine } from '../world/machine.ts';
import { tryLateCheckpoint } from './late-checkpoint.ts';
import { link } from './links.ts';
import { recover, recoveryMs } from './recovery.ts';

/** With fewer voters, the others are not a quorum. */
const votersMin = 3;
/** How long requests take while all is well. */
const momentMs = 30;
/** How late a member learns of a promotion, and how long that may take. */
const lateMs = 300;
const promotionMs = 3_000;
/** The log has many files, so that old ones can be removed. */
const segmentBytes = 512;
/** So many entries are followed by a snapshot. */
const writes = 12;
/** Old files are removed at this interval, or more often. */
const purgeMs = 4_500;
/** The duration of syncs. Within the first, old files are removed. Within a few of the second, another database arrives. */
const stalledMs = 4 * purgeMs;
const slowMs = 2_000;
/** The time between two writes while databases are sent in vain. */
const gapMs = 100;
/** How long a leader may keep all entries for databases that do not arrive. Each attempt takes some five seconds. */
const keptMaxMs = 20_000;

type Habits = Pick<EtcdConfig, 'snapshotCount' | 'snapshotCatchupEntries' | 'maxSnapshots' | 'maxWals'>;

const habits: Habits = { snapshotCount: 0, snapshotCatchupEntries: 2, maxSnapshots: 1, maxWals: 1 };

const checkpoints: SetGates = new Map([
  ['LeaseCheckpoint', true],
  ['LeaseCheckpointPersist', true],
]);

export async function tryLateEffects(cluster: Cluster, random: Random, electionMs: number): Promise<void> {
  if (cluster.voters().length < votersMin) return;
  await updateLate(cluster, random, electionMs);
  await restart(cluster);
  await recordLate(cluster, random);
  await installTwice(cluster, random);
  // A leader whose database has arrived keeps its log for a while.
  await restart(cluster);
  await sendInVain(cluster, random);
  await tryLateCheckpoint(cluster, random, electionMs);
}

/** Starts all members again, with small logs and checkpoints. */
async function restart(cluster: Cluster): Promise<void> {
  const machines = cluster.memberMachines();
  for (const machine of machines) cluster.kill(machine, false);
  for (const machine of machines) {
    const { config } = machine;
    if (config !== null)
      machine.config = { ...config, ...habits, featureGates: new Map([...config.featureGates, ...checkpoints]) };
    machine.segmentBytes = segmentBytes;
    cluster.start(machine);
  }
  await recover(cluster);
}

/** Lets a voter update a learner before it knows that this one has been promoted. */
async function updateLate(cluster: Cluster, random: Random, electionMs: number): Promise<void> {
  if (!cluster.members().some(({ isLearner }) => isLearner)) {
    // A new member is told one address of each other one, and has to know all.
    if (cluster.members().some(({ peerUrls }) => peerUrls.length > 1)) return;
    void cluster.addMember(true);
    await cluster.pass(2 * electionMs);
    await recover(cluster);
  }
  const leader = cluster.leader();
  const learner = cluster.members().find(({ isLearner }) => isLearner);
  const asked = oneOf(followers(cluster), random);
  if (leader === null || learner === undefined || asked === undefined) return;
  cluster.tell(asked, () => 'updates a learner that has been promoted');
  let isPromoted = false;
  for (const { number } of cluster.machines)
    if (number !== asked.number) cluster.network.slow(number, asked.number, lateMs);
  leader.runMember((member) => {
    void member.promoteMember(learner.id).then(({ ok }) => {
      isPromoted = ok;
    });
  });
  await cluster.run(cluster.world.nowMs + promotionMs, () => isPromoted);
  asked.runMember((member) => void member.updateMember(learner.id, learner.peerUrls));
  await cluster.pass(momentMs);
  for (const { number } of cluster.machines) if (number !== asked.number) cluster.network.slow(number, asked.number, 0);
  await recover(cluster);
}

/** Ends a process that has written a snapshot and removed old files, before its log names the snapshot. */
async function recordLate(cluster: Cluster, random: Random): Promise<void> {
  const machine = oneOf(followers(cluster), random);
  if (machine === undefined) return;
  cluster.tell(machine, () => 'has a snapshot that its log does not name');
  // After this, the log no longer reaches back to its beginning.
  for (let left = 2; left > 0; left--) {
    await write(cluster);
    await cluster.pass(purgeMs);
  }
  const slow = { syncMs: stalledMs };
  when(machine, isNewSnapshot, () => machine.slowDisks.add(slow));
  await write(cluster);
  await cluster.pass(purgeMs);
  machine.disk.watcher = null;
  machine.slowDisks.delete(slow);
  cluster.kill(machine, false);
  cluster.start(machine);
  await recover(cluster);
}

/**
 * Changes the leader while a member with a slow disk installs a database. The next leader has a shorter log, and sends another database, and
 * what follows it.
 */
async function installTwice(cluster: Cluster, random: Random): Promise<void> {
  const leader = cluster.leader();
  const machine = oneOf(followers(cluster), random);
  const next = followers(cluster).find((one) => one !== machine);
  if (leader === null || machine === undefined || next === undefined) return;
  cluster.tell(machine, () => 'gets two databases');
  const slow = { syncMs: slowMs };
  let isInstalling = false;
  link(cluster, machine, cluster.machines, false);
  await write(cluster);
  when(machine, isNewSnapshot, () => {
    isInstalling = true;
    machine.slowDisks.add(slow);
  });
  link(cluster, machine, cluster.machines, true);
  await cluster.run(cluster.world.nowMs + recoveryMs, () => isInstalling);
  // A leader that has sent a database keeps the entries after it, but the next one does not.
  cluster.moveLeader(leader, next);
  await cluster.run(cluster.world.nowMs + recoveryMs, () => ![leader, null].includes(cluster.leader()));
  const isSent = databaseSent(cluster, next, machine);
  await write(cluster);
  await cluster.run(cluster.world.nowMs + slowMs, isSent);
  put(cluster, 1);
  await cluster.pass(3 * slowMs);
  machine.slowDisks.delete(slow);
  machine.disk.watcher = null;
  await recover(cluster);
}

/**
 * Sends databases to a member whose disk is stalled, so that none arrives in time. Meanwhile the leader must drop old entries from its memory,
 * because this may go on forever.
 */
async function sendInVain(cluster: Cluster, random: Random): Promise<void> {
  const leader = cluster.leader();
  const machine = oneOf(followers(cluster), random);
  if (leader === null || machine === undefined) return;
  cluster.tell(machine, () => 'cannot take a database');
  const firstIndex = (): number => leader.member?.raftView().firstIndex ?? 0;
  const slow = { syncMs: stalledMs };
  link(cluster, machine, cluster.machines, false);
  await write(cluster);
  // If another member has got a database or is about to, the leader keeps the entries after that.
  const appliedIndex = leader.member?.appliedIndex();
  const isAlone =
    hasShortLog(leader) &&
    cluster.memberMachines().every((one) => one === machine || one.member?.appliedIndex() === appliedIndex);
  machine.slowDisks.add(slow);
  const isSent = databaseSent(cluster, leader, machine);
  link(cluster, machine, cluster.machines, true);
  await cluster.run(cluster.world.nowMs + recoveryMs, isSent);
  const before = firstIndex();
  const endMs = cluster.world.nowMs + keptMaxMs;
  const isOver = (): boolean => !isAlone || firstIndex() > before || cluster.leader() !== leader;
  while (!isOver() && cluster.world.nowMs < endMs && cluster.checks.violation === null) {
    put(cluster, 1);
    await cluster.pass(gapMs);
  }
  cluster.checks.verify(() => {
    if (!isOver())
      throw new Violation('log', `${leader.name} keeps all entries for ${machine.name}, which takes no database`);
  });
  machine.slowDisks.delete(slow);
  cluster.kill(machine, false);
  cluster.start(machine);
  await recover(cluster);
}

/** Returns a function that tells whether one member has begun to send another one its database since this call. */
function databaseSent({ sent }: Cluster, from: Machine, { memberId }: Machine): () => boolean {
  let isSent = false;
  const sending = (machine: Machine, { type, to }: Message): void => {
    if (type !== messageType.snap || machine !== from || to !== memberId) return;
    isSent = true;
    sent.delete(sending);
  };
  sent.add(sending);
  return () => isSent;
}

function followers(cluster: Cluster): readonly Machine[] {
  return cluster.voters().filter((machine) => machine !== cluster.leader());
}

/** Writes so much that a member which misses it needs a database. In the end, the leader has just made its log as short as it can. */
async function write(cluster: Cluster): Promise<void> {
  put(cluster, writes);
  await cluster.pass(momentMs);
  for (let left = writes; left > 0; left--) {
    const leader = cluster.leader();
    if (leader === null || hasShortLog(leader)) return;
    put(cluster, 1);
    await cluster.pass(momentMs);
  }
}

/** Returns whether a member has dropped all entries from memory that it may. */
function hasShortLog({ member }: Machine): boolean {
  return member !== null && member.raftView().firstIndex + habits.snapshotCatchupEntries > member.appliedIndex();
}

function put(cluster: Cluster, count: number): void {
  const leader = cluster.leader();
  for (let left = count; left > 0 && leader !== null; left--) cluster.put(leader, `late${left}`, `${count}`);
}

/** Does something when such an operation of a machine's disk takes effect. */
function when({ disk }: Machine, isIt: (operation: NamedOperation) => boolean, act: () => void): void {
  disk.watcher = (operation) => {
    if (!isIt(operation)) return false;
    disk.watcher = null;
    act();
    return false;
  };
}

/** Returns whether the file of a snapshot gets its name. */
function isNewSnapshot({ type, path }: NamedOperation): boolean {
  return type === 'rename' && path.endsWith('.snap.tmp');
}
