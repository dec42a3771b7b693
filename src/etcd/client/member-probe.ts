/** Looks at etcds of any kind from outside, by Maintenance.Status and their HTTP pages. */

import { err, ok, type Result } from '../../base/result.ts';
import { messageOf } from '../../base/thrown.ts';
import { alarmsIn } from '../alarms.ts';
import { httpEndpoint, type MemberEndpoint } from '../member-endpoint.ts';
import { type MemberFailure, type MemberStatus, needsRoot } from '../member-status.ts';
import { memberListResponse } from '../proto/etcdserverpb-cluster.ts';
import { statusResponse } from '../proto/etcdserverpb-maintenance.ts';
import type { User } from './login.ts';
import { MemberCalls } from './member-calls.ts';
import { getPage } from './member-socket.ts';

const noBytes = new Uint8Array(0);
/** A RangeRequest for the key `health`, as `etcdctl endpoint health` sends it. It is linearizable, so it needs a leader and a quorum. */
const healthRequest = Buffer.from('\n\x06health', 'latin1');
/** The same request with `serializable`, because learners answer no other reads. */
const learnerRequest = Buffer.from('\n\x06health\x38\x01', 'latin1');

export class MemberProbe {
  readonly #connections = new Map<string, MemberCalls>();
  readonly #user: User | null;

  constructor(user: User | null = null) {
    this.#user = user;
  }

  /** Requests the members that an etcd knows, without asking its leader. Ids are unpadded hex. */
  async members(
    endpoint: MemberEndpoint,
    timeoutMs: number,
  ): Promise<
    Result<readonly { id: string; name: string; isLearner: boolean; clientUrls: readonly string[] }[], string>
  > {
    const answer = await this.#connection(endpoint).call('/etcdserverpb.Cluster/MemberList', noBytes, timeoutMs);
    if (!answer.ok) return err(answer.error.text);
    try {
      return ok(memberListResponse.decode(answer.value).members.map((one) => ({ ...one, id: one.id.toString(16) })));
    } catch (error) {
      return err(messageOf(error));
    }
  }

  /** Requests the status. The error says why there is none. */
  async status(endpoint: MemberEndpoint, timeoutMs: number): Promise<Result<MemberStatus, MemberFailure>> {
    const answer = await this.#connection(endpoint).call('/etcdserverpb.Maintenance/Status', noBytes, timeoutMs);
    return answer.ok ? parseStatus(answer.value) : answer;
  }

  /**
   * Resolves to the milliseconds that a read through the leader takes, or to why it fails. /health of 3.4 would write to the log each time.
   */
  health(endpoint: MemberEndpoint, timeoutMs: number): Promise<Result<number, string>> {
    return this.#timeRead(endpoint, healthRequest, timeoutMs);
  }

  async #timeRead(endpoint: MemberEndpoint, request: Buffer, timeoutMs: number): Promise<Result<number, string>> {
    const startMs = performance.now();
    const answer = await this.#connection(endpoint).call('/etcdserverpb.KV/Range', request, timeoutMs);
    // A read that is refused for lack of permission has still come that far.
    if (answer.ok || answer.error.type === 'denied') return ok(performance.now() - startMs);
    const { type, text } = answer.error;
    if (type === 'learner' && request !== learnerRequest) return this.#timeRead(endpoint, learnerRequest, timeoutMs);
    return type === 'noUser' ? this.#askedHealth(endpoint, timeoutMs) : err(text);
  }

  /**
   * Succeeds if an etcd takes part in its cluster, with a line for each of its alarms. Its /health page says so too, but logs two lines
   * each time that it does not. A program that waits for a leader asks often, and these lines would bury those about the election.
   */
  async takesPart(endpoint: MemberEndpoint, timeoutMs: number): Promise<Result<readonly string[], string>> {
    const status = await this.status(endpoint, timeoutMs);
    if (status.ok && status.value.leader === '0') return err(`${endpoint.url} does not know a leader`);
    if (status.ok && status.value.errors.length > 0) return ok(status.value.errors);
    if (!status.ok && !needsRoot(status.error)) return err(`${endpoint.url}: ${status.error.text}`);
    if (!status.ok) {
      const alarms = await this.alarms(endpoint, timeoutMs);
      return alarms.ok ? ok(alarms.value.map((alarm) => `alarm:${alarm}`)) : err(`${endpoint.url}: ${alarms.error}`);
    }
    const health = await this.health(endpoint, timeoutMs);
    return health.ok ? ok([]) : err(`${endpoint.url}: ${health.error}`);
  }

  /**
   * Resolves to the alarms that /health names, or to an error if the member is otherwise unhealthy. Unlike the status, the
   * page needs no user. It checks nothing else once it has found an alarm, so that takes a second request.
   */
  async alarms(endpoint: MemberEndpoint, timeoutMs: number): Promise<Result<readonly string[], string>> {
    const page = await getPage(httpEndpoint(endpoint), '/health', timeoutMs);
    if (!page.ok) return page;
    if (page.value.status === 200) return ok([]);
    const alarms = alarmsIn([page.value.body]);
    if (alarms.length === 0) return err(`/health answers ${page.value.status}`);
    const rest = await this.page(endpoint, '/health?exclude=NOSPACE&exclude=CORRUPT', timeoutMs);
    return rest.ok ? ok(alarms) : rest;
  }

  /** Measures the health where only users may read. The etcd then makes the read itself. */
  async #askedHealth(endpoint: MemberEndpoint, timeoutMs: number): Promise<Result<number, string>> {
    const startMs = performance.now();
    const answer = await this.alarms(endpoint, timeoutMs);
    return answer.ok ? ok(performance.now() - startMs) : answer;
  }

  /** Resolves to the page at `path` if the etcd answers with status 200, else to the reason why not. */
  async page(endpoint: MemberEndpoint, path: string, timeoutMs: number): Promise<Result<string, string>> {
    const answer = await getPage(httpEndpoint(endpoint), path, timeoutMs);
    if (!answer.ok) return answer;
    return answer.value.status === 200 ? ok(answer.value.body) : err(`${path} answers ${answer.value.status}`);
  }

  #connection(endpoint: MemberEndpoint): MemberCalls {
    const key = JSON.stringify(endpoint);
    const connection = this.#connections.get(key) ?? new MemberCalls(endpoint, this.#user);
    this.#connections.set(key, connection);
    return connection;
  }

  close(): void {
    for (const connection of this.#connections.values()) connection.close();
    this.#connections.clear();
  }
}

function parseStatus(bytes: Buffer): Result<MemberStatus, MemberFailure> {
  try {
    const { header, version, leader, isLearner, errors, raftTerm, raftIndex, raftAppliedIndex, dbSize, dbSizeInUse } =
      statusResponse.decode(bytes);
    return ok({
      memberId: (header?.memberId ?? 0n).toString(16),
      clusterId: (header?.clusterId ?? 0n).toString(16),
      version,
      term: raftTerm,
      leader: leader.toString(16),
      isLearner,
      errors,
      raftIndex,
      appliedIndex: raftAppliedIndex,
      dbBytes: dbSize,
      dbInUseBytes: dbSizeInUse,
    });
  } catch (error) {
    return err({ type: 'other', text: messageOf(error) });
  }
}
