/** Tells how elections came about, from the messages between members: who asked for votes and why, and who voted how. Pure. */

import { groupBy } from '../../base/group-by.ts';
import { quorumOf } from '../../base/quorum.ts';
import { latencyText } from './format.ts';
import type { MessageFacts, Observation, RunEvent } from './model.ts';
import { type NameOf, namesIn } from './process-names.ts';

/** Members notice sooner than this that a connection was closed, and later that nothing comes any more. */
const noticedMs = 500;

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
  /** For how long it had heard nothing from a leader. Null if it never had. */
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

/** Returns the attempt of a member to lead in a term, or null if nobody has reported it. */
export function campaignIn(
  observation: Pick<Observation, 'processes' | 'messages' | 'events'>,
  member: string,
  term: number,
): Campaign | null {
  const nameOf = namesIn(observation);
  const asked = observation.messages.filter(
    (one) => asksForVote(one) && one.term === term && nameOf(one.from) === member,
  );
  return campaignOf(asked, observation, nameOf)[0] ?? null;
}

function asksForVote({ seen, type }: MessageFacts): boolean {
  return seen === 'sent' && (type === 'MsgPreVote' || type === 'MsgVote');
}

/** Returns all attempts, in the order in which they began. */
export function campaignsOf(observation: Pick<Observation, 'processes' | 'messages' | 'events'>): readonly Campaign[] {
  const nameOf = namesIn(observation);
  const attempts = groupBy(observation.messages.filter(asksForVote), ({ from, term }) => `${from} ${term}`);
  return [...attempts.values()].flatMap((asked) => campaignOf(asked, observation, nameOf));
}

function campaignOf(
  asked: readonly MessageFacts[],
  { messages: all, events }: Pick<Observation, 'messages' | 'events'>,
  nameOf: NameOf,
): Campaign[] {
  const [first] = asked;
  if (first === undefined) return [];
  const votes = asked.filter(({ type }) => type === 'MsgVote');
  const decisive = votes.length > 0 ? votes : asked;
  const ballots = decisive.map(({ to }) => [nameOf(to), ballotOf(decisive, to, all, nameOf)] as const);
  return [
    {
      member: nameOf(first.from),
      term: first.term,
      atMs: first.atMs,
      silentMs: first.silentMs,
      isLeaderGone: hasJustLostLeader(events, first.atMs, nameOf),
      isHandedOver: asked.some(({ contextBytes }) => contextBytes > 0),
      isPreVote: votes.length === 0,
      ballots: new Map(ballots),
    },
  ];
}

/** Whether the last leader's process ended shortly before this moment. */
function hasJustLostLeader(events: readonly RunEvent[], atMs: number, nameOf: NameOf): boolean {
  const last = events.findLast((event) => event.type === 'leader-changed' && event.atMs < atMs);
  const leader = last?.type === 'leader-changed' ? nameOf(last.to) : null;
  return events.some(
    (event) =>
      event.type === 'member-exited' &&
      event.name === leader &&
      Math.abs(atMs - event.atMs) < noticedMs &&
      event.atMs > (last?.atMs ?? 0),
  );
}

function ballotOf(asked: readonly MessageFacts[], voter: string, all: readonly MessageFacts[], nameOf: NameOf): Ballot {
  const [first] = asked;
  if (first === undefined) return { type: 'unanswered' };
  const { from: candidate, term } = first;
  const type = `${first.type}Resp`;
  const answer = all.find(
    (one) =>
      one.type === type &&
      one.seen === 'received' &&
      one.from === voter &&
      one.to === candidate &&
      one.atMs >= first.atMs &&
      // Who refuses names its own term.
      (one.reject || one.term === term),
  );
  if (answer === undefined) return { type: 'unanswered' };
  if (!answer.reject) return { type: 'granted' };
  const other = all.find((one) => one.type === type && one.from === voter && one.term === term && !one.reject);
  return { type: 'refused', for: other === undefined ? null : nameOf(other.to) };
}

/** Whether the member got too few votes. */
export function isFailed({ ballots }: Campaign): boolean {
  const granted = 1 + [...ballots.values()].filter(({ type }) => type === 'granted').length;
  return granted < quorumOf(ballots.size + 1);
}

/** Says why the member asked for votes. */
export function reasonText({ silentMs, isHandedOver, isLeaderGone }: Campaign): string {
  if (isHandedOver) return 'it was told to take over';
  if (isLeaderGone) return 'the leader had closed its connections';
  return silentMs === null ? 'it had never heard a leader' : `it had heard no leader for ${latencyText(silentMs)}`;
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
