/**
 * The messages of the Watch service, with events in the form for clients: decoded. The server writes events with the codec of `mvccpb.ts`
 * instead, which copies what the store has.
 */
import { headerField } from './etcdserverpb-header.ts';
import { event } from './mvccpb.ts';
import {
  bool,
  bytes,
  enumOf,
  int53,
  int64,
  type MessageOf,
  message,
  nested,
  oneof,
  packed,
  repeated,
  single,
  string,
} from './table.ts';

export const filterType = { noPut: 0, noDelete: 1 } as const;

export const watchCreateRequest = message('WatchCreateRequest', {
  key: single(1, 'key', bytes),
  /** Empty means a single key. One zero byte means all keys from `key` on. Otherwise this is the end, exclusive. */
  rangeEnd: single(2, 'range_end', bytes),
  /** The first revision to send, inclusive. 0 means the next one. */
  startRevision: single(3, 'start_revision', int53),
  progressNotify: single(4, 'progress_notify', bool),
  filters: packed(5, 'filters', enumOf('NOPUT', 'NODELETE')),
  prevKv: single(6, 'prev_kv', bool),
  /** 0n lets the server choose. */
  watchId: single(7, 'watch_id', int64),
  /** Whether the events of one revision may come in several responses. */
  fragment: single(8, 'fragment', bool),
});
export type WatchCreateRequest = MessageOf<typeof watchCreateRequest>;

const watchCancelRequest = message('WatchCancelRequest', { watchId: single(1, 'watch_id', int64) });
const watchProgressRequest = message('WatchProgressRequest', {});

/** At most one of the three is set. */
export const watchRequest = message('WatchRequest', {
  createRequest: oneof('request_union', 1, 'create_request', nested(watchCreateRequest)),
  cancelRequest: oneof('request_union', 2, 'cancel_request', nested(watchCancelRequest)),
  progressRequest: oneof('request_union', 3, 'progress_request', nested(watchProgressRequest)),
});
export type WatchRequest = MessageOf<typeof watchRequest>;

export const watchResponse = message('WatchResponse', {
  header: headerField,
  watchId: single(2, 'watch_id', int64),
  created: single(3, 'created', bool),
  canceled: single(4, 'canceled', bool),
  /** The first revision that can still be watched, if the watch was cancelled because its next one is compacted. */
  compactRevision: single(5, 'compact_revision', int53),
  cancelReason: single(6, 'cancel_reason', string),
  /** Whether more events of the same revision follow in the next response. */
  fragment: single(7, 'fragment', bool),
  events: repeated(11, 'events', nested(event)),
});
export type WatchResponse = MessageOf<typeof watchResponse>;
