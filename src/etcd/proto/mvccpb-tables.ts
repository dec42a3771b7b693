/** The tables of mvccpb. `mvccpb.ts` has the codecs for these messages that the store uses. */
import type { KeyValue } from './mvccpb.ts';
import { bytes, enumOf, int53, int64, message, nested, optional, single } from './table.ts';

export const keyValue = message<KeyValue>('KeyValue', {
  key: single(1, 'key', bytes),
  createRevision: single(2, 'create_revision', int53),
  modRevision: single(3, 'mod_revision', int53),
  version: single(4, 'version', int53),
  value: single(5, 'value', bytes),
  lease: single(6, 'lease', int64),
});

export const event = message('Event', {
  /** One of `eventType` in mvccpb.ts. */
  type: single(1, 'type', enumOf('PUT', 'DELETE')),
  /** For a deletion only `key` and `modRevision` are set. */
  kv: optional(2, 'kv', nested(keyValue)),
  prevKv: optional(3, 'prev_kv', nested(keyValue)),
});
