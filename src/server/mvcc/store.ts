/**
 * The multi-version store of keys: an index in memory (key → revisions) over a log of records (revision → encoded KeyValue) in the member's
 * database. It behaves like etcd's server/storage/mvcc. Its content depends only on the writes and compactions made on it.
 *
 * Hot path: a read or write allocates little besides its result. Benchmark: bench/mvcc.ts.
 */
import { invariant } from '../../base/assert.ts';
import { err, ok, type Result } from '../../base/result.ts';
import type { EncodedKeyValue } from '../../etcd/proto/mvccpb.ts';
import type { Backend } from '../storage/backend/backend.ts';
import { putFinishedCompaction, putScheduledCompaction, readCompactionMarks } from '../storage/schema/meta.ts';
import { type CompactionProgress, Compactor } from './compactor.ts';
import { HashJob } from './hash-job.ts';
import { KeyIndex } from './key-index.ts';
import { RecordLog } from './record-log.ts';
import { RestoreJob } from './restore-job.ts';
import { startRevisionMax } from './revision.ts';
import { RevisionList } from './revision-list.ts';
import { Scan } from './scan.ts';
import type {
  KvHash,
  LeaseBook,
  RangeOptions,
  RangeResult,
  ReadMoment,
  RevisionError,
  StoreTotals,
  WriteObserver,
} from './store-types.ts';
import { StoreView } from './store-view.ts';
import { WriteTxn } from './write-txn.ts';

/** Does about ten milliseconds of work. Returns true once everything is done. */
export type RestoreStep = () => boolean;

const noLeases: LeaseBook = { keyLeaseChanged() {} };

export interface StoreOptions {
  /** The number of records that a compaction looks at in one step: etcd's --compaction-batch-limit. */
  readonly compactionBatchRecords: number;
  /** The memory for the newest committed records, in bytes. */
  readonly recentBytesMax: number;
}

const tooHigh =
  'its revision is too close to 2^53, where revisions end here: use etcd itself, or restore with a smaller --bump-revision';

/** Processing this many keys takes less than half a millisecond. */
const defaultKeysAtOnce = 128;

const defaultOptions: StoreOptions = { compactionBatchRecords: 1000, recentBytesMax: 8 * 1024 * 1024 };

export class KvStore {
  readonly totals: StoreTotals = { ranges: 0, puts: 0, putBytes: 0, deletes: 0, txns: 0, compactedRevisions: 0 };
  leases: LeaseBook = noLeases;
  observer: WriteObserver | null = null;
  /** Operations on more keys than this pause now and then. */
  keysAtOnce = defaultKeysAtOnce;
  readonly #options: StoreOptions;
  #index = new KeyIndex();
  #log: RecordLog;
  #compactor: Compactor;
  #backend: Backend;
  #revision = 1;
  #compactRevision = -1;
  readonly #txn = new WriteTxn(this, (revision) => {
    this.#revision = revision;
  });
  readonly #found = new RevisionList();

  /** Creates a store over an empty database. `beginRestore` loads one with content. */
  constructor(backend: Backend, options: Partial<StoreOptions> = {}) {
    this.#options = { ...defaultOptions, ...options };
    this.#backend = backend;
    this.#log = new RecordLog(backend, this.#options.recentBytesMax);
    this.#compactor = this.#newCompactor(-1);
  }

  get index(): KeyIndex {
    return this.#index;
  }

  get log(): RecordLog {
    return this.#log;
  }

  /**
   * Replaces the store's content by that of a database. The returned step must be called until it returns true, before the store is used
   * otherwise. Leases must be loaded by then, because keys are attached to them. An interrupted compaction is queued again. Throws if the
   * revision is above `startRevisionMax`.
   */
  beginRestore(backend: Backend): RestoreStep {
    this.#backend = backend;
    this.#index = new KeyIndex();
    this.#log = new RecordLog(backend, this.#options.recentBytesMax);
    const { scheduled, finished } = readCompactionMarks(backend);
    // Only the `--bump-revision` of another etcdutl leads to such revisions, and it marks the new one as compacted.
    if (scheduled > startRevisionMax) throw new Error(tooHigh);
    this.#compactor = this.#newCompactor(finished);
    this.#compactRevision = finished;
    this.#revision = 1;
    const job = new RestoreJob(backend, this.#index, this.leases);
    return () => {
      if (!job.step()) return false;
      // All revisions up to a compaction may be deleted, even the newest one if it is a tombstone. But the current revision must never
      // decrease.
      this.#revision = Math.max(job.revision, finished, scheduled);
      if (scheduled > finished) {
        this.#compactRevision = scheduled;
        this.#compactor.resume(scheduled);
      }
      return true;
    };
  }

  #newCompactor(finishedRevision: number): Compactor {
    const ports = {
      index: this.#index,
      log: this.#log,
      totals: this.totals,
      batchRecords: this.#options.compactionBatchRecords,
      finished: (revision: number) => putFinishedCompaction(this.#backend, revision),
    };
    return new Compactor(ports, finishedRevision);
  }

  /** Releases what the backend has committed. Must be called after each commit. */
  committed(): void {
    this.#log.committed();
  }

  /** The revision of the last write, or 1 for an empty store. */
  get revision(): number {
    return this.#revision;
  }

  /** Reads below this revision are refused. -1 before the first compaction. */
  get compactRevision(): number {
    return this.#compactRevision;
  }

  /** Old revisions up to this compaction are deleted from the log. -1 before the first one is finished. */
  get finishedCompactRevision(): number {
    return this.#compactor.finishedRevision;
  }

  /** Reads a range at a revision. */
  range(options: RangeOptions): Result<RangeResult, RevisionError> {
    this.totals.ranges++;
    return this.#readAll(options, this.#revision, this.#compactRevision);
  }

  /** Does the same, but returns null if more than `keysAtOnce` keys are concerned. These must be read with `scan`. */
  few(options: RangeOptions): Result<RangeResult, RevisionError> | null {
    const read = this.#readUpTo(options, this.#revision, this.#compactRevision, this.keysAtOnce);
    if (read !== null) this.totals.ranges++;
    return read;
  }

  /** Starts to read a range in parts. The caller must close the scan. */
  scan(options: RangeOptions): Result<Scan, RevisionError> {
    this.totals.ranges++;
    return this.scanAt(options, this);
  }

  /** Returns the store as it is now. The caller must close the view. */
  view(): StoreView {
    return new StoreView(this, this.#compactor.pin(this.#compactRevision));
  }

  rangeAt(options: RangeOptions, moment: ReadMoment): Result<RangeResult, RevisionError> {
    return this.#readAll(options, moment.revision, moment.compactRevision);
  }

  fewAt(options: RangeOptions, moment: ReadMoment): Result<RangeResult, RevisionError> | null {
    return this.#readUpTo(options, moment.revision, moment.compactRevision, this.keysAtOnce);
  }

  scanAt(options: RangeOptions, moment: ReadMoment): Result<Scan, RevisionError> {
    const current = moment.revision;
    const error = revisionError(options.revision, current, moment.compactRevision);
    if (error !== null) return err(error);
    const { index, log, keysAtOnce } = this;
    const at = options.revision <= 0 ? current : options.revision;
    const unpin = this.#compactor.pin(moment.compactRevision);
    return ok(new Scan({ index, log, at, current, keysAtOnce, unpin }, options));
  }

  #readAll(options: RangeOptions, current: number, compactRevision: number): Result<RangeResult, RevisionError> {
    const read = this.#readUpTo(options, current, compactRevision, Number.POSITIVE_INFINITY);
    invariant(read !== null, 'a range without a bound is read whole');
    return read;
  }

  /** Returns null if the range has more than about `keysMax` keys. */
  #readUpTo(
    options: RangeOptions,
    current: number,
    compactRevision: number,
    keysMax: number,
  ): Result<RangeResult, RevisionError> | null {
    const error = revisionError(options.revision, current, compactRevision);
    if (error !== null) return err(error);
    const at = options.revision <= 0 ? current : options.revision;
    const { key, rangeEnd, countOnly } = options;
    if (rangeEnd.length === 0 && !countOnly) return ok(this.#readKey(key, at, current));
    const found = this.#found;
    found.reset();
    const limit = countOnly ? 0 : options.limit <= 0 ? Number.POSITIVE_INFINITY : options.limit;
    const count = this.index.range(key, rangeEnd, at, limit, found, keysMax);
    if (this.index.rest !== null || found.length > keysMax) return null;
    const kvs: EncodedKeyValue[] = [];
    for (let i = 0; i < found.length; i++) {
      kvs.push(this.log.read(found.mains[i] as number, found.subs[i] as number));
    }
    return ok({ kvs, count, revision: current });
  }

  #readKey(key: Uint8Array, revision: number, current: number): RangeResult {
    const { index } = this;
    if (!index.find(key, revision)) return { kvs: [], count: 0, revision: current };
    return { kvs: [this.log.read(index.foundMain, index.foundSub)], count: 1, revision: current };
  }

  /** Starts a write transaction. There is one at a time: it must `end` before the store is used otherwise. */
  beginWrite(): WriteTxn {
    this.#txn.begin(this.#revision);
    return this.#txn;
  }

  /**
   * Returns a key as it was before a revision, or null if it did not exist or that was compacted. The moment is an open view or, for now, the
   * store itself.
   */
  previous(key: Uint8Array, revision: number, { compactRevision }: ReadMoment): EncodedKeyValue | null {
    if (revision - 1 < compactRevision) return null;
    return this.#readKey(key, revision - 1, 0).kvs[0] ?? null;
  }

  /**
   * Refuses reads below `revision` from now on, and queues the deletion of everything that can no longer be read. `compactionStep` does the
   * work. It is finished once `finishedCompactRevision` has reached `revision`.
   */
  compact(revision: number): Result<void, RevisionError> {
    if (revision <= this.#compactRevision) return err('compacted');
    if (revision > this.#revision) return err('future');
    this.observer?.compacting(revision);
    this.#compactor.schedule(revision, this.#compactRevision);
    this.#compactRevision = revision;
    putScheduledCompaction(this.#backend, revision);
    return ok(undefined);
  }

  /** Does about a millisecond of the queued compactions, or deletes a batch of records. Does nothing while a hash delays them. */
  compactionStep(): CompactionProgress {
    return this.#compactor.step();
  }

  /** The hashes of the last compactions, in ascending order. Each covers the history since the previous one. */
  get compactionHashes(): readonly KvHash[] {
    return this.#compactor.hashes;
  }

  /** Returns the hash of the history up to a revision; 0 means the current one. */
  hashKv(revision: number): Result<KvHash, RevisionError> {
    const begun = this.beginHashKv(revision);
    if (!begun.ok) return begun;
    let hash = begun.value.step();
    while (hash === null) hash = begun.value.step();
    return ok(hash);
  }

  /** Does the same in steps of about a millisecond. Later compactions wait until the hash is complete or cancelled. */
  beginHashKv(revision: number): Result<HashKvJob, RevisionError> {
    // This must not be done for 0, the current revision: etcd would then return the hash of Compact{revision: 0}.
    const stored = this.#compactor.hashes.find((hash) => revision !== 0 && hash.hashRevision === revision);
    if (stored !== undefined)
      return ok(
        new HashKvJob(
          () => stored,
          () => {},
        ),
      );
    if (revision > 0 && revision < this.#compactRevision) return err('compacted');
    if (revision > 0 && revision > this.#revision) return err('future');
    const compactRevision = this.#compactRevision;
    const hashRevision = revision === 0 ? this.#revision : revision;
    const job = new HashJob({
      index: this.index,
      log: this.log,
      compactRevision,
      revision: hashRevision,
      leavesOutUnseen: false,
    });
    const unpin = this.#compactor.pin(compactRevision);
    return ok(new HashKvJob(() => (job.step() ? { hash: job.hash, compactRevision, hashRevision } : null), unpin));
  }
}

/** Returns why a range cannot be read at a revision, or null. 0 or less means the current one. */
function revisionError(wanted: number, current: number, compactRevision: number): RevisionError | null {
  if (wanted > current) return 'future';
  return (wanted <= 0 ? current : wanted) < compactRevision ? 'compacted' : null;
}

/** A hash that is being computed. */
class HashKvJob {
  readonly #advance: () => KvHash | null;
  readonly #release: () => void;

  constructor(advance: () => KvHash | null, release: () => void) {
    this.#advance = advance;
    this.#release = release;
  }

  /** Works for about a millisecond. Returns the hash once it is complete, else null. */
  step(): KvHash | null {
    const hash = this.#advance();
    if (hash !== null) this.#release();
    return hash;
  }

  /** Gives up the hash. */
  cancel(): void {
    this.#release();
  }
}
