/**
 * Turns what a terminal sends into events: keys as xterm and similar terminals encode them, mouse reports, and bracketed paste (mode 2004).
 * Nothing is lost between chunks. Pure.
 */
import type { BackgroundReport, InputEvent, KeyEvent, MouseEvent } from './event.ts';

const pasteStart = '\x1b[200~';
const pasteEnd = '\x1b[201~';
/** A longer paste is cut off, because no text field takes that much. Processes do, and get it in pieces. */
const pasteMax = 64 * 1024;
/** If the text is longer than this and still not a whole sequence, it is not one. */
const sequenceMax = 64;
/** Terminals without SGR mouse reports (mode 1006) send this and three characters: 32 plus the button, the column and the row. */
const oldMouseStart = '\x1b[M';
const oldMouseLength = 6;
/** The last column and row that such a report gives as plain text. */
const oldMouseMax = 95;

/** How long to wait after an escape character. If nothing follows, it was the Escape key and not a sequence. */
export const escapeMs = 40;

export type ParsedEvent = InputEvent | BackgroundReport;

export class InputParser {
  #pending = '';
  /** The text of the current paste, or null if there is none. */
  #paste: string | null = null;
  /** Whether a paste becomes an event for each piece that arrives, and an unknown key an event too. Set this while somebody types into a process. */
  passesPieces = false;

  /** True if the last input may be the beginning of something. The Escape key alone looks like that too. */
  get undecided(): boolean {
    return this.#pending !== '';
  }

  feed(text: string): ParsedEvent[] {
    const events: ParsedEvent[] = [];
    let rest = this.#pending + text;
    this.#pending = '';
    while (rest !== '') {
      if (this.#paste !== null) {
        rest = this.#pasted(rest, events);
        continue;
      }
      const sequence = sequenceAt(rest);
      if (sequence === null) {
        this.#pending = rest;
        break;
      }
      rest = rest.slice(sequence.length);
      if (sequence === pasteStart) this.#paste = '';
      else {
        // A process may know a key that has no name here.
        const event = eventOf(sequence) ?? (this.passesPieces && !isReport(sequence) ? key('unknown') : null);
        if (event !== null) events.push(event.type === 'key' ? { ...event, sequence } : event);
      }
    }
    return events;
  }

  /** Call this when nothing more has come for a while. The undecided input was then the Escape key and plain keys. */
  flush(): ParsedEvent[] {
    const pending = this.#pending;
    this.#pending = '';
    if (pending === '' || this.#paste !== null) {
      this.#pending = pending;
      return [];
    }
    if (pending === '\x1b]') return [{ ...key('alt-]'), sequence: pending }];
    if (pending.startsWith(oldMouseStart)) return [];
    return [{ ...key('escape'), sequence: '\x1b' }, ...(pending.length > 1 ? this.feed(pending.slice(1)) : [])];
  }

  /** Takes pasted text up to its end, and returns what is left after it. */
  #pasted(text: string, events: ParsedEvent[]): string {
    const end = text.indexOf(pasteEnd);
    if (end >= 0) {
      const pasted = (this.#paste ?? '') + text.slice(0, end);
      events.push({ type: 'paste', text: this.passesPieces ? pasted : pasted.slice(0, pasteMax) });
      this.#paste = null;
      return text.slice(end + pasteEnd.length);
    }
    // Part of the end marker may have arrived already, or half of a line end.
    const kept = Math.min(text.length, pasteEnd.length - 1);
    const marker = text.lastIndexOf('\x1b') >= text.length - kept ? text.length - text.lastIndexOf('\x1b') : 0;
    const tail = text.endsWith('\r') ? 1 : marker;
    const pasted = (this.#paste ?? '') + text.slice(0, text.length - tail);
    this.#paste = this.passesPieces ? '' : pasted.slice(0, pasteMax);
    if (this.passesPieces && pasted !== '') events.push({ type: 'paste', text: pasted });
    this.#pending = text.slice(text.length - tail);
    return '';
  }
}

/** Returns the first whole sequence of `text`, or null if it is not whole yet. `text` must not be empty. */
function sequenceAt(text: string): string | null {
  if (!text.startsWith('\x1b')) return String.fromCodePoint(text.codePointAt(0) ?? 0);
  if (text.length === 1) return null;
  // The Linux console sends `\x1b[[A` for F1.
  if (text.startsWith('\x1b[[')) return text.length > 3 ? text.slice(0, 4) : null;
  if (text.startsWith(oldMouseStart)) return text.length < oldMouseLength ? null : text.slice(0, oldMouseLength);
  // biome-ignore lint/suspicious/noControlCharactersInRegex: sequences begin with one.
  const [csi] = /^\x1b\[[0-?]*[ -/]*[@-~]/.exec(text) ?? [];
  if (csi !== undefined) return csi;
  if (text.startsWith('\x1b[')) return text.length > sequenceMax ? '\x1b[' : null;
  // biome-ignore lint/suspicious/noControlCharactersInRegex: reports end with one.
  const [osc] = /^\x1b\][^\x07\x1b]*(?:\x07|\x1b\\)/.exec(text) ?? [];
  if (osc !== undefined) return osc;
  if (text.startsWith('\x1b]')) return text.length > sequenceMax ? '\x1b]' : null;
  if (text.startsWith('\x1bO')) return text.length > 2 ? text.slice(0, 3) : null;
  if (text.startsWith('\x1b\x1b')) return '\x1b';
  return `\x1b${String.fromCodePoint(text.codePointAt(1) ?? 0)}`;
}

/** Whether the sequence responds to a mode or a request of the dashboard. */
function isReport(sequence: string): boolean {
  return [oldMouseStart, '\x1b[<', '\x1b[?', '\x1b]'].some((start) => sequence.startsWith(start));
}

function eventOf(sequence: string): ParsedEvent | null {
  if (sequence.startsWith(oldMouseStart)) return oldMouseEvent(sequence.slice(oldMouseStart.length));
  // biome-ignore lint/suspicious/noControlCharactersInRegex: sequences begin with one.
  const mouse = /^\x1b\[<(\d+);(\d+);(\d+)([Mm])$/.exec(sequence);
  if (mouse !== null) return mouseEvent(Number(mouse[1]), Number(mouse[2]), Number(mouse[3]), mouse[4] === 'm');
  // biome-ignore lint/suspicious/noControlCharactersInRegex: sequences begin with one.
  const special = /^\x1b(?:\[|O)(\d*)(?:;(\d+))?([A-Za-z~])$/.exec(sequence);
  if (special !== null) return specialKey(special[1] ?? '', special[2] ?? '', special[3] ?? '');
  if (sequence.startsWith('\x1b[[')) return consoleKey(sequence.slice(3));
  if (sequence.startsWith('\x1b]')) return backgroundReport(sequence);
  if (sequence.startsWith('\x1b[')) return null; // reports that nobody asked for
  if (sequence.length > 1 && sequence.startsWith('\x1b')) {
    const plain = plainKey(sequence.slice(1));
    return plain === null ? null : key(`alt-${plain.key}`);
  }
  return plainKey(sequence);
}

/** The answer has the parts of a colour with one to four hex digits each. */
function backgroundReport(sequence: string): BackgroundReport | null {
  const [, ...parts] = /\]11;rgba?:([\da-f]+)\/([\da-f]+)\/([\da-f]+)/i.exec(sequence) ?? [];
  if (parts.length === 0) return null;
  const [red = 0, green = 0, blue = 0] = parts.map((part) => Number.parseInt(part, 16) / (16 ** part.length - 1));
  return { type: 'background', isLight: 0.299 * red + 0.587 * green + 0.114 * blue > 0.5 };
}

const finals: Readonly<Record<string, string>> = {
  A: 'up',
  B: 'down',
  C: 'right',
  D: 'left',
  F: 'end',
  H: 'home',
  P: 'f1',
  Q: 'f2',
  R: 'f3',
  S: 'f4',
};

const numbered: Readonly<Record<string, string>> = {
  1: 'home',
  2: 'insert',
  3: 'delete',
  4: 'end',
  5: 'page-up',
  6: 'page-down',
  7: 'home',
  8: 'end',
  11: 'f1',
  12: 'f2',
  13: 'f3',
  14: 'f4',
  15: 'f5',
  17: 'f6',
  18: 'f7',
  19: 'f8',
  20: 'f9',
  21: 'f10',
  23: 'f11',
  24: 'f12',
};

function specialKey(first: string, modifier: string, final: string): KeyEvent | null {
  if (final === 'Z') return key('shift-tab');
  // Other numbers before a letter belong to reports, such as that of the cursor.
  const name = final === '~' ? numbered[first] : first === '' || first === '1' ? finals[final] : undefined;
  // The modifier minus one is a set of bits: 1 for shift, 2 for alt, 4 for ctrl.
  const bits = Math.max(0, Number(modifier) - 1);
  const prefix = `${bits & 4 ? 'ctrl-' : ''}${bits & 2 ? 'alt-' : ''}${bits & 1 ? 'shift-' : ''}`;
  return name === undefined ? null : key(prefix + name);
}

/** Returns one of F1 to F5, which are the letters A to E. */
function consoleKey(letter: string): KeyEvent | null {
  const number = 'ABCDE'.indexOf(letter) + 1;
  return number === 0 ? null : key(`f${number}`);
}

function plainKey(character: string): KeyEvent | null {
  switch (character) {
    case '\r':
    case '\n':
      return key('enter');
    case '\t':
      return key('tab');
    case '\x7f':
    case '\b':
      return key('backspace');
    case '\x1b':
      return key('escape');
    case ' ':
      return { type: 'key', key: 'space', text: ' ' };
    default: {
      const code = character.codePointAt(0) ?? 0;
      if (code === 0) return key('ctrl-space');
      if (code <= 26) return key(`ctrl-${String.fromCharCode(code + 96)}`);
      if (code < 32) return key(`ctrl-${String.fromCharCode(code + 64)}`);
      return { type: 'key', key: character, text: character };
    }
  }
}

function key(name: string): KeyEvent {
  return { type: 'key', key: name, text: '' };
}

function oldMouseEvent(report: string): MouseEvent | null {
  const [code = 0, column = 0, row = 0] = [...report].map((character) => character.charCodeAt(0) - 32);
  if (column > oldMouseMax || row > oldMouseMax) return null;
  // Button 3 without motion (32) says that one was released, but not which.
  return mouseEvent(code, column, row, (code & 35) === 3);
}

const buttons = ['left', 'middle', 'right', 'none'] as const;

function mouseEvent(code: number, column: number, row: number, isRelease: boolean): MouseEvent | null {
  const at = { type: 'mouse', row: row - 1, column: column - 1 } as const;
  const button = buttons[code & 3] ?? 'none';
  if (code & 64) {
    if (button !== 'left' && button !== 'middle') return null; // the wheel turns sideways
    return { ...at, button: 'none', action: button === 'left' ? 'wheel-up' : 'wheel-down' };
  }
  if (isRelease) return { ...at, button, action: 'release' };
  if (code & 32) return button === 'none' ? null : { ...at, button, action: 'drag' };
  return { ...at, button, action: 'press' };
}
