/** Starts a load in a thread of its own. */
import type { Worker } from 'node:worker_threads';
import { startThread } from '../../../base/own-files.ts';
import { Turns } from '../../../base/turns.ts';
import { hrtimeOriginMs } from '../../clock.ts';
import type { LoadSpec, LoadTally, RunningLoad } from './api.ts';
import { Tally } from './tally.ts';
import type { LoadCommand, LoadNews, LoadThreadData, NewEndpoints } from './thread-protocol.ts';

/**
 * Resolves when the first operations start. From then on, the load does not keep a program alive that has nothing else to do.
 * Rejects if no member answers, or if the history cannot be written.
 */
export async function startLoad(options: LoadSpec): Promise<RunningLoad> {
  const load = new LoadThread(options);
  await load.started;
  load.hold(false);
  return load;
}

class LoadThread implements RunningLoad {
  readonly tally: LoadTally;
  readonly started: Promise<void>;
  readonly #worker: Worker;
  readonly #done: Promise<void>;
  readonly #turns = new Turns();
  #restores = 0;
  #isDone = false;
  #isClosed = false;

  constructor(options: LoadSpec) {
    const tally = new Tally();
    this.tally = tally;
    const data: LoadThreadData = { options, hrtimeOriginMs: hrtimeOriginMs(), tally: tally.memory };
    this.#worker = startThread(options.program, { workerData: data, name: 'load' });
    this.started = this.#news('started');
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

  /** Sets whether the load keeps this process alive. */
  hold(isHeld: boolean): void {
    if (isHeld) this.#worker.ref();
    else this.#worker.unref();
  }

  setEndpoints(endpoints: readonly string[]): void {
    this.#worker.postMessage({ endpoints } satisfies NewEndpoints);
  }

  get restores(): number {
    return this.#restores;
  }

  restoring<T>(cluster: 'whole' | 'broken', restore: () => Promise<T>): Promise<T> {
    this.#restores++;
    return this.#turns.take(async () => {
      // The thread tells nothing else at this time, except that it is over.
      const told = new Promise((resolve) => this.#worker.once('message', resolve));
      this.#send(cluster === 'whole' ? 'finish-part' : 'close-part');
      await Promise.race([told, this.#done.catch(() => {})]);
      try {
        return await restore();
      } finally {
        this.#send('resume');
        if (!this.#isClosed) this.hold(false);
      }
    });
  }

  async finish(): Promise<void> {
    await this.#turns.done;
    if (!this.#isClosed) this.#send('finish');
    await this.#done;
    if (this.#isClosed) throw new Error('the load was closed before its last reads');
  }

  async close(): Promise<void> {
    if (this.#isDone) return;
    this.#isClosed = true;
    this.#send('close');
    await this.#done.catch(() => {});
  }

  #send(command: LoadCommand): void {
    if (this.#isDone) return;
    this.hold(true);
    this.#worker.postMessage(command);
  }

  /** Resolves when the thread tells this. Rejects if it fails or ends before. */
  #news(expected: LoadNews['type']): Promise<void> {
    return new Promise((resolve, reject) => {
      const fail = (reason: string) => reject(new Error(`the load has failed: ${reason}`));
      this.#worker.on('message', (news: LoadNews) => {
        if (news.type === expected) resolve();
        else if (news.type === 'failed') fail(news.reason);
      });
      this.#worker.once('error', (error) => fail(error.message));
      this.#worker.once('exit', () => fail('its thread has ended'));
    });
  }
}
