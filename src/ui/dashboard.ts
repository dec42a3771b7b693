/** The dashboard on a terminal: puts its parts together, and has the timers that drive them. */
import type { ReadStream, WriteStream } from 'node:tty';
import { Effects } from './effects.ts';
import { EventRouter } from './event-router.ts';
import { Frame } from './frame.tsx';
import { Guide } from './guide.ts';
import type { Keymap } from './input/keymap.ts';
import { escapeMs, InputParser } from './input/parser.ts';
import type { Pane, PaneHost } from './pane.ts';
import { Scene } from './scene.ts';
import { Screen } from './screen.ts';
import type { DashboardSource } from './source.ts';
import { Terminal } from './terminal/terminal.ts';
import { TerminalSync } from './terminal-sync.ts';
import type { ThemeName } from './theme.ts';
import { Ticker } from './ticker.ts';
import type { Language } from './tour/languages.ts';
import { Texts } from './tour/texts.ts';
import { firstPage } from './tour/tour-state.ts';
import { freeze, initialState } from './view-model/ui-state.ts';

/** When to prepare the first dialog: after everything has started, and before most people want something. */
const warmUpMs = 2_000;
const backgroundQuery = '\x1b]11;?\x07';
const suspendWarning =
  'clusterctl: suspended: processes will block once their output pipes are full.\n' +
  'Type bg to keep them running, and fg to return to the dashboard.\n';

export interface DashboardOptions {
  readonly source: DashboardSource;
  readonly keymap: Keymap;
  readonly theme: ThemeName;
  /** True if no theme is configured, so that it may follow the background of the terminal. */
  readonly isThemeGuessed: boolean;
  readonly input: ReadStream;
  readonly output: WriteStream & { readonly fd: number };
  /** Creates the log pane. Returns null if there is nothing to show in one. */
  readonly pane: (host: PaneHost) => Pane | null;
  /** Local time minus UTC, in minutes. */
  readonly offsetMinutes: number;
  /** The language of the tour. Null shows no tour. */
  readonly tour: Language | null;
  /** Called each time the user wants to quit. The dashboard stays until it is closed. */
  onQuit(): void;
  /** Called with the sequence that restores the terminal before it is taken, and with '' once it is restored. */
  onTerminalTaken(undo: string): void;
  /** Called when the dashboard has closed itself because of a bug. The run goes on. */
  onFailed(error: unknown): void;
}

export class Dashboard {
  readonly #options: DashboardOptions;
  readonly #terminal: Terminal;
  readonly #parser = new InputParser();
  readonly #pane: Pane | null;
  readonly #frame: Frame;
  readonly #scene: Scene;
  readonly #screen: Screen;
  readonly #terminalSync: TerminalSync | undefined;
  readonly #effects: Effects;
  readonly #guide: Guide;
  readonly #router: EventRouter;
  readonly #ticker = new Ticker(() => this.#guarded(() => this.#tick()));
  readonly #closing = new AbortController();
  #escape: NodeJS.Timeout | null = null;
  #warmUp: NodeJS.Timeout | null = null;
  #unsubscribe: () => void = () => {};
  #unwatchRaftLogs: (() => void) | undefined;
  #lent: Promise<void> | null = null;

  constructor(options: DashboardOptions) {
    const { source, input, output, keymap, offsetMinutes, tour } = options;
    this.#options = options;
    const isOver = source.past !== undefined || source.slides !== undefined;
    this.#scene = new Scene(source, {
      ...initialState(options.theme),
      tour: tour === null ? null : firstPage,
      // The leadership view has the Raft logs.
      ...(source.narration && { narration: source.narration(), view: 'leadership' }),
    });
    this.#terminal = new Terminal(input, output, {
      onText: (text) => this.#guarded(() => this.#onText(text)),
      onResize: () => this.#guarded(() => this.#screen.repaint()),
      onReturned: () => this.#guarded(() => this.#screen.repaint()),
      onDrained: () => this.#guarded(() => this.#screen.drained()),
      onTaken: options.onTerminalTaken,
      suspendMessage: () => (source.isJoined || isOver ? '' : suspendWarning),
    });
    this.#pane = options.pane({
      changed: () => this.#paintSoon(),
      copy: (text) => this.#effects.copy(text),
      report: (text) => this.report(text),
      handOver: (run) => {
        this.#lent = this.#handOver(run);
        return this.#lent;
      },
    });
    const texts = tour === null ? null : new Texts(tour, keymap);
    const { named = [], isJoined = false, terminals } = source;
    this.#frame = new Frame({ keymap, pane: this.#pane, named, offsetMinutes, isOver, isJoined, texts });
    this.#terminalSync = terminals && new TerminalSync(terminals, this.#scene, this.#pane, () => this.#paintSoon());
    this.#screen = new Screen(this.#scene, this.#frame, this.#terminal, (layout) => {
      this.#terminalSync?.update(layout);
      this.#watchRaftLogs(layout.sections.some(({ name }) => name === 'raft'));
    });
    const parts = { source, keymap, pane: this.#pane, scene: this.#scene, screen: this.#screen };
    this.#effects = new Effects({
      ...parts,
      terminal: this.#terminal,
      report: (text) => this.report(text),
      guarded: (work) => this.#guarded(work),
      type: (name, text) => this.#terminalSync?.type(name, text),
      quit: () => options.onQuit(),
    });
    this.#guide = new Guide(source, keymap, this.#scene, this.#effects);
    this.#router = new EventRouter({ ...parts, guide: this.#guide, effects: this.#effects });
  }

  /** Settles when the program that owns the terminal exits. Null if the dashboard owns it. */
  get lent(): Promise<void> | null {
    return this.#lent;
  }

  open(): void {
    const { source, isThemeGuessed } = this.#options;
    this.#guarded(() => {
      this.#terminal.enter();
      if (isThemeGuessed) this.#terminal.write(backgroundQuery);
      this.#unsubscribe = source.subscribe(() => this.#ticker.request());
      source.onOutput?.(() => this.#ticker.wake(), this.#closing.signal);
      this.#ticker.wake();
      const scene = this.#scene;
      // A recording has no present that people could wait for.
      if (source.past !== undefined) scene.state = freeze(scene.state, { newest: scene.observation });
      this.#tick();
      this.#warmUp = setTimeout(() => this.#guarded(() => this.#screen.warmUp()), warmUpMs);
    });
  }

  /** Shows a line to the user. */
  report(text: string): void {
    this.#guarded(() => {
      this.#scene.notify('info', text);
      this.#screen.paint();
    });
  }

  /** Gives the terminal back as it was. A program that owns the terminal is stopped: wait for `lent` before printing. */
  close(): void {
    if (this.#closing.signal.aborted) return;
    this.#stop();
    this.#terminal.close();
    this.#pane?.close();
    this.#frame.close();
  }

  #stop(): void {
    this.#closing.abort();
    this.#screen.isOurs = false;
    this.#ticker.close();
    clearTimeout(this.#escape ?? undefined);
    clearTimeout(this.#warmUp ?? undefined);
    this.#terminalSync?.close();
    this.#watchRaftLogs(false);
    this.#unsubscribe();
  }

  #watchRaftLogs(areShown: boolean): void {
    if (areShown) this.#unwatchRaftLogs ??= this.#options.source.watchRaftLogs?.();
    else {
      this.#unwatchRaftLogs?.();
      this.#unwatchRaftLogs = undefined;
    }
  }

  /** Runs `work` and closes the dashboard if it throws, because a bug in drawing must not end the run. */
  #guarded(work: () => void): void {
    if (this.#closing.signal.aborted) return;
    try {
      work();
    } catch (error) {
      this.#terminal.leave();
      this.#stop();
      this.#options.onFailed(error);
    }
  }

  #tick(): void {
    if (!this.#screen.isOurs) return;
    if (this.#pane?.tick() === true) this.#screen.paneChanged();
    const { source } = this.#options;
    const newest = source.observation();
    const hasStateChanged = this.#scene.tick(newest);
    if (hasStateChanged || source.onOutput === undefined) this.#ticker.wake();
    this.#guide.watch(newest);
    this.#screen.paint();
  }

  #paintSoon(): void {
    this.#screen.paneChanged();
    setImmediate(() => this.#guarded(() => this.#screen.paint()));
  }

  #onText(text: string): void {
    this.#ticker.wake();
    clearTimeout(this.#escape ?? undefined);
    this.#escape = null;
    this.#parser.passesPieces = this.#scene.state.typing !== null;
    this.#router.take(this.#parser.feed(text));
    if (this.#parser.undecided) {
      this.#escape = setTimeout(() => this.#guarded(() => this.#router.take(this.#parser.flush())), escapeMs);
    }
  }

  /** Hands the terminal to another program until it exits. */
  async #handOver(run: (closing: AbortSignal) => Promise<void>): Promise<void> {
    this.#screen.isOurs = false;
    this.#terminal.leave();
    try {
      await run(this.#closing.signal);
    } finally {
      this.#lent = null;
      this.#guarded(() => {
        this.#screen.isOurs = true;
        this.#terminal.enter();
        this.#screen.repaint();
      });
    }
  }
}
