/**
 * Watchers, and cohorts of them. Thousands of watchers on one stream may want the same, so whatever is the same for all is decided once for
 * each cohort.
 */
import { filterType, type WatchCreateRequest, watchResponse } from '../../etcd/proto/etcdserverpb-watch.ts';
import type { EncodedEvents } from './encoded-events.ts';

/** The stream of a cohort, as far as the store of watchers knows it. */
export interface CohortStream {
  /** Whether so much is on its way to the client that no more events are accepted. */
  readonly isFull: boolean;
  /** Whether a cohort that has got all events before should get those of this moment later, together with others. */
  isResting(cohort: Cohort): boolean;
  /** Whether not even those events are accepted that a compaction deletes. */
  readonly isOverfull: boolean;
  /** Sends events to each watcher. `header` is the field `header` of the responses. */
  sendEvents(cohort: Cohort, header: Uint8Array, events: EncodedEvents): void;
  /** Keeps a cohort whose events were not accepted, until there is room again. */
  hold(cohort: Cohort): void;
  /** Lets those cohorts continue at once that have yet to get events up to a revision. */
  release(revision: number): void;
  /** Tells the client that the watchers have ended, because events that they have not got are compacted. */
  compacted(cohort: Cohort, compactRevision: number): void;
}

/** The ways in which the events of cohorts on the same range may differ, as bits. */
export const variant = { prevKv: 1, noPut: 2, noDelete: 4 } as const;

/** One watch of a client. */
export interface Watcher {
  readonly id: bigint;
  /** The encoded field `watch_id`. */
  readonly idField: Uint8Array;
  /** No progress before this revision is told. */
  readonly startRevision: number;
  readonly wantsProgress: boolean;
  /** Whether it was sent events since the last time that its progress was due. */
  hadEvents: boolean;
  readonly cohort: Cohort;
}

/** What watchers want. Those of a cohort want the same. */
export interface Wanted {
  /** The watched range, with one character per byte of the keys. The end has the meaning that it has in requests. */
  readonly key: string;
  readonly rangeEnd: string;
  readonly variant: number;
  readonly isFragmented: boolean;
}

/** Watchers of one stream that want the same events, and have got the same so far. */
export class Cohort {
  readonly stream: CohortStream;
  readonly wanted: Wanted;
  readonly watchers = new Set<Watcher>();
  /** Older events are not sent. */
  minRevision: number;
  /** The `WatcherGroup` that brings the events. Null while the cohort waits for one, and when it has ended. */
  group: { delete(cohort: Cohort): void } | null = null;
  /** When it last got events, by the monotonic clock. */
  sentAtMs = Number.NEGATIVE_INFINITY;

  constructor(stream: CohortStream, wanted: Wanted, minRevision: number) {
    this.stream = stream;
    this.wanted = wanted;
    this.minRevision = minRevision;
  }

  add(id: bigint, { startRevision, progressNotify }: WatchCreateRequest): Watcher {
    const idField = watchResponse.encode(watchResponse.create({ watchId: id }));
    const watcher = { id, idField, startRevision, wantsProgress: progressNotify, hadEvents: false, cohort: this };
    this.watchers.add(watcher);
    return watcher;
  }
}

export function variantOf({ prevKv, filters }: WatchCreateRequest): number {
  return (
    (prevKv ? variant.prevKv : 0) |
    (filters.includes(filterType.noPut) ? variant.noPut : 0) |
    (filters.includes(filterType.noDelete) ? variant.noDelete : 0)
  );
}
