/**
 * Sends requests to a chosen node through new clients, because the planned clients may be stuck at an absent leader.
 */
import { pause } from '../../../base/async/pause.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import { messageOf } from '../../../base/thrown.ts';
import { hasChanged, type Request } from '../../history/workloads/history.ts';
import {
  chosenWriteTimeoutMs,
  sequentialClients,
  shareWrites,
  type WriteOptions,
  type Written,
} from '../chosen-writes.ts';
import { attemptText, Client, type ClientContext } from './client.ts';
import type { Placement } from './placement.ts';
import { Readers, readersPerNode } from './readers.ts';
import type { Traffic } from './traffic/traffic.ts';

const retryMs = 100;
/** A new leader may serve stale reads only until it has committed its first entry, which takes a few milliseconds. */
const electionReadMs = 5;
/** A sequence stretches the time until that commit, and has no leader for long. The sequence's faults need the CPU. */
const sequenceReadMs = 40;
const burstClientsMax = 128;

export class Visits {
  readonly readers = new Readers();
  readonly #placements: readonly Placement[];
  readonly #traffic: Traffic;
  readonly #context: ClientContext;
  readonly #stopped: AbortSignal;
  readonly #running = new Set<Promise<unknown>>();

  /** No request begins after `stopped` has aborted. */
  constructor(placements: readonly Placement[], traffic: Traffic, context: ClientContext, stopped: AbortSignal) {
    this.#placements = placements;
    this.#traffic = traffic;
    this.#context = context;
    this.#stopped = stopped;
  }

  /** Resolves to the key of an acknowledged write, or to the error. Null if the workload cannot write there. */
  write(node: string): Promise<Result<string, string>> | null {
    // An acquire may block for as long as a planned client holds the lock.
    if (this.#context.plan.workload === 'lock') return null;
    return this.#visit(node, async (client) => {
      const attempts = await this.#traffic.tryAll(client, 'steps');
      const written = attempts.find(hasChanged);
      return written === undefined ? err(attempts.slice(-1).map(attemptText).join()) : ok(written.key);
    });
  }

  /** Sends `count` requests from `requestOf`. Null if the workload cannot write at this node. */
  askMany(
    node: string,
    count: number,
    options: Omit<WriteOptions, 'isAlone'> & { readonly isRead?: true },
    requestOf: () => Request,
  ): Promise<Written> | null {
    const { isBurst, isRead, signal } = options;
    const { workload, client: kind } = this.#context.plan;
    if (workload === 'lock' || !this.#placements.some((place) => place.node.name === node)) return null;
    const stopped = AbortSignal.any([signal, this.#stopped]);
    // Each client of a program is a process.
    const clients = isBurst && kind.type === 'http' ? burstClientsMax : sequentialClients;
    return shareWrites(count, clients, { ...options, signal: stopped }, async (use) => {
      const askAll = async (client: Client) => {
        await use(async () => {
          const attempt = await client.ask(requestOf(), 'steps', chosenWriteTimeoutMs);
          return attempt.outcome === 'ok' ? ok(undefined) : err(attemptText(attempt));
        });
        return ok('');
      };
      const lent = isRead ? this.readers.lend(node, stopped, askAll) : null;
      return lent === null ? this.#visit(node, askAll, stopped) : this.#tracked(lent);
    });
  }

  /**
   * Resolves when client programs are running at every node. The programs serve the reads of `askMany` until `signal`
   * aborts.
   */
  async prepareReads(key: string, signal: AbortSignal): Promise<void> {
    if (this.#context.plan.client.type === 'http') return;
    const stopped = AbortSignal.any([signal, this.#stopped]);
    const startAt = (node: string) => {
      const started = Promise.withResolvers<void>();
      const keep = (client: Client) => this.readers.keep(client, key, stopped, started.resolve).then(() => ok(''));
      return Promise.race([started.promise, this.#visit(node, keep, stopped)]);
    };
    await Promise.all(this.#nodes.flatMap((node) => Array.from({ length: readersPerNode }, () => startAt(node))));
  }

  /** Reads until the node responds. Resolves after the first attempt, and at once if the workload has no reads. */
  async read(node: string, key: string): Promise<void> {
    if (!this.#context.plan.operations.includes('read')) return;
    const asked = Promise.withResolvers<void>();
    const visit = this.#visit(node, async (client) => {
      for (; !this.#stopped.aborted; await pause(retryMs, this.#stopped)) {
        const { reply } = await client.ask({ type: 'read', key }, 'steps');
        asked.resolve();
        if (reply === 'ok' || reply === 'refused') break;
      }
      return ok(key);
    });
    await Promise.race([asked.promise, visit]);
  }

  /** Reads the key that `keyOf` returns at every node, again and again, until `signal` aborts. */
  keepReading(keyOf: () => string, signal: AbortSignal, isInSequence: boolean): void {
    const stopped = AbortSignal.any([signal, this.#stopped]);
    const pauseMs = isInSequence ? sequenceReadMs : electionReadMs;
    for (const node of this.#nodes)
      void this.#visit(node, async (client) => {
        while (!stopped.aborted) {
          await client.ask({ type: 'read', key: keyOf() }, 'steps');
          await pause(client.isConnected ? pauseMs : retryMs, stopped);
        }
        return ok('');
      });
  }

  /** Resolves when all requests are recorded, and their clients are closed. */
  async ended(): Promise<void> {
    await Promise.all(this.#running);
  }

  get #nodes(): readonly string[] {
    return [...new Set(this.#placements.map((place) => place.node.name))];
  }

  #visit(
    name: string,
    use: (client: Client) => Promise<Result<string, string>>,
    signal = this.#context.signal,
  ): Promise<Result<string, string>> | null {
    const place = this.#placements.find(({ node }) => node.name === name);
    if (place === undefined) return null;
    if (this.#stopped.aborted) return Promise.resolve(err('the load has ended'));
    const client = new Client(place.node, place.side, { ...this.#context, signal });
    return this.#tracked(use(client).finally(() => client.close()));
  }

  /** The promise never rejects: the planned clients report a history that cannot be written. */
  #tracked(requests: Promise<Result<string, string>>): Promise<Result<string, string>> {
    const visit: Promise<Result<string, string>> = requests
      .catch((error: unknown) => err(messageOf(error)))
      .finally(() => this.#running.delete(visit));
    this.#running.add(visit);
    return visit;
  }
}
