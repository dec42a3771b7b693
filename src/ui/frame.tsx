/** Draws whole frames. It combines what React draws and what the log pane draws into the rows of the screen. */

import type { WriteFacts } from '../chaos/load/write-facts.ts';
import { isEtcd, type Observation } from '../supervisor/observe/model.ts';
import { DialogBox } from './components/dialog.tsx';
import { type Keymap, keyText } from './input/keymap.ts';
import type { Pane } from './pane.ts';
import { commandText } from './source.ts';
import { Surface } from './surface.tsx';
import { overlayRow, padRow, sliceRow, visibleWidth } from './terminal/ansi.ts';
import { type StyleName, type Theme, themeOf } from './theme.ts';
import { panelRows, panelView } from './tour/panel.ts';
import type { Texts } from './tour/texts.ts';
import { lessonOf } from './tour/tour-state.ts';
import { abilityOf } from './view-model/ability.ts';
import { headerLine, type KeyBarView, keyBarView, statusLine, titleLine } from './view-model/chrome.ts';
import { dialogView } from './view-model/dialog.ts';
import type { Playback } from './view-model/help.ts';
import {
  type Layout,
  layoutOf,
  type Rect,
  type Section,
  type SectionName,
  type Size,
  type ViewName,
} from './view-model/layout.ts';
import { type Line, printable, span } from './view-model/line.ts';
import { linksView } from './view-model/links.ts';
import { type MembersTopic, membersView, rowNames } from './view-model/members.ts';
import { evidenceRows, narrationView } from './view-model/narration.ts';
import { hasCluster } from './view-model/offers.ts';
import { type ProcessScreen, screenRows } from './view-model/process-screen.ts';
import { raftLogLines, raftLogsLegend, raftMembers } from './view-model/raft-logs.ts';
import { placeOf, stepsAround } from './view-model/steps.ts';
import {
  laneOwners,
  type ShownSteps,
  type TimelineView,
  timelineTitle,
  timelineView,
  windowOf,
} from './view-model/timeline.ts';
import type { Context, UiState } from './view-model/ui-state.ts';

export interface FrameInput {
  readonly title: string;
  /** What is shown. */
  readonly observation: Observation;
  /** What is known now. */
  readonly newest: Observation;
  /** The writes of the gentle load, oldest first. */
  readonly writes: readonly WriteFacts[];
  /** Drawn in place of the log lines. */
  readonly processScreen?: ProcessScreen | null;
  readonly state: UiState;
  readonly size: Size;
}

/** What stays the same while the dashboard is open. */
export interface FrameSetting {
  readonly keymap: Keymap;
  /** Null if the run keeps no history that could be shown. */
  readonly pane: Pane | null;
  /** The flags that select this run on the command line. */
  readonly named: readonly string[];
  /** Local time minus UTC, in minutes. */
  readonly offsetMinutes: number;
  /** True if the run is a recording. */
  readonly isOver: boolean;
  /** True if another process supervises the run. */
  readonly isJoined?: boolean;
  /** The words of the tour, if there is one. */
  readonly texts: Texts | null;
}

export interface Drawn {
  readonly rows: readonly string[];
  /** The context that keys and clicks refer to. */
  readonly around: Context;
}

/** The columns of the title `Members` and the lines around it. */
const membersFrameColumns = 14;
/** A slide also needs two rows for each member. If they do not fit, its panel is shorter. */
const slideRowsBesideMembers = 18;
const crowdedPanelRows = 5;
const noPane: Line = [span('No log lines: this run keeps no history of them.', 'dim')];
const titles: Readonly<Record<SectionName, string>> = {
  members: 'Members',
  timeline: 'Leadership',
  raft: 'Raft logs',
  links: 'Links',
  logs: 'Logs',
};
const titlesWithoutCluster = { ...titles, members: 'Processes', timeline: 'Timeline' };

export class Frame {
  readonly #setting: FrameSetting;
  readonly #surfaces = new Map<string, Surface>();
  #paneKey = '';
  #paneRows: readonly string[] = [];
  #paneIsStale = true;

  constructor(setting: FrameSetting) {
    this.#setting = setting;
  }

  /** Call this when the pane has other rows than at the last draw. */
  paneChanged(): void {
    this.#paneIsStale = true;
  }

  draw({ title, observation, newest, writes, processScreen = null, state, size }: FrameInput): Drawn {
    const { keymap, pane } = this.#setting;
    const theme = themeOf(state.theme);
    const timelineOf = this.#timelines({ observation, newest, writes, state });
    const hasLogs = observation.processes.some(({ member }) => member?.log !== undefined);
    const contents = {
      processes: rowNames(observation).length,
      members: laneOwners(observation, windowOf(state.window, observation)).length,
      hasLoad: writes.length > 0,
      // Logs are sampled, so they would contradict the steps of a replay.
      raftLogs:
        state.frozen === null && (!isSlide(state) || hasLogs) ? raftMembers(observation, state.selected).length : 0,
      isSlide: isSlide(state),
      hasEvidence: state.narration?.evidence !== undefined,
      hasOnlyEtcds: observation.processes.every(isEtcd),
      // Steps and the tour must not move what people are reading.
      ...(state.frozen === null && !hasPanel(state) && { timelineRows: (body: Size) => timelineOf(body).lines.length }),
    };
    const zoomed = state.zoomed ? state.focus : null;
    const layout = layoutOf(size, shownView(state), zoomed, contents, panelRowsOf(state, size, contents.raftLogs));
    const place = { observation, newest, writes, processScreen, state, theme, timelineOf };
    const bars = this.#bars(title, place, layout);
    const screen = new Rows(layout);
    screen.put(layout.header, bars.header);
    screen.put(layout.panel, this.#panel(layout.panel, place));
    let members: { shown: readonly number[]; row: number } = { shown: [], row: 0 };
    for (const section of layout.sections) {
      const { name, rect } = section;
      const drawn = this.#section(section, place);
      screen.put(rect, drawn.rows);
      if (name === 'members') members = { shown: drawn.shown, row: rect.row + (rect.height > 2 ? 2 : 1) };
    }
    screen.put(layout.status, bars.status);
    screen.put(layout.keys, bars.keys);
    let helpScrollMax = 0;
    if (state.dialog !== null) {
      const view = dialogView(state.dialog, newest, keymap, pane !== null, layout, this.#playback(state));
      const rows = this.#surface('dialog').draw(
        JSON.stringify(view),
        () => <DialogBox view={view} />,
        view.width,
        view.height,
        theme,
      );
      screen.lay(rows, view);
      helpScrollMax = view.scrollMax;
    }
    const around: Context = {
      observation,
      newest,
      isOver: this.#setting.isOver,
      isJoined: this.#setting.isJoined ?? false,
      named: this.#setting.named,
      layout,
      keymap,
      shownProcesses: members.shown,
      firstProcessRow: members.row,
      helpScrollMax,
      keyBar: bars.hits,
      inputModes: processScreen?.modes,
    };
    // A screen below the smallest layout is cropped: text beyond the last column would overwrite that column.
    const rows = screen.rows.slice(0, size.height);
    return { rows: size.width < layout.width ? rows.map((row) => sliceRow(row, 0, size.width)) : rows, around };
  }

  /** Renders help off screen, so that the first dialog need not wait until its code is compiled. */
  warmUp(input: FrameInput): void {
    this.draw({ ...input, state: { ...input.state, dialog: { type: 'help', scroll: 0 } } });
  }

  close(): void {
    for (const surface of this.#surfaces.values()) surface.close();
  }

  #playback(state: UiState): Playback {
    if (isSlide(state)) return 'slides';
    return this.#setting.isOver ? 'replay' : 'live';
  }

  #bars(
    title: string,
    { observation, state, theme }: Place,
    { width, header, status, keys }: Layout,
  ): { header: readonly string[]; status: readonly string[]; keys: readonly string[]; hits: KeyBarView['hits'] } {
    const { keymap, isOver, named } = this.#setting;
    const command = state.lastAction === null || state.typing !== null ? null : commandText(state.lastAction, named);
    const copyKey = keymap.keysOf('copy').slice(0, 1).map(keyText)[0] ?? null;
    const selected = observation.processes.find((process) => process.name === state.selected) ?? null;
    const situation = {
      selected,
      hasFaults: observation.faults.length > 0,
      hasRelay: observation.calls !== undefined,
      isTyping: state.typing !== null,
      isOver,
      isFrozen: state.frozen !== null,
      isPlaying: state.narration?.position?.isPlaying,
    };
    // Nobody can connect to a recording, the tour has clients of its own, and a dialog would cover half of the line.
    const urls =
      isOver || hasPanel(state) || state.dialog !== null
        ? []
        : observation.processes.flatMap((process) => process.member?.clientUrl || []);
    const bar = keyBarView(state.focus, situation, keymap, width);
    const line = (name: string, text: Line, rect: Rect) => this.#line(name, text, rect.width, theme);
    return {
      header: line('header', headerLine(title, observation, state.view, width), header),
      status: line('status', statusLine(state.notice, command, copyKey, width, urls), status),
      keys: line('keys', bar.line, keys),
      hits: bar.hits,
    };
  }

  #panel(rect: Rect, { newest, state, theme }: Place): readonly string[] {
    const { texts } = this.#setting;
    const { tour, narration } = state;
    if (rect.height === 0) return [];
    const shown = narration ? narrationView(narration, rect) : tour && texts && panelView(tour, newest, texts, rect);
    if (shown === null) return [];
    const view = { ...shown, width: rect.width, height: rect.height };
    return this.#surface('tour').drawSection(view, theme);
  }

  /** Returns a function that arranges the timeline for a size. The layout and the section ask for the same size. */
  #timelines({ observation, newest, writes, state }: Omit<FrameInput, 'title' | 'size'>): Place['timelineOf'] {
    const { frozen } = state;
    const all = frozen === null ? [] : stepsAround(frozen, newest);
    const steps = frozen === null ? null : { all, at: placeOf(frozen, all), newest };
    const window = frozen === null ? state.window : { ...state.window, endMs: observation.atMs };
    const views = new Map<string, TimelineView>();
    return (body) => {
      const key = `${body.width} ${body.height}`;
      const view =
        views.get(key) ??
        timelineView(
          observation,
          window,
          steps,
          body,
          this.#setting.offsetMinutes,
          writes,
          this.#replayKey(state),
          state.narration !== undefined,
        );
      views.set(key, view);
      return { ...view, steps };
    };
  }

  #section(
    { name, rect, spareRows = 0 }: Section,
    place: Place,
  ): { rows: readonly string[]; shown: readonly number[] } {
    const { observation, newest, writes, state, theme } = place;
    const { width } = rect;
    const body = { width, height: rect.height - 1 };
    const focused = hasFocus(name, state);
    const draw = (lines: readonly Line[], right: string, shown: readonly number[] = [], style: StyleName = 'dim') => {
      const title = titleLine(
        (hasCluster(newest) ? titles : titlesWithoutCluster)[name],
        right === '' ? [] : [span(right, style)],
        width,
        focused,
      );
      const view = { title, lines, width, height: rect.height };
      return { rows: this.#surface(name).drawSection(view, theme), shown };
    };
    switch (name) {
      case 'members': {
        const view = membersView(observation, state.selected, body.width, body.height, topicOf(state));
        const hidden = view.total > view.rows.length ? `${view.rows.length} of ${view.total} shown` : '';
        const ability = abilityOf(observation);
        const able = ability?.text ?? '';
        const both = [hidden, able].filter((text) => text !== '').join(' · ');
        // What the cluster can do is worth more than how many rows there would be.
        const caption = able !== '' && both.length > width - membersFrameColumns ? able : both;
        const lines = view.header === null ? view.rows : [view.header, ...view.rows];
        return draw(lines, caption, view.shown, ability?.style);
      }
      case 'timeline': {
        const { steps, ...view } = place.timelineOf({ width, height: body.height + spareRows });
        if (steps !== null) return draw(view.lines, `step ${steps.at + 1} of ${steps.all.length}`, [], 'warn');
        return draw(view.lines, timelineTitle(observation, writes, view.range, width));
      }
      case 'raft':
        return draw(raftLogLines(raftMembers(observation, state.selected), body), raftLogsLegend);
      case 'links':
        return draw(linksView(observation, body, isSlide(state)).lines, isSlide(state) ? '' : 'round trip');
      case 'logs':
        return { rows: this.#processScreen(rect, place) ?? this.#logs(rect, place), shown: [] };
    }
  }

  /** Null while the key would go to a process or to the log pane. */
  #replayKey(state: UiState): string | null {
    const { focus, typing } = state;
    const { keymap } = this.#setting;
    const key = keymap.keysOf('freeze').find((key) => focus !== 'logs' || keymap.logBindingOf(key) === null);
    return key === undefined || typing !== null || isSlide(state) ? null : keyText(key);
  }

  #processScreen({ width, height }: Rect, { processScreen, state, theme }: Place): readonly string[] | null {
    if (processScreen === null) return null;
    const { keymap, pane } = this.#setting;
    const isTyping = state.typing !== null;
    const [logsKey] = isTyping || pane === null ? [] : keymap.keysOf('logs');
    const hint = logsKey === undefined ? [] : [span(`${keyText(logsKey)} shows its log`, 'dim')];
    const title = titleLine(`Screen of ${printable(processScreen.name)}`, hint, width, isTyping);
    return [
      ...this.#line('screen', title, width, theme),
      ...screenRows(processScreen, { width, height: height - 1 }, isTyping, theme),
    ];
  }

  /** Draws the log pane. React draws only its title, because the rows below change with every line of a flood. */
  #logs(rect: Rect, { state, theme }: Place): readonly string[] {
    const { pane } = this.#setting;
    const { width } = rect;
    const height = rect.height - 1;
    const focused = hasFocus('logs', state);
    const title = titleLine(titles.logs, [], width, focused);
    const [rule = ''] = this.#line('logs', title, width, theme);
    if (pane === null) return [rule, ...this.#line('no-logs', noPane, width, theme)];
    const isBrief = state.view === 'overview' && !state.zoomed;
    const key = `${width},${height},${theme.name},${focused},${isBrief}`;
    if (this.#paneIsStale || key !== this.#paneKey) {
      const statusWidth = Math.max(1, width - 12);
      // The rows come first, because drawing them settles what the status says about them.
      const rows = pane.rows(width, height, theme, isBrief).slice(0, height);
      this.#paneKey = key;
      this.#paneIsStale = false;
      this.#paneRows = [withStatus(rule, pane.status(statusWidth, theme), width, theme, focused), ...rows];
    }
    return this.#paneRows;
  }

  #line(name: string, line: Line, width: number, theme: Theme): readonly string[] {
    return this.#surface(name).drawSection({ title: line, lines: [], width, height: 1 }, theme);
  }

  #surface(name: string): Surface {
    return this.#surfaces.getOrInsertComputed(name, () => new Surface());
  }
}

interface Place {
  readonly observation: Observation;
  readonly newest: Observation;
  readonly writes: readonly WriteFacts[];
  readonly processScreen: ProcessScreen | null;
  readonly state: UiState;
  readonly theme: Theme;
  timelineOf(body: Size): TimelineView & { readonly steps: ShownSteps | null };
}

function hasPanel({ tour, narration }: UiState): boolean {
  return tour !== null || narration !== undefined;
}

function panelRowsOf(state: UiState, { width, height }: Size, raftLogs: number): number {
  if (!hasPanel(state)) return 0;

  const isCrowded = isSlide(state) && height < slideRowsBesideMembers + 2 * raftLogs;
  const usualRows = isCrowded ? crowdedPanelRows : panelRows;
  return Math.max(usualRows, state.narration === undefined ? 0 : evidenceRows(state.narration, width));
}

function isSlide({ narration }: UiState): boolean {
  return narration?.position !== undefined;
}

function topicOf(state: UiState): MembersTopic {
  return state.view !== 'leadership' ? 'usage' : isSlide(state) ? 'votes' : 'both';
}

function shownView({ view, tour }: UiState): ViewName {
  return view === 'overview' && tour !== null && lessonOf(tour)?.showsRaftLogs ? 'leadership' : view;
}

/** Input to a process is echoed in the logs. */
function hasFocus(name: SectionName, { focus, typing }: UiState): boolean {
  return name === (typing === null ? focus : 'logs');
}

/** Puts the pane's own status at the right end of its title. */
function withStatus(rule: string, status: string, width: number, theme: Theme, focused: boolean): string {
  if (status === '') return rule;
  const words = ` ${status} ${theme.paint(focused ? 'accent' : 'border', focused ? '━' : '─')}`;
  const wordsWidth = Math.min(width, visibleWidth(words));
  return overlayRow(rule, words, width - wordsWidth, wordsWidth, width);
}

/** The rows of a screen, which are filled part by part. Parts that stand side by side are added from left to right. */
class Rows {
  readonly rows: string[];
  readonly #width: number;
  readonly #height: number;

  constructor({ width, height }: Size) {
    this.#width = width;
    this.#height = height;
    this.rows = new Array<string>(height).fill('');
  }

  put(rect: Rect, rows: readonly string[]): void {
    for (let at = 0; at < rect.height; at++) {
      const row = rows[at] ?? '';
      const before = this.rows[rect.row + at] ?? '';
      this.rows[rect.row + at] = rect.column === 0 ? row : `${padRow(before, rect.column)}\x1b[0m${row}`;
    }
  }

  /** Overlays rows on the centre of the screen. */
  lay(rows: readonly string[], { width, height }: Size): void {
    const top = Math.max(0, Math.floor((this.#height - height) / 2));
    const column = Math.max(0, Math.floor((this.#width - width) / 2));
    for (let at = 0; at < Math.min(height, this.#height); at++) {
      const under = this.rows[top + at] ?? '';
      this.rows[top + at] = overlayRow(under, rows[at] ?? '', column, width, this.#width);
    }
  }
}
