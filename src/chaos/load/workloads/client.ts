/** One client of a workload. It asks for one operation at a time, writes it to the history, and starts anew when it is stuck. */
import { withDeadline } from '../../../base/deadline.ts';
import { ok } from '../../../base/result.ts';
import { answerOf } from '../../check/workloads/answer.ts';
import type { Answer, Operation, Phase, Request } from '../../check/workloads/history.ts';
import type { Connection, Reply, StoreNode, WorkloadPlan } from './plan.ts';

/** An operation that is over. */
export interface Attempt
  extends Request,
    Pick<Operation, 'client' | 'node' | 'phase' | 'outcome' | 'answer' | 'error'> {
  readonly call: number;
  readonly return: number;
  /** Whether the answer made no sense. `error` says why. */
  readonly isMistake: boolean;
}

export interface ClientContext {
  readonly plan: WorkloadPlan;
  /** Ends every wait. */
  readonly signal: AbortSignal;
  record(attempt: Attempt): void;
  /** Returns a number that no other client has had. */
  newNumber(): number;
}

export class Client {
  readonly node: StoreNode;
  readonly #side: 'outside' | 'inside';
  readonly #context: ClientContext;
  /** Each connection has a name of its own, because a store owes it nothing of what the one before has seen. */
  #session: { readonly name: string; readonly connection: Connection } | null = null;
  /** How long the first answer took, which includes the start of a program. */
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
  async ask(request: Request, phase: Phase): Promise<Attempt> {
    const { signal, record, newNumber } = this.#context;
    if (signal.aborted) throw new Error('the run has ended before the final reads');
    const timeoutMs = this.#timeoutMs();
    this.#session ??= { name: `c${newNumber()}`, connection: this.node.connect(this.#side) };
    const { name, connection } = this.#session;
    const call = now();
    const replied = await withDeadline(timeoutMs, signal, async () => ok(await connection.ask(request)));
    const times = { call, return: now() };
    const { type, ...result } = this.#read(
      request,
      replied.ok ? replied.value : { type: 'gone', reason: replied.error },
    );
    // A node may refuse to serve, as a follower does. But it has to be there in the first pass, and in the end.
    const isFailed = type === 'failed' || (type === 'unsent' && phase === 'steps');
    const outcome = type === 'ok' ? type : isFailed ? 'failed' : 'unknown';
    const who = { client: name, node: this.node.name };
    const attempt: Attempt = { ...request, ...who, phase, ...times, outcome, ...result, isMistake: type === 'mistake' };
    record(attempt);
    if (type === 'gone' || type === 'mistake') await this.close();
    else this.#startMs ??= times.return - call;
    return attempt;
  }

  async close(): Promise<void> {
    await this.#session?.connection.close();
    this.#session = null;
  }

  /** A program gets extra time to start, or a slow one would be replaced before each first answer. But there must be time for another try. */
  #timeoutMs(): number {
    const { timeoutMs, settleWithinMs, client } = this.#context.plan;
    if (this.isConnected || client.type === 'http') return timeoutMs;
    return timeoutMs + Math.min(2 * (this.#startMs ?? Infinity), settleWithinMs / 2);
  }

  #read({ type }: Request, reply: Reply): { type: Reply['type']; answer: Answer; error: string } {
    if (reply.type !== 'ok') return { type: reply.type, answer: null, error: reply.reason };
    const { workload, client } = this.#context.plan;
    const answer = answerOf(workload, type, reply.value);
    if (answer.ok) return { type: 'ok', answer: answer.value, error: '' };
    const hint = client.type === 'http' ? 'path picks a field of JSON' : 'answer with {"value": …}';
    return { type: 'mistake', answer: null, error: `${answer.error} (${hint})` };
  }
}

/** Returns milliseconds on the clock of recordings, in whole microseconds. */
function now(): number {
  return Math.round((performance.timeOrigin + performance.now()) * 1000) / 1000;
}
