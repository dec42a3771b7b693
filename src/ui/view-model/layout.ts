/**
 * Decides which part of the screen goes where, at any size. Members always have at least one row, and so have logs unless there is a tour.
 * Pure.
 */
import { electionRows } from './event-lines.ts';
import { linksWidth } from './links.ts';

export type SectionName = 'members' | 'timeline' | 'raft' | 'links' | 'logs';
export type ViewName = 'overview' | 'leadership' | 'links' | 'logs';
export const viewNames: readonly ViewName[] = ['overview', 'leadership', 'links', 'logs'];

export interface Size {
  readonly width: number;
  readonly height: number;
}

export interface Rect extends Size {
  readonly row: number;
  readonly column: number;
}

export interface Section {
  readonly name: SectionName;
  readonly rect: Rect;
  /** The rows that it has left to the logs, because it would not fill them. It is arranged as if it had them. */
  readonly spareRows?: number;
}

export interface Layout {
  readonly width: number;
  readonly height: number;
  readonly header: Rect;
  /** The panel of the tour. It has no height without one. */
  readonly panel: Rect;
  /** The parts that are shown, from the top, each with room for its title and body. */
  readonly sections: readonly Section[];
  readonly status: Rect;
  readonly keys: Rect;
}

export interface Contents {
  /** The number of all processes, and of the etcd members among them. */
  readonly processes: number;
  readonly members: number;
  /** Whether the timeline has a row for the gentle load. */
  readonly hasLoad?: boolean;
  /** The number of Raft logs that the leadership view shows. */
  readonly raftLogs?: number;
  /** Whether the leadership view shows a slide, for which the open links matter more than the timeline. */
  readonly isSlide?: boolean;
  /** Whether the slide explains a failure, which matters more than any section. */
  readonly hasEvidence?: boolean;
  /** Whether all processes are etcds, whose routine lines the overview leaves out. */
  readonly hasOnlyEtcds?: boolean;
  /** Returns how many rows the timeline fills of a body of this size. The logs get the others. */
  timelineRows?(body: Size): number;
}

/** A smaller screen is laid out as if it had this size, and then cut off. */
const widthMin = 20;
const heightMin = 8;
/** The header, the status line and the key bar. */
const barRows = 3;
/** From this width on, links stand beside the timeline. */
const besideWidthMin = 130;
/** The smallest section has a title and one row. */
const sectionMin = 2;
/** Two lines of the log and its title, if lanes are to have the rest. */
const logsMin = 3;
/** On a short screen, more members than this share one lane. */
const usualLanes = 3;
/** The part of the overview below the members that the timeline gets: beside an application's output, and without one. */
const timelineShare = { shared: 0.55, alone: 0.75 };
/** Beside an application's output, the timeline needs at most its lanes and these rows, which tell one election in full. */
const storyRowsMax = 20;
/** The title, one lane, the load and an event. */
const timelineBesideRaftMin = 4;

export function layoutOf(
  screen: { readonly width: number; readonly height: number },
  view: ViewName,
  zoomed: SectionName | null,
  contents: Contents,
  panelRows = 0,
): Layout {
  const width = Math.max(widthMin, screen.width);
  const height = Math.max(heightMin, screen.height);
  const otherRows = contents.hasEvidence && view === 'leadership' && zoomed === null ? barRows + sectionMin : heightMin;
  const panel: Rect = { row: 1, column: 0, width, height: Math.max(0, Math.min(panelRows, height - otherRows)) };
  const body: Rect = { row: 1 + panel.height, column: 0, width, height: height - barRows - panel.height };
  return {
    width,
    height,
    header: { row: 0, column: 0, width, height: 1 },
    panel,
    sections: zoomed === null ? sectionsOf(view, body, contents, panel.height > 0) : [{ name: zoomed, rect: body }],
    status: { row: height - 2, column: 0, width, height: 1 },
    keys: { row: height - 1, column: 0, width, height: 1 },
  };
}

function sectionsOf(view: ViewName, body: Rect, contents: Contents, isTour: boolean): Layout['sections'] {
  switch (view) {
    case 'overview':
      return overview(body, contents, isTour);
    case 'leadership':
      if (contents.isSlide) return slide(body, contents);
      return withRaftLogs(above('timeline', body, contents), contents.raftLogs ?? 0);
    case 'links':
      return above('links', body, contents);
    case 'logs':
      return [{ name: 'logs', rect: body }];
  }
}

function overview(body: Rect, contents: Contents, isTour: boolean): Layout['sections'] {
  const timelineMin = contents.members === 0 || body.height < 3 * sectionMin ? 0 : sectionMin;
  // The tour speaks of the members, and seldom of the logs.
  const members = membersHeight(contents, body.height, timelineMin + (isTour ? 0 : sectionMin));
  const rest = body.height - members;
  // A lane for each member and the last election say more than another line of the log. The tour explains elections itself.
  const lanes = contents.members + 2;
  const election = isTour ? 0 : 1 + Math.min(contents.members, usualLanes) + electionRows;
  // An application's traceback needs the row more than the marks do.
  const marks = contents.hasOnlyEtcds !== false && rest - election > 2 * logsMin ? 1 : 0;
  const share = Math.max(
    Math.min(Math.floor(rest * timelineShare.shared), contents.members + storyRowsMax),
    contents.hasOnlyEtcds === true ? Math.min(Math.floor(rest * timelineShare.alone), rest - 2 * logsMin) : 0,
    ...[lanes, election + marks].filter((rows) => rows <= rest - logsMin),
  );
  const asked = timelineMin === 0 ? 0 : Math.max(timelineMin, share);
  const hasLogs = rest - asked >= sectionMin;
  const links = body.width < besideWidthMin ? 0 : Math.min(linksWidth(contents.members), Math.floor(body.width / 2));
  const left = links === 0 ? body.width : body.width - links - 1;
  const filled =
    asked > 0 && hasLogs ? 1 + (contents.timelineRows?.({ width: left, height: asked - 1 }) ?? asked) : asked;
  // The links have a title, column titles and a row for each member.
  const needed = Math.min(asked, Math.max(timelineMin, filled, links === 0 ? 0 : lanes));
  const timeline = hasLogs || asked === 0 ? needed : rest;
  const spare = hasLogs ? asked - needed : 0;
  const top = { ...body, height: hasLogs || timeline > 0 ? members : body.height };
  const middle = { ...body, row: body.row + members, height: timeline };
  const bottom = { ...body, row: middle.row + timeline, height: rest - timeline };
  const sections: Section[] = [{ name: 'members', rect: top }];
  if (timeline > 0) {
    sections.push({ name: 'timeline', rect: { ...middle, width: left }, ...(spare > 0 && { spareRows: spare }) });
    if (links > 0) sections.push({ name: 'links', rect: { ...middle, column: left + 1, width: links } });
  }
  return hasLogs ? [...sections, { name: 'logs', rect: bottom }] : sections;
}

/** Gives each section what it needs, in this order, as far as there is room. The timeline gets the rest. */
function slide(body: Rect, { processes, raftLogs = 0 }: Contents): Layout['sections'] {
  const wanted: readonly (readonly [SectionName, number])[] = [
    ['members', Math.min(processes + 2, Math.max(sectionMin, body.height - raftLogs - 1))],
    ['raft', raftLogs === 0 ? 0 : raftLogs + 2],
    ['links', sectionMin + 1],
    ['timeline', body.height],
  ];
  let { row } = body;
  return wanted.flatMap(([name, rows]): Layout['sections'] => {
    const height = Math.min(rows, body.row + body.height - row);
    if (height < sectionMin) return [];
    row += height;
    return [{ name, rect: { ...body, row: row - height, height } }];
  });
}

/** Puts the Raft logs above the timeline: a title, the indexes and a row for each member, as far as there is room. */
function withRaftLogs(sections: Layout['sections'], count: number): Layout['sections'] {
  return sections.flatMap(({ name, rect }): Layout['sections'] => {
    const height = Math.min(count + 2, rect.height - timelineBesideRaftMin);
    if (name !== 'timeline' || count === 0 || height <= Math.min(count, usualLanes)) return [{ name, rect }];
    return [
      { name: 'raft', rect: { ...rect, height } },
      { name, rect: { ...rect, row: rect.row + height, height: rect.height - height } },
    ];
  });
}

/** Returns the members with one other section below them. */
function above(name: SectionName, body: Rect, contents: Contents): Layout['sections'] {
  const members = membersHeight(contents, body.height, Math.max(sectionMin, Math.floor(body.height / 2)));
  return [
    { name: 'members', rect: { ...body, height: members } },
    { name, rect: { ...body, row: body.row + members, height: body.height - members } },
  ];
}

/** Returns the height for a title, column titles and a row for each process. It is limited to what the others leave, and to half. */
function membersHeight({ processes }: Contents, height: number, others: number): number {
  const wanted = 2 + Math.max(1, processes);
  const most = Math.max(5, Math.floor(height / 2));
  return Math.max(sectionMin, Math.min(wanted, most, height - others));
}

/** Returns the section at a cell of the screen, or null. */
export function sectionAt(layout: Layout, row: number, column: number): SectionName | null {
  const found = layout.sections.find(
    ({ rect }) =>
      row >= rect.row && row < rect.row + rect.height && column >= rect.column && column < rect.column + rect.width,
  );
  return found?.name ?? null;
}
