/** Assigns each write on a stack to a run of an action: by the id that it contains, or else by its time. Pure. */

import { groupBy } from '../../base/group-by.ts';
import { tracedCallsMax } from '../../faults/calls/ledger.ts';
import type { TracedCall } from '../../faults/model/call.ts';
import type { Trace } from '../call-sites.ts';
import { callName } from '../call-sites.ts';
import { type RunWrite, writesIn } from './run-writes.ts';

/** What one trace has shown. At most one run begins in a trace. */
interface Page {
  /** The latest run that has begun. */
  runId: number | null;
  hasRun: boolean;
  endMs: number;
  writes: readonly RunWrite[];
  /** The requests of the action's command. */
  requests: Trace;
  unchecked: Trace;
  isTruncated: boolean;
}

export interface RunRecord {
  readonly writes: readonly RunWrite[];
  /** The writes of the run's `prepare`. */
  readonly prepared?: readonly RunWrite[];
  /** The requests of its command that have got a status of success, and after which the command has sent another. */
  readonly acknowledged?: readonly string[];
  /** The calls that may have written more. */
  readonly unchecked: Trace;
  /** A trace was full, so writes may be missing. */
  readonly isTruncated: boolean;
}

export class WriteJournal {
  #page = emptyPage(null);
  readonly #pages = [this.#page];
  readonly #runIds = new Set<number>();

  /** Whether the next run needs a new trace. */
  get hasRun(): boolean {
    return this.#page.hasRun;
  }

  /** The writes of the current trace belong to no run, unless they have the id of an earlier one. */
  disown(): void {
    Object.assign(this.#page, { runId: null, hasRun: true });
  }

  beginRun(runId: number): void {
    this.#runIds.add(runId);
    Object.assign(this.#page, { runId, hasRun: true, endMs: Number.POSITIVE_INFINITY });
  }

  /** `trace` is the current trace at the end of the run. */
  endRun(trace: Trace): void {
    this.#page.endMs = trace.reduce((last, { atMs, respondedMs = atMs }) => Math.max(last, respondedMs), 0);
    this.update(trace);
  }

  /** Replaces what is known of the current trace. `length` includes the calls that were filtered out of it. */
  update(trace: Trace, length = trace.length, requests = this.#page.requests): void {
    this.#page.requests = requests;
    this.#page.writes = writesIn(trace, this.#page.endMs, requestFinder(requests));
    this.#page.unchecked = trace.filter(({ unchecked = [] }) => unchecked.length > 0);
    this.#page.isTruncated ||= length >= tracedCallsMax;
  }

  /** Call this when a new trace has started. */
  turnPage(): void {
    this.#page = emptyPage(this.#page.runId);
    this.#pages.push(this.#page);
  }

  recordOf(id: number): RunRecord {
    const firstAt = this.#pages.findIndex(({ runId }) => runId === id);
    const [previous, pages] = [this.#pages[firstAt - 1], this.#pages.slice(firstAt)];
    const own = pages.filter(({ runId }) => runId === id);
    const writes = pages.flatMap(({ runId, writes }) =>
      writes
        .filter((write) => (this.#latestIdIn(write) ?? runId) === id)
        .map((write) => (runId === id ? write : { ...write, isLate: true })),
    );
    return {
      writes,
      ...(previous?.runId === null && previous.hasRun && { prepared: previous.writes }),
      acknowledged: own.flatMap(({ requests }) =>
        [...namesOf(requests)].flatMap(([call, name]) => (call.committed && call !== requests.at(-1) ? name : [])),
      ),
      unchecked: own.flatMap(({ unchecked }) => unchecked),
      isTruncated: own.some(({ isTruncated }) => isTruncated),
    };
  }

  #latestIdIn({ actionIds = [] }: RunWrite): number | undefined {
    const ids = actionIds.filter((id) => this.#runIds.has(id));
    return ids.length === 0 ? undefined : Math.max(...ids);
  }
}

function emptyPage(runId: number | null): Page {
  return { runId, hasRun: false, endMs: 0, writes: [], requests: [], unchecked: [], isTruncated: false };
}

/** Returns a function that finds `RunWrite.request` for a moment. Work after a response belongs to its request. */
function requestFinder(requests: Trace): (ms: number) => RunWrite['request'] {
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
    [...groupBy(requests, callName)].flatMap(([name, alike]) =>
      alike.map((call, at) => [call, `${name} ${at}`] as const),
    ),
  );
}
