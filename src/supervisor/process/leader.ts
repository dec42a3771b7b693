import type { Readable } from 'node:stream';

/** The size of a terminal in characters. */
export interface TerminalSize {
  readonly columns: number;
  readonly rows: number;
}

/** Somebody who looks at the terminal of a process. */
export interface TerminalViewer {
  /** Called with the end of what the terminal has shown before, and then with each piece of output. */
  onOutput(bytes: Buffer): void;
  /** Called when the process has ended. */
  ended(): void;
}

/** The first process of a group, with pipes or on a terminal. */
export interface GroupLeader {
  readonly stdout: Readable | null;
  readonly stderr: Readable | null;
  /** Calls `listener` when the process has ended, with its exit code or the signal that killed it. */
  once(event: 'exit', listener: (code: number | null, signal: NodeJS.Signals | null) => void): unknown;
}
