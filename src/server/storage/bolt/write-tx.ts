/** The write transaction, of which there is only one at a time. Nothing of it is written before `commit`. */
import { invariant } from '../../../base/assert.ts';
import type { Work } from '../../../base/async/work.ts';
import { BoltUsageError } from './errors.ts';
import type { Meta } from './meta.ts';
import type { Span } from './node.ts';
import type { PageWriter } from './page-writer.ts';
import type { Pager } from './pager.ts';
import { WriteBucket } from './write-bucket.ts';

/** The part of the database that a write transaction uses. */
export interface Committer {
  /** Calls `write`, which returns the root page of the buckets. Resolves to the written pages once everything is durable. */
  commit(
    discarded: readonly Span[],
    write: (writer: PageWriter) => Work<number>,
    rootSequence: bigint,
  ): Promise<readonly Span[]>;
  /** Called when the transaction is over. */
  release(): void;
}

export class WriteTx {
  /** The bucket that contains the top-level buckets. It accepts no values. */
  readonly #root: WriteBucket;
  readonly #committer: Committer;
  readonly #discarded: Span[] = [];
  #state: 'open' | 'committing' | 'over' = 'open';

  constructor(pager: Pager, meta: Meta, committer: Committer) {
    this.#committer = committer;
    const assertOpen = () => {
      if (this.#state === 'over') throw new BoltUsageError('the transaction is over');
      if (this.#state === 'committing') throw new BoltUsageError('the transaction is being committed');
    };
    const context = { pager, discarded: this.#discarded, assertOpen };
    this.#root = new WriteBucket(context, meta.root, meta.rootSequence);
  }

  /** Resolves to null if there is no such bucket. */
  bucket(name: Uint8Array): Promise<WriteBucket | null> {
    return this.#root.bucket(name);
  }

  /** Rejects if the bucket exists. */
  createBucket(name: Uint8Array): Promise<WriteBucket> {
    return this.#root.createBucket(name);
  }

  createBucketIfMissing(name: Uint8Array): Promise<WriteBucket> {
    return this.#root.createBucketIfMissing(name);
  }

  /** Rejects if the bucket does not exist. Objects that were opened from it must not be used any more. */
  deleteBucket(name: Uint8Array): Promise<void> {
    return this.#root.deleteBucket(name);
  }

  /** Resolves to the names of the top-level buckets, in order. */
  async bucketNames(): Promise<Uint8Array[]> {
    const names: Uint8Array[] = [];
    await this.#root.scan({ from: null, to: null }, (name) => {
      names.push(name);
      return true;
    });
    return names;
  }

  /**
   * Makes the changes durable and ends the transaction. Resolves to the pages that were written, or to none if nothing changed. Copies of
   * these pages that are kept elsewhere must be discarded. If it rejects with a BoltUsageError, or because a page could not be read,
   * nothing has changed. If writing failed, nobody knows what is on the disk, and the database accepts no more transactions.
   */
  async commit(): Promise<readonly Span[]> {
    invariant(this.#state === 'open', 'a transaction is committed once');
    this.#state = 'committing';
    try {
      if (!(await this.#root.prepare())) return [];
      return await this.#committer.commit(this.#discarded, (writer) => this.#root.write(writer), this.#root.sequence);
    } finally {
      this.#end();
    }
  }

  /** Forgets the changes and ends the transaction. */
  rollback(): void {
    invariant(this.#state !== 'committing', 'a commit is not called back');
    if (this.#state === 'open') this.#end();
  }

  #end(): void {
    this.#state = 'over';
    this.#committer.release();
  }
}
