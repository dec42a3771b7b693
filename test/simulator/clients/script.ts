/** A client that is written as a sequence of steps, each of which waits for an answer or for some time. */
import type { Random } from '../../../src/base/ports.ts';
import type { MethodPath, ResponseOf } from '../../../src/etcd/proto/methods.ts';
import type { Cluster } from '../cluster.ts';
import type { Machine } from '../world/machine.ts';
import { anyServer, type CallOptions, call, type Reply, type Request } from './channel.ts';

/** How long a client waits at most before it asks again, and how long it waits for an answer that it needs. */
const retryMaxMs = 300;
const insistMs = 3_000;

export class Script {
  readonly #cluster: Cluster;
  readonly #random: Random;
  #last: Machine | null = null;

  constructor(cluster: Cluster, random: Random) {
    this.#cluster = cluster;
    this.#random = random;
  }

  /** Runs steps. What they throw ends the run. */
  run(steps: Promise<void>): void {
    steps.catch((error: unknown) => this.#cluster.checks.crashed(error));
  }

  pause(maxMs: number): Promise<void> {
    return new Promise((done) => this.#cluster.world.after(this.#random.below(maxMs), done));
  }

  /** Makes a call, at another member than the last time. Resolves to null if there is no answer. */
  ask<Path extends MethodPath>(
    path: Path,
    request: Request<Path>,
    options: CallOptions,
  ): Promise<Reply<ResponseOf<Path>> | null> {
    return this.make((machine, done) => call(this.#cluster, machine, path, request, options, done));
  }

  /** Does the same with a function that makes the call. */
  make<Response>(
    begin: (machine: Machine, done: (reply: Reply<Response> | null) => void) => void,
  ): Promise<Reply<Response> | null> {
    const machine = anyServer(this.#cluster, this.#random, this.#last);
    if (machine === undefined) return this.pause(retryMaxMs).then(() => null);
    this.#last = machine;
    return new Promise((done) => begin(machine, done));
  }

  /** Repeats a call until `isDone` returns true. */
  async insist<Path extends MethodPath>(path: Path, request: Request<Path>, isDone: () => boolean): Promise<void> {
    while (!isDone()) {
      await this.ask(path, request, { timeoutMs: insistMs });
      if (!isDone()) await this.pause(retryMaxMs);
    }
  }
}
