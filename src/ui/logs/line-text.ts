/**
 * Decides what a log line looks like. A zap line is shortened to its message and fields. Any other line stays as it is, except for what
 * could harm the screen. Pure.
 */

import { parseZapLine, type ZapLine } from '../../supervisor/observe/zap.ts';
import { containedText } from '../../supervisor/output/line-format.ts';
import type { StyleName } from '../theme.ts';
import type { Span } from '../view-model/line.ts';

/** `sgr` holds the parameters of the process's own colours, which take precedence over the style. */
export interface LogSpan extends Span {
  readonly sgr: string;
}

/** Returns the spans of a line without its end. With `raw`, zap lines are shown as they were written. */
export function lineSpans(line: string, raw: boolean): readonly LogSpan[] {
  const zap = raw ? null : parseZapLine(line);
  if (zap === null) return plainSpans(line);
  try {
    return zapSpans(zap);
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

function zapSpans({ msg, fields }: ZapLine): readonly LogSpan[] {
  const spans: LogSpan[] = [span('text', escaped(msg))];
  for (const [key, value] of Object.entries(fields)) {
    if (key === 'logger') continue; // it is raft on each of its lines, and the message says so anyway
    spans.push(span('dim', ` ${escaped(key)}=`), span(key === 'error' ? 'warn' : 'dim', valueText(value)));
  }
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
