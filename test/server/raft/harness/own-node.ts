/** Our Raft as a node of a cluster under test. Its saves take their time, and a crash loses those that have not reached the disk. */
import {
  type ConfChange,
  type ConfState,
  type Entry,
  emptyConfState,
  emptyHardState,
  entryType,
  type Message,
  type SnapshotMetadata,
} from '../../../../src/etcd/proto/raftpb.ts';
import { confChange } from '../../../../src/etcd/proto/raftpb-tables.ts';
import type { RaftEvent } from '../../../../src/server/raft/events.ts';
import type { Save } from '../../../../src/server/raft/outbox.ts';
import { Raft } from '../../../../src/server/raft/raft.ts';
import type { Stored } from '../../../../src/server/raft/state.ts';
import type { ClusterNode, NodeSettings, Work } from './cluster-node.ts';

export class OwnNode implements ClusterNode {
  raft: Raft;
  /** While this is true, no save ends. */
  isDiskStalled = false;
  /** While this is true, nothing is applied. */
  isApplyStalled = false;
  /** The types of what the node has reported. */
  readonly events = new Set<RaftEvent['type']>();
  readonly #settings: NodeSettings;
  #disk: Stored;
  /** What is on its way to the disk. Raft does not wait for a commit index alone. */
  #writes: { readonly save: Save; readonly isAwaited: boolean }[] = [];

  constructor(settings: NodeSettings, founding: ConfState | null) {
    const index = founding === null ? 0 : 1;
    const hardState = { ...emptyHardState, term: index, commit: index };
    const confState = founding ?? emptyConfState;
    this.#settings = settings;
    this.#disk = { hardState, start: { index, term: index }, entries: [], applied: index, confState };
    this.raft = this.#start();
  }

  #start(): Raft {
    return new Raft({ ...this.#settings, report: ({ type }) => void this.events.add(type) }, this.#disk);
  }

  receive(message: Message): void {
    this.raft.receive(message);
  }

  tick(): void {
    const hardState = this.raft.takeCommit();
    if (hardState !== null) this.#writes.push({ save: { hardState, entries: [], snapshot: null }, isAwaited: false });
    this.raft.tick();
  }

  propose(data: Uint8Array): void {
    this.raft.propose([data]);
  }

  proposeConfChange(change: ConfChange): void {
    this.raft.proposeConfChange(change);
  }

  readIndex(context: Uint8Array): void {
    this.raft.readIndex(context);
  }

  transferLeader(to: bigint): void {
    this.raft.transferLeader(to);
  }

  forgetLeader(): void {
    this.raft.forgetLeader();
  }

  reportUnreachable(id: bigint): void {
    this.raft.reportUnreachable(id);
  }

  reportSnapshot(id: bigint, hasArrived: boolean): void {
    this.raft.reportSnapshot(id, hasArrived);
  }

  compact(kept: number): void {
    const { log, configuration } = this.raft;
    if (log.applied <= log.start.index) return;
    this.#disk = { ...this.#disk, applied: log.applied, confState: configuration.confState };
    log.compact(log.applied - kept);
  }

  crash(): void {
    const written = this.isDiskStalled ? 0 : this.#settings.random.below(this.#writes.length + 1);
    for (const { save } of this.#writes.slice(0, written)) this.#write(save);
    this.#writes = [];
    this.raft = this.#start();
  }

  work(isThorough: boolean): Work {
    const { raft } = this;
    const some = (all: number): number => (isThorough ? all : Math.min(all, this.#settings.random.below(2 * all + 2)));
    const installed: SnapshotMetadata[] = [];
    for (const { save, isAwaited } of this.#writes.splice(0, this.isDiskStalled ? 0 : some(this.#writes.length))) {
      this.#write(save);
      if (isAwaited) raft.saved();
      if (save.snapshot !== null) installed.push(save.snapshot.metadata);
    }
    const { messages, save, reads } = raft.flush();
    if (save !== null) this.#writes.push({ save, isAwaited: true });
    const due = this.isApplyStalled ? [] : raft.toApply();
    const applied = due.slice(0, some(due.length));
    for (const entry of applied) this.#apply(entry);
    const { role, term, log } = raft;
    return { messages, installed, applied, reads, leads: role === 'leader', term, committed: log.committed };
  }

  #apply({ type, index, data }: Entry): void {
    if (type === entryType.confChange && data !== null) this.raft.applyConfChange(confChange.decode(data));
    this.raft.applied(index);
  }

  #write({ hardState, entries, snapshot }: Save): void {
    let disk = { ...this.#disk, hardState: hardState ?? this.#disk.hardState };
    if (snapshot !== null) {
      const { index, term, confState } = snapshot.metadata;
      disk = { ...disk, start: { index, term }, entries: [], applied: index, confState };
    }
    const [first] = entries;
    if (first !== undefined) disk.entries = [...disk.entries.filter(({ index }) => index < first.index), ...entries];
    this.#disk = disk;
  }
}
