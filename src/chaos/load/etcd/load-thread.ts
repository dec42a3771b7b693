/** Runs the etcd load in a thread, and keeps it in step with restores and moved members. */
import type { Worker } from 'node:worker_threads';
import { SerialQueue } from '../../../base/async/serial-queue.ts';
import { startThread } from '../../../base/own-files.ts';
import { messageOf } from '../../../base/thrown.ts';
import { hrtimeOriginMs } from '../../clock.ts';
import type { LoadedCluster, LoadSpec } from './api.ts';
import { Tally } from './tally.ts';
import type { LoadCommand, LoadNews, LoadThreadData, NewEndpoints, ReadAcross, Visit } from './thread-protocol.ts';

export class LoadThread {
  readonly tally: Tally;
  readonly #cluster: LoadedCluster;
  /** The members that the clients use. A run may have several clusters. */
  readonly #memberNames: readonly string[];
  readonly #worker: Worker;
  readonly #done: Promise<LoadNews>;
  readonly #queue = new SerialQueue();
  #isDone = false;
  #isClosed = false;
  #visits = 0;

  /**
   * Resolves when the first operations start. From then on, the load does not keep an idle program alive.
   * Rejects if no member responds, or if the history cannot be written.
   */
  static async start(options: LoadSpec, cluster: LoadedCluster): Promise<LoadThread> {
    const load = new LoadThread(options, cluster);
    await load.#news('started');
    load.#worker.unref();
    return load;
  }

  private constructor(options: LoadSpec, cluster: LoadedCluster) {
    this.#cluster = cluster;
    this.#memberNames = cluster
      .members()
      .flatMap(({ name, endpoint }) => (options.target.endpoints.includes(endpoint) ? name : []));
    const tally = new Tally();
    this.tally = tally;
    const data: LoadThreadData = { options, hrtimeOriginMs: hrtimeOriginMs(), tally: tally.memory };
    this.#worker = startThread(options.program, { workerData: data, name: 'load' });
    // An error after the last news has nobody to tell.
    this.#worker.on('error', () => {});
    this.#done = this.#news('done');
    // A failure is reported only to the caller that waits for the end.
    this.#done.then(
      () => {
        this.#isDone = true;
      },
      () => {
        this.#isDone = true;
      },
    );
  }

  /** Call this when a member may have moved to a new address, or has been removed. */
  updateEndpoints(): void {
    const members = this.#cluster.members().filter(({ name }) => this.#memberNames.includes(name));
    if (members.length > 0)
      this.#worker.postMessage({ endpoints: members.map(({ endpoint }) => endpoint) } satisfies NewEndpoints);
  }

  /** See `LoadRun.readAcross`. `finish` reports any error of the load. */
  async readAcross(request: ReadAcross): Promise<void> {
    if (this.#isDone) return;
    this.#worker.postMessage(request);
    await this.#news('read').catch(() => {});
  }

  /** See `LoadRun.visit`. */
  async visit(endpoint: string, operation: Visit['operation']): Promise<string | null> {
    if (this.#isDone) return 'the load has ended';
    const id = this.#visits++;
    this.#worker.postMessage({ id, endpoint, operation } satisfies Visit);
    const isOwn = (news: LoadNews) => news.type === 'visited' && news.id === id;
    return this.#news('visited', isOwn).then((news) => (news.type === 'visited' ? news.error : null), messageOf);
  }

  /** Begins no operation until `signal` aborts. The watches go on. */
  restUntil(signal: AbortSignal): void {
    if (signal.aborted) return;
    this.#worker.postMessage('rest' satisfies LoadCommand);
    signal.addEventListener('abort', () => this.#worker.postMessage('work' satisfies LoadCommand));
  }

  /**
   * Suspends the clients while `restore` runs, and then begins a new part of the history. Unless a fault is active, the
   * previous part ends with final reads and hashes. `finish` reports any error of the load.
   */
  aroundRestore<T>(restore: () => Promise<T>): Promise<T> {
    return this.#queue.run(async () => {
      const hasFaults = await this.#cluster.hasFaults();
      this.#send(hasFaults ? 'close-part' : 'finish-part');
      await Promise.race([this.#news('suspended'), this.#done]).catch(() => {});
      try {
        return await restore();
      } finally {
        this.#send('resume');
        if (!this.#isClosed) this.#worker.unref();
      }
    });
  }

  /**
   * Stops the clients, reads every key and each member's hash, and resolves when the history is complete. The cluster
   * must be healed. Rejects if the cluster does not respond, or if the load has failed or is closed.
   * The result says which kind of operation no longer succeeds, or is null.
   */
  async finish(): Promise<string | null> {
    await this.#queue.done;
    if (!this.#isClosed) this.#send('finish');
    const news = await this.#done;
    if (this.#isClosed) throw new Error('the load was closed before its last reads');
    return news.type === 'done' ? news.regression : null;
  }

  /** Stops everything at once, without final reads. */
  async close(): Promise<void> {
    if (this.#isDone) return;
    this.#isClosed = true;
    this.#send('close');
    await this.#done.catch(() => {});
  }

  #send(command: LoadCommand): void {
    if (this.#isDone) return;
    this.#worker.ref();
    this.#worker.postMessage(command);
  }

  /** Resolves when the thread sends this message. Rejects if it fails or exits first. */
  #news(expected: LoadNews['type'], isWanted = (_news: LoadNews) => true): Promise<LoadNews> {
    return new Promise((resolve, reject) => {
      const leave = () => this.#worker.off('message', onNews).off('error', onError).off('exit', onExit);
      const fail = (reason: string) => {
        leave();
        reject(new Error(`the load has failed: ${reason}`));
      };
      const onError = (error: Error) => fail(error.message);
      const onExit = () => fail('its worker thread exited unexpectedly');
      const onNews = (news: LoadNews) => {
        if (news.type === 'failed') fail(news.reason);
        if (news.type !== expected || !isWanted(news)) return;
        leave();
        resolve(news);
      };
      this.#worker.on('message', onNews).on('error', onError).on('exit', onExit);
    });
  }

  watchWrites(): () => boolean {
    return this.tally.watchWrites();
  }
}
