/** Decides when to paint: once something has changed and the terminal has taken the last frame. */
import type { Frame, FrameInput } from './frame.tsx';
import type { Scene } from './scene.ts';
import { Painter } from './terminal/painter.ts';
import type { Terminal } from './terminal/terminal.ts';
import type { Layout } from './view-model/layout.ts';
import type { Context } from './view-model/ui-state.ts';

export class Screen {
  /** False while another program has the terminal, and when the dashboard is closed. */
  isOurs = true;
  readonly #scene: Scene;
  readonly #frame: Frame;
  readonly #terminal: Terminal;
  readonly #onPainted: (layout: Layout) => void;
  readonly #painter = new Painter();
  #around: Context | null = null;
  /** True if a frame waits until the terminal has taken the one before. */
  #isHeld = false;

  constructor(scene: Scene, frame: Frame, terminal: Terminal, onPainted: (layout: Layout) => void) {
    this.#scene = scene;
    this.#frame = frame;
    this.#terminal = terminal;
    this.#onPainted = onPainted;
  }

  /** What keys and clicks refer to. Null before the first frame. */
  get around(): Context | null {
    return this.#around;
  }

  /** Paints if something has changed. */
  paint(): void {
    if (!this.#scene.isStale || !this.isOurs) return;
    if (this.#terminal.busy) {
      this.#isHeld = true;
      return;
    }
    this.#scene.isStale = false;
    let { rows, around } = this.#frame.draw(this.frameInput());
    if (this.#scene.settle(around.layout)) ({ rows, around } = this.#frame.draw(this.frameInput()));
    this.#around = around;
    const bytes = this.#painter.paint(rows, this.#terminal.size.width);
    if (bytes !== '') this.#terminal.write(bytes);
    this.#onPainted(around.layout);
  }

  /** Paints everything, because the terminal may show something else. */
  repaint(): void {
    this.#painter.forget();
    this.paneChanged();
    this.paint();
  }

  /** Call this when the log pane has other rows than in the last frame. */
  paneChanged(): void {
    this.#frame.paneChanged();
    this.#scene.isStale = true;
  }

  /** Call this when the terminal has taken everything. */
  drained(): void {
    if (!this.#isHeld) return;
    this.#isHeld = false;
    this.paint();
  }

  /** Prepares what the first dialog needs. */
  warmUp(): void {
    this.#frame.warmUp(this.frameInput());
  }

  /** Returns what a frame shows now. */
  frameInput(): FrameInput {
    return this.#scene.frameInput(this.#terminal.size);
  }
}
