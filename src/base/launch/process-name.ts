/** Gives the process the name of its program in place of `node`, so that `pgrep -x`, `pidof`, `killall` and `top` know it. */
import { writeFileSync } from 'node:fs';

/** Does nothing outside Linux, where the supervisor finds processes by an environment that `ps` reads from behind the command line. */
export function nameProcess(name: string): void {
  if (process.platform !== 'linux') return;
  const commandLine = [name, ...process.argv.slice(2)].join(' ');
  // Node has lost the bytes that are not UTF-8. The kernel's copy must stay, because etcdctl reads them there.
  if (!commandLine.includes('\ufffd')) process.title = commandLine;
  try {
    writeFileSync('/proc/self/comm', name); // the title has put its first 15 bytes there
  } catch {
    // Without /proc, no tool can look for the name.
  }
}
