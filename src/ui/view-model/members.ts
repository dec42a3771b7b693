/** The table of processes and services: which columns fit, and what they contain. Pure. */

import { displayWidth } from '../../base/text/display-width.ts';
import type { RefusalReason } from '../../etcd/admin-protocol.ts';
import { withCurrentLag } from '../../supervisor/observe/current-lag.ts';
import { ageText, bytesText, countText, latencyText, percentText, sparkline } from '../../supervisor/observe/format.ts';
import {
  isEtcd,
  isMember,
  type MemberFacts,
  type Observation,
  type ProcessFacts,
  type ServiceFacts,
} from '../../supervisor/observe/model.ts';
import { namesIn } from '../../supervisor/observe/process-names.ts';
import { isOlderLog, withLeadersUpToDate } from '../../supervisor/observe/raft-log.ts';
import { processStyle } from '../theme.ts';
import { addressesOf, addressesText } from './addresses.ts';
import { clip, type Line, lineWidth, padTo, printable, type Span, shortName, span } from './line.ts';
import { failedBadge, type RoleView, roleAmong, roleView, serviceRole } from './roles.ts';

export interface MembersView {
  /** Null if there is room for only one row. */
  readonly header: Line | null;
  /** One row for each process or service that is shown. */
  readonly rows: readonly Line[];
  /** Their indexes in `rowNames`. */
  readonly shown: readonly number[];
  /** How many processes and services there are. */
  readonly total: number;
}

/** What the columns are about, beside names, roles and terms. */
export type MembersTopic = 'usage' | 'votes' | 'both';

interface Column {
  readonly title: string;
  readonly align: 'left' | 'right';
  /** If there is no room, the columns with the lowest priority are left out first. */
  readonly priority: number;
  /** Minimum width, so that changing cells do not move the columns. The default is the width of the title. */
  readonly widthMin?: number;
  /** Wider cells are clipped. */
  readonly widthMax: number;
  cell(process: ProcessFacts, observation: Observation): Span;
  /** The default is a dash. */
  serviceCell?(service: ServiceFacts, observation: Observation): Span;
}

const nothing = span('-', 'dim');
const sparkWidth = 8;
/** On narrower screens, columns are only as wide as their cells, and may move. */
const steadyWidth = 60;
/** A lag of more entries than this is coloured. */
const lagWarn = 100;
const slowSyncMs = 100;
const slowHealthMs = 500;
const nameWidthMax = 20;
const gap = 2;
const markerWidth = 2;

const columns: readonly Column[] = [
  {
    title: 'NAME',
    align: 'left',
    priority: 100,
    widthMax: nameWidthMax,
    cell: (process) => span(shortName(printable(process.name), nameWidthMax), processStyle(process.colourIndex)),
    serviceCell: ({ name }) => span(shortName(printable(name), nameWidthMax)),
  },
  {
    title: 'ROLE',
    align: 'left',
    priority: 99,
    // `● follower, link cut` is the longest role that members often have.
    widthMin: 20,
    widthMax: 25,
    cell: (process, observation) => roleSpan(roleAmong(process, observation)),
    serviceCell: (service, observation) => roleSpan(serviceRole(service, observation)),
  },
  { title: 'TERM', align: 'right', priority: 95, widthMax: 8, cell: memberCell((member) => number(member.term)) },
  {
    title: 'INDEX',
    align: 'right',
    priority: 90,
    widthMax: 12,
    cell: memberCell((member) => number(member.raftIndex)),
  },
  {
    title: 'APPLIED',
    align: 'right',
    priority: 62,
    widthMax: 12,
    cell: memberCell((member) => number(member.appliedIndex)),
  },
  {
    title: 'LAG',
    align: 'right',
    priority: 85,
    widthMax: sparkWidth + 6,
    cell: memberCell((member, observation) => {
      const { lag } = withCurrentLag(member, observation);
      const last = lag.at(-1);
      if (last === undefined) return null;
      return span(`${sparkline(lag, sparkWidth)} ${countText(last).padStart(3)}`, last > lagWarn ? 'warn' : 'text');
    }),
  },
  {
    title: 'COMMIT/S',
    align: 'right',
    priority: 80,
    widthMax: 8,
    cell: rateCell((member) => (member.commitsPerSecond === null ? null : span(countText(member.commitsPerSecond)))),
  },
  {
    title: 'DB/IN USE',
    align: 'right',
    priority: 64,
    widthMax: 12,
    cell: memberCell(({ dbBytes, dbInUseBytes }) => {
      if (dbBytes === null) return null;
      return span(`${bytesText(dbBytes)}/${dbInUseBytes === null ? '-' : bytesText(dbInUseBytes)}`);
    }),
  },
  {
    title: 'SYNC99',
    align: 'right',
    priority: 66,
    widthMax: 7,
    cell: rateCell((member) => latency(member.syncP99Ms, slowSyncMs)),
  },
  {
    title: 'ELECTION TIMER',
    align: 'right',
    priority: 68,
    widthMax: 14,
    // A process that stands still does not count down.
    cell: (process) => {
      const { heardMs = null, campaignInMs = null } =
        process.state === 'running' && process.member !== null ? process.member : {};
      if (heardMs === null || campaignInMs === null) return nothing;
      const text = `${(heardMs / 1000).toFixed(1)}s of ${((heardMs + campaignInMs) / 1000).toFixed(1)}s`;
      return span(text, heardMs > campaignInMs ? 'warn' : 'text');
    },
  },
  {
    title: 'HEALTH',
    align: 'right',
    priority: 75,
    widthMax: 7,
    cell: (process) => {
      if (!isEtcd(process) || process.state === 'stopped') return nothing;
      const { healthMs, clientError } = process.member;
      return (
        latency(healthMs, slowHealthMs) ?? (clientError === null ? nothing : span(failedCheckText(clientError), 'bad'))
      );
    },
  },
  {
    title: 'CPU',
    align: 'right',
    priority: 70,
    widthMin: 4,
    widthMax: 5,
    cell: (process) => (process.cpu === null ? nothing : span(percentText(process.cpu))),
  },
  {
    title: 'RSS',
    align: 'right',
    priority: 69,
    widthMin: 4,
    widthMax: 5,
    cell: (process) => (process.rssBytes === null ? nothing : span(bytesText(process.rssBytes))),
  },
  {
    title: 'UP',
    align: 'right',
    priority: 72,
    widthMin: 5,
    widthMax: 7,
    cell: (process, { atMs }) =>
      process.startedMs === null || process.pid === null ? nothing : span(ageText(atMs - process.startedMs)),
  },
  {
    title: 'STARTS',
    align: 'right',
    priority: 60,
    widthMax: 6,
    cell: (process) =>
      span(process.startedMs === null ? '0' : String(process.restarts + 1), process.restarts > 0 ? 'warn' : 'text'),
  },
  {
    title: 'PID',
    align: 'right',
    priority: 58,
    widthMin: 7,
    widthMax: 8,
    cell: (process) => (process.pid === null ? nothing : span(String(process.pid))),
  },
  {
    title: 'ENDPOINT',
    align: 'left',
    priority: 50,
    widthMax: 28,
    cell: (process) => {
      const where = process.member?.clientUrl || process.proxy || addressesText(addressesOf(process));
      return where === '' ? nothing : span(printable(where.replace(/^http:\/\//, '')));
    },
    serviceCell: ({ address }) => span(printable(address)),
  },
  {
    title: 'VERSION',
    align: 'left',
    priority: 40,
    widthMax: 12,
    cell: memberCell(({ version }) => (version === null ? null : span(printable(version)))),
  },
];

const refusalTexts: Readonly<Record<RefusalReason, string>> = {
  voted: 'already voted',
  log: 'older log',
  leader: 'has a leader',
};

const voteColumn: Column = {
  title: 'VOTE',
  align: 'left',
  priority: 94,
  widthMax: nameWidthMax,
  cell: (process, observation) =>
    memberCell(({ vote = '0' }) => (vote === '0' ? null : span(printable(namesIn(observation)(vote)))))(
      process,
      observation,
    ),
};

const refusalColumn: Column = {
  title: 'REFUSED',
  align: 'left',
  priority: 93,
  widthMax: 2 * nameWidthMax,
  cell: (process, observation) =>
    memberCell((member) => {
      const { refusal } = member;
      if (refusal == null || isRefusalOutdated(member, observation)) return null;
      const candidate = printable(namesIn(observation)(refusal.candidate));
      return span(`${candidate}${refusal.isPreVote ? ' (pre-vote)' : ''}: ${refusalTexts[refusal.reason]}`, 'warn');
    })(process, observation),
};

/**
 * A voter reports a refusal for the rest of its term, but "older log" is true only until the candidate catches up. A
 * candidate that has a leader again counts as caught up, because under load two samples of logs are seldom equal.
 */
function isRefusalOutdated({ refusal, term, log }: MemberFacts, { processes }: Observation): boolean {
  if (refusal?.reason !== 'log') return false;

  const candidate = processes.find(({ member }) => member?.memberId === refusal.candidate)?.member;
  if (candidate == null) return false;
  if ((candidate.leader ?? '0') !== '0' && (candidate.term ?? 0) >= (term ?? 0)) return true;
  return log !== undefined && candidate.log !== undefined && !isOlderLog(candidate.log, log);
}

/** Adds the votes after the term, if any member reports them. The refusals come last, where their width moves nothing. */
function withVotes(all: readonly Column[], processes: readonly ProcessFacts[], topic: MembersTopic): readonly Column[] {
  if (topic === 'usage') return all;
  const head = all.filter(({ priority }) => priority > voteColumn.priority);
  const rest = topic === 'both' ? all.slice(head.length) : [];
  const hasVotes = processes.some(({ member }) => member?.vote !== undefined);
  return hasVotes ? [...head, voteColumn, ...rest, refusalColumn] : [...head, ...rest];
}

/** What cannot be seen of a member that runs elsewhere. */
const localTitles = ['ELECTION TIMER', 'CPU', 'RSS', 'UP', 'STARTS', 'PID'];
const plainTitles = ['NAME', 'ROLE', 'CPU', 'RSS', 'UP', 'STARTS', 'PID', 'ENDPOINT'];
/** Without members, `✗ down, exit 137` is the longest common state, and addresses matter more than usage. */
const plainColumns = columns
  .filter(({ title }) => plainTitles.includes(title))
  .map((column) => (column.title === 'ROLE' ? { ...column, title: 'STATE', widthMin: 16 } : column))
  .map((column) => (column.title === 'ENDPOINT' ? { ...column, priority: 71 } : column));

/** Returns the columns in which any process can have a value. Members of declared clusters have no metrics. */
function columnsFor(processes: readonly ProcessFacts[]): readonly Column[] {
  const areElsewhere = processes.length > 0 && processes.every(({ remote }) => remote !== undefined);
  if (areElsewhere) return columns.filter(({ title }) => !localTitles.includes(title));
  if (processes.some(isEtcd)) return columns;
  if (!processes.some(isMember)) return plainColumns;
  const hasTerms = processes.some(({ member }) => member?.term != null);
  return columns.filter(({ title }) => plainTitles.includes(title) || (hasTerms && title === 'TERM'));
}

/** Makes a cell from the facts about a member. It is a dash if the process is none, or if the fact is unknown. */
function memberCell(cell: (member: MemberFacts, observation: Observation) => Span | null): Column['cell'] {
  return ({ member, state }, observation) => {
    const known = member === null || state === 'stopped' ? null : cell(member, observation);
    return known ?? nothing;
  };
}

/** The same for what is measured over the last seconds. While a process stands still, there is nothing to measure. */
function rateCell(cell: (member: MemberFacts) => Span | null): Column['cell'] {
  const ofMember = memberCell(cell);
  return (process, observation) => (process.state === 'paused' ? nothing : ofMember(process, observation));
}

function roleSpan({ badge, text, style }: RoleView): Span {
  return span(`${badge} ${text}`, style);
}

function number(value: number | null): Span | null {
  return value === null ? null : span(String(value));
}

function latency(ms: number | null, slowMs: number): Span | null {
  return ms === null ? null : span(latencyText(ms), ms > slowMs ? 'warn' : 'text');
}

/** Returns the names of the table's rows: the processes, and then the services. */
export function rowNames({ processes, services = [] }: Observation): readonly string[] {
  return [...processes, ...services].map(({ name }) => name);
}

/** Returns the table. `height` includes the header. The selected process is always among the rows. */
export function membersView(
  observation: Observation,
  selected: string | null,
  width: number,
  height: number,
  topic: MembersTopic = 'usage',
): MembersView {
  const { services = [] } = observation;
  const processes = withLeadersUpToDate(observation.processes);
  const names = rowNames(observation);
  const useful = withVotes(columnsFor(processes), processes, topic);
  const cells = [
    ...processes.map((process) => useful.map((column) => column.cell(process, observation))),
    ...services.map((service) => useful.map((column) => column.serviceCell?.(service, observation) ?? nothing)),
  ];
  const widths = useful.map((column, index) => {
    const least = Math.max(column.title.length, width < steadyWidth ? 0 : (column.widthMin ?? 0));
    const widest = Math.max(least, ...cells.map((row) => displayWidth(row[index]?.text ?? '')));
    return Math.min(column.widthMax, widest);
  });
  const shown = fitting(useful, widths, width - markerWidth);
  const at = Math.max(0, names.indexOf(selected ?? ''));
  const isPinned = [
    ...processes.map(
      (process) => roleView(process, 'whole').badge === failedBadge || process.member?.role === 'leader',
    ),
    ...services.map(({ isUp }) => !isUp),
  ];
  const visible = visibleRows(isPinned, at, Math.max(1, height - 1));
  const rows = visible.map((index) => {
    const row = cells[index] ?? [];
    const isSelected = names[index] === selected;
    const line: Span[] = [span(isSelected ? '▸ ' : '  ', 'accent')];
    for (const [position, column] of shown.entries()) {
      const cell = row[column] ?? nothing;
      const { align } = useful[column] ?? { align: 'left' };
      const text = padTo(cell.text, widths[column] ?? 0, align);
      // Only the name looks selected. The rest of the row keeps its colours, because they have a meaning.
      line.push({ text, style: isSelected && position === 0 ? 'selected' : cell.style }, span(' '.repeat(gap)));
    }
    return trimmed(line, width);
  });
  const header: Span[] = [span(' '.repeat(markerWidth))];
  for (const column of shown) {
    const { title, align } = useful[column] ?? { title: '', align: 'left' };
    header.push(span(padTo(title, widths[column] ?? 0, align), 'dim'), span(' '.repeat(gap)));
  }
  return { header: height > 1 ? trimmed(header, width) : null, rows, shown: visible, total: names.length };
}

/** Returns the indexes of the rows that fit: the selected row, failed rows and leaders, and then its neighbours. */
function visibleRows(isPinned: readonly boolean[], selected: number, room: number): readonly number[] {
  const first = Math.max(0, Math.min(selected - Math.floor(room / 2), isPinned.length - room));
  const rank = (index: number) => {
    if (index === selected) return 0;
    if (isPinned[index]) return 1;
    return index >= first && index < first + room ? 2 : 3;
  };
  return [...isPinned.keys()]
    .sort((a, b) => rank(a) - rank(b) || a - b)
    .slice(0, room)
    .sort((a, b) => a - b);
}

/** Returns the indexes of the columns that fit, in order. The most important one stays, whatever the width. */
function fitting(all: readonly Column[], widths: readonly number[], width: number): number[] {
  const ranked = all.map((_, index) => index).sort((a, b) => (all[b]?.priority ?? 0) - (all[a]?.priority ?? 0));
  const taken: number[] = [];
  let used = -gap;
  for (const index of ranked) {
    const more = gap + (widths[index] ?? 0);
    if (taken.length > 0 && used + more > width) continue;
    taken.push(index);
    used += more;
  }
  return taken.sort((a, b) => a - b);
}

/** Removes the gap after the last column. */
function trimmed(line: readonly Span[], width: number): Line {
  const last = line.at(-1);
  const body = last !== undefined && last.text.trim() === '' ? line.slice(0, -1) : line;
  if (lineWidth(body) <= width) return body;
  const [marker = span(''), name = span('')] = body;
  return [marker, { ...name, text: clip(name.text, Math.max(1, width - markerWidth)) }];
}

/** A check that has timed out only shows that the member is slow, so its cell has the timeout as a lower bound. */
function failedCheckText(clientError: string): string {
  const [, seconds] = /^no answer within ([\d.]+) s$/.exec(clientError) ?? [];
  return seconds === undefined ? 'failed' : `>${seconds}s`;
}
