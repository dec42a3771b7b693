/** One client of a workload. It sends one request at a time, records it, and reconnects when it is stuck. */

import { withDeadline } from '../../../base/async/deadline.ts';
import { ok } from '../../../base/result.ts';
import { shown } from '../../history/fields.ts';
import { answerOf } from '../../history/workloads/answer.ts';
import { requestText } from '../../history/workloads/describe.ts';
import type { Phase, Request } from '../../history/workloads/history.ts';
import type { Attempt, Connection, Reply, StoreNode, WorkloadPlan } from './plan.ts';
import { inferenceOf, type ReadRefusals, unproven } from './read-refusals.ts';
import type { ResponseForms } from './response-forms.ts';

export interface ClientContext {
  readonly plan: WorkloadPlan;
  /** Aborts all waits. */
  readonly signal: AbortSignal;
  /** The clock of `settleWithin`, which stops while the machine stalls. */
  runningMs(): number;
  begin(request: Request, node: string): void;
  record(attempt: Attempt): void;
  /** Returns a number that no other client has had. */
  newNumber(): number;
  readonly forms: ResponseForms;
  readonly refusals: ReadRefusals;
}

const retired: Reply = { type: 'refused', reason: 'the node stays down' };

export class Client {
  readonly node: StoreNode;
  /** Its node stays down, so no request is sent. */
  isRetired = false;
  readonly #side: 'outside' | 'inside';
  readonly #context: ClientContext;
  /** Each connection has its own name, because a store's session guarantees do not span connections. */
  #session: { readonly name: string; readonly connection: Connection } | null = null;
  /** The latency of the first response, including program startup. */
  #startMs: number | null = null;

  constructor(node: StoreNode, side: 'outside' | 'inside', context: ClientContext) {
    this.node = node;
    this.#side = side;
    this.#context = context;
  }

  get isConnected(): boolean {
    return this.#session !== null;
  }

  /** Rejects if the load is closed, or if the history cannot be written. */
  async ask(request: Request, phase: Phase, minTimeoutMs = 0): Promise<Attempt> {
    const { signal, refusals, begin, record, newNumber } = this.#context;
    if (signal.aborted) throw new Error('the run has ended before the final reads');
    const timeoutMs = Math.max(this.#timeoutMs(), minTimeoutMs);
    this.#session ??= { name: `c${newNumber()}`, connection: this.node.connect(this.#side) };
    const { name, connection } = this.#session;
    begin(request, this.node.name);
    const call = now();
    const servedKey = refusals.servedKeyAt(this.node.name);
    const send = (sent: Request) => this.#send(connection, sent, phase, timeoutMs);
    const given = await send(request);
    const times = { call, return: now() };
    const isRead = request.type === 'read';
    const counted = isRead && refusals.needsProof(given) ? await proven(given, servedKey, send) : given;
    const { reply, ...result } = this.#interpret(request, counted);
    // A node may refuse requests, as a follower does, but must be reachable for the first pass and the final reads.
    const isFailed = reply === 'refused' || (reply === 'unsent' && phase !== 'first' && phase !== 'final');
    const outcome = reply === 'ok' ? reply : isFailed ? 'failed' : 'unknown';
    const attempt: Attempt = {
      ...request,
      client: name,
      node: this.node.name,
      phase,
      ...times,
      outcome,
      ...result,
      reply,
      ...(given.exchange && { exchange: given.exchange }),
      ...(isRead && { inference: inferenceOf(counted) }),
    };
    record(attempt);
    if (reply === 'timeout' || reply === 'exited' || reply === 'malformed') await this.close();
    else this.#startMs ??= times.return - call;
    return attempt;
  }

  async close(): Promise<void> {
    await this.#session?.connection.close();
    this.#session = null;
  }

  async #send(connection: Connection, request: Request, phase: Phase, timeoutMs: number): Promise<Reply> {
    const { signal, forms, refusals } = this.#context;
    const replied = await withDeadline(timeoutMs, signal, async () =>
      ok(this.isRetired ? retired : await connection.ask(request)),
    );
    const given: Reply = replied.ok ? replied.value : { type: 'timeout', reason: replied.error };
    if (given.type === 'malformed' && given.mayFollowFault && phase !== 'first') return { ...given, type: 'error' };
    const reply = forms.weigh(request.type, given, this.node.name, phase === 'first');
    return request.type === 'read' ? refusals.weigh(reply) : reply;
  }

  /** A program gets extra time to start, but not so much that `settleWithin` leaves no time for a retry. */
  #timeoutMs(): number {
    const { timeoutMs, settleWithinMs, client } = this.#context.plan;
    if (this.isConnected || client.type === 'http') return timeoutMs;
    return timeoutMs + Math.min(2 * (this.#startMs ?? Infinity), settleWithinMs / 2);
  }

  #interpret({ type }: Request, reply: Reply): Pick<Attempt, 'reply' | 'answer' | 'error'> {
    if (reply.type !== 'ok') return { reply: reply.type, answer: null, error: reply.reason };
    const { workload, client } = this.#context.plan;
    const answer = answerOf(workload, type, reply.value);
    if (answer.ok) return { reply: 'ok', answer: answer.value, error: '' };
    const hint = client.type === 'http' ? 'set path to select a JSON field' : 'answer with {"value": …}';
    return { reply: 'malformed', answer: null, error: `${answer.error} (${hint})` };
  }
}

/** Resolves to `empty` if its node still returns a value for the key that it has served before, and so did not refuse. */
async function proven(
  empty: Reply,
  servedKey: string | undefined,
  send: (request: Request) => Promise<Reply>,
): Promise<Reply> {
  if (servedKey === undefined) return unproven;
  const control = await send({ type: 'read', key: servedKey });
  if (control.type !== 'ok') return control;
  return control.value === null ? unproven : empty;
}

/** Returns milliseconds on the clock of recordings, in whole microseconds. */
export function now(): number {
  return Math.round((performance.timeOrigin + performance.now()) * 1000) / 1000;
}

/** Returns `read k1 at db.2: status 503`, for example. */
export function attemptText(attempt: Attempt): string {
  const result = attempt.outcome === 'ok' ? ` returned ${shown(attempt.answer)}` : `: ${attempt.error}`;
  return `${requestText(attempt)} at ${attempt.node}${result}`;
}
