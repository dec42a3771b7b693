/** Remembers the situations that a search has been in, so that it never goes on from the same one twice (Lowe 2017). */

export interface Situation {
  /** For each operation, 1 if it is done. */
  readonly done: Uint8Array;
  /** Two independent hashes of `done`, as 32-bit integers. */
  readonly hashA: number;
  readonly hashB: number;
  /** The state of the key: the number of its value, or -1 if it may have any. */
  readonly state: number;
  /** The state before the last write if no operation has needed that write yet, else -2. */
  readonly owed: number;
}

export interface Visited {
  /** Returns false if the search has been there before. */
  add(situation: Situation): boolean;
  /** Whether there is no room for another situation. */
  readonly isFull: boolean;
}

const wordsPerRow = 4;
const rowsMin = 1 << 10;
/** The table then takes 64 MB. */
const rowsMax = 1 << 22;

/**
 * Remembers only hashes, 16 bytes for each situation. It may take two situations for the same one, with a probability of about 2^-64. The
 * search then misses a way, and may call something impossible that is not.
 */
export class HashedSituations implements Visited {
  #rows = new Int32Array(rowsMin * wordsPerRow);
  #count = 0;

  get isFull(): boolean {
    return this.#count * 2 >= rowsMax;
  }

  add({ hashA, hashB, state, owed }: Situation): boolean {
    if (this.#count * 2 * wordsPerRow >= this.#rows.length) this.#grow();
    // No row of a situation has a 0 here, so a 0 marks an empty row.
    const isNew = this.#insert(hashA, hashB, state + 3, owed);
    if (isNew) this.#count++;
    return isNew;
  }

  #insert(hashA: number, hashB: number, state: number, owed: number): boolean {
    const rows = this.#rows;
    const last = rows.length / wordsPerRow - 1;
    for (let row = (hashA ^ Math.imul(state, 0x9e3779b1)) & last; ; row = (row + 1) & last) {
      const at = row * wordsPerRow;
      if (rows[at + 2] === 0) {
        rows[at] = hashA;
        rows[at + 1] = hashB;
        rows[at + 2] = state;
        rows[at + 3] = owed;
        return true;
      }
      if (rows[at] === hashA && rows[at + 1] === hashB && rows[at + 2] === state && rows[at + 3] === owed) return false;
    }
  }

  #grow(): void {
    const old = this.#rows;
    this.#rows = new Int32Array(old.length * 4);
    for (let at = 0; at < old.length; at += wordsPerRow) {
      if (old[at + 2] !== 0)
        this.#insert(old[at] as number, old[at + 1] as number, old[at + 2] as number, old[at + 3] as number);
    }
  }
}

/** Remembers everything, and so never confuses two situations. Only for a few operations. */
export class ExactSituations implements Visited {
  readonly #situations = new Set<string>();

  get isFull(): boolean {
    return this.#situations.size >= rowsMin * 64;
  }

  add({ done, state, owed }: Situation): boolean {
    const name = `${Buffer.from(done).toString('latin1')} ${state} ${owed}`;
    if (this.#situations.has(name)) return false;
    this.#situations.add(name);
    return true;
  }
}
