import type { Readable } from 'node:stream';

/** The size of a terminal in characters. */
export interface TerminalSize {
  readonly columns: number;
  readonly rows: number;
}

/** A viewer of a process's terminal. */
export interface TerminalViewer {
  /** Called with the terminal's recent output, and then with each new chunk. */
  onOutput(bytes: Buffer): void;
  /** Called when the process has exited. */
  ended(): void;
}

/** What the terminal of a process shows at one moment. */
export interface ScreenSnapshot {
  /** From the top. The only escape sequences are SGR, and each row ends in the default style. */
  readonly rows: readonly string[];
  /** Row and column count from 0. */
  readonly cursor: { readonly row: number; readonly column: number; readonly isVisible: boolean };
  readonly modes: InputModes;
}

/** The modes with which a program chooses how its input is encoded. */
export interface InputModes {
  readonly applicationCursorKeys: boolean;
  readonly bracketedPaste: boolean;
}

export type ScreenListener = (snapshot: ScreenSnapshot) => void;

/** The first process of a group, with pipes or on a terminal. */
export interface GroupLeader {
  readonly stdout: Readable | null;
  readonly stderr: Readable | null;
  /** Sends text to standard input. Returns false if the process has exited, or has left too much unread. Absent without a process. */
  type?(text: string): boolean;
  /** Calls `listener` when the process has exited, with its exit code or the signal that killed it. */
  once(event: 'exit', listener: (code: number | null, signal: NodeJS.Signals | null) => void): unknown;
}
