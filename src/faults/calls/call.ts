/** A call through the relay, and the rules that fail calls. Pure. */
import type { Link } from '../link-backend.ts';

export type CallPhase = 'request' | 'response';

/** What a decoder knows about a call. It contains no payload. */
export interface CallHead {
  /** Such as `POST /charge` or `insert into orders`. */
  readonly label: string;
  /** The size of the first part of the request. It only serves to tell calls apart. */
  readonly requestBytes: number;
  readonly isHttp1?: true;
}

export interface CallRecord extends CallHead {
  readonly caller: string;
  readonly server: string;
  /** The label of the previous call on the same connection, or null. */
  readonly previous: string | null;
  /** Like `requestBytes`. Null until the response has begun. */
  responseBytes: number | null;
  /** What a fault has done to the call. */
  effect?: CallEffect;
}

/** A call in a trace. */
export interface TracedCall extends Readonly<CallRecord> {
  /** The time since the start of the trace. */
  readonly atMs: number;
  /** When its response began, on the same clock. */
  readonly respondedMs?: number;
  /** The request is older than the trace, like that of a worker which waits for a job. */
  readonly wasPending: boolean;
}

export type CallEffect =
  | { readonly type: 'lose-request' | 'lose-response' | 'kill-caller' }
  | { readonly type: 'late'; readonly delayMs: number }
  | { readonly type: 'status'; readonly status: number; readonly retryAfterSeconds: number | null }
  /** Holds the request (`before`) or the response (`after`) until the fault with these words has taken effect. */
  | { readonly type: 'before' | 'after'; readonly fault: string };

/** A call must meet all conditions that are present. Labels are compared without regard to case. */
export interface CallFilter {
  readonly label?: string | undefined;
  /** A substring of the label. */
  readonly match?: string | undefined;
  /** The label of the previous call on the connection. */
  readonly follows?: string | undefined;
  /** Sizes in bytes, each as `REQUEST` or `REQUEST:RESPONSE`. */
  readonly exceptSizes?: readonly string[] | undefined;
}

export interface CallFault extends CallFilter {
  readonly effect: CallEffect;
  /** The first matching call that is hit, counted from 1. */
  readonly nth: number;
  /** How many calls are hit. Null for no limit. */
  readonly times: number | null;
  /** The probability of a hit, from 0 to 1. */
  readonly share: number;
}

export interface CallRule extends CallFault {
  readonly id: number;
  /** From callers to servers. */
  readonly links: readonly Link[];
}

/** A rule counts the requests or the responses of matching calls, depending on which it acts on. */
export function phaseOf({ type }: CallEffect): CallPhase {
  return type === 'lose-request' || type === 'status' || type === 'before' ? 'request' : 'response';
}

export function matchesCall({ label, match = '', follows, exceptSizes = [] }: CallFilter, call: CallRecord): boolean {
  const own = call.label.toLowerCase();
  return (
    (label === undefined || own === label.toLowerCase()) &&
    own.includes(match.toLowerCase()) &&
    (follows === undefined || call.previous?.toLowerCase() === follows.toLowerCase()) &&
    !exceptSizes.includes(String(call.requestBytes)) &&
    !exceptSizes.includes(sizesOf(call))
  );
}

export function sizesOf({ requestBytes, responseBytes }: CallRecord): string {
  return `${requestBytes}:${responseBytes}`;
}
