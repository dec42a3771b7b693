/** The members' Raft logs side by side: a row for each member, a column for each index, and the term in each cell. Pure. */
import { displayWidth } from '../../base/text/display-width.ts';
import { clustersOf } from '../../supervisor/observe/cluster-progress.ts';
import { isEtcd, type Member, type MemberFacts, type Observation } from '../../supervisor/observe/model.ts';
import { termAt, withLeadersUpToDate } from '../../supervisor/observe/raft-log.ts';
import { processStyle } from '../theme.ts';
import type { Size } from './layout.ts';
import { type Line, padTo, printable, type Span, shortName, span } from './line.ts';

export const raftLogsLegend = '[term] committed  (term) uncommitted';

const nameWidthMax = 12;
/** The width of ` commit 1234, 12 uncommitted`. Shorter summaries do not move the cells. */
const summaryWidthMin = 28;

/** An index of the log, or null in place of those that are left out. */
type Column = number | null;

/** Returns the etcds of the selected member's cluster, or else of the first cluster. */
export function raftMembers({ processes }: Observation, selected: string | null): readonly Member[] {
  const clusters = clustersOf(processes.filter(isEtcd));
  return clusters.find((members) => members.some(({ name }) => name === selected)) ?? clusters[0] ?? [];
}

/** Returns a row for each member, below a row of indexes if there is room. */
export function raftLogLines(sampled: readonly Member[], { width, height }: Size): readonly Line[] {
  const members = withLeadersUpToDate(sampled);
  const reports = members.flatMap((one) => reportOf(one) ?? []);
  const labelWidth =
    Math.min(nameWidthMax, Math.max('index'.length, ...members.map(({ name }) => displayWidth(name)))) + 1;
  const cellWidth = 2 + String(Math.max(0, ...reports.map(({ log }) => log?.terms.at(-1)?.term ?? 0))).length;
  const summaryWidth = Math.max(summaryWidthMin, ...members.map((one) => summaryOf(one).text.length + 1));
  const columns = columnsOf(reports, Math.floor((width - labelWidth - summaryWidth) / cellWidth));
  const rows = members.map(
    (one): Line => [
      span(padTo(shortName(printable(one.name), labelWidth - 1), labelWidth), processStyle(one.colourIndex)),
      ...columns.map((column, at) => cellOf(reportOf(one), column, columns[at - 1] ?? 0, cellWidth)),
      span(' '),
      summaryOf(one),
    ],
  );
  if (height > rows.length) return [[span(padTo('index', labelWidth) + rulerOf(columns, cellWidth), 'dim')], ...rows];
  if (height === rows.length) return rows;
  return [...rows.slice(0, height - 1), [span(`${rows.length - height + 1} members not shown`, 'dim')]];
}

/** Null unless the member's current instance has reported its indexes. */
function reportOf({ state, member }: Member): MemberFacts | null {
  return state === 'stopped' || state === 'waiting' || member.appliedIndex === null ? null : member;
}

function lastIndexOf({ log, raftIndex }: MemberFacts): number {
  return log?.lastIndex ?? raftIndex ?? 0;
}

/** Chooses at most `count` columns around the places where logs differ, which under load would scroll away within seconds. */
function columnsOf(reports: readonly MemberFacts[], count: number): readonly Column[] {
  const last = Math.max(0, ...reports.map(lastIndexOf));
  const anchors = [
    last,
    ...reports.map(({ raftIndex }) => (raftIndex ?? 0) + 1),
    ...reports.flatMap(({ log }) => log?.replaced?.from ?? []),
    ...reports.map(lastIndexOf),
  ];
  const chosen = new Set<number>();
  /** The indexes and the gaps between them. */
  let used = -1;
  for (let distance = 0; distance < count; distance++) {
    for (const index of anchors.flatMap((anchor) => [anchor - distance, anchor + distance])) {
      const cost = 2 - Number(chosen.has(index - 1)) - Number(chosen.has(index + 1));
      if (index < 1 || index > last || chosen.has(index) || used + cost > count) continue;
      chosen.add(index);
      used += cost;
    }
  }
  return [...chosen]
    .sort((a, b) => a - b)
    .flatMap((index, at) => (at === 0 || chosen.has(index - 1) ? [index] : [null, index]));
}

/** `previous` is the index in the column before. */
function cellOf(report: MemberFacts | null, index: Column, previous: number, width: number): Span {
  if (report === null || (index ?? previous + 1) > lastIndexOf(report)) return span(' '.repeat(width));
  if (index === null) return span(padTo(' …', width), 'dim');
  const term = report.log === undefined ? null : termAt(report.log, index);
  const text = String(term ?? '?').padStart(width - 2);
  const isCommitted = index <= (report.raftIndex ?? 0);
  return span(isCommitted ? `[${text}]` : `(${text})`, term === null ? 'dim' : processStyle(term));
}

/** Labels each index if its label fits in its cell. Otherwise the first column, the one after each gap, and each fifth index. */
function rulerOf(columns: readonly Column[], cellWidth: number): string {
  let ruler = '';
  const step = String(columns.at(-1)).length < cellWidth ? 1 : 5;
  for (const [at, index] of columns.entries()) {
    const isLabelled = index !== null && (index % step === 0 || columns[at - 1] == null);
    if (isLabelled && ruler.length <= at * cellWidth) ruler = `${ruler.padEnd(at * cellWidth)} ${index}`;
  }
  return ruler;
}

function summaryOf(one: Member): Span {
  const report = reportOf(one);
  if (report === null) return span(one.state === 'running' ? 'no report' : 'down', 'dim');
  const { log, raftIndex } = report;
  const commit = `commit ${raftIndex ?? 0}`;
  if (one.state === 'paused') return span(`${commit}, paused`, 'dim');
  if (log === undefined) return span(`${commit}, log unreported`, 'dim');
  const uncommitted = log.lastIndex - (raftIndex ?? 0);
  if (log.replaced !== undefined)
    return span(`${commit}, ${log.replaced.to - log.replaced.from + 1} replaced`, 'accent');
  return uncommitted > 0 ? span(`${commit}, ${uncommitted} uncommitted`, 'warn') : span(commit);
}
