/** What dialogs show, and how big they are on the screen. Pure. */
import { unreachable } from '../../base/assert.ts';
import { displayWidth } from '../../base/text/display-width.ts';
import type { Observation } from '../../supervisor/observe/model.ts';
import type { DialogBinding } from '../input/bindings.ts';
import { type Keymap, keyText } from '../input/keymap.ts';
import { commandText } from '../source.ts';
import { isAlive } from './actions.ts';
import type { Dialog } from './dialog-state.ts';
import { helpLines, type Playback } from './help.ts';
import type { Size } from './layout.ts';
import { clip, clipStart, type Line, padLine, padTo, printable, span, spread, wrapWords } from './line.ts';
import { paletteItems, preselected, queryProblem } from './palette.ts';

export interface DialogView {
  readonly title: string;
  readonly lines: readonly Line[];
  readonly hint: string | null;
  /** The size, including the border. */
  readonly width: number;
  readonly height: number;
  /** The last line with which help can begin. 0 for other dialogs. */
  readonly scrollMax: number;
}

/** The columns of border and padding. */
export const dialogFrameColumns = 4;
/** The rows of border, title and hint. */
const frameRows = 4;
const widthMax = 76;
const paletteRowsMax = 14;
/** How many rows the names of the processes may take that quitting ends. */
const quitRowsMax = 3;

export function dialogView(
  dialog: Dialog,
  newest: Observation,
  keymap: Keymap,
  hasLogs: boolean,
  screen: Size,
  playback: Playback = 'live',
): DialogView {
  const width = Math.min(widthMax, screen.width - 2);
  const inner = width - dialogFrameColumns;
  const room = Math.max(1, screen.height - 2 - frameRows);
  const shown = (name: DialogBinding) => keyText(keymap.keysOf(name)[0] ?? '-');
  const closes = `${shown('dialog-close')} closes`;
  switch (dialog.type) {
    case 'help': {
      const all = helpLines(keymap, hasLogs, newest, playback);
      const scrollMax = Math.max(0, all.length - room);
      const first = Math.min(dialog.scroll, scrollMax);
      const lines = all.slice(first, first + room).map((line) => padLine(line, inner));
      const more = first < scrollMax ? '↓ more   ' : '';
      return { ...sized('Help', lines, `${more}${closes}`, width), scrollMax };
    }
    case 'confirm': {
      const question = wrapWords(dialog.choice.question ?? dialog.choice.label, inner).map(
        (text): Line => [span(text)],
      );
      const command: Line = [span(clip(commandText(dialog.choice.action), inner), 'accent')];
      return sized(
        dialog.choice.label,
        [[], ...question, [], command],
        `${shown('dialog-yes')} yes   ${shown('dialog-no')} no`,
        width,
      );
    }
    case 'quit': {
      const names = newest.processes.filter(isAlive).map(({ name }) => printable(name));
      const count = names.length === 1 ? 'One process runs' : `${names.length} processes run`;
      const text = wrapWords(`${count}: ${names.join(', ')}`, inner).slice(0, quitRowsMax);
      const hint = `${keyText(keymap.keysOf('quit')[0] ?? '-')} or ${shown('dialog-yes')} stops them   any other key goes back`;
      const loss = newest.lostFolder === undefined ? [] : wrapWords(printable(newest.lostFolder), inner);
      // On a low screen, the names give way, and then the start of the loss, which ends with its remedy.
      const lines: Line[] = [
        [],
        ...text.map((line): Line => [span(line)]),
        ...(loss.length === 0 ? [] : [[], ...loss.map((line): Line => [span(line, 'bad')])]),
      ];
      return sized('Stop everything and quit?', loss.length === 0 ? lines : lines.slice(-room), hint, width);
    }
    case 'menu': {
      const rows = dialog.choices.map((choice, index) => ({
        label: index < 9 ? `${index + 1} ${choice.label}` : `  ${choice.label}`,
        hint: commandText(choice.action),
      }));
      return sized(
        dialog.title,
        listLines(rows, dialog.index, room, inner),
        `${shown('dialog-accept')} or a number does it   ${closes}`,
        width,
      );
    }
    case 'palette': {
      const items = paletteItems(dialog.query, dialog.observation, keymap);
      const count = Math.max(1, Math.min(room - 1, paletteRowsMax));
      const index = Math.min(dialog.index ?? preselected(dialog.query, items), Math.max(0, items.length - 1));
      const problem = items.length > 0 ? [] : wrapWords(printable(queryProblem(dialog.query)), inner).slice(0, count);
      const list = [...listLines(items, index, count, inner), ...problem.map((text): Line => [span(text, 'dim')])];
      const lines = [
        [span('> ', 'accent'), span(clipStart(printable(dialog.query), inner - 3)), span(' ', 'match')],
        ...list,
      ];
      const padding = Array.from({ length: count - list.length }, (): Line => []);
      return sized(
        'Commands',
        [...lines, ...padding],
        `${shown('dialog-accept')} does it   ${shown('dialog-up')}${shown('dialog-down')} choose   ${closes}`,
        width,
      );
    }
    default:
      return unreachable(dialog);
  }
}

function sized(title: string, lines: readonly Line[], hint: string, width: number): DialogView {
  return { title, lines, hint, width, height: lines.length + frameRows, scrollMax: 0 };
}

/** Returns a list with labels on the left and what they do on the right. The chosen row is always visible. */
function listLines(
  rows: readonly { readonly label: string; readonly hint: string }[],
  index: number,
  room: number,
  width: number,
): Line[] {
  const first = Math.max(0, Math.min(index - Math.floor(room / 2), rows.length - room));
  return rows.slice(first, first + room).map(({ label, hint }, at) => {
    const isChosen = first + at === index;
    const mark = span(isChosen ? '▸ ' : '  ', 'accent');
    // People read the label. The beginning of a long command says enough.
    const hintMin = Math.min(displayWidth(hint), Math.floor(width * 0.35));
    const labelWidth = Math.min(displayWidth(label), width - hintMin - 4);
    const left = [
      mark,
      span(isChosen ? padTo(label, labelWidth) : clip(label, labelWidth), isChosen ? 'selected' : 'text'),
    ];
    const right = [span(clip(hint.replace(/^clusterctl /, ''), width - labelWidth - 4), 'dim')];
    return spread(left, right, width);
  });
}
