/**
 * A pseudo-terminal that remembers all bytes it got, and what its screen shows. It understands only the sequences that the dashboard uses.
 */

import { join } from 'node:path';
import { type IPty, spawn } from '@lydell/node-pty';
import { cacheHome } from '../../support/machine/cache-home.ts';

export interface TerminalOptions {
  readonly file: string;
  readonly args: readonly string[];
  readonly cwd: string;
  readonly env: Readonly<Record<string, string>>;
  readonly columns: number;
  readonly rows: number;
}

/** The environment for a dashboard that uses only this folder and the cache. Sockets go into the folder `run` in it. An empty `recovery` is the default. */
export function environmentIn(
  cwd: string,
  recovery = process.env['CLUSTERCTL_RECOVERY'] ?? '',
): Readonly<Record<string, string>> {
  return {
    PATH: process.env['PATH'] ?? '',
    CLUSTERCTL_RECOVERY: recovery,
    HOME: cwd,
    TERM: 'xterm-256color',
    XDG_CACHE_HOME: cacheHome,
    XDG_RUNTIME_DIR: join(cwd, 'run'),
    XDG_STATE_HOME: join(cwd, 'state'),
  };
}

export class DashboardTerminal {
  readonly #pty: IPty;
  readonly ended: Promise<number>;
  #changed: (() => void)[] = [];
  #rows: string[];
  #row = 0;
  #over = false;
  /** Everything that was written to the terminal. */
  bytes = '';
  #taken = 0;

  constructor({ file, args, cwd, env, columns, rows }: TerminalOptions) {
    this.#rows = new Array<string>(rows).fill('');
    this.#pty = spawn(file, [...args], { cols: columns, rows, cwd, env, name: env['TERM'] ?? 'xterm' });
    this.#pty.onData((text) => {
      this.bytes += text;
      this.#take();
      this.#wake();
    });
    this.ended = new Promise((resolve) => {
      this.#pty.onExit(({ exitCode }) => {
        this.#over = true;
        this.#wake();
        resolve(exitCode);
      });
    });
  }

  get pid(): number {
    return this.#pty.pid;
  }

  /** The text on the screen, without colours. */
  get screen(): string {
    return this.#rows.map((row) => row.trimEnd()).join('\n');
  }

  type(text: string): void {
    this.#pty.write(text);
  }

  resize(columns: number, rows: number): void {
    this.#rows = new Array<string>(rows).fill('');
    this.#pty.resize(columns, rows);
  }

  /** Resolves when the screen matches. Rejects with the screen if that takes too long or the program has ended. */
  async shows(pattern: RegExp, timeoutMs = 20_000): Promise<void> {
    await this.#until(() => pattern.test(this.screen), pattern, timeoutMs);
  }

  /** The same for everything that was written, wherever on the screen it went. */
  async wrote(pattern: RegExp, timeoutMs = 20_000): Promise<void> {
    await this.#until(() => pattern.test(this.bytes), pattern, timeoutMs);
  }

  kill(signal: string): void {
    if (!this.#over) this.#pty.kill(signal);
  }

  async #until(condition: () => boolean, pattern: RegExp, timeoutMs: number): Promise<void> {
    let late = false;
    const timer = setTimeout(() => {
      late = true;
      this.#wake();
    }, timeoutMs);
    while (!condition()) {
      if (late || this.#over)
        throw new Error(`no ${pattern} on:\n${this.screen}\nlast bytes: ${JSON.stringify(this.bytes.slice(-600))}`);
      await new Promise<void>((resolve) => this.#changed.push(resolve));
    }
    clearTimeout(timer);
  }

  /**
   * Keeps the rows up to date. The dashboard always paints whole rows, each after a movement to its start, so this needs no more than that.
   */
  #take(): void {
    // biome-ignore lint/suspicious/noControlCharactersInRegex: sequences begin with one.
    const sequence = /\x1b\[(\d+);1H|\x1b\[2J|\x1b\[K|\x1b\[[0-?]*[ -/]*[@-~]|\x1b\][^\x07]*\x07|[^\x1b]+/y;
    sequence.lastIndex = this.#taken;
    for (let match = sequence.exec(this.bytes); match !== null; match = sequence.exec(this.bytes)) {
      const [text, row] = match;
      // The last sequence of a chunk may continue in the next chunk. For plain text that makes no difference.
      this.#taken = sequence.lastIndex;
      if (row !== undefined) {
        this.#row = Number(row) - 1;
        if (this.#row < this.#rows.length) this.#rows[this.#row] = '';
      } else if (text === '\x1b[2J') this.#rows.fill('');
      else if (!text.startsWith('\x1b')) this.#rows[this.#row] = (this.#rows[this.#row] ?? '') + text;
    }
  }

  #wake(): void {
    const changed = this.#changed;
    this.#changed = [];
    for (const resolve of changed) resolve();
  }
}
