/** A terminal on a tmux server of its own. Tests type into it, resize it, and read it as a user would see it. */
import { randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa, execaSync } from 'execa';
import { afterEach, beforeEach, expect } from 'vitest';
import { processesWith } from '../../support/machine/processes.ts';
import { until } from '../../support/until.ts';
import { environmentIn } from './dashboard-terminal.ts';

/** How long something may take to appear on the slowest machine. */
export const timeoutMs = 40_000;
/** How soon to look again at a screen that does not show it yet. */
const pollMs = 40;

/** Returns null if tmux is installed, or else the reason why the tests that need it are skipped. */
export function whyNoTmux(): string | null {
  try {
    execaSync('tmux', ['-V'], { stdio: 'ignore' });
    return null;
  } catch {
    return 'no tmux here';
  }
}

/** Gives each test of a file a folder and a terminal in it. The terminal's program ends with its test. */
export interface TmuxPlace {
  readonly cwd: string;
  /** Opens a terminal of 80 columns and 24 rows, in which /bin/sh runs `command`. */
  open(command: string): Promise<Tmux>;
}

/** Call this once in a file, outside of its tests. */
export function tmuxPlace(): TmuxPlace {
  let cwd = '';
  let terminal: Tmux | null = null;
  beforeEach(() => {
    cwd = mkdtempSync(join(tmpdir(), 'clusterctl-tmux-'));
    mkdirSync(join(cwd, 'run'), { mode: 0o700 });
  });
  afterEach(async () => {
    await terminal?.end();
    terminal = null;
    // A supervisor outlives the pane's shell while it stops its processes, and still writes to the folder.
    await expect.poll(() => processesWith(`TMUX_TMPDIR=${join(cwd, 'run')}`), { timeout: timeoutMs }).toEqual([]);
    rmSync(cwd, { recursive: true, force: true });
  });
  return {
    get cwd() {
      return cwd;
    },
    async open(command) {
      const env = { ...environmentIn(cwd), TMUX_TMPDIR: join(cwd, 'run') };
      terminal = await Tmux.open({ cwd, env, columns: 80, rows: 24, command });
      return terminal;
    },
  };
}

interface TmuxOptions {
  readonly cwd: string;
  readonly env: Readonly<Record<string, string>>;
  readonly columns: number;
  readonly rows: number;
  /** The command that /bin/sh runs in the pane. */
  readonly command: string;
}

export class Tmux {
  readonly #socket = `clusterctl-${process.pid}-${randomBytes(4).toString('hex')}`;
  readonly #env: Readonly<Record<string, string>>;

  private constructor(env: Readonly<Record<string, string>>) {
    this.#env = env;
  }

  /** Resolves when the pane is there. The server's socket is in the folder that TMUX_TMPDIR in `env` names. */
  static async open({ cwd, env, columns, rows, command }: TmuxOptions): Promise<Tmux> {
    const tmux = new Tmux({ ...env, LC_ALL: 'C.UTF-8' });
    const size = ['-x', String(columns), '-y', String(rows)];
    const first = ['set', '-g', 'remain-on-exit', 'on', ';', 'set', '-s', 'set-clipboard', 'on', ';'];
    const session = ['set', '-g', 'status', 'off', ';', 'new-session', '-d', '-s', 'test', ...size, '-c', cwd, command];
    await tmux.#run('start-server', ';', ...first, ...session);
    return tmux;
  }

  /** Returns the text in the pane, one line for each row, without colours and trailing spaces. */
  async capture(): Promise<string> {
    return this.#run('capture-pane', '-p', '-t', 'test');
  }

  /** Returns the escape sequences in the pane that set colours. */
  async colours(): Promise<readonly string[]> {
    const screen = await this.#run('capture-pane', '-p', '-e', '-t', 'test');
    // biome-ignore lint/suspicious/noControlCharactersInRegex: sequences begin with one.
    return [...screen.matchAll(/\x1b\[[\d;]*\b(?:3[0-8]|4[0-8]|9[0-7]|10[0-7])\b[\d;]*m/g)].map(
      ([sequence]) => sequence,
    );
  }

  /** Types text. */
  async type(text: string): Promise<void> {
    await this.#run('send-keys', '-t', 'test', '-l', text);
  }

  /** Presses keys, which have tmux's names: Enter, Up, C-c. */
  async press(...keys: readonly string[]): Promise<void> {
    await this.#run('send-keys', '-t', 'test', ...keys);
  }

  async resize(columns: number, rows: number): Promise<void> {
    await this.#run('resize-window', '-t', 'test', '-x', String(columns), '-y', String(rows));
  }

  /** Returns what tmux knows about the pane, such as `#{alternate_on}`. */
  async facts(format: string): Promise<string> {
    return (await this.#run('display-message', '-p', '-t', 'test', format)).trimEnd();
  }

  /** Returns the text that was copied last, or an empty text if there was none. */
  async clipboard(): Promise<string> {
    return this.#run('show-buffer').catch(() => '');
  }

  /** Returns the text in the pane a moment later. Polling is how a user watches, too. */
  async next(): Promise<string> {
    await new Promise((resolve) => setTimeout(resolve, pollMs));
    return this.capture();
  }

  /** Polls until `wanted` returns something for the screen, and returns that. Rejects with the last screen if it takes too long. */
  async until<T>(what: string, wanted: (screen: string) => T | null | false): Promise<T> {
    let screen = '';
    const look = async () => {
      screen = await this.capture();
      return wanted(screen);
    };
    return until(look, { what: () => `${what}, on:\n${screen}`, withinMs: timeoutMs, everyMs: pollMs });
  }

  /** Removes the pane while something runs in it. */
  async killPane(): Promise<void> {
    await this.#run('kill-pane', '-t', 'test').catch(() => {});
  }

  /** Ends what runs in the pane, waits for that, and ends the server. */
  async end(): Promise<void> {
    const facts = () => this.facts('#{pane_dead} #{pane_pid}').catch(() => '1 0');
    const [isOver, pid] = (await facts()).split(' ');
    if (isOver !== '1') process.kill(Number(pid), 'SIGTERM');
    await expect.poll(async () => (await facts()).startsWith('1'), { timeout: timeoutMs }).toBe(true);
    await this.#run('kill-server').catch(() => {});
  }

  async #run(...args: readonly string[]): Promise<string> {
    const { stdout } = await execa('tmux', ['-u', '-L', this.#socket, '-f', '/dev/null', ...args], {
      env: this.#env,
      extendEnv: false,
      stripFinalNewline: false,
    });
    return stdout;
  }
}
