/**
 * Clients that watch keys, from any revision on. Some read slowly. When a stream ends, or its client gives up on it, the watchers continue at
 * another member where the product's client would.
 */
import type { Random } from '../../../src/base/ports.ts';
import { type WatchCreateRequest, watchCreateRequest } from '../../../src/etcd/proto/etcdserverpb-watch.ts';
import type { Cluster } from '../cluster.ts';
import { oneOf } from '../one-of.ts';
import { Violation } from '../violation.ts';
import type { Machine } from '../world/machine.ts';
import { anyServer } from './channel.ts';
import { ClientWatch } from './client-watch.ts';
import { Requests } from './requests.ts';
import { historyOf, WatchReader } from './watch-reader.ts';

const clients = 3;
/** The most watchers of one client. */
const watchersMax = 6;
/** Clients that choose the ids of their watchers take one of this many, and may take one twice. */
const idsMax = 6;
/** How many things a client does soon after a burst of requests or an upheaval, and within which time. */
const actions = 3;
const actionsMs = 400;
/** How long a client waits at most until it connects again. */
const reconnectMaxMs = 200;
const zero = Buffer.from([0]);

export class WatchClients {
  readonly #cluster: Cluster;
  readonly #clients: readonly WatchClient[];

  constructor(cluster: Cluster, random: Random, keys: readonly string[]) {
    this.#cluster = cluster;
    const texts = new Requests(random, keys);
    this.#clients = Array.from({ length: clients }, () => new WatchClient(cluster, random, texts));
  }

  /** The number of events that clients have got. */
  get events(): number {
    return this.#clients.reduce((sum, { events }) => sum + events, 0);
  }

  /** Lets the clients do nothing more than read at once, and connect again. */
  stop(): void {
    for (const client of this.#clients) client.isStopped = true;
  }

  /** Whether all clients of these machines have got everything, and were told so if they want to know. */
  areDone(machines: readonly Machine[]): boolean {
    return this.#clients.every((client) => client.isUpToDate(machines));
  }

  close(): void {
    for (const client of this.#clients) client.close();
  }

  /** Checks that members keep nothing for streams that are closed. */
  checkClosed(): void {
    for (const { name, member } of this.#cluster.running()) {
      const { streams = 0, watchers = 0, slowWatchers = 0 } = member?.watchable ?? {};
      if (streams !== 0 || watchers !== 0 || slowWatchers !== 0)
        throw new Violation('watches', `${name} keeps ${streams} streams, ${watchers} watchers, ${slowWatchers} slow`);
    }
  }
}

class WatchClient {
  events = 0;
  isStopped = false;
  readonly #cluster: Cluster;
  readonly #random: Random;
  readonly #texts: Requests;
  /** Null while the client has no connection. */
  #stream: WatchReader | null = null;
  #last: WatchCreateRequest | null = null;
  #isClosed = false;

  constructor(cluster: Cluster, random: Random, texts: Requests) {
    this.#cluster = cluster;
    this.#random = random;
    this.#texts = texts;
    const actSoon = (): void => {
      for (let count = actions; count > 0 && !this.isStopped; count--)
        cluster.world.after(random.below(actionsMs), () => this.#act());
    };
    cluster.onBurst.add(actSoon);
    cluster.onUpheaval.add((machine) => {
      const stream = this.#stream;
      if (machine !== stream?.machine) return;
      actSoon();
      for (let count = actions; count > 0; count--)
        cluster.world.after(random.below(actionsMs), () => stream.send({ progressRequest: {} }));
    });
    this.#connect([new ClientWatch(this.#request(1, 0), historyOf(cluster.checks.model))], null);
  }

  isUpToDate(machines: readonly Machine[]): boolean {
    const stream = this.#stream;
    if (stream === null) return this.#isClosed;
    const { checks, machine } = stream;
    const { newest } = this.#cluster.checks.model.keys;
    return !machines.includes(machine) || (checks.haveReached(newest) && checks.isComplete);
  }

  close(): void {
    this.#isClosed = true;
    this.#stream?.close();
    this.#stream = null;
  }

  #connect(watches: readonly ClientWatch[], last: Machine | null): void {
    if (this.#isClosed) return;
    const machine = anyServer(this.#cluster, this.#random, last);
    if (machine?.services == null) {
      this.#cluster.world.after(reconnectMaxMs, () => this.#connect(watches, last));
      return;
    }
    const stream: WatchReader = new WatchReader(this.#cluster, this.#random, machine, machine.services, {
      received: (events) => {
        this.events += events;
      },
      ended: () => this.#move(stream),
      isIdle: () => this.isStopped,
    });
    this.#stream = stream;
    for (const watch of watches) stream.create(watch);
  }

  #move(stream: WatchReader): void {
    if (this.#stream !== stream) return;
    stream.close();
    this.#stream = null;
    this.#cluster.world.after(this.#random.below(reconnectMaxMs), () => this.#connect(stream.watches, stream.machine));
  }

  #act(): void {
    const stream = this.#stream;
    if (stream === null || this.isStopped) return;
    const action = this.#random.below(16);
    if (action < 5) this.#watch(stream);
    else if (action < 10) stream.send({ progressRequest: {} });
    else if (action < 12) {
      const watchId = stream.checks.endedIds[0] ?? oneOf(stream.checks.ids, this.#random);
      if (watchId !== undefined) stream.send({ cancelRequest: { watchId } });
    } else if (action < 13) this.#move(stream);
    else {
      // This request comes in the turn in which a change is applied, and maybe before its events.
      const next = action < 15 ? () => this.#watch(stream) : () => stream.send({ progressRequest: {} });
      this.#cluster.put(stream.machine, this.#texts.key(), 'watched', next);
    }
  }

  #watch(stream: WatchReader): void {
    if (stream.checks.ids.length >= watchersMax) return;
    const { revision, compactRevision } = stream.store;
    // Equal watchers are served together, until one of them is cancelled.
    this.#last = (this.#random.below(3) === 0 ? this.#last : null) ?? this.#request(revision, compactRevision);
    stream.create(new ClientWatch(this.#last, historyOf(this.#cluster.checks.model)));
  }

  #request(revision: number, compactRevision: number): WatchCreateRequest {
    const random = this.#random;
    const chance = (of: number): boolean => random.below(of) === 0;
    const { key, rangeEnd } = this.#texts.range({ revision, leases: [], at: () => null });
    const past = chance(2) ? revision + 3 - random.below(40) : chance(2) ? compactRevision : revision;
    return watchCreateRequest.create({
      ...(chance(4) ? { key: zero, rangeEnd: zero } : { key, rangeEnd }),
      startRevision: chance(2) ? 0 : Math.max(1, past),
      watchId: chance(6) ? BigInt(1 + random.below(idsMax)) : 0n,
      prevKv: chance(2),
      fragment: chance(3),
      filters: chance(4) ? [random.below(2)] : [],
      progressNotify: chance(2),
    });
  }
}
