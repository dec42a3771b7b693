/**
 * Draws a React tree of Ink components into rows of text instead of onto a terminal. Each part of the screen has its own surface, so a part
 * that has not changed is not laid out again.
 */
import { EventEmitter } from 'node:events';
import { type Instance, render } from 'ink';
import type { ReactNode } from 'react';
import { CanvasProvider } from './components/canvas-context.ts';
import { PaintedLines } from './components/painted-lines.ts';
import { Section, type SectionProps } from './components/section.tsx';
import type { Theme } from './theme.ts';
import { clipLine, paintLine } from './view-model/line.ts';

/** Ink takes this for its standard output. It keeps the last frame. */
class Capture extends EventEmitter {
  columns = 1;
  rows = 1;
  frame = '';

  write(text: string): boolean {
    this.frame = text;
    return true;
  }
}

export class Surface {
  readonly #capture = new Capture();
  #instance: Instance | null = null;
  #key = '';
  #rows: readonly string[] = [];
  /** Ink's last layout, with a mark in place of each line. */
  #template: readonly string[] = [];
  #section: { readonly key: string; readonly rows: readonly string[] } | null = null;

  /**
   * Returns the rows of `node`. They may depend only on what `key` names: if the key is the same as last time, nothing is drawn. Trailing
   * blanks may be missing.
   */
  draw(key: string, node: () => ReactNode, width: number, height: number, theme: Theme): readonly string[] {
    const full = `${width},${height},${theme.name},${key}`;
    if (full === this.#key) return this.#rows;
    this.#key = full;
    this.#capture.columns = width;
    this.#capture.rows = height;
    // These are new each time, so that everything that uses them is drawn again and marks its lines.
    const lines = new PaintedLines();
    const tree = <CanvasProvider value={{ theme, lines }}>{node()}</CanvasProvider>;
    if (this.#instance !== null) this.#instance.rerender(tree);
    else this.#instance = render(tree, inkOptions(this.#capture));
    this.#template = this.#capture.frame.split('\n').slice(0, height);
    this.#rows = this.#template.map((row) => lines.fill(row));
    return this.#rows;
  }

  /** Returns the rows of a section. Ink runs only when the size or the number of lines changes, and not for new text. */
  drawSection(section: SectionProps, theme: Theme): readonly string[] {
    const { title, lines, width, height } = section;
    const key = theme.name + JSON.stringify(section);
    if (key === this.#section?.key) return this.#section.rows;
    this.draw(String(lines.length), () => <Section {...section} />, width, height, theme);
    const painted = new PaintedLines();
    for (const line of [title, ...lines]) painted.mark(paintLine(clipLine(line, width), theme));
    this.#section = { key, rows: this.#template.map((row) => painted.fill(row)) };
    return this.#section.rows;
  }

  close(): void {
    this.#instance?.unmount();
    this.#instance = null;
  }
}

/** Returns the options for Ink. `debug` makes it draw at once and completely, without cursor movements. */
function inkOptions(capture: Capture): NonNullable<Parameters<typeof render>[1]> {
  // Of its output Ink uses only what Capture has. Of its input it uses nothing, because keys are read elsewhere.
  const stream = capture as unknown as NodeJS.WriteStream;
  const input = new EventEmitter() as unknown as NodeJS.ReadStream;
  return { stdout: stream, stderr: stream, stdin: input, debug: true, exitOnCtrlC: false, patchConsole: false };
}
