/** Watches one etcd of the run and passes on what it says: over its admin socket if it has one, else by its log and by asking it. */

import type { Result } from '../../base/result.ts';
import { type AdminMessage, type AdminStatus, type ListedMember, voterIds } from '../../etcd/admin-protocol.ts';
import { type MemberEndpoint, plainEndpoint } from '../../etcd/member-endpoint.ts';
import { type MemberFailure, type MemberStatus, needsRoot } from '../../etcd/member-status.ts';
import { AdminClient } from '../etcd/admin-client.ts';
import type { ProcessSpec } from '../process/spec.ts';
import type { Claim, LeadershipInput } from './leadership.ts';
import {
  ended,
  restarted,
  type TrackedMember,
  unknownMember,
  withAdmin,
  withAlarms,
  withClaim,
  withLoggedTerm,
  withMetrics,
  withPolled,
  withVoters,
} from './member-facts.ts';
import type { LinkView, MemberSource, SourceListener } from './member-source.ts';
import { meanRtt, readMetrics } from './metrics-text.ts';
import { leaderless, type MemberFacts, type Role } from './model.ts';
import { identityLine, type RaftLine, raftLines } from './raft-lines.ts';
import { type RaftStatus, raftStatusIn, raftStatusPath } from './raft-status.ts';

/** Asks an etcd from outside. Nothing rejects; the errors say why there is no answer. */
export interface Probe {
  status(endpoint: MemberEndpoint, timeoutMs: number): Promise<Result<MemberStatus, MemberFailure>>;
  /** Resolves to the time that a read through the leader takes, in milliseconds. */
  health(endpoint: MemberEndpoint, timeoutMs: number): Promise<Result<number, string>>;
  /** Requests the alarms without a user. */
  alarms(endpoint: MemberEndpoint, timeoutMs: number): Promise<Result<readonly string[], string>>;
  /** Requests the members that the etcd knows, without asking its leader. */
  members?(endpoint: MemberEndpoint, timeoutMs: number): Promise<Result<readonly ListedMember[], string>>;
  /** Requests a page over HTTP. */
  page(endpoint: MemberEndpoint, path: string, timeoutMs: number): Promise<Result<string, string>>;
  close(): void;
}

/** What is needed to watch an etcd, whether it has a process here or not. */
export type EtcdSpec = Pick<ProcessSpec, 'name' | 'endpoint'> & { readonly adminSocket?: string | null };

export interface MemberListener extends SourceListener {
  onInput(input: LeadershipInput): void;
  /** The member has exchanged Raft messages with others. */
  onMessages(messages: readonly AdminMessage[]): void;
}

/** The time limit for each request. */
const timeoutMs = 1_000;
/** The delay before a status is requested again, because it may have been read in the middle of a change. */
const confirmMs = 100;
/** The timeout of the read that confirms a leader's term. It takes a round trip on links that may be slow. */
const confirmTermMs = 5_000;
/** How long a member that does not answer is left alone. The time doubles after each attempt. */
const backOffMs = 100;
const backOffMaxMs = 2_000;
/** A time in a log is used only if it is no older than this. A log may have a clock of its own. */
const logLagMaxMs = 5_000;
/** The most lines that wait until it is known which cluster they are about. A start prints a handful. */
const pendingLinesMax = 16;

export class ObservedMember implements MemberSource {
  readonly name: string;
  readonly #listener: MemberListener;
  #record: TrackedMember;
  /** Keyed by member id. */
  #links: ReadonlyMap<string, LinkView> = new Map();
  #endpoint: MemberEndpoint;
  #running = false;
  /** The number of the current instance. An answer to a request that an earlier one was sent is ignored. */
  #instance = 0;
  #admin: AdminClient | null = null;
  /** How often the admin socket pushes the status, in milliseconds. It also does so after changes. */
  #everyMs = 0;
  /** Whether the admin socket has to report Raft messages. */
  #wantsMessages = false;
  #wantsLog = false;
  /** True if this instance has reported its status over the admin socket and is still connected. */
  #hasAdminStatus = false;
  #identity: { readonly member: string; readonly cluster: string } | null = null;
  /** When the log last mentioned leaders or terms, on the monotonic clock. 0 if the log of this instance never did. */
  #loggedMs = 0;
  #raftStatus: RaftStatus | null = null;
  /** The term that it is known to lead. A status alone does not prove that: it has the term of the last applied entry. */
  #confirmedTerm: number | null = null;
  #isConfirming = false;
  #pending: RaftLine[] = [];
  #polling = false;
  #lastPolled: MemberStatus | null = null;
  /** Why the last Status request was not answered. */
  #statusError: string | null = null;
  /** Some releases list the members for clients to whom they refuse the status. */
  #tellsMembers = false;
  #healthError: string | null = null;
  /** How many requests in a row have not been answered. */
  #unanswered = 0;
  /** Until then, on the monotonic clock, a member that does not answer is left alone. */
  #dueMs = 0;

  constructor(spec: EtcdSpec, listener: MemberListener) {
    this.name = spec.name;
    this.#listener = listener;
    this.#endpoint = spec.endpoint ?? plainEndpoint('');
    this.#record = unknownMember(this.#endpoint.url);
  }

  get facts(): MemberFacts {
    return this.#record.facts;
  }

  get record(): TrackedMember {
    return this.#record;
  }

  set record(record: TrackedMember) {
    this.#record = record;
  }

  get links(): ReadonlyMap<string, LinkView> {
    return this.#links;
  }

  /** True if the member reports its leader by itself, so that it need not be asked. */
  get reportsItself(): boolean {
    return this.#hasAdminStatus || this.#loggedMs > 0;
  }

  /** True if the member may be asked for its status again. */
  get due(): boolean {
    return performance.now() >= this.#dueMs;
  }

  get isBundled(): boolean {
    return this.#admin !== null;
  }

  get running(): boolean {
    return this.#running;
  }

  started({ adminSocket = null, endpoint }: EtcdSpec): void {
    this.exited();
    this.#running = true;
    this.#instance++;
    this.#endpoint = endpoint ?? plainEndpoint('');
    this.#record = restarted(this.#record, this.#endpoint.url);
    if (adminSocket === null) return;
    this.#admin = new AdminClient(adminSocket, {
      onConnected: () => {
        void this.requestStatusIfConnected();
        if (this.#wantsMessages) this.#requestMessages();
      },
      onStatus: (status) => this.#onAdminStatus(status),
      onMessages: (messages) => this.#listener.onMessages(messages),
      onGone: () => {
        this.#hasAdminStatus = false;
      },
    });
    this.#admin.open();
  }

  /** Sets how clients reach the member from now on. */
  reachedAt(endpoint: MemberEndpoint | null): void {
    if (endpoint === null || JSON.stringify(endpoint) === JSON.stringify(this.#endpoint)) return;
    this.#endpoint = endpoint;
    this.#dueMs = 0;
    this.#record = { ...this.#record, facts: { ...this.#record.facts, clientUrl: endpoint.url } };
  }

  exited(): void {
    this.#admin?.close();
    this.#admin = null;
    this.#hasAdminStatus = false;
    this.#running = false;
    this.#identity = null;
    this.#loggedMs = 0;
    this.#raftStatus = null;
    this.#confirmedTerm = null;
    this.#pending = [];
    this.#lastPolled = null;
    this.#unanswered = 0;
    this.#statusError = null;
    this.#healthError = null;
    this.#dueMs = 0;
    this.#links = new Map();
    this.#record = ended(this.#record);
  }

  /** Forgets the role and the links, but goes on asking. A silent member that runs elsewhere may have ended. */
  forgetRole(): void {
    this.#links = new Map();
    this.#record = ended(this.#record);
  }

  /** Begins or ends reports of Raft messages, if the member can make them. */
  reportMessages(on: boolean): void {
    if (on === this.#wantsMessages) return;
    this.#wantsMessages = on;
    if (this.#admin?.connected === true) this.#requestMessages();
  }

  #requestMessages(): void {
    void this.#admin?.send({ op: 'messages', on: this.#wantsMessages }, timeoutMs);
  }

  /** With `withLog`, each status includes the Raft log. */
  pushEvery(everyMs: number, withLog: boolean): void {
    if (everyMs === this.#everyMs && withLog === this.#wantsLog) return;
    this.#everyMs = everyMs;
    this.#wantsLog = withLog;
    void this.requestStatusIfConnected();
  }

  /** Does the same as `requestStatus`, unless the admin socket is not connected. */
  async requestStatusIfConnected(): Promise<void> {
    if (this.#admin?.connected === true) await this.requestStatus();
  }

  /** Requests the status over the admin socket, if there is one. Resolves when the member has answered, which is handled like a push. */
  async requestStatus(): Promise<void> {
    if (this.#admin === null) return;
    const askedMs = performance.now();
    const reply = await this.#admin.send(
      { op: 'status', everyMs: this.#everyMs, ...(this.#wantsLog && { log: true }) },
      timeoutMs,
    );
    if (reply.type === 'answer' && reply.answer.ok && this.#hasAdminStatus) this.#sample(askedMs);
  }

  readLog(block: Buffer): void {
    // A connected admin socket reports the same changes in order. A log line could overtake an older status.
    if (this.#admin?.connected === true || !this.#running) return;
    const identity = this.#identity === null ? identityLine(block) : null;
    if (identity !== null) this.#identify(identity.member, identity.cluster);
    const lines = raftLines(block);
    if (lines.length === 0) return;
    this.#loggedMs = performance.now();
    if (this.#identity === null) this.#pending = [...this.#pending, ...lines].slice(-pendingLinesMax);
    else for (const line of lines) this.#read(line, this.#identity.cluster);
    this.#listener.onFacts();
  }

  /** The result of the last `askRaftStatus`, unless the member reports its campaigns by itself. */
  get raftStatus(): RaftStatus | null {
    return this.reportsItself || !this.#running ? null : this.#raftStatus;
  }

  async askRaftStatus(probe: Probe): Promise<void> {
    if (this.reportsItself || !this.#running) return;
    const instance = this.#instance;
    const page = await probe.page(this.#endpoint, raftStatusPath, timeoutMs);
    if (instance === this.#instance) this.#raftStatus = page.ok ? raftStatusIn(page.value) : null;
  }

  /** Requests the status over the client address. */
  async poll(probe: Probe): Promise<void> {
    if (this.#polling || !this.#running || this.#hasAdminStatus) return;
    const instance = this.#instance;
    const [sentMs, askedMs] = [performance.now(), Date.now()];
    this.#polling = true;
    const [answer, members] = await Promise.all([
      probe.status(this.#endpoint, timeoutMs),
      // An etcd logs each request that it refuses.
      this.#statusError === null || this.#tellsMembers ? probe.members?.(this.#endpoint, timeoutMs) : undefined,
    ]);
    this.#polling = false;
    if (instance !== this.#instance || !this.#running || this.#hasAdminStatus) return;
    // A list that the member does not tell any more, as once it requires a user, may be outdated.
    if (members?.ok === true) this.#record = withVoters(this.#record, voterIds(members.value));
    else if (answer.ok ? members !== undefined : needsRoot(answer.error)) this.#record = withVoters(this.#record, {});
    this.#tellsMembers = members?.ok === true;
    this.#statusError = answer.ok ? null : answer.error.text;
    this.#unanswered = answer.ok ? 0 : this.#unanswered + 1;
    this.#dueMs = answer.ok ? 0 : performance.now() + Math.min(backOffMaxMs, backOffMs * 2 ** this.#unanswered);
    if (answer.ok) this.#polled(answer.value, { sentMs, askedMs }, probe);
    else {
      this.#lastPolled = null;
      this.#updateClientError();
      if (needsRoot(answer.error)) await this.#pollAlarms(probe);
    }
  }

  async #pollAlarms(probe: Probe): Promise<void> {
    const instance = this.#instance;
    const alarms = await probe.alarms(this.#endpoint, timeoutMs);
    if (!alarms.ok || instance !== this.#instance || !this.#running || this.#hasAdminStatus) return;
    this.#record = withAlarms(this.#record, alarms.value);
    this.#listener.onFacts();
  }

  /** Checks the health of the member, and requests its version as long as that is unknown. */
  async checkHealth(probe: Probe): Promise<void> {
    const instance = this.#instance;
    const ledTerm = this.facts.role === 'leader' ? this.facts.term : null;
    const health = await probe.health(this.#endpoint, timeoutMs);
    // Without a leader an etcd leaves reads unanswered, but tells its status.
    const isLeaderless =
      !health.ok && this.#record.facts.leader === '0' && (await probe.status(this.#endpoint, timeoutMs)).ok;
    const wantsVersion = (health.ok || isLeaderless) && this.#record.facts.version === null;
    const version = wantsVersion ? await probe.page(this.#endpoint, '/version', timeoutMs) : null;
    if (instance !== this.#instance || !this.#running) return;
    const [, text] = version?.ok === true ? (/"etcdserver"\s*:\s*"([^"]+)"/.exec(version.value) ?? []) : [];
    const { facts } = this.#record;
    const healthMs = health.ok ? Math.round(health.value * 10) / 10 : null;
    const unhealthyTerm = health.ok ? null : ledTerm;
    this.#record = { ...this.#record, facts: { ...facts, healthMs, unhealthyTerm, version: text ?? facts.version } };
    this.#healthError = health.ok ? null : isLeaderless ? leaderless : health.error;
    this.#updateClientError();
  }

  #updateClientError(): void {
    const clientError = this.#statusError ?? this.#healthError;
    this.#record = { ...this.#record, facts: { ...this.#record.facts, clientError } };
    this.#listener.onFacts();
  }

  /** Reads what an etcd without an admin socket reports only in its metrics. */
  async readMetrics(probe: Probe): Promise<void> {
    if (this.#hasAdminStatus || !this.#running) return;
    const instance = this.#instance;
    const page = await probe.page(this.#endpoint, '/metrics', timeoutMs);
    if (!page.ok || instance !== this.#instance || !this.#running || this.#hasAdminStatus) return;
    const reading = readMetrics(page.value);
    const before = this.#record.metrics;
    this.#links = new Map(
      [...reading.peers].map(([peer, now]) => {
        const rtt = meanRtt(before?.peers.get(peer) ?? null, now);
        return [peer, { up: now.active, rttMs: rtt === null ? null : rtt * 1000 }];
      }),
    );
    this.#record = withMetrics(this.#record, reading, this.#statusError !== null, Date.now());
    this.#listener.onFacts();
  }

  #onAdminStatus(status: AdminStatus): void {
    this.#hasAdminStatus = true;
    this.#statusError = null;
    this.#record = withAdmin(this.#record, status);
    this.#links = new Map(status.links.map(({ peer, active, rttMs }) => [peer, { up: active, rttMs }]));
    this.#identify(status.memberId, status.clusterId);
    const { term, leader, atMs } = status;
    this.#confirmedTerm = term;
    this.#claim({ term, leader, role: status.isLearner ? 'learner' : status.role, atMs });
    this.#listener.onFacts();
  }

  /** The request was sent at `sentMs` on the monotonic clock, which is `askedMs` in Unix time. */
  #polled(response: MemberStatus, { sentMs, askedMs }: { sentMs: number; askedMs: number }, probe: Probe): void {
    const status = withLoggedTerm(response, this.facts, this.#loggedMs > 0);
    const before = this.#lastPolled;
    this.#lastPolled = status;
    this.#identify(status.memberId, status.clusterId);
    const { facts } = this.#record;
    // The log has said something since the request was sent, so it is more up to date.
    const isOld = sentMs < this.#loggedMs && facts.term !== null && facts.leader !== null;
    const known = isOld ? { ...status, term: facts.term, leader: facts.leader } : status;
    const role = isOld ? facts.role : this.#roleIn(status);
    this.#record = withPolled(this.#record, known, role, Date.now(), askedMs);
    // An etcd sets its leader and its term one after the other. So an answer counts only if it is given twice.
    if (before?.term !== status.term || before.leader !== status.leader) {
      if (before !== null || !this.reportsItself) setTimeout(() => void this.poll(probe), confirmMs).unref();
      // A run may end as soon as a restarted member has responded once.
      if (before === null && !this.#leads) this.#sample(sentMs);
    } else if (!isOld) {
      const { term, leader, isLearner } = status;
      this.#claim({ term, leader, role: isLearner ? 'learner' : null, atMs: Date.now() });
      this.#sample(sentMs);
      if (this.#leads && term !== this.#confirmedTerm) void this.#confirmTerm(term, probe);
    }
    this.#updateClientError();
  }

  /**
   * A linearizable read returns only when the leader has applied an entry of its own term. So if its status names the same
   * term before and after such a read, it leads that term.
   */
  async #confirmTerm(term: number, probe: Probe): Promise<void> {
    if (this.#isConfirming) return;
    const instance = this.#instance;
    this.#isConfirming = true;
    const read = await probe.health(this.#endpoint, confirmTermMs);
    const sentMs = performance.now();
    const status = read.ok ? await probe.status(this.#endpoint, timeoutMs) : read;
    this.#isConfirming = false;
    if (!status.ok || instance !== this.#instance || !this.#leads) return;
    const { leader, memberId, term: appliedTerm } = status.value;
    if (leader !== memberId || appliedTerm !== term || this.facts.term !== term) return this.poll(probe);
    this.#confirmedTerm = term;
    this.#sample(sentMs);
  }

  get #leads(): boolean {
    const { memberId, role, leader } = this.facts;
    return role === 'leader' && leader === memberId;
  }

  #roleIn({ leader, memberId, isLearner, term }: MemberStatus): Role {
    const { facts } = this.#record;
    if (isLearner) return 'learner';
    if (leader === memberId) return 'leader';
    const campaigns = facts.role === 'candidate' || facts.role === 'pre-candidate';
    return leader === '0' && campaigns && facts.term === term && facts.role !== null ? facts.role : 'follower';
  }

  #identify(member: string, cluster: string): void {
    if (this.#identity?.member === member && this.#identity.cluster === cluster) return;
    this.#identity = { member, cluster };
    const { facts } = this.#record;
    this.#record = { ...this.#record, facts: { ...facts, memberId: member, clusterId: cluster } };
    this.#listener.onInput({ type: 'identity', process: this.name, cluster, member });
    const pending = this.#pending;
    this.#pending = [];
    for (const line of pending) this.#read(line, cluster);
  }

  #read(line: RaftLine, cluster: string): void {
    if (line.member !== this.#identity?.member) return;
    const nowMs = Date.now();
    const isNow = line.ts !== null && line.ts <= nowMs && line.ts > nowMs - logLagMaxMs;
    const claim: Omit<Claim, 'process' | 'member' | 'cluster'> = {
      term: line.term,
      role: line.type === 'role' ? line.role : null,
      leader: line.type === 'leader' ? line.leader : null,
      atMs: isNow && line.ts !== null ? Math.floor(line.ts) : nowMs,
    };
    this.#record = withClaim(this.#record, { ...claim, process: this.name, member: line.member, cluster });
    this.#confirmedTerm = line.term;
    this.#claim(claim);
  }

  #claim(claim: Omit<Claim, 'process' | 'member' | 'cluster'>): void {
    if (this.#identity === null) return;
    const { voters } = this.facts;
    this.#listener.onInput({
      type: 'claim',
      claim: { ...claim, ...this.#identity, process: this.name, ...(voters && { voters }) },
    });
    this.#sample(Number.NEGATIVE_INFINITY); // nobody knows for how long this was on its way
  }

  #sample(askedMs: number): void {
    const { clusterId: cluster, role, term } = this.facts;
    const leads = this.#leads;
    if (!leads) this.#confirmedTerm = null;
    if (cluster === null) return;
    const heardMs = performance.now();
    this.#listener.onSample({
      process: this.name,
      cluster,
      leads,
      campaigns: role === 'candidate',
      term,
      ...(leads && term !== this.#confirmedTerm && { isTermUnconfirmed: true }),
      askedMs,
      heardMs,
    });
  }
}
