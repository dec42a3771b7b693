/**
 * Decides whether an HTTP response that looks like a success is one. It learns from the first pass, which tries each
 * operation before any fault. A response that it rejects becomes an `error`: the operation's outcome is unknown. Pure.
 *
 * 1. Doubtful successes. Some stores acknowledge with status 202 or with a field `Err`, and others reject that way.
 *    Such a reply has a `doubt`, which names its form; a success without one is plain. A doubtful form is trusted only
 *    if the first pass has asked every node, and has seen no other form of success for that type of operation:
 *
 *        write at n1      write at n2            result
 *        200              202                    202 is an error: the store has a plain success
 *        202              503                    202 is a success, once n2 has responded
 *        {"Err":"OK"}     {"Err":"NotLeader"}    both are errors: either could be the rejection
 *
 * 2. Reads that lack the field at `path`. Many servers omit an empty field, but an error lacks the field too. Such a
 *    read means "no value" unless it lacks more keys of `path` than the read of an empty key did. With `path: kv.value`,
 *    if the empty key gave `{"kv":{}}` (one key is missing), then `{"leader":"n1"}` (two are missing) is an error.
 *
 * It also keeps responses of an unusual shape, so that a finding can show them. They change no verdict.
 *
 * Add no further inference here: a new case gets a setting or a message.
 */
import { hasChanged, type OperationType } from '../../history/workloads/history.ts';
import type { Attempt, Exchange, Reply } from './plan.ts';

/** What the first pass has seen of one type of operation. */
interface Seen {
  /** The nodes to which the operation was sent. */
  readonly nodes: Set<string>;
  readonly doubtfulForms: Set<string>;
  /** The number of doubtful responses. */
  doubts: number;
  hasPlainSuccess: boolean;
  /** The doubtful form that counts as a success, once that is decided. */
  trusted?: string;
}

/**
 * This many doubtful responses per node, in total, count as having asked every node. Some operations never reach every
 * node: only the holder of a lock releases it.
 */
const doubtsMax = 3;
/** Limits the memory for a store that varies its responses. */
const unusualMax = 10_000;
const shapeLengthMax = 500;

export class ResponseForms {
  readonly #nodeCount: number;
  readonly #seen = new Map<OperationType, Seen>();
  /** The fewest keys of `path` that a read without a value has lacked before `confirm`. Null if there was none. */
  #keysMissingWhenEmpty: number | null = null;
  /** The shape of each node's first response without a value. */
  readonly #emptyShapes = new Map<string, string>();
  /** The shapes of a write that was read back, and of the empty key at its node. Null before `confirm`. */
  #usualShapes: Set<string> | null = null;
  /** The attempts with an unusual response, by the time of their request. */
  readonly #unusual = new Map<number, Attempt>();

  constructor(nodeCount: number) {
    this.#nodeCount = nodeCount;
  }

  /** Learns from the reply, and returns it: as an `error` if rule 1 or 2 above rejects it, and otherwise unchanged. */
  weigh(type: OperationType, reply: Reply, node: string, isFirstPass: boolean): Reply {
    const seen = this.#seen.get(type) ?? { nodes: new Set(), doubtfulForms: new Set(), doubts: 0, hasPlainSuccess: false };
    this.#seen.set(type, seen);
    if (isFirstPass && reply.type !== 'unsent') this.#learn(seen, reply, node);
    if (reply.type !== 'ok') return reply;

    const { doubt, missing, value } = reply;
    if (doubt !== undefined && doubt.form !== seen.trusted) return { ...reply, type: 'error', reason: doubt.reason };
    if (type !== 'read') return reply;

    // Until a write has been read back, a read without a value shows how an empty key looks.
    if (this.#usualShapes === null && (value ?? null) === null)
      this.#keysMissingWhenEmpty = Math.min(this.#keysMissingWhenEmpty ?? Infinity, missing?.keys ?? 0);
    const isError = missing !== undefined && missing.keys > (this.#keysMissingWhenEmpty ?? 0);
    return isError ? { ...reply, type: 'error', reason: missing.reason } : reply;
  }

  #learn(seen: Seen, reply: Reply, node: string): void {
    seen.nodes.add(node);
    if (reply.type === 'ok' && reply.doubt === undefined) seen.hasPlainSuccess = true;
    if (reply.type === 'ok' && reply.doubt !== undefined) {
      seen.doubtfulForms.add(reply.doubt.form);
      seen.doubts++;
    }

    const [form] = seen.doubtfulForms;
    const isOnlyForm = form !== undefined && seen.doubtfulForms.size === 1 && !seen.hasPlainSuccess;
    const hasSeenEnough = seen.nodes.size >= this.#nodeCount || seen.doubts >= doubtsMax * this.#nodeCount;
    if (isOnlyForm && hasSeenEnough) seen.trusted = form;
  }

  /** Records that this write has been read back, so the shape of its response is a usual one. */
  confirm({ exchange, node }: Attempt): void {
    if (exchange !== undefined)
      this.#usualShapes = new Set([...(this.#usualShapes ?? []), shapeOf(exchange), this.#emptyShapes.get(node) ?? '']);
  }

  /**
   * Keeps an acknowledged write or an empty read if its response may have been a rejection: its shape is not a usual
   * one, or only the user's rule `empty` has made it a success.
   */
  record(attempt: Attempt): void {
    const { exchange, type, outcome, answer, node } = attempt;
    const isEmptyRead =
      type === 'read' && outcome === 'ok' && (answer === null || (Array.isArray(answer) && answer.length === 0));
    if (exchange === undefined || !(isEmptyRead || hasChanged(attempt))) return;

    const shape = shapeOf(exchange);
    if (isEmptyRead && !this.#emptyShapes.has(node)) this.#emptyShapes.set(node, shape);

    const isUnusual = this.#usualShapes?.has(shape) === false || attempt.inference === 'rule';
    if (isUnusual && this.#unusual.size < unusualMax)
      this.#unusual.set(attempt.call, {
        ...attempt,
        exchange: { ...exchange, body: exchange.body.slice(0, shapeLengthMax) },
      });
  }

  /** Returns the attempt whose request was sent at `callMs`, if `record` has kept it. */
  unusualAt(callMs: number): Attempt | undefined {
    return this.#unusual.get(callMs);
  }
}

export function haveSameShape({ exchange: one }: Attempt, { exchange: other }: Attempt): boolean {
  return one !== undefined && other !== undefined && shapeOf(one) === shapeOf(other);
}

/** Masks keys, values, indexes and ids, which all have digits: `{"key":"k7"}` becomes `200 {"key":"0"}`. */
function shapeOf({ status, body }: Exchange): string {
  return `${status} ${body.slice(0, shapeLengthMax).replace(/[\w-]+/g, (word) => (/\d/.test(word) ? '0' : word))}`;
}
