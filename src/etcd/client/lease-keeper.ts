/** Keeps leases alive over one stream for all of them, which continues on another server when its own is lost. */
import { type Timer, timerMsMax } from '../../base/ports.ts';
import type { LeaseKeepAliveRequest, LeaseKeepAliveResponse } from '../proto/etcdserverpb-lease.ts';
import type { ClientStream, EtcdClient } from './etcd-client.ts';
import { LeaseSchedule, repeatMs } from './lease-schedule.ts';
import { listenForAbort, StopSignal } from './stop-signal.ts';

export interface LeaseListener {
  /** The lease has been renewed. */
  renewed?(response: LeaseKeepAliveResponse): void;
  /** The lease has ended, or may have ended because no renewal was answered in time. This comes last. */
  lost(): void;
}

/** How long the first answer for a lease may take. */
const firstAnswerMs = 5000;

export class LeaseKeeper {
  readonly #client: EtcdClient;
  readonly #schedule = new LeaseSchedule(firstAnswerMs);
  readonly #listeners = new Map<bigint, Set<LeaseListener>>();
  readonly #stopped: StopSignal;
  #stream: ClientStream<LeaseKeepAliveRequest> | null = null;
  #isOpening = false;
  #timer: Timer | null = null;

  /** Does nothing until there is a lease. Ends with the client, if it is not closed before. */
  constructor(client: EtcdClient) {
    this.#client = client;
    this.#stopped = new StopSignal(client.closed);
    listenForAbort(this.#stopped.signal, () => this.#stop());
  }

  /** Renews the lease until it is lost, or until the returned function is called. */
  keep(id: bigint, listener: LeaseListener): () => void {
    const listeners = this.#listeners.get(id) ?? new Set();
    this.#listeners.set(id, listeners.add(listener));
    this.#schedule.add(id, this.#client.clock.monotonicMs());
    this.#work();
    return () => {
      listeners.delete(listener);
      if (listeners.size === 0 && this.#listeners.get(id) === listeners) this.#forget(id);
    };
  }

  /** Stops renewing. The leases end by themselves unless they are revoked. */
  close(): void {
    this.#stopped.stop();
    this.#stopped.release();
  }

  #stop(): void {
    for (const id of [...this.#listeners.keys()]) this.#forget(id);
  }

  #forget(id: bigint): void {
    this.#schedule.remove(id);
    this.#listeners.delete(id);
    if (this.#listeners.size > 0) return;
    this.#timer?.cancel();
    this.#timer = null;
    this.#stream?.finish();
    this.#stream = null;
  }

  /** Does what is due, and sets a timer for what is due next. */
  #work(): void {
    this.#timer?.cancel();
    const { clock } = this.#client;
    const nowMs = clock.monotonicMs();
    for (const id of this.#schedule.takeLost(nowMs)) this.#lose(id);
    if (this.#listeners.size === 0) return;
    if (this.#stream === null) this.#open();
    else for (const id of this.#schedule.takeDue(nowMs)) this.#stream.send({ id });
    const next = this.#schedule.nextMs();
    // Without a stream, leases stay due.
    const waitMs = this.#stream === null ? repeatMs : Math.max(0, (next ?? nowMs) - nowMs);
    this.#timer = clock.after(Math.min(waitMs, timerMsMax), () => this.#work());
  }

  #lose(id: bigint): void {
    const listeners = this.#listeners.get(id) ?? [];
    this.#forget(id);
    for (const listener of listeners) listener.lost();
  }

  #open(): void {
    if (this.#isOpening) return;
    this.#isOpening = true;
    let opened: ClientStream<LeaseKeepAliveRequest> | null = null;
    const handler = {
      message: (response: LeaseKeepAliveResponse) => this.#take(response),
      end: () => {
        if (this.#stream === opened) this.#stream = null;
      },
    };
    const options = { signal: this.#stopped.signal, requiresLeader: true };
    void this.#client.stream('/etcdserverpb.Lease/LeaseKeepAlive', handler, options).then((stream) => {
      this.#isOpening = false;
      if (!stream.ok) return;
      opened = stream.value;
      if (this.#listeners.size === 0) {
        opened.finish();
        return;
      }
      this.#stream = opened;
      this.#work();
    });
  }

  #take(response: LeaseKeepAliveResponse): void {
    const { id, ttl } = response;
    this.#schedule.answered(id, ttl, this.#client.clock.monotonicMs());
    if (ttl > 0) for (const listener of this.#listeners.get(id) ?? []) listener.renewed?.(response);
    this.#work();
  }
}
