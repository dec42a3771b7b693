/** A Backend over a database that must not change. Whatever would change it throws. */
import type { Writer } from '../../../etcd/proto/codec.ts';
import { BoltUsageError } from '../bolt/errors.ts';
import type { PageWindow } from '../bolt/page-window.ts';
import type { Backend, BackendCursor, BackendReader, BucketName, OpenSnapshot } from './backend.ts';

export class ReadOnlyBackend implements Backend {
  readonly isFull = false;
  readonly pendingCommit = null;
  readonly batch = 1;
  readonly committedBatch = 0;
  readonly committedIndex = 0;
  onCommitted = () => undefined;
  onFailed = () => undefined;
  readonly #reader: BackendReader;

  constructor(reader: BackendReader) {
    this.#reader = reader;
  }

  get(bucket: BucketName, key: Uint8Array, window?: PageWindow): Uint8Array | null {
    return this.#reader.get(bucket, key, window);
  }

  seek(bucket: BucketName, from: Uint8Array, window?: PageWindow): BackendCursor {
    return this.#reader.seek(bucket, from, window);
  }

  put(): Writer {
    return refuse();
  }

  delete(): void {
    refuse();
  }

  mark(): void {
    refuse();
  }

  async commit(): Promise<void> {
    refuse();
  }

  size(): number {
    return refuse();
  }

  inUse(): number {
    return refuse();
  }

  async snapshot(): Promise<OpenSnapshot> {
    return refuse();
  }

  async hash(): Promise<number> {
    return refuse();
  }

  async defragment(): Promise<void> {
    refuse();
  }

  async leaveFile(): Promise<void> {
    refuse();
  }

  async close(): Promise<void> {}
}

function refuse(): never {
  throw new BoltUsageError('the database is read-only');
}
