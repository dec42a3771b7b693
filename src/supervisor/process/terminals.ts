/** The pseudo-terminals of a run's processes by name, as a dashboard uses them. */
import type { ScreenListener, TerminalSize } from './leader.ts';
import type { SupervisedProcess } from './process.ts';

export interface Terminals {
  /** Types into a process. Without a terminal, the text goes to its standard input. Returns false if it takes no input now. */
  type(name: string, text: string): boolean;
  /** Resizes the terminal of a process, or all terminals if `name` is null. The size also applies after a restart. */
  resize(name: string | null, size: TerminalSize): void;
  /** Reports the screen of a process, until the process exits or the returned function is called. */
  watchScreen(name: string, listener: ScreenListener): () => void;
}

export function terminalsOf(supervisor: { readonly processes: readonly SupervisedProcess[] }): Terminals {
  const terminalOf = (name: string) => supervisor.processes.find(({ spec }) => spec.name === name)?.terminal;
  return {
    type: (name, text) => terminalOf(name)?.type(text) ?? false,
    resize(name, size) {
      for (const { spec, terminal } of supervisor.processes)
        if (name === null || spec.name === name) terminal.resize(size);
    },
    watchScreen: (name, listener) => terminalOf(name)?.watchScreen(listener) ?? (() => {}),
  };
}
