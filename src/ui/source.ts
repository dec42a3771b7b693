/** The dashboard's only interface to a run, wherever it is supervised: data to draw, and actions. */
import type { Result } from '../base/result.ts';
import { shellWord } from '../base/shell/shell-word.ts';
import type { WriteFacts } from '../chaos/load/write-facts.ts';
import type { FaultCommand } from '../faults/table.ts';
import type { Observation, ProcessFacts } from '../supervisor/observe/model.ts';
import type { Terminals } from '../supervisor/process/terminals.ts';
import type { Past } from './past.ts';

/**
 * An action on the run, expressed as arguments of `clusterctl`, such as `fault kill leader` or `run restart web`. Every
 * dashboard action can therefore be shown, copied and repeated.
 */
export interface DashboardAction {
  readonly words: readonly string[];
  /** The parsed command, if the action is a fault. */
  readonly fault?: FaultCommand;
}

/** Where the log lines of the run are stored while it runs. */
export interface LogHistory {
  /** The folder that HistoryReader reads, with a file for each process. */
  readonly folder: string;
  /** Returns unterminated output, such as a prompt, in UTF-8. The log files have only complete lines. */
  unfinished(): readonly { readonly name: string; readonly bytes: Buffer }[];
}

/** A gentle load on the cluster, which people switch on to see what happens to clients. */
export interface DashboardLoad {
  readonly isOn: boolean;
  /** Switches the load on or off. Resolves to a sentence about that. */
  toggle(): Promise<string>;
  /** Returns the writes of the load since the dashboard was opened, oldest first. */
  writes(): readonly WriteFacts[];
  /** Reads the load's key from one member. Resolves to its value, or to null after a timeout of a second. */
  read(member: string, consistency: 'linearizable' | 'serializable'): Promise<string | null>;
}

/** What is said about the step of a scenario that is shown. */
export interface Narration {
  readonly title: string;
  readonly sentence: string;
  readonly notes: readonly string[];
  /** Present for a failure: preformatted lines below the sentence, such as the contradicting operations. */
  readonly evidence?: readonly string[];
  /** The slide that is being recorded, while the scenario runs. `at` counts from 0. */
  readonly progress?: { readonly at: number; readonly count: number };
  /** Present for a slide. `at` counts from 0. */
  readonly position?: { readonly at: number; readonly count: number; readonly isPlaying: boolean };
}

/** Changes the slide that a source shows. */
export interface SlideControls {
  /** Pauses, or plays on. */
  toggle(): void;
  /** Moves by this many slides, at most to the first or last, and pauses. */
  move(count: number): void;
}

export interface DashboardSource {
  /** The name of the run: its Procfile, or the folder of a generated cluster. */
  readonly title: string;
  /** The flags that select this run, such as `-f Procfile.dev`. Absent if it is the default run. */
  readonly named?: readonly string[];
  /** True if another process supervises the run, so that quitting stops nothing. */
  readonly isJoined?: boolean;
  /** Returns the newest observation. If nothing has changed, it is mostly the same object as before. */
  observation(): Observation;
  /** Calls `listener` after each change, until the returned function is called. */
  subscribe(listener: () => void): () => void;
  /** Calls `listener` when a process prints, until `signal` aborts. A source without this method is polled. */
  onOutput?(listener: () => void, signal: AbortSignal): void;
  /** Includes the members' Raft logs in observations, until the returned function is called. Missing in a recording. */
  watchRaftLogs?(): () => void;
  /** Present while a scenario plays. It returns the same object until the next change of the observation. */
  narration?(): Narration;
  /** Present if the observation and the narration are those of a slide. */
  readonly slides?: SlideControls;
  /** Earlier moments, if the run is a recording. Its observation then never changes. */
  readonly past?: Past;
  /** Missing if nothing can be written, as to a recording. */
  readonly load?: DashboardLoad;
  /** Null if the run keeps no history (`--history=false`). */
  readonly history: LogHistory | null;
  /** Missing in a recording. */
  readonly terminals?: Terminals;
  /** Resolves to the addresses at which a process listens now, the main one first. Missing in a recording. */
  scanPorts?(name: string): Promise<ProcessFacts['listening']>;
  /** Resolves to a message when the action is done. The error is a sentence for the user. */
  act(action: DashboardAction): Promise<Result<string, string>>;
}

/** Returns the equivalent shell command. `named` are the flags that select the run, if it needs any. */
export function commandText({ words }: DashboardAction, named: readonly string[] = []): string {
  return ['clusterctl', ...named, ...words].map(shellWord).join(' ');
}
