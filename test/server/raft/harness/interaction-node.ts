/** One node of an interaction test: its storage, its queues of local work, and an application that concatenates data. */
import {
  type ConfState,
  type Entry,
  entryType,
  type HardState,
  type Message,
  messageType,
  type Snapshot,
} from '../../../../src/etcd/proto/raftpb.ts';
import { confChange, confChangeV2 } from '../../../../src/etcd/proto/raftpb-tables.ts';
import type { RaftConfig } from '../../../../src/server/raft/config.ts';
import { MemoryStorage, type StorageError } from '../../../../src/server/raft/log/storage.ts';
import { type AnyConfChange, RawNode } from '../../../../src/server/raft/raw-node.ts';

/** The texts that the reference prints for storage errors. */
export const storageErrorTexts: Readonly<Record<StorageError, string>> = {
  compacted: 'requested index is unavailable due to compaction',
  unavailable: 'requested entry at index is unavailable',
  snapshotOutOfDate: 'requested index is older than the existing snapshot',
  snapshotTemporarilyUnavailable: 'snapshot is temporarily unavailable',
};

export type NodeSettings = Omit<RaftConfig, 'id' | 'storage'>;

/** A MemoryStorage whose snapshot always contains everything that was applied. */
class AppliedStorage extends MemoryStorage {
  /** The application's state after each applied entry. */
  readonly history: Snapshot[];

  constructor(initial: Snapshot) {
    super();
    this.history = [initial];
  }

  get latest(): Snapshot {
    const latest = this.history.at(-1);
    if (latest === undefined) throw new Error('the history has a beginning');
    return latest;
  }

  override snapshot(): { ok: true; value: Snapshot } {
    return { ok: true, value: this.latest };
  }
}

export class InteractionNode {
  readonly id: bigint;
  readonly settings: NodeSettings;
  readonly storage: AppliedStorage;
  readonly raw: RawNode;
  readonly appendWork: Message[] = [];
  readonly applyWork: Message[] = [];

  /** Starts a node from a snapshot, or from nothing if the snapshot is empty. */
  constructor(id: bigint, settings: NodeSettings, initial: Snapshot) {
    this.id = id;
    this.settings = settings;
    this.storage = new AppliedStorage(initial);
    if (initial.metadata.index > 0) this.store(null, [], initial);
    this.raw = new RawNode({ ...settings, id, storage: this.storage });
  }

  /** Writes to the storage what a Ready or a storage message requests. */
  store(hardState: HardState | null, entries: readonly Entry[], snapshot: Snapshot | null): void {
    if (hardState !== null) this.storage.setHardState(hardState);
    if (snapshot === null) {
      this.storage.append(entries);
      return;
    }
    if (entries.length > 0) throw new Error("can't apply snapshot and entries at the same time");
    const applied = this.storage.applySnapshot(snapshot);
    if (!applied.ok) throw new Error(storageErrorTexts[applied.error]);
  }

  /** Applies committed entries. Appends their data, and the contexts of membership changes, to the application's state. */
  apply(entries: readonly Entry[]): void {
    for (const entry of entries) {
      const { data, confState } = this.#applyEntry(entry);
      const { latest } = this.storage;
      const metadata = { confState: confState ?? latest.metadata.confState, index: entry.index, term: entry.term };
      this.storage.history.push({ data: concatenated(latest.data, data), metadata });
    }
  }

  /** Puts a message for this node's storage into the right queue. */
  queueLocal(message: Message): void {
    (message.type === messageType.storageAppend ? this.appendWork : this.applyWork).push(message);
  }

  #applyEntry({ type, data }: Entry): { data: Uint8Array | null; confState: ConfState | null } {
    if (type === entryType.normal) return { data, confState: null };
    const bytes = data ?? new Uint8Array(0);
    const applied: AnyConfChange =
      type === entryType.confChange
        ? { version: 1, change: confChange.decode(bytes) }
        : { version: 2, change: confChangeV2.decode(bytes) };
    return { data: applied.change.context, confState: this.raw.applyConfChange(applied) };
  }
}

function concatenated(a: Uint8Array | null, b: Uint8Array | null): Uint8Array {
  return Buffer.concat([a ?? new Uint8Array(0), b ?? new Uint8Array(0)]);
}
