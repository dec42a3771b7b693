/** The dashboard's log pane. It turns keys, mouse events and typed text into calls of the view and its feed. */
import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';
import type { LogBinding } from '../input/bindings.ts';
import type { KeyEvent, MouseEvent } from '../input/event.ts';
import { type Keymap, keyText } from '../input/keymap.ts';
import type { Pane, PaneHost } from '../pane.ts';
import type { Theme } from '../theme.ts';
import { levelFilters } from './level.ts';
import { type FeedOptions, LogFeed } from './log-feed.ts';
import { LogView } from './log-view.ts';
import { ProcessChooser } from './process-chooser.ts';
import { complaintOf, hintOf, Prompt, type PromptKind, remember } from './prompt.ts';
import { parseQuery } from './query.ts';
import type { LinePlace } from './shown-lines.ts';
import { statusText } from './status-text.ts';
import { copyCommand, copySelection, openPager } from './take-out.ts';
import { parseTime } from './time-text.ts';

export interface LogPaneOptions extends FeedOptions {
  readonly host: PaneHost;
  readonly keymap: Keymap;
  /** The words that commands need to mean the run. */
  readonly named: readonly string[];
  /** The environment with PAGER, TMUX and whatever a pager needs. */
  readonly environment: EnvironmentVariables;
}

/** What the bindings do that always have something to do. */
type Actions = Readonly<Record<Exclude<LogBinding, 'log-back'>, () => void>>;

const wheelRows = 3;

export class LogPane implements Pane {
  readonly #options: LogPaneOptions;
  readonly #view = new LogView();
  readonly #feed: LogFeed;
  readonly #actions: Actions;
  #prompt: Prompt | null = null;
  #chooser: ProcessChooser | null = null;
  #remembered: Readonly<Record<PromptKind, readonly string[]>> = { search: [], filter: [], time: [] };
  #ignoreCase = false;
  /** The result of the last key, or an empty text if there is nothing to say. */
  #note = '';
  /** Whether the pane was last drawn with colours. */
  #isColoured = true;
  /** The line where a drag of the mouse begins. */
  #pressed: LinePlace | null = null;

  constructor(options: LogPaneOptions) {
    this.#options = options;
    this.#feed = new LogFeed(this.#view, options, {
      onChanged: () => options.host.changed(),
      onNote: (text) => {
        this.#note = text;
      },
    });
    this.#actions = this.#makeActions();
  }

  get typing(): boolean {
    return this.#prompt !== null || this.#chooser !== null;
  }

  /** True while the pane reads or searches by itself. It reports when it is done. */
  get busy(): boolean {
    return this.#feed.busy;
  }

  get textWidth(): number {
    return this.#view.layout.textWidth;
  }

  rows(width: number, height: number, theme: Theme, isBrief = false): readonly string[] {
    this.#view.lines.prefersBrief = isBrief;
    this.#isColoured = theme.name !== 'mono';
    const bottom = this.#bottomRow(width, theme);
    const room = height - (bottom === null ? 0 : 1);
    const rows = room > 0 ? this.#frame(width, room, theme) : [];
    return bottom === null ? rows : [...rows, ...Array(Math.max(0, room - rows.length)).fill(''), bottom];
  }

  #frame(width: number, height: number, theme: Theme): readonly string[] {
    const rows = this.#feed.limited(() => this.#view.frame(width, height, theme, true));
    return rows ?? this.#view.frame(width, height, theme, false);
  }

  #bottomRow(width: number, theme: Theme): string | null {
    if (this.#chooser !== null) {
      const { processes, hidden } = this.#view.lines;
      const named = processes.map(({ history, colourIndex }) => ({ name: history.name, colourIndex }));
      return this.#chooser.row(width, named, hidden, theme);
    }
    if (this.#prompt === null) return null;
    const { keymap, now } = this.#options;
    return this.#prompt.row(width, complaintOf(this.#prompt, now()), hintOf(this.#prompt, keymap), theme);
  }

  status(width: number, theme: Theme): string {
    return statusText(this.#view, { note: this.#note, isWanted: this.#feed.wanted !== null }, width, theme);
  }

  tick(): boolean {
    return this.#feed.tick();
  }

  key(event: KeyEvent): boolean {
    const used = this.#key(event);
    if (used) this.#feed.untouch(); // the dashboard draws after input
    return used;
  }

  #key(event: KeyEvent): boolean {
    if (this.#chooser !== null) {
      if (this.#chooser.key(event, this.#view.lines) === 'done') this.#chooser = null;
      return true;
    }
    if (this.#prompt !== null) {
      this.#promptKey(this.#prompt, event);
      return true;
    }
    this.#note = '';
    const binding = this.#options.keymap.logBindingOf(event.key);
    if (this.#view.selection.isActive && this.#selectionKey(event.key, binding)) return true;
    if (binding === null) return false;
    if (binding === 'log-back') return this.#escape();
    this.#actions[binding]();
    return true;
  }

  #selectionKey(key: string, binding: LogBinding | null): boolean {
    if (binding === 'log-up') this.#view.extend(-1);
    else if (binding === 'log-down') this.#view.extend(1);
    else if (this.#options.keymap.dialogBindingOf(key) === 'dialog-accept') this.#actions['log-copy']();
    else return false;
    return true;
  }

  #makeActions(): Actions {
    const { host, environment, keymap, now, named } = this.#options;
    const view = this.#view;
    const { viewport, layout } = view;
    return {
      'log-up': () => viewport.scroll(-1),
      'log-down': () => viewport.scroll(1),
      'log-page-up': () => viewport.page(-1),
      'log-page-down': () => viewport.page(1),
      'log-left': () => layout.side(-1),
      'log-right': () => layout.side(1),
      'log-oldest': () => viewport.home(),
      'log-newest': () => viewport.follow(),
      'log-follow': () => (viewport.isFollowing ? viewport.pause() : viewport.follow()),
      'log-mark-above': () => this.#jumpToMark(-1),
      'log-mark-below': () => this.#jumpToMark(1),
      'log-next': () => this.#want(1),
      'log-previous': () => this.#want(-1),
      'log-wrap': () => view.toggleWrap(),
      'log-raw': () => view.toggleRaw(),
      'log-level': () => this.#nextLevel(),
      'log-case': () => this.#toggleCase(),
      'log-one': () => this.#showNext(1),
      'log-one-back': () => this.#showNext(-1),
      'log-mark': () => view.mark(now()),
      'log-clear': () => this.#clear(),
      'log-search': () => this.#ask('search'),
      'log-filter': () => this.#ask('filter'),
      'log-time': () => this.#ask('time'),
      'log-switch': () => {
        this.#chooser = new ProcessChooser(keymap);
      },
      'log-select': () => view.select(),
      'log-copy': () => copySelection(view, host, environment),
      'log-copy-command': () => copyCommand(view, host, named),
      'log-pager': () => openPager(view, host, environment, this.#isColoured),
    };
  }

  #jumpToMark(direction: 1 | -1): void {
    if (!this.#view.viewport.jumpToMark(direction)) this.#note = `no mark ${direction === 1 ? 'below' : 'above'}`;
  }

  #ask(kind: PromptKind): void {
    const text = kind === 'filter' ? (this.#view.lines.filter?.pattern ?? '') : '';
    this.#prompt = new Prompt(this.#options.keymap, kind, text, this.#ignoreCase, this.#remembered[kind]);
  }

  #promptKey(prompt: Prompt, event: KeyEvent): void {
    const what = prompt.key(event);
    if (what === 'escape') this.#prompt = null;
    if (what !== 'enter' || complaintOf(prompt, this.#options.now()) !== '') return;
    this.#prompt = null;
    const { kind, text } = prompt;
    if (text !== '') this.#remembered = { ...this.#remembered, [kind]: remember(this.#remembered[kind], text) };
    if (kind === 'time') this.#goToTime(text);
    else this.#enterPattern(kind, text, prompt.ignoreCase);
  }

  #goToTime(text: string): void {
    const timeMs = parseTime(text, this.#options.now());
    if (timeMs !== null && !this.#view.viewport.jumpToTime(timeMs)) this.#note = 'no line at or after that time';
  }

  #enterPattern(kind: 'search' | 'filter', text: string, ignoreCase: boolean): void {
    this.#ignoreCase = ignoreCase;
    const parsed = text === '' ? null : parseQuery(text, ignoreCase, this.#view.layout.options.members);
    const query = parsed?.ok === true ? parsed.value : null;
    const { lines, viewport } = this.#view;
    lines[kind] = query;
    if (kind === 'search') {
      this.#view.unselect();
      // A view that follows the end looks back from there. One that stands still is searched forwards.
      this.#feed.want(query === null ? null : viewport.isFollowing ? -1 : 1);
    }
    this.#feed.goOn();
  }

  #nextLevel(): void {
    const { lines } = this.#view;
    lines.level = levelFilters[(levelFilters.indexOf(lines.level) + 1) % levelFilters.length] ?? 'all';
    this.#feed.goOn();
  }

  #toggleCase(): void {
    this.#ignoreCase = !this.#ignoreCase;
    const { lines } = this.#view;
    this.#note = this.#ignoreCase ? 'in any case' : 'case counts';
    for (const kind of ['filter', 'search'] as const) {
      const query = lines[kind];
      if (query === null) continue;
      const other = parseQuery(query.pattern, this.#ignoreCase, this.#view.layout.options.members);
      if (other.ok) lines[kind] = other.value;
    }
    this.#feed.goOn();
  }

  #want(direction: 1 | -1): void {
    if (this.#view.lines.search === null) {
      const key = this.#keyOf('log-search');
      this.#note = `no active search${key === null ? '' : `: ${key} begins a search`}`;
      return;
    }
    this.#feed.want(direction);
    this.#feed.goOn();
  }

  /** Shows each process alone, one after the other, and then all of them again. */
  #showNext(step: 1 | -1): void {
    const { lines } = this.#view;
    const names = lines.processes.map(({ history }) => history.name);
    const shown = names.filter((name) => !lines.hidden.has(name));
    const at = shown.length === 1 ? names.indexOf(shown[0] ?? '') : step === 1 ? -1 : names.length;
    lines.showOnly(names[at + step] ?? null);
  }

  showOnly(name: string | null): void {
    this.#view.lines.showOnly(name);
  }

  showAnswered(name: string): void {
    const { lines, viewport } = this.#view;
    lines.showOnly(name);
    lines.filter = null;
    lines.level = 'all';
    viewport.follow();
    this.#feed.goOn();
  }

  #clear(): void {
    const { lines, viewport } = this.#view;
    if (lines.isCleared) lines.unclear();
    else lines.clear();
    const key = this.#keyOf('log-clear');
    this.#note = !lines.isCleared ? '' : key === null ? 'cleared' : `cleared: ${key} again restores it`;
    viewport.follow();
  }

  /** Ends the selection, or else the search, or else the filter. Returns false if there is none of them. */
  #escape(): boolean {
    if (this.#view.unselect()) return true;
    const { lines } = this.#view;
    if (lines.search !== null) lines.search = null;
    else if (lines.filter !== null) lines.filter = null;
    else return false;
    this.#feed.want(null);
    return true;
  }

  /** Returns the first key of a binding as text, or null if it has none. */
  #keyOf(binding: LogBinding): string | null {
    const [key] = this.#options.keymap.keysOf(binding);
    return key === undefined ? null : keyText(key);
  }

  mouse(event: MouseEvent): boolean {
    if (event.action === 'wheel-up') this.#view.viewport.scroll(-wheelRows);
    else if (event.action === 'wheel-down') this.#view.viewport.scroll(wheelRows);
    else if (event.button !== 'left') return false;
    else if (event.action === 'press') return this.#press(event.row);
    else if (event.action === 'drag') this.#drag(event.row);
    else return false;
    return true;
  }

  /** A click that only gives the pane the focus does not stop it from following. */
  #press(row: number): boolean {
    this.#pressed = this.#view.lineAt(row);
    return !this.#view.viewport.isFollowing && this.#view.selectFrom(this.#pressed);
  }

  #drag(row: number): void {
    if (!this.#view.selection.isActive) this.#view.selectFrom(this.#pressed);
    this.#view.extendTo(row);
  }

  paste(text: string): boolean {
    if (this.#prompt === null) return false;
    this.#prompt.type(text);
    return true;
  }

  close(): void {
    this.#feed.close();
  }
}
