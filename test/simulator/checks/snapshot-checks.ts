/**
 * Checks that a member which has installed its leader's database does not get another one soon after. The leader must keep the entries that
 * follow a database until the member had time to ask for them. Otherwise a member could never catch up with busy clients.
 */
import { type Message, messageType } from '../../../src/etcd/proto/raftpb.ts';
import { Violation } from '../violation.ts';

export interface SnapshotCheckPorts {
  nowMs(): number;
  /** Returns the last entry that a member has applied. */
  appliedIndex(id: bigint): number;
  /** Returns since when both members have been running and no message between them can have been lost, or null. */
  reliableSince(one: bigint, other: bigint): number | null;
}

/** How long a leader must keep the entries. */
const keptMs = 30_000;

interface Sent {
  readonly term: number;
  readonly index: number;
  readonly atMs: number;
}

export class SnapshotChecks {
  readonly #ports: SnapshotCheckPorts;
  /** The last database that each member sent to each other one. */
  readonly #sent = new Map<string, Sent>();
  /** The last entry in the database that each member installed last, and when it did. */
  readonly #installed = new Map<bigint, { readonly index: number; readonly atMs: number }>();

  constructor(ports: SnapshotCheckPorts) {
    this.#ports = ports;
  }

  /** Must be called when a member has saved a snapshot in its WAL. One that is ahead of its state comes from its leader. */
  saved(id: bigint, index: number): void {
    if (index > this.#ports.appliedIndex(id)) this.#installed.set(id, { index, atMs: this.#ports.nowMs() });
  }

  /** Returns when a member last installed a database from a leader, or 0. */
  installedMs(id: bigint): number {
    return this.#installed.get(id)?.atMs ?? 0;
  }

  sending({ type, from, to, term, snapshot }: Message): void {
    if (type !== messageType.snap || snapshot === null) return;
    const { nowMs, appliedIndex, reliableSince } = this.#ports;
    const link = `${from} ${to}`;
    const last = this.#sent.get(link);
    const atMs = nowMs();
    this.#sent.set(link, { term, index: snapshot.metadata.index, atMs });
    if (last?.term !== term || atMs - last.atMs > keptMs || appliedIndex(to) < last.index) return;
    // The entries can arrive while their database is on its way. It is then ignored, and the leader may learn that too late.
    if (this.#installed.get(to)?.index !== last.index) return;
    if ((reliableSince(from, to) ?? atMs) <= last.atMs)
      throw new Violation(
        'snapshots',
        `a member gets entry ${snapshot.metadata.index} with another database, after it has installed ${last.index}`,
      );
  }
}
