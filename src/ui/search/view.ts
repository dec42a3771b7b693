/** The screen of a search, as sections of lines that fill the terminal. Pure. */

import { displayWidth, fitting } from '../../base/text/display-width.ts';
import { counted } from '../../base/text/english.ts';
import { databaseCaption, databaseRows } from '../../chaos/search/database-table.ts';
import { type Item, itemsOf, itemsText, itemTitle } from '../../chaos/search/items.ts';
import { type SearchProgress, secondsText, timeLeftText } from '../../chaos/search/progress.ts';
import { itemDetails } from '../../chaos/search/report.ts';
import { extentText, trialMarks } from '../../chaos/search/result.ts';
import type { SectionProps } from '../components/section.tsx';
import type { StyleName } from '../theme.ts';
import { cellSpans, titleLine } from '../view-model/chrome.ts';
import { clip, type Line, lineWidth, padLine, printable, span, spread } from '../view-model/line.ts';
import { type SearchUiState, type Shown, selectedItem } from './state.ts';

export interface Message {
  readonly text: string;
  readonly isWarning: boolean;
}

export interface SearchScene {
  readonly title: string;
  /** What `chaos run` needs for a found scenario. */
  readonly flags: readonly string[];
  /** Null until the first run starts. */
  readonly progress: SearchProgress | null;
  readonly messages: readonly Message[];
  readonly state: SearchUiState;
  readonly width: number;
  readonly height: number;
}

export interface SearchView extends Shown {
  /** From the top. Their heights add up to that of the terminal. */
  readonly sections: readonly SectionProps[];
}

type Part = Pick<SectionProps, 'title' | 'lines'>;

const outcomeStyles = { passed: 'good', failed: 'bad', inconclusive: 'warn', 'not-tried': 'dim' } as const;
/** The header with the progress, and the key bar. */
const chromeRows = 4;
/** The section keeps at least these rows, so that the screen does not jump whenever a trial ends. */
const runningRowsMin = 3;
const itemIndent = 7;

export function searchView(scene: SearchScene): SearchView {
  const { progress, state, width, height } = scene;
  const items = itemsOf(progress?.findings ?? []);
  const rows = Math.max(0, height - chromeRows);
  const opened = state.view === 'evidence' ? items.find(({ id }) => id === state.selected) : undefined;
  const page = opened ? evidencePage(opened, scene) : state.view === 'messages' ? messagesPage(scene) : null;
  const pageRows = Math.max(1, rows - 1);
  const topMax = Math.max(0, (page?.lines.length ?? 0) - pageRows);
  const body =
    page === null ? overview(items, scene, rows) : [scrolled(page, Math.min(state.top, topMax), pageRows, width)];

  const sections: SectionProps[] = [];
  let free = height - 1;
  for (const [at, part] of [header(scene), ...body].entries()) {
    const own = at === body.length ? free : Math.min(free, 1 + part.lines.length);
    if (own > 0) sections.push({ ...part, lines: part.lines.slice(0, own - 1), width, height: own });
    free -= own;
  }
  sections.push({ title: keyBar(scene, page !== null, items.length > 0), lines: [], width, height: 1 });
  return { sections, items, topMax, pageRows };
}

function header({ title, progress, state, width }: SearchScene): Part {
  const isEnding = state.isStopping || progress?.leftMs === 0;
  const phase = state.isStopping ? span('stopping ', 'warn') : span(isEnding ? 'finishing ' : 'searching ', 'accent');
  const heading = spread([span(` ${printable(title)}`, 'title')], [phase], width);
  if (progress === null) return { title: heading, lines: [[span(' preparing the first run')], []] };

  const { elapsedMs, leftMs, extent } = progress;
  const times = ` ${secondsText(elapsedMs)} elapsed${isEnding ? '' : `, ${timeLeftText(leftMs)}`} `;
  // The bar keeps its width while the times change theirs.
  const barWidth = Math.max(
    0,
    width - 2 - Math.max(displayWidth(times), ' 10m10s elapsed, at most 9m59s left '.length),
  );
  const done = Math.round((barWidth * elapsedMs) / Math.max(1, elapsedMs + leftMs));
  const bar = [span(' '), span('█'.repeat(done), 'accent'), span('░'.repeat(barWidth - done), 'border'), span(times)];
  const trials = extent.planned === 0 ? 'no trial is planned yet' : extentText(extent);
  return { title: heading, lines: [bar, [span(` ${trials}`)]] };
}

/** The things to fix get their rows first. The running trials, and then the messages, get what is left. */
function overview(items: readonly Item[], scene: SearchScene, rows: number): readonly Part[] {
  const { progress, messages, width } = scene;
  const table = tableLines(progress);
  const running = (progress?.running ?? []).map((text) => [span(` ▸ ${printable(text)}`)]);
  const runningRows = Math.max(runningRowsMin, Math.min(running.length, Math.floor(rows / 5)));
  const tableRows = Math.min(table.length, Math.floor(rows / 3));
  const itemRows = Math.max(1, rows - 1 - (1 + runningRows) - (table.length === 0 ? 0 : 1 + tableRows));
  const listed = itemLines(items, scene, itemRows);
  const spareRows = itemRows - listed.length;
  const moreRunning = Math.max(0, Math.min(spareRows, running.length - runningRows));
  const messageRows = spareRows - moreRunning - 1;
  const said = lastMessages(messages, width, messageRows);
  const part = (title: string, right: string, lines: readonly Line[], isFocused = false): Part => ({
    title: titleLine(title, right === '' ? [] : [span(right, 'dim')], width, isFocused),
    lines,
  });
  const heading = items.length === 0 ? 'Things to fix' : `${itemsText(items)} so far`;
  return [
    part(heading, items.length > 1 ? 'the worst first' : '', listed, true),
    ...(table.length === 0 ? [] : [part('Databases', databaseCaption, inRows(table, tableRows))]),
    part('Running now', '', inRows(running, runningRows + moreRunning)),
    ...(messageRows < 2 || said.length === 0 ? [] : [part('Messages', '', said)]),
  ];
}

/** Returns exactly `rows` lines. The last one counts those that do not fit. */
function inRows(lines: readonly Line[], rows: number): readonly Line[] {
  if (lines.length <= rows) return Array.from({ length: rows }, (_, at) => lines[at] ?? []);
  return [...lines.slice(0, rows - 1), [span(`   and ${lines.length - rows + 1} more`, 'dim')]].slice(0, rows);
}

/** Each item has as much as all items have room for: its remedy, its harm, its whole title, or one row. */
function itemLines(items: readonly Item[], { state, width }: SearchScene, rows: number): readonly Line[] {
  const selected = selectedItem(state, items);
  if (selected === undefined) return [[span(' Nothing has failed so far.', 'dim')]];
  const textWidth = width - itemIndent;
  const indent = span(' '.repeat(itemIndent));
  const linesOf = (item: Item, explanations: number, wraps: boolean): readonly Line[] => {
    const [{ outcome, fix, detail }] = item.findings;
    const title = printable(itemTitle(item));
    const [first = '', ...rest] = wraps ? wrapped(title, textWidth) : [clip(title, textWidth)];
    const style: StyleName = item === selected ? 'selected' : 'title';
    const mark = span(trialMarks[outcome], outcomeStyles[outcome]);
    const below = (fix === undefined ? [detail] : [fix.harm, `fix: ${fix.remedy}`]).slice(0, explanations);
    return [
      [
        span(item === selected ? '›' : ' ', 'accent'),
        span(`${String(item.number).padStart(2)}. `),
        mark,
        span(' '),
        span(first, style),
      ],
      ...rest.map((text) => [indent, span(text, style)]),
      ...below.flatMap((text) => wrapped(printable(text), textWidth)).map((text) => [indent, span(text)]),
    ];
  };
  const fitted = [2, 1, 0]
    .map((explanations) => items.flatMap((item) => linesOf(item, explanations, true)))
    .find(({ length }) => length <= rows);
  const top = Math.max(0, items.indexOf(selected) - rows + 1);
  return fitted ?? items.slice(top, top + rows).flatMap((item) => linesOf(item, 0, false));
}

function tableLines(progress: SearchProgress | null): readonly Line[] {
  return databaseRows(progress ?? {}).map((row) => [
    span(' '),
    ...row.map(({ text, outcome }) => span(printable(text), outcome && outcomeStyles[outcome])),
  ]);
}

interface Page {
  readonly name: string;
  readonly lines: readonly Line[];
}

function evidencePage(item: Item, { flags, width }: SearchScene): Page {
  const linesOf = (text: string, style?: StyleName) => rowsOf(text, width).map((row) => [span(row, style)]);
  const details = itemDetails(item, { flags }).flatMap((text) => linesOf(text));
  return { name: `Evidence of item ${item.number}`, lines: [...linesOf(itemTitle(item), 'title'), ...details] };
}

function messagesPage({ messages, width }: SearchScene): Page {
  return { name: 'Messages', lines: messages.flatMap((message) => messageLines(message, width)) };
}

/** Returns the latest messages that fit whole, or else the beginning of the last. */
function lastMessages(messages: readonly Message[], width: number, rows: number): readonly Line[] {
  const lines: Line[] = [];
  for (const message of messages.toReversed()) {
    const own = messageLines(message, width);
    if (lines.length > 0 && lines.length + own.length > rows) break;
    lines.unshift(...own);
  }
  return lines.slice(0, Math.max(0, rows));
}

function messageLines({ text, isWarning }: Message, width: number): readonly Line[] {
  return rowsOf(text, width).map((row) => [span(row, isWarning ? 'warn' : 'dim')]);
}

function scrolled({ name, lines }: Page, top: number, rows: number, width: number): Part {
  const place = lines.length <= rows ? [] : [span(`lines ${top + 1}–${top + rows} of ${lines.length}`, 'dim')];
  return { title: titleLine(name, place, width, true), lines: lines.slice(top, top + rows) };
}

function keyBar({ state, messages, width }: SearchScene, isPage: boolean, hasItems: boolean): Line {
  const warnings = messages.filter(({ isWarning }) => isWarning).length;
  const left = isPage
    ? [...cellSpans('↑↓', 'scroll'), ...cellSpans('Esc', 'back')]
    : [
        ...(hasItems ? [...cellSpans('↑↓', 'select'), ...cellSpans('Enter', 'evidence')] : []),
        ...cellSpans('m', warnings === 0 ? 'messages' : counted(warnings, 'warning')),
      ];
  const right = state.isStopping ? cellSpans('Ctrl-C', 'exit without a report') : cellSpans('q', 'end and report');
  return lineWidth(right) >= width ? padLine(right, width, 'bar') : spread(left, right, width, 'bar');
}

/** Returns the rows of a text that may have several lines. A line that wraps goes on below its own indentation. */
function rowsOf(text: string, width: number): readonly string[] {
  return text.split('\n').flatMap((line) => {
    const content = printable(line.trimStart());
    const indent = ' '.repeat(1 + Math.min(line.length - line.trimStart().length, Math.floor(width / 2)));
    return wrapped(content, width - indent.length - 2).map((row, at) => indent + (at === 0 ? '' : '  ') + row);
  });
}

/** Breaks at spaces where it can. Unlike `wrapWords`, it loses nothing of a long path. */
function wrapped(text: string, width: number): readonly string[] {
  const rows: string[] = [];
  let rest = text;
  while (displayWidth(rest) > width && width > 1) {
    const end = Math.max(1, fitting(rest, 0, width).to);
    const space = rest.lastIndexOf(' ', end);
    rows.push(rest.slice(0, space > 0 ? space : end));
    rest = rest.slice(space > 0 ? space + 1 : end);
  }
  return [...rows, rest];
}
