/** A program that runs as an object of this process. A supervisor starts such programs, and the bundled member can be one. */
import type { EnvironmentVariables } from './shell/environment-variables.ts';

/** What a process would get from its parent. The working folder is that of this process. */
export interface ProgramCall {
  /** The words after the program's name. */
  readonly args: readonly string[];
  readonly environment: EnvironmentVariables;
  /** Takes what the program prints. Returns false, and takes nothing, while too much is unread. */
  print(stream: 'stdout' | 'stderr', bytes: Uint8Array): boolean;
}

export interface InProcessProgram {
  /** Asks the program to end, as SIGTERM does. */
  stop(): void;
  /** Ends the program without a word to anybody. It still has to close its files. */
  abort(): void;
  /** Resolves when everything that it has opened is closed: to its exit code, or to null if it was told to end. Never rejects. */
  readonly ended: Promise<number | null>;
}

export type StartInProcess = (call: ProgramCall) => InProcessProgram;
