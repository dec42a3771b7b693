/**
 * Runs the clients of a load: starts operations when they are due, and does the last reads. Each restore begins another
 * such run.
 */

import { seededRandom } from '../../../base/algorithms/prng.ts';
import { invariant } from '../../../base/assert.ts';
import { pollUntil } from '../../../base/async/poll-until.ts';
import type { Timer } from '../../../base/ports.ts';
import { errorText, isAboutRights } from '../../../etcd/client/call-failure.ts';
import { environmentUser } from '../../../etcd/client/environment-user.ts';
import { EtcdClient } from '../../../etcd/client/etcd-client.ts';
import type { HistoryFile } from '../history-file.ts';
import { Pause } from '../pause.ts';
import type { LoadPlan, LoadSpec, LoadTarget } from './api.ts';
import type { Choice, Operation, OperationKind } from './choice.ts';
import { readHashes, readKeys, unanswered } from './final-reads.ts';
import { Journal } from './journal.ts';
import { KeyClient } from './key-client.ts';
import { LoadKeys } from './keys.ts';
import { holdLease } from './lease-client.ts';
import { holdLock } from './lock-client.ts';
import { Pace, type Rate } from './pace.ts';
import { rangeMessage } from './parts.ts';
import type { Tally } from './tally.ts';
import type { ReadAcross, Visit } from './thread-protocol.ts';
import { Values } from './values.ts';
import { WatchClient } from './watch-client.ts';

const waitMaxMs = 2_000;

/** While this many operations have no answer, others are not started but counted as missed. */
const inFlightMax = 10_000;
const firstAnswerMs = 10_000;
const flushMs = 1000;
/** However long all members were down, the clients must notice soon that they are back. */
const reconnectMs = 250;
/** How long watches may take to get the rest of their events. Those that still get some then are ended. */
const watchesMs = 60_000;

/** How long each kind of operation may take to succeed again after the last heal, and how often it is retried. */
const recoveryMs = 20_000;
const retryMs = 500;

/** The type of the history line that shows that an operation of each kind has succeeded. */
const lineTypes = { put: 'put', get: 'get', delete: 'delete', swap: 'txn', txn: 'txn', lease: 'grant', lock: 'lock' };
type CheckedKind = keyof typeof lineTypes;

/** What outlasts a restore. */
export interface SharedByRuns {
  readonly file: HistoryFile;
  /** What to add to `performance.now()` for the clock of the history. */
  readonly originMs: number;
  readonly tally: Tally;
  /** Never chooses a value twice, so a value that a snapshot brings back is not taken for a later one. */
  readonly choice: Choice;
  /** Whether the operations that are due are skipped now. */
  isResting?(): boolean;
}

export class LoadRun {
  #options: LoadSpec;
  readonly #tally: Tally;
  readonly #file: HistoryFile;
  readonly #journal: Journal;
  readonly #choice: Choice;
  readonly #isResting: () => boolean;
  readonly #clients: readonly EtcdClient[];
  readonly #keyClients: readonly KeyClient[];
  /** The clients that use a single member, by its endpoint. */
  readonly #memberClients = new Map<string, KeyClient>();
  readonly #values: Values;
  readonly #keys: LoadKeys;
  readonly #pause = new Pause();
  readonly #running = new Set<Promise<void>>();
  readonly #watchPause = new Pause();
  readonly #watchClients: WatchClient[] = [];
  /** Resolve when the watches have ended. */
  readonly #watches: Promise<void>[] = [];
  #timers: readonly Timer[] = [];
  #next: Timer | null = null;
  #isRecovering = false;
  /** The key of the last put of a visit. */
  #visitedKey: string | null = null;

  constructor(options: LoadSpec, { file, originMs, tally, choice, isResting = () => false }: SharedByRuns) {
    const { plan, target } = options;
    invariant(target.prefix === undefined || plan.compactions === 0, 'a cluster of others is never compacted');
    this.#options = options;
    this.#tally = tally;
    this.#file = file;
    this.#journal = new Journal(this.#file, tally, originMs);
    this.#choice = choice;
    this.#isResting = isResting;
    this.#clients = Array.from({ length: plan.clients }, () => connect(target, target.endpoints));
    this.#values = new Values(plan.valueBytes);
    this.#keys = new LoadKeys(plan.keys, target.prefix);
    this.#keyClients = this.#clients.map((client, at) => this.#client(client, at + 1));
  }

  /** What the run was asked for, with the endpoints that the members have now. */
  get options(): LoadSpec {
    return this.#options;
  }

  setEndpoints(endpoints: readonly string[]): void {
    this.#options = { ...this.#options, target: { ...this.#options.target, endpoints } };
    for (const client of this.#clients) client.setEndpoints(endpoints);
  }

  /** Resolves when the clients run, and have had time to put data at stake. Rejects if the cluster does not answer. */
  async start(): Promise<void> {
    const answer = await this.#firstRead();
    if (!answer.ok) throw unanswered(`the cluster did not answer within ${firstAnswerMs / 1000} s`, answer.error);
    const { electionTimeoutMs } = this.#options.target;
    this.#journal.write({
      version: 1,
      start: answer.value.count === 0 ? 'empty' : 'unknown',
      ...(electionTimeoutMs !== null && { electionTimeoutMs }),
    });
    const sinceMs = this.#journal.now();
    await this.#startClients(answer.value.header?.revision ?? 0);
    // A cluster may have a fault from the start, so a failure here is left to the checks.
    await this.#untilSucceeded(this.#kinds, sinceMs, waitMaxMs);
  }

  /**
   * Resolves to null when every kind of operation that has ever succeeded has succeeded again, those on keys at every
   * member. Otherwise it resolves to what fails.
   */
  async untilRecovered(timeoutMs = recoveryMs): Promise<string | null> {
    this.#isRecovering = true;
    const kinds = this.#kinds.filter((kind) => this.#journal.succeededMs.has(lineTypes[kind]));
    const [failing] = await this.#untilSucceeded(kinds, this.#journal.now(), timeoutMs);
    if (failing !== undefined) return this.#regression(`no ${failing} succeeded`, timeoutMs);
    // A slow member must not fail because of the load's own rate.
    this.#next?.cancel();
    const keyKinds = kinds.filter((kind) => kind !== 'lease' && kind !== 'lock');
    const regressions = await Promise.all(
      this.#options.target.endpoints.map((endpoint) => this.#untilMemberServes(endpoint, keyKinds, timeoutMs)),
    );
    return regressions.find((regression) => regression !== null) ?? null;
  }

  /**
   * Writes a key at one member, and then reads it at another until that responds. The planned clients may be stuck at a
   * deposed leader, and rarely read a key just after its write. Resolves after the first read.
   */
  readAcross({ writeAt, readAt }: ReadAcross): Promise<void> {
    const { plan, target } = this.#options;
    if (plan.puts === 0 || plan.gets === 0 || this.#pause.isOver) return Promise.resolve();
    const [writer, reader] = [
      this.#client(connect(target, [writeAt]), 'writer'),
      this.#client(connect(target, [readAt]), 'reader'),
    ];
    const close = () => {
      writer.etcd.close();
      reader.etcd.close();
    };
    const put = this.#choice.put();
    const read = () => reader.get({ type: 'get', key: put.key, serializable: false });
    const first = writer.put(put).then(read);
    const keepReading = async () => {
      for (let response = await first; response === null && !this.#pause.isOver; response = await read())
        await this.#pause.take(retryMs);
    };
    this.#pause.signal.addEventListener('abort', close);
    this.#track(
      keepReading().finally(() => {
        this.#pause.signal.removeEventListener('abort', close);
        close();
      }),
    );
    return first.then(() => {});
  }

  /** Resolves to the error of the first request that fails, or to null. */
  visit({ endpoint, operation }: Visit): Promise<string | null> {
    if (this.#pause.isOver) return Promise.resolve('the load has ended');
    const client = this.#client(connect(this.#options.target, [endpoint]), 'visitor');
    const close = () => client.etcd.close();
    const succeeds = async () => {
      if (operation === 'put') {
        const put = this.#choice.put();
        this.#visitedKey = put.key;
        return client.put(put);
      }
      const ranges = operation === 'all' ? this.#keys.everyPage() : [{ key: this.#visitedKey ?? this.#keys.name(0) }];
      for (const range of ranges)
        if ((await client.get({ type: 'get', ...range, serializable: false })) === null) return false;
      return true;
    };
    this.#pause.signal.addEventListener('abort', close);
    const visited = succeeds().then((isOk) => (isOk ? null : (this.#journal.lastFailure?.message ?? 'no response')));
    this.#track(
      visited.then(() => {
        this.#pause.signal.removeEventListener('abort', close);
        close();
      }),
    );
    return visited;
  }

  /** The other clients use all endpoints, so they succeed as long as any member works. */
  async #untilMemberServes(endpoint: string, kinds: readonly CheckedKind[], timeoutMs: number): Promise<string | null> {
    const client = this.#memberClient(endpoint);
    const polling = { timeoutMs, signal: this.#pause.signal, pause: () => this.#pause.take(retryMs) };
    for (const kind of kinds) {
      const succeeds = async () => {
        await this.#carryOut(this.#choice.next(kind), client);
        return this.#journal.succeededTypes.get(endpoint)?.has(lineTypes[kind]) === true;
      };
      if (!(await pollUntil(succeeds, polling)))
        return this.#regression(`no ${kind} succeeded on ${endpoint}`, timeoutMs);
    }
    return null;
  }

  #regression(what: string, timeoutMs: number): string {
    const { lastFailure } = this.#journal;
    const reason = lastFailure === null ? '' : `; the last error was: ${errorText(lastFailure)}`;
    return `in the end, ${what} within ${timeoutMs / 1000} s${reason}`;
  }

  get #kinds(): readonly CheckedKind[] {
    return ratesOf(this.#options.plan).flatMap(({ kind, perSecond }) =>
      perSecond > 0 && kind !== 'compaction' ? kind : [],
    );
  }

  /** Starts operations, whatever their rates, until each kind has succeeded. Resolves to the kinds that have not. */
  async #untilSucceeded(
    kinds: readonly CheckedKind[],
    sinceMs: number,
    timeoutMs: number,
  ): Promise<readonly CheckedKind[]> {
    const journal = this.#journal;
    const failing = () => kinds.filter((kind) => (journal.succeededMs.get(lineTypes[kind]) ?? 0) < sinceMs);
    const endMs = journal.now() + timeoutMs;
    while (failing().length > 0 && journal.now() < endMs && !this.#pause.isOver) {
      const { lastFailure } = journal;
      for (const kind of failing()) this.#begin(kind);
      await pollUntil(() => failing().length === 0, { timeoutMs: retryMs, signal: this.#pause.signal });
      if (journal.lastFailure !== lastFailure && journal.lastFailure !== null && isAboutRights(journal.lastFailure))
        break;
    }
    return failing();
  }

  /** Begins the part after a restore, as soon as the cluster answers. Faults may keep it down for any time. */
  async resume(): Promise<void> {
    this.#journal.write({ type: 'restore', at: this.#journal.now() });
    while (!this.#pause.isOver) {
      const answer = await this.#firstRead();
      if (answer.ok) return this.#startClients(answer.value.header?.revision ?? 0);
      await this.#pause.take(reconnectMs);
    }
  }

  get #firstClient(): EtcdClient {
    const [client] = this.#clients;
    if (client === undefined) throw new Error('a load needs at least one client');
    return client;
  }

  #firstRead() {
    const request = { ...rangeMessage(this.#keys.all), limit: 1 };
    return this.#firstClient.call('/etcdserverpb.KV/Range', request, { timeoutMs: firstAnswerMs });
  }

  async #startClients(revision: number): Promise<void> {
    const client = this.#firstClient;
    if (this.#options.plan.watchers > 0) await this.#watch(revision + 1);
    if (this.#pause.isOver) return;
    const pace = new Pace(ratesOf(this.#options.plan));
    this.#timers = [client.clock.every(flushMs, () => this.#file.flush())];
    this.#keepPace(pace, client.clock.monotonicMs());
  }

  async finish(): Promise<void> {
    this.#stop();
    await this.#settled();
    await this.#finishWatches();
    const [client] = this.#keyClients;
    const { target } = this.#options;
    const members = new Map(target.endpoints.map((endpoint) => [endpoint, this.#memberClient(endpoint)]));
    try {
      if (client !== undefined) await readKeys(client, this.#keys);
      await readHashes(members, this.#keys, this.#journal);
    } finally {
      await this.close();
    }
  }

  async close(): Promise<void> {
    this.#stop();
    this.#watchPause.end();
    for (const client of this.#clients) client.close();
    for (const { etcd } of this.#memberClients.values()) etcd.close();
    await Promise.all([this.#settled(), ...this.#watches]);
  }

  /** `name` is that of the client in the history. */
  #client(etcd: EtcdClient, name: string | number): KeyClient {
    return new KeyClient(etcd, name, this.#journal, this.#values, this.#options.plan.timeoutMs);
  }

  #memberClient(endpoint: string): KeyClient {
    const client =
      this.#memberClients.get(endpoint) ?? this.#client(connect(this.#options.target, [endpoint]), endpoint);
    this.#memberClients.set(endpoint, client);
    return client;
  }

  #keepPace(pace: Pace<OperationKind>, startMs: number): void {
    const [client] = this.#clients;
    if (client === undefined) return;
    const { clock } = client;
    const nowMs = clock.monotonicMs() - startMs;
    for (let kind = pace.take(nowMs); kind !== null; kind = pace.take(nowMs))
      // On a slow machine, the waiters for a lock can pile up until all time out, which is not the cluster's failure.
      if (!this.#isResting() && (kind !== 'lock' || !this.#isRecovering)) this.#begin(kind);
    if (pace.nextMs === Number.POSITIVE_INFINITY) return;
    this.#next = clock.after(Math.max(1, pace.nextMs - nowMs), () => this.#keepPace(pace, startMs));
  }

  #begin(kind: OperationKind): void {
    // What is missed is chosen all the same, so that the choices after it do not depend on the cluster.
    const operation = this.#choice.next(kind);
    const client = this.#keyClients[this.#choice.client()];
    if (this.#running.size >= inFlightMax) this.#tally.add('missed');
    else if (client !== undefined) this.#track(this.#carryOut(operation, client));
  }

  #carryOut(operation: Operation, client: KeyClient): Promise<void> {
    switch (operation.type) {
      case 'lease':
        return holdLease(operation, client, this.#pause, this.#options.target.electionTimeoutMs);
      case 'lock':
        return holdLock(operation, client, this.#pause);
      case 'compaction':
        return client.compact(operation.kept);
      default:
        return client.carryOut(operation);
    }
  }

  async #watch(firstRevision: number): Promise<void> {
    const { plan, seed, target } = this.#options;
    const members = target.endpoints.map((endpoint) => connect(target, [endpoint]));
    const asksForProgress = await allReportProgressInOrder(members);
    for (const member of members) member.close();
    for (let number = 1; number <= plan.watchers && !this.#pause.isOver; number++) {
      const etcd = this.#clients[number % this.#clients.length];
      if (etcd === undefined) return;
      const random = seededRandom(seed + number);
      const keys = this.#keys;
      const setting = { journal: this.#journal, values: this.#values, keys, random, firstRevision, asksForProgress };
      const client = new WatchClient(etcd, number, setting);
      this.#watchClients.push(client);
      this.#watches.push(client.run(this.#watchPause));
    }
  }

  async #finishWatches(): Promise<void> {
    const limit = this.#clients[0]?.clock.after(watchesMs, () => this.#watchPause.end());
    for (const client of this.#watchClients) client.finish(this.#journal.revision);
    if (this.#watches.length > 0) await Promise.all([this.#endWatchesIfRefused(), ...this.#watches]);
    limit?.cancel();
  }

  /** Watches cannot catch up on a cluster that refuses their user. The last reads then say why. */
  async #endWatchesIfRefused(): Promise<void> {
    const answer = await this.#firstRead();
    if (!answer.ok && isAboutRights(answer.error)) this.#watchPause.end();
  }

  #track(work: Promise<void>): void {
    const tracked = work.finally(() => this.#running.delete(tracked));
    this.#running.add(tracked);
  }

  #stop(): void {
    this.#pause.end();
    this.#next?.cancel();
    for (const timer of this.#timers) timer.cancel();
  }

  async #settled(): Promise<void> {
    while (this.#running.size > 0) await Promise.all(this.#running);
  }
}

function connect({ tls }: LoadTarget, endpoints: readonly string[]): EtcdClient {
  return new EtcdClient({ endpoints, tls, user: environmentUser(), reconnectDelayMs: () => reconnectMs });
}

/**
 * Resolves to false if one of the members is known to report the progress of a watch too early. `clients` has one for
 * each.
 */
async function allReportProgressInOrder(clients: readonly EtcdClient[]): Promise<boolean> {
  const answers = await Promise.all(
    clients.map((client) => client.call('/etcdserverpb.Maintenance/Status', {}, { timeoutMs: waitMaxMs })),
  );
  return answers.every((answer) => !answer.ok || tellsTrueProgress(answer.value.version));
}

/**
 * Before 3.4.25 and 3.5.8, a member answers at once with its own revision, although events up to that may still be on
 * their way (https://github.com/etcd-io/etcd/issues/15220).
 */
export function tellsTrueProgress(version: string): boolean {
  const [major = 0, minor = 0, patch = 0] = version.split(/[.-]/).map(Number);
  if (major !== 3) return major > 3;
  if (minor === 4) return patch >= 25;
  return minor === 5 ? patch >= 8 : minor > 5;
}

function ratesOf(plan: LoadPlan): readonly Rate<OperationKind>[] {
  const { puts, gets, deletes, swaps, txns, leases, locks, compactions } = plan;
  return [
    { kind: 'put', perSecond: puts },
    { kind: 'get', perSecond: gets },
    { kind: 'delete', perSecond: deletes },
    { kind: 'swap', perSecond: swaps },
    { kind: 'txn', perSecond: txns },
    { kind: 'lease', perSecond: leases },
    { kind: 'lock', perSecond: locks },
    { kind: 'compaction', perSecond: compactions },
  ];
}
