/** What a command-line program needs of its process, as an interface, so that tests run many command lines in one process. */
import type { EnvironmentVariables } from '../../../base/shell/environment-variables.ts';

/** Any text may contain bytes that are not UTF-8, see base/text/byte-text.ts. */
export interface Host {
  /** The words after the program's name. */
  readonly words: readonly string[];
  readonly env: EnvironmentVariables;
  /** Writes to standard output. */
  print(text: string | Uint8Array): void;
  /**
   * Writes to standard output without waiting for its reader. While nobody reads, as after Ctrl-S, it leaves out what comes later. This is
   * for commands that keep a lease or a copy up to date meanwhile.
   */
  report(text: string | Uint8Array): void;
  /** Writes to standard error. */
  complain(text: string): void;
  /** Resolves to the next line of standard input, with its line feed. The last one may have none, and after it comes ''. */
  readLine(): Promise<string>;
  /** Does the same, but leaves the following lines to the next program that shares the input. */
  readOwnLine(): Promise<string>;
  /** Like `readOwnLine`, but hides what is typed on a terminal. */
  readHidden(): Promise<string>;
  /** Resolves to the rest of standard input. */
  readRest(): Promise<string>;
  /** Runs a command that shares our output. Resolves to how it ended. */
  run(command: readonly string[], env: Readonly<Record<string, string>>): Promise<CommandEnd>;
  /** Does the same. Until the command has ended, no request ends this process, however often Ctrl-C is pressed. */
  runToEnd(command: readonly string[], env: Readonly<Record<string, string>>): Promise<CommandEnd>;
  /** Shows on a terminal how far a long command is, in place of what it has shown there before. Does nothing elsewhere. */
  progress(text: string): void;
  /**
   * Returns a signal that aborts when the user or another process asks this one to end. Without this call, that ends the process at once.
   * Once it has aborted, a command can tidy up. If that takes too long for the user, another request ends the process at once, unless it
   * comes within a second: some programs send the same request twice.
   */
  interruption(): AbortSignal;
  /** Returns a signal that aborts when the user presses Ctrl-C. The second time ends the process at once. */
  ctrlC(): AbortSignal;
}

export type CommandEnd =
  | { readonly type: 'exited'; readonly code: number }
  | { readonly type: 'killed'; readonly signal: NodeJS.Signals }
  /** It could not be started. The reason has Go's text. */
  | { readonly type: 'missing'; readonly reason: string };
