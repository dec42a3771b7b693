/**
 * A machine with a disk that runs a member. This is the released code, including the opening of its data directory and its services. The
 * process may end at any disk operation or message, with or without losing the page cache. It may also be paused or stopped, and is started
 * again.
 */
import { createSecretKey } from 'node:crypto';
import { seededRandom } from '../../../src/base/algorithms/prng.ts';
import type { Clock, Random } from '../../../src/base/ports.ts';
import type { Message } from '../../../src/etcd/proto/raftpb.ts';
import type { EtcdConfig } from '../../../src/server/config/config.ts';
import type { Logger } from '../../../src/server/log/logger.ts';
import { findMethod, JwtSigner } from '../../../src/server/login/jwt-method.ts';
import { JwtTokens } from '../../../src/server/login/jwt-tokens.ts';
import { LocalMember } from '../../../src/server/member/member.ts';
import { openMember } from '../../../src/server/member/open.ts';
import type { OpenedMember } from '../../../src/server/member/opened-member.ts';
import type { PeerLinks, Peers } from '../../../src/server/member/peers.ts';
import type { RaftLimits } from '../../../src/server/raft/state.ts';
import { openBackend, pageSumsPath } from '../../../src/server/storage/backend/open.ts';
import { busyClock, lateTurns } from './busy-clock.ts';
import { SimDisk } from './disk.ts';
import { Life } from './life.ts';
import { LifeDisk } from './life-disk.ts';
import { OperationDelays } from './operation-delays.ts';
import { Services } from './services.ts';
import { SlowIo } from './slow-io.ts';
import { unmeasured } from './unmeasured.ts';
import { type WalWatcher, watchWal } from './watched-wal.ts';
import type { World } from './world.ts';

/** Small pages, segments and caches, so that a few entries suffice to cause everything that can happen to files. */
const walOptions = {
  segmentBytes: 4096,
  zeroWindowBytes: 4096,
  zeroChunkBytes: 2048,
  readChunkBytes: 8192,
};
const intervals = { purgeMs: 4_000, leaseCheckpointMs: 1_500 };
/** On a disk with late operations, it takes longer than this to remove old files. */
const shortPurgeMs = 500;
/** The most that watchers are sent at once while they catch up, and the most history that they read in vain. */
const smallBatches = { revisions: 3, bytes: 1_000, skipsBeyond: 2 };
const databaseOptions = { pageSize: 1024, cacheBytesMax: 64 * 1024, initialMapBytes: 0 };
const tokenTtlMs = 300_000;

/** The duration of the disk's syncs, in milliseconds. */
export interface DiskSpeed {
  readonly syncMinMs: number;
  readonly syncMaxMs: number;
}

/** Is told what happens on a machine, at the moment when it happens. */
export interface MachineWatcher extends WalWatcher<Machine> {
  opened(machine: Machine, opened: OpenedMember): void;
  /** Called when the process has done something. */
  ran(machine: Machine): void;
  /** Called when the process ends, by itself or not. */
  ending(machine: Machine): void;
}

export interface SlowDisk {
  readonly syncMs: number;
  /** Whether the log is on another disk (--wal-dir), which is fast. */
  readonly sparesLog?: boolean;
}

/** The weaknesses of a machine. Each has its own random numbers, or null if the machine does not have it. */
export interface Hardware {
  /** Some operations of the disk overtake others. */
  readonly lateOperations: Random | null;
  /** Code takes time. */
  readonly slowProcessor: Random | null;
}

export interface MachineOptions {
  readonly number: number;
  readonly name: string;
  /** The peer URL of the machine. */
  readonly url: string;
  readonly world: World;
  readonly random: Random;
  readonly logger: Logger;
  readonly watcher: MachineWatcher;
  /** Called when the process has opened its data directory, before the watcher is told. */
  opened(machine: Machine, opened: OpenedMember): void;
  /** Called when the process has ended by itself. */
  failed(machine: Machine, problem: string): void;
  /** Called when the member begins to stop, and when the process has ended after that. */
  stopping(machine: Machine): void;
  stopped(machine: Machine): void;
  readonly raftLimits: RaftLimits | undefined;
  /** See Scenario. */
  readonly longRestOneIn: number;
  readonly keysAtOnce: number;
  readonly segmentBytes: number;
  readonly databaseBytesMax: number;
  readonly signsTokens: boolean;
  readonly hasQuickSyncs: boolean;
  readonly hardware: Hardware;
  peersOf(machine: Machine): Peers;
}

export class Machine {
  readonly number: number;
  readonly name: string;
  readonly url: string;
  readonly disk: SimDisk;
  /** The configuration of its next process, or null if it has none yet. */
  config: EtcdConfig | null = null;
  /** The number of processes that it has run. */
  lives = 0;
  speed: DiskSpeed = { syncMinMs: 0.1, syncMaxMs: 1 };
  /** The size of the segments of the WAL from the next start on. */
  segmentBytes: number;
  /** What slows the disk down at the moment. The worst of it counts. */
  readonly slowDisks = new Set<SlowDisk>();
  readonly slowIo: SlowIo;
  /** While this is set, the appends that it sends are lost. Its heartbeats still arrive, so it keeps leading. */
  losesAppends = false;
  wallAheadMs = 0;
  /** The member that takes part in its cluster. Null while the process opens or closes its directory, or if there is no process. */
  member: LocalMember | null = null;
  /** What clients call. Null until the member has published itself, and if there is no process. */
  services: Services | null = null;
  /** Whether the process has begun to stop. */
  isStopping = false;
  memberId = 0n;
  /** When its member began to take part, or continued after a pause or a stall of its log. */
  steadySinceMs = 0;
  /** The links of its member, or of its last one. */
  links: PeerLinks | null = null;
  /** Until when a slow sync, or the loss of all appends, may hold up its log. */
  strainedUntilMs = 0;
  /** The pauses in long work that have taken time. */
  readonly rests: { readonly atMs: number; readonly forMs: number }[] = [];
  readonly #options: MachineOptions;
  readonly #delays: OperationDelays | null;
  #life: Life | null = null;
  /** Lets the member stop. Null until it has started. */
  #stop: (() => void) | null = null;
  /** Called when the process has stopped. */
  #whenStopped: (() => void)[] = [];
  #failsSync = false;
  /** An action that happens after a number of further changes of the disk or sent messages. */
  #fuse: { steps: number; readonly action: () => void } | null = null;

  constructor(options: MachineOptions) {
    this.#options = options;
    this.number = options.number;
    this.name = options.name;
    this.url = options.url;
    this.segmentBytes = options.segmentBytes;
    this.slowIo = new SlowIo(options.world, this);
    const { lateOperations } = options.hardware;
    const delays = lateOperations === null ? null : new OperationDelays(options.world, lateOperations);
    this.#delays = delays;
    this.disk = new SimDisk(seededRandom(options.random.below(2 ** 31)), {
      blocks: true,
      ...(delays !== null && { delay: () => delays.next() }),
    });
  }

  get isRunning(): boolean {
    return this.#life !== null;
  }

  get isPaused(): boolean {
    return this.#life?.isPaused ?? false;
  }

  /** Runs the callback in the machine's process, now or when the process continues. Does nothing if there is no process. */
  run(callback: () => void): void {
    this.#life?.run(callback);
  }

  /** Does the same for a member that takes part in its cluster. */
  runMember(callback: (member: LocalMember) => void): void {
    this.run(() => {
      if (this.member !== null) callback(this.member);
    });
  }

  start(): void {
    const { config } = this;
    if (this.#life !== null || config === null) return;
    const { world, watcher } = this.#options;
    this.lives++;
    const life = new Life({ world, wallAheadMs: () => this.wallAheadMs, ran: () => watcher.ran(this) });
    const disk = new LifeDisk({
      world,
      life,
      disk: this.disk,
      slowIo: this.slowIo,
      blocks: this.#options.hasQuickSyncs,
      syncMs: (isLog) => this.#syncMs(isLog),
      beforeChange: () => this.#step(),
      beforeSync: () => {
        if (this.#failsSync) this.disk.failAt(this.disk.operations, 'EIO');
        this.#failsSync = false;
      },
    });
    this.#life = life;
    this.#runProcess(life, disk, config).catch((error: unknown) => {
      this.#fail(life, error instanceof Error ? (error.stack ?? error.message) : String(error));
    });
  }

  /** Ends the process, like SIGKILL. What was written is still in the page cache. */
  kill(): void {
    this.#leave();
    this.#life?.end();
    this.#life = null;
    this.#delays?.complete();
    this.services?.disconnect();
    this.services = null;
    this.isStopping = false;
    this.#stop = null;
    this.#whenStopped = [];
    this.#fuse = null;
    this.#failsSync = false;
  }

  /** Ends the process, like SIGTERM. `stopped` is called when that is done, unless it has ended in another way. */
  stop(stopped: () => void = () => undefined): void {
    this.run(() => {
      this.#whenStopped.push(stopped);
      // A member that is still starting does not catch the signal.
      if (this.#stop === null) this.#exit();
      else this.#stop();
    });
  }

  #exit(): void {
    const waiting = this.#whenStopped;
    this.kill();
    this.#options.stopped(this);
    for (const stopped of waiting) stopped();
  }

  /** Ends the member's part in its cluster. */
  #leave(): void {
    if (this.member !== null) this.#options.watcher.ending(this);
    this.member = null;
  }

  losePower(): void {
    this.#delays?.drop();
    this.kill();
    this.disk.crash();
    this.disk.restart();
  }

  pause(): void {
    this.#life?.pause();
  }

  resume(): void {
    if (this.isPaused) this.steadySinceMs = this.#options.world.nowMs;
    this.#life?.resume();
  }

  /** Runs an action after `steps` further steps of the process, in the middle of whatever it does then. */
  after(steps: number, action: () => void): void {
    this.#fuse = { steps, action };
  }

  /** Takes back what `after` has ordered. */
  calmDown(): void {
    this.#fuse = null;
  }

  /** Makes the next change of the disk fail. For EIO it is the next sync, which may lose what was written. */
  failDisk(code: string): void {
    if (code === 'EIO') this.#failsSync = true;
    else this.disk.failAt(this.disk.operations, code);
  }

  #step(): void {
    const fuse = this.#fuse;
    if (fuse === null || fuse.steps-- > 0) return;
    this.#fuse = null;
    fuse.action();
  }

  #syncMs(isLog: boolean): number {
    let slowMs = 0;
    for (const { syncMs, sparesLog } of this.slowDisks)
      if (!isLog || sparesLog !== true) slowMs = Math.max(slowMs, syncMs);
    const { syncMinMs: min, syncMaxMs: max } = slowMs === 0 ? this.speed : { syncMinMs: slowMs / 2, syncMaxMs: slowMs };
    if (slowMs > 0) this.strainedUntilMs = this.#options.world.nowMs + slowMs;
    return min + ((max - min) * this.#options.random.below(1000)) / 1000;
  }

  async #runProcess(life: Life, disk: LifeDisk, config: EtcdConfig): Promise<void> {
    const { logger, random, watcher, longRestOneIn, keysAtOnce } = this.#options;
    const { segmentBytes } = this;
    const openDatabase = (path: string) =>
      openBackend({
        disk,
        clock: life.clock,
        path,
        sumsPath: pageSumsPath(path),
        batchIntervalMs: config.backendBatchIntervalMs,
        batchLimit: config.backendBatchLimit,
        turn: () => life.turn(),
        pendingBytesMax: this.#options.databaseBytesMax,
        ...databaseOptions,
      });
    const from = { disk, openDatabase, turn: () => life.turn() };
    const peers = this.#options.peersOf(this);
    const ownWalOptions = { ...walOptions, segmentBytes, monotonicMs: () => disk.blockedMs };
    const opened = await openMember(config, from, logger, ownWalOptions, peers);
    if (!opened.ok) throw new Error(opened.error);
    this.memberId = opened.value.memberId;
    this.#options.opened(this, opened.value);
    watcher.opened(this, opened.value);
    watchWal(opened.value.wal, { life, disk, machine: this }, watcher);
    const { slowProcessor } = this.#options.hardware;
    const turns = {
      schedule: (callback: () => void) => life.schedule(callback),
      soon: (callback: () => void) => life.soon(callback),
    };
    const member = new LocalMember(config, opened.value, {
      clock: slowProcessor === null ? life.clock : busyClock(life.clock, slowProcessor),
      random: seededRandom(random.below(2 ** 31)),
      logger,
      metrics: unmeasured,
      ...turns,
      ...(slowProcessor !== null && { schedule: lateTurns(turns, life.clock, slowProcessor) }),
      peers: {
        ...peers,
        connect: () => {
          this.member = member;
          this.steadySinceMs = this.#options.world.nowMs;
          return this.#linksOf(life, peers.connect());
        },
      },
      failed: (error) => this.#fail(life, error.message),
      removed: () => life.run(() => this.stop()),
      disk,
      openDatabase,
      ...(this.#options.signsTokens && { signedTokens: signedTokens(life.clock) }),
      raftLimits: this.#options.raftLimits,
      wrapsV2Requests: true,
      intervals: this.#delays === null ? intervals : { ...intervals, purgeMs: shortPurgeMs },
      // Pauses are long enough for anything to happen during them.
      slicing: {
        // Only if code takes time does a slice ever end.
        sliceMs: slowProcessor === null ? 0 : 4,
        keysAtOnce,
        ...(keysAtOnce === 1 && { watchBatches: smallBatches }),
        rest: (callback) => {
          if (longRestOneIn > 1 && random.below(longRestOneIn) > 0) life.soon(callback);
          else {
            const forMs = random.below(20);
            this.rests.push({ atMs: life.clock.monotonicMs(), forMs });
            life.clock.after(forMs, callback);
          }
        },
      },
    });
    await member.start();
    if (life.hasEnded) return;
    await this.#serve(life, member, config);
    await member.closeState();
    await opened.value.state.backend.close();
    await opened.value.wal.close();
    life.run(() => this.#exit());
  }

  /** Serves clients until the member is told to stop, and then takes the steps of etcd-server.ts. */
  async #serve(life: Life, member: LocalMember, { electionTimeoutMs }: EtcdConfig): Promise<void> {
    const random = seededRandom(this.#options.random.below(2 ** 31));
    const told = new Promise<'stop'>((done) => {
      this.#stop = () => done('stop');
    });
    const isServing = (await life.wait(Promise.race([told, member.publish()]))) !== 'stop';
    if (life.hasEnded) return;
    const services = isServing ? new Services(member, life, random, electionTimeoutMs) : null;
    this.services = services;
    await life.wait(told);
    this.isStopping = true;
    this.#options.stopping(this);
    if (services !== null) await life.wait(services.drain());
    await life.wait(member.transferLeadership());
    this.#leave();
    member.stop();
    await services?.close();
  }

  /** Called when the process ends by itself. */
  #fail(life: Life, problem: string): void {
    if (life.hasEnded) return;
    this.kill();
    this.#options.failed(this, problem);
  }

  /** Wraps the links. Sending is a step of the process, and reaches nobody once the process has ended. */
  #linksOf(life: Life, links: PeerLinks): PeerLinks {
    const sendOne = (message: Message): void => {
      this.#step();
      if (!life.hasEnded) links.send([message]);
    };
    this.links = links;
    return {
      addPeer: (id, urls) => links.addPeer(id, urls),
      removePeer: (id) => links.removePeer(id),
      updatePeer: (id, urls) => links.updatePeer(id, urls),
      peerIds: () => links.peerIds(),
      activeSince: (id) => links.activeSince(id),
      reaches: (id) => links.reaches(id),
      send: (messages) => messages.forEach(sendOne),
      sendSnapshot: (snapshot) => (life.hasEnded ? Promise.resolve() : links.sendSnapshot(snapshot)),
    };
  }
}

function signedTokens(clock: Clock): JwtTokens {
  const method = findMethod('HS256');
  if (method === null) throw new Error('members do not know HS256');
  return new JwtTokens(new JwtSigner(method, createSecretKey('simulated', 'utf8')), tokenTtlMs, clock);
}
