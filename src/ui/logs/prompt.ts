/** A line of text that the user types at the bottom of the pane. Pure. */
import { unreachable } from '../../base/assert.ts';
import { displayWidth } from '../../base/text/display-width.ts';
import type { KeyEvent } from '../input/event.ts';
import { type Keymap, keyText } from '../input/keymap.ts';
import { withoutLastWord } from '../input/last-word.ts';
import type { Theme } from '../theme.ts';
import { clip, printable } from '../view-model/line.ts';
import { parseQuery } from './query.ts';
import { parseTime, timeHint } from './time-text.ts';

/** What is typed: a text to search for, a filter, or a time. */
export type PromptKind = 'search' | 'filter' | 'time';

const labels: Readonly<Record<PromptKind, string>> = { search: '/', filter: '&', time: 'time ' };

/** How many entered texts are kept and offered again, the latest first. */
const rememberedMax = 50;

export class Prompt {
  readonly kind: PromptKind;
  ignoreCase: boolean;
  readonly #keymap: Keymap;
  readonly #remembered: readonly string[];
  /** The characters before the cursor, as they were typed. */
  #before: string[];
  #after: string[] = [];
  #recalled = -1;
  /** The text that a remembered one has taken the place of. */
  #draft = '';

  constructor(keymap: Keymap, kind: PromptKind, text: string, ignoreCase: boolean, remembered: readonly string[]) {
    this.#keymap = keymap;
    this.kind = kind;
    this.ignoreCase = ignoreCase;
    this.#remembered = remembered;
    this.#before = [...text];
  }

  get text(): string {
    return [...this.#before, ...this.#after].join('');
  }

  type(text: string): void {
    // Only the first line of a pasted text is used, because a newline cannot be searched for.
    this.#before.push(...(text.split(/[\r\n]/, 1)[0] ?? ''));
  }

  /** Applies a key to the text. `enter` and `escape` are left to whoever asked for the text. */
  key({ key, text }: KeyEvent): 'enter' | 'escape' | 'typed' {
    const binding = this.#keymap.textBindingOf(key);
    switch (binding) {
      case 'text-enter':
        return 'enter';
      case 'text-cancel':
        return 'escape';
      case 'text-erase':
        if (this.text === '') return 'escape';
        this.#before.pop();
        break;
      case 'text-delete':
        this.#after.shift();
        break;
      case 'text-erase-word':
        this.#before = [...withoutLastWord(this.#before.join(''))];
        break;
      case 'text-erase-all':
        this.#before = [];
        break;
      case 'text-left':
        this.#after.unshift(...this.#before.splice(-1));
        break;
      case 'text-right':
        this.#before.push(...this.#after.splice(0, 1));
        break;
      case 'text-start':
        this.#after.unshift(...this.#before.splice(0));
        break;
      case 'text-end':
        this.#before.push(...this.#after.splice(0));
        break;
      case 'text-older':
        this.#recall(1);
        break;
      case 'text-newer':
        this.#recall(-1);
        break;
      case 'text-case':
        this.ignoreCase = !this.ignoreCase;
        break;
      case null:
        this.type(text);
        break;
      default:
        unreachable(binding);
    }
    return 'typed';
  }

  #recall(step: 1 | -1): void {
    const at = Math.min(this.#remembered.length - 1, Math.max(-1, this.#recalled + step));
    if (at === this.#recalled) return;
    if (this.#recalled < 0) this.#draft = this.text;
    this.#recalled = at;
    this.#before = [...(this.#remembered[at] ?? this.#draft)];
    this.#after = [];
  }

  /** Returns a row for the screen. `complaint` says what is wrong with the text, and `hint` what to type if it is empty. */
  row(width: number, complaint: string, hint: string, theme: Theme): string {
    const label = labels[this.kind];
    const room = Math.max(1, width - label.length - 1);
    // The text to the left of the cursor must be visible at least in part. What is pasted may be far too long to be measured again and again.
    let before = this.#before.slice(-room).map(printable);
    while (widthOf(before) > room) before = before.slice(1);
    const cursor = printable(this.#after[0] ?? ' ');
    const used = label.length + widthOf([...before, cursor]);
    let after = this.#after.slice(1, width).map(printable);
    while (after.length > 0 && used + widthOf(after) > width) after = after.slice(0, -1);
    const typed = theme.paint('accent', label) + before.join('') + theme.paint('selected', cursor) + after.join('');
    const note = complaint !== '' ? complaint : this.text === '' ? hint : '';
    const left = width - used - widthOf(after) - 1;
    if (note === '' || left < 4) return typed;
    return `${typed} ${theme.paint(complaint === '' ? 'dim' : 'bad', clip(note, left))}`;
  }
}

/** Returns what is wrong with the text, or an empty text. */
export function complaintOf({ kind, text, ignoreCase }: Prompt, nowMs: number): string {
  if (text === '') return '';
  if (kind === 'time') return parseTime(text, nowMs) === null ? `expected ${timeHint}` : '';
  const query = parseQuery(text, ignoreCase);
  return query.ok ? '' : query.error;
}

/** Returns what to type. */
export function hintOf({ kind, ignoreCase }: Prompt, keymap: Keymap): string {
  if (kind === 'time') return timeHint;
  const [key] = keymap.keysOf('text-case');
  if (key === undefined) return ignoreCase ? 'a pattern, in any case' : 'a pattern';
  return ignoreCase ? `a pattern, in any case (${keyText(key)})` : `a pattern (${keyText(key)}: in any case)`;
}

/** Returns `texts` with `text` in front. */
export function remember(texts: readonly string[], text: string): readonly string[] {
  return [text, ...texts.filter((one) => one !== text)].slice(0, rememberedMax);
}

function widthOf(characters: readonly string[]): number {
  return displayWidth(characters.join(''));
}
