/** The backend of a member. It collects writes in batches, decides when they are committed, and gives its engine one task at a time. */
import { invariant } from '../../../base/assert.ts';
import type { Clock, Timer } from '../../../base/ports.ts';
import type { Writer } from '../../../etcd/proto/codec.ts';
import type { PageWindow } from '../bolt/page-window.ts';
import { readMark } from '../schema/meta.ts';
import {
  type Backend,
  type BackendCursor,
  type BackendFailure,
  type BucketName,
  bucketNames,
  type OpenSnapshot,
  type TimedAction,
} from './backend.ts';
import type { Batch } from './commit.ts';
import type { StorageEngine } from './engine.ts';
import { WriteBuffer } from './write-buffer.ts';

export interface HostOptions {
  readonly clock: Clock;
  readonly path: string;
  readonly batchIntervalMs: number;
  readonly batchLimit: number;
  readonly pendingBytesMax: number;
  readonly timed: (action: TimedAction, tookMs: number) => void;
}

/** A batch that waits for its commit. */
interface SealedBatch extends Batch {
  readonly bytes: number;
  /** The batches of `Backend.batch` up to this one are complete once it is committed. */
  readonly completes: number;
}

const numbered = bucketNames.map((name, number) => [name, number]);
// Object.fromEntries loses the type of the names.
const bucketNumbers = Object.fromEntries(numbered) as Readonly<Record<BucketName, number>>;

/** Waiting batches are committed together up to this many bytes, which takes two syncs for all of them. */
const commitBytesMax = 16 * 1024 * 1024;

export class BackendHost implements Backend {
  batch = 1;
  committedBatch = 0;
  committedIndex: number;
  onCommitted: () => void = () => undefined;
  readonly #options: HostOptions;
  readonly #engine: StorageEngine;
  readonly #buffer = new WriteBuffer();
  #markedIndex: number;
  #markedTerm = 0;
  /** The mark of the last batch that was sealed. */
  #sealedIndex: number;
  /** The batches whose commit has not begun. */
  readonly #sealed: SealedBatch[] = [];
  /** The size of these batches, and of those that are being committed. */
  #sealedBytes = 0;
  /** Resolves when the engine has ended all its tasks, however they ended. */
  #tasks: Promise<unknown> = Promise.resolve();
  /** Resolves when all hashes have ended. They run beside the tasks. */
  #hashes: Promise<unknown> = Promise.resolve();
  /** Resolves when all sealed batches are committed. */
  #committed: Promise<void>;
  #timer: Timer | null = null;
  #failure: BackendFailure | null = null;
  #closing: Promise<void> | null = null;
  #failedHandler: (failure: BackendFailure) => void = () => undefined;

  /** Takes over an engine, and prepares it. */
  constructor(options: HostOptions, engine: StorageEngine) {
    this.#options = options;
    this.#engine = engine;
    this.committedIndex = readMark(engine.view).index;
    this.#markedIndex = this.committedIndex;
    this.#sealedIndex = this.committedIndex;
    engine.onCorrupt = this.#fail.bind(this);
    this.#committed = this.#change(() => engine.prepare());
  }

  get onFailed(): (failure: BackendFailure) => void {
    return this.#failedHandler;
  }

  /** If a failure has already happened, the new handler is called for it, too. */
  set onFailed(handler: (failure: BackendFailure) => void) {
    this.#failedHandler = handler;
    if (this.#failure !== null) handler(this.#failure);
  }

  get isFull(): boolean {
    return this.#buffer.bytes + this.#sealedBytes > this.#options.pendingBytesMax;
  }

  get pendingCommit(): Promise<void> | null {
    return this.#sealedBytes > 0 ? this.#committed : null;
  }

  put(bucket: BucketName, keyBytes: number, valueBytes: number): Writer {
    return this.#buffer.put(bucketNumbers[bucket], keyBytes, valueBytes);
  }

  delete(bucket: BucketName, key: Uint8Array): void {
    this.#buffer.delete(bucketNumbers[bucket], key);
  }

  mark(index: number, term: number): void {
    if (index < this.#markedIndex) invariant(false, `marks do not go back, from ${this.#markedIndex} to ${index}`);
    this.#buffer.mark();
    this.#markedIndex = index;
    this.#markedTerm = term;
    const { batchLimit, pendingBytesMax } = this.#options;
    // A full backend must not wait for the interval, because the member waits for the backend.
    if (this.#buffer.count >= batchLimit || this.#buffer.bytes > pendingBytesMax) this.#seal();
    // As in etcd, a new index alone does not cause a commit. It is written with the next put, or with an explicit commit.
    else if (this.#timer === null && this.#buffer.count > 0) this.#startTimer();
  }

  get(bucket: BucketName, key: Uint8Array, window?: PageWindow): Uint8Array | null {
    return this.#engine.view.get(bucket, key, window);
  }

  seek(bucket: BucketName, from: Uint8Array, window?: PageWindow): BackendCursor {
    return this.#engine.view.seek(bucket, from, window);
  }

  size(): number {
    return this.#engine.view.state.size;
  }

  inUse(): number {
    return this.#engine.view.state.inUse;
  }

  async commit(): Promise<void> {
    this.#assertOpen();
    if (this.#buffer.markedBytes > 0 || this.#markedIndex > this.#sealedIndex) this.#seal();
    await this.#committed;
  }

  async snapshot(): Promise<OpenSnapshot> {
    await this.commit();
    this.#assertOpen();
    return this.#engine.snapshot(this.#stopwatch('snapshot'));
  }

  async hash(): Promise<number> {
    await this.commit();
    this.#assertOpen();
    const timed = this.#stopwatch('hash');
    const hashing = this.#engine.hash();
    this.#hashes = Promise.allSettled([this.#hashes, hashing]).then(() => undefined);
    const hash = await hashing;
    timed();
    return hash;
  }

  async defragment(): Promise<void> {
    await this.commit();
    this.#assertOpen();
    const timed = this.#stopwatch('defragment');
    const outcome = await this.#change(() => this.#engine.defragment());
    if (!outcome.ok) throw outcome.error;
    timed();
  }

  leaveFile(): Promise<void> {
    return this.#enqueue(() => this.#engine.leave());
  }

  close(): Promise<void> {
    this.#closing ??= this.#closeAll();
    return this.#closing;
  }

  /** Returns a function that must be called when the action ends. */
  #stopwatch(action: TimedAction): () => void {
    const { clock, timed } = this.#options;
    const begunMs = clock.monotonicMs();
    return () => timed(action, clock.monotonicMs() - begunMs);
  }

  #startTimer(): void {
    this.#timer = this.#options.clock.after(this.#options.batchIntervalMs, () => {
      this.#timer = null;
      if (this.#buffer.markedBytes > 0) this.#seal();
    });
  }

  /** Ends the batch at the last mark, and has it committed. */
  #seal(): void {
    this.#timer?.cancel();
    this.#timer = null;
    const { hasTail } = this.#buffer;
    const { parts, bytes } = this.#buffer.take();
    if (this.#failure !== null || this.#closing !== null) return;
    // Writes after the mark have been given the number of this batch, so it is complete only with the next one.
    const completes = hasTail ? this.batch - 1 : this.batch++;
    this.#sealed.push({ parts, bytes, completes, index: this.#markedIndex, term: this.#markedTerm });
    this.#sealedBytes += bytes;
    this.#sealedIndex = this.#markedIndex;
    this.#committed = this.#change(() => this.#commitSealed());
  }

  /** Commits the oldest sealed batch, if an earlier commit has left one, and as many more as fit. */
  async #commitSealed(): Promise<void> {
    let bytes = 0;
    let count = 0;
    for (const batch of this.#sealed) {
      if (count > 0 && bytes + batch.bytes > commitBytesMax) break;
      bytes += batch.bytes;
      count++;
    }
    const batches = this.#sealed.splice(0, count);
    const last = batches.at(-1);
    if (last === undefined) return;
    const timed = this.#stopwatch('commit');
    await this.#engine.commit(batches, () => {
      timed();
      this.#sealedBytes -= bytes;
      this.committedBatch = last.completes;
      this.committedIndex = last.index;
      this.onCommitted();
    });
  }

  /** Enqueues a task that changes the file. If it rejects, the backend fails: a later commit would lack what this one has lost. */
  #change<T>(task: () => Promise<T>): Promise<T> {
    return this.#enqueue(() =>
      task().catch((error: unknown) => {
        throw failed(this.#fail(error instanceof Error ? error : new Error(String(error))));
      }),
    );
  }

  /** Runs a task after all earlier ones. Rejects instead if the backend has failed by then. */
  #enqueue<T>(task: () => Promise<T>): Promise<T> {
    const outcome = this.#tasks.then(() => (this.#failure === null ? task() : Promise.reject(failed(this.#failure))));
    this.#tasks = outcome.catch(() => undefined);
    return outcome;
  }

  /** Ends the backend permanently, without committing the writes that wait. Returns the first failure. */
  #fail(cause: Error): BackendFailure {
    if (this.#failure !== null) return this.#failure;
    const { path } = this.#options;
    const message = cause.message.includes(path) ? cause.message : `database ${path} failed: ${cause.message}`;
    const failure = { message, cause };
    this.#failure = failure;
    this.#timer?.cancel();
    this.#timer = null;
    this.#failedHandler(failure);
    return failure;
  }

  #assertOpen(): void {
    if (this.#failure !== null) throw failed(this.#failure);
    if (this.#closing !== null) throw new Error(`the backend ${this.#options.path} is closed`);
  }

  async #closeAll(): Promise<void> {
    // This must happen before `closing` is set, after which commits are refused.
    await this.commit().catch(() => undefined);
    await this.#tasks;
    await this.#hashes;
    await this.#engine.close();
  }
}

function failed({ message, cause }: BackendFailure): Error {
  return new Error(message, { cause });
}
