/**
 * Prefixes every line of a block. Text is `latin1` here, which maps bytes to characters one to one, so that invalid
 * UTF-8 passes unchanged. Pure except for Buffer.
 */
import { displayWidth } from '../../base/text/display-width.ts';

/** The colours in goreman's order, by the position in the Procfile: green, cyan, magenta, yellow, blue, red. */
const palette = [32, 36, 35, 33, 34, 31];

export interface LineStyle {
  /** Whether the prefix is coloured. */
  readonly colour: boolean;
  /** Whether `HH:MM:SS ` precedes the name. */
  readonly timestamps: boolean;
  /** The columns of the widest name. Shorter ones are aligned right. */
  readonly nameWidth: number;
  /** Lines have no prefix at all. What the supervisor says about a process then goes to standard error. */
  readonly isBare?: boolean;
}

export interface OutputStyle extends LineStyle {
  /** Whether the child's escape sequences are sanitized: on a terminal, or if colours are forced. */
  readonly contained: boolean;
}

/** Returns goreman's line prefix, `15:04:05 name | `, as a byte string. `time` is already formatted. */
export function linePrefix(name: string, colourIndex: number, time: string, style: LineStyle): string {
  if (style.isBare === true) return '';
  const padding = ' '.repeat(Math.max(0, style.nameWidth - displayWidth(name)));
  const text = `${style.timestamps ? `${time} ` : ''}${padding}${name} | `;
  return asLatin1(style.colour ? `\x1b[${palette[colourIndex % palette.length] ?? palette[0]}m${text}\x1b[m` : text);
}

/** Prefixes every line of `block`, a byte string that ends with a newline. The lines are unchanged. */
export function prefixLines(block: Buffer, prefix: string): string {
  return prefixed(block.toString('latin1', 0, block.length - 1), prefix);
}

/** Prefixes lines for a terminal. A line cannot move the cursor, clear the screen, ring, or leak its colour. */
export function prefixLinesForTerminal(block: Buffer, prefix: string): string {
  const text = block.toString('latin1', 0, block.length - 1);
  if (text.search(inBytes.control) < 0) return prefixed(text, prefix);
  const lines = text.split('\n');
  return lines.map((line) => `${prefix}${contained(line, prefix, inBytes)}\n`).join('');
}

/** Formats the continuation of a line on a terminal. A bare carriage return repeats `prefix`. */
export function partForTerminal(part: Buffer, prefix: string): string {
  return contained(part.toString('latin1'), prefix, inBytes);
}

/** The result stays in pieces, which are joined when it is copied into a buffer. */
function prefixed(text: string, prefix: string): string {
  const replacement = prefix.replaceAll('$', '$$$$'); // `$&` and the like are no more than text in a name
  return `${prefix}${text.replaceAll('\n', `\n${replacement}`)}\n`;
}

function asLatin1(text: string): string {
  return Buffer.from(text, 'utf8').toString('latin1');
}

/** How the lines are represented: as text, or with each byte of their UTF-8 as a character. */
interface Notation {
  /** Matches the next control character except newline and tab. C1 controls stand for two-character sequences. */
  readonly control: RegExp;
  /** Matches the end of a string such as OSC. A return ends it too, or a window title would swallow what follows it. */
  readonly terminator: RegExp;
}

function notation(c1: (range: string) => string): Notation {
  return {
    control: new RegExp(String.raw`[\0-\x08\x0b-\x1f\x7f]|${c1(String.raw`\x80-\x9f`)}`, 'g'),
    terminator: new RegExp(String.raw`[\x07\r]|\x1b\\|${c1(String.raw`\x9c`)}`, 'g'),
  };
}

const inBytes = notation((range) => String.raw`\xc2[${range}]`);
const inText = notation((range) => `[${range}]`);

const csi = 0x9b;
/** The starts of DCS, SOS, OSC, PM and APC. Each is followed by a string of any length. */
const stringStarts: readonly number[] = [0x90, 0x98, 0x9d, 0x9e, 0x9f];
/** These match what follows the start of a sequence (ECMA-48). */
const csiRest = /[0-?]*[ -/]*[@-~]?/y;
const escapeRest = /[ -/]*[0-~]?/y;
const styling = /^[\d;:]*m$/;
/** Line editors and spinners use this sequence in place of a return, when they erase or overwrite the line. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: escape sequences begin with a control character.
const toFirstColumn = /\x1b\[2K\x1b\[[01]?G|\x1b\[[01]?G(?=\x1b\[[02]?[JK]|(?:\x1b\[[\d;]*m){0,8}[^\0-\x1f])/g;

/**
 * Sanitizes a line, without its newline, for a screen that positions text itself. Keeps style sequences and tabs, drops
 * other escape sequences, and shows other control characters as ^X. Only the text after the last carriage return
 * remains. A backspace erases the preceding character.
 */
export function containedText(line: string): string {
  if (line.search(inText.control) < 0) return line;
  const whole = withoutReturns(line.replace(toFirstColumn, '\r'));
  return contained(withoutErased(whole.slice(whole.lastIndexOf('\r') + 1)), '', inText);
}

/** Returns the text that a line with escape sequences shows, without styles. Other lines are returned unchanged. */
export function visibleText(line: string): string {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: escape sequences begin with a control character.
  return line.includes('\x1b') ? containedText(line).replace(/\x1b\[[\d;:]*m/g, '') : line;
}

// biome-ignore lint/suspicious/noControlCharactersInRegex: sequences begin with one.
const characters = /\x1b\[[0-?]*[ -/]*[@-~]|./gsu;

function withoutErased(line: string): string {
  if (!line.includes('\b')) return line;
  const kept: string[] = [];
  /** What a backspace can take back, by its position among those that are kept. */
  const visible: number[] = [];
  for (const [character] of line.matchAll(characters)) {
    if (character === '\b') kept[visible.pop() ?? kept.length] = '';
    else {
      if (character.length <= 2) visible.push(kept.length);
      kept.push(character);
    }
  }
  return kept.join('');
}

/**
 * Keeps colours, drops sequences that move the cursor or erase, and shows other control characters as ^X. A bare
 * carriage return restarts the line. Runs in linear time on any input.
 */
function contained(line: string, prefix: string, { control, terminator }: Notation): string {
  const whole = withoutReturns(line);
  let styled = false;
  let text = '';
  let at = 0;
  for (let next = find(control, whole, at); next !== null; next = find(control, whole, at)) {
    text += whole.slice(at, next.start);
    at = next.end;
    const code = whole.charCodeAt(at - 1);
    const start = code === 0x1b ? whole.charCodeAt(at) + 0x40 : code;
    if (start === csi) {
      const from = code === 0x1b ? at + 1 : at;
      at = endOf(csiRest, whole, from);
      if (code !== 0x1b || !styling.test(whole.slice(from, at))) continue;
      styled = true;
      text += `\x1b[${whole.slice(from, at)}`;
    } else if (stringStarts.includes(start)) {
      const end = find(terminator, whole, at);
      at = end === null ? whole.length : end.end;
      if (end !== null && whole[end.start] === '\r') at = end.start;
    } else if (code === 0x1b) at = endOf(escapeRest, whole, at);
    else if (code === 0x0d) {
      while (whole[at] === '\r') at++;
      text += `\x1b[m\r\x1b[K${prefix}`;
    } else if (code < 0x80) text += `^${String.fromCharCode(code ^ 0x40)}`;
  }
  text += whole.slice(at);
  return styled ? `${text}\x1b[m` : text;
}

function find(pattern: RegExp, text: string, from: number): { readonly start: number; readonly end: number } | null {
  pattern.lastIndex = from;
  const found = pattern.exec(text);
  return found === null ? null : { start: found.index, end: pattern.lastIndex };
}

/** Returns where the match of a sticky pattern ends. The pattern must always match. */
function endOf(pattern: RegExp, text: string, from: number): number {
  pattern.lastIndex = from;
  pattern.test(text);
  return pattern.lastIndex;
}

/** Removes trailing carriage returns, which belong to Windows line endings. */
function withoutReturns(line: string): string {
  let end = line.length;
  while (line[end - 1] === '\r') end--;
  return line.slice(0, end);
}
