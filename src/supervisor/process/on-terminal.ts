/**
 * Runs a command on its own pseudo-terminal, for programs whose colours, buffering or prompts depend on a terminal. The command's output
 * is read as from a pipe, and user input goes to the command's standard input.
 */
import { accessSync, closeSync, constants as files, openSync } from 'node:fs';
import { constants } from 'node:os';
import { Readable } from 'node:stream';
import type { IPty } from '@lydell/node-pty';
import { err, ok, type Result } from '../../base/result.ts';
import { system } from '../../base/system/system.ts';
import { messageOf } from '../../base/thrown.ts';
import { tryOr } from '../../base/try-or.ts';
import { isAlive } from './alive.ts';
import { inShell } from './direct-command.ts';
import { type Program, underLauncher } from './launcher.ts';
import type { GroupLeader, ScreenListener, TerminalSize, TerminalViewer } from './leader.ts';
import { LineEnds } from './line-ends.ts';
import type { ProcessSpec } from './spec.ts';
import { onAllOutput } from './terminal-output.ts';
import type { TerminalScreen } from './terminal-screen.ts';

/** The size of a terminal without a viewer. */
export const usualSize: TerminalSize = { columns: 80, rows: 24 };
/** How much recent output is replayed to a new viewer. */
const shownBytesMax = 8 * 1024;
/** How much output waits for a slow reader before the process has to wait as well. */
const outputBytesMax = 256 * 1024;
/** Queries for the cursor position, device attributes and modes. A replay would make a viewer respond again. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: escape sequences begin with a control character.
const queries = /\x1b\[[?>]?\d*(?:[nc]|\$p)/g;

/** Null until the library is needed, because the library is native code that a platform may lack. */
let library: typeof import('@lydell/node-pty') | null = null;
let emulator: typeof import('./terminal-screen.ts') | null = null;

/** Call this before the first process starts on a terminal. The error says how to get what is missing. */
export async function loadTerminals(): Promise<Result<null, string>> {
  // The library would load, and crash when it starts the first process.
  if (!system.hasUsualLibc())
    return err('terminals need glibc, and this system has another C library, such as musl: leave out tty');
  try {
    emulator ??= await import('./terminal-screen.ts');
  } catch (error) {
    return err(messageOf(error));
  }
  try {
    library ??= await import('@lydell/node-pty');
    return ok(null);
  } catch (error) {
    const why = error instanceof Error ? error.message.split('\n')[0] : String(error);
    return err(`terminals need the package @lydell/node-pty, which npm installs with clusterctl where it can: ${why}`);
  }
}

/** Runs a shell on a terminal. The error says why that is impossible here. */
export async function tryTerminal(): Promise<Result<null, string>> {
  const loaded = await loadTerminals();
  if (!loaded.ok) return loaded;
  try {
    const shell = startOnTerminal({ command: 'test -t 0', cwd: '/' }, {}, usualSize);
    shell.stdout.resume();
    const code = await new Promise<number | null>((resolve) => shell.once('exit', resolve));
    return code === 0 ? ok(null) : err('a shell on a terminal has failed');
  } catch (error) {
    return err(`cannot open a terminal: ${messageOf(error)}`);
  }
}

/** Starts the command as the leader of a session. Throws an error if the start fails. */
export function startOnTerminal(
  program: Program,
  env: ProcessSpec['env'],
  { columns: cols, rows }: TerminalSize,
): TerminalLeader {
  const { command, cwd } = program;
  if (library === null || emulator === null) throw new Error('terminals have not been loaded');
  accessSync(cwd);
  const variables = Object.entries(env).flatMap(([name, value]) => (value === undefined ? [] : [[name, value]]));
  const term = env['TERM'] === undefined || env['TERM'] === 'dumb' ? 'xterm-256color' : env['TERM'];
  // The terminal hangs up when its session leader exits. With `exit`, bash stays the leader, as dash does, instead of
  // replacing itself with a command that may exit before its children.
  const { file, argv } = underLauncher(program, inShell(`${command}\n\nexit`));
  return new TerminalLeader(
    library.spawn(file, argv.slice(1), {
      cols,
      rows,
      name: term,
      cwd,
      env: Object.fromEntries(variables),
      // Each character is a byte, so that no chunk ends within a character.
      encoding: 'latin1',
    }),
    emulator.TerminalScreen,
  );
}

export class TerminalLeader implements GroupLeader {
  readonly pid: number;
  readonly stdout: Readable;
  readonly stderr = null;
  readonly #pty: IPty;
  readonly #screen: TerminalScreen;
  #hasEnded = false;
  /** The end of the terminal's output. Each character is a byte. */
  #shown = '';
  readonly #viewers = new Set<TerminalViewer>();

  constructor(pty: IPty, Screen: typeof TerminalScreen) {
    this.#pty = pty;
    this.#screen = new Screen({ columns: pty.cols, rows: pty.rows }, (response) => {
      // A viewer's own terminal responds too.
      if (this.#viewers.size === 0) this.type(response);
    });
    this.pid = pty.pid;
    this.stdout = this.#read();
  }

  once(_event: 'exit', listener: (code: number | null, signal: NodeJS.Signals | null) => void): this {
    this.#pty.onExit(({ exitCode, signal }) => {
      const name = signal === undefined || signal === 0 ? null : signalName(signal);
      listener(name === null ? exitCode : null, name);
    });
    return this;
  }

  /** Types text, in which a return is the Enter key. Returns false if the process has exited. */
  type(text: string): boolean {
    // The library closes the descriptor before reporting the exit.
    if (this.#hasEnded || !isAlive(this.pid)) return false;
    // The library would write a string in the encoding of the output.
    this.#pty.write(Buffer.from(text));
    return true;
  }

  /** Attaches a viewer until the process exits or the returned function is called. */
  watch(viewer: TerminalViewer): () => void {
    this.#viewers.add(viewer);
    if (this.#shown !== '') viewer.onOutput(Buffer.from(this.#shown.replace(queries, ''), 'latin1'));
    return () => this.#viewers.delete(viewer);
  }

  /** Reports the emulated screen, until the process exits or the returned function is called. */
  watchScreen(listener: ScreenListener): () => void {
    return this.#hasEnded ? () => {} : this.#screen.watch(listener);
  }

  #show(chunk: string): void {
    this.#screen.write(chunk);
    const shown = this.#shown + chunk;
    const from = shown.length - shownBytesMax;
    // A truncated escape sequence would show as text. Sequences rarely span lines.
    this.#shown = from <= 0 ? shown : shown.slice(Math.max(from, shown.indexOf('\n', from) + 1));
    for (const viewer of this.#viewers) viewer.onOutput(Buffer.from(chunk, 'latin1'));
  }

  /** Changes the size of the terminal, and tells the process with SIGWINCH if the size differs. */
  resize({ columns, rows }: TerminalSize): void {
    if (this.#hasEnded || (this.#pty.cols === columns && this.#pty.rows === rows)) return;
    // The library closes the descriptor shortly before reporting the exit.
    tryOr(() => this.#pty.resize(columns, rows), undefined);
    this.#screen.resize({ columns, rows });
  }

  #read(): Readable {
    const pty = this.#pty;
    const kept = keptOpen(pty);
    const lineEnds = new LineEnds();
    const output = new Readable({ highWaterMark: outputBytesMax, read: () => pty.resume() });
    onAllOutput(pty, (chunk) => {
      this.#show(chunk);
      if (!output.push(Buffer.from(lineEnds.push(chunk), 'latin1'))) pty.pause();
    });
    pty.onExit(() => {
      this.#hasEnded = true;
      this.#screen.close();
      for (const viewer of this.#viewers) viewer.ended();
      if (kept !== null) closeSync(kept);
      const rest = lineEnds.end();
      if (rest !== '') output.push(Buffer.from(rest));
      output.push(null);
    });
    return output;
  }
}

/**
 * Holds the terminal's slave side open. Otherwise Node reports EOF as soon as that side closes, even with unread
 * output. As a result, an exit is reported 200 ms late, when the library times out.
 */
function keptOpen(pty: IPty): number | null {
  // The declarations leave `ptsName` out.
  const path = 'ptsName' in pty ? pty.ptsName : null;
  return typeof path === 'string' ? openSync(path, files.O_RDWR | files.O_NOCTTY) : null;
}

function signalName(number: number): NodeJS.Signals | null {
  const found = Object.entries(constants.signals).find(([, value]) => value === number);
  return (found?.[0] ?? null) as NodeJS.Signals | null; // the keys are all signals
}
