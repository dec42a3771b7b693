/** Runs a program for this process: with its words, environment, input, output and signals. */
import { readFileSync, write as writeInBackground, writeSync } from 'node:fs';
import { isatty, ReadStream } from 'node:tty';
import { extraCaVariable, extraCaVariableAside } from '../../../base/extra-ca-variable.ts';
import { errnoCode, errnoText } from '../../../base/go/errno.ts';
import { launch } from '../../../base/launch/handover.ts';
import type { EnvironmentVariables } from '../../../base/shell/environment-variables.ts';
import { bytesOfText, textOfBytes } from '../../../base/text/byte-text.ts';
import type { CommandEnd, Host } from './host.ts';
import { inheritedDescriptors, type OpenFiles, openFiles } from './inherited-descriptors.ts';
import { InputLines, lineByBytes } from './input-lines.ts';
import { type Program, runProgram } from './program.ts';

const [input, output, errors] = [0, 1, 2];
/** The exit codes that a shell reports for these signals. */
const exitCodes = { SIGINT: 130, SIGPIPE: 141, SIGTERM: 143 };
/** The exit code of a Go program after a panic. */
const exitPanic = 2;
/** The commands that call `run`. */
const runners = ['lock', 'watch'];
/** The signals that ask this process to end. */
const signals = ['SIGINT', 'SIGTERM'] as const;
/**
 * How long signals count as one request, in milliseconds. `timeout` sends its signal twice, and npm passes on the Ctrl-C that the terminal
 * has sent to all processes already.
 */
const sameRequestMs = 1000;

/** Runs the program, then ends the process with its exit code. */
export function runInProcess(program: Program): void {
  if (process.pid === 1) endAtRequests();
  process.exitCode = exitPanic; // a command that waits for something that cannot come any more has not succeeded
  runProgram(program, new ProcessHost()).then(
    (code) => process.exit(code),
    (error: unknown) => {
      write(errors, `${error instanceof Error ? error.stack : String(error)}\n`);
      process.exit(exitPanic);
    },
  );
}

/** The kernel ignores signals to the first process of a container unless that listens for them. */
function endAtRequests(): void {
  for (const signal of signals) {
    process.on(signal, () => {
      // A command that listens itself decides what happens.
      if (process.listenerCount(signal) === 1) process.exit(exitCodes[signal]);
    });
  }
}

class ProcessHost implements Host {
  readonly words = typedWords();
  readonly env = givenVariables(process.env);
  /** A terminal can go on after Ctrl-D, and between two questions. A stream cannot, so each part of the input has its own. */
  readonly #lines = new InputLines(() => (isatty(input) ? new ReadStream(input) : process.stdin));
  /** True until the last report is written. */
  #isReporting = false;
  /** Looking takes half a millisecond, which only the commands that can run others spend. */
  readonly #filesAtStart: OpenFiles = this.words.some((word) => runners.includes(word)) ? openFiles('self') : new Map();
  #ignoredSignals = launch().ignoredSignals;

  print(text: string | Uint8Array): void {
    write(output, text);
  }

  report(text: string | Uint8Array): void {
    if (this.#isReporting) return;
    this.#isReporting = true;
    writeInBackground(output, bytesOf(text), (error) => {
      this.#isReporting = false;
      if (error !== null && errnoCode(error) === 'EPIPE') dieOfBrokenPipe();
    });
  }

  complain(text: string): void {
    write(errors, text);
  }

  readLine(): Promise<string> {
    return this.#lines.line();
  }

  readOwnLine(): Promise<string> {
    // A terminal delivers one line at a time.
    return isatty(input) || this.#lines.hasReadAhead ? this.readLine() : lineByBytes(input);
  }

  async readHidden(): Promise<string> {
    return isatty(input) ? readWithoutEcho(this.#lines) : this.readOwnLine();
  }

  readRest(): Promise<string> {
    return this.#lines.all();
  }

  async run(command: readonly string[], env: Readonly<Record<string, string>>): Promise<CommandEnd> {
    const { runCommand } = await import('./run-command.ts');
    const descriptors = inheritedDescriptors(this.#filesAtStart);
    return runCommand(command, env, { descriptors, ignoredSignals: this.#ignoredSignals });
  }

  runToEnd(command: readonly string[], env: Readonly<Record<string, string>>): Promise<CommandEnd> {
    const release = catchRequests(() => undefined);
    // The request that has ended the command may come here once more.
    return this.run(command, env).finally(() => setTimeout(release, sameRequestMs));
  }

  progress(text: string): void {
    if (isatty(errors)) write(errors, `\r${text}\x1b[K`);
  }

  interruption(): AbortSignal {
    // A signal that a program catches is no longer ignored, so its commands do not ignore it either.
    this.#ignoredSignals = this.#ignoredSignals.filter((signal) => signal !== 'SIGINT');
    return firstRequest();
  }

  ctrlC(): AbortSignal {
    const controller = new AbortController();
    process.once('SIGINT', () => controller.abort());
    return controller.signal;
  }
}

/** Returns the environment as it was before the shim. Commands get all of it. */
function givenVariables({ [extraCaVariableAside]: extraCa, ...env }: EnvironmentVariables): EnvironmentVariables {
  return extraCa === undefined ? env : { ...env, [extraCaVariable]: extraCa };
}

/**
 * Returns the words of the command line. Node replaces what is not UTF-8, so such words come from the kernel. Where that does not tell, they
 * stay as Node has them.
 */
function typedWords(): readonly string[] {
  const words = process.argv.slice(2);
  if (!words.some((word) => word.includes('\ufffd'))) return words;
  try {
    const all = readFileSync('/proc/self/cmdline').toString('latin1').split('\0').slice(0, -1);
    return all.slice(-words.length).map((word) => textOfBytes(Buffer.from(word, 'latin1')));
  } catch {
    return words;
  }
}

/**
 * Writes everything before it returns. Node's own streams would make a pipe non-blocking, which other programs do not expect from the output
 * that they share with this one.
 */
function write(fd: number, text: string | Uint8Array): void {
  const bytes = bytesOf(text);
  for (let at = 0; at < bytes.length;) {
    try {
      at += writeSync(fd, bytes, at);
    } catch (error) {
      const code = errnoCode(error);
      if (code === 'EPIPE') dieOfBrokenPipe();
      if (code !== 'EAGAIN') {
        if (fd !== errors) write(errors, `Error: write /dev/stdout: ${errnoText(error)}\n`);
        process.exit(1);
      }
      pause();
    }
  }
}

/** Ends the process by SIGPIPE, as Go does when nobody reads its output any more. */
function dieOfBrokenPipe(): never {
  // Node ignores the signal. Removing its last listener brings back the default.
  process.on('SIGPIPE', () => {}).removeAllListeners('SIGPIPE');
  process.kill(process.pid, 'SIGPIPE');
  process.exit(exitCodes.SIGPIPE); // the first process of a container is still there
}

function bytesOf(text: string | Uint8Array): Uint8Array {
  return typeof text === 'string' ? bytesOfText(text) : text;
}

/** Waits a moment for the reader of a non-blocking pipe. */
function pause(): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1);
}

/**
 * Reads a line from the terminal, which does not show it. `lines` keeps what arrived at once with it, such as the same password for the next
 * question.
 */
async function readWithoutEcho(lines: InputLines): Promise<string> {
  const [{ createInterface }, { Writable }] = await Promise.all([import('node:readline'), import('node:stream')]);
  const nowhere = new Writable({ write: (_chunk, _encoding, done) => done() });
  const keyboard = new ReadStream(input);
  const terminal = createInterface({ input: keyboard, output: nowhere, terminal: true, historySize: 0 });
  const typed: string[] = [];
  await new Promise<void>((resolve) => {
    terminal.on('SIGINT', () => {
      terminal.close();
      process.exit(exitCodes.SIGINT);
    });
    terminal.on('close', resolve);
    terminal.on('line', (line) => {
      typed.push(line);
      resolve();
    });
    terminal.write(lines.release());
  });
  // Node reports all lines of a chunk before it continues here.
  const [answer = '', ...later] = typed;
  lines.putBack([...later, terminal.line].join('\n'));
  terminal.close();
  keyboard.destroy();
  return answer;
}

/** Returns a signal that aborts at the first request. A later one ends the process at once. */
export function firstRequest(): AbortSignal {
  const controller = new AbortController();
  const release = catchRequests(() => {
    if (controller.signal.aborted) return;
    setTimeout(release, sameRequestMs);
    controller.abort();
  });
  return controller.signal;
}

/** Calls the listener at each request, which does not end the process meanwhile. The returned function stops that. */
function catchRequests(listener: () => void): () => void {
  for (const signal of signals) process.on(signal, listener);
  return () => {
    for (const signal of signals) process.off(signal, listener);
  };
}
