/**
 * Tries each operation before the first fault. An error here is most likely a mistake in the client, which would
 * otherwise look like a bug of the store. Reads may lag, so each is repeated until it shows the write before it.
 */

import { pause } from '../../../base/async/pause.ts';
import { fingerprint } from '../../history/workloads/answer.ts';
import { requestText } from '../../history/workloads/describe.ts';
import type { Answer, OperationType, Request } from '../../history/workloads/history.ts';
import { attemptText, type Client, type ClientContext } from './client.ts';
import type { Attempt } from './plan.ts';
import { keyAt, type Requests, releaseAfter } from './requests.ts';
import { ambiguityAdvice, ambiguityWarning, refusalWarning, responseAdvice } from './response-advice.ts';
import { haveSameShape } from './response-forms.ts';

const retryMs = 200;
/** After this many errors in a row, a program counts as broken, or a node as a follower. */
const errorsMax = 5;
const key = keyAt(0);
const emptyAnswers = { register: null, set: [], counter: 0, queue: null, lock: null };

/** What the first pass has learned about the responses of the store. */
export interface Learned {
  /** Whether a node refuses a read with a response that cannot be told from the one for no value. */
  readonly isAmbiguous: boolean;
  readonly warnings: readonly string[];
}

export class FirstPass {
  readonly #clients: readonly Client[];
  readonly #requests: Requests;
  readonly #context: ClientContext;
  /** The place of the client that has succeeded last. Only a leader may take operations. */
  #turn = 0;
  /** Whether any node has served a request. */
  #isServed = false;
  /** The values that may be in the store, because their writes got no response. */
  readonly #uncertainValues: unknown[] = [];

  constructor(clients: readonly Client[], requests: Requests, context: ClientContext) {
    this.#clients = clients;
    this.#requests = requests;
    this.#context = context;
  }

  /** Rejects with the client's error. */
  async run(): Promise<Learned> {
    const { plan } = this.#context;
    const refused = await this.#greetAll();
    const ambiguous = await (plan.workload === 'lock' ? this.#lock().then(() => undefined) : this.#tryValues());
    const warnings = [
      ...refused.map((read) => refusalWarning(read, plan)),
      ...(ambiguous === undefined ? [] : [ambiguityWarning(ambiguous, plan)]),
    ];
    return { isAmbiguous: ambiguous !== undefined, warnings: [...new Set(warnings)] };
  }

  /** Resolves to a read whose refusal cannot be told from no value, if there is one. */
  async #tryValues(): Promise<Attempt | undefined> {
    const { workload } = this.#context.plan;
    const type = workload === 'register' ? 'write' : workload === 'queue' ? 'enqueue' : 'add';
    const written = await this.#change(type);
    if (this.#context.plan.keys !== 1) {
      const other = await this.#untilServed(() => this.#query(keyAt(1)));
      if (!this.#isEmpty(other.answer))
        throw firstPassError(other, `only ${key} was written: include the key in the operation, or set keys: 1`);
    }
    await this.#expectShown(written);
    if (this.#context.plan.operations.includes('cas')) await this.#swap(String(written.value));
    if (this.#context.plan.operations.includes('remove')) await this.#remove();
    const empty = this.#context.refusals.undecided;
    if (empty === undefined) return undefined;
    const clients = new Map(this.#clients.map((client) => [client.node, client])).values();
    const reads = await Promise.all([...clients].map((client) => this.#ambiguousReadAt(client, empty, written)));
    return reads.find((read) => read !== undefined);
  }

  /**
   * Resolves to the node's read of the written key if that looks like `empty`, and the node takes no write either. A
   * missing field may also show a replica that gets no data, so it takes a refused write with the same status too.
   */
  async #ambiguousReadAt(client: Client, empty: Attempt, written: Attempt): Promise<Attempt | undefined> {
    const { plan } = this.#context;
    const isClear = ({ inference }: Attempt) => inference === undefined;
    const read = await this.#repeat([client], () => this.#query(key), isClear, plan.timeoutMs);
    const isAlike = ({ exchange }: Attempt) => exchange?.status === empty.exchange?.status;
    if (isClear(read) && (read.outcome === 'ok' || empty.inference === 'rule' || !isAlike(read))) return undefined;
    const write = await client.ask(this.#requests.fresh(written.type, this.#requests.key()), 'first');
    if (write.outcome !== 'ok') return read.inference === 'rule' || isAlike(write) ? read : undefined;
    if (haveSameShape(write, written)) return undefined;
    throw firstPassError(
      write,
      'this node serves no read, and its response is unlike that to a write which was read back',
      responseAdvice(write, []),
      responseAdvice(written, ['done']),
    );
  }

  /** Waits until each client gets a response from its node. Resolves to the errors of reads that count as refusals. */
  async #greetAll(): Promise<readonly Attempt[]> {
    const greetings = await Promise.all(this.#clients.map((client) => this.#greet(client)));
    const silent = greetings.find((attempt) => attempt.outcome === 'unknown' && !this.#mayBeFollower(attempt));
    if (silent !== undefined) throw firstPassError(silent, this.#hintOn(silent));
    const refused = greetings.filter(({ type, outcome }) => type === 'read' && outcome === 'unknown');
    for (const { exchange } of refused) if (exchange !== undefined) this.#context.refusals.add(exchange);
    return refused;
  }

  /**
   * A follower may reject a request with an ordinary error while the leader serves it. Queues and locks have only writes.
   * Outside a declared cluster, a node that serves no read is more likely to be starting, or to be set up wrongly.
   */
  #mayBeFollower({ type, reply, node, exchange }: Attempt): boolean {
    if (type !== 'read') return this.#isServed && (reply === 'error' || reply === 'exited');
    const isMember = this.#clients.some((client) => client.node.name === node && client.node.isMember);
    return this.#isServed && isMember && reply === 'error' && exchange !== undefined;
  }

  async #greet(client: Client): Promise<Attempt> {
    const isLock = this.#context.plan.workload === 'lock';
    const next = () => (isLock ? this.#requests.fresh('acquire', key) : this.#query(key));
    let errors = 0;
    const done = await this.#repeat(
      [client],
      next,
      (attempt) => attempt.outcome !== 'unknown' || (this.#mayBeFollower(attempt) && ++errors === errorsMax),
    );
    this.#isServed ||= done.outcome === 'ok';
    if (!isLock && done.outcome === 'ok' && !this.#isEmpty(done.answer))
      throw firstPassError(
        done,
        'nothing was written yet: answer null or 404, and keep data in $CLUSTERCTL_STATE_DIR',
        responseAdvice(done, ['empty', 'failed']),
      );
    return done;
  }

  async #expectShown(written: Attempt, before?: string): Promise<void> {
    const isNew = (answer: Answer) => !this.#isEmpty(answer) && answer !== before;
    const read = await this.#untilServed(() => this.#query(key), isNew);
    const { answer } = read;
    const possible = [written.value, ...this.#uncertainValues];
    const fits =
      typeof answer === 'number'
        ? answer > 0 && answer <= possible.length
        : [answer].flat().every((value) => possible.includes(value));
    if (!isNew(answer) || !fits)
      throw firstPassError(
        read,
        `expected the effect of ${requestText(written)}`,
        responseAdvice(written, ['failed']),
        responseAdvice(read, []),
      );
    this.#context.forms.confirm(written);
  }

  async #swap(current: string): Promise<void> {
    const wrong = await this.#change('cas', { expected: '0' });
    if (wrong.answer === true)
      throw firstPassError(
        wrong,
        'a cas with a wrong expected value must fail: respond with false, 409 or 412',
        this.#withoutCas,
        responseAdvice(wrong, ['failed']),
      );
    const right = await this.#change('cas', { expected: current });
    if (right.answer === true) await this.#expectShown(right, current);
    else if (this.#uncertainValues.length === 0)
      throw firstPassError(
        right,
        'a cas with the current value must succeed: respond with true or 200',
        this.#withoutCas,
        responseAdvice(right, []),
      );
  }

  async #remove(): Promise<void> {
    const removed = await this.#untilServed(async () => ({
      type: 'remove',
      key,
      value: (await this.#change('add')).value,
    }));
    const isGone = (answer: Answer) => ![answer].flat().includes(String(removed.value));
    const read = await this.#untilServed(() => this.#query(key), isGone);
    if (!isGone(read.answer)) throw firstPassError(read, `expected the effect of ${requestText(removed)}`);
  }

  /** The greetings have taken and released the lock, so it has to be free. */
  async #lock(): Promise<void> {
    const taken = await this.#untilServed(() => this.#requests.fresh('acquire', key), Boolean);
    if (taken.answer === false)
      throw firstPassError(
        taken,
        'every holder has released the lock, so it should be free: check the release operation',
      );
  }

  #change(type: OperationType, fields: Partial<Request> = {}): Promise<Attempt> {
    return this.#untilServed(() => ({ ...this.#requests.fresh(type, key), ...fields }));
  }

  /** Resolves to the first wanted response, or to the last response on timeout. Rejects if there is none. */
  async #untilServed(next: () => Request | Promise<Request>, isWanted = (_: Answer) => true, clients = this.#clients) {
    const done = await this.#repeat(clients, next, ({ outcome, answer }) => outcome === 'ok' && isWanted(answer));
    if (done.outcome !== 'ok') throw firstPassError(done, this.#hintOn(done));
    return done;
  }

  async #repeat(
    clients: readonly Client[],
    next: () => Request | Promise<Request>,
    isEnough: (done: Attempt) => boolean,
    withinMs = this.#context.plan.settleWithinMs,
  ): Promise<Attempt> {
    const { plan, signal } = this.#context;
    const endMs = performance.now() + withinMs;
    for (let exits = 0; ; await pause(retryMs, signal)) {
      const request = await next();
      const client = clients[this.#turn % clients.length] as Client; // there is at least one
      const done = await client.ask(request, 'first');
      if (done.reply === 'malformed')
        throw firstPassError(
          done,
          done.type === 'cas' ? this.#withoutCas : '',
          responseAdvice(done, ['failed', 'empty']),
        );
      if (plan.client.type === 'program' && !client.isConnected && ++exits === errorsMax + clients.length - 1)
        return done;
      if (done.outcome === 'unknown' && done.value !== undefined) this.#uncertainValues.push(done.value);
      if (done.outcome !== 'ok') this.#turn++;
      const release = done.type === 'acquire' ? releaseAfter(done) : null;
      if (release !== null && done.outcome === 'ok') await this.#untilServed(() => release, undefined, [client]);
      else if (release !== null) await client.ask(release, 'first');
      if (isEnough(done) || performance.now() >= endMs) return done;
    }
  }

  #query(about: string): Request {
    return { type: this.#context.plan.workload === 'queue' ? 'dequeue' : 'read', key: about };
  }

  #isEmpty(answer: Answer): boolean {
    return fingerprint(answer) === fingerprint(emptyAnswers[this.#context.plan.workload]);
  }

  #hintOn(done: Attempt): string {
    const { type, reply } = done;
    const { client, settleWithinMs } = this.#context.plan;
    const tried = `tried for ${settleWithinMs / 1_000} s, which load.settleWithin sets`;
    if (client.type === 'http')
      return joined([
        tried,
        responseAdvice(done, reply === 'error' ? ['failed', 'empty', 'done'] : []),
        (reply === 'refused' || reply === 'error') &&
        done.type === 'read' &&
        !this.#isServed &&
        done.exchange !== undefined
          ? ambiguityAdvice
          : '',
      ]);
    if (reply === 'timeout') return `end each answer with a line feed, and flush it; ${tried}`;
    if (type === 'cas') return this.#withoutCas;
    return reply === 'error'
      ? 'if that means that nothing was done, as from a follower, respond with {"failed": "…"} instead of error'
      : '';
  }

  get #withoutCas(): string {
    return this.#context.plan.client.type === 'http'
      ? ''
      : 'for a client without cas, set load.operations: [read, write]';
  }
}

function firstPassError(done: Attempt, ...hints: readonly string[]): Error {
  const hint = joined(hints);
  return new Error(`before any fault, ${attemptText(done)}${hint === '' ? '' : ` (${hint})`}`);
}

function joined(hints: readonly string[]): string {
  return hints.filter((hint) => hint !== '').join('; ');
}
