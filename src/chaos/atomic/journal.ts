/** Assigns each write on a stack to an execution of an action: by the id that it contains, or else by its time. Pure. */

import { tracedCallsMax } from '../../faults/calls/ledger.ts';
import type { TracedCall } from '../../faults/model/call.ts';
import type { Trace } from '../call-sites.ts';
import { callName } from '../call-sites.ts';
import { type CommittedWrite, statementOf, writesIn } from './writes.ts';

/** What one trace has shown. At most one execution begins in a trace. */
interface Page {
  /** The latest execution that has begun. */
  executionId: number | null;
  hasExecution: boolean;
  /** When the trace has started, on the clock of the run. The other times count from there. */
  readonly startMs: number;
  endMs: number;
  writes: readonly CommittedWrite[];
  /** The requests of the action's command. */
  requests: Trace;
  calls: Trace;
  isTruncated: boolean;
}

export interface ExecutionRecord {
  readonly writes: readonly CommittedWrite[];
  /** The writes of the execution's `prepare`. */
  readonly prepared?: readonly CommittedWrite[];
  /** The requests of its command that have got a status of success, and after which the command has sent another. */
  readonly acknowledged?: readonly string[];
  /** The calls that may have written more. */
  readonly unchecked: Trace;
  /** The calls until the next execution that have written, may have written, or were hit by a fault. */
  readonly calls?: Trace;
  /** A trace was full, so writes may be missing. */
  readonly isTruncated: boolean;
}

export class WriteJournal {
  #page = emptyPage(null, 0);
  readonly #pages = [this.#page];
  readonly #executionIds = new Set<number>();

  /** Whether the next execution needs a new trace. */
  get hasExecution(): boolean {
    return this.#page.hasExecution;
  }

  /** The writes of the current trace belong to no execution, unless they have the id of an earlier one. */
  disown(): void {
    Object.assign(this.#page, { executionId: null, hasExecution: true });
  }

  beginExecution(executionId: number): void {
    this.#executionIds.add(executionId);
    Object.assign(this.#page, { executionId, hasExecution: true, endMs: Number.POSITIVE_INFINITY });
  }

  /** `trace` is the current trace at the end of the execution. */
  endExecution(trace: Trace): void {
    this.#page.endMs = trace.reduce((last, { atMs, respondedMs = atMs }) => Math.max(last, respondedMs), 0);
    this.update(trace);
  }

  /** Replaces what is known of the current trace. `length` includes the calls that were filtered out of it. */
  update(trace: Trace, length = trace.length, requests = this.#page.requests): void {
    this.#page.requests = requests;
    this.#page.writes = writesIn(trace, this.#page.endMs, requestFinder(requests));
    this.#page.calls = trace.filter((call) => call.committed ?? call.unchecked ?? call.commitsUnchecked ?? call.effect);
    this.#page.isTruncated ||= length >= tracedCallsMax;
  }

  /** Call this when a new trace has started. */
  turnPage(nowMs: number): void {
    this.#page = emptyPage(this.#page.executionId, nowMs);
    this.#pages.push(this.#page);
  }

  /**
   * Returns one write for each statement that has recurred without an id while no execution could have caused it: before
   * the first execution, or more than `quietMs` after the latest.
   */
  timerWrites(quietMs: number): readonly CommittedWrite[] {
    let quietFromMs = Number.NEGATIVE_INFINITY;
    const unprompted = this.#pages.flatMap(({ hasExecution, executionId, startMs, endMs, calls }) => {
      if (hasExecution) quietFromMs = executionId === null ? Number.POSITIVE_INFINITY : startMs + endMs + quietMs;
      return writesIn(calls.filter(({ atMs, wasPending }) => startMs + atMs > quietFromMs && !wasPending));
    });
    return [...Map.groupBy(unprompted, statementOf).values()].flatMap((alike) =>
      new Set(alike.map(({ commit }) => commit)).size > 1 && !alike.some(({ hasId }) => hasId) ? alike.slice(0, 1) : [],
    );
  }

  recordOf(id: number): ExecutionRecord {
    const firstAt = this.#pages.findIndex(({ executionId }) => executionId === id);
    const [previous, pages] = [this.#pages[firstAt - 1], this.#pages.slice(firstAt)];
    const own = pages.filter(({ executionId }) => executionId === id);
    const writes = pages.flatMap(({ executionId, writes }) =>
      writes
        .filter((write) => (this.#latestIdIn(write) ?? executionId) === id)
        .map((write) => (executionId === id ? write : { ...write, isLate: true })),
    );
    const calls = own.flatMap((page) => page.calls);
    return {
      writes,
      calls,
      ...(previous?.executionId === null && previous.hasExecution && { prepared: previous.writes }),
      acknowledged: own.flatMap(({ requests }) =>
        [...namesOf(requests)].flatMap(([call, name]) => (call.committed && call !== requests.at(-1) ? name : [])),
      ),
      unchecked: calls.filter(({ unchecked = [] }) => unchecked.length > 0),
      isTruncated: own.some(({ isTruncated }) => isTruncated),
    };
  }

  #latestIdIn({ actionIds = [] }: CommittedWrite): number | undefined {
    const ids = actionIds.filter((id) => this.#executionIds.has(id));
    return ids.length === 0 ? undefined : Math.max(...ids);
  }
}

function emptyPage(executionId: number | null, startMs: number): Page {
  return {
    executionId,
    hasExecution: false,
    startMs,
    endMs: 0,
    writes: [],
    requests: [],
    calls: [],
    isTruncated: false,
  };
}

/** Returns a function that finds `CommittedWrite.request` for a moment. Work after a response belongs to its request. */
function requestFinder(requests: Trace): (ms: number) => CommittedWrite['request'] {
  const names = namesOf(requests);
  return (ms) => {
    const begun = requests.filter(({ atMs }) => atMs <= ms);
    const open = begun.filter(({ respondedMs = ms }) => respondedMs >= ms);
    const writing = open.filter(({ access }) => access !== 'read');
    const [request = begun.at(-1), another] = writing.length > 0 ? writing : open;
    return another === undefined ? request && names.get(request) : null;
  };
}

function namesOf(requests: Trace): ReadonlyMap<TracedCall, string> {
  return new Map(
    [...Map.groupBy(requests, callName)].flatMap(([name, alike]) =>
      alike.map((call, at) => [call, `${name} ${at}`] as const),
    ),
  );
}
