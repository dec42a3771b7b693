/**
 * What clients saw, as tables of numbers: operations with their steps, and messages of watches with their events.
 *
 * Hot path: a history can have millions of rows. Each takes some tens of bytes here, where an object would take hundreds.
 */

const rowsMin = 1024;

/** What a step did or found. Each has a subject, which is a key unless stated otherwise, a value and an amount. */
export const stepType = {
  /** `value` was written. `amount` is the number of the lease, or 0. */
  put: 0,
  /** `amount` keys were deleted: 0 or 1. */
  delete: 1,
  /** `subject` is a range, of which `amount` keys were deleted. */
  deleteRange: 2,
  /** The key had `value`, 0 for none. `amount` is its mod revision, or 0 if that is not known. */
  read: 3,
  /** `subject` is a range that had `amount` keys. They follow as reads. */
  readRange: 4,
  /** Conditions of a transaction. */
  valueIs: 5,
  modRevisionIs: 6,
  createRevisionIs: 7,
  /** A condition that the history does not describe. */
  someCondition: 8,
  /** What follows would have happened if a condition had been false. Only in transactions whose outcome is unknown. */
  otherwise: 9,
  /** `subject` is a lease, `amount` its time to live in seconds according to the answer. */
  grant: 10,
  keepAlive: 11,
  revoke: 12,
  /** `subject` is the name of a lock, `value` the lease or 0, `amount` the create revision of the key that holds the lock. */
  lock: 13,
  unlock: 14,
} as const;

export function isCondition(type: number): boolean {
  return type >= stepType.valueIs && type <= stepType.someCondition;
}

export class Steps {
  count = 0;
  #types = new Uint8Array(rowsMin);
  #subjects = new Uint32Array(rowsMin);
  #values = new Uint32Array(rowsMin);
  #amounts = new Float64Array(rowsMin);

  add(type: number, subject: number, value: number, amount: number): void {
    if (this.count === this.#types.length) {
      this.#types = doubled(this.#types);
      this.#subjects = doubled(this.#subjects);
      this.#values = doubled(this.#values);
      this.#amounts = doubled(this.#amounts);
    }
    this.#types[this.count] = type;
    this.#subjects[this.count] = subject;
    this.#values[this.count] = value;
    this.#amounts[this.count] = amount;
    this.count++;
  }

  typeOf(step: number): number {
    return this.#types[step] as number;
  }

  subjectOf(step: number): number {
    return this.#subjects[step] as number;
  }

  valueOf(step: number): number {
    return this.#values[step] as number;
  }

  amountOf(step: number): number {
    return this.#amounts[step] as number;
  }
}

/** What else is known of an operation, as bits. */
export const operationFlag = {
  /** Nobody knows whether it happened. If it did, that may have been at any time after the call. */
  unknown: 1,
  /** It may have been answered from an older state, because the client allowed that. */
  mayBeOld: 2,
  /** It has created the revision that it was answered with. */
  write: 4,
  /** It is a transaction. */
  transaction: 8,
  /** At least one condition of the transaction was false. */
  conditionFalse: 16,
  /** It asked to change keys, whether or not it did. */
  writeRequest: 32,
} as const;

export interface OperationRow {
  readonly line: number;
  readonly client: number;
  readonly callMs: number;
  /** NaN if there was no answer. */
  readonly returnMs: number;
  /** The revision in the header of the answer. 0 if it is not known. */
  readonly revision: number;
  readonly flags: number;
}

/** Operations in the order of their lines. Those that failed for certain are not among them, because they changed and told nothing. */
export class Operations {
  count = 0;
  #lines = new Uint32Array(rowsMin);
  #clients = new Uint32Array(rowsMin);
  #calls = new Float64Array(rowsMin);
  #returns = new Float64Array(rowsMin);
  #revisions = new Float64Array(rowsMin);
  #flags = new Uint8Array(rowsMin);
  #firstSteps = new Uint32Array(rowsMin);
  readonly #steps: Steps;

  constructor(steps: Steps) {
    this.#steps = steps;
  }

  /** Adds an operation. Its steps must have been added, the first of them as `firstStep`. */
  add(row: OperationRow, firstStep: number): void {
    if (this.count === this.#lines.length) {
      this.#lines = doubled(this.#lines);
      this.#clients = doubled(this.#clients);
      this.#calls = doubled(this.#calls);
      this.#returns = doubled(this.#returns);
      this.#revisions = doubled(this.#revisions);
      this.#flags = doubled(this.#flags);
      this.#firstSteps = doubled(this.#firstSteps);
    }
    this.#lines[this.count] = row.line;
    this.#clients[this.count] = row.client;
    this.#calls[this.count] = row.callMs;
    this.#returns[this.count] = row.returnMs;
    this.#revisions[this.count] = row.revision;
    this.#flags[this.count] = row.flags;
    this.#firstSteps[this.count] = firstStep;
    this.count++;
  }

  /** Corrects the time when a client asked for an operation, if it asked earlier than known so far. */
  askedAt(operation: number, callMs: number): void {
    this.#calls[operation] = Math.min(this.callOf(operation), callMs);
  }

  lineOf(operation: number): number {
    return this.#lines[operation] as number;
  }

  clientOf(operation: number): number {
    return this.#clients[operation] as number;
  }

  callOf(operation: number): number {
    return this.#calls[operation] as number;
  }

  /** Returns when the client was answered, or gave up. NaN if neither is known. */
  endOf(operation: number): number {
    return this.#returns[operation] as number;
  }

  /** Returns the time by which the operation has happened for certain. Infinity if there is none. */
  returnOf(operation: number): number {
    return this.has(operation, operationFlag.unknown) ? Number.POSITIVE_INFINITY : (this.#returns[operation] as number);
  }

  revisionOf(operation: number): number {
    return this.#revisions[operation] as number;
  }

  has(operation: number, flag: number): boolean {
    return ((this.#flags[operation] as number) & flag) !== 0;
  }

  firstStepOf(operation: number): number {
    return this.#firstSteps[operation] as number;
  }

  /** Returns the first step after those of the operation. */
  endStepOf(operation: number): number {
    return operation + 1 < this.count ? (this.#firstSteps[operation + 1] as number) : this.#steps.count;
  }
}

/** Returns an array of twice the length that begins with the same numbers. */
export function doubled<T extends Uint8Array | Int32Array | Uint32Array | Float64Array>(numbers: T): T {
  const larger = new (numbers.constructor as new (length: number) => T)(numbers.length * 2);
  larger.set(numbers);
  return larger;
}
