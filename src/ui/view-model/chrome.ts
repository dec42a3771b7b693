/** What surrounds the parts of the screen: the header, titles, the status line and the key bar. Pure. */

import { counted } from '../../base/text/english.ts';
import { clustersOf } from '../../supervisor/observe/cluster-progress.ts';
import { elapsedText } from '../../supervisor/observe/format.ts';
import { isEtcd, isMember, type Observation, type ProcessFacts } from '../../supervisor/observe/model.ts';
import { type AnyBinding, type Binding, type LogBinding, logBindings, namesOf } from '../input/bindings.ts';
import { type Keymap, keyText } from '../input/keymap.ts';
import type { StyleName } from '../theme.ts';
import { leadersOf } from './actions.ts';
import { addressesOf } from './addresses.ts';
import { type SectionName, type ViewName, viewNames } from './layout.ts';
import { clip, clipLine, type Line, lineWidth, padLine, printable, type Span, span, spread } from './line.ts';
import { isOffered, linkBindings } from './offers.ts';
import { outsideLeaders } from './outside-leaders.ts';
import type { Notice } from './ui-state.ts';

/** Screens narrower than this do not show the name of the program. */
const nameWidthMin = 72;
/** The width of `59m59s`. */
const uptimeWidth = 6;

export function headerLine(title: string, observation: Observation, view: ViewName, width: number): Line {
  const { processes, faults, atMs, startedMs, warnings = 0 } = observation;
  const members = processes.filter(isMember);
  const facts = [countSpan(processes)];
  if (members.length > 0) {
    const supervised = leadersOf(observation);
    const leaders = [...supervised, ...outsideLeaders(observation)];
    // A candidate is already in the next term while the old leader still leads its own.
    const named = supervised.length === 0 ? members : members.filter(({ name }) => leaders.includes(name));
    const term = Math.max(0, ...named.map((process) => process.member.term ?? 0));
    facts.push(span('  '));
    facts.push(
      leaders.length === 0 ? span('∘ no leader', 'bad') : span(`★ ${printable(leaders.join(', '))}`, 'leader'),
    );
    // The terms of different clusters have nothing to do with each other.
    if (term > 0 && clustersOf(processes).length < 2) facts.push(span(` term ${term}`));
  }
  const down = observation.services?.filter(({ isUp }) => !isUp).length ?? 0;
  if (down > 0) facts.push(span(`  ✗ ${down} ${down === 1 ? 'service' : 'services'} down`, 'bad'));
  if (faults.length > 0) facts.push(span(`  ! ${faults.length} ${faults.length === 1 ? 'fault' : 'faults'}`, 'fault'));
  if (warnings > 0) facts.push(span(`  ${counted(warnings, 'warning')}`, 'warn'));
  // The width is the same after an hour as after a second, so that nothing moves as time goes by.
  const uptime = span(` ${elapsedText(atMs - startedMs).padStart(uptimeWidth)} `, 'dim');
  const name = span(width < nameWidthMin ? '' : ' clusterctl ', 'bar');
  // The facts always stay. The title gets the room that is left.
  const room = width - lineWidth([name, ...facts, uptime]) - 4;
  const titled = room < 4 ? [] : [span(`${clip(printable(title), room)}  `, 'title')];
  const left = [name, span(' '), ...titled, ...facts];
  const tabs = viewNames.flatMap((name, index) =>
    isOffered(name, observation) ? span(` ${index + 1} ${name} `, name === view ? 'selected' : 'dim') : [],
  );
  // A narrow screen names only the current view.
  const numbers = tabs.map((tab) => (tab.style === 'selected' ? tab : span(` ${tab.text.charAt(1)}`, 'dim')));
  const forms = [
    [...tabs, uptime],
    [span('views', 'dim'), ...numbers, uptime],
    [span('views 1-4', 'dim'), uptime],
  ];
  const right = forms.find((form) => lineWidth(left) + lineWidth(form) < width) ?? [uptime];
  return spread(left, right, width);
}

/** Returns `5/5 up, 2 done, 1 stopped`. Only the processes that ought to run count in the first part. */
function countSpan(processes: readonly ProcessFacts[]): Span {
  const up = processes.filter(({ state }) => state === 'running').length;
  const wanted = processes.filter(({ idle }) => idle == null).length;
  const others = (['done', 'stopped'] as const).flatMap((reason) => {
    const count = processes.filter(({ idle }) => idle === reason).length;
    return count === 0 ? [] : `${count} ${reason}`;
  });
  return span([`${up}/${wanted} up`, ...others].join(', '), up === wanted ? 'good' : 'warn');
}

/** Returns `━━ Members ━━━ right ━━`. The heavy line marks the part that has the focus. */
export function titleLine(title: string, right: Line, width: number, focused: boolean): Line {
  const stroke = focused ? '━' : '─';
  const style: StyleName = focused ? 'accent' : 'border';
  const head = [span(stroke.repeat(2), style), span(` ${title} `, focused ? 'title' : 'text')];
  const tail = right.length === 0 ? [] : [span(' '), ...right, span(' '), span(stroke, style)];
  const room = width - lineWidth(head) - lineWidth(tail);
  if (room < 0) return clipLine([...head, ...tail], width);
  return [...head, span(stroke.repeat(room), style), ...tail];
}

const noticeStyles: Readonly<Record<Notice['level'], StyleName>> = {
  info: 'text',
  busy: 'warn',
  done: 'good',
  failed: 'bad',
};
const noticeSigns: Readonly<Record<Notice['level'], string>> = { info: '·', busy: '…', done: '✓', failed: '✗' };

/** Returns the last action and its result, or else the URLs for clients. `command` is what `copyKey` copies. */
export function statusLine(
  notice: Notice | null,
  command: string | null,
  copyKey: string | null,
  width: number,
  urls: readonly string[] = [],
): Line {
  const spans =
    notice === null
      ? clientsLine(urls, width)
      : [span(`${noticeSigns[notice.level]} ${printable(notice.text)}`, noticeStyles[notice.level])];
  if (command === null || copyKey === null) return padLine(spans, width);
  if (notice?.text === command) return padLine([...spans, span(`  ${copyKey} copies`, 'dim')], width);
  if (notice?.text.endsWith(command) === true) return padLine(spans, width);
  const hints = [
    [span(` ${copyKey} copies: `, 'dim'), span(command, 'accent'), span(' ')],
    [span(` ${copyKey} copies the command `, 'dim')],
  ];
  const hint = hints.find((candidate) => lineWidth(spans) + lineWidth(candidate) + 1 <= width);
  return hint === undefined ? padLine(spans, width) : spread(spans, hint, width);
}

/** Returns the longest form of the URLs that fits: unchanged, without `http://`, or with the host only once. */
function clientsLine(urls: readonly string[], width: number): Line {
  if (urls.length === 0) return [];
  const title = span(' clients ', 'dim');
  const bare = urls.map((url) => url.replace(/^http:\/\//, ''));
  const hostOf = (url = '') => url.replace(/:\d+$/, '');
  const ports = bare.map((url, at) =>
    at > 0 && hostOf(url) === hostOf(bare[at - 1]) ? url.slice(hostOf(url).length) : url,
  );
  const forms = [urls, bare, ports].map((form) => [title, span(printable(form.join(',')))]);
  return forms.find((form) => lineWidth(form) <= width) ?? forms.at(-1) ?? [];
}

export interface KeyBarView {
  readonly line: Line;
  /** The keys with their columns, for clicks. */
  readonly hits: readonly { readonly from: number; readonly to: number; readonly key: string }[];
}

/** What the key bar depends on besides the focus. */
export interface Situation {
  readonly selected: ProcessFacts | null;
  readonly hasFaults: boolean;
  /** Whether link faults reach services and ordinary processes. */
  readonly hasRelay?: boolean;
  /** Whether keys go to a process. */
  readonly isTyping: boolean;
  /** Whether this is a recording, to which nothing can be done. */
  readonly isOver: boolean;
  /** Whether the screen stands still at a step. */
  readonly isFrozen?: boolean;
  /** Present in a slide show. */
  readonly isPlaying?: boolean | undefined;
}

const barOf: Readonly<Record<Exclude<SectionName, 'members'>, readonly AnyBinding[]>> = {
  timeline: ['freeze', 'earlier', 'later', 'load', 'closer', 'wider', 'live', 'first', 'kill-leader', 'heal'],
  raft: ['load', 'partition', 'kill-leader', 'heal', 'freeze'],
  links: ['partition', 'delay', 'loss', 'heal', 'heal-all', 'undo'],
  logs: namesOf(logBindings).filter(needsNaming),
};
const barOfRecording: readonly AnyBinding[] = ['earlier', 'later', 'closer', 'wider', 'live', 'first'];
const barOfSteps: readonly AnyBinding[] = ['freeze', 'earlier', 'later', 'first', 'closer', 'wider'];
/** The actions of keys while the view is frozen. */
const frozenLabels: Readonly<Partial<Record<AnyBinding, string>>> = {
  freeze: 'back to now',
  earlier: 'step back',
  later: 'step on',
};
const barOfSlides: readonly AnyBinding[] = ['freeze', 'earlier', 'later', 'first', 'live'];

function labelOf(name: AnyBinding, { isFrozen, isPlaying }: Situation): string | undefined {
  if (isPlaying === undefined) return isFrozen ? frozenLabels[name] : undefined;
  return name === 'freeze' ? (isPlaying ? 'pause' : 'play') : name === 'live' ? 'end' : frozenLabels[name];
}

/** Keys that are shown at the right end, whatever the width. */
function always(focus: SectionName, { isOver, isPlaying }: Situation): readonly Binding[] {
  if (isPlaying !== undefined) return ['help', 'quit'];
  return ['focus-next', focus === 'members' && !isOver ? 'output' : 'zoom', 'palette', 'help', 'quit'];
}

const ofMember: readonly AnyBinding[] = [
  'kill',
  'pause',
  'partition',
  'load',
  'delay',
  'move-leader',
  'disk',
  'stop',
  'restart',
  'kill-leader',
  'loss',
];

/** Returns the keys that apply now, the most important first. An active fault can be healed in every view. */
function offered(focus: SectionName, situation: Situation, keymap: Keymap): readonly AnyBinding[] {
  const { selected, hasFaults, isTyping, isOver } = situation;
  if (isTyping) return ['type-end'];
  if (isOver) return situation.isPlaying === undefined ? barOfRecording : barOfSlides;
  if (situation.isFrozen && focus !== 'logs') return barOfSteps;
  const onLinks = situation.hasRelay && selected?.member == null ? linkBindings : [];
  const own = focus === 'members' ? [...ofProcess(selected), ...onLinks] : barOf[focus];
  const [key = ''] = keymap.keysOf('heal');
  const isHealable = hasFaults && (focus !== 'logs' || keymap.logBindingOf(key) === null);
  return isHealable ? ['heal', ...own.filter((name) => name !== 'heal')] : own.filter((name) => !isHealing(name));
}

function ofProcess(process: ProcessFacts | null): readonly AnyBinding[] {
  if (process === null) return [];
  const { remote } = process;
  if (remote !== undefined)
    return ofMember.filter((key) => key === 'load' || remote.faults.includes(key === 'kill-leader' ? 'kill' : key));
  if (process.pid === null)
    return ['stop', ...(isEtcd(process) ? (['kill-leader', 'load', 'move-leader'] as const) : [])];
  if (isEtcd(process)) return ofMember;
  const moves = process.movesLeader ? (['move-leader'] as const) : [];
  if (isMember(process)) return ['kill', 'pause', 'partition', 'delay', ...moves, 'stop', 'restart', 'kill-leader'];
  const usual: readonly AnyBinding[] = [
    'restart',
    'stop',
    ...(addressesOf(process).length === 0 ? [] : (['open'] as const)),
    'kill',
    'pause',
  ];
  return process.tty ? ['type', ...usual] : [...usual, 'type'];
}

function isHealing(name: AnyBinding): boolean {
  return name === 'heal' || name === 'heal-all' || name === 'undo';
}

/** Whether a key needs to be named. Arrows and Escape do what people expect. */
function needsNaming(name: LogBinding): boolean {
  return !/^log-(?:up|down|left|right|page-up|page-down|one-back|back)$/.test(name);
}

/** Returns as many keys as there is room for, the most important first. */
export function keyBarView(focus: SectionName, situation: Situation, keymap: Keymap, width: number): KeyBarView {
  const right = (situation.isTyping ? [] : always(focus, situation))
    .map((binding) => keyCell(keymap, binding))
    .filter((cell) => cell !== null);
  const own = offered(focus, situation, keymap)
    .map((name) => keyCell(keymap, name, labelOf(name, situation)))
    .filter((cell) => cell !== null);
  // The palette has all commands for which the bar has no room.
  while (right.length > (width < nameWidthMin ? 2 : 3) && cellsWidth(right) > width / 3) right.shift();
  const rightWidth = cellsWidth(right);
  const left: KeyCell[] = [];
  for (const cell of own) {
    if (cellsWidth([...left, cell]) + rightWidth > width) break;
    left.push(cell);
  }
  const leftWidth = cellsWidth(left);
  const filler = span(' '.repeat(Math.max(0, width - leftWidth - rightWidth)), 'bar');
  const line = [...left.flatMap((cell) => cell.spans), filler, ...right.flatMap((cell) => cell.spans)];
  const hits: { from: number; to: number; key: string }[] = [];
  for (const [cells, start] of [
    [left, 0],
    [right, leftWidth + lineWidth([filler])],
  ] as const) {
    let at = start;
    for (const cell of cells) {
      const to = at + lineWidth(cell.spans);
      hits.push({ from: at, to, key: cell.key });
      at = to;
    }
  }
  return { line: clipLine(line, width), hits };
}

interface KeyCell {
  readonly spans: Line;
  readonly key: string;
}

function keyCell(keymap: Keymap, binding: AnyBinding, label = keymap.describe(binding).label): KeyCell | null {
  const [key] = keymap.keysOf(binding);
  return key === undefined ? null : { spans: cellSpans(keyText(key), label), key };
}

/** Returns a key and its label, as the key bar shows them. */
export function cellSpans(key: string, label: string): Line {
  return [span(` ${key}`, 'bar-key'), span(` ${label} `, 'bar')];
}

function cellsWidth(cells: readonly KeyCell[]): number {
  return cells.reduce((sum, cell) => sum + lineWidth(cell.spans), 0);
}
