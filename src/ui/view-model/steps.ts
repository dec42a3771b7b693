/**
 * The steps of an election: each message between members, and each event, in the order in which they happened. People can stop at any of them
 * and go on by one. Pure.
 */

import { campaignBehind } from '../../supervisor/observe/campaigns.ts';
import { clockMsText, latencyText } from '../../supervisor/observe/format.ts';
import type { MessageFacts, Observation, RunEvent } from '../../supervisor/observe/model.ts';
import { type NameOf, namesIn } from '../../supervisor/observe/process-names.ts';
import { type Line, lineWidth, printable, type Span, span } from './line.ts';

export type Step =
  | {
      readonly type: 'message';
      readonly atMs: number;
      readonly message: MessageFacts;
      /** When the other member got it. Null if it never did, or does not report that. */
      readonly arrivedMs: number | null;
    }
  | { readonly type: 'event'; readonly atMs: number; readonly event: RunEvent };

/** The clocks of two members, which are processes of one machine, show times that differ by less than this. */
export const skewMs = 10;

/** Returns all steps, oldest first. */
export function stepsOf({ messages, events }: Pick<Observation, 'messages' | 'events'>): readonly Step[] {
  const received = Map.groupBy(
    messages.filter(({ seen }) => seen === 'received'),
    identityOf,
  );
  const sent = messages
    .filter(({ seen }) => seen === 'sent')
    .map((message): Step => {
      const arrivals = received.get(identityOf(message)) ?? [];
      const at = arrivals.findIndex(({ atMs }) => atMs > message.atMs - skewMs);
      const [arrival] = at < 0 ? [] : arrivals.splice(at, 1);
      return { type: 'message', atMs: message.atMs, message, arrivedMs: arrival?.atMs ?? null };
    });
  // Of members that do not report what they send, the others tell.
  const heard = [...received.values()].flat().map((message): Step => {
    return { type: 'message', atMs: message.atMs, message, arrivedMs: message.atMs };
  });
  const happened = events.map((event): Step => ({ type: 'event', atMs: event.atMs, event }));
  // A leader counts as lost from the moment of its fault, and that is recorded first.
  const rank = (step: Step): number => (step.type === 'event' && step.event.type === 'fault-injected' ? 0 : 1);
  return [...sent, ...heard, ...happened].sort((a, b) => a.atMs - b.atMs || rank(a) - rank(b));
}

function identityOf({ type, from, to, term, index, logTerm, reject }: MessageFacts): string {
  return [type, from, to, term, index, logTerm, reject].join(' ');
}

/** Returns the requests for votes, and the responses, of the round that has elected the last leader up to `toMs`. */
export function winningSteps(observation: Observation, toMs: number): readonly Step[] {
  const change = observation.events.findLast(({ type, atMs }) => type === 'leader-changed' && atMs <= toMs);
  const campaign = change === undefined ? null : campaignBehind(change, observation);
  if (campaign === null) return [];
  const nameOf = namesIn(observation);
  const messages = observation.messages.filter(({ type, from, to, term, atMs, reject }) => {
    const candidate = nameOf(type.endsWith('Resp') ? to : from);
    const isOfRound = atMs >= campaign.lastRoundMs - skewMs && (reject || term === campaign.term);
    return type.includes('Vote') && candidate === campaign.member && isOfRound;
  });
  return stepsOf({ messages, events: [] }).filter(({ atMs }) => atMs <= (change?.atMs ?? 0) + skewMs);
}

/** The steps of one election, as times in Unix milliseconds. Both ends are included. */
export interface Replayed {
  readonly fromMs: number;
  readonly toMs: number;
}

/** A step that somebody has stopped at: its moment, and its index at that time. */
export interface Stop {
  readonly atMs: number;
  readonly step: number;
  /** Present while only the steps of one election are shown. `step` then counts among those. */
  readonly only?: Replayed;
}

/** Returns the steps among which a stop counts. */
export function stepsAround({ only }: Pick<Stop, 'only'>, observation: Observation): readonly Step[] {
  const all = stepsOf(observation);
  return only === undefined ? all : all.filter(({ atMs }) => atMs >= only.fromMs && atMs <= only.toMs);
}

/** Returns where that step is now. Steps that were reported late, and old ones that are not kept any more, have moved the others. */
export function placeOf({ atMs, step }: Stop, steps: readonly Step[]): number {
  if (steps[step]?.atMs === atMs) return step;
  return Math.max(
    0,
    steps.findLastIndex((one) => one.atMs <= atMs),
  );
}

/**
 * Returns as many steps around one of them as there is room for. That one is marked. `eventLine` says what an event is.
 * `observation` is the newest one, which knows the names of all members.
 */
export function stepLines(
  steps: readonly Step[],
  at: number,
  { width, height }: { readonly width: number; readonly height: number },
  observation: Observation,
  offsetMinutes: number,
  eventLine: (event: RunEvent, nameOf: NameOf) => Line,
): readonly Line[] {
  const nameOf = namesIn(observation);
  const first = Math.max(0, Math.min(at - Math.floor(height / 2), steps.length - height));
  return steps.slice(first, first + height).map((step, index) => {
    const isHere = first + index === at;
    const time = span(`${isHere ? '▸' : ' '}${clockMsText(step.atMs, offsetMinutes)} `, isHere ? 'accent' : 'dim');
    if (step.type === 'event') return [time, ...eventLine(step.event, nameOf)];
    const line = [time, ...messageLine(step, nameOf, wouldBeReported(step.message, nameOf, observation))];
    const named = [...line, span(`  ${step.message.type}`, 'dim')];
    return lineWidth(named) <= width ? named : line;
  });
}

/** Members report only a sample of these, and the two ends may choose different ones. */
const sampledTypes: readonly string[] = ['MsgApp', 'MsgAppResp', 'MsgHeartbeat', 'MsgHeartbeatResp'];
/** A member reports nothing for up to this long after its start, and may exit with a report unsent. */
const unobservedMs = { afterStart: 3_000, beforeExit: 500 };
/** A message that is younger than this may be on its way. */
const inFlightMs = 1_000;

/** Whether the receiver would have reported this message by now, if it had arrived. */
function wouldBeReported({ type, to, atMs }: MessageFacts, nameOf: NameOf, observation: Observation): boolean {
  const receiver = observation.processes.find(({ name }) => name === nameOf(to));
  if (receiver?.member?.source !== 'admin' || sampledTypes.includes(type)) return false;
  const isUnobserved = (event: RunEvent): boolean => {
    const sinceMs = atMs - event.atMs;
    if (event.type === 'member-started')
      return event.name === receiver.name && Math.abs(sinceMs) < unobservedMs.afterStart;
    return (
      event.type === 'member-exited' &&
      event.name === receiver.name &&
      sinceMs < 0 &&
      sinceMs > -unobservedMs.beforeExit
    );
  };
  return observation.atMs - atMs > inFlightMs && !observation.events.some(isUnobserved);
}

function messageLine(
  { message, arrivedMs }: Extract<Step, { type: 'message' }>,
  nameOf: NameOf,
  reportsArrivals: boolean,
): Span[] {
  const { from, to, fate } = message;
  const route = `${printable(nameOf(from))} → ${printable(nameOf(to))} `;
  if (fate === 'held' && arrivedMs !== null) {
    const late = `  arrived after ${latencyText(Math.max(0, arrivedMs - message.atMs))}`;
    return [span(route), span(meaningOf(message), 'title'), span(late, 'dim')];
  }
  const lost = fate !== null ? `  ${fate} by a fault` : arrivedMs === null && reportsArrivals ? '  did not arrive' : '';
  return [span(route), span(meaningOf(message), 'title'), span(lost, 'bad')];
}

/** Says what a member tells another with a message. */
function meaningOf({ type, term, reject, index, entries }: MessageFacts): string {
  switch (type) {
    case 'MsgPreVote':
      return `Would you vote for me in term ${term}?`;
    case 'MsgPreVoteResp':
      return reject ? 'No, I would not.' : 'Yes, I would.';
    case 'MsgVote':
      return `Vote for me in term ${term}!`;
    case 'MsgVoteResp':
      return reject ? 'No.' : 'You have my vote.';
    case 'MsgTimeoutNow':
      return 'Take over from me, now.';
    case 'MsgTransferLeader':
      return 'Somebody else should lead.';
    case 'MsgApp':
      return entries === 0 ? `I lead term ${term}.` : `I lead term ${term}. Save what follows entry ${index}.`;
    case 'MsgAppResp':
      // The response to a leader of an earlier term has nothing but the term.
      if (!reject && index === 0) return `I am in term ${term} already.`;
      return reject ? `I do not have entry ${index}.` : `I have everything up to entry ${index}.`;
    case 'MsgHeartbeat':
      return `I still lead term ${term}.`;
    case 'MsgHeartbeatResp':
      return 'I follow you.';
    case 'MsgSnap':
      return 'You are far behind: here is everything.';
    default:
      return `term ${term}`;
  }
}
