/** The history of a workload: requests to any store, and its responses. Format: docs/spec/chaos-history.md. */
import type { Verdict } from '../verdict.ts';

export const workloads = ['register', 'set', 'counter', 'queue', 'lock'] as const;
export type Workload = (typeof workloads)[number];

export const operationsOf = {
  register: ['read', 'write', 'cas'],
  set: ['read', 'add', 'remove'],
  counter: ['read', 'add'],
  queue: ['enqueue', 'dequeue'],
  lock: ['acquire', 'release'],
} as const;
export type OperationType = (typeof operationsOf)[Workload][number];

export interface Request {
  readonly type: OperationType;
  readonly key: string;
  /** What is written, added, removed or enqueued, or the owner of a lock. Only the amount for a counter is a number. */
  readonly value?: string | number | undefined;
  /** The value that a `cas` replaces. Null stands for a key without a value. */
  readonly expected?: string | null | undefined;
  /** The fencing token that a `release` gives back. */
  readonly token?: string | undefined;
}

/** What an operation has returned. `answerOf` says which operation returns what. */
export type Answer = string | number | boolean | null | readonly string[];

/** `first` tests the client. After the last heal, `recovery` tries every operation, and `final` reads the result. */
export const phases = ['first', 'steps', 'recovery', 'final'] as const;
export type Phase = (typeof phases)[number];

export interface Operation extends Request {
  readonly line: number;
  /** A client runs one operation at a time. */
  readonly client: string;
  /** The node that the client uses. Empty if the history does not say. */
  readonly node: string;
  readonly phase: Phase;
  readonly callMs: number;
  /** Infinity if the outcome is unknown, because the operation may still take effect at any time. */
  readonly returnMs: number;
  readonly outcome: 'ok' | 'failed' | 'unknown';
  /** Null unless the outcome is `ok`. */
  readonly answer: Answer;
  /** Why the outcome is not `ok`. May be empty. */
  readonly error: string;
}

export const consistencies = ['linearizable', 'sequential', 'eventual'] as const;
export type Consistency = (typeof consistencies)[number];

export const anomalies = ['lost', 'repeated', 'reordered', 'expired'] as const;
export type Anomaly = (typeof anomalies)[number];

/** What the store promises. */
export interface Guarantees {
  readonly consistency: Consistency;
  readonly allow: readonly Anomaly[];
}

export interface WorkloadHistory {
  readonly workload: Workload;
  readonly guarantees: Guarantees;
  /** In the order of their calls. */
  readonly operations: readonly Operation[];
  /** False if the times only give the order of calls and returns. */
  readonly hasClock: boolean;
  /** The value of a register before its first write. Undefined if the history does not say; it then counts as null. */
  readonly initial?: string | null | undefined;
  /** Unparsable responses. With any of these, the history cannot pass. */
  readonly mistakes: readonly string[];
}

/** What a checker gets: everything about one key. */
export interface KeyHistory extends Guarantees, Pick<WorkloadHistory, 'initial'> {
  readonly key: string;
  /** In the order of their calls. */
  readonly operations: readonly Operation[];
  /** The final reads of the key, one per node. */
  readonly finals: readonly Operation[];
}

/** The violations on a key, by check name. Null if the check found none. */
export type Objections = Readonly<Record<string, Verdict | null>>;

/** Returns what does not fit the workload, and why, or null. */
export function guaranteesProblem(
  workload: Workload,
  { consistency, allow }: Guarantees,
): { readonly key: keyof Guarantees; readonly message: string } | null {
  const allowable: readonly string[] = {
    register: consistency === 'linearizable' ? [] : ['lost'],
    set: [],
    counter: [],
    queue: ['lost', 'repeated', 'reordered'],
    lock: ['expired'],
  }[workload];
  const hasLevels = workload !== 'queue' && workload !== 'lock';
  if (!hasLevels && consistency !== 'linearizable')
    return {
      key: 'consistency',
      message: `a ${workload} has no consistency levels: use allow with ${allowable.join(', ')}`,
    };
  if (workload !== 'register' && consistency === 'sequential')
    return { key: 'consistency', message: `a ${workload} is linearizable or eventual` };
  if (allow.every((anomaly) => allowable.includes(anomaly))) return null;
  const subject = workload === 'register' ? `a register that is ${consistency}` : `a ${workload}`;
  const rest = allowable.length === 0 ? 'nothing' : `only ${allowable.join(', ')}`;
  return { key: 'allow', message: `${subject} can allow ${rest}` };
}

/** Whether the store has acknowledged a change. */
export function hasChanged({ type, outcome, answer }: Pick<Operation, 'type' | 'outcome' | 'answer'>): boolean {
  return outcome === 'ok' && isWrite(type) && answer !== false;
}

/** Whether a write has taken effect, or may have. */
export function mayHaveChanged(operation: Operation): boolean {
  return hasChanged(operation) || (operation.outcome === 'unknown' && isWrite(operation.type));
}

/** Returns the operations of a type that have succeeded. */
export function answered(operations: readonly Operation[], type: OperationType): Operation[] {
  return operations.filter((operation) => operation.type === type && operation.outcome === 'ok');
}

/** Returns the operations by their values, or null if two have the same. */
export function byUniqueValue(operations: readonly Operation[]): ReadonlyMap<unknown, Operation> | null {
  const byValue = new Map<unknown, Operation>();
  for (const operation of operations) byValue.set(operation.value, operation);
  return byValue.size === operations.length ? byValue : null;
}

/** Whether an operation puts something into the store. Taking from a queue and giving back a lock do not. */
export function isWrite(type: OperationType): boolean {
  return type !== 'read' && type !== 'dequeue' && type !== 'release';
}

/** Whether an operation fetches a value, and sends none. */
export function isQuery(type: OperationType): boolean {
  return type === 'read' || type === 'dequeue';
}

export function hasResult(type: OperationType): boolean {
  return isQuery(type) || type === 'cas' || type === 'acquire';
}
