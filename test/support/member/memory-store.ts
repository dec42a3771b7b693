/** A store over a database in memory, for tests of the layers above the disk. */
import { KvStore, type StoreOptions } from '../../../src/server/mvcc/store.ts';
import { MemoryBackend } from './memory-backend.ts';

export interface MemoryStore {
  readonly store: KvStore;
  readonly backend: MemoryBackend;
}

/** Makes a store that is informed of the commits that the test makes. */
export function memoryStore(options: Partial<StoreOptions> = {}): MemoryStore {
  const backend = new MemoryBackend();
  const store = new KvStore(backend, options);
  backend.onCommitted = () => store.committed();
  return { store, backend };
}

/** Carries out all queued compactions, and commits them. */
export function finishCompactions({ store, backend }: MemoryStore): void {
  while (store.compactionStep() !== 'done') if (store.log.uncommittedDrops > 10_000) commit({ store, backend });
  commit({ store, backend });
}

export function commit({ backend }: MemoryStore): void {
  backend.mark(backend.committedIndex + 1, 1);
  backend.commitNow();
}
