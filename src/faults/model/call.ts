/** A call through the relay, and the rules that fail calls. Pure. */
import type { Link } from './link-backend.ts';
import type { CallWrites } from './write.ts';

export type CallPhase = 'request' | 'response';

/** What a request does. It contains no payload. */
export interface Operation {
  /** Such as `POST /charge` or `insert into orders`. */
  readonly label: string;
  /** `unknown` includes unreadable requests, the upkeep of a session, and waits for a job. */
  readonly access: 'read' | 'write' | 'unknown';
}

/** What a decoder knows about a call. */
export interface CallHead extends Operation {
  /** The size of the first part of the request. It only serves to tell calls apart. */
  readonly requestBytes: number;
  readonly isHttp1?: true;
  /** Commands that the label may omit, such as the `commit` of a batch. Later chunks of the request can add to them. */
  readonly commands?: readonly string[];
  /** A message within a turn. It has no response. Without `commands`, only a filter that names its label selects it. */
  readonly isMessage?: true;
}

export interface CallRecord extends CallHead {
  readonly caller: string;
  readonly server: string;
  /** Equal for the calls of one connection. */
  readonly connection?: number;
  /** The label of the previous call on the same connection, or null. */
  readonly previous: string | null;
  /** Like `requestBytes`. Null until the response has begun. */
  responseBytes: number | null;
  /** What a fault has done to the call. */
  effect?: CallEffect;
}

/** A call in a trace. */
export interface TracedCall extends Readonly<CallRecord>, CallWrites {
  /** The time since the start of the trace. */
  readonly atMs: number;
  /** When its response began, on the same clock. */
  readonly respondedMs?: number;
  /** The request is older than the trace, like that of a worker which waits for a job. */
  readonly wasPending: boolean;
}

export type CallEffect =
  | { readonly type: 'lose-request' | 'lose-response' | 'close' | 'kill-caller' }
  /** Holds the message, and all behind it on its connection, until the fault is healed. */
  | { readonly type: 'hold-request' | 'hold-response' }
  | { readonly type: 'late'; readonly delayMs: number }
  | { readonly type: 'status'; readonly status: number; readonly retryAfterSeconds: number | null }
  /** Replaces the response, as a gateway does that has given up on the server. */
  | { readonly type: 'status-after'; readonly status: number }
  /** Holds the request (`before`) or the response (`after`) until the fault with these words has taken effect. */
  | { readonly type: 'before' | 'after'; readonly fault: string };

/** A call must meet all conditions that are present. Labels are compared without regard to case. */
export interface CallFilter {
  readonly label?: string | undefined;
  /** A substring of the label, or of one of the call's `commands`. */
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
  /** Whether a call that only its `commands` select is skipped. The ledger has a default for each rule. */
  readonly labelsOnly?: boolean | undefined;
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
  return type === 'lose-request' || type === 'hold-request' || type === 'status' || type === 'before'
    ? 'request'
    : 'response';
}

export function isHold({ type }: CallEffect): boolean {
  return type === 'hold-request' || type === 'hold-response';
}

export function needsHttp1({ type }: CallEffect): boolean {
  return type === 'status' || type === 'status-after';
}

export function matchesCall(filter: CallFilter, call: CallRecord): boolean {
  return matchedBy(filter, call) !== null;
}

/** Returns the part of the call by which the filter selects it, or null if it does not. */
export function matchedBy(
  { label, match = '', follows, exceptSizes = [] }: CallFilter,
  call: CallRecord,
): 'label' | 'command' | null {
  if (follows !== undefined && call.previous?.toLowerCase() !== follows.toLowerCase()) return null;
  if (exceptSizes.includes(String(call.requestBytes)) || exceptSizes.includes(sizesOf(call))) return null;
  const equals = (text: string, other: string) => text.toLowerCase() === other.toLowerCase();
  const matches = (text: string) =>
    (label === undefined || equals(text, label)) && text.toLowerCase().includes(match.toLowerCase());
  if (matches(call.label) && (!call.isMessage || equals(call.label, label ?? match))) return 'label';
  return (label === undefined || call.isMessage) && call.commands?.some(matches) ? 'command' : null;
}

export function sizesOf({ requestBytes, responseBytes }: CallRecord): string {
  return `${requestBytes}:${responseBytes}`;
}
