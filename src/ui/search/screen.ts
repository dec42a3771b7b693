/** The live screen of a search: owns the terminal, reads keys, and redraws what `view.ts` lays out. */

import type { ReadStream, WriteStream } from 'node:tty';
import type { SearchProgress } from '../../chaos/search/progress.ts';
import { escapeMs, InputParser, type ParsedEvent } from '../input/parser.ts';
import { Surface } from '../surface.tsx';
import { Painter } from '../terminal/painter.ts';
import { Terminal } from '../terminal/terminal.ts';
import { type Theme, type ThemeName, themeOf } from '../theme.ts';
import { afterKey, initialSearchState, type Shown } from './state.ts';
import { type Message, type SearchScene, searchView } from './view.ts';

export interface SearchScreenOptions extends Pick<SearchScene, 'title' | 'flags'> {
  readonly input: ReadStream;
  readonly output: WriteStream & { readonly fd: number };
  readonly theme: ThemeName;
  /** Returns null until the first run starts. */
  progress(): SearchProgress | null;
  /** Does what Ctrl-C does where it is a signal. */
  onInterrupt(): void;
}

/** The clock shows seconds, and the trials of a sweep share this process. */
const refreshMs = 1_000;
const wheelKeys = new Map([
  ['wheel-up', 'up'],
  ['wheel-down', 'down'],
]);

export class SearchScreen {
  readonly #options: SearchScreenOptions;
  readonly #theme: Theme;
  readonly #terminal: Terminal;
  readonly #painter = new Painter();
  readonly #parser = new InputParser();
  /** One for each section, from the top. */
  readonly #surfaces: Surface[] = [];
  readonly #messages: Message[] = [];
  #state = initialSearchState;
  #shown: Shown = { items: [], topMax: 0, pageRows: 1 };
  #refresh: NodeJS.Timeout | undefined;
  #escape: NodeJS.Timeout | undefined;

  constructor(options: SearchScreenOptions) {
    this.#options = options;
    this.#theme = themeOf(options.theme);
    this.#terminal = new Terminal(options.input, options.output, {
      onText: (text) => this.#onText(text),
      onResize: () => this.#repaint(),
      onReturned: () => this.#repaint(),
      onDrained() {},
      onTaken() {},
    });
  }

  open(): void {
    this.#terminal.enter();
    this.#refresh = setInterval(() => this.#paint(), refreshMs);
    this.#paint();
  }

  /** The message appears with the next frame. */
  tell(message: Message): void {
    this.#messages.push(message);
  }

  /** Gives the terminal back as it was. */
  close(): void {
    clearInterval(this.#refresh);
    clearTimeout(this.#escape);
    this.#terminal.close();
    for (const surface of this.#surfaces) surface.close();
  }

  #onText(text: string): void {
    clearTimeout(this.#escape);
    this.#take(this.#parser.feed(text));
    if (this.#parser.undecided) this.#escape = setTimeout(() => this.#take(this.#parser.flush()), escapeMs);
  }

  #take(events: readonly ParsedEvent[]): void {
    for (const event of events) {
      const key = event.type === 'key' ? event.key : event.type === 'mouse' ? wheelKeys.get(event.action) : undefined;
      if (key === 'ctrl-z') this.#terminal.suspend();
      // Only a second Ctrl-C exits at once, so that a repeated `q` cannot cost the report.
      if (key === 'ctrl-c' || (key === 'q' && !this.#state.isStopping)) this.#options.onInterrupt();
      if (key !== undefined) this.#state = afterKey(this.#state, key, this.#shown);
    }
    this.#paint();
  }

  #repaint(): void {
    this.#painter.forget();
    this.#paint();
  }

  /** A terminal that is held gets the next frame after it has taken the last. */
  #paint(): void {
    if (this.#terminal.busy) return;
    const { title, flags, progress } = this.#options;
    const { size } = this.#terminal;
    const view = searchView({
      title,
      flags,
      progress: progress(),
      messages: this.#messages,
      state: this.#state,
      ...size,
    });
    this.#shown = view;
    const rows = view.sections.flatMap((section, at) => {
      const surface = this.#surfaces[at] ?? new Surface();
      this.#surfaces[at] = surface;
      const drawn = surface.drawSection(section, this.#theme);
      return Array.from({ length: section.height }, (_, row) => drawn[row] ?? '');
    });
    const bytes = this.#painter.paint(rows, size.width);
    if (bytes !== '') this.#terminal.write(bytes);
  }
}
