/**
 * Finds out who leads each cluster from what its members say: claims in, events out. Pure.
 *
 * Claims arrive in several ways, and those of different members in any order. So the rules are Raft's own:
 * - A term has at most one leader (Raft §5.2). The first one that a member names for a term counts. If a member names another one for the
 *   same term, its status was read while it changed.
 * - A claim for an older term changes nothing, because a member that was cut off keeps believing in an old leader.
 * - A member's own term never falls while its process lives. When all members of a cluster come back with lower terms, their data is new,
 *   and so is the history of the cluster.
 */
import { quorumOf } from '../../base/algorithms/quorum.ts';
import type { Role, RunEvent } from './model.ts';

/** What a member says about itself at one moment. */
export interface Claim {
  /** The name of the member's process. */
  readonly process: string;
  readonly cluster: string;
  /** The id of the member. */
  readonly member: string;
  readonly term: number;
  /** Null if the member did not say. The role then follows from the leader. */
  readonly role: Role | null;
  /** "0" if the member knows of no leader. Null if it did not say. */
  readonly leader: string | null;
  /** The ids of the voting members. Absent or empty if the member did not say. */
  readonly voters?: readonly string[];
  readonly atMs: number;
}

export type LeadershipInput =
  /** Says which member a process is. The member may not have said anything else yet. */
  | { readonly type: 'identity'; readonly process: string; readonly cluster: string; readonly member: string }
  | { readonly type: 'claim'; readonly claim: Claim }
  /** A new instance of the process has started. What the last one said does not count any more. */
  | { readonly type: 'started'; readonly process: string }
  | { readonly type: 'exited'; readonly process: string; readonly atMs: number }
  /** The process is suspended. It neither leads nor follows until it goes on, and may not know afterwards what has happened. */
  | {
      readonly type: 'paused' | 'resumed';
      readonly process: string;
      readonly atMs: number;
      /** True if a poll has found the pause, which may then have begun before `atMs`. */
      readonly isNoticedLate?: boolean;
    }
  | {
      readonly type: 'fault-injected';
      readonly id: string;
      /** The processes that lose the leadership at once because of it, if they lose it at all. */
      readonly targets: readonly string[];
      readonly atMs: number;
    }
  /** These processes get the data of a snapshot when all of them are down, unless the fault is over before. Their terms then begin anew. */
  | { readonly type: 'restoring'; readonly id: string; readonly targets: readonly string[] }
  | { readonly type: 'fault-healed'; readonly id: string };

export type LeadershipEvent = Extract<RunEvent, { type: 'leader-changed' | 'leader-lost' | 'election' }>;

export interface Leadership {
  readonly clusters: ReadonlyMap<string, Cluster>;
  /** The faults of all clusters that have not been healed. */
  readonly faults: readonly Fault[];
  /** The exit time of each process that has not started again. Anything that still arrives from it is old. */
  readonly down: ReadonlyMap<string, number>;
  readonly paused: ReadonlySet<string>;
  /** Processes that have started and not said yet which member they are. One of them may be a leader whose name is not known. */
  readonly unidentified: ReadonlySet<string>;
  /** The restore that waits for its processes to end, if any. */
  readonly restore?: Omit<Fault, 'atMs'> | undefined;
}

interface Fault {
  readonly id: string;
  readonly targets: readonly string[];
  readonly atMs: number;
}

interface Cluster {
  /** Keyed by the id of the member. */
  readonly members: ReadonlyMap<string, MemberState>;
  /** The newest term that had a leader. 0 before the first. */
  readonly term: number;
  /** The id of that term's leader. */
  readonly leader: string | null;
  /** When that leader was first named. */
  readonly sinceMs: number;
  /** Since when the cluster has had no leader, as far as can be seen. Null while it has one. */
  readonly lostMs: number | null;
  /** True if the leader may have stood still before anybody noticed: a poll has found it paused, or a follower has timed out. */
  readonly isNoticedLate: boolean;
  /** True if the leader's process has ended since it led. It cannot lead in that term again. */
  readonly ended: boolean;
  /** True if a member has been seen without a leader. Otherwise the first leader may have been elected long ago. */
  readonly wasLeaderless: boolean;
}

/** What a member said last. */
interface MemberState extends Pick<Claim, 'voters'> {
  readonly process: string;
  readonly term: number;
  readonly role: Role;
  readonly leader: string;
  /**
   * True if its process runs and has reported something. A process that has ended or just started supports no leader, and may come back
   * with an older term.
   */
  readonly alive: boolean;
  /** The highest term for which the member was seen to campaign, without the pre-votes that it has given up. */
  readonly wanted: number;
  /** The member's current or last candidacy: its term, and when it began. */
  readonly candidacy: { readonly term: number; readonly atMs: number } | null;
  /** The newest term in which this instance knew a leader. 0 before that. */
  readonly followed: number;
  /** When the member said this. */
  readonly atMs: number;
}

/** If a leader is lost later than this after a fault hit it, the fault is not to blame. This is longer than any election should take. */
export const faultReachMs = 10_000;

/**
 * A member that asks for votes this soon after an election may not have heard of the outcome. The outcome arrives sooner even on a busy
 * machine, and an election timeout is longer.
 */
const newsMs = 250;

/** A follower's report of an election can arrive up to this long after the winner's exit. */
const lateReportMs = 1_000;

const silent = {
  term: 0,
  role: 'follower',
  leader: '0',
  alive: false,
  wanted: 0,
  candidacy: null,
  followed: 0,
  atMs: 0,
} as const;

export const noLeadership: Leadership = {
  clusters: new Map(),
  faults: [],
  down: new Map(),
  paused: new Set(),
  unidentified: new Set(),
};

export interface LeadershipStep {
  readonly state: Leadership;
  readonly events: readonly LeadershipEvent[];
}

export function stepLeadership(state: Leadership, input: LeadershipInput): LeadershipStep {
  switch (input.type) {
    case 'identity':
      return onIdentity(state, input);
    case 'claim':
      return onClaim(state, input.claim);
    case 'started': {
      const down = new Map(state.down);
      down.delete(input.process);
      const paused = new Set(state.paused);
      paused.delete(input.process);
      const unidentified = new Set(state.unidentified).add(input.process);
      return { state: { ...withoutClaims(state, input.process), down, paused, unidentified }, events: [] };
    }
    case 'exited': {
      const exited = onExited(state, input.process, input.atMs);
      return { ...exited, state: afterRestore(exited.state) };
    }
    case 'restoring':
      return { state: afterRestore({ ...state, restore: input }), events: [] };
    case 'paused':
    case 'resumed':
      return onPause(state, input);
    case 'fault-injected': {
      const { id, targets, atMs } = input;
      return { state: { ...state, faults: [...state.faults, { id, targets, atMs }] }, events: [] };
    }
    case 'fault-healed': {
      const restore = state.restore?.id === input.id ? undefined : state.restore;
      return {
        state: { ...state, restore, faults: state.faults.filter((fault) => fault.id !== input.id) },
        events: [],
      };
    }
  }
}

/** Forgets the cluster that is being restored, once all its processes are down. It may come back with the very terms that it has had. */
function afterRestore(state: Leadership): Leadership {
  const { restore, down } = state;
  if (restore === undefined || !restore.targets.every((name) => down.has(name))) return state;
  const isOther = ({ members }: Cluster) => !members.values().some((one) => restore.targets.includes(one.process));
  return { ...state, restore: undefined, clusters: new Map([...state.clusters].filter(([, one]) => isOther(one))) };
}

const unknownCluster: Cluster = {
  members: new Map(),
  term: 0,
  leader: null,
  sinceMs: 0,
  lostMs: null,
  isNoticedLate: false,
  ended: false,
  wasLeaderless: false,
};

function onIdentity(before: Leadership, input: Extract<LeadershipInput, { type: 'identity' }>): LeadershipStep {
  const state = withIdentity(identified(before, input.process), input);
  const cluster = state.clusters.get(input.cluster) ?? unknownCluster;
  // Others may have named this member as their leader before its name was known.
  const follower = cluster.members.values().find((one) => one.alive && one.leader === input.member);
  if (follower === undefined || follower.term <= cluster.term) return { state, events: [] };
  const led = follow(state, cluster, { cluster: input.cluster, atMs: follower.atMs }, follower);
  return { state: { ...state, clusters: new Map(state.clusters).set(input.cluster, led.cluster) }, events: led.events };
}

function identified(state: Leadership, process: string): Leadership {
  if (!state.unidentified.has(process)) return state;
  const unidentified = new Set(state.unidentified);
  unidentified.delete(process);
  return { ...state, unidentified };
}

function withIdentity(
  state: Leadership,
  { process, cluster: id, member }: Extract<LeadershipInput, { type: 'identity' }>,
): Leadership {
  const cluster = state.clusters.get(id) ?? unknownCluster;
  if (cluster.members.get(member)?.process === process) return state;
  const memberState = cluster.members.get(member) ?? { ...silent, process };
  const members = withMember(cluster.members, member, { ...memberState, process });
  return { ...state, clusters: new Map(state.clusters).set(id, { ...cluster, members }) };
}

function onClaim(given: Leadership, claim: Claim): LeadershipStep {
  const state = identified(given, claim.process);
  const nothing = { state, events: [] };
  if (state.down.has(claim.process)) return nothing;
  const before = state.clusters.get(claim.cluster) ?? unknownCluster;
  const old = before.members.get(claim.member);
  if (old?.alive === true && old.process === claim.process && isStale(claim, old)) return nothing;
  const memberState = stateAfter(claim, old);
  const members = withMember(before.members, claim.member, memberState);
  const known: Cluster = { ...before, members, isNoticedLate: hasTimedOut(before, members) };
  const led = follow(state, known, claim, memberState);
  const { cluster, lost } = lose(state, claim.cluster, led.cluster, claim.atMs);
  const campaigns = memberState.wanted > (old?.wanted ?? 0) && memberState.wanted > cluster.term;
  const election: LeadershipEvent[] = campaigns
    ? [{ type: 'election', atMs: claim.atMs, cluster: claim.cluster, member: claim.process, term: memberState.wanted }]
    : [];
  const clusters = new Map(state.clusters).set(claim.cluster, cluster);
  return { state: { ...state, clusters }, events: [...led.events, ...lost, ...election] };
}

/** While the leader seems to lead, a follower that asks for pre-votes has not heard from it for an election timeout. */
function hasTimedOut(before: Cluster, members: Cluster['members']): boolean {
  if (before.lostMs !== null) return before.isNoticedLate;
  const candidates = [...members.values()].filter(({ alive, role }) => alive && isCampaign(role));
  const isWaiting = candidates.some(({ role, atMs }) => role === 'pre-candidate' && atMs > before.sinceMs + newsMs);
  const isElecting = candidates.length > 0 || members.values().some(({ term }) => term > before.term);
  return isWaiting || (before.isNoticedLate && isElecting);
}

/** Whether the claim predates the member's known state, as a log line can that is read after a polled status. */
function isStale({ term, role }: Claim, known: MemberState): boolean {
  return term < known.term || (term === known.term && role === 'candidate' && known.role === 'leader');
}

/** Sets the state of a member. A process is only one member: if its id is a new one, it has started from scratch. */
function withMember(members: Cluster['members'], id: string, memberState: MemberState): Cluster['members'] {
  const others = [...members].filter(([, one]) => one.process !== memberState.process);
  return new Map([...others, [id, memberState]]);
}

interface Followed {
  readonly cluster: Cluster;
  readonly events: readonly LeadershipEvent[];
}

/** Adopts the leader that the member names, if it is a new one. */
function follow(
  state: Leadership,
  known: Cluster,
  { cluster: id, atMs }: Pick<Claim, 'cluster' | 'atMs'>,
  { term, leader }: MemberState,
): Followed {
  if (leader === '0') return { cluster: { ...known, wasLeaderless: true }, events: [] };
  // Its name is about to be known, so it is not reported by its id.
  if (!known.members.has(leader) && state.unidentified.size > 0) return { cluster: known, events: [] };
  const cluster = hasNewData(known) ? { ...known, term: 0, leader: null, lostMs: null, ended: false } : known;
  if (term > cluster.term) {
    const from = cluster.leader === null ? null : nameOf(cluster, cluster.leader);
    const to = nameOf(cluster, leader);
    // When the new leader asked for votes and got them, the old one was already gone, whether anybody had noticed or not.
    const candidacy = cluster.members.get(leader)?.candidacy;
    const campaignMs = candidacy?.term === term ? candidacy.atMs : null;
    const gap =
      from === null ? { downtimeMs: null } : downtime(state, cluster, from, cluster.lostMs ?? campaignMs ?? atMs, atMs);
    const changed: LeadershipEvent = { type: 'leader-changed', atMs, cluster: id, from, to, term, ...gap };
    // A voter's report can overtake the winner's, and a status can skip the candidacy. Yet every leader has campaigned.
    const isUnreported = (from !== null || cluster.wasLeaderless) && (cluster.members.get(leader)?.wanted ?? 0) < term;
    const events: LeadershipEvent[] = isUnreported
      ? [{ type: 'election', atMs, cluster: id, member: to, term }, changed]
      : [changed];
    return {
      cluster: { ...cluster, term, leader, sinceMs: atMs, lostMs: null, isNoticedLate: false, ended: false },
      events,
    };
  }
  return comeBack(state, id, cluster, atMs);
}

/** Notes that a leader still leads that seemed to be lost, if that can be seen now. */
function comeBack(state: Leadership, id: string, cluster: Cluster, atMs: number): Followed {
  if (cluster.leader === null || !isBack(cluster, state.paused)) return { cluster, events: [] };
  const { term } = cluster;
  const name = nameOf(cluster, cluster.leader);
  const gap = downtime(state, cluster, name, cluster.lostMs ?? atMs, atMs);
  const back: LeadershipEvent = { type: 'leader-changed', atMs, cluster: id, from: name, to: name, term, ...gap };
  return { cluster: { ...cluster, lostMs: null, isNoticedLate: false }, events: [back] };
}

/** Notes that the leader does not lead any more, if that can be seen now. */
function lose(
  { down, paused }: Leadership,
  id: string,
  cluster: Cluster,
  atMs: number,
): { readonly cluster: Cluster; readonly lost: readonly LeadershipEvent[] } {
  const { leader, lostMs, members, term } = cluster;
  if (leader === null) return { cluster, lost: [] };
  const process = members.get(leader)?.process;
  const exitMs = process === undefined ? undefined : down.get(process);
  const ended = cluster.ended || (exitMs !== undefined && !leadsFromOutside(cluster, leader, exitMs));
  const isPaused = process !== undefined && paused.has(process);
  if (lostMs !== null || !(ended || isPaused || isLost(cluster))) return { cluster: { ...cluster, ended }, lost: [] };
  const event: LeadershipEvent = { type: 'leader-lost', atMs, cluster: id, from: nameOf(cluster, leader), term };
  return { cluster: { ...cluster, lostMs: atMs, ended }, lost: [event] };
}

/**
 * Whether a leader whose process exited at `exitMs` was restarted outside the run, as under a debugger. It has then won
 * a term that the process never reached, well after the exit. It leads for as long as a member names it.
 */
function leadsFromOutside({ members, term, sinceMs }: Cluster, leader: string, exitMs: number): boolean {
  const wasElectedLater = sinceMs > exitMs + lateReportMs && (members.get(leader)?.term ?? 0) < term;
  return wasElectedLater && members.values().some((one) => one.alive && one.term === term && one.leader === leader);
}

function stateAfter(claim: Claim, old: MemberState | undefined): MemberState {
  const { process, member, term } = claim;
  const same = old?.alive === true && old.term === term ? old : null;
  const role = claim.role ?? roleOf(claim, same);
  const leader = role === 'leader' ? member : isCampaign(role) ? '0' : (claim.leader ?? '0');
  const campaigns = role === 'candidate' ? term : role === 'pre-candidate' ? term + 1 : 0;
  // A member that has lost its data campaigns again for terms that it had campaigned for before.
  const before = old === undefined || term < old.term ? 0 : old.wanted;
  // A failed pre-vote leaves the term unused. Once the member has a leader again or restarts, a campaign for that term is a new one.
  const wanted = leader !== '0' || old?.alive !== true ? Math.min(before, term) : before;
  const followed = leader === '0' ? (old?.alive === true ? old.followed : 0) : term;
  const { atMs } = claim;
  const isNewCandidate = role === 'candidate' && old?.candidacy?.term !== term;
  const candidacy = isNewCandidate ? { term, atMs } : (old?.candidacy ?? null);
  const state = { process, term, role, leader, alive: true, candidacy, followed, atMs };
  return { ...state, wanted: Math.max(wanted, campaigns), ...(claim.voters && { voters: claim.voters }) };
}

function roleOf({ leader, member }: Claim, same: MemberState | null): Role {
  if (leader === member) return 'leader';
  // A member that campaigns knows of no leader, so this says nothing new about its role.
  if (leader === '0' && same !== null && isCampaign(same.role)) return same.role;
  return same?.role === 'learner' ? 'learner' : 'follower';
}

function isCampaign(role: Role): boolean {
  return role === 'candidate' || role === 'pre-candidate';
}

function onExited(state: Leadership, process: string, atMs: number): LeadershipStep {
  const gone = { ...withoutClaims(identified(state, process), process), down: new Map(state.down).set(process, atMs) };
  const clusters = new Map(gone.clusters);
  const events: LeadershipEvent[] = [];
  for (const [id, before] of clusters) {
    const { cluster, lost } = lose(gone, id, before, atMs);
    clusters.set(id, cluster);
    events.push(...lost);
  }
  return { state: { ...gone, clusters }, events };
}

function onPause(
  before: Leadership,
  { type, process, atMs, isNoticedLate = false }: Extract<LeadershipInput, { type: 'paused' | 'resumed' }>,
): LeadershipStep {
  const paused = new Set(before.paused);
  if (type === 'paused') paused.add(process);
  else paused.delete(process);
  const state = { ...before, paused };
  const clusters = new Map(state.clusters);
  const events: LeadershipEvent[] = [];
  for (const [id, known] of clusters) {
    const back = comeBack(state, id, known, atMs);
    const { cluster, lost } = lose(state, id, back.cluster, atMs);
    clusters.set(id, lost.length > 0 && isNoticedLate ? { ...cluster, isNoticedLate } : cluster);
    events.push(...back.events, ...lost);
  }
  return { state: { ...state, clusters }, events };
}

/** Ignores what the members of a process have said, because that instance has ended. */
function withoutClaims(state: Leadership, process: string): Leadership {
  const clusters = new Map(state.clusters);
  for (const [id, cluster] of clusters) {
    const members = [...cluster.members].map(
      ([member, one]) => [member, one.process === process ? { ...one, alive: false } : one] as const,
    );
    clusters.set(id, { ...cluster, members: new Map(members) });
  }
  return { ...state, clusters };
}

/** Whether no member has heard of the term on record. All of them have then started with new data. */
function hasNewData({ members, term }: Cluster): boolean {
  return members.values().every((one) => one.term < term);
}

/** Whether the leader itself says that it does not lead, or a majority has turned away from it. */
function isLost({ members, term, leader, sinceMs }: Cluster): boolean {
  // A member that has not heard of the leader yet has not turned away from it.
  const misses = (one: MemberState) => one.role === 'pre-candidate' && one.atMs > sinceMs + newsMs;
  const knew = (one: MemberState) => one.followed === term || one.term > term || misses(one);
  const turned = (one: MemberState | undefined) =>
    one?.alive === true && one.term >= term && one.leader !== leader && knew(one);
  if (leader !== null && turned(members.get(leader))) return true;
  const { voters, quorum } = votersUnder(leader, members);
  return voters.filter(turned).length >= quorum;
}

/** Whether a leader that seemed to be lost still leads in its term. Both the leader and a majority must say so. */
function isBack({ members, term, leader, lostMs, ended }: Cluster, paused: ReadonlySet<string>): boolean {
  if (leader === null || lostMs === null || ended) return false;
  const supports = (one: MemberState | undefined) =>
    one?.alive === true && one.term === term && one.leader === leader && !paused.has(one.process);
  const { voters, outside, quorum } = votersUnder(leader, members);
  return supports(members.get(leader)) && voters.filter(supports).length + outside >= quorum;
}

/** Returns the voters in the run, and the number of the others, as far as the leader has named them. */
function votersUnder(leader: string | null, members: Cluster['members']) {
  const ids = members.get(leader ?? '')?.voters ?? [];
  const voters = [...members].flatMap(([id, one]) =>
    (ids.length > 0 ? ids.includes(id) : one.role !== 'learner') ? one : [],
  );
  const count = Math.max(ids.length, voters.length);
  return { voters, outside: count - voters.length, quorum: quorumOf(count) };
}

/**
 * Returns the time without a leader. It begins with the fault that ended the leadership of `from`, or when its end was seen, at `endMs`. Of
 * several faults, `from` led on in spite of all but the last.
 */
function downtime(
  { faults }: Leadership,
  { sinceMs, isNoticedLate }: Cluster,
  from: string,
  endMs: number,
  atMs: number,
): Pick<Extract<RunEvent, { type: 'leader-changed' }>, 'downtimeMs' | 'isLowerBound'> {
  const fromMs = Math.max(sinceMs, endMs - faultReachMs);
  const blamed = faults.findLast((one) => one.targets.includes(from) && one.atMs >= fromMs && one.atMs <= endMs);
  const downtimeMs = Math.max(0, atMs - (blamed?.atMs ?? endMs));
  return { downtimeMs, ...(isNoticedLate && blamed === undefined && { isLowerBound: true }) };
}

function nameOf({ members }: Cluster, member: string): string {
  return members.get(member)?.process ?? member;
}
