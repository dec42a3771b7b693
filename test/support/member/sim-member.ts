/**
 * A member on a simulated disk, for which the test moves the clock, the network and the leader. The leader is only a list of entries. This
 * also remembers what the member has acknowledged.
 */

import { seededRandom } from '../../../src/base/algorithms/prng.ts';
import type { Disk } from '../../../src/base/ports.ts';
import { err, ok, type Result } from '../../../src/base/result.ts';
import { type Entry, type Message, messageType, newMessage, type Snapshot } from '../../../src/etcd/proto/raftpb.ts';
import { bootstrapNewCluster, encodeWalMetadata, type NewCluster } from '../../../src/server/cluster/bootstrap.ts';
import { parseInitialCluster } from '../../../src/server/cluster/peer-urls.ts';
import { parseCommand } from '../../../src/server/config/command.ts';
import type { EtcdConfig } from '../../../src/server/config/config.ts';
import { LocalMember } from '../../../src/server/member/member.ts';
import type { MemberMetrics } from '../../../src/server/member/member-metrics.ts';
import { type MemberDisk, openMember } from '../../../src/server/member/open.ts';
import type { OpenedMember } from '../../../src/server/member/opened-member.ts';
import { walFolder } from '../../../src/server/member/paths.ts';
import type { OutgoingSnapshot, PeerLinks, Peers } from '../../../src/server/member/peers.ts';
import { openBackend, pageSumsPath } from '../../../src/server/storage/backend/open.ts';
import { Wal } from '../../../src/server/storage/wal/wal.ts';
import { silentLogger } from '../../simulator/world/silent-logger.ts';
import { unmeasured } from '../../simulator/world/unmeasured.ts';
import { ManualClock } from '../manual-clock.ts';

/** The leader's term. The founding entries have term 1. */
export const leaderTerm = 2;
const names = ['one', 'two', 'three'];
const initialCluster = names.map((name, i) => `${name}=http://127.0.0.1:${7001 + i}`).join(',');

/** Pages, segments and caches are small, so that few entries are enough to make everything happen that can happen to the files. */
const walOptions = {
  segmentBytes: 4096,
  zeroWindowBytes: 2048,
  zeroChunkBytes: 1024,
  readChunkBytes: 2048,
  monotonicMs: () => 0,
};
/** etcd's default, which the configuration does not change. */
export const heartbeatMs = 100;
const path = '/data/member/snap/db';
const databaseOptions = { path, sumsPath: pageSumsPath(path), pageSize: 1024, cacheBytesMax: 16_384 };

export async function simConfig(flags: readonly string[]): Promise<EtcdConfig> {
  const command = await parseCommand({
    program: 'etcd',
    args: ['--name=one', '--data-dir=/data', `--initial-cluster=${initialCluster}`, ...flags],
    environment: { CLUSTERCTL_RECOVERY: 'fast' },
    readFile: () => '',
  });
  if (command.type !== 'run') throw new Error(`not a configuration: ${JSON.stringify(command)}`);
  return command.config;
}

/** Returns the cluster of three that the member founds. */
export async function simCluster(): Promise<NewCluster> {
  const parsed = parseInitialCluster(initialCluster);
  if (!parsed.ok) throw new Error(parsed.error);
  const cluster = await bootstrapNewCluster(
    {
      name: 'one',
      initialCluster: parsed.value,
      token: 'etcd-cluster',
      advertisePeerUrls: ['http://127.0.0.1:7001'],
      resolveHost: async () => err('there are no names here'),
    },
    async () => [],
  );
  if (!cluster.ok || !('entries' in cluster.value)) throw new Error('the cluster cannot be founded');
  return cluster.value;
}

/** Writes and syncs the files that a founder writes. */
export async function layOutMember(disk: Disk, config: EtcdConfig, cluster: NewCluster): Promise<void> {
  await disk.makeDirectory('/data/member/snap');
  for (const path of ['/', '/data', '/data/member']) await disk.syncDirectory(path);
  const wal = await Wal.create(disk, walFolder(config), encodeWalMetadata(cluster), walOptions);
  await new Promise((done) => wal.save(cluster.hardState, cluster.entries, true, done));
  await wal.close();
}

/** Passes what the member sends to a callback, and sends it nowhere. */
class DeafLinks implements PeerLinks {
  readonly #onSent: (message: Message) => void;
  readonly #others = new Set<bigint>();

  constructor(onSent: (message: Message) => void) {
    this.#onSent = onSent;
  }

  addPeer(id: bigint): void {
    this.#others.add(id);
  }

  removePeer(id: bigint): void {
    this.#others.delete(id);
  }

  updatePeer(): void {}

  peerIds(): bigint[] {
    return [...this.#others];
  }

  activeSince(): number {
    return 0;
  }

  reaches(): boolean {
    return true;
  }

  send(messages: readonly Message[]): void {
    for (const message of messages) this.#onSent(message);
  }

  async sendSnapshot(snapshot: OutgoingSnapshot): Promise<void> {
    this.#onSent(snapshot.message);
  }
}

/** Other members that receive everything and never answer. */
function deafPeers(onSent: (message: Message) => void): Peers {
  return {
    connect: () => new DeafLinks(onSent),
    versions: async (members) => members.map(() => null),
    hashes: async () => [],
    promoteAt: async () => err({ code: 2, message: 'nobody is there' }),
    leases: { renew: async () => ({ type: 'failed' }), timeToLive: async () => ({ type: 'failed' }) },
    findRunning: async () => [],
    findCluster: async () => [],
    clusterVersion: async () => null,
    isDowngrading: async () => null,
    resolveHost: async () => err('there are no names here'),
  };
}

export const turn = () => new Promise<void>((done) => setImmediate(done));

/** Opens a data directory as a member does, or returns the error that a member would report. */
export async function openSim(disk: Disk, config: EtcdConfig): Promise<Result<OpenedMember, string>> {
  try {
    return await openMember(
      config,
      memberDisk(disk),
      silentLogger,
      walOptions,
      deafPeers(() => undefined),
    );
  } catch (error) {
    return err(error instanceof Error ? error.message : String(error));
  }
}

export function memberDisk(disk: Disk): MemberDisk {
  const openDatabase = () => openBackend({ disk, clock: new ManualClock(), ...databaseOptions });
  return { disk, openDatabase, turn };
}

export class SimMember {
  readonly member: LocalMember;
  /** The index of the last entry that the member has acknowledged to the leader. */
  acknowledged = 0;
  failure: Error | null = null;
  readonly #opened: OpenedMember;
  readonly #leader: bigint;
  readonly #clock = new ManualClock();

  private constructor(disk: Disk, config: EtcdConfig, opened: OpenedMember, leader: bigint, metrics: MemberMetrics) {
    this.#opened = opened;
    this.#leader = leader;
    this.member = new LocalMember(config, opened, {
      clock: this.#clock,
      random: seededRandom(1),
      logger: silentLogger,
      metrics,
      schedule: (callback) => setImmediate(callback),
      soon: queueMicrotask,
      peers: deafPeers(({ type, index, reject }) => {
        if (type === messageType.appResp && !reject) this.acknowledged = Math.max(this.acknowledged, index);
      }),
      failed: (error) => {
        this.failure ??= error;
      },
      removed: () => undefined,
      disk,
      openDatabase: memberDisk(disk).openDatabase,
    });
  }

  /** Opens the data directory, and starts the member. */
  static async start(
    disk: Disk,
    config: EtcdConfig,
    leader: bigint,
    metrics: MemberMetrics = unmeasured,
  ): Promise<Result<SimMember, string>> {
    const opened = await openSim(disk, config);
    if (!opened.ok) return opened;
    const sim = new SimMember(disk, config, opened.value, leader, metrics);
    try {
      await sim.member.start();
    } catch (error) {
      return err(error instanceof Error ? error.message : String(error));
    }
    return ok(sim);
  }

  /** Sends the leader's entries after index `after`, up to `last`. All of them are committed, unless `commit` is lower. */
  append(log: readonly Entry[], after: number, last: number, commit = last): void {
    this.#step(messageType.app, {
      index: after,
      logTerm: log[after - 1]?.term ?? 0,
      entries: log.slice(after, last),
      commit,
    });
  }

  /** Sends the leader's database, and then the snapshot message. Returns whether the member took the database. */
  async sendSnapshot(snapshot: Snapshot, database: Uint8Array): Promise<boolean> {
    const message = newMessage(messageType.snap, this.#leader, this.member.memberId, { term: leaderTerm, snapshot });
    async function* chunks() {
      for (let at = 0; at < database.length; at += 4096) yield database.subarray(at, at + 4096);
    }
    try {
      await this.member.receiveSnapshot(message, chunks());
    } catch {
      return false;
    }
    this.member.step(message);
    return true;
  }

  /** Waits until the entry is acknowledged and applied. Returns false if the member failed, or makes no more progress. */
  async reaches(index: number): Promise<boolean> {
    for (let turns = 0; turns < 500; turns++) {
      if (this.failure !== null) return false;
      if (this.acknowledged >= index && this.member.appliedIndex() >= index) return true;
      await turn();
    }
    return false;
  }

  /** Waits until work in the background is finished. */
  async settle(): Promise<void> {
    for (let turns = 0; turns < 12; turns++) await turn();
  }

  /** Fires the timers with this interval, as if that time had passed. */
  fire(intervalMs: number): void {
    this.#clock.fireIntervals(intervalMs);
  }

  /** Advances the clock without firing timers, as if the process had been busy. */
  pass(elapsedMs: number): void {
    this.#clock.skip(elapsedMs);
  }

  /** Lets the member campaign until it leads. Its leader votes for it. */
  async lead(): Promise<void> {
    const { member } = this;
    for (let ticks = 0; !member.isLeader(); ticks++) {
      if (ticks === 100) throw new Error('the member does not come to lead');
      this.fire(heartbeatMs);
      await this.settle();
      const { role, term } = member.raftView();
      if (role === 'pre-candidate') this.#step(messageType.preVoteResp, { term: term + 1 });
      if (role === 'candidate') this.#step(messageType.voteResp, { term });
      await this.settle();
    }
  }

  /** Returns the member's database, with everything that is applied. */
  async database(): Promise<Buffer> {
    const snapshot = await this.member.snapshot();
    const chunks: Uint8Array[] = [];
    for await (const chunk of snapshot.chunks()) chunks.push(Uint8Array.from(chunk));
    snapshot.release();
    return Buffer.concat(chunks);
  }

  async stop(): Promise<void> {
    this.member.stop();
    await this.member.closeState().catch(() => undefined);
    await this.#opened.wal.close().catch(() => undefined);
  }

  #step(type: Message['type'], rest: Partial<Message>): void {
    this.member.step(newMessage(type, this.#leader, this.member.memberId, { term: leaderTerm, ...rest }));
  }
}
