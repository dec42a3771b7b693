/** One watch of the product's client, which lasts from one stream to the next. What the application gets is checked like a single stream. */
import { WatchCursor } from '../../../src/etcd/client/watch-cursor.ts';
import type { WatchCreateRequest, WatchResponse } from '../../../src/etcd/proto/etcdserverpb-watch.ts';
import { WatchChecks, type WatchedHistory } from '../checks/watch-checks.ts';
import { Violation } from '../violation.ts';

/** Each stream has its own id for the watch. */
const watchId = 0n;

export class ClientWatch {
  readonly #cursor: WatchCursor;
  readonly #checks: WatchChecks;
  #wasCreated = false;

  constructor(request: WatchCreateRequest, history: WatchedHistory) {
    this.#cursor = new WatchCursor(request);
    this.#checks = new WatchChecks(history, (broken) => {
      throw new Violation('watches', `in the application, ${broken}`);
    });
    this.#checks.asks({ ...request, watchId });
  }

  /** Returns the request for the next stream. */
  resume(): WatchCreateRequest {
    return this.#cursor.resume();
  }

  /** Returns false if the watch has ended. */
  take(response: WatchResponse): boolean {
    const news = this.#cursor.take(response);
    if (news.type === 'cancelled') return false;
    if (news.type === 'none' || (news.type === 'created' && this.#wasCreated)) return true;
    this.#wasCreated = true;
    this.#checks.receive({ ...news.response, watchId });
    return true;
  }
}
