/**
 * Replays recorded gRPC calls, which a probe made against etcd 3.6.5 (testdata/etcd/grpc-s36.json), one after another, and lists every
 * answer that differs. Ids, URLs and the term differ between clusters, so they are translated. File sizes, and checksums over files, only
 * have to be there. A call that is not replayed carries the reason.
 */
import { readFileSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import {
  type Client,
  type ClientDuplexStream,
  type ClientReadableStream,
  credentials,
  loadPackageDefinition,
  Metadata,
  type ServiceError,
} from '@grpc/grpc-js';
import { fromJSON } from '@grpc/proto-loader';
import { schema } from '../../etcd/proto/schema.ts';
import { untilStorageVersion } from '../clients/calls.ts';
import { until } from '../until.ts';

export interface GoldenCall {
  /** The call's place in the recording. */
  readonly n: number;
  readonly rpc: string;
  /** Why the call is not replayed. */
  readonly skip?: string;
  /** Why the call is made although it is not in the recording: it brings the store to the same revision. */
  readonly standIn?: string;
  readonly member?: string;
  readonly metadata?: Readonly<Record<string, string>>;
  readonly req?: unknown;
  /** For a call that streams both ways: the requests, each sent after the answer to the one before, and the answers. */
  readonly reqs?: readonly unknown[];
  readonly out?: readonly Plain[];
  /** For a watch: its requests, and the calls that were made in between. The stream stays open until all of `out` has come. */
  readonly steps?: readonly (Plain | GoldenWrite)[];
  readonly resp?: Plain;
  readonly code?: number;
  readonly message?: string;
  /** The answer of later releases, if they have closed a hole that the recorded answer shows. */
  readonly fixed?: { readonly code: number; readonly message: string };
}

/** A call that was made while a watch was open. */
interface GoldenWrite {
  readonly rpc: string;
  readonly req: unknown;
  readonly resp: Plain;
}

type Plain = { readonly [name: string]: unknown };

export interface Difference {
  readonly n: number;
  readonly rpc: string;
  readonly expected: unknown;
  readonly seen: unknown;
}

export interface ReplayTarget {
  /** The host:port of each member's client port: infra1, which must be there, infra2 and so on. */
  readonly addresses: readonly string[];
  /** Calls to leave out, with the reason why this target cannot answer them. */
  readonly except?: ReadonlyMap<number, string>;
  /** Set for etcd 3.6.5 itself, whose holes are open. */
  readonly asRecorded?: true;
}

export const goldenCalls: readonly GoldenCall[] = JSON.parse(
  readFileSync(new URL('../../testdata/etcd/grpc-s36.json', import.meta.url), 'utf8'),
);

/**
 * What etcd 3.6.5 answers to HashKV at revision 29 after the calls before it. (The recording has 886071230, because it was made after
 * writes whose values were not recorded.)
 */
const hashAfterReplay = 1868992940;

const recordedMembers = new Map([
  ['infra1', { id: '9372538179322589801', peerUrl: 'http://127.0.0.1:12380', clientUrl: 'http://127.0.0.1:12379' }],
  ['infra2', { id: '10501334649042878790', peerUrl: 'http://127.0.0.1:22380', clientUrl: 'http://127.0.0.1:22379' }],
  ['infra3', { id: '18249187646912138824', peerUrl: 'http://127.0.0.1:32380', clientUrl: 'http://127.0.0.1:32379' }],
]);

const definition = loadPackageDefinition(
  fromJSON(schema, {
    keepCase: true,
    longs: String,
    enums: String,
    bytes: Buffer,
  }),
);

/** A client for all services of one member. */
class Caller {
  readonly #address: string;
  readonly #clients = new Map<string, Client>();

  constructor(address: string) {
    this.#address = address;
  }

  call(rpc: string, request: unknown, metadata: Readonly<Record<string, string>>): Promise<Plain> {
    const { client, rpcMethod, headers } = this.#prepare(rpc, metadata);
    return new Promise((done) => {
      const finish = (error: ServiceError | null, answer: unknown): void =>
        done(error === null ? { resp: answer } : { code: error.code, message: error.details });
      Reflect.apply(rpcMethod, client, [request, headers, { deadline: Date.now() + 20_000 }, finish]);
    });
  }

  #prepare(rpc: string, metadata: Readonly<Record<string, string>>) {
    const [service = '', method = ''] = rpc.split('/');
    let client = this.#clients.get(service);
    if (client === undefined) {
      const serviceClient = service.split('.').reduce<unknown>((at, part) => (at as Plain)[part], definition);
      // proto-loader gives a constructor for every service of the schemas.
      client = new (serviceClient as new (address: string, security: unknown, options: object) => Client)(
        this.#address,
        credentials.createInsecure(),
        { 'grpc.max_receive_message_length': -1, 'grpc.max_send_message_length': -1 },
      );
      this.#clients.set(service, client);
    }
    const headers = new Metadata();
    for (const [name, value] of Object.entries(metadata)) headers.set(name, value);
    const rpcMethod: unknown = Reflect.get(client, method);
    if (typeof rpcMethod !== 'function') throw new Error(`no method ${rpc}`);
    return { client, rpcMethod, headers };
  }

  /** Sends each request after the answer to the one before, and then ends the stream. Returns all answers. */
  exchange(rpc: string, requests: readonly unknown[], metadata: Readonly<Record<string, string>>): Promise<Plain> {
    const { client, rpcMethod, headers } = this.#prepare(rpc, metadata);
    // proto-loader makes this kind of method if both requests and answers are streams.
    const call = Reflect.apply(rpcMethod, client, [headers, { deadline: Date.now() + 20_000 }]) as ClientDuplexStream<
      unknown,
      Plain
    >;
    return new Promise((done) => {
      const out: Plain[] = [];
      const left = [...requests];
      const next = (): void => {
        const request = left.shift();
        if (request === undefined) call.end();
        else call.write(request);
      };
      call.on('data', (answer: Plain) => {
        out.push(answer);
        next();
      });
      call.on('error', (error: ServiceError) => done({ out, code: error.code, message: error.details }));
      call.on('end', () => done({ out }));
      next();
    });
  }

  /**
   * Opens a watch, sends its requests and makes the calls in between, in order. Returns the answers of these calls and as many
   * responses of the watch as were `recorded`, with any that came too much.
   */
  async watch(
    steps: readonly (Plain | GoldenWrite)[],
    recorded: readonly Plain[],
    metadata: Readonly<Record<string, string>>,
  ): Promise<Plain> {
    const { client, rpcMethod, headers } = this.#prepare('etcdserverpb.Watch/Watch', metadata);
    // proto-loader makes this kind of method if both requests and answers are streams.
    const call = Reflect.apply(rpcMethod, client, [headers]) as ClientDuplexStream<unknown, Plain>;
    const out: Plain[] = [];
    const ended = new Promise<void>((done) => {
      call.on('error', () => done());
    });
    const hasAnswers = (wanted: number): Promise<void> =>
      new Promise((done) => {
        const look = (): void => {
          if (out.length >= wanted) done();
        };
        look();
        call.on('data', look);
        call.on('error', () => done());
        setTimeout(done, 5_000).unref();
      });
    call.on('data', (answer: Plain) => out.push(answer));
    // Streams and calls share a connection, so the server has read what was sent before this is answered.
    const isRead = (): Promise<Plain> => this.call('etcdserverpb.KV/Range', { key: Buffer.from('a') }, {});
    const calls: Plain[] = [];
    for (const step of steps) {
      if ('rpc' in step) calls.push(await this.call(String(step.rpc), withBytes(step['req']), {}));
      else {
        // A cancellation may overtake events that are on their way.
        if ('cancel_request' in step) await hasAnswers(recorded.findIndex((one) => one['canceled'] && !one['created']));
        call.write(withBytes(step));
        if ('create_request' in step) await hasAnswers(out.length + 1);
        await isRead();
      }
    }
    await hasAnswers(recorded.length);
    await isRead();
    call.cancel();
    await ended;
    return { calls, out };
  }

  /** Sends one request, cancels the call after `count` answers, and returns these. */
  listen(rpc: string, request: unknown, metadata: Readonly<Record<string, string>>, count: number): Promise<Plain> {
    const { client, rpcMethod, headers } = this.#prepare(rpc, metadata);
    // proto-loader makes this kind of method if only the answers are a stream.
    const call = Reflect.apply(rpcMethod, client, [
      request,
      headers,
      { deadline: Date.now() + 20_000 },
    ]) as ClientReadableStream<Plain>;
    return new Promise((done) => {
      const out: Plain[] = [];
      call.on('error', ({ code, details: message }: ServiceError) => done({ out, code, message }));
      call.on('data', (answer: Plain) => {
        if (out.push(answer) < count) return;
        done({ out });
        call.cancel();
      });
    });
  }

  close(): void {
    for (const client of this.#clients.values()) client.close();
  }
}

/** Replays all calls that can be replayed. Returns the differences; there are none if the target answers like etcd. */
export async function replayGoldens(target: ReplayTarget): Promise<Difference[]> {
  const members = target.addresses.map((address) => ({ endpoint: `http://${address}` }));
  await untilStorageVersion(members, '3.6.0');
  const callers = new Map(target.addresses.map((address, at) => [`infra${at + 1}`, new Caller(address)]));
  try {
    const first = callerOf(callers, 'infra1');
    const texts = new Map<string, string>();
    const translate = await translation(first, texts);
    const differences: Difference[] = [];
    for (const golden of goldenCalls) {
      if (golden.skip !== undefined || target.except?.has(golden.n)) continue;
      const caller = callers.get(golden.member ?? 'infra1');
      if (caller === undefined) continue;
      const metadata = translate(golden.metadata ?? {}) as Readonly<Record<string, string>>;
      const ask = (): Promise<Plain> => {
        if (golden.steps !== undefined) return caller.watch(golden.steps, golden.out ?? [], metadata);
        if (golden.reqs !== undefined) return caller.exchange(golden.rpc, golden.reqs.map(translate), metadata);
        const request = withBytes(translate(golden.req));
        if (golden.out !== undefined) return caller.listen(golden.rpc, request, metadata, golden.out.length);
        return caller.call(golden.rpc, request, metadata);
      };
      const expectsUnhealthy = golden.message === unhealthy;
      if (reconfigures.test(golden.rpc)) await allApplied(callers);
      const answer = await untilConnected(ask, expectsUnhealthy);
      if (golden.rpc === memberAdd) rememberMember(texts, golden.resp, answer['resp']);
      if (golden.rpc === leaseGrant) rememberId(texts, golden.resp, answer['resp']);
      if (golden.rpc === lock) rememberLease(texts, golden.resp, answer['resp']);
      if (golden.rpc === authenticate) remember('token', texts, golden.resp, answer['resp']);
      const seen = comparable(golden.rpc, withText(answer) as Plain);
      const translated = translate(golden) as GoldenCall;
      const fixed = target.asRecorded ? undefined : golden.fixed;
      const { resp, out, steps, code, message }: Partial<GoldenCall> = fixed ?? translated;
      const calls = steps?.flatMap((step) => ('rpc' in step ? [{ resp: step['resp'] }] : []));
      const streamed = calls === undefined ? { out } : { calls, out };
      const outcome = out !== undefined ? streamed : resp === undefined ? { code, message } : { resp };
      const expected = comparable(golden.rpc, outcome);
      if (!isDeepStrictEqual(seen, expected)) differences.push({ n: golden.n, rpc: golden.rpc, expected, seen });
    }
    return differences;
  } finally {
    for (const caller of callers.values()) caller.close();
  }
}

function callerOf(callers: ReadonlyMap<string, Caller>, name: string): Caller {
  const caller = callers.get(name);
  if (caller === undefined) throw new Error(`no address of ${name}`);
  return caller;
}

interface ListedMember {
  readonly ID: string;
  /** Absent in the recording until the member has published itself. */
  readonly name?: string;
  readonly peerURLs: readonly string[];
  readonly clientURLs: readonly string[];
}

const memberAdd = 'etcdserverpb.Cluster/MemberAdd';
const leaseGrant = 'etcdserverpb.Lease/LeaseGrant';
const authenticate = 'etcdserverpb.Auth/Authenticate';
const lock = 'v3lockpb.Lock/Lock';
const unhealthy = 'etcdserver: unhealthy cluster';
/** Members count as connected after five seconds, so twice that time is enough. */
const connectedMs = 10_000;

/** Repeats the question as long as a cluster that has just started has not been connected for long enough. */
async function untilConnected(ask: () => Promise<Plain>, expectsUnhealthy: boolean): Promise<Plain> {
  const connected = async () => {
    const answer = await ask();
    return (answer['message'] !== unhealthy || expectsUnhealthy) && answer;
  };
  return until(connected, { what: 'the cluster is healthy', withinMs: connectedMs, everyMs: 200 });
}

/**
 * Raft drops a membership change that arrives before the leader has applied the previous one. That can happen here, because a
 * follower may answer the previous call before the leader has applied the change. The client of the dropped one gets a time-out, with etcd
 * too.
 */
const reconfigures = /\/Member(?:Add|Remove|Update|Promote)$/;

/** Reads linearizably from each member. After that, all have applied what was committed before. */
async function allApplied(callers: ReadonlyMap<string, Caller>): Promise<void> {
  const read = { key: Buffer.from('applied') };
  await Promise.all([...callers.values()].map((caller) => caller.call('etcdserverpb.KV/Range', read, {})));
}

/** Maps the recorded id of a new member to the id here, because the id depends on the time. */
function rememberMember(texts: Map<string, string>, recorded: Plain | undefined, added: unknown): void {
  rememberId(texts, recorded?.['member'] as Plain | undefined, (added as Plain | undefined)?.['member']);
}

/** Maps a recorded id to the id here. Leases need this too, if the server chooses their ids. */
function rememberId(texts: Map<string, string>, recorded: Plain | undefined, seen: unknown): void {
  remember('ID', texts, recorded, seen);
}

function remember(field: string, texts: Map<string, string>, recorded: Plain | undefined, seen: unknown): void {
  const from = recorded?.[field];
  const to = (seen as Plain | undefined)?.[field];
  if (typeof from === 'string' && typeof to === 'string') texts.set(from, to);
}

/** Does the same with the lease that a lock gets if the client has given none. */
function rememberLease(texts: Map<string, string>, recorded: Plain | undefined, seen: unknown): void {
  const key = (seen as Plain | undefined)?.['key'];
  if (recorded === undefined || !Buffer.isBuffer(key)) return;
  const leaseOf = (place: string) => String(BigInt(`0x${place.slice(place.lastIndexOf('/') + 1)}`));
  texts.set(leaseOf(String(recorded['key'])), leaseOf(key.toString()));
}

/**
 * Returns a function that turns recorded answers into what this cluster would answer: with its own ids, URLs and term, and maybe fewer
 * members.
 */
async function translation(caller: Caller, texts: Map<string, string>): Promise<(recorded: unknown) => unknown> {
  const list = await caller.call('etcdserverpb.Cluster/MemberList', {}, {});
  const resp = list['resp'] as { header: Plain; members: readonly ListedMember[] } | undefined;
  if (resp === undefined) throw new Error(`no members: ${JSON.stringify(list)}`);
  texts.set('17237436991929493444', String(resp.header['cluster_id']));
  const names = new Set(resp.members.map(({ name }) => name));
  for (const { name = '', ID, peerURLs, clientURLs } of resp.members) {
    const recorded = recordedMembers.get(name);
    if (recorded === undefined) throw new Error(`unknown member ${name}`);
    texts.set(recorded.id, ID);
    texts.set(recorded.peerUrl, peerURLs[0] ?? '');
    texts.set(recorded.clientUrl, clientURLs[0] ?? '');
  }
  const term = resp.header['raft_term'];
  // The keys of locks and elections end with a lease.
  const leaseHere = (hex: string) => BigInt(texts.get(String(BigInt(`0x${hex}`))) ?? `0x${hex}`).toString(16);
  const walk = (value: unknown, key = ''): unknown => {
    if (key === 'raft_term' || key === 'raftTerm') return term;
    if (key === 'members')
      return (value as readonly ListedMember[])
        .filter(({ name }) => name === undefined || names.has(name))
        .map((member) => walk(member))
        .sort((a, b) => (BigInt((a as ListedMember).ID) < BigInt((b as ListedMember).ID) ? -1 : 1));
    if (typeof value === 'string') return texts.get(value) ?? value.replace(/(?<=\/)[\da-f]{16}$/, leaseHere);
    if (Array.isArray(value)) return value.map((item) => walk(item));
    if (typeof value === 'object' && value !== null)
      return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, walk(item, name)]));
    return value;
  };
  return (recorded) => walk(recorded);
}

/** Leaves out what differs between any two clusters, and replaces the recorded checksum with our own. */
function comparable(rpc: string, answer: Plain): Plain {
  if (rpc.startsWith('etcdserverpb.Lease/')) return comparableLease(rpc, answer);
  if (rpc.endsWith('/Watch')) return { ...answer, out: inOrder(answer['out'] as readonly Plain[]) };
  const resp = answer['resp'] as Plain | undefined;
  if (resp === undefined) return answer;
  if (rpc.endsWith('/Status'))
    return { resp: { ...resp, ...marks(resp, 'dbSize', 'dbSizeInUse', 'leader', 'raftIndex', 'raftAppliedIndex') } };
  if (rpc.endsWith('/Hash')) return { resp: { ...resp, ...marks(resp, 'hash') } };
  if (resp['hash'] === 886071230) return { resp: { ...resp, hash: hashAfterReplay } };
  return answer;
}

/** These leases live for two seconds, so they may be gone when the list is requested. */
const shortLeases: ReadonlySet<unknown> = new Set(['778', '779', '780']);

/**
 * Makes answers about leases comparable. The remaining time differs, and so does the order of keys. The order of leases is fixed only at
 * the leader. How much a follower has applied when it answers is chance.
 */
function comparableLease(rpc: string, answer: Plain): Plain {
  const { resp, out } = answer as { resp?: Plain; out?: readonly Plain[] };
  if (out !== undefined) return { ...answer, out: out.map(withoutRevision) };
  if (resp === undefined) return answer;
  if (rpc.endsWith('/LeaseTimeToLive')) {
    const keys = resp['keys'] === undefined ? {} : { keys: [...(resp['keys'] as readonly unknown[])].sort() };
    const left = Number(resp['TTL']) > 40 ? { TTL: 'much' } : {};
    return { resp: { ...withoutRevision(resp), ...keys, ...left } };
  }
  if (rpc.endsWith('/LeaseLeases')) {
    const ids = (resp['leases'] as readonly Plain[]).map(({ ID }) => ID);
    return { resp: { ...resp, leases: ids.filter((id) => !shortLeases.has(id)).sort() } };
  }
  return answer;
}

/** Puts the responses of a watch in a fixed order, because watchers of the same key get an event in any order. */
function inOrder(out: readonly Plain[]): readonly Plain[] {
  const idOf = (response: Plain): number => Number(response['watch_id'] ?? 0);
  const revisionOf = (response: Plain | undefined): unknown =>
    response?.['events'] === undefined ? null : (response['header'] as Plain)['revision'];
  let write = 0;
  return out
    .map((response, i) => {
      const revision = revisionOf(response);
      if (revision === null || revision !== revisionOf(out[i - 1])) write++;
      return { response, write };
    })
    .sort((a, b) => a.write - b.write || idOf(a.response) - idOf(b.response))
    .map(({ response }) => response);
}

function withoutRevision(answer: Plain): Plain {
  const { revision: _, ...header } = answer['header'] as Plain;
  return { ...answer, header };
}

function marks(resp: Plain, ...names: readonly string[]): Plain {
  return Object.fromEntries(names.map((name) => [name, name in resp ? 'present' : 'absent']));
}

/** The recording writes bytes as "b:text" or "hex:…", and runs of one byte as "fill:length". */
function withBytes(value: unknown): unknown {
  if (typeof value === 'string') {
    if (value.startsWith('b:')) return Buffer.from(value.slice(2));
    if (value.startsWith('hex:')) return Buffer.from(value.slice(4), 'hex');
    if (value.startsWith('fill:')) return Buffer.alloc(Number(value.slice(5)), 'x');
    return value;
  }
  if (Array.isArray(value)) return value.map(withBytes);
  if (typeof value === 'object' && value !== null)
    return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, withBytes(item)]));
  return value;
}

function withText(value: unknown): unknown {
  if (Buffer.isBuffer(value)) {
    const isFill = value.length > 1000 && value.every((byte) => byte === 0x78);
    return isFill ? `fill:${value.length}` : `b:${value.toString('utf8')}`;
  }
  if (Array.isArray(value)) return value.map(withText);
  if (typeof value === 'object' && value !== null)
    return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, withText(item)]));
  return value;
}
