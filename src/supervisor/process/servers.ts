/** The servers whose manuals ask for a particular stop. docs/spec/supervising.md has the same table. Pure. */
import type { Signal } from './machine.ts';

export interface Server {
  /** Goes to the main process alone, which stops its own workers. */
  readonly signal: Signal;
  /** Ends the drain of a web server. The workers get it too, because gunicorn and unicorn handle no signal while they drain. */
  readonly fastSignal?: Signal;
  /** Its drain is short at every stop, because a connection that sends nothing holds it, and SIGTERM ends it at once. */
  readonly drainsBriefly?: true;
}

/** The servers by exact program name. */
export const servers: ReadonlyMap<string, Server> = new Map<string, Server>([
  ['postgres', { signal: 'SIGINT' }],
  ['postmaster', { signal: 'SIGINT' }],
  ['mysqld', { signal: 'SIGTERM' }],
  ['mariadbd', { signal: 'SIGTERM' }],
  ['beam.smp', { signal: 'SIGTERM' }],
  ['nginx', { signal: 'SIGQUIT', fastSignal: 'SIGTERM' }],
  ['gunicorn', { signal: 'SIGTERM', fastSignal: 'SIGINT' }],
  ['unicorn', { signal: 'SIGQUIT', fastSignal: 'SIGTERM', drainsBriefly: true }],
  ['unicorn_rails', { signal: 'SIGQUIT', fastSignal: 'SIGTERM', drainsBriefly: true }],
  ['php-fpm', { signal: 'SIGQUIT', fastSignal: 'SIGTERM', drainsBriefly: true }],
  ['uwsgi', { signal: 'SIGINT' }],
  ['uwsgi-core', { signal: 'SIGINT' }],
  ['uWSGI', { signal: 'SIGINT' }],
  ['celery', { signal: 'SIGTERM' }],
  ['celeryd', { signal: 'SIGTERM' }],
  ['resque', { signal: 'SIGQUIT' }],
]);

/** How long a web server drains after Ctrl-C. An open browser tab would hold it for the whole grace period. */
const briefDrainMs = 2_000;
/** How long a program may take to exit after a fallback signal at the end of its grace period. */
export const fallbackGraceMs = 1_000;

/** Whether SIGTERM cuts the server's graceful stop short: a server that drains on SIGQUIT exits at once on SIGTERM. */
export function isAbortedBySigterm(name: string): boolean {
  return servers.get(name)?.signal === 'SIGQUIT';
}

export interface StopSettings {
  /** The signal that the user has chosen, which overrides the table. */
  readonly stopSignal?: Signal | null;
  /** Whether the children of the program get the signal too. The default is true, except for the table's servers. */
  readonly signalChildren?: boolean;
  /** Even without `signalChildren`, a script's foreground command gets the signal if it has a handler. */
  readonly signalForeground?: boolean;
  /** The entry itself sets `grace`, so the drain of a web server is never shortened. */
  readonly hasOwnGrace?: boolean;
}

/** Returns how to stop the program with this name. `signal` is null if the signal of the run applies. */
export function stopMethod(
  name: string,
  { stopSignal, signalChildren }: StopSettings,
): { readonly signal: Signal | null; readonly signalChildren: boolean } {
  const signal = servers.get(name)?.signal;
  return {
    signal: signal === undefined ? null : (stopSignal ?? signal),
    signalChildren: signalChildren ?? signal === undefined,
  };
}

/** The signal between the stop signal and SIGKILL. */
export interface Fallback {
  /** `fast-shutdown` ends the drain of a web server. `sigterm` is for a program that may ignore SIGINT. */
  readonly kind: 'fast-shutdown' | 'sigterm';
  readonly signal: Signal;
  /** The time after the stop signal at which it is sent. Null means at the end of the grace period. */
  readonly afterMs: number | null;
}

/** Returns what follows if this program outlives the signal `sent`, or null if SIGKILL does. `requested` is the run's signal. */
export function fallbackOf(name: string, sent: Signal, requested: Signal, settings: StopSettings): Fallback | null {
  const server = servers.get(name);
  if (server?.fastSignal !== undefined && server.fastSignal !== sent) {
    const isBrief = requested === 'SIGINT' || server.drainsBriefly === true;
    const isShortened = isBrief && !settings.stopSignal && settings.hasOwnGrace !== true;
    return { kind: 'fast-shutdown', signal: server.fastSignal, afterMs: isShortened ? briefDrainMs : null };
  }
  // A server that stops on SIGINT is only slow, and SIGTERM would make uWSGI reload.
  const isSlow = server?.signal === 'SIGINT' || server?.fastSignal === 'SIGINT';
  return sent === 'SIGINT' && !isSlow ? { kind: 'sigterm', signal: 'SIGTERM', afterMs: null } : null;
}

/**
 * Returns the name of the executable, of Python's script or module, or the name in a title such as `nginx: master
 * process` or `resque-2.6.0: Waiting`. `command` has the arguments joined by spaces, so `isFile` finds the end of a path that contains spaces.
 */
export function programName(command: string, isFile: (path: string) => boolean): string {
  const [, title] = /^\[?([\w-]+?)(?:-\d[\w.]*)?: /.exec(command) ?? [];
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
