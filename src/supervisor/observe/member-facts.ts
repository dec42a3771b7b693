/** Keeps the facts about one member up to date, wherever they come from. Pure. */

import type { AdminStatus } from '../../etcd/admin-protocol.ts';
import { alarmsIn } from '../../etcd/alarms.ts';
import type { MemberStatus } from '../../etcd/member-status.ts';
import type { Claim } from './leadership.ts';
import { type MetricsReading, quantile } from './metrics-text.ts';
import type { MemberFacts } from './model.ts';
import { logAfter } from './raft-log.ts';

/** The facts about a member, and what the next ones are compared with. */
export interface TrackedMember {
  readonly facts: MemberFacts;
  /** The committed index at some moment, from which commits are counted. */
  readonly base: { readonly index: number; readonly atMs: number } | null;
  readonly metrics: MetricsReading | null;
  /** What the member last reported as its committed index, the newest first. */
  readonly reports: readonly IndexReport[];
}

interface IndexReport {
  readonly index: number;
  readonly atMs: number;
}

/** Reports of different members that are this close together count as given at the same moment. */
const momentMs = 100;
/** A member that has said nothing for this long is compared with what the others say now. */
const silentMs = 3_000;
const reportsMax = 3;

export const lagSamplesMax = 60;
/** The shortest time over which commits are counted. After changes, pushes follow each other faster than this. */
const rateSpanMinMs = 400;

export function unknownMember(clientUrl: string): TrackedMember {
  const facts: MemberFacts = {
    memberId: null,
    clusterId: null,
    version: null,
    role: null,
    term: null,
    leader: null,
    raftIndex: null,
    appliedIndex: null,
    lag: [],
    commitsPerSecond: null,
    dbBytes: null,
    dbInUseBytes: null,
    syncP99Ms: null,
    heardMs: null,
    campaignInMs: null,
    clientUrl,
    healthMs: null,
    clientError: null,
    source: 'poll',
    updatedMs: 0,
  };
  return { facts, base: null, metrics: null, reports: [] };
}

/**
 * Returns the record for a new instance. It keeps who the member is and what is on its disk, and forgets what it did. That includes what it
 * had applied: until it answers, nobody may take it for caught up.
 */
export function restarted({ facts }: TrackedMember, clientUrl: string): TrackedMember {
  const { memberId, clusterId, term, raftIndex, dbBytes, dbInUseBytes, lag, voters } = facts;
  const kept = { memberId, clusterId, role: lastingRole(facts), term, raftIndex, dbBytes, dbInUseBytes, lag };
  const fresh = unknownMember(clientUrl);
  return {
    ...fresh,
    facts: { ...fresh.facts, ...kept, ...(voters && { voters }), unhealthyTerm: null, updatedMs: facts.updatedMs },
  };
}

/** Returns the record after the process has ended. */
export function ended(record: TrackedMember): TrackedMember {
  const unknown = {
    role: lastingRole(record.facts),
    leader: null,
    commitsPerSecond: null,
    syncP99Ms: null,
    healthMs: null,
    clientError: null,
  };
  const over = { ...unknown, heardMs: null, campaignInMs: null, log: undefined };
  return { ...record, facts: { ...record.facts, ...over }, base: null };
}

/** A learner that is down is still one, so nobody waits for its vote. */
function lastingRole({ role }: MemberFacts): MemberFacts['role'] {
  return role === 'learner' ? role : null;
}

export function withAdmin(record: TrackedMember, status: AdminStatus): TrackedMember {
  const counted = count(record, status.committed, status.atMs);
  const { memberId, clusterId, term, leader, dbBytes, dbInUseBytes, syncP99Ms, atMs } = status;
  const facts: MemberFacts = {
    ...counted.facts,
    memberId,
    clusterId,
    term,
    leader,
    dbBytes,
    dbInUseBytes,
    syncP99Ms,
    role: status.isLearner ? 'learner' : status.role,
    vote: status.vote,
    // An unchanged refusal keeps its identity, as lists do.
    refusal:
      JSON.stringify(record.facts.refusal) === JSON.stringify(status.refusal) ? record.facts.refusal : status.refusal,
    heardMs: status.election?.heardMs ?? null,
    campaignInMs: status.election?.campaignInMs ?? null,
    raftIndex: status.committed,
    indexAskedMs: undefined,
    appliedIndex: status.applied,
    alarms: listAfter(record.facts.alarms, status.alarms),
    ...votersAfter(record.facts, status),
    log: logAfter(record.facts, status),
    source: 'admin',
    updatedMs: atMs,
  };
  return { ...counted, facts };
}

/**
 * Status has the term of the last applied entry, so a member reports an earlier term from an election until the next
 * commit. Its log has already named the right one. `hasLogged`: the known term is from the log of this instance.
 */
export function withLoggedTerm(status: MemberStatus, { role, term }: MemberFacts, hasLogged: boolean): MemberStatus {
  const isKnown = status.leader === status.memberId ? role === 'leader' || role === 'candidate' : hasLogged;
  return isKnown && term !== null && term > status.term ? { ...status, term } : status;
}

/** Adds the answer to a Status request. Status does not report campaigns, so `role` comes from what else is known. */
export function withPolled(
  record: TrackedMember,
  status: MemberStatus,
  role: MemberFacts['role'],
  atMs: number,
  indexAskedMs = atMs,
): TrackedMember {
  const counted = count(record, status.raftIndex, atMs);
  const { isLearner, dbInUseBytes, ...rest } = status;
  const inUse = { dbInUseBytes: dbInUseBytes === 0 ? null : dbInUseBytes };
  // A member that no longer belongs to a cluster reports no version.
  const version = rest.version === '' ? counted.facts.version : rest.version;
  const alarms = listAfter(record.facts.alarms, alarmsIn(status.errors));
  return {
    ...counted,
    facts: {
      ...counted.facts,
      ...rest,
      ...inUse,
      version,
      alarms,
      role,
      source: 'poll',
      indexAskedMs,
      updatedMs: atMs,
    },
  };
}

export function withAlarms(record: TrackedMember, alarms: readonly string[]): TrackedMember {
  return { ...record, facts: { ...record.facts, alarms: listAfter(record.facts.alarms, alarms) } };
}

type Voters = Pick<MemberFacts, 'voters' | 'unstartedVoters'>;

export function withVoters(record: TrackedMember, voters: Voters): TrackedMember {
  return { ...record, facts: { ...record.facts, ...votersAfter(record.facts, voters) } };
}

function votersAfter(known: Voters, reported: Voters): Voters {
  return {
    voters: listAfter(known.voters, reported.voters),
    unstartedVoters: listAfter(known.unstartedVoters, reported.unstartedVoters),
  };
}

/** An unchanged list keeps its identity, so that a recording does not repeat it. */
function listAfter(known: readonly string[] | undefined, reported: typeof known): typeof known {
  return known?.join() === reported?.join() ? known : reported;
}

/** Adds what a line of the member's log says. */
export function withClaim(record: TrackedMember, { member, cluster, term, role, leader, atMs }: Claim): TrackedMember {
  const { facts } = record;
  const isLeader = role === 'leader' || leader === member;
  const knownLeader = isLeader ? member : (leader ?? (facts.term === term ? facts.leader : '0'));
  const knownRole = isLeader
    ? 'leader'
    : (role ?? (leader !== '0' && facts.role !== 'learner' ? 'follower' : facts.role));
  const claimed = { memberId: member, clusterId: cluster, term, role: knownRole, leader: knownLeader };
  return { ...record, facts: { ...facts, ...claimed, updatedMs: atMs } };
}

/** Adds metrics. With `alone`, Status is refused, and metrics have to supply everything else too, except for the term and the leader. */
export function withMetrics(
  record: TrackedMember,
  reading: MetricsReading,
  alone: boolean,
  atMs: number,
): TrackedMember {
  const p99 = quantile(0.99, record.metrics?.syncs ?? null, reading.syncs);
  const syncP99Ms = p99 === null ? record.facts.syncP99Ms : p99 * 1000;
  const known = { ...record, metrics: reading, facts: { ...record.facts, syncP99Ms } };
  if (!alone) return known;
  const counted = reading.committed === null ? known : count(known, reading.committed, atMs);
  const { role, dbBytes, dbInUseBytes, memberId } = reading;
  const version = reading.version ?? counted.facts.version;
  const indexes = { raftIndex: reading.committed, appliedIndex: reading.applied, indexAskedMs: atMs };
  const facts = { ...counted.facts, version, role, dbBytes, dbInUseBytes, ...indexes, memberId, updatedMs: atMs };
  return { ...counted, facts };
}

/**
 * Returns the highest index that any member had reported when `record` was reported. What the others have committed since then would look as
 * if this member was behind.
 */
export function highestAround(record: TrackedMember, members: readonly TrackedMember[], nowMs: number): number {
  const own = record.reports[0]?.atMs ?? 0;
  const untilMs = nowMs - own > silentMs ? nowMs : own + momentMs;
  // A follower learns the commit index from its leader, so only a later term can be ahead of a leader.
  const { role, term } = record.facts;
  const rivals = members.filter(({ facts }) => role !== 'leader' || facts.term !== term);
  const known = rivals.map(({ reports }) => reports.find(({ atMs }) => atMs <= untilMs)?.index ?? 0);
  return Math.max(0, ...known);
}

/** Adds a sample of how far the member is behind the highest index of its cluster. */
export function withLag(record: TrackedMember, highest: number): TrackedMember {
  const { raftIndex, lag } = record.facts;
  if (raftIndex === null) return record;
  const sample = Math.max(0, highest - raftIndex);
  if (lag.length === lagSamplesMax && lag.every((one) => one === sample)) return record;
  const samples = [...lag.slice(1 - lagSamplesMax), sample];
  return { ...record, facts: { ...record.facts, lag: samples } };
}

function count(known: TrackedMember, index: number, atMs: number): TrackedMember {
  const record = { ...known, reports: [{ index, atMs }, ...known.reports].slice(0, reportsMax) };
  const { base, facts } = record;
  // After a restart without its data, a member is at a smaller index. The clock may have been set back.
  if (base === null || index < base.index || atMs < base.atMs) return { ...record, base: { index, atMs } };
  const spanMs = atMs - base.atMs;
  if (spanMs < rateSpanMinMs) return record;
  const commitsPerSecond = ((index - base.index) * 1000) / spanMs;
  return { ...record, base: { index, atMs }, facts: { ...facts, commitsPerSecond } };
}
