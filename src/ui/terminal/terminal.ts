/**
 * The terminal as the dashboard uses it, with an alternate screen, raw keys, and reports of mouse and paste. All of that is undone however
 * the process ends. Writing never blocks: what a held terminal (Ctrl-S) does not take is kept, and the dashboard offers no more until it
 * has been taken.
 */

import { closeSync, writeSync } from 'node:fs';
import { StringDecoder } from 'node:string_decoder';
import type { ReadStream, WriteStream } from 'node:tty';
import { errnoCode } from '../../base/go/errno.ts';
import { nonBlockingTerminal } from '../../supervisor/output/non-blocking-terminal.ts';
import { isInBackground } from './background.ts';

/**
 * Switches to the alternate screen without cursor or automatic wrapping, with bracketed paste and SGR reports of mouse buttons and drags.
 */
export const enterSequence = '\x1b[?1049h\x1b[?25l\x1b[?7l\x1b[?2004h\x1b[?1000h\x1b[?1002h\x1b[?1006h\x1b[0m\x1b[2J';
/** Cancels a sequence that was cut short, then undoes everything above. */
export const leaveSequence =
  '\x18\x1b[?2026l\x1b[?1006l\x1b[?1002l\x1b[?1000l\x1b[?2004l\x1b[?7h\x1b[0m\x1b[?25h\x1b[?1049l';

/** The delay before the next try when the terminal takes nothing. */
const retryMs = 5;
/** If a SIGTSTP has not stopped us after this time, as in a session without job control, the dashboard comes back. */
const stopTimeoutMs = 50;
/** How often to look whether we are in the foreground again. A shell sends no signal to a job that runs already. */
const pollMs = 250;

type Output = WriteStream & { readonly fd: number };

export interface TerminalEvents {
  onText(text: string): void;
  onResize(): void;
  /** We were away, so the screen must be drawn again. */
  onReturned(): void;
  /** Everything that was written has been taken. */
  onDrained(): void;
  /** For a process that outlives us: called with the text that gives the terminal back, before it is taken, and with '' afterwards. */
  onTaken(undo: string): void;
  /** Returns the text to print above the shell's prompt when this process is suspended. */
  suspendMessage?(): string;
}

export class Terminal {
  readonly #input: ReadStream;
  readonly #output: Output;
  readonly #events: TerminalEvents;
  readonly #isWithShell: () => boolean;
  readonly #descriptor: number;
  readonly #decoder = new StringDecoder('utf8');
  #inside = false;
  #broken = false;
  #unsent: Buffer = Buffer.alloc(0);
  #retry: NodeJS.Timeout | null = null;
  readonly #leave = () => this.leave();
  readonly #onEnding = (signal: NodeJS.Signals) => {
    this.leave();
    process.kill(process.pid, signal);
  };
  readonly #onStop = () => this.suspend();
  readonly #onContinue = () => this.#comeBack();
  /** Runs while the shell has the terminal. */
  #return: NodeJS.Timeout | null = null;
  readonly #onData = (chunk: Buffer) => this.#events.onText(this.#decoder.write(chunk));
  readonly #onResize = () => this.#events.onResize();

  /** `isWithShell` tells whether a shell has the terminal, because it runs us in the background. */
  constructor(input: ReadStream, output: Output, events: TerminalEvents, isWithShell = isInBackground) {
    this.#input = input;
    this.#output = output;
    this.#events = events;
    this.#isWithShell = isWithShell;
    this.#descriptor = nonBlockingTerminal(output.fd);
    if (input.isTTY) process.on('exit', () => keepSettings(input));
  }

  get size(): { readonly width: number; readonly height: number } {
    return { width: this.#output.columns || 80, height: this.#output.rows || 24 };
  }

  /** True if the terminal has not taken everything yet. */
  get busy(): boolean {
    return this.#unsent.length > 0;
  }

  /** Takes the terminal, or does so later if a shell has it now. */
  enter(): void {
    if (this.#inside) return;
    if (this.#isInBackground) {
      this.#waitForReturn(pollMs);
      return;
    }
    this.#inside = true;
    // A terminal loses its raw mode if a shell had it in the meantime, and Node does not know that.
    this.#setRaw(false);
    this.#setRaw(true);
    this.#input.on('data', this.#onData);
    this.#input.on('error', ignore); // EIO when the window is closed
    this.#input.resume();
    this.#output.on('resize', this.#onResize);
    process.on('exit', this.#leave);
    // This comes before Node prints the error.
    process.on('uncaughtExceptionMonitor', this.#leave);
    // This signal ends a process immediately, and nobody else here handles it.
    process.on('SIGQUIT', this.#onEnding);
    process.on('SIGTSTP', this.#onStop);
    process.on('SIGCONT', this.#onContinue);
    this.#events.onTaken(leaveSequence);
    this.write(enterSequence);
  }

  /** Gives the terminal back at once, whatever is still to be written. */
  leave(): void {
    if (!this.#inside) return;
    this.#inside = false;
    clearTimeout(this.#retry ?? undefined);
    this.#retry = null;
    this.#unsent = Buffer.alloc(0);
    this.#input.off('data', this.#onData);
    this.#input.pause();
    this.#output.off('resize', this.#onResize);
    process.off('exit', this.#leave);
    process.off('uncaughtExceptionMonitor', this.#leave);
    process.off('SIGQUIT', this.#onEnding);
    process.off('SIGTSTP', this.#onStop);
    process.off('SIGCONT', this.#onContinue);
    this.#send(Buffer.from(leaveSequence));
    this.#setRaw(false);
    this.#events.onTaken('');
  }

  close(): void {
    this.leave();
    this.#stopWaiting();
    if (this.#descriptor !== this.#output.fd) closeSync(this.#descriptor);
  }

  write(text: string): void {
    if (!this.#inside || this.#broken) return;
    this.#unsent = this.#unsent.length === 0 ? Buffer.from(text) : Buffer.concat([this.#unsent, Buffer.from(text)]);
    if (this.#retry === null) this.#flush();
  }

  /** Does what Ctrl-Z does where it is a signal: it stops the whole foreground group, including npm and shells around us. */
  suspend(): void {
    this.leave();
    this.#send(Buffer.from(this.#events.suspendMessage?.() ?? ''));
    this.#waitForReturn(stopTimeoutMs);
    process.kill(0, 'SIGTSTP');
  }

  /** Takes the terminal again after a stop, once the shell lets us have it. */
  #comeBack(): void {
    this.leave();
    this.#stopWaiting();
    if (this.#isInBackground) {
      this.#waitForReturn(pollMs);
      return;
    }
    process.emit('SIGWINCH', 'SIGWINCH'); // only the foreground is told of a new size
    this.enter();
    this.#events.onReturned();
  }

  #waitForReturn(timeoutMs: number): void {
    process.on('SIGCONT', this.#onContinue);
    // After a stop, this timer has run out before SIGCONT is heard, which then comes first.
    const poll = () => {
      if (this.#return !== null) this.#comeBack();
    };
    this.#return = setTimeout(() => setImmediate(poll), timeoutMs);
  }

  #stopWaiting(): void {
    process.off('SIGCONT', this.#onContinue);
    clearTimeout(this.#return ?? undefined);
    this.#return = null;
  }

  get #isInBackground(): boolean {
    return this.#input.isTTY && this.#isWithShell();
  }

  #setRaw(raw: boolean): void {
    // In the background, the settings are those of the shell, and to change them would stop us.
    if (this.#isInBackground) return;
    try {
      this.#input.setRawMode(raw);
    } catch {
      // The terminal is gone.
    }
  }

  #flush(): void {
    this.#retry = null;
    const sent = this.#send(this.#unsent);
    this.#unsent = this.#unsent.subarray(sent);
    if (this.#broken) return;
    if (this.#unsent.length > 0) this.#retry = setTimeout(() => this.#flush(), retryMs);
    else this.#events.onDrained();
  }

  /** Returns how many bytes the terminal took. */
  #send(bytes: Buffer): number {
    let sent = 0;
    while (sent < bytes.length) {
      try {
        sent += writeSync(this.#descriptor, bytes, sent);
      } catch (error) {
        if (errnoCode(error) === 'EAGAIN') return sent;
        this.#broken = true; // the window is closed: SIGHUP follows
        return bytes.length;
      }
    }
    return sent;
  }
}

function ignore(): void {}

/**
 * Call this when the process exits. Node then sets the terminal back once more, and in the background that would stop it for good. So it
 * finds the descriptor closed.
 */
function keepSettings(input: ReadStream): void {
  const { _handle: handle } = input as { readonly _handle?: { readonly fd?: number } | null };
  if (isInBackground() && handle?.fd !== undefined) closeSync(handle.fd);
}
