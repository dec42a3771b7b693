/** Edits the line for a process on pipes, as a terminal does in its canonical mode. Pure. */
import { displayWidth } from '../../base/text/display-width.ts';
import type { KeyEvent, PasteEvent } from '../input/event.ts';
import { withoutLastWord } from '../input/last-word.ts';
import { printable } from './line.ts';

export interface LineEdit {
  /** What is not sent yet. */
  readonly line: string;
  /** The lines that are complete, each with its line feed. */
  readonly sent: string;
}

/** The columns of the status line that are not for the notice's text. */
const marginColumns = 5;

/** Returns null for Ctrl-C. */
export function editLine(line: string, event: KeyEvent | PasteEvent): LineEdit | null {
  if (event.type === 'paste') return completed(line + event.text.replace(/\r\n?/g, '\n'));
  switch (event.key) {
    case 'ctrl-c':
      return null;
    case 'enter':
      return completed(`${line}\n`);
    case 'backspace':
      return completed([...line].slice(0, -1).join(''));
    case 'ctrl-w':
      return completed(withoutLastWord(line));
    case 'ctrl-u':
      return completed('');
    default:
      return completed(line + event.text);
  }
}

function completed(text: string): LineEdit {
  const end = text.lastIndexOf('\n') + 1;
  return { line: text.slice(end), sent: text.slice(0, end) };
}

/** Returns the prompt with as much of the line's end as fits the width of the screen. */
export function promptText(name: string, line: string, width: number): string {
  const shown = [...printable(line.slice(-width))];
  const text = () => `${name}> ${shown.join('')}▏`;
  while (shown.length > 0 && displayWidth(text()) > width - marginColumns) shown.shift();
  return text();
}
