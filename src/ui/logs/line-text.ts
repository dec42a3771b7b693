/**
 * Decides what a log line looks like. A JSON record is shortened to its message, fields and stack traces. Any other line stays as it is, except for what
 * could harm the screen. Pure.
 */

import { containedText } from '../../supervisor/output/line-format.ts';
import type { StyleName } from '../theme.ts';
import type { Span } from '../view-model/line.ts';
import { type JsonRecord, parseRecord } from './json-record.ts';
import { sourcePrefix } from './source-prefix.ts';

/** `sgr` holds the parameters of the process's own colours, which take precedence over the style. */
export interface LogSpan extends Span {
  readonly sgr: string;
  /** A line of a stack trace, which begins a row if there is room. Its first character is a space that is then left out. */
  readonly startsRow?: true;
}

/** Returns the spans of a line without its end. With `raw`, JSON records are shown as they were written. */
export function lineSpans(line: string, raw: boolean): readonly LogSpan[] {
  const prefix = sourcePrefix(line);
  const record = raw ? null : parseRecord(line.slice(prefix.length));
  if (record === null) return plainSpans(line);
  try {
    return prefix === '' ? recordSpans(record) : [...plainSpans(prefix), ...recordSpans(record)];
  } catch {
    return plainSpans(line); // a value is nested so deeply that it can be read but not written
  }
}

/** Returns the line as it was written, without escape sequences and other controls. A terminal might obey them when the text is pasted. */
export function writtenText(line: string): string {
  return lineSpans(line, true)
    .map(({ text }) => text)
    .join('');
}

/** Returns the text that is shown for a line, without styles. */
export function shownText(line: string): string {
  return lineSpans(line, false)
    .map(({ text }) => text)
    .join('');
}

function recordSpans({ message, fields, traces }: JsonRecord): readonly LogSpan[] {
  const spans: LogSpan[] = message === '' ? [] : [span('text', escaped(message))];
  for (const [key, value] of fields) {
    const name = `${spans.length === 0 ? '' : ' '}${escaped(key)}=`;
    spans.push(span('dim', name), span(key === 'error' || key === 'err' ? 'warn' : 'dim', valueText(value)));
  }
  for (const line of traces.flatMap((trace) => trace.trimEnd().split(/\r?\n/)))
    spans.push({ ...span('dim', ` ${escaped(line.replaceAll('\t', '  '))}`), startsRow: true });
  return spans;
}

const bare = /^[\w./:@%+,~#-]+$/;

function valueText(value: unknown): string {
  if (typeof value === 'string' && bare.test(value)) return value;
  return escaped(JSON.stringify(value));
}

// biome-ignore lint/suspicious/noControlCharactersInRegex: finding them is the point.
const style = /\x1b\[([\d;:]*)m/g;

/** Returns the spans of a line in its own colours. */
function plainSpans(line: string): readonly LogSpan[] {
  const text = containedText(line);
  if (!text.includes('\x1b')) return [span('text', harmless(text))];
  const spans: LogSpan[] = [];
  let sgr = '';
  let at = 0;
  for (const match of text.matchAll(style)) {
    if (match.index > at) spans.push({ text: harmless(text.slice(at, match.index)), style: 'text', sgr });
    sgr = after(sgr, match[1] ?? '');
    at = match.index + match[0].length;
  }
  if (at < text.length) spans.push({ text: harmless(text.slice(at)), style: 'text', sgr });
  return spans;
}

/** Returns the style that applies after one more sequence. */
function after(sgr: string, parameters: string): string {
  const isReset = parameters === '' || /^0*$/.test(parameters);
  if (isReset) return '';
  const both = /^0+;/.test(parameters) || sgr === '' ? parameters : `${sgr};${parameters}`;
  return both.length > sgrCharactersMax ? parameters.slice(0, sgrCharactersMax) : both;
}

/** The longest style that is kept. If a line changes its colours endlessly, older changes are forgotten. */
const sgrCharactersMax = 64;

function span(name: StyleName, text: string): LogSpan {
  return { text, style: name, sgr: '' };
}

/** C1 controls, which some terminals obey, and characters that turn or separate text, or are only a half. Tabs are kept. */
const harmful = /[\u0080-\u009f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069\ud800-\udfff]/gu;

function harmless(text: string): string {
  return text.replace(harmful, '\ufffd');
}

// biome-ignore lint/suspicious/noControlCharactersInRegex: finding them is the point.
const controls = /[\0-\x1f\x7f]/g;

/** Escapes text from within JSON. Controls in it can be anything, and no longer mean what they do in a stream. */
function escaped(text: string): string {
  return harmless(text).replace(controls, (control) => JSON.stringify(control).slice(1, -1).replace('\x7f', '\\u007f'));
}
