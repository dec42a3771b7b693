/** Tells how elections came about, from the messages between members: who asked for votes and why, and who voted how. Pure. */

import { bisect } from '../../base/algorithms/bisect.ts';
import { quorumOf } from '../../base/algorithms/quorum.ts';
import { latencyText } from './format.ts';
import type { MessageFacts, Observation, RunEvent } from './model.ts';
import { type NameOf, namesIn } from './process-names.ts';

/** Members notice sooner than this that a connection was closed, and later that nothing comes any more. */
const noticedMs = 500;
/** The times of messages are converted with a wall clock that has whole milliseconds. */
const roundingMs = 2;

/** What came of a request for a vote. */
export type Ballot =
  | { readonly type: 'granted' }
  /** `for` is the member that got the vote instead. Null if the voter knows a leader, or its log is newer. */
  | { readonly type: 'refused'; readonly for: string | null }
  /** A fault kept the request or the answer away, or nobody was there. */
  | { readonly type: 'unanswered' };

/** An attempt to become the leader, whether it succeeded or not. */
export interface Campaign {
  readonly member: string;
  /** The term in which the member wants to lead. */
  readonly term: number;
  readonly atMs: number;
  /** When its last round of requests began. A member repeats a pre-vote until it wins or finds a leader. */
  readonly lastRoundMs: number;
  /** For how long it had heard nothing from a leader. Null if it had heard none since it started. */
  readonly silentMs: number | null;
  /** True if it noticed that the leader's process was gone, before it could miss the leader. */
  readonly isLeaderGone: boolean;
  /** True if the last leader had told it to take over. */
  readonly isHandedOver: boolean;
  /** True if it only asked whether others would vote for it, and too few would. */
  readonly isPreVote: boolean;
  /** By the names of those who were asked, in their order. */
  readonly ballots: ReadonlyMap<string, Ballot>;
}

type Observed = Pick<Observation, 'processes' | 'formerMembers' | 'messages' | 'events'>;
type LeaderChange = Extract<RunEvent, { type: 'leader-changed' }>;

/** Lets a campaign read only its own time and term, because a recording may have thousands of campaigns. All lists are oldest first. */
interface ElectionIndex extends Pick<Observation, 'messages' | 'events'> {
  readonly nameOf: NameOf;
  readonly changes: readonly LeaderChange[];
  readonly changesByTerm: ReadonlyMap<number | null, readonly LeaderChange[]>;
  /** The responses that grant a vote. */
  readonly grantsByTerm: ReadonlyMap<number, readonly MessageFacts[]>;
}

/** Returns the attempts of a member to lead in a term, oldest first. Only failed pre-votes and restores let it make several. */
export function campaignsIn(observation: Observed, member: string, term: number): readonly Campaign[] {
  const index = electionIndex(observation);
  const requests = observation.messages.filter((one) => asksForVote(one) && index.nameOf(one.from) === member);
  return attemptsOf(requests).flatMap((attempt) => (attempt.asked[0]?.term === term ? campaignOf(attempt, index) : []));
}

/** Returns the campaign that an `election` begins or a `leader-changed` ends. Null if there is none, or nobody has reported it. */
export function campaignBehind(event: RunEvent, observation: Observed): Campaign | null {
  if ((event.type !== 'election' && event.type !== 'leader-changed') || event.term === null) return null;
  const member = namesIn(observation)(event.type === 'election' ? event.member : event.to);
  const campaigns = campaignsIn(observation, member, event.term).filter(({ atMs }) => atMs < event.atMs + noticedMs);
  if (event.type === 'election') return campaigns.find(({ atMs }) => atMs > event.atMs - noticedMs) ?? null;
  if (isReturn(event, observation.events)) return null;
  return campaigns.findLast(({ isPreVote }) => !isPreVote) ?? null;
}

/** Returns the last change of leader that an election has brought about. */
export function lastElected(events: readonly RunEvent[]): RunEvent | undefined {
  return events.findLast((event) => event.type === 'leader-changed' && !isReturn(event, events));
}

/** Whether the leader was only presumed lost, as during a pause of all members, and has not been elected again. */
function isReturn(change: LeaderChange, events: readonly RunEvent[]): boolean {
  const previous = events
    .filter((other) => other.type === 'leader-changed')
    .findLast(({ cluster, atMs }) => cluster === change.cluster && atMs < change.atMs);
  return change.from === change.to && previous?.term === change.term;
}

function asksForVote({ seen, type }: MessageFacts): boolean {
  return seen === 'sent' && (type === 'MsgPreVote' || type === 'MsgVote');
}

/** Returns all attempts, in the order in which they began. */
export function campaignsOf(observation: Observed): readonly Campaign[] {
  const index = electionIndex(observation);
  return [...Map.groupBy(observation.messages.filter(asksForVote), ({ from }) => from).values()]
    .flatMap(attemptsOf)
    .flatMap((attempt) => campaignOf(attempt, index))
    .sort((a, b) => a.atMs - b.atMs);
}

function electionIndex(observation: Observed): ElectionIndex {
  const { messages, events } = observation;
  const changes = events.filter((event) => event.type === 'leader-changed');
  const grants = messages.filter(({ type, reject }) => type === 'MsgVoteResp' && !reject);
  return {
    messages,
    events,
    nameOf: namesIn(observation),
    changes,
    changesByTerm: Map.groupBy(changes, ({ term }) => term),
    grantsByTerm: Map.groupBy(grants, ({ term }) => term),
  };
}

/** Returns how many items precede a moment. They must be oldest first. */
function countBefore(items: readonly { readonly atMs: number }[], atMs: number): number {
  return bisect(0, items.length, (at) => (items[at]?.atMs ?? atMs) < atMs);
}

/** The requests of one campaign, and when the member's next campaign began. */
interface Attempt {
  readonly asked: MessageFacts[];
  untilMs: number;
}

/** Splits the requests of one member into its campaigns. */
function attemptsOf(requests: readonly MessageFacts[]): readonly Attempt[] {
  const attempts: Attempt[] = [];
  for (const request of requests) {
    const current = attempts.at(-1);
    const previous = current?.asked.at(-1);
    if (previous !== undefined && continues(previous, request)) current?.asked.push(request);
    else {
      if (current !== undefined) current.untilMs = request.atMs;
      attempts.push({ asked: [request], untilMs: Number.POSITIVE_INFINITY });
    }
  }
  return attempts;
}

/** Whether two consecutive requests belong to one campaign: between them, the member has neither heard a leader nor restarted. */
function continues(previous: MessageFacts, request: MessageFacts): boolean {
  if (request.term !== previous.term) return false;
  if (request.type === 'MsgVote') return request.contextBytes === previous.contextBytes;
  if (previous.type === 'MsgVote') return false;
  if (request.silentMs === null) return previous.silentMs === null;
  return request.atMs - request.silentMs <= previous.atMs + roundingMs;
}

function campaignOf({ asked, untilMs }: Attempt, index: ElectionIndex): Campaign[] {
  const { nameOf } = index;
  const [first] = asked;
  if (first === undefined) return [];
  const votes = asked.filter(({ type }) => type === 'MsgVote');
  const decisive = votes.length > 0 ? votes : asked;
  // A response that a fault has held back until long after the victory was not part of the election.
  const victory = index.changesByTerm
    .get(first.term)
    ?.find(({ atMs, to }) => atMs > first.atMs - noticedMs && nameOf(to) === nameOf(first.from));
  const endMs = Math.min(untilMs, (victory?.atMs ?? untilMs) + noticedMs);
  const voters = new Set(decisive.map(({ to }) => to));
  const ballots = [...voters].map((to) => [nameOf(to), ballotOf(decisive, to, endMs, index)] as const);
  const lastRound = asked.findLast(({ type, to }) => type === first.type && to === first.to) ?? first;
  return [
    {
      member: nameOf(first.from),
      term: first.term,
      atMs: first.atMs,
      lastRoundMs: lastRound.atMs,
      silentMs: (votes.length > 0 ? lastRound : first).silentMs,
      isLeaderGone: (first.silentMs ?? 0) < noticedMs && hasJustLostLeader(first.atMs, index),
      isHandedOver: asked.some(({ contextBytes }) => contextBytes > 0),
      isPreVote: votes.length === 0,
      ballots: new Map(ballots),
    },
  ];
}

/** Whether the last leader's process ended shortly before this moment. */
function hasJustLostLeader(atMs: number, { events, changes, nameOf }: ElectionIndex): boolean {
  const last = changes[countBefore(changes, atMs) - 1];
  if (last === undefined) return false;
  const around = events.slice(countBefore(events, atMs - noticedMs), countBefore(events, atMs + noticedMs));
  return around.some(
    (event) => event.type === 'member-exited' && event.name === nameOf(last.to) && event.atMs > last.atMs,
  );
}

/** Only the messages before `endMs` count. */
function ballotOf(asked: readonly MessageFacts[], voter: string, endMs: number, index: ElectionIndex): Ballot {
  const { messages, grantsByTerm, nameOf } = index;
  const [first] = asked;
  if (first === undefined) return { type: 'unanswered' };
  const { from: candidate, term } = first;
  const type = `${first.type}Resp`;
  const during = messages.slice(countBefore(messages, first.atMs), countBefore(messages, endMs));
  const answer = during.find(
    (one) =>
      one.type === type &&
      one.seen === 'received' &&
      one.from === voter &&
      one.to === candidate &&
      // Who refuses names its own term.
      (one.reject || one.term === term),
  );
  if (answer === undefined) return { type: 'unanswered' };
  if (!answer.reject) return { type: 'granted' };
  // A pre-vote can be granted to several members, so a grant to another member does not explain a refusal.
  if (first.type === 'MsgPreVote') return { type: 'refused', for: null };
  const other = grantsByTerm.get(term)?.find(({ from, atMs }) => from === voter && atMs < endMs);
  return { type: 'refused', for: other === undefined ? null : nameOf(other.to) };
}

/** Whether the member got too few votes. */
export function isFailed(campaign: Campaign): boolean {
  return votesOf(campaign) < quorumOf(campaign.ballots.size + 1);
}

/** A member votes for itself. */
function votesOf({ ballots }: Campaign): number {
  return 1 + [...ballots.values()].filter(({ type }) => type === 'granted').length;
}

/** Says how many have voted for the member: `5 of 9 votes`, or `2 of 9 pre-votes`. */
export function tallyText(campaign: Campaign): string {
  return `${votesOf(campaign)} of ${campaign.ballots.size + 1} ${campaign.isPreVote ? 'pre-votes' : 'votes'}`;
}

/** Says why the member asked for votes. */
export function reasonText({ silentMs, isHandedOver, isLeaderGone }: Campaign, isBrief = false): string {
  if (isHandedOver) return isBrief ? 'told to take over' : 'it was told to take over';
  if (isLeaderGone) return isBrief ? 'the leader was gone' : 'the leader had closed its connections';
  if (silentMs === null) return isBrief ? 'no leader since its start' : 'it had heard no leader since it started';
  return `${isBrief ? '' : 'it had '}heard no leader for ${latencyText(silentMs)}`;
}

/** Says who voted how: `etcd1 yes, etcd2 no answer`. */
export function ballotsText({ ballots }: Campaign): string {
  return [...ballots].map(([name, ballot]) => `${name} ${ballotText(ballot)}`).join(', ');
}

function ballotText(ballot: Ballot): string {
  switch (ballot.type) {
    case 'granted':
      return 'yes';
    case 'refused':
      return ballot.for === null ? 'no' : `no (for ${ballot.for})`;
    case 'unanswered':
      return 'silent';
  }
}
