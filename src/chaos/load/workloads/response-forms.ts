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
 *    The trust ends for good, also after the first pass, when a plain success has the same meaning. If the first write
 *    gets `{"Err":"Timeout"}` and the second `{"Ok":1}`, every later timeout is an error. But a read that returns a value
 *    does not end the trust in `{"Err":"NoKey"}`, which means "no value".
 *
 * 2. Reads that lack the field at `path`. Many servers omit an empty field, but an error lacks the field too. Such a
 *    read means "no value" unless it lacks more keys of `path` than the read of an empty key did. With `path: kv.value`,
 *    if the empty key gave `{"kv":{}}` (one key is missing), then `{"leader":"n1"}` (two are missing) is an error.
 *
 * It also keeps responses of an unusual shape, so that a finding can show them. They change no verdict.
 *
 * Add no further inference here: a new case gets a setting or a message.
 */
import { hasChanged, hasResult, type OperationType } from '../../history/workloads/history.ts';
import { isEmpty } from './http-messages.ts';
import type { Attempt, Exchange, Reply } from './plan.ts';

/** What the first pass has seen of one type of operation. */
interface Seen {
  /** The nodes to which the operation was sent. */
  readonly nodes: Set<string>;
  /** The meaning of each doubtful form. */
  readonly doubtfulForms: Map<string, string>;
  /** The number of doubtful responses. */
  doubts: number;
  hasPlainSuccess: boolean;
  trust: Trust | null;
}

/** A doubtful form that counts as a success. */
interface Trust {
  readonly form: string;
  /** See `meaningOf`. */
  readonly meaning: string;
  /** The acknowledged writes or empty reads that rest on this trust. */
  readonly attempts: Attempt[];
}

type Success = Extract<Reply, { readonly type: 'ok' }>;

/**
 * This number times the number of nodes is how many doubtful responses, from any nodes, count as having asked every
 * node. Some operations never reach every node: only the holder of a lock releases it.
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
    const seen = this.#seen.getOrInsertComputed(type, () => ({
      nodes: new Set(),
      doubtfulForms: new Map(),
      doubts: 0,
      hasPlainSuccess: false,
      trust: null,
    }));
    if (isFirstPass && reply.type !== 'unsent') this.#learn(seen, type, reply, node);
    if (reply.type !== 'ok') return reply;

    const { doubt, missing, value } = reply;
    if (doubt !== undefined && doubt.form !== seen.trust?.form)
      return { ...reply, type: 'error', reason: doubt.reason };

    // Until a write has been read back, a read without a value shows how an empty key looks.
    if (type === 'read' && this.#usualShapes === null && (value ?? null) === null)
      this.#keysMissingWhenEmpty = Math.min(this.#keysMissingWhenEmpty ?? Infinity, missing?.keys ?? 0);
    if (type === 'read' && missing !== undefined && missing.keys > (this.#keysMissingWhenEmpty ?? 0))
      return { ...reply, type: 'error', reason: missing.reason };

    if (doubt === undefined && seen.trust?.meaning === meaningOf(type, reply)) this.#withdrawTrust(seen, reply);
    return reply;
  }

  /** The history already has the attempts that rested on the trust. They become unusual, so a finding shows them. */
  #withdrawTrust(seen: Seen, plain: Success): void {
    for (const attempt of seen.trust?.attempts ?? []) this.#unusual.set(attempt.call, attempt);
    if (plain.exchange !== undefined) this.#usualShapes?.add(shapeOf(plain.exchange));
    seen.hasPlainSuccess = true;
    seen.trust = null;
  }

  #learn(seen: Seen, type: OperationType, reply: Reply, node: string): void {
    seen.nodes.add(node);
    if (reply.type === 'ok' && reply.doubt === undefined) seen.hasPlainSuccess = true;
    if (reply.type === 'ok' && reply.doubt !== undefined) {
      seen.doubtfulForms.set(reply.doubt.form, meaningOf(type, reply));
      seen.doubts++;
    }

    const [first] = seen.doubtfulForms;
    const isOnlyForm = first !== undefined && seen.doubtfulForms.size === 1 && !seen.hasPlainSuccess;
    const hasSeenEnough = seen.nodes.size >= this.#nodeCount || seen.doubts >= doubtsMax * this.#nodeCount;
    if (!isOnlyForm || !hasSeenEnough) return;
    const [form, meaning] = first;
    seen.trust ??= { form, meaning, attempts: [] };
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

    const abridged = { ...attempt, exchange: { ...exchange, body: exchange.body.slice(0, shapeLengthMax) } };
    const isUnusual = this.#usualShapes?.has(shape) === false || attempt.inference === 'rule';
    if (isUnusual && this.#unusual.size < unusualMax) this.#unusual.set(attempt.call, abridged);

    const trusted = this.#seen.get(type)?.trust?.attempts;
    if (trusted !== undefined && trusted.length < unusualMax) trusted.push(abridged);
  }

  /** Returns the attempt whose request was sent at `callMs`, if `record` has kept it. */
  unusualAt(callMs: number): Attempt | undefined {
    return this.#unusual.get(callMs);
  }
}

/** Returns what a success says: `done`, `denied` (404 to a release), or an empty result such as `null` or `false`. */
function meaningOf(type: OperationType, { value, exchange }: Success): string {
  if (hasResult(type)) return isEmpty(value) ? JSON.stringify(value ?? null) : 'done';
  return exchange !== undefined && exchange.status >= 400 ? 'denied' : 'done';
}

export function haveSameShape({ exchange: one }: Attempt, { exchange: other }: Attempt): boolean {
  return one !== undefined && other !== undefined && shapeOf(one) === shapeOf(other);
}

/** Masks keys, values, indexes and ids, which all have digits: `{"key":"k7"}` becomes `200 {"key":"0"}`. */
function shapeOf({ status, body }: Exchange): string {
  return `${status} ${body.slice(0, shapeLengthMax).replace(/[\w-]+/g, (word) => (/\d/.test(word) ? '0' : word))}`;
}
