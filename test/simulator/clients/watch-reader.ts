/** One call of Watch, whose client reads at its own pace. Everything that it is told is checked. */
import type { Random } from '../../../src/base/ports.ts';
import {
  type WatchRequest,
  type WatchResponse,
  watchRequest,
  watchResponse,
} from '../../../src/etcd/proto/etcdserverpb-watch.ts';
import type { KvStore } from '../../../src/server/mvcc/store.ts';
import { noWatchId, WatchChecks, type WatchedHistory } from '../checks/watch-checks.ts';
import type { Cluster } from '../cluster.ts';
import type { StateModel } from '../model/state-model.ts';
import { Violation } from '../violation.ts';
import type { Machine } from '../world/machine.ts';
import { type Call, type CallListener, progressIntervalMs, type Services } from '../world/services.ts';
import type { ClientWatch } from './client-watch.ts';

/** How long a slow client takes at most for what it has got. */
const readMaxMs = 400;
/** The connection is lost after one in this many fragments. A member writes all of a response at once, so no fault comes between them. */
const lossOneIn = 16;

export interface WatchReaderPorts {
  /** Called with the number of events in each response. */
  received(events: number): void;
  ended(): void;
  /** Returns whether the client has nothing else to do than to read. */
  isIdle(): boolean;
}

export function historyOf(model: StateModel): WatchedHistory {
  return {
    changes: model.keys.changes,
    get compactRevision() {
      return model.after(model.appliedIndex).compactRevision;
    },
  };
}

export class WatchReader implements CallListener {
  readonly machine: Machine;
  readonly checks: WatchChecks;
  isFull = false;
  readonly #cluster: Cluster;
  readonly #random: Random;
  readonly #services: Services;
  readonly #ports: WatchReaderPorts;
  readonly #call: Call;
  /** The stream is full when the client has yet to read this many responses. */
  readonly #unreadMax: number;
  /** For each watcher, the store that had all its events when it was created. */
  readonly #promised = new Map<bigint, KvStore | null>();
  /** The watches that the member has created, by their ids, and those that it has yet to create. */
  readonly #created = new Map<bigint, ClientWatch>();
  readonly #asked: ClientWatch[] = [];
  /** When each watcher last got events. */
  readonly #eventsMs = new Map<bigint, number>();
  /** The start revision of the watcher that the member is creating. */
  #startRevision = 0;
  #unread = 0;
  #isClosed = false;

  constructor(cluster: Cluster, random: Random, machine: Machine, services: Services, ports: WatchReaderPorts) {
    this.machine = machine;
    this.checks = new WatchChecks(historyOf(cluster.checks.model), (broken) => this.#breaks(broken));
    this.#cluster = cluster;
    this.#random = random;
    this.#services = services;
    this.#ports = ports;
    this.#unreadMax = random.below(3) === 0 ? Number.POSITIVE_INFINITY : 1 + random.below(6);
    this.#call = services.call('/etcdserverpb.Watch/Watch', null, this);
  }

  get store(): KvStore {
    return this.#services.member.store;
  }

  /** The watches that have not ended. */
  get watches(): readonly ClientWatch[] {
    return [...this.#created.values(), ...this.#asked];
  }

  create(watch: ClientWatch): void {
    const createRequest = watch.resume();
    this.#asked.push(watch);
    this.checks.asks(createRequest);
    this.send({ createRequest });
  }

  send(request: Partial<WatchRequest>): void {
    if (this.#isClosed) return;
    this.#call.send(() => {
      this.#startRevision = request.createRequest?.startRevision ?? 0;
      return watchRequest.encode(watchRequest.create(request));
    });
  }

  close(): void {
    this.#isClosed = true;
    this.#call.cancel();
  }

  message(message: Uint8Array): void {
    if (this.#isClosed) return;
    const { world, checks } = this.#cluster;
    const response = watchResponse.decode(message);
    this.#ports.received(response.events.length);
    checks.verify(() => this.#checkCompaction(response));
    checks.verify(() => this.#checkQuiet(response));
    checks.compare(() => this.#receive(response));
    if (response.fragment && !this.#ports.isIdle() && this.#random.below(lossOneIn) === 0) {
      this.#isClosed = true;
      world.after(0, () => this.#ports.ended());
    }
    if (++this.#unread < this.#unreadMax || this.isFull || this.#ports.isIdle()) return;
    this.isFull = true;
    world.after(this.#random.below(readMaxMs), () => {
      this.#unread = 0;
      this.isFull = false;
      this.#call.drained();
    });
  }

  ended(): void {
    if (!this.#isClosed) this.#ports.ended();
  }

  #receive(response: WatchResponse): void {
    const { watchId, created } = response;
    this.checks.receive(response);
    if (created) {
      const watch = this.#asked.shift();
      if (watch?.take(response) === true) this.#created.set(watchId, watch);
      return;
    }
    for (const [id, watch] of this.#created)
      if ((watchId === id || watchId === noWatchId) && !watch.take(response)) this.#created.delete(id);
  }

  /** So little is written here that every stream has room for what a compaction deletes. Only a snapshot may take events away. */
  #checkCompaction({ watchId, created, compactRevision }: WatchResponse): void {
    const { store } = this;
    const isInTime = this.#startRevision === 0 || this.#startRevision >= store.compactRevision;
    if (created) this.#promised.set(watchId, isInTime ? store : null);
    else if (compactRevision > 0 && this.#promised.get(watchId) === store)
      this.#breaks(`a compaction ends watcher ${watchId}, which had come in time`);
  }

  /** Only a watcher that has had no events for a whole interval is told its progress unasked. After a pause, an interval may be short. */
  #checkQuiet({ watchId, created, canceled, events }: WatchResponse): void {
    const { nowMs } = this.#cluster.world;
    const eventsMs = this.#eventsMs.get(watchId) ?? 0;
    if (events.length > 0) this.#eventsMs.set(watchId, nowMs);
    else if (created || canceled) this.#eventsMs.delete(watchId);
    else if (eventsMs > this.machine.steadySinceMs && nowMs - eventsMs < progressIntervalMs - 1)
      this.#breaks(`watcher ${watchId} is told its progress ${Math.round(nowMs - eventsMs)} ms after its events`);
  }

  #breaks(promise: string): never {
    throw new Violation('watches', `${this.machine.name}: ${promise}`);
  }
}
