/** The writes of one execution of an action, and how they are counted. Pure. */
import type { Write } from '../../faults/model/write.ts';
import type { Trace } from '../call-sites.ts';
import { type TracedWrite, unreadStatementOf, withOpaqueWrites } from './opaque-writes.ts';

export interface CommittedWrite extends TracedWrite {
  readonly caller: string;
  readonly server: string;
  /** Equal for the corresponding writes of two executions. */
  readonly kind: string;
  /** The same array for all writes of one commit. */
  readonly commit: readonly Write[];
  /** It contains the id of an execution. */
  readonly hasId: boolean;
  /** It was committed after the action had ended. */
  readonly isLate: boolean;
  /** Names the request of the action's command that has caused it, if those are observed. Null if several were open. */
  readonly request?: string | null | undefined;
}

export function kindOf(server: string, { verb, target, columns = [] }: Write): string {
  return `${server} ${verb} ${target} ${columns.join()}`;
}

/** Returns the committed writes in their order. `endMs` is the end of the action in the trace. */
export function writesIn(
  trace: Trace,
  endMs = 0,
  requestAt?: (ms: number) => CommittedWrite['request'],
): readonly CommittedWrite[] {
  // A blocked pop is sent before the push that it takes, and can get its response first.
  const timeOf = ({
    atMs,
    respondedMs = atMs,
    committed = [],
  }: Pick<Trace[number], 'atMs' | 'respondedMs' | 'committed'>): number =>
    committed[0]?.store === 'redis' && committed[0].verb === 'delete' ? respondedMs : atMs;
  return withOpaqueWrites(trace)
    .toSorted((a, b) => timeOf(a) - timeOf(b))
    .flatMap((call) => {
      const { caller, server, atMs, respondedMs = atMs, committed = [] } = call;
      return committed.map((write) => ({
        ...write,
        caller,
        server,
        kind: kindOf(server, write),
        hasId: (write.actionIds ?? []).length > 0,
        commit: committed,
        request: requestAt?.(timeOf(call)),
        isLate: respondedMs > endMs,
      }));
    });
}

export function isSameTarget(a: CommittedWrite, b: CommittedWrite): boolean {
  return a.server === b.server && a.target === b.target;
}

/** Is equal for the writes of one kind by one process. Opaque ones must also come from the same statement or script. */
export function statementOf(write: CommittedWrite): string {
  return `${write.caller} ${write.kind} ${unreadStatementOf(write)?.statement}`;
}

export function isSameStatement(a: CommittedWrite, b: CommittedWrite): boolean {
  return a.kind === b.kind && statementOf(a) === statementOf(b);
}

/** Whether a repetition with the same key and value changes nothing. */
export function isOverwrite({ verb, isRelative }: Write): boolean {
  return (verb === 'update' || verb === 'put') && isRelative !== true;
}

export function contentOf({ key, value }: Write): string {
  return `${key} ${value}`;
}

/** Counts writes of one kind. The rows that an update or a delete matches depend on older data, so statements count. */
export function amountOf(writes: readonly CommittedWrite[], kind: string): number {
  const alike = writes.filter((write) => write.kind === kind);
  const isIdempotent = (write: Write): boolean =>
    isOverwrite(write) ||
    (!write.isRelative && (write.verb === 'opaque' || (write.verb === 'delete' && write.store !== 'redis')));
  const amounts = [
    ...alike.flatMap((write) => (isIdempotent(write) ? [] : ['insert', 'send'].includes(write.verb) ? write.count : 1)),
    ...[...Map.groupBy(alike.filter(isIdempotent), contentOf).values()].map(amountOfEqual),
  ];
  return amounts.reduce((sum, amount) => sum + amount, 0);
}

/** Equal overwrites count once, unless they are upserts that have each inserted a row, or may have. */
function amountOfEqual(equal: readonly Write[]): number {
  return equal.every(({ ambiguity }) => ambiguity === 'insertion') ? equal.length : Math.max(1, insertedRowsIn(equal));
}

/** Counts the upserts that the server has reported as inserts of different rows. */
export function insertedRowsIn(writes: readonly Write[]): number {
  return new Set(writes.flatMap(({ insertedRow }) => insertedRow ?? [])).size;
}

export function matchedRows(writes: readonly CommittedWrite[], kind: string): number {
  return writes.reduce((sum, write) => sum + (write.kind === kind ? write.count : 0), 0);
}

/** Removes what the execution has created and then deleted, together with its updates and that delete. */
export function remainingOf(writes: readonly CommittedWrite[]): readonly CommittedWrite[] {
  let remaining: CommittedWrite[] = [];
  for (const write of writes) {
    if (write.verb === 'delete') remaining = afterDelete(remaining, write);
    else if (!repeatsUpsert(write, remaining.at(-1))) remaining.push(write);
  }
  return remaining;
}

/** The repetition adds no row that a delete would have to cancel. */
function repeatsUpsert(write: CommittedWrite, previous: CommittedWrite | undefined): boolean {
  return (
    write.verb === 'put' &&
    isOverwrite(write) &&
    previous?.kind === write.kind &&
    contentOf(previous) === contentOf(write) &&
    amountOfEqual([previous, write]) === 1
  );
}

function afterDelete(earlier: readonly CommittedWrite[], deletion: CommittedWrite): CommittedWrite[] {
  // An SQL insert has no key, so only the numbers of rows can be compared.
  const isAffected = (write: CommittedWrite): boolean =>
    isSameTarget(write, deletion) && (write.store === 'sql' || write.key === deletion.key);
  const isCreation = (write: CommittedWrite): boolean =>
    isAffected(write) && ['insert', 'put'].includes(write.verb) && !isReplacement(write, deletion);
  let left = deletion.count;
  const kept = earlier.flatMap((write) => {
    if (!isCreation(write)) return write;
    const undone = Math.min(left, write.count);
    left -= undone;
    return undone === write.count || (write.verb === 'put' && write.store !== 'sql')
      ? []
      : { ...write, count: write.count - undone };
  });
  const isGone = left < deletion.count && !kept.some(isCreation);
  return [
    ...kept.filter((write) => !(isGone && isAffected(write) && write.verb === 'update')),
    ...(left > 0 ? [{ ...deletion, count: left }] : []),
  ];
}

/** A commit that adds a row or a member of a Redis key and deletes one is taken to delete an older one. */
function isReplacement(write: CommittedWrite, deletion: CommittedWrite): boolean {
  return write.commit === deletion.commit && (deletion.store === 'sql' || deletion.value !== undefined);
}
