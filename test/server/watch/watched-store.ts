/**
 * A store with watchers, for tests. Nothing happens by itself: the test decides when work goes on, who reads, and when a snapshot replaces the
 * store.
 */
import { giveUp, type Work } from '../../../src/base/async/work.ts';
import { revisionHeader } from '../../../src/etcd/proto/etcdserverpb-kv.ts';
import { encodeHeaderField } from '../../../src/etcd/proto/etcdserverpb-kv-responses.ts';
import {
  type WatchCreateRequest,
  watchCreateRequest,
  watchResponse,
} from '../../../src/etcd/proto/etcdserverpb-watch.ts';
import type { KvStore } from '../../../src/server/mvcc/store.ts';
import { WatchStream } from '../../../src/server/watch/watch-stream.ts';
import { WatchableStore } from '../../../src/server/watch/watchable-store.ts';
import type { BatchLimits } from '../../../src/server/watch/watcher-group.ts';
import { WatchChecks, type WatchedHistory } from '../../simulator/checks/watch-checks.ts';
import { type KeyChange, KeyHistory } from '../../simulator/model/key-history.ts';
import { commit, finishCompactions, type MemoryStore, memoryStore } from '../../support/member/memory-store.ts';

/** A transaction: the ranges that it deletes, and what it puts after that. */
export interface Write {
  readonly puts: readonly string[];
  readonly deletes: readonly { readonly key: string; readonly rangeEnd: string }[];
}

const bytes = (text: string): Uint8Array => Buffer.from(text, 'latin1');

export class WatchedStore implements WatchedHistory {
  readonly watchable: WatchableStore;
  readonly clients: Client[] = [];
  /** The leader has every write. The member has them too, unless it is cut off: then it gets them with the next snapshot. */
  readonly #keys = new KeyHistory();
  readonly #leader = memoryStore();
  #member: MemoryStore;
  isCutOff = false;
  #values = 0;
  readonly #scheduled: (() => void)[] = [];
  readonly #timers = new Set<{ readonly atMs: number; readonly callback: () => void }>();
  #nowMs = 0;
  readonly #jobs: { readonly work: Work<void>; readonly done: () => void }[] = [];

  constructor(limits: BatchLimits, keysAtOnce = 2) {
    this.#member = memoryStore();
    this.#member.store.keysAtOnce = keysAtOnce;
    this.watchable = new WatchableStore(this.store, {
      clock: {
        monotonicMs: () => this.#nowMs,
        after: (delayMs, callback) => {
          const timer = { atMs: this.#nowMs + delayMs, callback };
          this.#timers.add(timer);
          return { cancel: () => this.#timers.delete(timer) };
        },
      },
      run: (work, done) => {
        const job = { work, done };
        this.#jobs.push(job);
        return () => {
          giveUp(work);
          this.#jobs.splice(this.#jobs.indexOf(job), 1);
        };
      },
      schedule: (callback) => this.#scheduled.push(callback),
      header: (revision) => encodeHeaderField(revisionHeader(revision), null),
      limits,
    });
  }

  get changes(): readonly KeyChange[] {
    return this.#keys.changes;
  }

  get store(): KvStore {
    return this.#member.store;
  }

  get compactRevision(): number {
    return this.#leader.store.compactRevision;
  }

  /** Adds a client that reads by itself, or only after every `unreadMax` responses and when it is told to. */
  connect(unreadMax = Number.POSITIVE_INFINITY, fragmentBytesMax = 100): Client {
    const client = new Client(this, unreadMax, fragmentBytesMax);
    this.clients.push(client);
    return client;
  }

  write({ puts, deletes }: Write): void {
    const revision = this.#leader.store.revision + 1;
    const value = String(++this.#values);
    const first = this.changes.length;
    for (const { key, rangeEnd } of deletes)
      for (const found of this.#keys.range(key, rangeEnd, revision)) this.#keys.change(revision, found.key, null);
    for (const key of puts) {
      const { createRevision, version } = this.#keys.at(key, revision) ?? { createRevision: revision, version: 0 };
      const next = { value, createRevision, modRevision: revision, version: version + 1, lease: 0n };
      this.#keys.change(revision, key, next);
    }
    const written = this.changes.slice(first);
    for (const { store } of this.isCutOff ? [this.#leader] : [this.#leader, this.#member]) {
      const txn = store.beginWrite();
      for (const { key, version } of written) {
        if (version === null) txn.deleteRange(bytes(key), bytes(''));
        else txn.put(bytes(key), bytes(version.value), 0n);
      }
      txn.end();
    }
  }

  compact(revision: number): void {
    for (const { store } of this.isCutOff ? [this.#leader] : [this.#leader, this.#member]) store.compact(revision);
  }

  /** Does some of the compactions that were requested. */
  compactSome(): void {
    for (let steps = 0; steps < 4; steps++) this.#member.store.compactionStep();
    commit(this.#member);
  }

  /** Lets the member miss all writes until the next snapshot. */
  cutOff(): void {
    this.isCutOff = true;
  }

  /** Replaces the member's store by a copy of the leader's. */
  install(): void {
    finishCompactions(this.#leader);
    const { keysAtOnce } = this.store;
    const copy = memoryStore();
    const backend = this.#leader.backend.reopen();
    backend.onCommitted = () => copy.store.committed();
    const step = copy.store.beginRestore(backend);
    while (!step());
    copy.store.keysAtOnce = keysAtOnce;
    this.#member = { store: copy.store, backend };
    this.isCutOff = false;
    this.watchable.replace(copy.store);
  }

  /** Lets time pass. Returns false if nobody waits for it. */
  pass(ms = 1000): boolean {
    this.#nowMs += ms;
    const isAwaited = this.#timers.size > 0;
    for (const timer of this.#timers) {
      if (timer.atMs > this.#nowMs) continue;
      this.#timers.delete(timer);
      timer.callback();
    }
    return isAwaited;
  }

  /** Calls what was scheduled for the next turn. */
  turn(): void {
    for (const callback of this.#scheduled.splice(0)) callback();
  }

  /** Does one step of some work. Returns false if there is none. */
  step(choice = 0): boolean {
    const job = this.#jobs[choice % Math.max(1, this.#jobs.length)];
    if (job === undefined) return false;
    if (job.work.next().done === true) {
      this.#jobs.splice(this.#jobs.indexOf(job), 1);
      job.done();
    }
    return true;
  }

  /** Lets everybody read and everything be sent. */
  settle(): void {
    let isBusy = true;
    while (isBusy) {
      isBusy = this.#scheduled.length > 0;
      this.turn();
      isBusy = this.step() || isBusy;
      for (const client of this.clients) isBusy = client.read() || isBusy;
      isBusy = this.pass() || isBusy;
    }
  }
}

export class Client {
  readonly checks: WatchChecks;
  /** The promises that were broken. */
  readonly faults: string[] = [];
  readonly stream: WatchStream;
  /** All responses in short form. `a@3<2` is a change of `a` at revision 3 with its previous value from revision 2. */
  readonly responses: string[] = [];
  readonly #unreadMax: number;
  #unread = 0;

  constructor(watched: WatchedStore, unreadMax: number, fragmentBytesMax: number) {
    this.checks = new WatchChecks(watched, (fault) => this.faults.push(fault));
    this.#unreadMax = unreadMax;
    const write = (parts: readonly Uint8Array[]): boolean => {
      const response = watchResponse.decode(Buffer.concat(parts));
      const { watchId, created, canceled, compactRevision, fragment, events } = response;
      const words = [created && 'created', canceled && 'canceled', compactRevision && `compact ${compactRevision}`];
      const keys = events.map(
        ({ type, kv, prevKv }) =>
          `${type === 0 ? '' : '-'}${Buffer.from(kv?.key ?? '')}@${kv?.modRevision}${prevKv ? `<${prevKv.modRevision}` : ''}`,
      );
      const all = [watchId, ...words, fragment && 'fragment', ...keys, `(${response.header?.revision ?? 0})`];
      this.responses.push(all.filter((word) => typeof word === 'bigint' || word).join(' '));
      this.checks.receive(response);
      return ++this.#unread < unreadMax;
    };
    this.stream = new WatchStream(watched.watchable, { write }, fragmentBytesMax);
  }

  /** Creates a watcher. Fields that are not given are zero. */
  watch(key: string, rangeEnd = '', fields: Partial<WatchCreateRequest> = {}): void {
    const request = watchCreateRequest.create({ key: bytes(key), rangeEnd: bytes(rangeEnd), ...fields });
    this.checks.asks(request);
    this.stream.create(request);
  }

  /** Reads everything. Returns false if the stream was not full. */
  read(): boolean {
    const wasFull = this.#unread >= this.#unreadMax;
    this.#unread = 0;
    if (wasFull) this.stream.drained();
    return wasFull;
  }
}
