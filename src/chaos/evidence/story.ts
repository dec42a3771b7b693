/** Finds in a recording what reports show: who led when, when nobody did, what each process was doing, and the faults. Pure. */
import { durationText } from '../../supervisor/observe/event-text.ts';
import { splitBrainPeriods, timelineOf } from '../../supervisor/observe/leader-timeline.ts';
import type { RunEvent } from '../../supervisor/observe/model.ts';
import type { RecordingRecord } from '../recording/format.ts';
import type { Span } from '../result/result.ts';

export interface LeaderSpan extends Span {
  readonly leader: string;
  readonly term: number | null;
}

export interface SplitBrainSpan extends Span {
  readonly members: readonly string[];
}

export interface FaultBand extends Span {
  readonly id: string;
  readonly text: string;
  /** How long it took until an effect was observed. Null if none was. */
  readonly afterMs: number | null;
}

export interface ProcessLane {
  readonly name: string;
  readonly running: readonly Span[];
  /** When the process was not there. */
  readonly down: readonly Span[];
  readonly paused: readonly Span[];
}

export interface Story {
  readonly leaders: readonly LeaderSpan[];
  /** When nobody led, from the moment at which the last leader was lost or hit by a fault. The time before the first leader is left out. */
  readonly leaderless: readonly Span[];
  /** When several members claimed to lead. */
  readonly splitBrains: readonly SplitBrainSpan[];
  readonly faults: readonly FaultBand[];
  readonly members: readonly ProcessLane[];
  /** The processes that are no members of a cluster. */
  readonly others: readonly ProcessLane[];
}

/** Tells what happened until `endMs`. If there are several clusters, it is about the first declared one, or else the first that was heard of. */
export function storyOf(records: readonly RecordingRecord[], endMs: number): Story {
  const events = records.flatMap((record) => (record.type === 'event' ? [{ ...record.event, atMs: record.at }] : []));
  const declared = records.find((record) => record.type === 'cluster');
  const cluster = declared?.name ?? events.find((event) => 'cluster' in event)?.cluster;
  const own = events.filter((event) => !('cluster' in event) || event.cluster === cluster);
  const timeline = timelineOf(own);
  const leaderless = timeline.leaderless(endMs);
  const leaders = timeline.periods.map(({ leader, term, fromMs, toMs }) => {
    // A leader that is cut off leads no more, even if it takes a while until anybody notices.
    const gap = leaderless.find((span) => span.fromMs > fromMs);
    return { leader, term, fromMs, toMs: Math.min(toMs ?? endMs, gap?.fromMs ?? endMs) };
  });
  const namesOf = (type: 'member' | 'process') =>
    new Set(records.flatMap((record) => (record.type === type ? [record.name] : [])));
  const members = namesOf('member');
  const others = [...namesOf('process')].filter((name) => !members.has(name));
  return {
    leaders,
    leaderless,
    splitBrains: splitBrainPeriods(own).map((period) => ({ ...period, toMs: period.toMs ?? endMs })),
    faults: faultBands(own, endMs),
    members: lanesOf([...members], records, endMs),
    others: lanesOf(others, records, endMs),
  };
}

function faultBands(events: readonly RunEvent[], endMs: number): FaultBand[] {
  return events.flatMap((event) => {
    if (event.type !== 'fault-injected') return [];
    const { id, text, type } = event.fault;
    const effective = events.find((one) => one.type === 'fault-effective' && one.id === id);
    const healed = events.find((one) => one.type === 'fault-healed' && one.id === id);
    const afterMs = effective?.type === 'fault-effective' ? effective.afterMs : null;
    // Silenced connections never work again.
    const toMs = type === 'silence' ? endMs : (healed?.atMs ?? endMs);
    return [{ id, text, afterMs, fromMs: event.atMs, toMs }];
  });
}

function lanesOf(names: readonly string[], records: readonly RecordingRecord[], endMs: number): ProcessLane[] {
  return names.map((name) => {
    const states = records.flatMap((record) =>
      record.type === 'process' && record.name === name && record.state !== undefined
        ? [{ atMs: record.at, state: record.state }]
        : [],
    );
    const spans = states.map(({ atMs, state }, at) => ({ state, fromMs: atMs, toMs: states[at + 1]?.atMs ?? endMs }));
    const spansOf = (...wanted: readonly string[]) =>
      spans.filter(({ state }) => wanted.includes(state)).map(({ fromMs, toMs }) => ({ fromMs, toMs }));
    return {
      name,
      running: spansOf('running', 'stopping'),
      down: spansOf('waiting', 'stopped'),
      paused: spansOf('paused'),
    };
  });
}

/** Whether the run had a cluster. Without one, reports say nothing about leaders. */
export function hasCluster({ members, leaders }: Story): boolean {
  return members.length > 0 || leaders.length > 0;
}

/** Returns how long nobody led and how long several did, as sentences. */
export function leadershipText({ leaders, leaderless, splitBrains }: Story): string {
  if (leaders.length === 0) return 'Nobody ever led.';
  const rivals = splitBrains.map(
    ({ members, fromMs, toMs }) =>
      `${members.join(' and ')} claimed to lead together for ${durationText(toMs - fromMs)}.`,
  );
  const more = rivals.length > splitBrainsShownMax ? [`This happened ${rivals.length} times in all.`] : [];
  return [leaderlessText(leaderless), ...rivals.slice(0, splitBrainsShownMax), ...more].join(' ');
}

/** Further times with two leaders are only counted. */
const splitBrainsShownMax = 3;

/** Returns how long nobody led, as a sentence. */
export function leaderlessText(leaderless: readonly Span[]): string {
  if (leaderless.length === 0) return 'There was always a leader.';
  const lengths = leaderless.map(({ fromMs, toMs }) => toMs - fromMs);
  const total = durationText(lengths.reduce((sum, ms) => sum + ms, 0));
  return leaderless.length === 1
    ? `Nobody led for ${total}.`
    : `Nobody led for ${total} in all, ${durationText(Math.max(...lengths))} at most.`;
}
