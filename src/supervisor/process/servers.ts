/** The servers whose manuals ask for a particular stop. docs/reference/supervising.md has the same table. Pure. */
import type { Signal } from './machine.ts';

/** The stop signal by exact program name. It goes to the main process alone, which stops its own workers. */
export const serverSignals: ReadonlyMap<string, Signal> = new Map([
  ['postgres', 'SIGINT'],
  ['postmaster', 'SIGINT'],
  ['nginx', 'SIGQUIT'],
  ['gunicorn', 'SIGTERM'],
  ['celery', 'SIGTERM'],
  ['celeryd', 'SIGTERM'],
]);

/** Whether SIGTERM cuts the server's graceful stop short: a server that drains on SIGQUIT exits at once on SIGTERM. */
export function isAbortedBySigterm(name: string): boolean {
  return serverSignals.get(name) === 'SIGQUIT';
}

export interface StopSettings {
  /** The signal that the user has chosen, which overrides the table. */
  readonly stopSignal?: Signal | null;
  /** Whether the children of the program get the signal too. The default is true, except for the table's servers. */
  readonly signalChildren?: boolean;
  /** Even without `signalChildren`, a script's foreground command gets the signal if it has a handler. */
  readonly signalForeground?: boolean;
}

/** Returns how to stop the program with this name. `signal` is null if the signal of the run applies. */
export function stopMethod(
  name: string,
  { stopSignal, signalChildren }: StopSettings,
): { readonly signal: Signal | null; readonly signalChildren: boolean } {
  const signal = serverSignals.get(name);
  return {
    signal: signal === undefined ? null : (stopSignal ?? signal),
    signalChildren: signalChildren ?? signal === undefined,
  };
}

/**
 * Returns the name of the executable, of Python's script or module, or the name in a title such as `nginx: master
 * process`. `command` has the arguments joined by spaces, so `isFile` finds the end of a path that contains spaces.
 */
export function programName(command: string, isFile: (path: string) => boolean): string {
  const [, title] = /^\[?(\w+): /.exec(command) ?? [];
  if (title !== undefined) return title;
  const { name, rest } = splitPath(command.trim(), isFile);
  if (!/^(?:python|pypy)[\d.]*t?$/i.test(name)) return name;
  const operands = rest.replace(/^(?:-[WX] ?\S+ |-[^\Wcm]+ )*(?:-[^\Wcm]*m ?)?/, '');
  return operands === '' || operands.startsWith('-') ? name : splitPath(operands, isFile).name;
}

/** Bounds the calls of `isFile`. */
const pathWordsMax = 8;

function splitPath(text: string, isFile: (path: string) => boolean): { readonly name: string; readonly rest: string } {
  const words = text.split(' ', text.startsWith('/') ? pathWordsMax : 1);
  const prefixes = words.map((_, at) => words.slice(0, at + 1).join(' '));
  const path = prefixes.find(isFile) ?? prefixes[0] ?? '';
  return { name: path.slice(path.lastIndexOf('/') + 1), rest: text.slice(path.length + 1) };
}
