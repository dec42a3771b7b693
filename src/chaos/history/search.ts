/**
 * Searches for a linearization of the operations on one key: Wing and Gong 1993, with Lowe's cache of visited states.
 * Hot path: see etcd/tables.ts.
 *
 * Two rules prune the search. They reject no valid history, because every linearization can be put in this form:
 * - A read comes as soon as the key has the value that it returned.
 * - An indeterminate write comes right before an operation that needs it, or not at all. Among equal writes, the
 *   earliest invocation is chosen.
 */
import type { Visited } from './visited.ts';

/** The observation and the effect of one operation on a key. */
export interface OperationOnKey {
  /** Its place in the history. */
  readonly operation: number;
  /** Positions among all calls and returns of the history. An indeterminate operation returns at `never`. */
  readonly callAt: number;
  readonly returnAt: number;
  /** The value that it found (0: none), or `anything`. */
  readonly expects: number;
  /** Whether it found something other than `expects`. */
  readonly isOther: boolean;
  /** The value that it wrote (0: it deleted the key), or `anything` if it left the key alone. */
  readonly writes: number;
}

export const anything = -1;
export const never = 2 ** 30;

export type SearchResult =
  | { readonly type: 'found'; readonly steps: number }
  /** No order works, not even for the operations that had begun when `blocked` returned. */
  | { readonly type: 'impossible'; readonly blocked: OperationOnKey; readonly steps: number }
  /** The search took `stepsMax` steps, or has no room to remember more. */
  | { readonly type: 'exhausted'; readonly steps: number };

/** The state of a key that may have any value. */
export const anyState = -1;
const nothingOwed = -2;

/** `start` is the key's initial value (0: none), or `anyState`. The operations must be sorted by call time. */
export function searchOrder(
  operations: readonly OperationOnKey[],
  start: number,
  visited: Visited,
  stepsMax: number,
): SearchResult {
  return new Search(usefulOf(operations), start, visited).run(stepsMax);
}

/** Drops indeterminate writes whose value was never observed. They do not affect whether an order exists. */
export function usefulOf(operations: readonly OperationOnKey[]): readonly OperationOnKey[] {
  const optional = new Map<number, OperationOnKey[]>();
  const needed = new Set<OperationOnKey>();
  const open: OperationOnKey[] = [];
  const need = (operation: OperationOnKey) => {
    if (needed.has(operation)) return;
    needed.add(operation);
    open.push(operation);
  };
  for (const operation of operations) {
    const same = optional.get(operation.writes);
    if (operation.returnAt !== never) need(operation);
    else if (same === undefined) optional.set(operation.writes, [operation]);
    else same.push(operation);
  }
  for (let next = open.pop(); next !== undefined; next = open.pop()) {
    // Any write could have left the other value that this operation found, so none can be left out.
    if (next.isOther) return operations;
    for (const writer of optional.get(next.expects) ?? []) need(writer);
  }
  return operations.filter((operation) => needed.has(operation));
}

/** Marks a return in the list of calls and returns. */
const isReturn = -1;

/** An operation that was taken as the next one, and the situation before that. */
interface Choice {
  readonly call: number;
  readonly state: number;
  readonly owed: number;
  /** How many operations were done. */
  readonly depth: number;
}

class Search {
  readonly #operations: readonly OperationOnKey[];
  readonly #visited: Visited;
  /**
   * The calls and returns of pending operations, as a linked list in time order. Entry 0 is the head. A call links to
   * the entry of its return, which is 0 for an indeterminate operation.
   */
  readonly #next: Int32Array;
  readonly #previous: Int32Array;
  readonly #operationAt: Int32Array;
  readonly #returnOf: Int32Array;
  /** For an indeterminate operation: an equal one that was invoked earlier, or -1. */
  readonly #equalBefore: Int32Array;
  readonly #done: Uint8Array;
  /** How many operations that have happened are not done yet. */
  #left = 0;
  /** The calls of the operations that are done, in the order that is being tried. */
  readonly #taken: Int32Array;
  #depth = 0;
  readonly #choices: Choice[] = [];
  #hashA = 0;
  #hashB = 0;
  #state: number;
  #owed = nothingOwed;

  constructor(operations: readonly OperationOnKey[], start: number, visited: Visited) {
    this.#operations = operations;
    this.#visited = visited;
    this.#state = start;
    this.#done = new Uint8Array(operations.length);
    this.#taken = new Int32Array(operations.length);
    this.#equalBefore = new Int32Array(operations.length).fill(-1);
    const entries = sortedEntries(operations);
    this.#next = new Int32Array(entries.length + 1);
    this.#previous = new Int32Array(entries.length + 1);
    this.#operationAt = new Int32Array(entries.length + 1);
    this.#returnOf = new Int32Array(entries.length + 1);
    const calls = new Int32Array(operations.length);
    for (const [at, number] of entries.entries()) {
      const entry = at + 1;
      const operation = number >>> 1;
      this.#next[entry - 1] = entry;
      this.#previous[entry] = entry - 1;
      this.#operationAt[entry] = operation;
      if ((number & 1) === 0) calls[operation] = entry;
      else {
        this.#returnOf[calls[operation] as number] = entry;
        this.#returnOf[entry] = isReturn;
        this.#left++;
      }
    }
    this.#linkEquals();
  }

  run(stepsMax: number): SearchResult {
    this.#takeReads();
    /** The last return that the search has come to. */
    let blockedAt = 0;
    let entry = this.#next[0] as number;
    for (let steps = 0; steps < stepsMax && !this.#visited.isFull; steps++) {
      if (this.#left === 0) return { type: 'found', steps };
      if (this.#returnOf[entry] !== isReturn) {
        const next = this.#next[entry] as number;
        entry = this.#tryCall(entry) ? (this.#next[0] as number) : next;
        continue;
      }
      // Nothing else can come before this return.
      blockedAt = Math.max(blockedAt, entry);
      const last = this.#choices.pop();
      if (last === undefined) {
        const blocked = this.#operations[this.#operationAt[blockedAt] as number] as OperationOnKey;
        return { type: 'impossible', blocked, steps };
      }
      this.#undo(last);
      entry = this.#next[last.call] as number;
    }
    return { type: 'exhausted', steps: stepsMax };
  }

  /** Takes an operation as the next one, if that is allowed and leads to a situation that has not been tried. */
  #tryCall(call: number): boolean {
    const place = this.#operationAt[call] as number;
    const operation = this.#operations[place] as OperationOnKey;
    const isOptional = this.#returnOf[call] === 0;
    if (!holds(operation, this.#state)) return false;
    // The write before this one may not have happened. If this operation does not need it, the write has no place here.
    if (this.#owed !== nothingOwed && holds(operation, this.#owed)) return false;
    if (isOptional && (operation.writes === this.#state || !this.#isFirstOfEquals(place))) return false;

    const choice = { call, state: this.#state, owed: this.#owed, depth: this.#depth };
    this.#owed = isOptional ? this.#state : nothingOwed;
    this.#state = stateAfter(operation, this.#state);
    this.#take(call);
    this.#takeReads();
    const situation = {
      done: this.#done,
      hashA: this.#hashA,
      hashB: this.#hashB,
      state: this.#state,
      owed: this.#owed,
    };
    const isNew = this.#visited.add(situation);
    if (isNew) this.#choices.push(choice);
    else this.#undo(choice);
    return isNew;
  }

  /** Takes all reads that find the key as it is. */
  #takeReads(): void {
    if (this.#state === anyState) return;
    for (let entry = this.#next[0] as number; this.#returnOf[entry] !== isReturn && entry !== 0;) {
      const next = this.#next[entry] as number;
      const operation = this.#operations[this.#operationAt[entry] as number] as OperationOnKey;
      if (operation.writes === anything && holds(operation, this.#state)) {
        this.#take(entry);
        this.#owed = nothingOwed;
        // The next return may be a later one now, so that more operations can follow.
        entry = this.#returnOf[next] === isReturn ? (this.#next[0] as number) : next;
      } else entry = next;
    }
  }

  #take(call: number): void {
    this.#taken[this.#depth++] = call;
    this.#mark(this.#operationAt[call] as number);
    this.#unlink(call);
    const returned = this.#returnOf[call] as number;
    if (returned === 0) return;
    this.#unlink(returned);
    this.#left--;
  }

  /** Goes back to the situation before a choice. */
  #undo({ state, owed, depth }: Choice): void {
    while (this.#depth > depth) {
      const call = this.#taken[--this.#depth] as number;
      const returned = this.#returnOf[call] as number;
      if (returned !== 0) {
        this.#link(returned);
        this.#left++;
      }
      this.#link(call);
      this.#mark(this.#operationAt[call] as number);
    }
    this.#state = state;
    this.#owed = owed;
  }

  #isFirstOfEquals(place: number): boolean {
    const before = this.#equalBefore[place] as number;
    return before < 0 || this.#done[before] === 1;
  }

  /** Marks an operation as done, or as not done any more. */
  #mark(place: number): void {
    this.#done[place] = 1 - (this.#done[place] as number);
    this.#hashA ^= mixed(place, 0x85ebca6b);
    this.#hashB ^= mixed(place, 0xc2b2ae35);
  }

  #unlink(entry: number): void {
    const next = this.#next[entry] as number;
    const previous = this.#previous[entry] as number;
    this.#next[previous] = next;
    this.#previous[next] = previous;
  }

  #link(entry: number): void {
    this.#next[this.#previous[entry] as number] = entry;
    this.#previous[this.#next[entry] as number] = entry;
  }

  #linkEquals(): void {
    const last = new Map<string, number>();
    for (const [place, { returnAt, expects, isOther, writes }] of this.#operations.entries()) {
      if (returnAt !== never) continue;
      const kind = `${expects} ${isOther} ${writes}`;
      this.#equalBefore[place] = last.get(kind) ?? -1;
      last.set(kind, place);
    }
  }
}

/** Returns the calls and returns in the order of time: 2 × the operation's place, and 1 more for a return. */
function sortedEntries(operations: readonly OperationOnKey[]): number[] {
  const entries = operations.flatMap(({ callAt, returnAt }, place) => [
    { at: callAt, number: 2 * place },
    ...(returnAt === never ? [] : [{ at: returnAt, number: 2 * place + 1 }]),
  ]);
  return entries.sort((a, b) => a.at - b.at).map(({ number }) => number);
}

function holds({ expects, isOther }: OperationOnKey, state: number): boolean {
  return expects === anything || state === anyState || (state === expects) !== isOther;
}

function stateAfter({ expects, isOther, writes }: OperationOnKey, state: number): number {
  if (writes !== anything) return writes;
  return state === anyState && expects !== anything && !isOther ? expects : state;
}

/** Returns 32 bits that look random, for each place and salt (the finalizer of MurmurHash3). */
function mixed(place: number, salt: number): number {
  let bits = Math.imul(place + 1, salt);
  bits = Math.imul(bits ^ (bits >>> 16), 0x85ebca6b);
  bits = Math.imul(bits ^ (bits >>> 13), 0xc2b2ae35);
  return bits ^ (bits >>> 16);
}
