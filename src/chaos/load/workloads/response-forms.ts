/** Learns in the first pass how a store responds when it succeeds, and when it has no value. Pure. */
import { hasChanged, type OperationType } from '../../history/workloads/history.ts';
import type { Attempt, Exchange, Reply } from './plan.ts';

/** What the first pass has seen of one type of operation. */
interface Seen {
  readonly nodes: Set<string>;
  readonly doubtfulForms: Set<string>;
  doubts: number;
  hasPlainSuccess: boolean;
  /** The doubtful form that counts as a success, once that is decided. */
  trusted?: string;
}

/** After so many doubtful responses for each node, no other node is waited for. Only its holder releases a lock. */
const doubtsMax = 3;
/** Limits the memory for a store that varies its responses. */
const unusualMax = 10_000;
const shapeLengthMax = 500;

export class ResponseForms {
  readonly #nodeCount: number;
  readonly #seen = new Map<OperationType, Seen>();
  /** How many keys of `path` the response for an empty key lacks. An error of a follower tends to lack more. */
  #keysMissingWhenEmpty = Number.POSITIVE_INFINITY;
  /** The shape of each node's first response without a value. */
  readonly #emptyShapes = new Map<string, string>();
  /** The shapes of a write that was read back, and of the empty key at its node. Null until then. */
  #usualShapes: Set<string> | null = null;
  /** By the time of the call. */
  readonly #unusual = new Map<number, Attempt>();

  constructor(nodeCount: number) {
    this.#nodeCount = nodeCount;
  }

  /** Returns the reply as it counts. A doubtful success is an error, unless the first pass has seen no other form of success. */
  weigh(type: OperationType, reply: Reply, node: string, isFirstPass: boolean): Reply {
    const seen = this.#seen.get(type) ?? {
      nodes: new Set(),
      doubtfulForms: new Set(),
      doubts: 0,
      hasPlainSuccess: false,
    };
    this.#seen.set(type, seen);
    if (isFirstPass && reply.type !== 'unsent') this.#learn(seen, reply, node);
    if (reply.type !== 'ok') return reply;
    const { doubt, missing, value } = reply;
    if (doubt !== undefined && doubt.form !== seen.trusted) return { ...reply, type: 'error', reason: doubt.reason };
    if (type !== 'read') return reply;
    if (this.#usualShapes === null && (value ?? null) === null)
      this.#keysMissingWhenEmpty = Math.min(this.#keysMissingWhenEmpty, missing?.keys ?? 0);
    const isError =
      missing !== undefined &&
      missing.keys > (this.#keysMissingWhenEmpty === Infinity ? 0 : this.#keysMissingWhenEmpty);
    return isError ? { ...reply, type: 'error', reason: missing.reason } : reply;
  }

  #learn(seen: Seen, reply: Reply, node: string): void {
    seen.nodes.add(node);
    if (reply.type === 'ok' && reply.doubt === undefined) seen.hasPlainSuccess = true;
    if (reply.type === 'ok' && reply.doubt !== undefined) {
      seen.doubtfulForms.add(reply.doubt.form);
      seen.doubts++;
    }
    const [form, another] = seen.doubtfulForms;
    const hasSeenEnough = seen.nodes.size >= this.#nodeCount || seen.doubts >= doubtsMax * this.#nodeCount;
    if (hasSeenEnough && !seen.hasPlainSuccess && form !== undefined && another === undefined) seen.trusted ??= form;
  }

  /** Takes the response to a write that has been read back as the store's way to acknowledge. */
  confirm({ exchange, node }: Attempt): void {
    if (exchange !== undefined)
      this.#usualShapes = new Set([...(this.#usualShapes ?? []), shapeOf(exchange), this.#emptyShapes.get(node) ?? '']);
  }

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

  /** Returns the acknowledged write or the empty read that was called then, if the rule `empty` has matched, or its response was unlike those of the first pass. */
  unusualAt(callMs: number): Attempt | undefined {
    return this.#unusual.get(callMs);
  }
}

export function haveSameShape({ exchange: one }: Attempt, { exchange: other }: Attempt): boolean {
  return one !== undefined && other !== undefined && shapeOf(one) === shapeOf(other);
}

/** Leaves out keys, values, indexes and ids, which all have digits. */
function shapeOf({ status, body }: Exchange): string {
  return `${status} ${body.slice(0, shapeLengthMax).replace(/[\w-]+/g, (word) => (/\d/.test(word) ? '0' : word))}`;
}
