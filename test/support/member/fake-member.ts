/** A member without Raft. It applies proposals and confirms reads in the next turn of the event loop. */

import { seededRandom } from '../../../src/base/algorithms/prng.ts';
import type { Caller } from '../../../src/base/async/caller.ts';
import { finish } from '../../../src/base/async/work.ts';
import { nodeClock } from '../../../src/base/node-ports.ts';
import { err, ok, type Result } from '../../../src/base/result.ts';
import { type RpcError, rpcErrors } from '../../../src/etcd/grpc/status.ts';
import { revisionHeader } from '../../../src/etcd/proto/etcdserverpb-kv.ts';
import { encodeHeaderField, encodeHeaderIds } from '../../../src/etcd/proto/etcdserverpb-kv-responses.ts';
import { alarmAction, alarmRequest, alarmType } from '../../../src/etcd/proto/etcdserverpb-maintenance.ts';
import { type AuthInfo, encodeInternalRequest, internalField } from '../../../src/etcd/proto/raft-internal.ts';
import { type ConfChangeType, confChangeType, entryType } from '../../../src/etcd/proto/raftpb.ts';
import { confChange } from '../../../src/etcd/proto/raftpb-tables.ts';
import { shortcutsOf } from '../../../src/etcd/recovery.ts';
import { defaultRelease, type Release } from '../../../src/etcd/releases.ts';
import { Alarms } from '../../../src/server/apply/alarms.ts';
import { Applier } from '../../../src/server/apply/applier.ts';
import { ClusterBooks } from '../../../src/server/apply/cluster-books.ts';
import { Quota } from '../../../src/server/apply/quota.ts';
import type { AlarmEntry, ApplyResponse } from '../../../src/server/apply/response.ts';
import { AuthStore } from '../../../src/server/auth/auth-store.ts';
import { SimpleTokens } from '../../../src/server/auth/simple-tokens.ts';
import { memberId } from '../../../src/server/cluster/ids.ts';
import { type MemberRecord, memberJson, promotionJson } from '../../../src/server/cluster/member.ts';
import { type DowngradeInfo, Membership, type MembershipError } from '../../../src/server/cluster/membership.ts';
import { Lessor } from '../../../src/server/lease/lessor.ts';
import { hashLoggedPassword } from '../../../src/server/login/bcrypt.ts';
import type {
  AddedMember,
  BackendHash,
  DatabaseSize,
  KvHashReport,
  MemberApi,
} from '../../../src/server/member/api.ts';
import { errorsOfMembership } from '../../../src/server/member/consensus/reconfiguration.ts';
import { RequestIds } from '../../../src/server/member/consensus/request-id.ts';
import { Leases } from '../../../src/server/member/state/leases.ts';
import type { ReadWork } from '../../../src/server/member/state/long-reads.ts';
import { Slices } from '../../../src/server/member/state/slices.ts';
import { Downgrade } from '../../../src/server/member/upkeep/downgrade.ts';
import type { BackendSnapshot } from '../../../src/server/storage/backend/backend.ts';
import { WatchableStore } from '../../../src/server/watch/watchable-store.ts';
import { silentLogger } from '../../simulator/world/silent-logger.ts';
import { unmeasured } from '../../simulator/world/unmeasured.ts';
import { finishCompactions, memoryStore } from './memory-store.ts';

type Done = (outcome: Result<ApplyResponse, RpcError>) => void;

export class FakeMember implements MemberApi {
  readonly release: Release;
  readonly memberId = 0x8211f1d0f64f3269n;
  readonly clusterId = 0xef37ad9dc622a7c4n;
  readonly maxRequestBytes = 1_572_864;
  readonly maxTxnOps = 128;
  readonly #memory = memoryStore();
  readonly store = this.#memory.store;
  /** Tests set these fields to put the member into another state. */
  leader = this.memberId;
  hasJustLostLeader = false;
  learner = false;
  term = 2;
  /** The proposed entries, as they would be in the log. */
  readonly proposed: Buffer[] = [];
  /** If true, no proposal is ever applied. */
  stuck = false;
  /** How many changes clients have requested, and how many of those clients gave up. */
  asked = 0;
  givenUp = 0;
  /** The size that the database pretends to have. The quota is the default one. */
  databaseBytes = 20_480;
  readonly #alarmStore = new Alarms(this.#memory.backend);
  readonly #quota = new Quota(0, () => this.databaseBytes);
  readonly #membership: Membership;
  readonly #lessor = new Lessor(this.#memory.backend, 2);
  readonly auth = new AuthStore(this.#memory.backend, hashLoggedPassword);
  readonly tokens = new SimpleTokens({ clock: nodeClock, random: seededRandom(2) }, 0);
  readonly requestIds = new RequestIds(this.memberId, seededRandom(1));
  /** The timers of a fake member never fire, so no lease ends by itself. */
  readonly log = { durable: Number.POSITIVE_INFINITY };
  readonly leases = new Leases(
    { clock: { ...nodeClock, every: () => ({ cancel: () => {} }) }, logger: silentLogger, metrics: unmeasured },
    {
      ...shortcutsOf('fast'),
      requestTimeoutMs: 7_000,
      electionTimeoutMs: 1_000,
      heartbeatIntervalMs: 100,
      checkpointIntervalMs: null,
    },
    this.#lessor,
    {
      consensus: this,
      state: this,
      membership: this,
      requests: { proposeAsLeader: (field, raw, done) => this.propose(field, raw, done) },
      atLeader: { renew: async () => ({ type: 'failed' }), timeToLive: async () => ({ type: 'failed' }) },
      slices: new Slices({ clock: nodeClock, schedule: (turn) => setImmediate(turn) }),
    },
  );
  readonly watchable = new WatchableStore(this.store, {
    clock: nodeClock,
    run: (work, done) => {
      finish(work);
      done();
      return () => {};
    },
    schedule: (callback) => setImmediate(callback),
    header: (revision) => {
      const ids = encodeHeaderIds(this.clusterId, this.memberId);
      return encodeHeaderField(revisionHeader(revision), { ids, raftTerm: this.term });
    },
  });
  readonly #applier: Applier;
  readonly #waiting = new Map<bigint, Done>();
  readonly #downgrades: Downgrade;
  #index = 0;
  #lastChange: Result<null, MembershipError> = ok(null);

  constructor(release = defaultRelease) {
    this.release = release;
    this.#membership = new Membership({
      clusterId: this.clusterId,
      localId: this.memberId,
      members: [
        {
          id: this.memberId,
          name: 'infra1',
          peerUrls: ['http://127.0.0.1:12380'],
          clientUrls: ['http://127.0.0.1:12379'],
          isLearner: false,
        },
      ],
      removed: [],
      version: '3.6.0',
    });
    const membership = this.#membership;
    this.#downgrades = new Downgrade({ logger: silentLogger }, { consensus: this, requests: this, membership });
    const cluster = new ClusterBooks(this.#membership, this.#memory.backend);
    this.store.leases = this.#lessor;
    this.auth.watcher = {
      switched: () => this.tokens.forgetAll(),
      passwordChanged: (username) => this.tokens.forgetUser(username),
      note: () => {},
    };
    this.leases.termOpened(1);
    this.#applier = new Applier(
      {
        release,
        store: this.store,
        cluster,
        alarms: this.#alarmStore,
        lessor: this.#lessor,
        quota: this.#quota,
        auth: this.auth,
      },
      {
        confChange: () => {},
        completed: (id, outcome) => {
          this.#waiting.get(id)?.(outcome);
          this.#waiting.delete(id);
        },
        membershipChanged: () => {},
        reconfigured: (_id, outcome) => {
          this.#lastChange = outcome;
        },
        membershipRefused: () => {},
        memberPublished: () => {},
        clusterVersionChanged: () => {},
        carryOut: (begin) => finish(begin()),
        begins: () => {},
        ends: () => {},
        loggedIn: (login) => this.tokens.assign(login),
        scheduleCompaction: async () => {
          await null;
          finishCompactions(this.#memory);
        },
      },
      0,
    );
  }

  raftTerm(): number {
    return this.term;
  }

  leaderId(): bigint {
    return this.leader;
  }

  hadLeader(): boolean {
    return this.leader !== 0n || this.hasJustLostLeader;
  }

  isLogStalled(): boolean {
    return false;
  }

  isLearner(): boolean {
    return this.learner;
  }

  committedIndex(): number {
    return this.#index;
  }

  appliedIndex(): number {
    return this.#index;
  }

  entriesFrom(): readonly never[] {
    return [];
  }

  whenApplied(_index: number, done: () => void): void {
    setImmediate(done);
  }

  propose(field: number, raw: Uint8Array, done: Done, caller?: Caller, requester?: AuthInfo): void {
    const id = this.requestIds.nextId();
    const data = encodeInternalRequest(id, field, raw, requester);
    if (data.length > this.maxRequestBytes) {
      done(err(rpcErrors.requestTooLarge));
      return;
    }
    this.proposed.push(data);
    this.#waiting.set(id, done);
    this.#listen(caller);
    if (this.stuck) return;
    setImmediate(() => {
      this.#index++;
      this.#applier.apply({ type: entryType.normal, term: this.term, index: this.#index, data });
    });
  }

  read<T>(begin: ReadWork<T>, _caller: Caller | null, done: (outcome: Result<T, RpcError>) => void): void {
    done(finish(begin(this.store)));
  }

  #listen(caller: Caller | undefined): void {
    if (caller === undefined) return;
    this.asked++;
    caller.tellOfCancel({ callCancelled: () => void this.givenUp++ });
  }

  refuseForSpace(costBytes: number, refuse: (error: RpcError) => void): boolean {
    if (this.#quota.allows(costBytes)) return false;
    const raise = { action: alarmAction.activate, memberId: this.memberId, alarm: alarmType.noSpace };
    this.propose(internalField.alarm, alarmRequest.encode(raise), () => refuse(rpcErrors.noSpace));
    return true;
  }

  blockingCommit(): Promise<void> | null {
    return null;
  }

  missedTicks(): number {
    return 0;
  }

  isDeposed(): boolean {
    return this.leaderId() !== this.memberId;
  }

  probeQuorum(confirmed: () => void): void {
    this.linearizableRead((error) => error === null && confirmed());
  }

  confirmLeader(done: (error: RpcError | null) => void): void {
    this.linearizableRead(done);
  }

  linearizableRead(done: (error: RpcError | null) => void): void {
    setImmediate(() => done(this.leader === 0n ? rpcErrors.timeout : null));
  }

  members(): readonly MemberRecord[] {
    return this.#membership.members();
  }

  async addMember(
    peerUrls: readonly string[],
    isLearner: boolean,
    caller?: Caller,
  ): Promise<Result<AddedMember, RpcError>> {
    const member = { id: memberId(peerUrls, '', 1), name: '', peerUrls, clientUrls: [], isLearner };
    const type = isLearner ? confChangeType.addLearnerNode : confChangeType.addNode;
    const members = await this.#change(type, member.id, memberJson(member), caller);
    return members.ok ? ok({ member, members: members.value }) : members;
  }

  removeMember(id: bigint, caller?: Caller): Promise<Result<readonly MemberRecord[], RpcError>> {
    return this.#change(confChangeType.removeNode, id, null, caller);
  }

  updateMember(
    id: bigint,
    peerUrls: readonly string[],
    caller?: Caller,
  ): Promise<Result<readonly MemberRecord[], RpcError>> {
    const member = { id, name: '', peerUrls, clientUrls: [], isLearner: false };
    return this.#change(confChangeType.updateNode, id, memberJson(member), caller);
  }

  promoteMember(id: bigint, caller?: Caller): Promise<Result<readonly MemberRecord[], RpcError>> {
    return this.#change(confChangeType.addNode, id, promotionJson(id), caller);
  }

  async #change(
    type: ConfChangeType,
    nodeId: bigint,
    context: string | null,
    caller?: Caller,
  ): Promise<Result<readonly MemberRecord[], RpcError>> {
    this.#listen(caller);
    if (this.stuck) return new Promise(() => {});
    await null;
    const change = { id: 1n, type, nodeId, context: context === null ? null : Buffer.from(context) };
    this.#index++;
    this.#applier.apply({
      type: entryType.confChange,
      term: this.term,
      index: this.#index,
      data: confChange.encode(change),
    });
    return this.#lastChange.ok ? ok(this.members()) : err(errorsOfMembership[this.#lastChange.error]);
  }

  async moveLeader(to: bigint): Promise<Result<void, RpcError>> {
    if (this.leader !== this.memberId) return err(rpcErrors.notLeader);
    return this.#membership.member(to) === null ? err(rpcErrors.badLeaderTransferee) : ok(undefined);
  }

  snapshot(): Promise<BackendSnapshot> {
    return this.#memory.backend.snapshot();
  }

  async defragment(): Promise<Result<void, RpcError>> {
    await this.#memory.backend.defragment();
    return ok(undefined);
  }

  setClusterVersion(version: string): void {
    this.#membership.setVersion(version);
  }

  clusterVersion(): string | null {
    return this.#membership.version();
  }

  storageVersion(): string {
    return '3.6.0';
  }

  notedStorageVersion(): string {
    return this.storageVersion();
  }

  downgrade(): DowngradeInfo {
    return this.#membership.downgrade();
  }

  validateDowngrade(version: string): Promise<Result<string, RpcError>> {
    return this.#downgrades.validate(version);
  }

  enableDowngrade(version: string, caller?: Caller): Promise<Result<string, RpcError>> {
    return this.#downgrades.enable(version, caller);
  }

  cancelDowngrade(caller?: Caller): Promise<Result<string, RpcError>> {
    return this.#downgrades.cancel(caller);
  }

  databaseSize(): DatabaseSize {
    return { total: 20_480, inUse: 16_384, quota: 0 };
  }

  hash(done: (outcome: Result<BackendHash, RpcError>) => void): void {
    done(ok({ hash: 1, revision: this.store.revision }));
  }

  hashKv(revision: number, done: (outcome: Result<KvHashReport, RpcError>) => void): void {
    const hashed = this.store.hashKv(revision);
    if (hashed.ok) done(ok({ ...hashed.value, currentRevision: this.store.revision }));
    else done(err(hashed.error === 'compacted' ? rpcErrors.compacted : rpcErrors.futureRevision));
  }

  alarms(): readonly AlarmEntry[] {
    return this.#alarmStore.list();
  }
}
