/** The messages between the supervisor and the thread of a load. */
import type { ReadKeys } from '../chosen-writes.ts';
import type { LoadSpec } from './api.ts';

/** The data that the thread starts with. */
export interface LoadThreadData {
  readonly options: LoadSpec;
  /** The time on the clock of the history when `process.hrtime` was zero, in milliseconds. Both threads share that clock. */
  readonly hrtimeOriginMs: number;
  /** See `Tally`. */
  readonly tally: SharedArrayBuffer;
}

/**
 * `finish-part` and `close-part` end the clients as `finish` and `close` do, but the thread then waits for `resume`. From
 * `rest` to `work`, the operations that are due are skipped.
 */
export type LoadCommand = 'finish' | 'close' | 'finish-part' | 'close-part' | 'resume' | 'rest' | 'work';

/** The members have other addresses from now on. */
export interface NewEndpoints {
  readonly endpoints: readonly string[];
}

/** The endpoints of a write, and of the read that must see it. */
export interface ReadAcross {
  readonly writeAt: string;
  readonly readAt: string;
}

/** A put at one member, or reads there: of the key of the last such put, or of all keys. */
export interface Visit {
  readonly id: number;
  readonly endpoint: string;
  readonly operation: 'put' | ReadKeys;
}

export type LoadNews =
  /** `error` is null if all requests of the visit have succeeded. */
  | { readonly type: 'visited'; readonly id: number; readonly error: string | null }
  | { readonly type: 'started' }
  /** The first read of a `ReadAcross` has ended, or none is made. */
  | { readonly type: 'read' }
  /** No client is connected any more. */
  | { readonly type: 'suspended' }
  /** The history is complete. The thread then ends. */
  | { readonly type: 'done'; readonly regression: string | null }
  /** The load cannot do what it was asked for, for this reason. The thread then ends. */
  | { readonly type: 'failed'; readonly reason: string };
