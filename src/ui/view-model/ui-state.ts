/** The state of the dashboard that the user controls, and how keys and clicks change it. Pure. */

import { unreachable } from '../../base/assert.ts';
import type { Observation, ProcessFacts } from '../../supervisor/observe/model.ts';
import type { InputModes } from '../../supervisor/process/leader.ts';
import type { Binding } from '../input/bindings.ts';
import type { InputEvent, KeyEvent, MouseEvent } from '../input/event.ts';
import { keyText } from '../input/keymap.ts';
import { typedText } from '../input/typed-text.ts';
import { commandText, type DashboardAction, type Narration } from '../source.ts';
import { type ThemeName, themeNames } from '../theme.ts';
import type { TourState } from '../tour/tour-state.ts';
import { type ActionBinding, type Choice, intentOf, isAlive } from './actions.ts';
import { addressesOf, browserUrl } from './addresses.ts';
import {
  type Dialog,
  type DialogContext,
  type DialogStep,
  pasteInto,
  pointAtDialog,
  stepDialog,
} from './dialog-state.ts';
import { lastElection } from './last-election.ts';
import { type Layout, type SectionName, sectionAt, type ViewName, viewNames } from './layout.ts';
import { rowNames } from './members.ts';
import { isOffered } from './offers.ts';
import { relayIntent } from './relay-actions.ts';
import { placeOf, type Replayed, type Stop, stepsAround, stepsOf } from './steps.ts';
import { defaultZoom, type TimelineWindow, windowOf, zoomLevels } from './timeline.ts';
import { editLine, type LineEdit, promptText } from './typed-line.ts';

/** What the status line says. */
export interface Notice {
  readonly text: string;
  readonly level: 'info' | 'busy' | 'done' | 'failed';
}

export interface UiState {
  readonly view: ViewName;
  readonly focus: SectionName;
  readonly zoomed: boolean;
  /** The part that gets the focus when the zoom ends. */
  readonly zoomedFrom: SectionName;
  /** The name of the selected process or service. Null until there is one. */
  readonly selected: string | null;
  /** The process whose log lines are shown, because the user has selected it. Null shows all. */
  readonly logsOf: string | null;
  readonly window: TimelineWindow;
  /** The moment that is shown while the run goes on, and the step that happened then. Null shows the present. */
  readonly frozen: Stop | null;
  readonly dialog: Dialog | null;
  /** The process that gets the keys, until the user leaves it. */
  readonly typing: string | null;
  /** The line that Enter sends to that process, if it runs on pipes. Null if it has a terminal, which gets each key. */
  readonly typedLine: string | null;
  /** True while that process is down. The user may not have noticed, so the keys still must not act on the run. */
  readonly discardsInput: boolean;
  readonly theme: ThemeName;
  readonly notice: Notice | null;
  /** The last action, which can be copied. */
  readonly lastAction: DashboardAction | null;
  /** Null if there is no tour. */
  readonly tour: TourState | null;
  /** Present while a scenario plays. */
  readonly narration?: Narration;
}

export type UiEffect =
  | { readonly type: 'act'; readonly action: DashboardAction }
  | { readonly type: 'copy'; readonly text: string }
  /** Send the text to the terminal or standard input of this process. */
  | { readonly type: 'type'; readonly into: string; readonly text: string }
  /** Show the log lines of this process, or of all. The pane's own filter may have changed since the last request. */
  | { readonly type: 'show-logs'; readonly of: string | null }
  /** Show this process's prompts and input. */
  | { readonly type: 'show-answered'; readonly name: string }
  /** Show the address in a browser. */
  | { readonly type: 'open'; readonly url: string }
  /** Find out where the process listens now, and show its main address in a browser. */
  | { readonly type: 'open-process'; readonly name: string }
  | { readonly type: 'quit' | 'suspend' | 'redraw' | 'search' | 'load' };

export interface UiTransition {
  readonly state: UiState;
  readonly effects: readonly UiEffect[];
}

/** What is on the screen when the user does something. */
export interface Context extends DialogContext {
  readonly observation: Observation;
  /** What is known now, even if an earlier moment is on the screen. */
  readonly newest: Observation;
  /** True for a recording. */
  readonly isOver: boolean;
  /** True if quitting stops nothing, because another process supervises the run. */
  readonly isJoined?: boolean;
  /** The flags that select this run on the command line. */
  readonly named: readonly string[];
  readonly layout: Layout;
  /** The indexes of the processes in the table, and the row of the screen that the first one is on. */
  readonly shownProcesses: readonly number[];
  readonly firstProcessRow: number;
  /** The keys of the key bar with their columns, for clicks. */
  readonly keyBar: readonly { readonly from: number; readonly to: number; readonly key: string }[];
  /** The modes of the process whose screen is shown. */
  readonly inputModes?: InputModes | undefined;
}

export function initialState(theme: ThemeName): UiState {
  return {
    view: 'overview',
    focus: 'members',
    zoomed: false,
    zoomedFrom: 'members',
    selected: null,
    logsOf: null,
    window: { zoom: defaultZoom, endMs: null },
    frozen: null,
    dialog: null,
    typing: null,
    typedLine: null,
    discardsInput: false,
    theme,
    notice: null,
    lastAction: null,
    tour: null,
  };
}

/** Returns a state that fits the observation: the selected process exists, and the focused part is visible. */
export function settle(state: UiState, observation: Observation, layout: Layout): UiState {
  const { processes } = observation;
  const names = rowNames(observation);
  const selected = names.find((name) => name === state.selected) ?? names[0] ?? null;
  const shown = layout.sections.map((section) => section.name);
  const focus = shown.includes(state.focus) ? state.focus : (shown[0] ?? 'members');
  const { typing } = state;
  const discardsInput = typing !== null && !processes.some((process) => receivesKeys(process, state));
  if (selected === state.selected && focus === state.focus && discardsInput === state.discardsInput) return state;
  const settled = { ...state, selected, focus, discardsInput };
  if (typing === null || discardsInput === state.discardsInput) return settled;
  return withNotice(settled, discardsInput ? `${typing} has ended: keys are ignored` : `You type into ${typing} again`);
}

/** Typing outlasts a restart, because keys that are meant for a debugger must not act on the run. */
function receivesKeys({ name, state, tty, pid }: ProcessFacts, { typing, typedLine }: UiState): boolean {
  return name === typing && state !== 'stopped' && (tty || state === 'stopping' || pid === null || typedLine !== null);
}

export function update(state: UiState, event: InputEvent, context: Context): UiTransition {
  const { dialog, typing } = state;
  if (typing !== null) {
    if (event.type === 'mouse') {
      // A click on the process may only focus this window, so it does not end typing.
      const isElsewhere = sectionAt(context.layout, event.row, event.column) !== 'logs';
      return only(
        event.action === 'press' && isElsewhere
          ? withNotice({ ...state, typing: null }, `You have left ${typing}: keys control the dashboard again`)
          : state,
      );
    }
    if (event.type === 'key' && context.keymap.typingBindingOf(event.key) === 'type-end')
      return only({ ...state, typing: null, notice: null });
    if (state.discardsInput)
      return only(event.type === 'key' && event.key === 'ctrl-c' ? { ...state, typing: null, notice: null } : state);
    if (state.typedLine !== null) return typeLine(state, typing, editLine(state.typedLine, event), context);
    return { state, effects: [{ type: 'type', into: typing, text: typedText(event, context.inputModes) }] };
  }
  switch (event.type) {
    case 'key':
      if (dialog === null || isEverywhere(event, dialog, context))
        return onKey({ ...state, dialog: null }, event, context);
      return after(state, stepDialog(dialog, event, context), context);
    case 'mouse':
      if (dialog === null) return onMouse(state, event, context);
      return after(state, pointAtDialog(dialog, event, context), context);
    case 'paste':
      return only(dialog === null ? state : { ...state, dialog: pasteInto(dialog, event.text) });
    default:
      return unreachable(event);
  }
}

/** Whether a key does the same in this dialog as elsewhere. */
function isEverywhere({ key }: KeyEvent, dialog: Dialog, { keymap }: Context): boolean {
  const binding = keymap.bindingOf(key);
  const leavesText = dialog.type === 'palette' && keymap.textBindingOf(key) === 'text-cancel';
  return (key === 'ctrl-c' && binding === 'quit' && !leavesText) || (key === 'ctrl-z' && binding === 'suspend');
}

function after(state: UiState, step: DialogStep, context: Context): UiTransition {
  const closed = { ...state, dialog: null };
  switch (step.type) {
    case 'show':
      return only({ ...state, dialog: step.dialog });
    case 'close':
      return only(closed);
    case 'choose':
      return step.sure ? act(closed, step.choice, context) : choose(closed, step.choice, context);
    case 'perform':
      return perform(closed, step.binding, context);
    case 'go-to':
      return select(closed, context.newest, rowNames(context.newest).indexOf(step.process));
    case 'quit':
      return { state: closed, effects: [{ type: 'quit' }] };
    default:
      return unreachable(step);
  }
}

function only(state: UiState): UiTransition {
  return { state, effects: [] };
}

function onKey(state: UiState, { key }: KeyEvent, context: Context): UiTransition {
  const binding = context.keymap.bindingOf(key);
  // Ctrl-C means it, here as in any program.
  if (binding === 'quit' && key === 'ctrl-c') return { state, effects: [{ type: 'quit' }] };
  return binding === null ? only(state) : perform(state, binding, context);
}

function perform(state: UiState, binding: Binding, context: Context): UiTransition {
  const { observation, layout } = context;
  // Any recording has steps to go through.
  if (!context.isOver && !isOffered(binding, context.newest))
    return only(withNotice(state, 'That key is for clusters, and this run has none.'));
  switch (binding) {
    case 'quit':
      // During shutdown, the key kills the remaining processes. A replay has no processes to stop.
      return !context.isOver && !context.isJoined && context.newest.processes.some(isAlive)
        ? only({ ...state, dialog: { type: 'quit' } })
        : { state, effects: [{ type: 'quit' }] };
    case 'suspend':
      return { state, effects: [{ type: 'suspend' }] };
    case 'redraw':
      return { state, effects: [{ type: 'redraw' }] };
    case 'help':
      return only({ ...state, dialog: { type: 'help', scroll: 0 } });
    case 'palette':
      return only({ ...state, dialog: { type: 'palette', query: '', index: null, observation: context.newest } });
    case 'theme': {
      const next = themeNames[(themeNames.indexOf(state.theme) + 1) % themeNames.length] ?? state.theme;
      return only({ ...state, theme: next, notice: { level: 'info', text: `theme: ${next}` } });
    }
    case 'overview':
    case 'leadership':
    case 'links':
    case 'logs':
      return only(withView(state, binding));
    case 'focus-next':
      return only(moveFocus(state, context, 1));
    case 'focus-previous':
      return only(moveFocus(state, context, -1));
    case 'output':
      if (state.focus !== 'members' || context.isOver) return only(toggleZoom(state));
      return {
        state: { ...state, zoomed: true, zoomedFrom: 'members', focus: 'logs', logsOf: state.selected },
        effects: [{ type: 'show-logs', of: state.selected }],
      };
    case 'zoom':
      return only(toggleZoom(state));
    case 'back':
      if (state.frozen !== null && !context.isOver) return only({ ...state, frozen: null });
      if (state.zoomed) return only(toggleZoom(state));
      return {
        state: { ...state, view: 'overview', notice: null, logsOf: null },
        effects: state.logsOf === null ? [] : [{ type: 'show-logs', of: null }],
      };
    case 'up':
      return moveSelection(state, observation, -1);
    case 'down':
      return moveSelection(state, observation, 1);
    case 'search': {
      const hasLogs = layout.sections.some(({ name }) => name === 'logs');
      return { state: hasLogs ? { ...state, focus: 'logs' } : withView(state, 'logs'), effects: [{ type: 'search' }] };
    }
    case 'freeze':
      return only(state.frozen === null || context.isOver ? freeze(state, context) : { ...state, frozen: null });
    case 'earlier':
      return only(state.frozen === null ? scroll(state, observation, -0.25) : stepBy(state, context, -1));
    case 'later':
      return only(state.frozen === null ? scroll(state, observation, 0.25) : stepBy(state, context, 1));
    case 'first':
      if (state.frozen !== null) return only(stepBy(state, context, Number.NEGATIVE_INFINITY));
      return only({ ...state, window: { ...state.window, endMs: observation.startedMs } });
    case 'live':
      if (state.frozen !== null && context.isOver) return only(stepBy(state, context, Number.POSITIVE_INFINITY));
      return only({ ...state, frozen: null, window: { ...state.window, endMs: null } });
    case 'closer':
      return only(zoomBy(state, -1));
    case 'wider':
      return only(zoomBy(state, 1));
    case 'copy': {
      if (state.lastAction === null) return only(withNotice(state, 'No command to copy: perform an action first.'));
      const text = commandText(state.lastAction, context.named);
      return { state: withNotice(state, `copied: ${text}`), effects: [{ type: 'copy', text }] };
    }
    case 'load':
      return { state, effects: [{ type: 'load' }] };
    case 'type':
      return typeInto(state, context);
    case 'open':
      return openAddress(state, context);
    case 'kill':
    case 'kill-leader':
    case 'pause':
    case 'partition':
    case 'delay':
    case 'loss':
    case 'disk':
    case 'move-leader':
    case 'heal':
    case 'heal-all':
    case 'undo':
    case 'stop':
    case 'restart':
      return followIntent(state, binding, context);
    default:
      return unreachable(binding);
  }
}

function toggleZoom(state: UiState): UiState {
  return state.zoomed
    ? { ...state, zoomed: false, focus: state.zoomedFrom }
    : { ...state, zoomed: true, zoomedFrom: state.focus };
}

/** Lets the user type into the selected process. */
function typeInto(state: UiState, { newest, isOver, layout, keymap }: Context): UiTransition {
  const process = newest.processes.find((process) => process.name === state.selected);
  if (process === undefined || isOver) return only(withNotice(state, 'No running process accepts input.'));
  const { name, pid, tty } = process;
  if (pid === null) return only(withNotice(state, `${name} is not running.`));
  const shown = layout.sections.some((section) => section.name === 'logs') ? state : withView(state, 'logs');
  const [end = ''] = keymap.keysOf('type-end');
  const text = `You type into ${name}${tty ? '' : ', and Enter sends the line'}; ${keyText(end)} comes back`;
  return {
    state: { ...withNotice(shown, text), typing: name, typedLine: tty ? null : '', logsOf: name, frozen: null },
    effects: [{ type: 'show-answered', name }],
  };
}

/** A pipe has no echo, so the notice shows the line. Nor does it carry signals, so Ctrl-C only ends typing. */
function typeLine(state: UiState, into: string, edit: LineEdit | null, { layout }: Context): UiTransition {
  if (edit === null) return only({ ...state, typing: null, notice: null });
  const { line, sent } = edit;
  return {
    state: { ...withNotice(state, promptText(into, line, layout.width)), typedLine: line },
    effects: sent === '' ? [] : [{ type: 'type', into, text: sent }],
  };
}

function openAddress(state: UiState, { newest, isOver }: Context): UiTransition {
  const process = newest.processes.find((process) => process.name === state.selected);
  if (process === undefined || isOver || process.pid === null)
    return only(withNotice(state, 'No running process has an address.'));
  const { name, member, listening } = process;
  // The last scan may be a minute old, and a server often opens its main port last.
  if (listening !== undefined && !member?.clientUrl) return { state, effects: [{ type: 'open-process', name }] };
  const [address] = addressesOf(process);
  const url = member?.clientUrl ? `${member.clientUrl}/health` : address && browserUrl(address);
  if (url === undefined) return only(withNotice(state, `${name} has no PORT, so its address is not known.`));
  return { state: withNotice(state, `Opening ${url}`), effects: [{ type: 'open', url }] };
}

function withNotice(state: UiState, text: string): UiState {
  return { ...state, notice: { level: 'info', text } };
}

/** Shows a view. Choosing the same view again ends the zoom. */
function withView(state: UiState, view: ViewName): UiState {
  const main: Readonly<Record<ViewName, SectionName>> = {
    overview: 'members',
    leadership: 'timeline',
    links: 'links',
    logs: 'logs',
  };
  return { ...state, view, zoomed: false, focus: main[view] };
}

function moveFocus(state: UiState, { layout, newest }: Context, by: number): UiState {
  if (state.zoomed) {
    const views = viewNames.filter((name) => isOffered(name, newest));
    const next = views[(views.indexOf(state.view) + by + views.length) % views.length] ?? 'overview';
    return withView(state, next);
  }
  const shown = layout.sections.map((section) => section.name);
  const next = shown[(shown.indexOf(state.focus) + by + shown.length) % shown.length];
  return { ...state, focus: next ?? state.focus };
}

function moveSelection(state: UiState, observation: Observation, by: number): UiTransition {
  const names = rowNames(observation);
  const at = names.indexOf(state.selected ?? '');
  return select(state, observation, Math.max(0, Math.min(names.length - 1, at + by)));
}

/** Selects a row of the table. A service has no output, so it shows the lines of all processes. */
function select(state: UiState, observation: Observation, row: number): UiTransition {
  const selected = rowNames(observation)[row];
  if (selected === undefined) return only(state);
  const logsOf = observation.processes[row]?.name ?? null;
  return { state: { ...state, selected, logsOf }, effects: [{ type: 'show-logs', of: logsOf }] };
}

/** Scrolls by a share of the window. At the right end, the timeline follows the present again. */
function scroll(state: UiState, observation: Observation, share: number): UiState {
  const { fromMs, toMs } = windowOf(state.window, observation);
  const endMs = toMs + share * (toMs - fromMs);
  return { ...state, window: { ...state.window, endMs: endMs >= observation.atMs ? null : endMs } };
}

/** Shows the first step of the last election, or the last thing that happened if there was none. */
export function freeze(state: UiState, { newest }: Pick<Context, 'newest'>): UiState {
  const only = lastElection(newest);
  const shown = withView(state, 'leadership');
  if (only === null) return at(shown, stepsOf(newest), Number.POSITIVE_INFINITY);
  return at(shown, stepsAround({ only }, newest), 0, only);
}

/** A step back from the first step of an election shows all steps. In a recording, so does a step on from its last. */
function stepBy(state: UiState, { newest, isOver }: Pick<Context, 'newest' | 'isOver'>, by: number): UiState {
  const { frozen } = state;
  if (frozen === null) return state;
  const { only } = frozen;
  const steps = stepsAround(frozen, newest);
  const wanted = placeOf(frozen, steps) + by;
  if (only === undefined || (wanted >= 0 && (wanted < steps.length || !isOver))) return at(state, steps, wanted, only);
  const all = stepsOf(newest);
  return at(state, all, all.filter(({ atMs }) => atMs < only.fromMs).length + wanted);
}

function at(state: UiState, steps: readonly { readonly atMs: number }[], wanted: number, only?: Replayed): UiState {
  const step = Math.max(0, Math.min(wanted, steps.length - 1));
  const atMs = steps[step]?.atMs;
  return atMs === undefined
    ? withNotice(state, 'Nothing has happened yet.')
    : { ...state, frozen: { atMs, step, ...(only && { only }) } };
}

function zoomBy(state: UiState, by: number): UiState {
  const zoom = Math.max(0, Math.min(zoomLevels.length - 1, state.window.zoom + by));
  return { ...state, window: { ...state.window, zoom } };
}

function followIntent(state: UiState, binding: ActionBinding, context: Context): UiTransition {
  const process = context.newest.processes.find((process) => process.name === state.selected) ?? null;
  const intent =
    relayIntent(binding, state.selected ?? '', context.newest) ?? intentOf(binding, process, context.newest);
  switch (intent.type) {
    case 'nothing':
      return only(withNotice(state, intent.reason));
    case 'choose':
      return only({ ...state, dialog: { type: 'menu', title: intent.title, choices: intent.choices, index: 0 } });
    case 'do':
      return choose(state, intent.choice, context);
    default:
      return unreachable(intent);
  }
}

function choose(state: UiState, choice: Choice, context: Context): UiTransition {
  if (choice.question !== null) return only({ ...state, dialog: { type: 'confirm', choice } });
  return act(state, choice, context);
}

function act(state: UiState, { action }: Choice, context: Context): UiTransition {
  const notice: Notice = { level: 'busy', text: commandText(action, context.named) };
  return { state: { ...state, dialog: null, lastAction: action, notice }, effects: [{ type: 'act', action }] };
}

/** Shows the result of an action. While the user types, only a failure replaces the notice about that. */
export function withResult(state: UiState, notice: Notice): UiState {
  return state.typing === null || notice.level === 'failed' ? { ...state, notice } : state;
}

function onMouse(state: UiState, event: MouseEvent, context: Context): UiTransition {
  const { layout, observation } = context;
  const section = sectionAt(layout, event.row, event.column);
  if (event.action === 'wheel-up' || event.action === 'wheel-down') {
    const by = event.action === 'wheel-up' ? -1 : 1;
    if (section === 'members') return moveSelection(state, observation, by);
    return only(section === 'timeline' ? scroll(state, observation, by * 0.25) : state);
  }
  if (event.action !== 'press' || event.button !== 'left' || section === null) return only(state);
  const focused = { ...state, focus: section };
  if (section !== 'members') return only(focused);
  return select(focused, observation, context.shownProcesses[event.row - context.firstProcessRow] ?? -1);
}
