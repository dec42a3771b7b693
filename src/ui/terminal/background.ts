import { readFileSync } from 'node:fs';

/** Whether a shell runs this process in the background. Such a job is stopped when it touches the terminal's settings. */
export function isInBackground(): boolean {
  try {
    // After the name in parentheses come the state, the parent, the group, the session, the terminal, and the terminal's foreground group.
    const stat = readFileSync('/proc/self/stat', 'latin1');
    const [, , group, , , foreground] = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    return group !== foreground;
  } catch {
    return false; // not Linux, so nobody knows
  }
}
