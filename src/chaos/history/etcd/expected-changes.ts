/** Lists the events that each watch must send to its client. */

import { countBelow, sortedPlaces } from '../sort-numbers.ts';
import type { Changes } from './changes.ts';
import type { History } from './history.ts';
import type { KeySpan } from './key-range.ts';
import type { Watch } from './watch-tables.ts';

/** The changes of each key, for watches of a single one. */
export class ChangesByKey {
  readonly #changes: Changes;
  #sorted: Uint32Array | null = null;
  #keys = new Float64Array(0);

  constructor(changes: Changes) {
    this.#changes = changes;
  }

  of(key: number): Uint32Array {
    if (this.#sorted === null) {
      const keys = Float64Array.from({ length: this.#changes.count }, (_, change) => this.#changes.keyOf(change));
      this.#sorted = sortedPlaces(keys);
      this.#keys = keys.sort();
    }
    return this.#sorted.subarray(countBelow(this.#keys, key), countBelow(this.#keys, key + 1));
  }
}

/** The events that a watch must send to its client, one after the other. */
export class ExpectedChanges {
  readonly #changes: Changes;
  readonly #watch: Watch;
  readonly #span: KeySpan;
  readonly #placeOf: (key: number) => number;
  /** The changes of the only key of the watch. Null if all changes may concern it. */
  readonly #ofKey: Uint32Array | null;
  #next = 0;
  #startRevision = 0;

  constructor(history: History, changes: Changes, watch: Watch, byKey: ChangesByKey) {
    const { keyOrder } = history;
    this.#changes = changes;
    this.#watch = watch;
    this.#span = keyOrder.spanOf(watch.range);
    this.#placeOf = (key) => keyOrder.placeOf(key);
    const isOneKey = this.#span.end - this.#span.first === 1;
    this.#ofKey = isOneKey ? byKey.of(keyOrder.keyAt(this.#span.first)) : null;
  }

  /** Whether the client wants an event when a key gets this value (0: was deleted). */
  isWanted(key: number, value: number): boolean {
    const place = this.#placeOf(key);
    return (
      place >= this.#span.first && place < this.#span.end && !(value === 0 ? this.#watch.noDelete : this.#watch.noPut)
    );
  }

  /** Leaves out everything before a revision. */
  startFrom(revision: number): void {
    const first = this.#changes.firstFrom(revision);
    this.#startRevision = revision;
    this.#next = this.#ofKey === null ? first : countBelow(this.#ofKey, first);
  }

  /** Returns the next change, or null if there is none. */
  peek(): number | null {
    const count = this.#ofKey?.length ?? this.#changes.count;
    for (; this.#next < count; this.#next++) {
      const change = this.#ofKey === null ? this.#next : (this.#ofKey[this.#next] as number);
      const mayBeEarlier =
        !this.#changes.isExact(change) && this.#changes.seenRevisionOf(change) + 1 < this.#startRevision;
      if (!mayBeEarlier && this.isWanted(this.#changes.keyOf(change), this.#changes.valueOf(change))) return change;
    }
    return null;
  }

  skip(): void {
    this.#next++;
  }
}
