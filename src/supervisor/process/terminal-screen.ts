/**
 * Emulates the screen of a pseudo-terminal with xterm.js. The build bundles this file separately, and only a run with
 * a `tty` process loads it.
 */
import xterm, { type IBufferCell, type IBufferLine, type IUnicodeVersionProvider } from '@xterm/headless';
import { displayWidth } from '../../base/text/display-width.ts';
import type { ScreenListener, ScreenSnapshot, TerminalSize } from './leader.ts';

/** Rows kept above the screen, which come back when it grows. The log history has the rest. */
const scrollbackRows = 200;
/** Maximum unparsed output. Above it, the older half is skipped instead of pausing the process. */
const backlogBytesMax = 512 * 1024;
/** Minimum interval between two snapshots. */
const snapshotIntervalMs = 25;
/** The final bytes of the CSI sequences that xterm.js executes in a loop: REP, CHT, CBT, IL, DL, SU and SD. */
const repeatedSequences = ['b', 'I', 'Z', 'L', 'M', 'S', 'T'];
/** A sequence with a higher count is ignored, because it could block the supervisor for minutes. */
const repeatCountMax = 1_000;
/** DECTCEM, which xterm.js does not expose. */
const cursorVisibleMode = 25;

export class TerminalScreen {
  readonly #terminal: xterm.Terminal;
  readonly #listeners = new Set<ScreenListener>();
  #backlog = '';
  #isParsing = false;
  #isCursorVisible = true;
  #snapshotTimer: NodeJS.Timeout | null = null;

  /** `onResponse` receives the terminal's responses to queries, such as the one for the cursor position. */
  constructor({ columns, rows }: TerminalSize, onResponse: (text: string) => void) {
    this.#terminal = new xterm.Terminal({
      cols: columns,
      rows,
      scrollback: scrollbackRows,
      allowProposedApi: true,
      logLevel: 'off',
    });
    this.#terminal.onData(onResponse);
    const { parser, unicode } = this.#terminal;
    unicode.register(characterWidths);
    unicode.activeVersion = characterWidths.version;
    for (const final of repeatedSequences)
      parser.registerCsiHandler({ final }, ([count]) => Number(count) > repeatCountMax);
    for (const final of ['h', 'l']) {
      parser.registerCsiHandler({ prefix: '?', final }, (modes) => {
        if (modes.includes(cursorVisibleMode)) this.#isCursorVisible = final === 'h';
        return false;
      });
    }
  }

  /** Queues output of the process. Each character of `chunk` is a byte. */
  write(chunk: string): void {
    this.#backlog += chunk;
    if (this.#backlog.length > backlogBytesMax) this.#backlog = this.#backlog.slice(-backlogBytesMax / 2);
    if (!this.#isParsing) this.#parseBacklog();
  }

  resize({ columns, rows }: TerminalSize): void {
    this.#terminal.resize(columns, rows);
    this.#scheduleSnapshot();
  }

  /** Calls `listener` now and after changes, until the returned function is called. */
  watch(listener: ScreenListener): () => void {
    this.#listeners.add(listener);
    listener(this.#snapshot());
    return () => this.#listeners.delete(listener);
  }

  close(): void {
    this.#listeners.clear();
    this.#backlog = '';
    clearTimeout(this.#snapshotTimer ?? undefined);
    // Output that is already queued must not reach a disposed parser.
    this.#terminal.write('', () => this.#terminal.dispose());
  }

  #parseBacklog(): void {
    this.#isParsing = this.#backlog !== '';
    if (!this.#isParsing) return;
    const bytes = Buffer.from(this.#backlog, 'latin1');
    this.#backlog = '';
    this.#terminal.write(bytes, () => {
      this.#scheduleSnapshot();
      this.#parseBacklog();
    });
  }

  #scheduleSnapshot(): void {
    if (this.#listeners.size === 0) return;
    this.#snapshotTimer ??= setTimeout(() => {
      this.#snapshotTimer = null;
      const snapshot = this.#snapshot();
      for (const listener of [...this.#listeners]) listener(snapshot);
    }, snapshotIntervalMs);
  }

  #snapshot(): ScreenSnapshot {
    const { rows, cols, modes } = this.#terminal;
    const buffer = this.#terminal.buffer.active;
    return {
      rows: Array.from({ length: rows }, (_, row) => rowText(buffer.getLine(buffer.baseY + row), cols)),
      cursor: { row: buffer.cursorY, column: Math.min(buffer.cursorX, cols - 1), isVisible: this.#isCursorVisible },
      modes: { applicationCursorKeys: modes.applicationCursorKeysMode, bracketedPaste: modes.bracketedPasteMode },
    };
  }
}

/** The widths that the dashboard uses. The default of xterm.js is Unicode 6, where an emoji takes one column. */
const characterWidths: IUnicodeVersionProvider = {
  version: 'clusterctl',
  wcwidth(codePoint) {
    const width = codePoint < 0x7f ? 1 : displayWidth(String.fromCodePoint(codePoint));
    return width === 0 || width === 1 ? width : 2;
  },
  // Bit 0 joins the character to the preceding cell. Bits 1 and 2 are the width of the cell.
  charProperties(codePoint, preceding) {
    const width = this.wcwidth(codePoint);
    return width === 0 && preceding !== 0 ? preceding | 1 : width << 1;
  },
};

function rowText(line: IBufferLine | undefined, columns: number): string {
  let text = '';
  let style = '0';
  for (let column = 0; column < columns; column++) {
    const cell = line?.getCell(column);
    // The second half of a wide character has no width.
    if (cell === undefined || cell.getWidth() === 0) continue;
    const cellStyle = sgrParameters(cell);
    if (cellStyle !== style) text += `\x1b[${cellStyle}m`;
    style = cellStyle;
    text += cell.isInvisible() ? ' '.repeat(cell.getWidth()) : cell.getChars() || ' ';
  }
  return style === '0' ? text.trimEnd() : `${text}\x1b[0m`;
}

function sgrParameters(cell: IBufferCell): string {
  const parameters = [0];
  if (cell.isBold()) parameters.push(1);
  if (cell.isDim()) parameters.push(2);
  if (cell.isItalic()) parameters.push(3);
  if (cell.isUnderline()) parameters.push(4);
  if (cell.isInverse()) parameters.push(7);
  if (cell.isStrikethrough()) parameters.push(9);
  if (!cell.isFgDefault()) parameters.push(...colourParameters(30, cell.getFgColor(), cell.isFgRGB()));
  if (!cell.isBgDefault()) parameters.push(...colourParameters(40, cell.getBgColor(), cell.isBgRGB()));
  return parameters.join(';');
}

/** `base` is 30 for the foreground and 40 for the background. */
function colourParameters(base: 30 | 40, colour: number, isRgb: boolean): readonly number[] {
  if (isRgb) return [base + 8, 2, colour >> 16, (colour >> 8) & 0xff, colour & 0xff];
  return colour < 8 ? [base + colour] : [base + 8, 5, colour];
}
