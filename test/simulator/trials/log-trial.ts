/**
 * Tries what may happen to a member whose log is not that of its leader. A leader that reaches nobody writes entries, which the next leader
 * replaces, by others or by its database. The member then ends before it has saved anything more, or while it still has to save the entries
 * that are replaced. Other members get a database while they save a snapshot of their own, or while nobody leads.
 */
import type { Random } from '../../../src/base/ports.ts';
import { type Message, messageType } from '../../../src/etcd/proto/raftpb.ts';
import type { EtcdConfig } from '../../../src/server/config/config.ts';
import type { Cluster } from '../cluster.ts';
import type { ElectionSettings } from '../scenario.ts';
import type { NamedOperation } from '../world/disk.ts';
import { sectorBytes } from '../world/disk-file.ts';
import type { Machine } from '../world/machine.ts';
import { link } from './links.ts';
import { recover, recoveryMs } from './recovery.ts';
import { tryReturns } from './return-trial.ts';

/** What a leader writes that reaches nobody, and the fewer entries that the others write meanwhile. */
const strayWrites = 40;
const writes = 12;
const votersMin = 3;
/** The most sectors that a large value fills. */
const sectorsMax = 6;
/** How long requests take while all is well. */
const momentMs = 30;

type Habits = Pick<EtcdConfig, 'snapshotCount' | 'snapshotCatchupEntries'>;

const snapshotsSoon: Habits = { snapshotCount: 10, snapshotCatchupEntries: 2 };
const snapshotsAlways: Habits = { snapshotCount: 0, snapshotCatchupEntries: 2 };
const snapshotsNever: Habits = { snapshotCount: 10_000, snapshotCatchupEntries: 2 };

export async function tryLogs(cluster: Cluster, random: Random, elections: ElectionSettings): Promise<void> {
  await new LogTrial(cluster, random, elections).run();
}

class LogTrial {
  readonly #cluster: Cluster;
  readonly #random: Random;
  readonly #elections: ElectionSettings;

  constructor(cluster: Cluster, random: Random, elections: ElectionSettings) {
    this.#cluster = cluster;
    this.#random = random;
    this.#elections = elections;
  }

  async run(): Promise<void> {
    // Two members cannot elect another leader while the first is cut off.
    if ((this.#cluster.leader()?.member?.raftView().voters.length ?? 0) < votersMin) return;
    await this.#overwrite();
    await this.#tear();
    await this.#replace();
    await this.#installAlone();
    await this.#installOverOwn();
    await this.#rewrite();
    this.#disarm();
    await tryReturns(this.#cluster, this.#random);
    await this.#installTwo();
  }

  /** Ends a member whose newest snapshot is of the last entry in its log, after a later leader has made that log shorter. */
  async #overwrite(): Promise<void> {
    const cluster = this.#cluster;
    const stray = await this.#begin('overwrite', snapshotsNever);
    if (stray === null) return;
    await this.#stray(stray, () => this.#put(stray, strayWrites));
    cluster.kill(stray, false);
    this.#start(stray, snapshotsAlways);
    await this.#write();
    this.#link(stray, true);
    await recover(this.#cluster);
    // The member has time for a snapshot after each of these.
    for (let left = 2; left > 0; left--) {
      this.#put(cluster.leader(), 1);
      await this.#cluster.pass(momentMs);
    }
    cluster.kill(stray, this.#random.below(2) === 0);
    cluster.start(stray);
    await recover(this.#cluster);
  }

  /** Lets a power loss keep the first part of a large record. A shorter one takes its place, and the process ends at once. */
  async #tear(): Promise<void> {
    const cluster = this.#cluster;
    const stray = await this.#begin('tear', snapshotsNever);
    if (stray === null) return;
    await this.#stray(stray, () => {
      this.#when(stray, isLogSync, 'instead', () => cluster.kill(stray, true));
      cluster.put(stray, 'logs', 'v'.repeat(sectorBytes * (2 + this.#random.below(sectorsMax - 1))));
    });
    this.#link(stray, true);
    cluster.start(stray);
    await cluster.run(cluster.world.nowMs + recoveryMs, () => stray.member !== null);
    this.#when(stray, isLogSync, 'after', () => this.#restart(stray));
    await recover(this.#cluster);
  }

  /** Replaces a log that is longer than the leader's by a database, which the leader sends while clients write and read its database. */
  async #replace(): Promise<void> {
    const cluster = this.#cluster;
    const stray = await this.#begin('replace', snapshotsSoon);
    if (stray === null) return;
    await this.#stray(stray, () => this.#put(stray, strayWrites));
    const leader = cluster.leader();
    if (leader === null) {
      // Without pre-votes, the member with the shorter log may interrupt the other one's campaigns for as long as this waits.
      this.#link(stray, true);
      return;
    }
    const release = this.#backUp(leader);
    await this.#write();
    const sending = (_: Machine, { type }: Message): void => {
      if (type !== messageType.snap) return;
      cluster.sent.delete(sending);
      for (let burst = 1; burst <= 4; burst++)
        cluster.world.after(burst * 10, () => {
          this.#put(leader, 2);
          leader.runMember((member) => member.hash(() => undefined));
        });
    };
    cluster.sent.add(sending);
    cluster.onSnapshot.set(stray, () => this.#when(stray, isAdoption, 'after', () => this.#restart(stray)));
    this.#link(stray, true);
    await recover(this.#cluster);
    cluster.sent.delete(sending);
    release();
  }

  /** Ends the leader while a member with a slow disk installs its database, so that nobody leads for longer than an election time-out. */
  async #installAlone(): Promise<void> {
    const cluster = this.#cluster;
    const leader = await this.#begin('install alone', snapshotsSoon);
    const follower = cluster.target('follower');
    if (leader === null || follower === null) return;
    const { timeoutMs } = this.#elections;
    const slow = { syncMs: 1.2 * timeoutMs };
    cluster.kill(follower, false);
    await this.#write();
    cluster.onSnapshot.set(follower, () =>
      this.#when(follower, isSnapshotSync, 'after', () => {
        follower.slowDisks.add(slow);
        cluster.kill(leader, false);
      }),
    );
    cluster.start(follower);
    await this.#cluster.pass(4 * timeoutMs);
    follower.slowDisks.delete(slow);
    cluster.start(leader);
    await recover(this.#cluster);
  }

  /** Sends a member a database while it saves a snapshot of its own. */
  async #installOverOwn(): Promise<void> {
    const cluster = this.#cluster;
    const leader = await this.#begin('install over own', snapshotsSoon);
    const follower = cluster.target('follower');
    if (leader === null || follower === null) return;
    const slow = { syncMs: 400 };
    const { heartbeatMs } = this.#elections;
    // The member writes the commit index at each of its own ticks, which must not come between the two snapshots.
    await this.#heartbeat(leader);
    await this.#cluster.pass(0.6 * heartbeatMs);
    this.#restart(follower);
    await recover(this.#cluster);
    // The leader finds out with its next heartbeat what the member lacks.
    await this.#heartbeat(leader);
    await this.#cluster.pass(heartbeatMs - 2 * momentMs);
    this.#put(leader, writes);
    const index = leader.member?.appliedIndex() ?? 0;
    await cluster.run(cluster.world.nowMs + momentMs, () => (follower.member?.appliedIndex() ?? 0) >= index + writes);
    follower.slowDisks.add(slow);
    this.#link(follower, false);
    await this.#cluster.pass(5);
    this.#put(leader, writes);
    await this.#cluster.pass(10);
    follower.slowDisks.delete(slow);
    this.#link(follower, true);
    await this.#cluster.pass(heartbeatMs);
    await recover(this.#cluster);
  }

  /** Lets a leader learn at the same moment that a follower and a learner need its database. */
  async #installTwo(): Promise<void> {
    const cluster = this.#cluster;
    const spare = cluster.spare();
    if (spare === null || cluster.checks.violation !== null) return;
    void cluster.addMember(true);
    await cluster.pass(2 * this.#elections.timeoutMs);
    const leader = await this.#begin('install two', snapshotsSoon);
    const follower = cluster.voters().find((machine) => machine !== leader);
    if (leader === null || follower === undefined || spare.member === null) return;
    for (const machine of [follower, spare]) this.#link(machine, false);
    await this.#write();
    const sending = (machine: Machine, { type }: Message): void => {
      if (type !== messageType.heartbeatResp || (machine !== follower && machine !== spare)) return;
      cluster.sent.delete(sending);
      cluster.world.soon(() => leader.pause());
      cluster.world.after(momentMs, () => leader.resume());
    };
    cluster.sent.add(sending);
    for (const machine of [follower, spare]) this.#link(machine, true);
    await recover(cluster);
    cluster.sent.delete(sending);
  }

  /** Replaces an entry of a leader whose slow disk is still writing it, together with one that stays. */
  async #rewrite(): Promise<void> {
    const stray = await this.#begin('rewrite', snapshotsNever);
    if (stray === null) return;
    const slow = { syncMs: 6 * this.#elections.timeoutMs };
    stray.slowDisks.add(slow);
    this.#put(stray, 1);
    await this.#cluster.pass(momentMs);
    await this.#stray(stray, () => this.#put(stray, 1));
    stray.slowDisks.delete(slow);
    this.#link(stray, true);
    await recover(this.#cluster);
  }

  /** Starts all members again with these settings. Returns the leader, or null if the run is over. */
  async #begin(what: string, habits: Habits): Promise<Machine | null> {
    const cluster = this.#cluster;
    if (cluster.checks.violation !== null) return null;
    cluster.tell(null, () => what);
    this.#disarm();
    const machines = cluster.memberMachines();
    for (const machine of machines) cluster.kill(machine, false);
    for (const machine of machines) this.#start(machine, habits);
    await recover(this.#cluster);
    return cluster.checks.violation === null ? cluster.leader() : null;
  }

  /** Forgets what has not happened. */
  #disarm(): void {
    this.#cluster.onSnapshot.clear();
    for (const { disk } of this.#cluster.machines) disk.watcher = null;
  }

  /** Cuts a leader off, lets it do something, and waits until there is another one. */
  async #stray(leader: Machine, act: () => void): Promise<void> {
    const cluster = this.#cluster;
    this.#link(leader, false);
    act();
    await cluster.run(cluster.world.nowMs + recoveryMs, () => ![leader, null].includes(cluster.leader()));
    await this.#cluster.pass(momentMs);
  }

  #start(machine: Machine, habits: Habits): void {
    if (machine.config !== null) machine.config = { ...machine.config, ...habits };
    this.#cluster.start(machine);
  }

  #restart(machine: Machine): void {
    this.#cluster.kill(machine, false);
    this.#cluster.start(machine);
  }

  /** Connects a machine with all others, or cuts it off. */
  #link(machine: Machine, isUp: boolean): void {
    link(this.#cluster, machine, this.#cluster.machines, isUp);
  }

  /** Does something after the next such operation of a machine's disk, or instead of it. */
  #when(
    { disk }: Machine,
    isIt: (operation: NamedOperation) => boolean,
    when: 'after' | 'instead',
    act: () => void,
  ): void {
    disk.watcher = (operation) => {
      if (!isIt(operation)) return false;
      disk.watcher = null;
      if (when === 'after') this.#cluster.world.soon(act);
      else act();
      return when === 'instead';
    };
  }

  /** Waits for a heartbeat of the leader. */
  async #heartbeat(leader: Machine): Promise<void> {
    const { sent, world } = this.#cluster;
    let isSent = false;
    const sending = (machine: Machine, { type }: Message): void => {
      isSent ||= machine === leader && type === messageType.heartbeat;
    };
    sent.add(sending);
    await this.#cluster.run(world.nowMs + recoveryMs, () => isSent);
    sent.delete(sending);
  }

  /** Takes a snapshot of a machine's database, as a client does that reads it slowly. Returns a function that releases it. */
  #backUp(machine: Machine): () => void {
    let release = (): void => undefined;
    machine.runMember((member) => {
      void member.snapshot().then((snapshot) => {
        release = () => machine.runMember((now) => (now === member ? snapshot.release() : undefined));
      });
    });
    return () => release();
  }

  /** Writes twice at the leader, because a member makes only one snapshot at a time. */
  async #write(): Promise<void> {
    for (let left = 2; left > 0; left--) {
      this.#put(this.#cluster.leader(), writes);
      await this.#cluster.pass(momentMs);
    }
  }

  #put(machine: Machine | null, count: number): void {
    for (let left = count; left > 0 && machine !== null; left--) this.#cluster.put(machine, `logs${left}`, `${count}`);
  }
}

function isLogSync({ type, path }: NamedOperation): boolean {
  return type === 'sync' && path.includes('/wal/');
}

function isSnapshotSync({ type, path }: NamedOperation): boolean {
  return type === 'sync' && path.endsWith('.snap.tmp');
}

/** Returns whether a database from the leader gets the name of the member's own. */
function isAdoption({ type, path }: NamedOperation): boolean {
  return type === 'rename' && path.endsWith('.snap.db');
}
