/** Ignores the signals that a program in Go ignores (package os/signal). Node would die of them. */
import { closeSync, constants, fstatSync, openSync, statSync } from 'node:fs';
import { nodeFlags } from './node.ts';

/** Node itself ignores SIGPIPE and SIGXFSZ, and `debugger.ts` takes SIGUSR1. */
const alwaysIgnored = ['SIGUSR2', 'SIGALRM', 'SIGVTALRM', 'SIGXCPU', 'SIGIO', 'SIGPWR'] as const;

/** Go leaves these signals ignored if it finds them so. The numbers are those of Linux. */
const inheritable = [
  ['SIGHUP', 1],
  ['SIGINT', 2],
  ['SIGCONT', 18],
  ['SIGTSTP', 20],
  ['SIGTTIN', 21],
  ['SIGTTOU', 22],
] as const;

/** Node resets all signals before it runs a script, so `scripts/shim.sh` notes them here: in hexadecimal, with bit 0 for signal 1. */
const maskVariable = 'CLUSTERCTL_IGNORED_SIGNALS';

/** Returns the signals that were ignored when this process started. Call it only once: children must not see the shim's note. */
export function inheritedIgnoredSignals(): readonly NodeJS.Signals[] {
  const noted = process.env[maskVariable];
  delete process.env[maskVariable];
  if (noted === undefined) return looksLikeNohup() ? ['SIGHUP'] : [];
  const mask = Number.parseInt(noted.slice(-8), 16);
  return inheritable.filter(([, number]) => (mask >> (number - 1)) & 1).map(([signal]) => signal);
}

/** A program can still listen for any of these signals. */
export function ignoreSignals(inherited: readonly NodeJS.Signals[]): void {
  // A listener would not do for these two: the kernel would repeat the read or write that has raised them, for ever.
  const signals = [...alwaysIgnored, ...inherited.filter((signal) => signal !== 'SIGTTIN' && signal !== 'SIGTTOU')];
  // V8's profiler takes its samples with SIGPROF.
  if (!nodeFlags.some((flag) => /^--(?:cpu[-_])?prof/.test(flag))) signals.push('SIGPROF');
  for (const signal of signals) process.on(signal, () => {});
}

/**
 * Recognises `nohup` by its traces, for a program without a shim. Most shells put the program that they run into `_`. And nohup leaves a
 * process its terminal, but connects its standard streams to files.
 */
function looksLikeNohup(): boolean {
  if (process.env['_']?.endsWith('/nohup') === true) return true;
  try {
    closeSync(openSync('/dev/tty', constants.O_RDONLY | constants.O_NOCTTY));
    const nowhere = statSync('/dev/null').rdev;
    return [0, 1, 2].map((fd) => fstatSync(fd)).every((stream) => stream.isFile() || stream.rdev === nowhere);
  } catch {
    return false; // there is no terminal that could hang up
  }
}
