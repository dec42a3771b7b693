/** What a terminal sends to a program for the keys of a user, who types into it through the dashboard. Pure. */
import type { InputModes } from '../../supervisor/process/leader.ts';
import type { KeyEvent, PasteEvent } from './event.ts';

/** The keys that send something else than `sequence` returns. */
const characters: Readonly<Record<string, string>> = {
  enter: '\r',
  tab: '\t',
  'shift-tab': '\x1b[Z',
  backspace: '\x7f',
  escape: '\x1b',
  space: ' ',
  'ctrl-space': '\0',
  f1: '\x1bOP',
  f2: '\x1bOQ',
  f3: '\x1bOR',
  f4: '\x1bOS',
};

/** The ends of the sequences that xterm sends for other keys: a letter, or a number before `~`. */
const ends: Readonly<Record<string, string | number>> = {
  up: 'A',
  down: 'B',
  right: 'C',
  left: 'D',
  end: 'F',
  home: 'H',
  f1: 'P',
  f2: 'Q',
  f3: 'R',
  f4: 'S',
  insert: 2,
  delete: 3,
  'page-up': 5,
  'page-down': 6,
  f5: 15,
  f6: 17,
  f7: 18,
  f8: 19,
  f9: 20,
  f10: 21,
  f11: 23,
  f12: 24,
};

const cursorKeys = ['up', 'down', 'right', 'left', 'home', 'end'];

/** Returns the text for a program on a terminal. Empty for keys that no terminal sends. */
export function typedText(event: KeyEvent | PasteEvent, modes?: InputModes): string {
  if (event.type === 'paste') {
    const text = event.text.replace(/\r?\n/g, '\r');
    return modes?.bracketedPaste ? `\x1b[200~${text}\x1b[201~` : text;
  }
  if (modes?.applicationCursorKeys && cursorKeys.includes(event.key)) return `\x1bO${ends[event.key]}`;
  return event.text === '' ? sentFor(event.key) : event.text;
}

function sentFor(key: string): string {
  const plain = characters[key];
  if (plain !== undefined) return plain;
  const [, modifiers = '', name = ''] = /^((?:ctrl-|alt-|shift-)*)(.+)$/s.exec(key) ?? [];
  const end = ends[name];
  if (end !== undefined) return sequence(end, modifiers);
  // With Alt, terminals send Escape before whatever the key sends without it.
  if (modifiers.includes('alt-')) return `\x1b${sentFor(key.replace('alt-', ''))}`;
  if (modifiers === 'ctrl-' && name.length === 1) return String.fromCharCode(name.toUpperCase().charCodeAt(0) & 0x1f);
  return modifiers === '' ? name : '';
}

function sequence(end: string | number, modifiers: string): string {
  const bits = (['shift-', 'alt-', 'ctrl-'] as const).map((prefix, at) => (modifiers.includes(prefix) ? 1 << at : 0));
  const code = 1 + bits.reduce((sum, bit) => sum + bit, 0);
  if (typeof end === 'number') return code === 1 ? `\x1b[${end}~` : `\x1b[${end};${code}~`;
  return code === 1 ? `\x1b[${end}` : `\x1b[1;${code}${end}`;
}
