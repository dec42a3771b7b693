/** Reads the answers of a method that takes one request and streams its answers, such as Maintenance.Snapshot. */

import { Inbox } from '../../base/async/inbox.ts';
import type { MethodPath, RequestOf, ResponseOf } from '../proto/methods.ts';
import { Attempts } from './attempts.ts';
import type { CallFailure } from './call-failure.ts';
import { CallLimit } from './call-limit.ts';
import type { CallOptions, EtcdClient } from './etcd-client.ts';
import { StopSignal } from './stop-signal.ts';

export class ServerStream<Path extends MethodPath> implements AsyncIterable<Readonly<ResponseOf<Path>>> {
  readonly #inbox: Inbox<Readonly<ResponseOf<Path>>>;
  readonly #stopped: StopSignal;
  #failure: CallFailure | null = null;

  /** Starts to read. The caller takes the answers with `for await`, which ends with the call. */
  constructor(client: EtcdClient, path: Path, request: Partial<RequestOf<Path>>, options: CallOptions = {}) {
    this.#stopped = new StopSignal(options.signal ?? null);
    this.#inbox = new Inbox(this.#stopped.stop);
    void this.#run(client, path, request, options);
  }

  /** Why the call has failed, after the last answer. Null if it has not. */
  get failure(): CallFailure | null {
    return this.#failure;
  }

  [Symbol.asyncIterator](): AsyncIterator<Readonly<ResponseOf<Path>>, undefined> {
    return this.#inbox;
  }

  /** Until the first answer, the call is repeated like any other. */
  async #run(client: EtcdClient, path: Path, request: Partial<RequestOf<Path>>, options: CallOptions): Promise<void> {
    const { signal } = this.#stopped;
    const limit = new CallLimit(client.clock, { ...options, signal });
    const attempts = new Attempts(client.caller, path, limit);
    for (;;) {
      const { failure, wasAnswered } = await this.#read(client, path, request, {
        ...options,
        signal,
        timeoutMs: limit.remainingMs,
      });
      this.#failure = failure === null || wasAnswered ? failure : await attempts.after(failure, '');
      if (failure === null || this.#failure !== null) break;
    }
    if (signal.aborted) this.#failure = null;
    limit.release();
    this.#stopped.release();
    this.#inbox.end();
  }

  async #read(
    client: EtcdClient,
    path: Path,
    request: Partial<RequestOf<Path>>,
    options: CallOptions,
  ): Promise<{ readonly failure: CallFailure | null; readonly wasAnswered: boolean }> {
    let wasAnswered = false;
    let end = (_: CallFailure | null) => {};
    const ended = new Promise<CallFailure | null>((resolve) => {
      end = resolve;
    });
    const message = (answer: Readonly<ResponseOf<Path>>) => {
      wasAnswered = true;
      this.#inbox.put(answer);
    };
    const stream = await client.stream(path, { message, end: (failure) => end(failure) }, options);
    if (!stream.ok) return { failure: stream.error, wasAnswered };
    this.#inbox.follow(stream.value);
    stream.value.send(request);
    stream.value.finish();
    return { failure: await ended, wasAnswered };
  }
}
