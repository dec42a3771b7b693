/**
 * The backend on the member's thread. Writes are collected and handed to an engine. Reads go to the file, which this thread has open as
 * well.
 */
import { invariant, unreachable } from '../../../base/assert.ts';
import type { Clock, Disk, Timer } from '../../../base/ports.ts';
import type { Writer } from '../../../etcd/proto/codec.ts';
import { CorruptDatabaseError } from '../bolt/errors.ts';
import { PageSet } from '../bolt/free-pages.ts';
import type { Span } from '../bolt/node.ts';
import { PageSums } from '../bolt/page-sums.ts';
import type { Release } from '../directory-lock.ts';
import {
  type Backend,
  type BackendCursor,
  type BackendFailure,
  type BucketName,
  bucketNames,
  type OpenSnapshot,
  type TimedAction,
} from './backend.ts';
import { CommittedView } from './committed-view.ts';
import { fileSnapshot } from './file-snapshot.ts';
import { HandedOver } from './handed-over.ts';
import type { EngineLink, EngineReply, EngineRequest, FileState } from './messages.ts';
import { Questions } from './questions.ts';
import { SharedFile } from './shared-file.ts';
import { WriteBuffer } from './write-buffer.ts';

export interface HostOptions {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly path: string;
  readonly batchIntervalMs: number;
  readonly batchLimit: number;
  readonly pendingBytesMax: number;
  readonly cacheBytesMax: number;
  /** Locks a file against other processes. Throws if it cannot. Null if none can have it open. */
  readonly lock: ((path: string) => Promise<Release>) | null;
  /** Called with the reason when the log of page checksums cannot be kept. */
  readonly sumsLost: (reason: string) => void;
  readonly timed: (action: TimedAction, tookMs: number) => void;
}

/** The engine's description of a new state of the file. */
interface Moved {
  readonly state: FileState;
  readonly written: readonly Span[];
  readonly sums: readonly SharedArrayBuffer[];
}

const numbered = bucketNames.map((name, number) => [name, number]);
// Object.fromEntries loses the type of the names.
const bucketNumbers = Object.fromEntries(numbered) as Readonly<Record<BucketName, number>>;

/**
 * When the first batch of a new database is committed, which starts the engine. The member and its peers have better things to do while
 * their cluster begins, and the log has everything.
 */
const firstBatchMs = 1_000;
/**
 * More writes than this do not wait for that time. A cluster needs fewer to begin, so clients write already, and records that pile up in
 * memory cost them more than the engine: a fifth of the processor time of the first 30,000 puts.
 */
const firstBatchWrites = 300;

export class BackendHost implements Backend {
  batch = 1;
  committedBatch = 0;
  committedIndex = 0;
  onCommitted: () => void = () => undefined;
  readonly #options: HostOptions;
  readonly #link: EngineLink;
  #view: CommittedView;
  #unlock: Release;
  /** Releases the copy of a defragmentation, which is about to replace the file. */
  #unlockCopy: Release = unlocked;
  readonly #buffer = new WriteBuffer();
  #markedIndex = 0;
  #markedTerm = 0;
  /** The mark up to which everything was handed over. */
  #sealedIndex = 0;
  readonly #handedOver = new HandedOver();
  readonly #questions = new Questions();
  #timer: Timer | null = null;
  #failure: BackendFailure | null = null;
  #closing: Promise<void> | null = null;
  #onClosed: () => void = () => undefined;
  #failedHandler: (failure: BackendFailure) => void = () => undefined;

  /** Takes over the open file, and a link whose engine was asked to open that file. */
  constructor(options: HostOptions, link: EngineLink, view: CommittedView, unlock: Release) {
    this.#options = options;
    this.#link = link;
    this.#view = view;
    this.#unlock = unlock;
    this.committedIndex = storedIndex(view);
    this.#markedIndex = this.committedIndex;
    this.#sealedIndex = this.committedIndex;
    link.onReply = this.#take.bind(this);
    view.onCorrupt = this.#fail.bind(this);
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
    return this.#buffer.bytes + this.#handedOver.bytes > this.#options.pendingBytesMax;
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
    const countMax = this.#link.isRunning ? batchLimit : Math.min(batchLimit, firstBatchWrites);
    // A full backend must not wait for the interval, because the member waits for the backend.
    if (this.#buffer.count >= countMax || this.#buffer.bytes > pendingBytesMax) this.#seal();
    // As in etcd, a new index alone does not cause a commit. It is written with the next put, or with an explicit commit.
    else if (this.#timer === null && this.#buffer.count > 0) this.#startTimer();
  }

  get(bucket: BucketName, key: Uint8Array): Uint8Array | null {
    return this.#view.get(bucket, key);
  }

  seek(bucket: BucketName, from: Uint8Array): BackendCursor {
    return this.#view.seek(bucket, from);
  }

  size(): number {
    return this.#view.state.size;
  }

  inUse(): number {
    return this.#view.state.inUse;
  }

  commit(): Promise<void> {
    if (this.#failure !== null) return Promise.reject(failed(this.#failure));
    if (this.#closing !== null) return Promise.reject(new Error(`the backend ${this.#options.path} is closed`));
    if (this.#buffer.markedBytes > 0 || this.#markedIndex > this.#sealedIndex) this.#seal();
    this.#link.start();
    return this.#handedOver.all();
  }

  async snapshot(): Promise<OpenSnapshot> {
    await this.commit();
    return this.#ask(
      (id) => ({ type: 'pin', id }),
      (reply) => {
        invariant(reply.type === 'pinned', 'a pin is answered with what was pinned');
        const { id, state, used } = reply;
        const timed = this.#stopwatch('snapshot');
        const unpin = () => {
          timed();
          this.#link.send({ type: 'unpin', id });
        };
        const checked = {
          used: new PageSet(state.meta.highWater, used),
          sums: this.#view.sums,
          onCorrupt: (error: CorruptDatabaseError) => this.#fail(error),
        };
        return fileSnapshot(this.#options.path, this.#view.shared.use(), state, checked, unpin);
      },
    );
  }

  async hash(): Promise<number> {
    await this.commit();
    const timed = this.#stopwatch('hash');
    return this.#ask(
      (id) => ({ type: 'hash', id }),
      (reply) => {
        invariant(reply.type === 'hashed', 'a hash is answered with a number');
        timed();
        return reply.hash;
      },
    );
  }

  async defragment(): Promise<void> {
    await this.commit();
    const timed = this.#stopwatch('defragment');
    const { state, sums } = await this.#ask(
      (id) => ({ type: 'defragment', id }),
      (reply) => {
        invariant(reply.type === 'defragmented', 'a defragmentation is answered with the new file');
        return reply;
      },
    );
    try {
      await this.#switchTo(state, sums === null ? null : new PageSums(sums));
      timed();
    } catch (error) {
      this.#fail(asError(error));
      this.#link.send({ type: 'abandoned' });
      throw error;
    }
  }

  leaveFile(): Promise<void> {
    return this.#ask(
      (id) => ({ type: 'leave', id }),
      () => undefined,
    );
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
    const { clock, batchIntervalMs } = this.#options;
    const waitMs = this.#link.isRunning ? batchIntervalMs : Math.max(batchIntervalMs, firstBatchMs);
    this.#timer = clock.after(waitMs, () => {
      this.#timer = null;
      if (this.#buffer.markedBytes > 0) this.#seal();
    });
  }

  /** Hands over everything that is marked. */
  #seal(): void {
    this.#timer?.cancel();
    this.#timer = null;
    const { hasTail } = this.#buffer;
    const { parts, bytes } = this.#buffer.take();
    if (this.#failure !== null || this.#closing !== null) return;
    // Writes after the mark have been given the number of this batch, so it is complete only with the next one.
    const number = this.#handedOver.add(hasTail ? this.batch - 1 : this.batch, bytes);
    this.#sealedIndex = this.#markedIndex;
    if (!hasTail) this.batch++;
    this.#link.send({ type: 'commit', batch: { number, parts, index: this.#markedIndex, term: this.#markedTerm } });
  }

  #take(reply: EngineReply): void {
    switch (reply.type) {
      case 'committed':
        this.#committed(reply);
        return;
      case 'failed':
        this.#fail(reply.isCorrupt ? relayed(this.#options.path, reply.error) : reply.error);
        return;
      case 'sumsLost':
        this.#options.sumsLost(reply.reason);
        return;
      case 'copied':
        void this.#lockCopy(reply.path);
        return;
      case 'defragmented':
        // After a failure, nobody waits for this reply any more. But the engine waits for an answer to it.
        if (this.#failure !== null) this.#link.send({ type: 'abandoned' });
        this.#questions.answer(reply.id, reply);
        return;
      case 'left':
      case 'pinned':
      case 'hashed':
        this.#questions.answer(reply.id, reply);
        return;
      case 'refused':
        this.#questions.refuse(reply.id, reply.error);
        return;
      case 'closed':
        this.#onClosed();
        return;
      case 'opened':
        this.#moveTo(reply);
        this.#handedOver.opened();
        return;
      default:
        unreachable(reply);
    }
  }

  #committed(reply: EngineReply & { readonly type: 'committed' }): void {
    const { number, index } = reply;
    this.#options.timed('commit', reply.tookMs);
    this.#moveTo(reply);
    this.committedBatch = this.#handedOver.settle(number) ?? this.committedBatch;
    this.committedIndex = Math.max(this.committedIndex, index);
    this.onCommitted();
  }

  #moveTo({ state, written, sums }: Moved): void {
    this.#view.sums?.adopt(sums);
    this.#view.moveTo(state, written);
    this.#link.send({ type: 'seen', txid: state.meta.txid });
  }

  /** Ends the backend permanently, without committing the writes that wait. */
  #fail(cause: Error): void {
    if (this.#failure !== null) return;
    const { path } = this.#options;
    const message = cause.message.includes(path) ? cause.message : `database ${path} failed: ${cause.message}`;
    const failure = { message, cause };
    this.#failure = failure;
    this.#timer?.cancel();
    this.#timer = null;
    const error = failed(failure);
    this.#handedOver.fail(error);
    this.#questions.fail(error);
    this.#failedHandler(failure);
  }

  #ask<T>(request: (id: number) => EngineRequest, read: (reply: EngineReply) => T): Promise<T> {
    if (this.#failure !== null) return Promise.reject(failed(this.#failure));
    return this.#questions.ask((id) => this.#link.send(request(id)), read);
  }

  async #lockCopy(path: string): Promise<void> {
    try {
      this.#unlockCopy = (await this.#options.lock?.(path)) ?? unlocked;
      this.#link.send({ type: 'locked', error: null });
    } catch (error) {
      this.#link.send({ type: 'locked', error: asError(error) });
    }
  }

  /** Switches to the file that replaced the old one. The engine waits until this thread reads it. */
  async #switchTo(state: FileState, sums: PageSums | null): Promise<void> {
    const { disk, path, cacheBytesMax } = this.#options;
    const shared = new SharedFile(await disk.open(path, 'read'));
    const unlock = this.#unlockCopy;
    this.#unlockCopy = unlocked;
    const before = { shared: this.#view.shared, unlock: this.#unlock };
    this.#view = new CommittedView(path, shared, state, cacheBytesMax, sums);
    this.#view.onCorrupt = this.#fail.bind(this);
    this.#unlock = unlock;
    this.#link.send({ type: 'switched' });
    await before.shared.release();
    await before.unlock();
  }

  async #closeAll(): Promise<void> {
    // This must happen before `closing` is set, after which commits are refused.
    await this.commit().catch(() => undefined);
    const closed = new Promise<void>((resolve) => {
      this.#onClosed = resolve;
    });
    this.#link.send({ type: 'close' });
    await closed;
    await this.#link.end();
    await this.#view.shared.release();
    await this.#unlock();
    await this.#unlockCopy();
  }
}

/** Releases a file that is not locked. */
const unlocked: Release = () => Promise.resolve();

/** Returns the consistent_index of the file, or 0 if there is none. */
function storedIndex(view: CommittedView): number {
  const bytes = view.get('meta', Buffer.from('consistent_index'));
  if (bytes === null || bytes.length !== 8) return 0;
  return Number(Buffer.from(bytes).readBigUInt64BE(0));
}

function failed({ message, cause }: BackendFailure): Error {
  return new Error(message, { cause });
}

/** Errors lose their class on the way from another thread. This restores it. */
function relayed(path: string, error: Error): CorruptDatabaseError {
  return error instanceof CorruptDatabaseError ? error : CorruptDatabaseError.relayed(path, error.message);
}

function asError(error: unknown): Error {
  return error instanceof Error ? error : new Error(String(error));
}
