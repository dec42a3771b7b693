/**
 * Runs a workload: the first pass, the clients during the steps, and the final reads. It needs no thread of its own. A delay in this one
 * only makes an operation look longer, which can never fail a correct store.
 */
import { pause } from '../../../base/pause.ts';
import { pollUntil } from '../../../base/poll-until.ts';
import { requestText } from '../../check/workloads/describe.ts';
import { hasChanged } from '../../check/workloads/history.ts';
import { HistoryFile } from '../history-file.ts';
import { Pause } from '../pause.ts';
import { type Attempt, Client, type ClientContext } from './client.ts';
import { drain, readUntilAgreed } from './final-reads.ts';
import { FirstPass } from './first-pass.ts';
import type { StoreNode, WorkloadPlan } from './plan.ts';
import { Requests, releaseAfter } from './requests.ts';

export interface WorkloadSpec {
  readonly plan: WorkloadPlan;
  readonly nodes: readonly StoreNode[];
  readonly seed: number;
  /** The file that gets the history. */
  readonly history: string;
}

/** A client that has ended is replaced after this time, so that one which crashes at once does not take a whole CPU. */
const restartMs = 500;

export class WorkloadRun {
  readonly #spec: WorkloadSpec;
  readonly #file: HistoryFile;
  readonly #requests: Requests;
  readonly #context: ClientContext;
  /** The first ones are one at each node. They do the final reads, so they exist even if the plan has fewer. */
  readonly #clients: readonly Client[];
  /** How many clients work during the steps, and how many of those write. */
  readonly #count: number;
  readonly #writers: number;
  readonly #steps = new Pause();
  readonly #life = new Pause();
  #loops: Promise<PromiseSettledResult<void>[]> = Promise.resolve([]);
  #hasChanged = false;

  /** Throws if the plan has too few clients, or if the history cannot be written. */
  constructor(spec: WorkloadSpec) {
    const { plan, nodes, seed, history } = spec;
    const sides = plan.from === 'both' ? (['outside', 'inside'] as const) : [plan.from];
    const places = sides.flatMap((side) => nodes.map((node) => ({ node, side })));
    this.#count = plan.clients ?? 2 * places.length;
    if (sides.length > 1 && this.#count < places.length)
      throw new Error(`from: both needs two clients for each node: set clients to ${places.length} or more`);
    // Some clients only read. At a node that is cut off, the others are stuck in their writes, and would miss its stale reads.
    const hasReaders = plan.operations.includes('read');
    this.#writers = hasReaders ? Math.max(places.length, Math.ceil(this.#count / 2)) : this.#count;
    this.#spec = spec;
    this.#requests = new Requests(plan, seed);
    this.#file = new HistoryFile(history);
    this.#file.write({ version: 1, workload: plan.workload, ...plan.guarantees });
    let numbers = 0;
    this.#context = { plan, signal: this.#life.signal, record: (one) => this.#record(one), newNumber: () => ++numbers };
    this.#clients = Array.from({ length: Math.ceil(this.#count / places.length) }, () => places)
      .flat()
      .slice(0, Math.max(this.#count, nodes.length))
      .map(({ node, side }) => new Client(node, side, this.#context));
  }

  /** Resolves when the clients are at work. Rejects with what the first pass has found. */
  async start(): Promise<void> {
    await new FirstPass(this.#clients, this.#requests, this.#context).run();
    const working = this.#clients.slice(0, this.#count);
    this.#loops = Promise.allSettled(
      working.map((one, at) => this.#work(one, at < this.#writers ? 'writer' : 'reader')),
    );
  }

  /** Resolves when the history is complete on disk. The faults must be healed before. */
  async finish(): Promise<void> {
    const { plan, nodes } = this.#spec;
    // Very short steps may be over before the first write.
    await pollUntil(() => this.#hasChanged, { timeoutMs: plan.timeoutMs, signal: this.#life.signal });
    this.#steps.end();
    for (const loop of await this.#loops) if (loop.status === 'rejected') throw loop.reason;
    const readers = this.#clients.slice(0, nodes.length);
    // A client that stays connected to a queue may hold back values that it has fetched ahead.
    await Promise.all(this.#clients.slice(nodes.length).map((client) => client.close()));
    if (plan.workload === 'queue') await drain(readers, this.#requests, this.#context);
    else if (plan.workload !== 'lock') await readUntilAgreed(readers, this.#requests, this.#context);
    await this.close();
  }

  /** Ends all waits, so that `start` and `finish` reject. */
  cancel(): void {
    this.#steps.end();
    this.#life.end();
  }

  /** Safe to repeat. */
  async close(): Promise<void> {
    this.cancel();
    await this.#loops;
    await Promise.all(this.#clients.map((client) => client.close()));
    this.#file.close();
  }

  async #work(client: Client, role: 'writer' | 'reader'): Promise<void> {
    const meanMs = (1_000 * this.#count) / this.#spec.plan.perSecond;
    let last: Attempt | null = null;
    while (!this.#steps.isOver) {
      const dueMs = performance.now() + this.#requests.around(meanMs);
      const request = role === 'writer' ? this.#requests.next(last) : this.#requests.nextRead();
      if (request !== null) last = await client.ask(request, 'steps');
      await pause(Math.max(dueMs - performance.now(), client.isConnected ? 0 : restartMs), this.#steps.signal);
    }
    const release = last && releaseAfter(last);
    if (release !== null) await client.ask(release, 'steps');
  }

  #record(attempt: Attempt): void {
    const { isMistake, phase, answer, error, ...line } = attempt;
    this.#requests.learn(attempt);
    this.#hasChanged ||= phase === 'steps' && hasChanged(attempt);
    this.#file.write({
      ...line,
      ...(line.outcome === 'ok' ? { answer } : { error }),
      ...(phase !== 'steps' && { phase }),
    });
    if (isMistake) this.#file.write({ type: 'mistake', text: `${requestText(attempt)} at ${line.node}: ${error}` });
  }
}
