import { describe, expect, it } from 'vitest';
import type { Observation } from '../../../src/supervisor/observe/model.ts';
import type { InputEvent } from '../../../src/ui/input/event.ts';
import { commandText } from '../../../src/ui/source.ts';
import { faultAction } from '../../../src/ui/view-model/actions.ts';
import { headerLine, keyBarView, statusLine } from '../../../src/ui/view-model/chrome.ts';
import { dialogView } from '../../../src/ui/view-model/dialog.ts';
import { helpLines } from '../../../src/ui/view-model/help.ts';
import { layoutOf } from '../../../src/ui/view-model/layout.ts';
import { paletteItems } from '../../../src/ui/view-model/palette.ts';
import {
  type Context,
  initialState,
  settle,
  type UiEffect,
  type UiState,
  update,
} from '../../../src/ui/view-model/ui-state.ts';
import { faultOf } from '../../support/faults/fault-words.ts';
import { keymap, keymapWith } from '../keymap.ts';
import { calm, facts, leaderCutOff, leaderKilled, nothingRuns, startMs } from '../observations.ts';

function aroundOf(state: UiState, observation: Observation, keys = keymap): Context {
  const contents = { processes: observation.processes.length, members: 3 };
  const layout = layoutOf({ width: 100, height: 30 }, state.view, state.zoomed ? state.focus : null, contents);
  const keyBar = keyBarView(
    state.focus,
    { selected: null, hasFaults: false, isTyping: false, isOver: false },
    keys,
    100,
  ).hits;
  const table = { shownProcesses: [0, 1, 2, 3], firstProcessRow: 3 };
  const run = { observation, newest: observation, isOver: false, named: [] };
  return { ...run, layout, keymap: keys, ...table, helpScrollMax: 15, keyBar };
}

const leftClick = { type: 'mouse', action: 'press', button: 'left' } as const;

/** Presses keys one after the other, and returns the resulting state and effects. */
function press(observation: Observation, ...keys: readonly string[]): { state: UiState; effects: readonly UiEffect[] } {
  let state = settle(initialState('dark'), observation, aroundOf(initialState('dark'), observation).layout);
  const effects: UiEffect[] = [];
  for (const key of keys) {
    const text = [...key].length === 1 ? key : key === 'space' ? ' ' : '';
    const event: InputEvent = { type: 'key', key, text, sequence: { enter: '\r', 'ctrl-c': '\x03' }[key] ?? text };
    const step = update(state, event, aroundOf(state, observation));
    state = settle(step.state, observation, aroundOf(step.state, observation).layout);
    effects.push(...step.effects);
  }
  return { state, effects };
}

function commands(observation: Observation, ...keys: readonly string[]): string[] {
  return press(observation, ...keys).effects.flatMap((effect) =>
    effect.type === 'act' ? [commandText(effect.action)] : [],
  );
}

describe('the table of processes', () => {
  it('moves the selection with j and k, and acts on nothing', () => {
    expect(press(calm, 'j', 'j', 'k').state).toMatchObject({ selected: 'etcd2', dialog: null });
    expect(commands(calm, 'k', 'j', 'k')).toEqual([]);
  });

  it.each(['enter', 'escape'])('shows the output of the selected process on Enter, and returns on %s', (key) => {
    expect(press(calm, 'enter')).toMatchObject({
      state: { zoomed: true, focus: 'logs' },
      effects: [{ type: 'show-logs', of: 'etcd1' }],
    });
    expect(press(calm, 'enter', key).state).toMatchObject({ zoomed: false, focus: 'members' });
  });
});

describe('action keys', () => {
  it('X asks before it kills a process that is not a member', () => {
    const toWeb = ['down', 'down', 'down'];
    expect(commands(calm, ...toWeb, 'X', 'X', 'X')).toEqual([]);
    expect(commands(calm, ...toWeb, 'X', 'n')).toEqual([]);
    expect(commands(calm, ...toWeb, 'X', 'y')).toEqual(['clusterctl fault kill web']);
  });

  it.each([
    [['X'], 'clusterctl fault kill etcd1'],
    [['down', 'X'], 'clusterctl fault kill etcd2'],
    [['K'], 'clusterctl fault kill leader'],
    [['p'], 'clusterctl fault pause etcd1'],
    [['x', 'enter'], 'clusterctl fault partition --isolate etcd1'],
    [['down', 'x', '2'], 'clusterctl fault partition --isolate leader'],
    [['l', 'down', 'enter'], 'clusterctl fault delay 100ms --member etcd1'],
    [['L', '1'], 'clusterctl fault loss 5% --member etcd1'],
    [['d', '2'], 'clusterctl fault disk --slow 500ms etcd1'],
    [['m', '2'], 'clusterctl fault move-leader etcd3'],
    [['H'], 'clusterctl fault heal --all'],
    [['s'], 'clusterctl stop etcd1'],
    [['r'], 'clusterctl run restart etcd1'],
  ])('%j: %s', (keys, command) => {
    expect(commands(calm, ...keys)).toEqual([command]);
  });

  it('start a stopped process, and resume a paused one', () => {
    expect(commands(leaderKilled, 's')).toEqual(['clusterctl run start etcd1']);
    const paused = { ...calm, processes: [facts(0, { state: 'paused' })] };
    expect(commands(paused, 'p')).toEqual(['clusterctl fault resume etcd1']);
  });

  it('heal a single fault immediately, and offer a choice among several', () => {
    expect(commands(leaderCutOff, 'h')).toEqual(['clusterctl fault heal f2']);
    expect(commands(leaderCutOff, 'u')).toEqual(['clusterctl fault heal f2']);
    const [fault] = leaderCutOff.faults;
    const two = { ...leaderCutOff, faults: fault === undefined ? [] : [fault, { ...fault, id: 'f3' }] };
    expect(commands(two, 'h', '2')).toEqual(['clusterctl fault heal f3']);
    expect(commands(two, 'h', 'end', 'enter')).toEqual(['clusterctl fault heal --all']);
    expect(commands(two, 'u')).toEqual(['clusterctl fault heal f3']);
  });

  it('explain why an action does not apply', () => {
    expect(press(calm, 'h').state.notice?.text).toBe('No fault is active.');
    expect(press(leaderKilled, 'X').state.notice?.text).toBe('etcd1 is not running.');
    expect(press(calm, 'end', 'down', 'down', 'down', 'd').state.notice?.text).toBe(
      'web has no data folder: set data in clusterctl.yaml.',
    );
    expect(press(nothingRuns, 'X').state.notice?.text).toBe('There is no process.');
  });

  it('shell-quote a link, whose direction sign is a metacharacter', () => {
    const menu = press(calm, 'x').state.dialog;
    const cut = menu?.type === 'menu' ? menu.choices.find((choice) => choice.label === 'Cut etcd1 → etcd2') : undefined;
    expect(cut === undefined ? '' : commandText(cut.action)).toBe("clusterctl fault partition --link 'etcd1>etcd2'");
  });

  it('leave the command for y to copy', () => {
    expect(press(calm, 'K', 'y').effects).toEqual([
      { type: 'act', action: faultAction(faultOf('kill leader')) },
      { type: 'copy', text: 'clusterctl fault kill leader' },
    ]);
  });
});

describe('the key bar', () => {
  const bar = (focus: UiState['focus'], selected: number, observation: Observation, keys = keymap, isOver = false) => {
    const hasFaults = observation.faults.length > 0;
    const situation = { selected: observation.processes[selected] ?? null, hasFaults, isTyping: false, isOver };
    return keyBarView(focus, situation, keys, 80)
      .line.map((span) => span.text)
      .join('');
  };

  it('offers the actions for the selected process', () => {
    expect(bar('members', 0, calm)).toMatch(/^ X kill {2}p pause {2}x partition/);
    expect(bar('members', 3, calm)).toMatch(/^ r restart {2}s stop\/start {2}o open {2}X kill {2}p pause/);
    expect(bar('members', 0, leaderKilled)).toMatch(/^ s stop\/start/);
  });

  it('offers nothing that cannot be done to a recording', () => {
    expect(bar('members', 0, leaderCutOff, keymap, true)).toMatch(/^ ← earlier {2}→ later {2}\+ closer {2}- wider {2}/);
  });

  it('lists heal first while a fault is active, regardless of focus', () => {
    for (const focus of ['members', 'timeline', 'links', 'logs'] as const) {
      expect(bar(focus, 0, leaderCutOff)).toMatch(/^ h heal /);
      expect(bar(focus, 0, calm)).not.toContain('heal');
    }
    expect(bar('logs', 0, leaderCutOff, keymapWith({ 'log-follow': 'h' }))).not.toContain('heal');
  });
});

describe('opening an address', () => {
  const web = facts(3);

  it('opens the port of a process, and the health of a member', () => {
    expect(press({ ...calm, processes: [web] }, 'o').effects).toEqual([
      { type: 'open', url: 'http://localhost:5300/' },
    ]);
    expect(press(calm, 'o').effects).toEqual([{ type: 'open', url: 'http://127.0.0.1:12379/health' }]);
  });

  it('explains why there is no address', () => {
    const notice = (changes: Partial<typeof web>) =>
      press({ ...calm, processes: [{ ...web, ...changes }] }, 'o').state.notice?.text;
    expect(notice({ port: null })).toBe('web has no PORT, so its address is not known.');
    expect(notice({ pid: null })).toBe('No running process has an address.');
  });
});

describe('typing into a process', () => {
  const web = facts(3, { tty: true });
  const observation = { ...calm, processes: [web] };

  it('forwards every key except the one that leaves input mode', () => {
    const { state, effects } = press(observation, 'a', 'y', 'enter', 'q', 'ctrl-c', 'ctrl-]', 'down');
    const typed = ['y', '\r', 'q', '\x03'].map((text) => ({ type: 'type', into: 'web', text }));
    const show = { type: 'show-logs', of: 'web' };
    expect(effects).toEqual([{ type: 'show-answered', name: 'web' }, ...typed, show]);
    expect(state).toMatchObject({ typing: null, logsOf: 'web' });
  });

  it('sends edited lines to a process on pipes, without a restart', () => {
    const onPipes = { ...calm, processes: [{ ...web, tty: false }] };
    const keys = ['a', 'q', 'ctrl-u', 'p', 'space', 'y', 'backspace', 'x'];
    expect(press(onPipes, ...keys).state.notice?.text).toBe('web> p x▏');
    const { state, effects } = press(onPipes, ...keys, 'enter', 'c', 'ctrl-c');
    expect(effects).toEqual([
      { type: 'show-answered', name: 'web' },
      { type: 'type', into: 'web', text: 'p x\n' },
    ]);
    expect(state.typing).toBeNull();
  });

  it('requires a running process', () => {
    expect(press({ ...calm, processes: [{ ...web, pid: null }] }, 'a').state.notice?.text).toBe('web is not running.');
  });

  it('continues after a click on its output, and ends with a notice after a click elsewhere', () => {
    const { state } = press(observation, 'a');
    const around = aroundOf(state, observation);
    const click = (row: number) => update(state, { ...leftClick, row, column: 10 }, around).state;
    const logs = around.layout.sections.find(({ name }) => name === 'logs')?.rect.row ?? 0;
    expect(click(logs + 1)).toEqual(state);
    expect(click(2)).toMatchObject({
      typing: null,
      notice: { text: 'You have left web: keys control the dashboard again' },
    });
  });

  it('ignores keys while the process is down, until the user leaves it', () => {
    const { state } = press(observation, 'a');
    expect(settle(state, observation, aroundOf(state, observation).layout).typing).toBe('web');
    const stopped = {
      ...calm,
      processes: calm.processes.map((process) => ({ ...process, state: 'stopped' as const })),
    };
    const ended = settle(state, stopped, aroundOf(state, calm).layout);
    const pressing = (key: string) => update(ended, { type: 'key', key, text: '' }, aroundOf(ended, stopped));
    expect(pressing('s')).toEqual({ state: ended, effects: [] });
    for (const key of ['ctrl-]', 'ctrl-c'])
      expect(pressing(key)).toMatchObject({ state: { typing: null }, effects: [] });
    expect(settle(ended, observation, aroundOf(ended, observation).layout).discardsInput).toBe(false);
    expect(ended.notice?.text).toBe('web has ended: keys are ignored');
  });
});

describe('the frozen view', () => {
  const shown = (...keys: readonly string[]) => press(leaderCutOff, ...keys).state.frozen;

  it('begins with the fault of the last election, and goes through its steps and the earlier ones', () => {
    const atMs = leaderCutOff.events.findLast(({ type }) => type === 'fault-injected')?.atMs ?? 0;
    expect(shown('space')).toMatchObject({ step: 0, atMs });
    expect(shown('space', 'right')?.step).toBe(1);
    expect(shown('space', ...Array(50).fill('right'))?.only).toEqual(shown('space')?.only);
    expect(shown('space', 'left')?.atMs).toBeLessThan(atMs);
    expect(shown('space', 'left', 'right')).toEqual({ atMs, step: (shown('space', 'left')?.step ?? 0) + 1 });
    expect(shown('space', 'home')?.step).toBe(0);
    expect(shown('space', 'home', 'left')?.step).toBe(0);
  });

  it('ends with Space, Escape or End', () => {
    for (const key of ['space', 'escape', 'end']) expect(shown('space', 'left', key)).toBeNull();
  });

  it('applies actions to the live run', () => {
    expect(commands(leaderCutOff, 'space', 'K')).toEqual(['clusterctl fault kill leader']);
  });
});

describe('the palette', () => {
  const find = (query: string) => [
    ':',
    ...[...query].map((character) => (character === ' ' ? 'space' : character)),
    'enter',
  ];

  it('finds an action by fuzzy match', () => {
    expect(commands(calm, ...find('isol lead'))).toEqual(['clusterctl fault partition --isolate leader']);
    expect(commands(calm, ...find('fault pause etcd3'))).toEqual(['clusterctl fault pause etcd3']);
  });

  it('ranks the action that the query names above one whose name only begins so', () => {
    expect(commands(calm, ...find('elect'))).toEqual([expect.stringMatching(/^clusterctl fault elect etcd/)]);
  });

  it('runs a fully typed command exactly', () => {
    expect(commands(calm, ...find('delay 300ms'))).toEqual(['clusterctl fault delay 300ms']);
    expect(commands(calm, ...find('fault loss 7% --member etcd2'))).toEqual([
      'clusterctl fault loss 7% --member etcd2',
    ]);
  });

  it('asks for confirmation of an action on all processes', () => {
    const asked = press(calm, ...find('run restart-all'));
    expect(asked.effects).toEqual([]);
    expect(asked.state.dialog?.type).toBe('confirm');
    expect(commands(calm, ...find('run restart-all'), 'y')).toEqual(['clusterctl run restart-all']);
    expect(commands(calm, ...find('run restart-all'), 'n')).toEqual([]);
  });

  it('finds views too', () => {
    expect(press(calm, ...find('view links')).state.view).toBe('links');
  });

  it('closes on escape, and does nothing when nothing matches', () => {
    expect(press(calm, ':', 'escape').state.dialog).toBeNull();
    expect(press(calm, ...find('zzzz')).effects).toEqual([]);
  });

  const generated = {
    ...calm,
    processes: calm.processes.map((process) =>
      process.member === null
        ? process
        : { ...process, generated: { entry: 'etcd', dataDir: `/data/${process.name}` } },
    ),
  };

  it.each(['', 'add', 'leader', 'kl', 'stp', 'etcd'])('injects and stops nothing on Enter after %j', (query) => {
    expect(press(calm, ':', ...query, 'enter').effects.filter(({ type }) => type === 'act')).toEqual([]);
  });

  it('takes a loose match that the user has moved to', () => {
    expect(press(calm, ':', ...'kl leader', 'down', 'enter').effects).toMatchObject([
      { action: { words: ['fault', 'kill', 'leader'] } },
    ]);
  });

  it.each(['remove etcd1', 'replace leader'])('asks before the typed fault %j', (query) => {
    expect(press(calm, ':', ...query, 'enter')).toMatchObject({
      state: { dialog: { choice: { question: expect.stringContaining('data') } } },
      effects: [],
    });
  });

  it('goes to the process whose name is typed', () => {
    expect(press(calm, ':', ...'web', 'enter')).toMatchObject({
      state: { selected: 'web' },
      effects: [{ type: 'show-logs', of: 'web' }],
    });
  });

  it.each([
    ['add', 'etcd=4', /^Add etcd4 .* --members 4/],
    ['remove', 'etcd=2', /^Remove etcd3, and delete its data in \/data\/etcd3\? .* --members 2/],
  ])('asks before it does "%s", and says what the next start needs', (query, count, question) => {
    const asked = press(generated, ':', ...query, 'enter');
    expect(asked).toMatchObject({
      state: { dialog: { choice: { question: expect.stringMatching(question) } } },
      effects: [],
    });
    expect(press(generated, ':', ...query, 'enter', 'y').effects).toMatchObject([
      { action: { words: ['scale', count] } },
    ]);
  });

  it('supports pasting and editing', () => {
    const { state } = press(calm, ':', 'a', 'b', 'backspace');
    expect(state.dialog).toMatchObject({ type: 'palette', query: 'a', index: null });
    const pasted = update(state, { type: 'paste', text: 'bc\nq' }, aroundOf(state, calm)).state;
    expect(pasted.dialog).toMatchObject({ type: 'palette', query: 'abc', index: null });
  });

  it('runs the selected action, even if the run has changed since the palette opened', () => {
    const { state } = press(leaderCutOff, ':', ...'heal');
    const enter = { type: 'key', key: 'enter', text: '' } as const;
    const [healed] = update(state, enter, aroundOf(state, { ...leaderCutOff, faults: [] })).effects;
    expect(healed).toEqual({ type: 'act', action: faultAction(faultOf('heal --all')) });
  });

  it('uses the live state while the view is frozen', () => {
    let state = press(leaderCutOff, 'space').state;
    const around = { ...aroundOf(state, leaderCutOff), observation: calm };
    const keys = [':', ...'heal', 'enter'];
    const effects = keys.flatMap((key) => {
      const step = update(state, { type: 'key', key, text: key.length === 1 ? key : '' }, around);
      state = step.state;
      return step.effects;
    });
    expect(effects).toEqual([{ type: 'act', action: faultAction(faultOf('heal --all')) }]);
  });
});

describe('the screen', () => {
  it('cycles the focus through the visible panes', () => {
    expect(press(calm, 'tab').state.focus).toBe('timeline');
    expect(press(calm, 'tab', 'tab').state.focus).toBe('logs');
    expect(press(calm, 'tab', 'tab', 'tab').state.focus).toBe('members');
    expect(press(calm, 'shift-tab').state.focus).toBe('logs');
  });

  it('toggles the zoom of the focused pane', () => {
    expect(press(calm, 'tab', 'enter').state).toMatchObject({ zoomed: true, focus: 'timeline' });
    expect(press(calm, 'enter', 'escape').state.zoomed).toBe(false);
  });

  it('scrolls the timeline back and follows again at its end', () => {
    const late = { ...calm, atMs: startMs + 600_000 };
    expect(press(late, 'left').state.window.endMs).toBe(startMs + 585_000);
    expect(press(late, 'left', 'right').state.window.endMs).toBeNull();
    expect(press(late, 'home').state.window.endMs).toBe(startMs);
    expect(press(late, 'home', 'end').state.window.endMs).toBeNull();
  });

  it('scrolls help to its end and not beyond', () => {
    const scroll = (...keys: string[]) => press(calm, '?', ...keys).state.dialog;
    expect(scroll('page-down', 'page-down', 'page-down', 'up')).toEqual({ type: 'help', scroll: 14 });
    expect(scroll('end')).toEqual({ type: 'help', scroll: 15 });
    expect(scroll('down', 'home', 'up')).toEqual({ type: 'help', scroll: 0 });
    expect(scroll('?')).toBeNull();
  });

  it('keeps the selection on a process that exists', () => {
    const { state } = press(calm, 'down', 'down', 'down', 'down', 'down');
    expect(state.selected).toBe('web');
    const fewer = { ...calm, processes: calm.processes.slice(0, 2) };
    expect(settle(state, fewer, aroundOf(state, fewer).layout).selected).toBe('etcd1');
  });

  it('asks once before q stops running processes', () => {
    expect(press(calm, 'q').effects).toEqual([]);
    for (const yes of ['q', 'y', 'enter']) expect(press(calm, 'q', yes).effects).toEqual([{ type: 'quit' }]);
    for (const no of ['n', 'escape', 'X'])
      expect(press(calm, 'q', no)).toMatchObject({ state: { dialog: null }, effects: [] });
    expect(press(nothingRuns, 'q').effects).toEqual([{ type: 'quit' }]);
  });

  it('does not ask about the processes of a recording', () => {
    const state = initialState('dark');
    const around = { ...aroundOf(state, calm), isOver: true };
    expect(update(state, { type: 'key', key: 'q', text: 'q' }, around).effects).toEqual([{ type: 'quit' }]);
  });

  it('quits immediately on Ctrl-C, even in a dialog, except during text input', () => {
    expect(press(calm, 'ctrl-c').effects).toEqual([{ type: 'quit' }]);
    expect(press(calm, '?', 'ctrl-c').effects).toEqual([{ type: 'quit' }]);
    expect(press(calm, ':', 'ctrl-c')).toMatchObject({ state: { dialog: null }, effects: [] });
    expect(press(calm, ':', 'q').effects).toEqual([]);
  });
});

describe('custom keys in dialogs', () => {
  const keys = keymapWith({
    'dialog-down': 'j',
    'dialog-accept': ['space', 'f2'],
    'dialog-close': 'f10',
    'dialog-yes': 'o',
    'text-erase': 'f3',
    help: 'f1',
  });
  const outcome = (...pressed: readonly string[]) => {
    let state = settle(initialState('dark'), calm, aroundOf(initialState('dark'), calm, keys).layout);
    const words: string[] = [];
    for (const key of pressed) {
      const text = [...key].length === 1 ? key : key === 'space' ? ' ' : '';
      const step = update(state, { type: 'key', key, text }, aroundOf(state, calm, keys));
      ({ state } = step);
      words.push(...step.effects.flatMap((effect) => (effect.type === 'act' ? [commandText(effect.action)] : [])));
    }
    return { dialog: state.dialog, words };
  };

  it('move and choose in a menu', () => {
    expect(outcome('l', 'j', 'space').words).toEqual(['clusterctl fault delay 100ms --member etcd1']);
    expect(outcome('l', 'down', 'enter', 'escape', 'q').dialog).toMatchObject({ type: 'menu', index: 0 });
    expect(outcome('l', 'f10').dialog).toBeNull();
  });

  it('answer a question', () => {
    const asked = [':', ...'run restart-all'.replace(' ', ''), 'f2'];
    expect(outcome(...asked, 'y').dialog?.type).toBe('confirm');
    expect(outcome(...asked, 'o').words).toEqual(['clusterctl run restart-all']);
  });

  it('insert printable characters in the palette', () => {
    expect(outcome(':', 'j', 'o', 'f3', 'backspace').dialog).toMatchObject({ query: 'j' });
    expect(outcome(':', 'j', 'f10').dialog).toBeNull();
  });

  it('scroll and close help', () => {
    expect(outcome('f1', 'j', 'j').dialog).toEqual({ type: 'help', scroll: 2 });
    expect(outcome('f1', 'f1').dialog).toBeNull();
    expect(outcome('?').dialog).toBeNull();
  });

  it('appear in help and hints', () => {
    const lines = helpLines(keys, true, calm).map((line) => line.map((span) => span.text).join(''));
    expect(lines).toContain('j           Down');
    expect(lines).toContain('Space F2    Do what is chosen');
    expect(lines).toContain('/           Search the whole history for a pattern');
    expect(
      helpLines(keymapWith({ undo: [] }), false, calm).map((line) => line.map((span) => span.text).join('')),
    ).toContain('-           Heal the latest fault');
    const menu = dialogView({ type: 'menu', title: '', choices: [], index: 0 }, calm, keys, true, {
      width: 80,
      height: 24,
    });
    expect(menu.hint).toBe('Space or a number does it   F10 closes');
  });
});

describe('the mouse', () => {
  const click = (row: number, column: number): InputEvent => ({ ...leftClick, row, column });
  const start = settle(initialState('dark'), calm, aroundOf(initialState('dark'), calm).layout);

  it('selects a process', () => {
    expect(update(start, click(5, 10), aroundOf(start, calm)).state.selected).toBe('etcd3');
    expect(update(start, click(2, 10), aroundOf(start, calm)).state.selected).toBe('etcd1');
  });

  it('focuses a pane', () => {
    expect(update(start, click(26, 10), aroundOf(start, calm)).state.focus).toBe('logs');
  });

  it('moves the selection with its wheel', () => {
    const wheel: InputEvent = { type: 'mouse', action: 'wheel-down', button: 'none', row: 4, column: 4 };
    expect(update(start, wheel, aroundOf(start, calm)).state.selected).toBe('etcd2');
  });
});

describe('the status line', () => {
  const command = 'clusterctl fault kill leader';
  const line = (text: string) =>
    statusLine({ level: 'info', text }, command, 'y', 100)
      .map((span) => span.text)
      .join('')
      .trimEnd();

  it('names the command that can be copied once', () => {
    expect(line('etcd1 is killed')).toMatch(/^· etcd1 is killed +y copies: clusterctl fault kill leader$/);
    expect(line(command)).toBe('· clusterctl fault kill leader  y copies');
    expect(line(`copied: ${command}`)).toBe('· copied: clusterctl fault kill leader');
    expect(line('x'.repeat(60))).toMatch(/^· x+ +y copies the command$/);
    expect(line('x'.repeat(90))).toMatch(/^· x+$/);
  });
});

describe('a run without a cluster', () => {
  const stopped = { member: null, state: 'stopped', pid: null } as const;
  const processes = [
    facts(0, { name: 'web', member: null }),
    facts(1, { ...stopped, name: 'migrate', idle: 'done', exit: { code: 0, signal: null } }),
    facts(2, { ...stopped, name: 'console', idle: 'dormant' }),
  ];
  const plain = { ...calm, processes, links: [], events: [] };
  const header = (observation: Observation) => headerLine('', observation, 'overview', 120);

  it('counts only the processes that should be running', () => {
    expect(header(plain)).toContainEqual({ text: '1/1 up, 1 done', style: 'good' });
    const crashed = facts(3, { ...stopped, exit: { code: 1, signal: null } });
    expect(header({ ...plain, processes: [...processes, crashed] })).toContainEqual({
      text: '1/2 up, 1 done',
      style: 'warn',
    });
  });

  it('offers nothing about leaders, and links only with a relay', () => {
    const offers = (observed: Observation) =>
      JSON.stringify([header(observed), helpLines(keymap, true, observed), paletteItems('', observed, keymap)]);
    expect(offers(calm)).toContain('leader');
    expect(offers(plain)).not.toMatch(/leader|member|links|timeline/i);
    expect(offers({ ...plain, calls: [] })).toContain('3 links');
  });

  it('says why the keys for clusters do nothing', () => {
    for (const key of ['2', 'space', 'K', 'w'])
      expect(press(plain, key)).toMatchObject({
        state: { view: 'overview', notice: { text: expect.stringContaining('for clusters') } },
        effects: [],
      });
    expect(press(plain, 'z', 'tab').state.view).toBe('logs');
  });
});
