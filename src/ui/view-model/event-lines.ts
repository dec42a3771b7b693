/** The events of the timeline in words, and which of the events a short screen shows. Pure. */

import { displayWidth } from '../../base/text/display-width.ts';
import {
  ballotsText,
  campaignBehind,
  isFailed,
  lastElected,
  reasonText,
  tallyText,
} from '../../supervisor/observe/campaigns.ts';
import { atLeast, inTerm, rivalsText } from '../../supervisor/observe/event-text.ts';
import { clockMsText, latencyText } from '../../supervisor/observe/format.ts';
import type { Observation, RunEvent } from '../../supervisor/observe/model.ts';
import { type NameOf, namesIn } from '../../supervisor/observe/process-names.ts';
import type { StyleName } from '../theme.ts';
import { isHandover, withoutHandoverEnds } from './handovers.ts';
import { type Line, lineWidth, printable, span } from './line.ts';

/** The rows that explain an election: the new leader, its votes, its campaign, and the cause. */
export const electionRows = 4;

/** A fault that was healed longer than this before the loss of a leader has not caused the loss. */
const aftermathMs = 500;

/** The signs for events. If several fall on the same column, the first sign in this list is shown. */
export const marks: readonly { readonly type: RunEvent['type']; readonly sign: string; readonly style: StyleName }[] = [
  { type: 'two-leaders', sign: '‼', style: 'bad' },
  { type: 'fault-injected', sign: '!', style: 'fault' },
  { type: 'fault-healed', sign: '+', style: 'good' },
  { type: 'leader-changed', sign: '★', style: 'leader' },
  { type: 'leader-lost', sign: '∘', style: 'bad' },
  { type: 'election', sign: '▲', style: 'warn' },
  { type: 'member-exited', sign: '×', style: 'bad' },
  { type: 'member-started', sign: '↑', style: 'good' },
];

/** Returns at most `count` lines about the last events up to `toMs`, the latest first. `replayKey` is offered beside the last election. */
export function eventLines(
  observation: Observation,
  toMs: number,
  { count, width }: { readonly count: number; readonly width: number },
  offsetMinutes: number,
  replayKey: string | null = null,
): Line[] {
  const nameOf = namesIn(observation);
  const events = withoutHandoverEnds(observation.events)
    .filter(({ atMs }) => atMs <= toMs)
    .reverse();
  const chosen = new Map<RunEvent, readonly Line[]>();
  let free = count;
  const elected = lastElected(observation.events);
  const add = (event: RunEvent) => {
    if (free === 0 || chosen.has(event)) return;
    const why = explanationOf(event, observation, width - explanationIndent);
    const isPreVote = event.type === 'election' && campaignBehind(event, observation)?.isPreVote === true;
    const line = [
      span(`${clockMsText(event.atMs, offsetMinutes)} `, 'dim'),
      ...eventSpans(event, nameOf, observation.events, isPreVote),
    ];
    const offer = event === elected && replayKey !== null ? [span(`  ${replayKey} replays it`, 'accent')] : [];
    const lines = [lineWidth([...line, ...offer]) <= width ? [...line, ...offer] : line];
    if (why !== null && free > 1) lines.push([span(' '.repeat(explanationIndent)), span(why, 'dim')]);
    chosen.set(event, lines);
    free -= lines.length;
  };
  for (const event of lastElection(events, nameOf)) add(event);
  const led = new Set<string>();
  for (const event of events) {
    if (free === 0) break;
    const hasRoomForDetail = event.type === 'fault-effective' ? count > electionRows : count >= electionRows;
    if (hasRoomForDetail || !isDetail(event, led)) add(event);
    if (event.type === 'leader-changed') led.add(event.cluster);
  }
  return [...chosen].sort(([a], [b]) => events.indexOf(a) - events.indexOf(b)).flatMap(([, lines]) => lines);
}

/**
 * Omits the events that are about the injector and not about the cluster: that a fault became effective, and the heal
 * of a `partition --only` that the next such partition has replaced.
 */
export function lessonEvents(events: readonly RunEvent[]): readonly RunEvent[] {
  const setsOpenLinks = (command: string) => command.startsWith('partition --only ');
  const kept: RunEvent[] = [];
  let newestId: string | null = null;

  for (const event of events) {
    if (event.type === 'fault-injected' && setsOpenLinks(event.fault.command)) newestId = event.fault.id;
    const isReplaced = event.type === 'fault-healed' && setsOpenLinks(event.command) && event.id !== newestId;
    if (event.type !== 'fault-effective' && !isReplaced) kept.push(event);
  }
  return kept;
}

/**
 * Returns the last change of leader, its cause and the winner's campaign, the most important first. `events` has the
 * latest first. The result is empty once something else has happened, such as another fault.
 */
function lastElection(events: readonly RunEvent[], nameOf: NameOf): readonly RunEvent[] {
  const index = events.findIndex(({ type }) => type === 'leader-changed');
  const change = events[index];
  if (change?.type !== 'leader-changed') return [];
  const deposed = nameOf(change.from ?? '');
  // On a busy machine, the old leader's exit can be reported after the election.
  const isExit = (event: RunEvent) => event.type === 'member-exited' && event.name === deposed;
  if (!events.slice(0, index).every((event) => isExit(event) || isDetail(event, new Set()))) return [];
  const previous = events.findIndex(
    (event, at) => at > index && event.type === 'leader-changed' && event.cluster === change.cluster,
  );
  const since = previous < 0 ? events : events.slice(0, previous);
  const lostMs = change.atMs - (change.downtimeMs ?? 0);
  const healed = since.flatMap((event) =>
    event.type === 'fault-healed' && event.atMs < lostMs - aftermathMs ? event.id : [],
  );
  const causes = since.filter(
    (event) => isExit(event) || (event.type === 'fault-injected' && !healed.includes(event.fault.id)),
  );
  const cause =
    causes.find((event) => event.type !== 'fault-injected' || event.fault.targets.includes(deposed)) ?? causes[0];
  const campaign = since.find(
    (event) => event.type === 'election' && event.term === change.term && nameOf(event.member) === nameOf(change.to),
  );
  return [change, cause, campaign].filter((event) => event !== undefined);
}

/** The width of the time and the sign before the text of an event. */
const explanationIndent = 15;

/**
 * Says how a leader was elected, or why a campaign failed. Null if there is nothing to say, or nobody has reported the
 * votes. The tally comes first, because the tally decides. A narrow line names only the voters that have not voted for
 * the member, and says so.
 */
function explanationOf(event: RunEvent, observation: Observation, width: number): string | null {
  const campaign = campaignBehind(event, observation);
  if (campaign === null || (event.type === 'election' && !isFailed(campaign))) return null;
  const votes = printable(ballotsText(campaign));
  if (votes === '') return reasonText(campaign);
  const all = `${tallyText(campaign)}: ${votes}`;
  const namesOf = (type: string) =>
    [...campaign.ballots].flatMap(([name, ballot]) => (ballot.type === type ? name : []));
  const others = Object.entries({ 'refused by': namesOf('refused'), 'no answer from': namesOf('unanswered') }).flatMap(
    ([words, names]) => (names.length === 0 ? [] : printable(`${words} ${names.join(', ')}`)),
  );
  const missing = [tallyText(campaign), ...others].join('; ');
  const brief = reasonText(campaign, true);
  const forms = [`${all} · ${reasonText(campaign)}`, `${all} · ${brief}`, `${missing} · ${brief}`];
  return forms.find((form) => displayWidth(form) <= width) ?? missing;
}

/**
 * Whether an event only explains another event. `led` are the clusters that are known to have had a leader afterwards.
 */
function isDetail(event: RunEvent, led: ReadonlySet<string>): boolean {
  switch (event.type) {
    case 'election':
    case 'fault-effective':
      return true;
    case 'leader-lost':
      return led.has(event.cluster);
    default:
      return false;
  }
}

/** Whether a fault had paused the member when it lost the lead. The two events may be recorded in either order. */
function wasPaused(name: string, lostMs: number, events: readonly RunEvent[]): boolean {
  const isHealed = (id: string) =>
    events.some((one) => one.type === 'fault-healed' && one.id === id && one.atMs < lostMs);
  return events.some(
    (one) =>
      one.type === 'fault-injected' &&
      one.fault.type === 'pause' &&
      one.fault.targets.includes(name) &&
      one.atMs <= lostMs + aftermathMs &&
      !isHealed(one.fault.id),
  );
}

/** Returns what happened as a sentence. `events` are those around it. `isPreVote`: a campaign has not got beyond its pre-vote. */
export function eventSpans(event: RunEvent, nameOf: NameOf, events: readonly RunEvent[] = [], isPreVote = false): Line {
  const mark = marks.find((one) => one.type === event.type);
  const sign = span(`${mark?.sign ?? '·'} `, mark?.style ?? 'dim');
  switch (event.type) {
    case 'leader-changed': {
      const { to, from, term, downtimeMs } = event;
      const subject = [sign, span(printable(nameOf(to)), 'title'), span(` leads${inTerm(term)}`)];
      if (downtimeMs === null) return subject;
      const after =
        from === null || nameOf(from) === nameOf(to) ? 'without a leader' : `after ${printable(nameOf(from))}`;
      return [...subject, span(`, ${atLeast(event)}`), span(latencyText(downtimeMs), 'leader'), span(` ${after}`)];
    }
    case 'leader-lost': {
      const name = nameOf(event.from);
      // A paused member still believes that it leads.
      const what = wasPaused(name, event.atMs, events) ? 'is paused as leader' : 'leads no more';
      return [sign, span(`${printable(name)} ${what}${event.term === null ? '' : ` (term ${event.term})`}`)];
    }
    case 'two-leaders':
      return [sign, span(printable(rivalsText(event.members)), 'bad')];
    case 'two-leaders-ended':
      return [sign, span(`no longer two leaders, after ${latencyText(event.afterMs)}`)];
    case 'election':
      return [
        sign,
        span(
          `${printable(nameOf(event.member))} ${isPreVote ? 'asks for pre-votes for' : 'campaigns in'} term ${event.term}`,
        ),
      ];
    case 'fault-injected':
      if (isHandover(event.fault)) return [span('→ ', 'leader'), span(printable(event.fault.text))];
      return [sign, span(`${event.fault.id} `, 'fault'), span(printable(event.fault.text))];
    case 'fault-effective':
      return [sign, span(`${event.id} `, 'fault'), span(`effective after ${latencyText(event.afterMs)}`)];
    case 'fault-healed':
      return [
        sign,
        span(`${event.id} `, 'fault'),
        span(`healed: ${printable(event.aftermath?.summary ?? event.command)}`),
      ];
    case 'member-started':
      return [sign, span(`${printable(event.name)} started as process ${event.pid}`)];
    case 'member-exited': {
      const how = event.signal === null ? `exited with code ${event.code}` : `terminated by ${event.signal}`;
      return [sign, span(`${printable(event.name)} ${how}`)];
    }
  }
}
