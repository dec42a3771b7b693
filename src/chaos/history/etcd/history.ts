/** A history: everything that clients of a cluster did and saw. Parsed from lines by parse.ts, judged by the checkers beside this file. */

import { Texts } from '../texts.ts';
import { KeyOrder, type KeyRange } from './key-range.ts';
import { Operations, Steps } from './tables.ts';
import { Events, Messages, type Watch } from './watch-tables.ts';

/** What the first line says about the cluster. */
export interface Setting {
  /** Whether no key existed in the beginning, or the history does not say. */
  readonly start: 'empty' | 'unknown';
  /** The members' election time-out. Without it, it is unknown when a lease should have ended. */
  readonly electionTimeoutMs: number | null;
}

/** The hash of a member's keys at a revision, as etcd's HashKV reports it. */
export interface MemberHash {
  readonly line: number;
  readonly member: string;
  readonly atMs: number;
  readonly hash: number;
  readonly revision: number;
  readonly compactRevision: number;
}

export class History {
  readonly steps = new Steps();
  readonly operations = new Operations(this.steps);
  readonly events = new Events();
  readonly messages = new Messages(this.events);
  readonly watches: Watch[] = [];
  /** The names of the watches. The first watch has number 1. */
  readonly watchNames = new Texts();
  readonly hashes: MemberHash[] = [];
  /** When members became leaders. */
  readonly leaderMs: number[] = [];
  readonly clients = new Texts();
  readonly keys = new Texts();
  readonly values = new Texts();
  readonly leases = new Texts();
  readonly locks = new Texts();
  /** The ranges that operations name by their places here. */
  readonly ranges: KeyRange[] = [];
  readonly #rangeNumbers = new Map<string, number>();
  /** For each key that holds a lock: when a client first asked for it, and the operations that created it, by their revisions. */
  readonly lockKeys = new Map<number, { callMs: number; readonly creations: Map<number, number> }>();
  setting: Setting = { start: 'empty', electionTimeoutMs: null };
  /** Whether the first line has no `start`, so that the default may be wrong. */
  isStartAssumed = false;
  /** The highest revision that is known to be compacted. What was there before an event up to then may be gone. */
  compactRevision = 0;
  /** How many operations of each outcome there were. */
  readonly outcomes = { ok: 0, failed: 0, unknown: 0 };
  /** When the first and the last write were asked for, including those that failed. */
  firstWriteMs = Number.POSITIVE_INFINITY;
  lastWriteMs = Number.NEGATIVE_INFINITY;
  /** When clients were told that a write had failed. */
  readonly refusalMs: number[] = [];
  /** When a client first asked for a lease without getting an answer. It may have chosen the id of one that had ended. */
  unknownGrantMs = Number.POSITIVE_INFINITY;
  /**
   * What clients saw before the cluster was restored from a snapshot, oldest first. A restore takes back acknowledged writes and revisions,
   * so etcd's promises hold only within each of these parts.
   */
  earlier: readonly History[] = [];
  /** When the restore that this part begins with was done. Null for the first part. */
  restoredMs: number | null = null;
  #keyOrder: KeyOrder | null = null;

  /** The earlier parts, and this one. */
  get parts(): readonly History[] {
    return [...this.earlier, this];
  }

  /** How many operations of each outcome there were in all parts. */
  get allOutcomes(): History['outcomes'] {
    const count = (outcome: keyof History['outcomes']) =>
      this.parts.reduce((sum, part) => sum + part.outcomes[outcome], 0);
    return { ok: count('ok'), failed: count('failed'), unknown: count('unknown') };
  }

  /** Returns the place of a range in `ranges`. */
  numberOfRange(range: KeyRange): number {
    const name = JSON.stringify(range);
    const known = this.#rangeNumbers.get(name);
    if (known !== undefined) return known;
    this.#rangeNumbers.set(name, this.ranges.length);
    return this.ranges.push(range) - 1;
  }

  /** All keys in their order. Must not be asked for before the history is complete. */
  get keyOrder(): KeyOrder {
    this.#keyOrder ??= new KeyOrder(this.keys);
    return this.#keyOrder;
  }

  /** Returns the keys in a range, by its place in `ranges`. */
  keysIn(range: number): number[] {
    const found = this.ranges[range];
    if (found === undefined) return [];
    const { first, end } = this.keyOrder.spanOf(found);
    return Array.from({ length: end - first }, (_, at) => this.keyOrder.keyAt(first + at));
  }
}
