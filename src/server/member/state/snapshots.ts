/**
 * Keeps the log short. Entries that were applied long enough ago are dropped from memory. Regular snapshots allow segments of the WAL to be
 * deleted. Members that are too far behind are sent the whole database (etcd server/etcdserver/server.go: snapshot, compactRaftLog,
 * applySnapshot).
 *
 * Invariants: a .snap file is durable before the WAL records it. Its database holds at least its index. By then, the WAL also says that
 * this index is committed.
 */

import type { Timer } from '../../../base/ports.ts';
import { Duration } from '../../../base/text/duration.ts';
import { humanBytes } from '../../../base/text/human-bytes.ts';
import type { HardState, Message, Snapshot } from '../../../etcd/proto/raftpb.ts';
import { formatId } from '../../cluster/ids.ts';
import { encodeV2Store } from '../../cluster/v2-store.ts';
import type { EtcdConfig } from '../../config/config.ts';
import type { OpenSnapshot } from '../../storage/backend/backend.ts';
import { removeSnapshotDatabases } from '../../storage/snapshot/snapshot-databases.ts';
import { purgeSnapshotFiles, saveSnapshotFile } from '../../storage/snapshot/snapshot-files.ts';
import type { Wal } from '../../storage/wal/wal.ts';
import type { ConsensusApi } from '../consensus/api.ts';
import type { RaftDriver } from '../consensus/driver.ts';
import type { OutgoingSnapshot } from '../peers.ts';
import type { Environment } from '../ports.ts';
import { type ArrivalPorts, ArrivedDatabases } from './arrived-databases.ts';
import { snapshotOf } from './database-snapshot.ts';

/** Snapshots on disk are `snapshotCount` entries apart. Memory keeps some entries for followers that are slightly behind. */
export type SnapshotSettings = Pick<
  EtcdConfig,
  'snapshotCount' | 'snapshotCatchupEntries' | 'maxSnapshots' | 'maxWals'
>;

type SnapshotEnvironment = Pick<Environment, 'clock' | 'disk' | 'logger' | 'metrics' | 'failed' | 'intervals'>;

export interface SnapshotPorts extends ArrivalPorts {
  readonly wal: Wal;
  readonly consensus: Pick<ConsensusApi, 'log'> & { readonly driver: Pick<RaftDriver, 'saveCommit'> };
}

/** The log in memory is compacted in steps of this many entries, and at each snapshot on disk. */
const compactionStep = 100;
/** The interval between two searches for old files: etcd's purgeFileInterval. */
const purgeIntervalMs = 30_000;
/** How long a follower may take to ask for the next entries after it received a database: etcd's releaseDelayAfterSnapshot. */
const catchupPauseMs = 30_000;

/** A snapshot with its database. `sent` must be called when it has arrived or was given up. */
export interface DatabaseForFollower extends OutgoingSnapshot {
  sent(hasArrived: boolean): Promise<void>;
}

export class Snapshots {
  readonly #environment: SnapshotEnvironment;
  readonly #settings: SnapshotSettings;
  readonly #ports: SnapshotPorts;
  #lastIndex: number;
  /** The number of databases that are being sent to followers, or were until recently. */
  #sending = 0;
  #saving: Promise<void> | null = null;
  #isSavingForced = false;
  readonly #purging: Timer;
  readonly #arrivals: ArrivedDatabases;
  #purgeDone: Promise<void> = Promise.resolve();
  /** Callbacks that wait for a snapshot which is made regardless of the number of entries. */
  #forced: (() => void)[] = [];
  #stopped = false;

  /** `lastIndex` is the index of the newest snapshot on disk, or 0. */
  constructor(environment: SnapshotEnvironment, settings: SnapshotSettings, lastIndex: number, ports: SnapshotPorts) {
    this.#environment = environment;
    this.#settings = settings;
    this.#ports = ports;
    this.#lastIndex = lastIndex;
    this.#arrivals = new ArrivedDatabases(environment, ports);
    this.#purging = environment.clock.every(environment.intervals?.purgeMs ?? purgeIntervalMs, () => {
      this.#purgeDone = this.#purgeDone.then(() => this.#purge());
    });
  }

  /** The index of the newest snapshot on disk, or 0 if there is none. */
  get index(): number {
    return this.#lastIndex;
  }

  /** Makes a snapshot if one is due. Must be called after entries were applied and marked. */
  applied(): void {
    const { index } = this.#ports.states.current.applied;
    const isDue = index - this.#lastIndex > this.#settings.snapshotCount || this.#forced.length > 0;
    const begins = isDue && this.#saving === null && !this.#stopped;
    this.#compactMemory(index, begins ? 1 : compactionStep);
    if (begins) this.#begin();
  }

  /** Makes a snapshot when everything applied so far is marked, and calls back when it is on disk. */
  force(done: () => void): void {
    this.#forced.push(done);
  }

  /** Returns whether a forced snapshot is not on disk yet. */
  isForced(): boolean {
    return this.#forced.length > 0 || this.#isSavingForced;
  }

  #compactMemory(applied: number, entriesMin: number): void {
    const { log } = this.#ports.consensus;
    const { snapshotCatchupEntries: catchupEntries } = this.#settings;
    if (this.#sending > 0) return;
    if (applied - log.start.index <= catchupEntries + entriesMin) return;
    const compactTo = applied - catchupEntries;
    log.compact(compactTo);
    this.#environment.logger.debug('compacted Raft logs', { 'compact-index': compactTo });
  }

  #begin(): void {
    const waiting = this.#forced.splice(0);
    this.#isSavingForced = waiting.length > 0;
    this.#saving = this.#save()
      .catch((error: unknown) => {
        if (!this.#stopped) this.#environment.failed(error instanceof Error ? error : new Error(String(error)));
      })
      .finally(() => {
        this.#saving = null;
        this.#isSavingForced = false;
        if (this.#stopped) return;
        for (const done of waiting) done();
        if (this.#forced.length > 0) this.#begin();
      });
  }

  async #save(): Promise<void> {
    const ports = this.#ports;
    const settings = this.#settings;
    const { logger } = this.#environment;
    const state = ports.states.current;
    const { index, term } = state.applied;
    logger.info('triggering snapshot', {
      'local-member-id': formatId(state.membership.localId),
      'local-member-applied-index': index,
      'local-member-snapshot-index': this.#lastIndex,
      'local-member-snapshot-count': settings.snapshotCount,
      'snapshot-forced': this.#isSavingForced,
    });
    const snapshot = this.#snapshotNow();
    await state.backend.commit();
    await this.#saveFile(snapshot);
    ports.consensus.driver.saveCommit();
    await ports.wal.saveSnapshot({ index, term, confState: snapshot.metadata.confState });
    this.#lastIndex = Math.max(this.#lastIndex, index);
    logger.info('saved snapshot to disk', { 'snapshot-index': index });
    await this.#release(index);
  }

  async #saveFile(snapshot: Snapshot): Promise<void> {
    const { clock, disk, metrics } = this.#environment;
    const begunMs = clock.monotonicMs();
    await saveSnapshotFile(disk, this.#ports.directory, snapshot);
    metrics.maintenance.snapshotSaveSeconds.observe((clock.monotonicMs() - begunMs) / 1000);
  }

  /** Returns the state as of the last applied entry, without the database. */
  #snapshotNow(): Snapshot {
    const { membership, applied, confState } = this.#ports.states.current;
    const data = encodeV2Store({
      members: membership.members(),
      removed: membership.removed(),
      version: membership.version(),
    });
    return { data, metadata: { confState, index: applied.index, term: applied.term } };
  }

  /** Releases everything that is older than a durable snapshot. */
  async #release(index: number): Promise<void> {
    const { disk, logger } = this.#environment;
    const { directory, wal } = this.#ports;
    wal.releaseTo(index);
    this.#arrivals.release(index);
    for (const name of await removeSnapshotDatabases(disk, directory, index))
      logger.info('found orphaned .snap.db file; deleting', { path: name });
  }

  async #purge(): Promise<void> {
    const { disk, logger } = this.#environment;
    const { directory, wal } = this.#ports;
    const { maxSnapshots, maxWals } = this.#settings;
    if (this.#stopped) return;
    try {
      const names = [
        ...(maxWals > 0 ? await wal.purge(maxWals) : []),
        ...(maxSnapshots > 0 ? await purgeSnapshotFiles(disk, directory, maxSnapshots, this.#lastIndex) : []),
      ];
      for (const name of names) logger.info('purged', { path: name });
    } catch (error) {
      logger.warn('failed to purge files', { error: error instanceof Error ? error.message : String(error) });
    }
  }

  /**
   * Returns this member's database for a follower to which Raft wants to send a snapshot. The message describes exactly the state in that
   * database, whatever is applied meanwhile. Until `sent` is called, the log in memory is not compacted, and if the database has arrived, for
   * a while after: the follower needs the entries after the snapshot next.
   */
  async outgoing(message: Message): Promise<DatabaseForFollower> {
    this.#sending++;
    try {
      const state = this.#ports.states.current;
      const database = await state.backend.snapshot();
      const snapshot = describe(database);
      const chunks = piecesOf(database);
      const { clock, logger } = this.#environment;
      const [from, to] = [formatId(state.membership.localId), formatId(message.to)];
      const fields = { from, to, bytes: database.bytes, size: humanBytes(database.bytes) };
      logger.info('sending merged snapshot', fields);
      const begunMs = clock.monotonicMs();
      const ended = (): void => {
        this.#sending--;
        logger.info('sent merged snapshot', { ...fields, took: Duration.fromMs(clock.monotonicMs() - begunMs) });
      };
      const sent = async (hasArrived: boolean): Promise<void> => {
        // Raft soon tries again after a failure. With a pause each time, the log would never be compacted.
        if (hasArrived) clock.after(catchupPauseMs, ended);
        else ended();
        // The file is needed until a read that is under way has ended.
        await chunks.return(undefined);
        database.release();
      };
      return { message: { ...message, snapshot }, bytes: database.bytes, database: chunks, sent };
    } catch (error) {
      this.#sending--;
      throw error;
    }
  }

  /** Stores a database from the leader until Raft takes its snapshot. Rejects if it does not match the message. */
  receive(message: Message, database: AsyncIterable<Uint8Array>): Promise<void> {
    return this.#arrivals.receive(message, database);
  }

  /** Returns the message as Raft should see it. If its database has arrived, the snapshot in it describes exactly that database. */
  asArrived(message: Message): Message {
    return this.#arrivals.asArrived(message);
  }

  /** Makes a snapshot that Raft has taken durable, with its hard state. If a crash follows, the next start uses its database. */
  async store(snapshot: Snapshot, hardState: HardState | null): Promise<void> {
    const { wal } = this.#ports;
    await this.#saving;
    const { index, term, confState } = snapshot.metadata;
    await this.#saveFile(snapshot);
    await wal.saveSnapshot({ index, term, confState });
    await new Promise<void>((done, fail) =>
      wal.save(hardState, [], true, (error) => (error === null ? done() : fail(error))),
    );
    this.#lastIndex = index;
  }

  /** Called when the stored snapshot's database is in place. */
  installed(): Promise<void> {
    return this.#release(this.#lastIndex);
  }

  /** Stops. No file is touched after this resolves. */
  async stop(): Promise<void> {
    this.#stopped = true;
    this.#purging.cancel();
    await this.#saving;
    await this.#purgeDone;
  }
}

async function* piecesOf(database: OpenSnapshot): AsyncGenerator<Uint8Array, void, undefined> {
  yield* database.chunks();
}

/** Returns the snapshot of a database. Releases the database if it cannot be read. */
function describe(database: OpenSnapshot): Snapshot {
  try {
    return snapshotOf(database.content);
  } catch (error) {
    database.release();
    throw error;
  }
}
