/** The dashboard without a terminal: what it asks its source to do, and how it behaves when something is broken. */

import { EventEmitter } from 'node:events';
import { closeSync, constants, mkdtempSync, openSync, readFileSync, readSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ReadStream, WriteStream } from 'node:tty';
import { execaSync } from 'execa';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { err, ok, type Result } from '../../src/base/result.ts';
import type { Observation, ProcessFacts } from '../../src/supervisor/observe/model.ts';
import { Dashboard, type DashboardOptions } from '../../src/ui/dashboard.ts';
import type { KeyEvent, MouseEvent } from '../../src/ui/input/event.ts';
import type { Pane } from '../../src/ui/pane.ts';
import type { DashboardAction } from '../../src/ui/source.ts';
import { plainText } from '../../src/ui/terminal/ansi.ts';
import { enterSequence, leaveSequence, Terminal } from '../../src/ui/terminal/terminal.ts';
import { keymap, keymapWith } from './keymap.ts';
import { calm, leaderKilled } from './observations.ts';

let folder: string;
let descriptor: number;
let dashboard: Dashboard | null = null;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'clusterctl-dashboard-'));
  descriptor = openSync(join(folder, 'screen'), 'w');
});
afterEach(() => {
  dashboard?.close();
  dashboard = null;
  closeSync(descriptor);
  rmSync(folder, { recursive: true, force: true });
});

const written = () => readFileSync(join(folder, 'screen'), 'utf8');

/** Stands in for a terminal's input. Tests emit keys, and it remembers whether raw mode is on. */
class FakeInput extends EventEmitter {
  raw = false;
  setRawMode(raw: boolean): this {
    this.raw = raw;
    return this;
  }
  resume(): this {
    return this;
  }
  pause(): this {
    return this;
  }
}

const quietPane: Pane = {
  typing: false,
  rows: () => [],
  status: () => '',
  key: () => false,
  mouse: () => false,
  paste: () => false,
  textWidth: 60,
  showOnly: () => {},
  showAnswered: () => {},
  tick: () => false,
  close: () => {},
};

function open(
  changes: Partial<DashboardOptions['source']>,
  onFailed: (error: unknown) => void = () => {},
  pane: Pane | null = null,
  keys = keymap,
) {
  const input = new FakeInput();
  const output = Object.assign(new EventEmitter(), { fd: descriptor, columns: 80, rows: 24 });
  let quits = 0;
  dashboard = new Dashboard({
    source: {
      title: 'Procfile',
      observation: () => calm,
      subscribe: () => () => {},
      history: null,
      act: async () => ok('done'),
      ...changes,
    },
    keymap: keys,
    theme: 'mono',
    isThemeGuessed: false,
    // The dashboard uses only those parts of both streams that the stand-ins have.
    input: input as unknown as ReadStream,
    output: output as unknown as WriteStream & { fd: number },
    pane: () => pane,
    offsetMinutes: 0,
    tour: null,
    onQuit: () => quits++,
    onTerminalTaken: () => {},
    onFailed,
  });
  dashboard.open();
  return { input, output, quits: () => quits };
}

describe('the dashboard', () => {
  it('takes the terminal, draws, and gives it back', () => {
    const { input } = open({});
    expect(input.raw).toBe(true);
    expect(written().startsWith(enterSequence)).toBe(true);
    expect(plainText(written())).toContain('★ etcd1');
    dashboard?.close();
    expect(input.raw).toBe(false);
    expect(written().endsWith(leaveSequence)).toBe(true);
  });

  it('asks the source for what keys mean, and says what came of it', async () => {
    const done: (readonly string[])[] = [];
    let finish: (result: Result<string, string>) => void = () => {};
    const { input } = open({
      act: ({ words }) => {
        done.push(words);
        return new Promise((resolve) => {
          finish = resolve;
        });
      },
    });
    input.emit('data', Buffer.from('K'));
    expect(done).toEqual([['fault', 'kill', 'leader']]);
    expect(plainText(written())).toContain('… clusterctl fault kill leader');
    finish(err('nobody leads'));
    await expect.poll(() => plainText(written())).toContain('✗ nobody leads');
  });

  it('copies the last command by OSC 52', () => {
    const { input } = open({});
    input.emit('data', Buffer.from('Ky'));
    expect(written()).toContain(`\x1b]52;c;${Buffer.from('clusterctl fault kill leader').toString('base64')}\x07`);
  });

  it('names the run in the command that it copies, where commands would mean another one', () => {
    const { input } = open({ named: ['-f', 'my Procfile'] });
    input.emit('data', Buffer.from('Ky'));
    const command = "clusterctl -f 'my Procfile' fault kill leader";
    expect(written()).toContain(`\x1b]52;c;${Buffer.from(command).toString('base64')}\x07`);
    expect(plainText(written())).toContain(`… ${command}`);
  });

  it('decides by what is so now, not by what was drawn', () => {
    let now: Observation = calm;
    const done: (readonly string[])[] = [];
    const { input } = open({
      observation: () => now,
      act: async ({ words }) => {
        done.push(words);
        return ok('');
      },
    });
    now = leaderKilled;
    input.emit('data', Buffer.from('s'));
    expect(done).toEqual([['run', 'start', 'etcd1']]);
  });

  it('presses keys of the bar that are clicked on, those of the log pane too', () => {
    const done: (readonly string[])[] = [];
    const keys: string[] = [];
    const pane = { ...quietPane, key: ({ key }: KeyEvent) => keys.push(key) > 0 };
    const act = async ({ words }: DashboardAction) => {
      done.push(words);
      return ok('');
    };
    const { input } = open({ act }, () => {}, pane);
    const click = (column: number) => input.emit('data', Buffer.from(`\x1b[<0;${column};24M\x1b[<0;${column};24m`));
    click(3);
    expect(done).toEqual([['fault', 'kill', 'etcd1']]);
    input.emit('data', Buffer.from('4'));
    click(3);
    expect(keys).toEqual(['/']);
    click(79);
    expect(keys).toEqual(['/']);
  });

  it('gives a log pane Ctrl-C where that does not quit', () => {
    const keys: string[] = [];
    const pane = { ...quietPane, key: ({ key }: KeyEvent) => keys.push(key) > 0 };
    const { input, quits } = open({}, () => {}, pane, keymapWith({ quit: 'q', 'log-copy': 'ctrl-c' }));
    input.emit('data', Buffer.from('4\x03'));
    expect([keys, quits()]).toEqual([['ctrl-c'], 0]);
  });

  it('gives a log pane Ctrl-C while a text is typed there, which that key leaves', () => {
    const keys: string[] = [];
    const pane = { ...quietPane, key: ({ key }: KeyEvent) => keys.push(key) > 0 };
    const { input, quits } = open({}, () => {}, pane);
    input.emit('data', Buffer.from('4'));
    pane.typing = true;
    input.emit('data', Buffer.from('\x03'));
    expect([keys, quits()]).toEqual([['ctrl-c'], 0]);
    pane.typing = false;
    input.emit('data', Buffer.from('\x03'));
    expect([keys, quits()]).toEqual([['ctrl-c'], 1]);
  });

  it('gives a log pane what is typed into its text, even after a click elsewhere', () => {
    const typed: string[] = [];
    const done: unknown[] = [];
    const key = ({ key }: KeyEvent) => typed.push(key) > 0;
    const pane = { ...quietPane, typing: true, key, paste: (text: string) => typed.push(text) > 0 };
    const act = async (action: DashboardAction) => ok(String(done.push(action)));
    const { input } = open({ act }, () => {}, pane);
    input.emit('data', Buffer.from('\x1b[<0;5;5M\x1b[<0;5;5mr\x1b[200~or\x1b[201~'));
    expect([typed, done]).toEqual([['r', 'or'], []]);
  });

  it('lets a drag that began in the log pane go beyond it', () => {
    const rows: number[] = [];
    const pane = { ...quietPane, mouse: ({ row }: MouseEvent) => rows.push(row) > 0 };
    const { input } = open({}, () => {}, pane);
    input.emit('data', Buffer.from('4'));
    input.emit('data', Buffer.from('\x1b[<0;5;3M\x1b[<32;5;1M\x1b[<32;5;24M\x1b[<0;5;24m\x1b[<32;5;1M'));
    expect(rows).toEqual([0, -2, 21, 21]);
  });

  it('lets a drag go beyond a log pane that follows its end, and so has no use for the press', () => {
    const seen: string[] = [];
    const mouse = ({ action, row }: MouseEvent) => seen.push(`${action} ${row}`) > 0 && action === 'drag';
    const { input } = open({}, () => {}, { ...quietPane, mouse });
    input.emit('data', Buffer.from('4'));
    input.emit('data', Buffer.from('\x1b[<0;5;3M\x1b[<32;5;1M\x1b[<0;5;1m'));
    expect(seen).toEqual(['press 0', 'drag -2', 'release -2']);
  });

  it('keeps a drag that began elsewhere from selecting log lines', () => {
    const seen: string[] = [];
    const mouse = ({ action }: MouseEvent) => seen.push(action) > 0;
    const { input } = open({}, () => {}, { ...quietPane, mouse });
    input.emit('data', Buffer.from('4'));
    input.emit('data', Buffer.from('\x1b[<0;5;1M\x1b[<32;5;3M\x1b[<0;5;3m'));
    expect(seen).toEqual([]);
  });

  it('shows the lines of the process that is selected, and searches them at once', () => {
    const asked: unknown[] = [];
    const showOnly = (name: string | null) => asked.push(name);
    const pane = { ...quietPane, showOnly, key: ({ key }: KeyEvent) => asked.push(key) > 0 };
    const { input } = open({}, () => {}, pane);
    input.emit('data', Buffer.from('\x1b[B/'));
    expect(asked).toEqual(['etcd2', '/']);
  });

  it('shows them again when the same process is selected again, because the log pane may show others by then', () => {
    const asked: unknown[] = [];
    const { input } = open({}, () => {}, { ...quietPane, showOnly: (name) => asked.push(name) });
    const click = Buffer.from('\x1b[<0;5;5M\x1b[<0;5;5m');
    input.emit('data', click);
    input.emit('data', click);
    expect(asked).toEqual(['etcd2', 'etcd2']);
  });

  it('tells of each wish to quit, and stays', () => {
    const { input, quits } = open({});
    input.emit('data', Buffer.from('qq'));
    input.emit('data', Buffer.from('\x03'));
    expect(quits()).toBe(2);
    expect(written()).not.toContain(leaveSequence);
  });

  it('draws anew when the window has another size', () => {
    const { output } = open({});
    output.columns = 60;
    output.rows = 15;
    output.emit('resize');
    const last = written().slice(written().lastIndexOf('\x1b[2J'));
    expect(last).toContain('\x1b[15;1H');
    expect(last).not.toContain('\x1b[16;1H');
  });

  it('gives the terminal back when drawing has a bug, and says so once', () => {
    const failures: unknown[] = [];
    const broken: Observation = { ...calm, processes: [null as never] };
    let now: Observation = calm;
    const { input } = open({ observation: () => now }, (error) => failures.push(error));
    now = broken;
    input.emit('data', Buffer.from('\x1b[B'));
    input.emit('data', Buffer.from('\x1b[B'));
    expect(failures).toHaveLength(1);
    expect(written().endsWith(leaveSequence)).toBe(true);
    expect(input.raw).toBe(false);
  });
});

describe('typing into a process', () => {
  const withWeb = (changes: Partial<ProcessFacts>): Observation => ({
    ...calm,
    processes: calm.processes.filter(({ name }) => name === 'web').map((process) => ({ ...process, ...changes })),
  });

  it('sends it every key that is typed during and after its restarts', async () => {
    let now = withWeb({ tty: true });
    let typed = '';
    const type = (_: string, text: string) => {
      typed += text;
      return true;
    };
    const { input } = open({
      observation: () => now,
      terminals: { type, resize: () => {}, watchScreen: () => () => {} },
    });
    input.emit('data', Buffer.from('a'));
    now = withWeb({ state: 'waiting', pid: null });
    input.emit('data', Buffer.from('p x'));
    expect(typed).toBe('');
    now = withWeb({ pid: 2, tty: true });
    await expect.poll(() => typed, { timeout: 20_000 }).toBe('p x');
    now = withWeb({ state: 'stopping', pid: 2 });
    input.emit('data', Buffer.from('s'));
    now = withWeb({ pid: 3, tty: true });
    input.emit('data', Buffer.from('\r'));
    expect(typed).toBe('p xs\r');
  });
});

it('an idle dashboard polls the logs less than once a second, and at once after output', () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
  onTestFinished(() => void vi.useRealTimers());
  const tick = vi.fn(() => false);
  const listeners: (() => void)[] = [];
  open({ onOutput: (listener) => listeners.push(listener) }, undefined, { ...quietPane, tick });
  vi.advanceTimersByTime(60_000);
  expect(tick.mock.calls.length).toBeLessThan(60);
  tick.mockClear();
  for (const listener of listeners) listener();
  vi.advanceTimersByTime(750);
  expect(tick).toHaveBeenCalledTimes(3);
});

describe('a terminal that takes nothing', () => {
  it('is not waited for: what it has not taken is kept, and sent when it takes again', async () => {
    const path = join(folder, 'held');
    execaSync('mkfifo', [path]);
    const reader = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
    const writer = openSync(path, constants.O_WRONLY | constants.O_NONBLOCK);
    let drained = 0;
    const nothing = () => {};
    const events = {
      onText: nothing,
      onResize: nothing,
      onReturned: nothing,
      onDrained: () => drained++,
      onTaken: nothing,
    };
    const output = Object.assign(new EventEmitter(), { fd: writer, columns: 80, rows: 24 });
    const terminal = new Terminal(
      new FakeInput() as unknown as ReadStream,
      output as unknown as WriteStream & { fd: number },
      events,
    );
    terminal.enter();
    terminal.write('x'.repeat(1_000_000));
    expect(terminal.busy).toBe(true);
    const before = drained;
    let read = 0;
    const chunk = Buffer.alloc(65_536);
    await expect
      .poll(
        () => {
          try {
            read += readSync(reader, chunk);
          } catch {
            // There is nothing to read at the moment.
          }
          return terminal.busy;
        },
        { interval: 2, timeout: 10_000 },
      )
      .toBe(false);
    expect(drained).toBe(before + 1);
    expect(read).toBeGreaterThan(900_000);
    terminal.close();
    closeSync(reader);
    closeSync(writer);
  });
});
