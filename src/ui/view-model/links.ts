/** Shows the matrix of links between members, the calls through the relay, and the active faults. Pure. */

import { displayWidth } from '../../base/text/display-width.ts';
import { elapsedText, latencyText } from '../../supervisor/observe/format.ts';
import { isCut } from '../../supervisor/observe/links.ts';
import {
  type CallFacts,
  type FaultFacts,
  isEtcd,
  isMember,
  type LinkFacts,
  type Observation,
} from '../../supervisor/observe/model.ts';
import { processStyle } from '../theme.ts';
import { wrapLine } from '../tour/wrap.ts';
import { clipLine, clipStart, type Line, lineWidth, padTo, printable, type Span, shortName, span } from './line.ts';

const wideCell = 15;
/** A cell of this width has room for two faults. */
const widestCell = 19;
const narrowCell = 7;
const labelWidthMax = 10;

export interface LinksView {
  readonly lines: readonly Line[];
}

/** Returns the preferred width of the matrix for this many members. */
export function linksWidth(members: number): number {
  return labelWidthMax + 2 + members * wideCell;
}

export function linksView(
  observation: Observation,
  { width, height }: { readonly width: number; readonly height: number },
  isBrief = false,
): LinksView {
  if (isBrief) return { lines: wrapLine([openLinksSpan(observation)], width).slice(0, height) };
  const members = observation.processes.filter(isEtcd);
  if (members.length === 0 && observation.calls === undefined)
    return { lines: [[span('This view shows links of etcd members, and the run has none.', 'dim')]] };
  const matrix = members.length === 0 ? [] : matrixLines(members, observation, width);
  const room = height - matrix.length;
  const faults = room > 0 ? faultLines(observation, width, room) : [];
  // "No faults." gives way to the callers.
  const callers = callerLines(observation, observation.faults.length === 0 ? room : room - faults.length);
  return { lines: [...matrix, ...callers, ...faults].slice(0, height).map((line) => clipLine(line, width)) };
}

/** Says between which members messages get through. */
function openLinksSpan({ processes, faults }: Observation): Span {
  const names = processes.filter(isMember).map(({ name }) => name);
  const pairs = names.flatMap((one, at) => names.slice(at + 1).map((other) => [one, other] as const));
  const open = pairs.flatMap(([one, other]) => {
    const [forth, back] = [!isCut(faults, one, other), !isCut(faults, other, one)];
    return forth ? `${one} ${back ? '↔' : '→'} ${other}` : back ? `${other} → ${one}` : [];
  });
  if (open.length === pairs.length && open.every((text) => text.includes('↔'))) return span('No link is cut.', 'good');
  return span(open.length === 0 ? 'All links are cut.' : printable(`Only these are open: ${open.join(', ')}`), 'fault');
}

function matrixLines(members: Observation['processes'], observation: Observation, width: number): Line[] {
  const labelWidth = Math.min(labelWidthMax, Math.max(...members.map((member) => displayWidth(member.name)))) + 2;
  const share = Math.floor((width - labelWidth) / members.length);
  const isWide = share >= wideCell;
  const cellWidth = isWide ? Math.min(widestCell, share) : narrowCell;
  const head: Span[] = [span(padTo('→', labelWidth), 'dim')];
  // Member names differ in their suffixes.
  for (const { name, colourIndex } of members)
    head.push(span(padTo(clipStart(printable(name), cellWidth - 1), cellWidth), processStyle(colourIndex)));
  const rows = members.map((from): Line => {
    const cells = members.map((to): Line => {
      if (from === to) return [span(padTo('·', cellWidth), 'dim')];
      const link = observation.links.find((link) => link.from === from.name && link.to === to.name);
      // The last reports of a paused member stay, and its peers take long to miss the member.
      if (from.state === 'paused' || to.state === 'paused') return fitCell([span('paused', 'fault')], cellWidth);
      if (link === undefined) return fitCell(unknown, cellWidth);
      const late = delayOf(link, observation);
      const felt = link.rttMs === null ? link : { ...link, rttMs: link.rttMs + late };
      return fitCell(cell(felt, observation.faults, isWide), cellWidth);
    });
    return [
      span(padTo(shortName(printable(from.name), labelWidth - 2), labelWidth), processStyle(from.colourIndex)),
      ...cells.flat(),
    ];
  });
  return [head, ...rows];
}

/** Returns a line for each caller, with its servers, their open connections, what it holds there, and their faults. */
function callerLines({ calls = [], faults }: Observation, room: number): Line[] {
  const serverSpans = ({ caller, server, connections, readOnly, holds }: CallFacts): Span[] => [
    span(`  ${printable(server)} ×${connections}`, connections > 0 ? 'good' : 'dim'),
    ...(holds === undefined ? [] : [span(` (${holds.join(', ')})`)]),
    // These connections outlast their fault.
    ...(readOnly === undefined || readOnly.open === 0 ? [] : [span(` (${readOnly.open} read-only)`, 'fault')]),
    ...faults
      .filter(({ links }) =>
        links.some(({ from, to }) => (from === caller && to === server) || (from === server && to === caller)),
      )
      .map((fault) => span(` ${faultSign(fault)}${fault.id}`, 'fault')),
  ];
  const lines = [...new Set(calls.map(({ caller }) => caller))].map(
    (name): Line => [
      span(`${printable(name)} →`),
      ...calls.filter(({ caller }) => caller === name).flatMap(serverSpans),
    ],
  );
  if (lines.length <= room) return lines;
  return room < 1 ? [] : [...lines.slice(0, room - 1), [span(`${lines.length - room + 1} callers not shown`, 'dim')]];
}

const unknown: Line = [span('?', 'dim')];

function cell(link: LinkFacts, faults: readonly FaultFacts[], isWide: boolean): Line {
  const signs = faults
    .filter((fault) => link.faults.includes(fault.id))
    .map((fault) => `${faultSign(fault)}${fault.id}`);
  // Where there is no room for both, the faults of a link say more than whether the link is up.
  if (!isWide && signs.length > 0) return [span(signs.join(''), 'fault')];
  // A round trip needs both directions.
  const lasting = faults.filter(({ isFlapping }) => isFlapping !== true);
  const hasRoundTrip = isWide && link.rttMs !== null && !isCut(lasting, link.to, link.from);
  const state: Span =
    link.up === null
      ? span('?', 'dim')
      : link.up
        ? span(hasRoundTrip ? `● ${latencyText(link.rttMs)}` : '●', 'good')
        : span(isWide ? '✗ down' : '✗', 'bad');
  // For a link that is cut, nothing else matters.
  const cuts = faults.filter((fault) => isCut([fault], link.from, link.to)).map(({ id }) => id);
  if (cuts.length > 0 && (link.up !== true || isCut(lasting, link.from, link.to)))
    return [span(`≠ cut by ${cuts.join(' ')}`, 'fault')];
  return signs.length === 0 ? [state] : [state, span(` ${signs.join(' ')}`, 'fault')];
}

/**
 * Returns the round-trip delay that faults add to a message. Members measure round trips with separate requests, which
 * no fault delays.
 */
function delayOf({ from, to }: LinkFacts, { links, faults }: Observation): number {
  const both = links.filter((link) => (link.from === from && link.to === to) || (link.from === to && link.to === from));
  const ids = both.flatMap((link) => link.faults);
  return faults.reduce((sum, { id, delayMs }) => sum + ids.filter((other) => other === id).length * (delayMs ?? 0), 0);
}

/** Returns a sign for what a fault does. */
function faultSign({ type }: FaultFacts): string {
  if (type === 'delay' || type === 'rate') return '~';
  return type === 'loss' ? '%' : '≠';
}

function fitCell(line: Line, width: number): Line {
  const clipped = clipLine(line, width - 1);
  const used = clipped.reduce((sum, link) => sum + displayWidth(link.text), 0);
  return [...clipped, span(' '.repeat(width - used))];
}

/**
 * Describes each fault and whether its effect was observed, in two lines if one line is too short and there is room.
 */
function faultLines({ faults, atMs }: Observation, width: number, room: number): Line[] {
  if (faults.length === 0) return [[span('No faults.', 'dim')]];
  const shown = faults.slice(-room);
  let spare = room - shown.length;
  return shown.flatMap((fault): Line[] => {
    // With its sign, the line is the legend of the cells.
    const id = span(`${fault.links.length > 0 ? faultSign(fault) : ''}${fault.id} `, 'fault');
    const what = span(printable(fault.text));
    const effect =
      fault.effectiveMs === null
        ? 'not effective yet'
        : `effective after ${latencyText(fault.effectiveMs - fault.injectedMs)}`;
    const state = span(
      `${elapsedText(atMs - fault.injectedMs)}, ${effect}`,
      fault.effectiveMs === null ? 'warn' : 'dim',
    );
    const line = [id, what, span('  '), state];
    if (lineWidth(line) <= width || spare === 0) return [line];
    spare--;
    return [
      [id, what],
      [span(' '.repeat(lineWidth([id]))), state],
    ];
  });
}
