/**
 * Turns Watchpack's report of the system's limit on watches into a note. Watchpack then polls, and has no event for
 * that: it prints one line with `console.error`, which would also tear the dashboard.
 */

const listeners = new Set<(note: string) => void>();
const printError = console.error;

/** Calls `listener` with the remedy if the limit is reached before the returned function is called. */
export function onWatchLimit(listener: (note: string) => void): () => void {
  listeners.add(listener);
  console.error = (...values: readonly unknown[]) => {
    const [, code] = /^Watchpack Error \(watcher\).*\b(ENOSPC|EMFILE)\b/.exec(String(values[0])) ?? [];
    if (code === undefined) printError(...values);
    else for (const notify of listeners) notify(noteFor(code));
  };
  return () => {
    listeners.delete(listener);
    if (listeners.size === 0) console.error = printError;
  };
}

function noteFor(code: string): string {
  const setting = code === 'ENOSPC' ? 'max_user_watches=524288' : 'max_user_instances=1024';
  const raise = process.platform === 'linux' ? `sudo sysctl fs.inotify.${setting}` : 'ulimit -n 4096';
  return `the system's limit on watches is reached, so some folders are only polled every 5 s: narrow the patterns, or run ${raise}`;
}
