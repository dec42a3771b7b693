/** Text as the view models produce it: pieces with the name of a style, in lines of known width. Pure. */
import { displayWidth, fitting } from '../../base/text/display-width.ts';
import type { StyleName, Theme } from '../theme.ts';

export interface Span {
  readonly text: string;
  readonly style: StyleName;
}

export type Line = readonly Span[];

export function span(text: string, style: StyleName = 'text'): Span {
  return { text, style };
}

/** Replaces the control characters of a name or a message, which must not reach the terminal. */
export function printable(text: string): string {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: finding them is the point.
  return text.replace(/[\0-\x1f\x7f-\x9f]/g, '·');
}

export function lineWidth(line: Line): number {
  return line.reduce((sum, one) => sum + displayWidth(one.text), 0);
}

/** Returns the beginning of `text` in at most `width` columns. If something is left out, the last column is `…`. */
export function clip(text: string, width: number): string {
  if (displayWidth(text) <= width) return text;
  return width <= 0 ? '' : `${text.slice(0, fitting(text, 0, width - 1).to)}…`;
}

/** Returns the end of `text` in at most `width` columns, which must be at least 1. If something is left out, the first column is `…`. */
export function clipStart(text: string, width: number): string {
  if (displayWidth(text) <= width) return text;
  let end = [...text].slice(-width);
  while (displayWidth(end.join('')) >= width) end = end.slice(1);
  return `…${end.join('')}`;
}

/**
 * Returns a name in at most `width` columns. Of a longer one, `…` stands for the middle, because the ends tell apart processes such as
 * `payments-worker-1` and `payments-worker-2`.
 */
export function shortName(name: string, width: number): string {
  if (displayWidth(name) <= width) return name;
  const end = clipStart(name, Math.floor(width / 2) + 1);
  return `${name.slice(0, fitting(name, 0, width - displayWidth(end)).to)}${end}`;
}

/** Returns the text in exactly `width` columns. */
export function padTo(text: string, width: number, align: 'left' | 'right' = 'left'): string {
  const clipped = clip(text, width);
  const padding = ' '.repeat(Math.max(0, width - displayWidth(clipped)));
  return align === 'left' ? clipped + padding : padding + clipped;
}

/** Returns the beginning of the line in at most `width` columns. */
export function clipLine(line: Line, width: number): Line {
  if (lineWidth(line) <= width) return line;
  const clipped: Span[] = [];
  let left = width;
  for (const one of line) {
    const columns = displayWidth(one.text);
    if (columns > left || (columns === left && one !== line.at(-1))) {
      clipped.push({ ...one, text: clip(`${one.text}…`, left) });
      break;
    }
    clipped.push(one);
    left -= columns;
  }
  return clipped;
}

/** Returns the line in exactly `width` columns. The padding has the style `fill`. */
export function padLine(line: Line, width: number, fill: StyleName = 'text'): Line {
  const clipped = clipLine(line, width);
  const missing = width - lineWidth(clipped);
  return missing > 0 ? [...clipped, span(' '.repeat(missing), fill)] : clipped;
}

/** Puts `left` and `right` at the two ends of `width` columns. If there is too little room, `left` is cut. */
export function spread(left: Line, right: Line, width: number, fill: StyleName = 'text'): Line {
  const rightWidth = lineWidth(right);
  if (rightWidth >= width) return padLine(right, width, fill);
  return [...padLine(left, width - rightWidth, fill), ...right];
}

export function paintLine(line: Line, theme: Theme): string {
  return line.map((one) => theme.paint(one.style, one.text)).join('');
}

/** Splits a text into lines of at most `width` columns. A longer word is clipped. */
export function wrapWords(text: string, width: number): string[] {
  const lines: string[] = [];
  let line = '';
  for (const word of text.split(' ')) {
    const longer = line === '' ? word : `${line} ${word}`;
    if (displayWidth(longer) <= width) line = longer;
    else {
      if (line !== '') lines.push(line);
      line = clip(word, width);
    }
  }
  lines.push(line);
  return lines;
}
