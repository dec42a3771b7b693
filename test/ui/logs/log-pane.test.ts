import { appendFileSync, chmodSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import { historyFile } from '../../../src/supervisor/history/files.ts';
import type { MouseEvent } from '../../../src/ui/input/event.ts';
import type { KeySettings } from '../../../src/ui/input/keymap.ts';
import { LogPane, type LogPaneOptions } from '../../../src/ui/logs/log-pane.ts';
import { plainText, visibleWidth } from '../../../src/ui/terminal/ansi.ts';
import { themeOf } from '../../../src/ui/theme.ts';
import { keymapWith } from '../keymap.ts';
import { withFolderAsync } from './history-fixture.ts';

const mono = themeOf('mono');

/** A log pane over a folder, used in the same way as the dashboard uses it. */
class Driver {
  readonly pane: LogPane;
  readonly copied: string[] = [];
  readonly said: string[] = [];
  names = ['etcd1', 'etcd2', 'web'];
  unfinished: { readonly name: string; readonly bytes: Buffer }[] = [];
  historyError: string | undefined;
  nowMs = localTime(15, 47, 50);
  readonly #folder: string;
  #changed: () => void = () => {};

  constructor(folder: string, environment: LogPaneOptions['environment'] = {}, keys: KeySettings = {}) {
    this.#folder = folder;
    this.pane = new LogPane({
      history: { folder, unfinished: () => this.unfinished },
      host: {
        changed: () => this.#changed(),
        copy: (text) => this.copied.push(text),
        report: (text) => this.said.push(text),
        handOver: (run) => run(new AbortController().signal),
      },
      keymap: keymapWith(keys),
      named: ['-f', 'Procfile.dev'],
      processes: () =>
        this.names.map((name, colourIndex) => ({
          name,
          colourIndex,
          notableLevel: name === 'etcd1' ? 'error' : undefined,
        })),
      historyError: () => this.historyError,
      now: () => this.nowMs,
      environment,
    });
  }

  append(name: string, timeMs: number, text: string): void {
    appendFileSync(historyFile(this.#folder, name), `#${timeMs} o ${Buffer.byteLength(text)}\n${text}`);
  }

  type(text: string): void {
    for (const character of text) this.key(character === ' ' ? 'space' : character, character);
  }

  key(key: string, text = ''): boolean {
    return this.pane.key({ type: 'key', key, text });
  }

  keys(...keys: readonly string[]): void {
    for (const key of keys) this.key(key);
  }

  mouse(event: Partial<MouseEvent>): boolean {
    return this.pane.mouse({ type: 'mouse', action: 'press', button: 'left', row: 0, column: 0, ...event });
  }

  /** Resolves when the pane has read and searched everything. */
  async settled(): Promise<void> {
    this.pane.tick();
    while (this.pane.busy) await new Promise((resolve) => setImmediate(resolve));
    this.pane.tick();
  }

  /** Returns the pane's rows as plain text, once it has settled. */
  async rows(height = 24, width = 80): Promise<string[]> {
    await this.settled();
    const rows = this.pane.rows(width, height, mono);
    expect(rows.length).toBeLessThanOrEqual(height);
    for (const row of rows) expect(visibleWidth(row)).toBeLessThanOrEqual(width);
    return rows.map((row) => plainText(row).trimEnd());
  }

  get status(): string {
    return plainText(this.pane.status(200, mono));
  }

  /** Resolves when the pane reports by itself that it has changed. */
  async changed(): Promise<void> {
    await new Promise<void>((resolve) => {
      this.#changed = resolve;
    });
  }
}

function localTime(hours: number, minutes: number, seconds: number, ms = 0): number {
  return new Date(2026, 10, 22, hours, minutes, seconds, ms).getTime();
}

async function withPane(
  use: (driver: Driver, folder: string) => void | Promise<void>,
  environment = {},
  keys: KeySettings = {},
): Promise<void> {
  await withFolderAsync(async (folder) => {
    const driver = new Driver(folder, environment, keys);
    try {
      await use(driver, folder);
    } finally {
      driver.pane.close();
    }
  });
}

describe('the log pane', () => {
  it('says when it has changed, and follows processes that come later', async () => {
    await withPane(async (driver) => {
      expect(driver.pane.tick()).toBe(true);
      await driver.settled();
      expect(driver.pane.tick()).toBe(false);
      driver.append('etcd1', localTime(15, 0, 0), 'hello\n');
      expect(driver.pane.tick()).toBe(true);
      expect(await driver.rows()).toEqual(['15:00:00 etcd1   hello']);
      expect(driver.pane.tick()).toBe(false);
      driver.names.push('late');
      driver.append('late', localTime(14, 0, 0), 'was here before\n');
      expect(driver.pane.tick()).toBe(true);
      expect(await driver.rows()).toEqual(['14:00:00 late    was here before', '15:00:00 etcd1   hello']);
    });
  });

  it('shows a question before its line ends, below all others while it follows', async () => {
    await withPane(async (driver) => {
      driver.append('etcd1', localTime(15, 0, 0), 'hello\n');
      driver.unfinished = [{ name: 'web', bytes: Buffer.from('10%\rOverwrite? [y/N] ') }];
      const question = '15:47:50 web     Overwrite? [y/N]';
      expect(await driver.rows()).toEqual(['15:00:00 etcd1   hello', question]);
      driver.append('etcd2', localTime(15, 48, 0), 'later\n');
      expect(await driver.rows(2)).toEqual(['15:48:00 etcd2   later', question]);
      driver.unfinished = [];
      expect(driver.pane.tick()).toBe(true);
      expect(await driver.rows(2)).toEqual(['15:00:00 etcd1   hello', '15:48:00 etcd2   later']);
    });
  });

  it('shows the question that somebody answers, even after scrolling up in filtered lines', async () => {
    await withPane(async (driver) => {
      for (let at = 0; at < 50; at++) driver.append('web', localTime(15, 0, 0) + at, `error ${at}\n`);
      driver.unfinished = [{ name: 'web', bytes: Buffer.from('Delete everything? ') }];
      await driver.rows(5);
      driver.type('&error');
      driver.keys('enter', 'home');
      expect((await driver.rows(5)).at(-1)).toBe('15:00:00 web   E error 4');
      driver.pane.showAnswered('web');
      expect((await driver.rows(5)).at(-1)).toBe('15:47:50 web   Delete everything?');
    });
  });

  it.each([
    { keys: ['home'], last: 'error 4' },
    { keys: ['home', 'end'], last: 'error 49' },
  ])('obeys $keys while a filter has not scanned the lines yet', async ({ keys, last }) => {
    await withPane(async (driver) => {
      for (let at = 0; at < 50; at++) driver.append('web', localTime(15, 0, 0) + at, `error ${at}\n`);
      await driver.rows(5);
      driver.type('&error');
      const stall = vi.spyOn(performance, 'now').mockReturnValue(Number.POSITIVE_INFINITY);
      driver.keys('enter', ...keys);
      stall.mockRestore();
      expect((await driver.rows(5)).at(-1)).toBe(`15:00:00 web   E ${last}`);
    });
  });

  it('shows what all processes print after the clock was set back by an hour', async () => {
    await withPane(async (driver) => {
      const print = (hour: number) => {
        for (let at = 0; at < 3; at++) {
          for (const name of ['etcd1', 'web']) driver.append(name, localTime(hour, 0, at), `${hour}h ${at}\n`);
        }
      };
      print(16);
      await driver.rows();
      print(15);
      driver.append('etcd2', localTime(15, 0, 3), 'a new one\n');
      const last = ['web     15h 0', 'etcd1   15h 1', 'web     15h 1', 'etcd1   15h 2', 'web     15h 2'];
      expect((await driver.rows(6)).map((row) => row.slice(9))).toEqual([...last, 'etcd2   a new one']);
    });
  });

  it('says when an unfinished line began, whatever other processes do', async () => {
    await withPane(async (driver) => {
      const bar = { name: 'web', bytes: Buffer.from('10%') };
      driver.unfinished = [{ name: 'etcd1', bytes: Buffer.from('$ ls') }, bar];
      await driver.rows();
      driver.nowMs += 1_000;
      driver.unfinished = [bar, { name: 'etcd1', bytes: Buffer.from('$ ') }];
      expect(await driver.rows()).toEqual(['15:47:50 web     10%', '15:47:51 etcd1   $']);
      driver.nowMs += 1_000;
      const longer = { name: 'web', bytes: Buffer.from('10%\r20%') };
      driver.unfinished = [longer, { name: 'etcd1', bytes: Buffer.from('Really?') }];
      expect(await driver.rows()).toEqual(['15:47:50 web     20%', '15:47:52 etcd1   Really?']);
    });
  });

  it('says when a long unfinished line began, of which it gets only the end', async () => {
    await withPane(async (driver) => {
      const bar = Array.from({ length: 100 }, (_, at) => `${at}% of the download is done\r`).join('');
      for (const end of [1_000, 1_500, 2_000]) {
        driver.unfinished = [{ name: 'web', bytes: Buffer.from(bar.slice(Math.max(0, end - 1_200), end)) }];
        expect((await driver.rows())[0]).toMatch(/^15:47:50 web /);
        driver.nowMs += 1_000;
      }
    });
  });

  it('searches as one types, with count, any case and errors', async () => {
    await withPane(async (driver) => {
      for (let at = 0; at < 100; at++) driver.append('etcd1', localTime(15, 0, 0) + at, `line ${at} Leader\n`);
      await driver.rows(10);
      driver.key('/', '/');
      expect(driver.pane.typing).toBe(true);
      driver.type('[leader');
      expect((await driver.rows(10)).at(-1)).toMatch(
        /^\/\[leader {2}Unterminated character class|^\/\[leader {2}Lone quantifier/,
      );
      driver.key('enter');
      await driver.settled();
      expect(driver.pane.typing).toBe(true);
      driver.key('ctrl-u');
      driver.type('5 leader');
      driver.key('enter');
      await driver.settled();
      expect(driver.status).toContain('no match');
      driver.key('i');
      await driver.settled();
      expect(driver.status).toContain('/5 leader (any case) 10 matches');
      driver.key('n');
      await driver.settled();
      expect(driver.status).toContain('/5 leader (any case) 10 of 10');
      driver.key('n');
      await driver.settled();
      expect(driver.status).toContain('wrapped to the oldest · /5 leader (any case) 1 of 10');
      expect((await driver.rows(10))[3]).toBe('15:00:00 etcd1   line 5 Leader');
      driver.key('N');
      await driver.settled();
      expect(driver.status).toMatch(/wrapped to the newest · \/5 leader \(any case\) 10 of 10/);
      driver.append('etcd1', localTime(15, 0, 1), 'line 105 Leader\n');
      await driver.rows(10);
      expect(driver.status).toContain('10 of 11');
      expect(driver.key('escape')).toBe(true);
      expect(driver.status).not.toContain('/5');
      expect(driver.key('escape')).toBe(false);
    });
  });

  it('goes to the match nearest to the end if it follows, and offers what was typed before', async () => {
    await withPane(async (driver) => {
      for (let at = 0; at < 100; at++) driver.append('etcd1', localTime(15, 0, 0) + at, `line ${at}\n`);
      await driver.rows(10);
      driver.key('/', '/');
      driver.type('line 3');
      driver.key('enter');
      await driver.settled();
      await driver.rows(10);
      expect(driver.status).toMatch(/^paused · \/line 3 11 of 11/);
      driver.keys('g', '/');
      await driver.rows(10);
      driver.keys('up', 'enter');
      await driver.settled();
      expect(driver.status).toContain('1 of 11');
    });
  });

  it('shows only lines that match a filter, pasted too', async () => {
    await withPane(async (driver) => {
      for (let at = 0; at < 50; at++) driver.append('web', localTime(15, 0, 0) + at, `GET /${at}\n`);
      await driver.rows();
      driver.key('&', '&');
      expect(driver.pane.paste('/[24]7\nsecond line')).toBe(true);
      driver.key('enter');
      await driver.settled();
      expect(await driver.rows()).toEqual(['15:00:00 web     GET /27', '15:00:00 web     GET /47']);
      expect(driver.status).toBe('following · &/[24]7 · 2 lines');
      driver.key('Y');
      expect(driver.copied).toEqual(["clusterctl -f Procfile.dev logs -f --grep '/[24]7'"]);
      expect(driver.pane.paste('x')).toBe(false);
      driver.key('escape');
      await driver.settled();
      expect(driver.status).toBe('following · 50 lines');
    });
  });

  it('copies a command that finds fields as they were written', async () => {
    await withPane(async (driver) => {
      const lines = ['{"level":"info","msg":"a","name":"b c","term":7}', 'name=b term=7', 'term 7'];
      driver.append('web', localTime(15, 0, 0), `${lines.join('\n')}\n`);
      await driver.rows();
      const copied = (pattern: string) => {
        driver.keys('&', 'ctrl-u');
        driver.type(pattern);
        driver.keys('enter', 'Y');
        return driver.copied.at(-1)?.replace(/.* --grep '(.*)'$/, '$1') ?? '';
      };
      for (const pattern of ['term=7', 'name="?b', '(name|x)=.*7', 'term=[78]', 'ter[lm]=7', 'name=.* term=7']) {
        const grep = new RegExp(copied(pattern), 'u');
        expect(await driver.rows()).toHaveLength(2);
        expect(lines.filter((line) => grep.test(line))).toHaveLength(2);
      }
      expect(copied('a[b =]c=\\[d e=')).toBe('a[b =]c(?:=|":"?)\\[d(?: |"?,")e(?:=|":"?)');
      driver.key('i');
      expect(copied('Name=')).toBe('[nN][aA][mM][eE](?:=|":"?)');
    });
  });

  it('switches processes on and off', async () => {
    await withPane(async (driver) => {
      for (const name of driver.names) driver.append(name, localTime(15, 0, 0), `I am ${name}\n`);
      expect(await driver.rows()).toHaveLength(3);
      driver.key('b');
      expect((await driver.rows()).at(-1)).toMatch(/^1 ● etcd1 {2}2 ● etcd2 {2}3 ● web .*⏎ done$/);
      driver.key('2');
      expect((await driver.rows()).at(-1)).toMatch(/^1 ● etcd1 {2}2 ○ etcd2 {2}3 ● web/);
      driver.keys('right', 'space', 'enter');
      expect(driver.pane.typing).toBe(false);
      expect(await driver.rows()).toEqual(['15:00:00 etcd1   I am etcd1']);
      driver.key('Y');
      expect(driver.copied).toEqual(['clusterctl -f Procfile.dev logs -f etcd1']);
      driver.key('.');
      expect(driver.status).toContain('following · etcd2');
      driver.keys('.', '.');
      expect(await driver.rows()).toHaveLength(3);
      driver.key(',');
      expect(await driver.rows()).toEqual(['15:00:00 web   I am web']);
      driver.keys('b', '1', 'enter');
      expect(driver.status).toContain('etcd1, web');
    });
  });

  it('shows one process alone until somebody wants others, whoever comes later', async () => {
    await withFolderAsync(async (folder) => {
      const driver = new Driver(folder);
      driver.names = ['web'];
      driver.append('web', localTime(15, 47, 1), 'from web\n');
      driver.append('late', localTime(15, 47, 2), 'from late\n');
      await driver.rows();
      driver.pane.showOnly('web');
      driver.names = ['web', 'late'];
      expect(await driver.rows()).toEqual([expect.stringContaining('from web')]);
      driver.pane.showOnly(null);
      expect(await driver.rows()).toHaveLength(2);
      driver.append('last', localTime(15, 47, 3), 'from last\n');
      driver.names = ['web', 'late', 'last'];
      expect(await driver.rows()).toHaveLength(3);
    });
  });

  it('goes to a time', async () => {
    await withPane(async (driver) => {
      for (let at = 0; at < 60; at++) driver.append('web', localTime(15, 0, at), `second ${at}\n`);
      await driver.rows(5);
      driver.key('T', 'T');
      driver.type('25:00');
      expect((await driver.rows(5)).at(-1)).toContain('expected 15:04');
      driver.key('ctrl-u');
      driver.type('15:00:30');
      driver.key('enter');
      await driver.settled();
      expect((await driver.rows(5))[0]).toContain('second 30');
      expect(driver.status).toMatch(/^paused · line 31 of 60/);
      driver.key('T', 'T');
      driver.type('-0s');
      driver.key('enter');
      expect(driver.status).toContain('no line at or after that time');
    });
  });

  it('copies what is selected, with a word on tmux', async () => {
    await withPane(
      async (driver) => {
        driver.append('web', localTime(15, 0, 0), 'one\ntwo\nthree\n');
        await driver.rows();
        driver.key('c');
        expect(driver.copied).toEqual([]);
        driver.keys('up', 'c');
        expect(driver.copied).toEqual(['two\nthree']);
        expect(driver.said[0]).toBe('2 lines copied; tmux passes it on with: set -g set-clipboard on');
        driver.key('f');
        expect(driver.mouse({ row: 0 })).toBe(false);
        expect(driver.status).toContain('following');
        driver.mouse({ action: 'drag', row: 1 });
        driver.key('enter');
        await driver.settled();
        expect(driver.copied[1]).toBe('one\ntwo');
        expect(driver.mouse({ row: 9 })).toBe(false);
        expect(driver.mouse({ row: 1 })).toBe(true);
        driver.key('c');
        expect(driver.copied[2]).toBe('two');
        driver.key(',');
        driver.key('Y');
        expect(driver.copied[3]).toBe('clusterctl -f Procfile.dev logs web');
        expect(driver.mouse({ button: 'right' })).toBe(false);
      },
      { TMUX: '/tmp/tmux-0/default,1,0' },
    );
  });

  it('keeps the selection when the mouse is dragged faster than the screen is drawn', async () => {
    await withPane(async (driver) => {
      driver.append('web', localTime(15, 0, 0), Array.from({ length: 9 }, (_, at) => `${at}\n`).join(''));
      await driver.rows(3);
      driver.mouse({ action: 'wheel-up', button: 'none' });
      await driver.rows(3);
      driver.mouse({ row: 1 });
      for (let report = 0; report < 9; report++) driver.mouse({ action: 'drag', row: 5 });
      await driver.rows(3);
      for (let report = 0; report < 9; report++) driver.mouse({ action: 'drag', row: 5 });
      driver.key('c');
      expect(driver.copied).toEqual(['4\n5\n6\n7']);
    });
  });

  it('scrolls with the wheel, stands still and goes on', async () => {
    await withPane(async (driver) => {
      for (let at = 0; at < 30; at++) driver.append('web', localTime(15, 0, at), `second ${at}\n`);
      await driver.rows(5);
      driver.mouse({ action: 'wheel-up', button: 'none' });
      expect((await driver.rows(5))[0]).toContain('second 22');
      driver.append('web', localTime(15, 1, 0), 'a\nb\n');
      expect((await driver.rows(5))[0]).toContain('second 22');
      expect(driver.status).toMatch(/^paused, 2 new lines/);
      driver.key('f');
      expect((await driver.rows(5)).at(-1)).toContain('b');
      expect(driver.status).toBe('following · 32 lines');
    });
  });

  it('clears and marks the view', async () => {
    await withPane(async (driver) => {
      driver.append('web', localTime(15, 0, 0), 'old\n');
      await driver.rows();
      driver.key('C');
      driver.append('web', localTime(15, 0, 1), 'new\n');
      expect(await driver.rows()).toEqual(['15:00:01 web     new']);
      driver.key('m');
      expect((await driver.rows())[1]).toMatch(/^── mark 15:47:50 ─+$/);
      driver.key('C');
      expect(await driver.rows()).toHaveLength(3);
      driver.key('[');
      expect((await driver.rows(1))[0]).toContain('mark');
    });
  });

  it('gives up a pattern that would never end', async () => {
    await withPane(async (driver) => {
      driver.append('web', localTime(15, 0, 0), `${'a'.repeat(64)}!\n`);
      await driver.rows();
      driver.key('/', '/');
      driver.type('(a+)+$');
      driver.key('enter');
      await driver.settled();
      expect(driver.status).toContain('the pattern takes too long');
      expect(await driver.rows(2)).toHaveLength(1);
    });
  });

  it('reads a long history incrementally, and reports completion', { tags: 'slow' }, async () => {
    await withPane(async (driver) => {
      const block = `${'x'.repeat(99)}\n`.repeat(10_000);
      for (let at = 0; at < 30; at++) driver.append('etcd2', localTime(15, 0, at), block);
      driver.pane.tick();
      while (!driver.status.includes('300,000 lines')) await driver.changed();
      driver.key('/', '/');
      driver.type('x{98}');
      driver.key('enter');
      await driver.settled();
      while (!driver.status.includes('300,000 of 300,000')) await driver.changed();
      driver.key('g');
      expect(await driver.rows(3)).toHaveLength(3);
      expect(driver.status).toContain('line 1 of 300,000');
    });
  });

  it('opens what is shown in the pager, at the line that is on top', { tags: 'slow' }, async () => {
    await withFolderAsync(async (folder) => {
      const pager = join(folder, 'less');
      const seen = join(folder, 'seen');
      writeFileSync(pager, `#!/bin/sh\necho "$@" >${seen}.tmp; cat >>${seen}.tmp; mv ${seen}.tmp ${seen}\n`);
      chmodSync(pager, 0o755);
      const driver = new Driver(folder, { PAGER: pager, PATH: process.env['PATH'] });
      for (let at = 0; at < 1000; at++) driver.append('web', localTime(15, 0, 0), `\x1b[31mline\x1b[0m ${at}\n`);
      await driver.rows(10);
      driver.key('o');
      await vi.waitFor(() => expect(existsSync(seen)).toBe(true), { timeout: 10_000, interval: 10 });
      const [first = '', ...lines] = readFileSync(seen, 'utf8').trimEnd().split('\n');
      expect(first).toBe('-R -+F +991g');
      expect(lines).toHaveLength(1000);
      // Without colours on the screen, there are none in the pager.
      expect(lines[990]).toBe('15:00:00   web | line 990');
      rmSync(seen);
      driver.pane.rows(10, 80, themeOf('dark'));
      driver.key('o');
      await vi.waitFor(() => expect(existsSync(seen)).toBe(true), { timeout: 10_000, interval: 10 });
      expect(readFileSync(seen, 'utf8')).toContain('\x1b[31mline\x1b[0m 990');
      driver.pane.close();
    });
  });

  it('ignores unbound keys', async () => {
    await withPane(async (driver) => {
      for (const key of ['z', 'X', 'x', 'tab', 'q', 'escape']) expect(driver.key(key)).toBe(false);
    });
  });

  it('takes the keys that the user gave, and no others', async () => {
    const keys = {
      'log-search': 'f2',
      'log-next': 'x',
      'log-oldest': 'a',
      'log-clear': 'ctrl-x',
      'log-switch': 'f3',
      'text-enter': 'f4',
      'text-case': 'f5',
      'switch-toggle': 't',
      'switch-done': 'z',
    };
    const use = async (driver: Driver) => {
      for (let at = 0; at < 30; at++) driver.append('etcd1', localTime(15, 0, 0) + at, `line ${at}\n`);
      await driver.rows(10);
      expect(['/', 'g', 'b', 'C'].map((key) => driver.key(key, key))).toEqual([false, false, false, false]);
      driver.key('n');
      expect(driver.key('x')).toBe(true);
      expect(driver.status).toContain('no active search: F2 begins a search');
      driver.key('f2');
      expect((await driver.rows(10)).at(-1)).toBe('/  a pattern (F5: in any case)');
      driver.type('2');
      driver.key('enter');
      expect(driver.pane.typing).toBe(true);
      driver.key('f4');
      await driver.settled();
      driver.key('x');
      await driver.settled();
      expect(driver.status).toContain('/2 1 of 12');
      driver.key('a');
      expect((await driver.rows(10))[0]).toBe('15:00:00 etcd1   line 0');
      driver.key('f3');
      expect((await driver.rows(10)).at(-1)).toMatch(/t on\/off {2}o only {2}a all {2}z done$/);
      driver.keys('t', 'z');
      expect(driver.pane.typing).toBe(false);
      expect(driver.status).toContain('etcd2, web');
      driver.key('ctrl-x');
      expect(driver.status).toContain('cleared: ^X again restores it');
    };
    await withPane(use, {}, keys);
  });
});

describe('repeated lines', () => {
  const startMs = localTime(15, 0, 0);
  const zap = (second: number, level: string, fields: object) =>
    `${JSON.stringify({ level, ts: new Date(startMs + second * 1_000), ...fields })}\n`;
  const texts = async (driver: Driver) => (await driver.rows()).map((row) => row.slice('15:00:00 etcd1 W '.length));

  it('are folded into the first one if they are warnings or Raft lines, even when they alternate', () =>
    withPane(async (driver) => {
      for (const second of [0, 5, 10, 15]) {
        const warning = (peer: string) => zap(second, 'warn', { msg: 'unreachable', peer });
        const campaign = zap(second, 'info', { logger: 'raft', msg: 'campaign' });
        driver.append('etcd1', startMs + second * 1_000, warning('a') + campaign + warning('b'));
        await driver.rows();
      }
      expect(await texts(driver)).toEqual(['×4 unreachable peer=a', '×4 campaign', '×4 unreachable peer=b']);
    }));

  it('of other kinds are folded only if they are adjacent and not empty', () =>
    withPane(async (driver) => {
      for (const text of ['a\nb\na\n', 'a\n', 'b\n', 'c\n\n\n']) {
        driver.append('web', startMs, text);
        await driver.settled();
      }
      expect(await texts(driver)).toEqual(['a', 'b', '×2 a', 'b', 'c', '', '']);
    }));

  it('are shown again after a pause, and after the view was cleared', () =>
    withPane(async (driver) => {
      driver.append('web', startMs, 'retry\nretry\n');
      driver.append('web', startMs + 60_000, 'retry\n');
      expect(await texts(driver)).toEqual(['×2 retry', 'retry']);
      driver.key('C');
      driver.append('web', startMs + 60_001, 'retry\n');
      expect(await texts(driver)).toEqual(['retry']);
    }));

  it.each(['J', '/retry', '&retry'])('are all shown after %s', (keys) =>
    withPane(async (driver) => {
      driver.append('web', startMs, 'retry\nretry\n');
      expect(await texts(driver)).toEqual(['×2 retry']);
      driver.type(keys);
      driver.key('enter');
      expect(await texts(driver)).toEqual(['retry', 'retry']);
    }),
  );
});

it('does not claim to follow while the history cannot be written', () =>
  withPane(async (driver) => {
    await driver.settled();
    driver.historyError = 'no space left on device';
    expect(driver.pane.tick()).toBe(true);
    expect(driver.status).toMatch(/^stalled: no space left on device/);
    driver.historyError = undefined;
    await driver.settled();
    expect(driver.status).toMatch(/^following/);
  }));

it('leaves out only the routine lines of etcds, and only until the user asks for them', () =>
  withPane(async (driver) => {
    driver.append('etcd1', 1, '{"level":"info","msg":"routine"}\n{"level":"error","msg":"broken"}\npanic\n');
    driver.append('web', 2, '{"level":"info","msg":"request"}\n');
    await driver.settled();
    const words = (isBrief: boolean) =>
      driver.pane.rows(80, 9, mono, isBrief).map((row) => plainText(row).split(' ').at(-1));
    expect(words(true)).toEqual(['broken', 'panic', 'request']);
    expect(words(false)).toEqual(['routine', 'broken', 'panic', 'request']);
    driver.pane.showOnly('etcd1');
    expect(words(true)).toEqual(['routine', 'broken', 'panic']);
  }));

it('shows the file of a traceback in five rows of 80 columns', () =>
  withPane(async (driver) => {
    const frame = '  File "/home/someone/projects/shop/backend/services/order_processing.py", line 7, in total';
    driver.append('web', 1, `Traceback (most recent call last):\n${frame}\n    1 / 0\nZeroDivisionError\n`);
    expect((await driver.rows(5)).join('\n')).toContain('order_processing.py", line 7, in total');
  }));

it('keeps the errors of an application under the level "errors", and says what else it hides', () =>
  withPane(async (driver) => {
    const stack = 'TypeError: declined\n    at charge (/app/pay.js:3:9)';
    const record = JSON.stringify({ level: 50, time: 1_700_000_000_000, pid: 7, msg: 'charge failed', stack });
    driver.append('web', 1, `listening\nINFO:shop:ready\n${record}\nRangeError: late\n    at main (a.js:1:1)\nbye\n`);
    driver.type('eee');
    expect((await driver.rows(12)).map((row) => row.slice('00:00:00 web   '.length))).toEqual([
      'E charge failed pid=7',
      '  TypeError: declined',
      '      at charge (/app/pay.js:3:9)',
      'E RangeError: late',
      'E     at main (a.js:1:1)',
    ]);
    expect(driver.status).toContain('errors · 2 lines without a level hidden');
    const dark = themeOf('dark');
    expect(driver.pane.rows(80, 12, dark).join('')).toContain(dark.paint('bad', 'charge failed'));
  }));
