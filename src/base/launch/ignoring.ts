/** Passes ignored signals on to a command. Node resets all signals in its children, so a shell has to stand in between. */

/** Returns the program and arguments that run the command with these signals ignored. The shell becomes the command. */
export function ignoring(
  signals: readonly NodeJS.Signals[],
  program: string,
  args: readonly string[],
): [program: string, args: readonly string[]] {
  if (signals.length === 0) return [program, args];
  const names = signals.map((signal) => signal.slice('SIG'.length));
  return ['/bin/sh', ['-c', `trap '' ${names.join(' ')}; exec "$@"`, 'sh', program, ...args]];
}
