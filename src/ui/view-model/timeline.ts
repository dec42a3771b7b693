/** The leadership timeline: a lane for each member, marks for elections and faults on the same axis, and what happened in words. Pure. */

import { displayWidth } from '../../base/text/display-width.ts';
import type { WriteFacts } from '../../chaos/load/write-facts.ts';
import { withClusters } from '../../supervisor/observe/cluster-progress.ts';
import { atLeast } from '../../supervisor/observe/event-text.ts';
import { clockText, elapsedText, latencyText } from '../../supervisor/observe/format.ts';
import { isMember, type Observation, type ProcessFacts, type RunEvent } from '../../supervisor/observe/model.ts';
import { type NameOf, namesIn } from '../../supervisor/observe/process-names.ts';
import { processStyle } from '../theme.ts';
import { type Axis, axisOf, type Cell, columnOf, covered, joined } from './axis.ts';
import { electionRows, eventLines, eventSpans, lessonEvents, marks } from './event-lines.ts';
import { isHandover, withoutHandoverEnds } from './handovers.ts';
import { absencesOf, type Interval, lanesOf, type TimelineLane } from './lanes.ts';
import { clipLine, type Line, padTo, printable, shortName, span, spread } from './line.ts';
import { type Step, stepLines, winningSteps } from './steps.ts';
import { costText, writesLine } from './writes.ts';

/** How many milliseconds of the run are shown at once. Null shows all of it. */
export const zoomLevels: readonly (number | null)[] = [
  10_000,
  30_000,
  60_000,
  300_000,
  900_000,
  3_600_000,
  21_600_000,
  null,
];
export const defaultZoom = 2;

export interface TimelineWindow {
  /** An index into `zoomLevels`. */
  readonly zoom: number;
  /** The right end in Unix milliseconds. Null follows the present. */
  readonly endMs: number | null;
}

export interface TimelineView {
  /** The text for the title: `1m00s`, or `1m00s, to 15:04:05` if the timeline does not follow the present. */
  readonly range: string;
  readonly lines: readonly Line[];
}

/** Returns the interval that is shown. Its right end is always within the run, and it is never empty. */
export function windowOf({ zoom, endMs }: TimelineWindow, { startedMs, atMs }: Observation): Interval {
  const spanMs = zoomLevels[zoom] ?? Math.max(1_000, atMs - startedMs);
  const toMs = Math.max(Math.min(endMs ?? atMs, atMs), startedMs + Math.min(spanMs, Math.max(1, atMs - startedMs)));
  return { fromMs: toMs - spanMs, toMs };
}

/** The steps that people go through one by one, and the place where they are. */
export interface ShownSteps {
  readonly all: readonly Step[];
  readonly at: number;
  /** What is known now. The default is the observation of the step. */
  readonly newest?: Observation;
}

/**
 * `steps` take the place of the events, if somebody goes through them. `offsetMinutes` is local time minus UTC. `writes` are those of the
 * gentle load, which have a row of their own if the window has any. `replayKey` is the key that shows the steps.
 * `isLesson` lists only the `lessonEvents`.
 */
export function timelineView(
  observation: Observation,
  window: TimelineWindow,
  steps: ShownSteps | null,
  size: { readonly width: number; readonly height: number },
  offsetMinutes: number,
  writes: readonly WriteFacts[] = [],
  replayKey: string | null = null,
  isLesson = false,
): TimelineView {
  const { width, height } = size;
  const shown = windowOf(window, observation);
  const members = laneOwners(observation, shown);
  const lanes = lanesOf(observation.events, namesIn(observation));
  const range = `${elapsedText(shown.toMs - shown.fromMs)}${window.endMs === null ? '' : `, to ${clockText(shown.toMs, offsetMinutes)}`}`;
  const labelWidth = Math.min(12, Math.max(4, ...members.map((one) => displayWidth(one.name)))) + 1;
  const columns = Math.max(1, width - labelWidth - 1);
  const axis = axisOf(shown, columns, observation.startedMs, zoomLevels[window.zoom] === null);
  const writesRow = writesLine(writes, axis, labelWidth, observation.atMs);
  // Where there is room to explain an election, that matters more than a lane for each member, the marks and the axis.
  const explains = height > electionRows + 2;
  const reserved = explains ? electionRows - (writesRow === null ? 1 : 0) : 1;
  const full = height >= members.length + reserved && members.length > 0;
  const lines = full
    ? members.map((one) => laneLine(one, lanes.get(one.name), absencesOf(one.name, observation), axis, labelWidth))
    : height > 1 && members.length > 0
      ? [
          stripLine(
            [...withClusters(observation).processes, ...members.slice(observation.processes.filter(isMember).length)],
            lanes,
            axis,
            labelWidth,
          ),
        ]
      : [];
  const load = height > lines.length ? writesRow : null;
  const drawn = load === null ? lines : [...lines, load];
  let left = height - drawn.length - (explains ? electionRows : 1);
  const marks = left > 0 ? [marksLine(observation.events, axis, labelWidth)] : [];
  left -= marks.length;
  const scale = left > 0 && full ? [axisLine(axis, labelWidth, offsetMinutes, window.endMs === null)] : [];
  const room = Math.max(1, height - drawn.length - marks.length - scale.length);
  const listed = isLesson ? { ...observation, events: lessonEvents(observation.events) } : observation;
  const captions =
    steps === null
      ? storyLines(listed, shown.toMs, { width, height: room }, offsetMinutes, replayKey)
      : stepLines(
          steps.all,
          steps.at,
          { width, height: room },
          steps.newest ?? observation,
          offsetMinutes,
          spansIn(observation),
        );
  return {
    range,
    lines: [...drawn, ...marks, ...scale, ...captions].slice(0, height).map((line) => clipLine(line, width)),
  };
}

function spansIn({ events }: Observation): (event: RunEvent, nameOf: NameOf) => Line {
  return (event, nameOf) => eventSpans(event, nameOf, events);
}

type LaneOwner = Pick<ProcessFacts, 'name' | 'colourIndex'>;

/** Returns the members, followed by those that have left since the interval began. */
export function laneOwners({ processes, formerMembers = [] }: Observation, { fromMs }: Interval): readonly LaneOwner[] {
  const former = formerMembers.filter(
    ({ name, leftMs }) => leftMs !== null && leftMs > fromMs && !processes.some((process) => process.name === name),
  );
  return [...processes.filter(isMember), ...new Map(former.toReversed().map((one) => [one.name, one])).values()];
}

/** The events keep this many rows before the messages of the last election get any. */
const eventRowsMin = 7;

/** Returns the last events, and below them the messages of the last election if all of these fit. */
function storyLines(
  observation: Observation,
  toMs: number,
  { width, height }: { readonly width: number; readonly height: number },
  offsetMinutes: number,
  replayKey: string | null,
): readonly Line[] {
  const steps = height > eventRowsMin ? winningSteps(observation, toMs) : [];
  const lines = [
    [span('The last election, message by message:', 'title')],
    ...stepLines(steps, -1, { width, height: steps.length }, observation, offsetMinutes, spansIn(observation)),
  ];
  const election = steps.length > 0 && lines.length <= height - eventRowsMin ? lines : [];
  return [
    ...eventLines(observation, toMs, { count: height - election.length, width }, offsetMinutes, replayKey),
    ...election,
  ];
}

/** The columns of the section's name, the lines around it, and some more, so that they still look like a border. */
const titleFrameColumns = 20;

/** Returns how long the last change of leaders took, what it cost the writes of the load if there is room for that, and the range. */
export function timelineTitle(
  { events, atMs }: Observation,
  writes: readonly WriteFacts[],
  range: string,
  width: number,
): string {
  const last = events.findLast((event) => event.type === 'leader-changed' && event.downtimeMs !== null);
  if (last?.type !== 'leader-changed') return range;
  const took = `last change took ${atLeast(last)}${latencyText(last.downtimeMs ?? 0)}`;
  const cost = costText(writes, last, atMs);
  const whole = `${took} with ${cost} · ${range}`;
  return cost !== '' && whole.length <= width - titleFrameColumns ? whole : `${took} · ${range}`;
}

function laneLine(
  process: LaneOwner,
  lane: TimelineLane | undefined,
  absences: readonly Interval[],
  axis: Axis,
  labelWidth: number,
): Line {
  const leads = covered(lane?.leads ?? [], axis);
  const contested = covered(lane?.contested ?? [], axis);
  const down = covered(lane?.down ?? [], axis);
  const faulted = covered(lane?.faulted ?? [], axis);
  const born = columnOf(axis.startedMs, axis);
  const absent = covered(absences, axis);
  const cells = leads.map((isLeading, column): Cell => {
    if (column < born) return [' ', 'text'];
    if (contested[column] === true) return ['▒', 'bad'];
    if (isLeading) return faulted[column] === true ? ['▓', 'fault'] : ['█', processStyle(process.colourIndex)];
    if (absent[column] === true) return [' ', 'text'];
    if (down[column] === true) return ['×', 'bad'];
    return faulted[column] === true ? ['░', 'fault'] : ['─', 'dim'];
  });
  return [
    span(padTo(shortName(printable(process.name), labelWidth - 1), labelWidth), processStyle(process.colourIndex)),
    ...joined(cells),
  ];
}

/** Returns one lane for these members. Each reign is a bar that begins with the leader's name, or `e5` for `etcd5` if it is short. */
function stripLine(
  members: readonly LaneOwner[],
  lanes: ReadonlyMap<string, TimelineLane>,
  axis: Axis,
  labelWidth: number,
): Line {
  const born = columnOf(axis.startedMs, axis);
  const cells: Cell[] = Array.from({ length: axis.columns }, (_, column) =>
    column < born ? [' ', 'text'] : ['─', 'dim'],
  );
  const leads = members.map(({ name }) => covered(lanes.get(name)?.leads ?? [], axis));
  const owners = cells.map((_, column) => members.findLast((_member, at) => leads[at]?.[column] === true));
  for (let from = 0, to = 0; from < owners.length; from = to) {
    const owner = owners[from];
    while (to < owners.length && owners[to] === owner) to++;
    if (owner === undefined) continue;
    const name = printable(owner.name);
    const fits = (form: string) => form.length <= to - from && displayWidth(form) === form.length;
    const label = [name, name.replace(/^(.).*?(\d+)$/, '$1$2')].find(fits) ?? '';
    for (let column = from; column < to; column++)
      cells[column] = [label[column - from] ?? '█', processStyle(owner.colourIndex)];
  }
  return [span(padTo('leads', labelWidth), 'dim'), ...joined(cells)];
}

function marksLine(events: readonly RunEvent[], axis: Axis, labelWidth: number): Line {
  const ranks = new Map<number, number>();
  for (const event of withoutHandoverEnds(events)) {
    if (event.type === 'fault-injected' && isHandover(event.fault)) continue;
    if (event.atMs < axis.fromMs || event.atMs > axis.toMs) continue;
    const rank = marks.findIndex((mark) => mark.type === event.type);
    const column = Math.min(axis.columns - 1, columnOf(event.atMs, axis));
    if (rank >= 0) ranks.set(column, Math.min(rank, ranks.get(column) ?? rank));
  }
  const cells = Array.from({ length: axis.columns }, (_, column): Cell => {
    const mark = marks[ranks.get(column) ?? -1];
    return mark === undefined ? [' ', 'text'] : [mark.sign, mark.style];
  });
  return [span(padTo('', labelWidth)), ...joined(cells)];
}

function axisLine(axis: Axis, labelWidth: number, offsetMinutes: number, isLive: boolean): Line {
  const start = clockText(axis.fromMs, offsetMinutes);
  const end = isLive ? 'now' : clockText(axis.toMs, offsetMinutes);
  return [span(padTo('', labelWidth)), ...spread([span(`└${start}`, 'dim')], [span(`${end}┘`, 'dim')], axis.columns)];
}
