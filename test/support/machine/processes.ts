/** Looks at the processes of this machine on Linux and macOS. It shares no code with clusterctl, whose work it checks. */
import { execFileSync, spawnSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';

export const isLinux = process.platform === 'linux';

/** Words for a shell that run the command behind them in a session of its own. macOS has no `setsid`, but it has Perl. */
export const setsid = isLinux ? 'setsid' : `perl -MPOSIX -e 'setsid; exec @ARGV'`;

export interface SeenProcess {
  readonly pid: number;
  /** The command line. On macOS, the environment follows. */
  readonly command: string;
}

/** Returns the living processes that have this `NAME=VALUE` in their environment. macOS hides that of its own programs. */
export function processesWith(variable: string): SeenProcess[] {
  if (isLinux)
    return readdirSync('/proc')
      .filter((pid) => /^\d+$/.test(pid) && `\0${read(pid, 'environ')}`.includes(`\0${variable}\0`))
      .map((pid) => ({ pid: Number(pid), command: read(pid, 'cmdline').replaceAll('\0', ' ') }));
  const listed = execFileSync('/bin/ps', ['-axEww', '-o', 'pid=', '-o', 'command='], {
    encoding: 'utf8',
    maxBuffer: 2 ** 28,
  });
  return listed
    .split('\n')
    .filter((line) => `${line} `.includes(` ${variable} `))
    .map((line) => ({ pid: Number.parseInt(line, 10), command: line.replace(/^ *\d+ /, '') }));
}

/** Returns the pid of the child whose command line contains `text`. Throws if there is none. */
export function childPid(parent: number | undefined, text: string): number {
  if (!isLinux) return Number(execFileSync('pgrep', ['-P', String(parent), '-f', text]));
  // Slim images lack pgrep.
  const found = readdirSync('/proc').find(
    (pid) => read(pid, 'status').includes(`\nPPid:\t${parent}\n`) && read(pid, 'cmdline').includes(text),
  );
  if (found === undefined) throw new Error(`process ${parent} has no child with "${text}" in its command line`);
  return Number(found);
}

/** Returns the letter of a process's state, such as T if it is suspended and Z for a zombie. Empty if there is no such process. */
export function stateOf(pid: number | null | undefined): string {
  if (isLinux) return read(String(pid), 'stat').split(') ').at(-1)?.charAt(0) ?? '';
  return spawnSync('/bin/ps', ['-p', String(pid), '-o', 'stat='], { encoding: 'utf8' })
    .stdout.trim()
    .charAt(0);
}

export function isRunning(pid: number): boolean {
  return !['', 'Z'].includes(stateOf(pid));
}

/** Removes the warning that AirPlay has the default PORT. */
export function withoutAirPlay(output: string): string {
  return output.replace(/^.*(?:warning|blocker): port \d+, .* by AirPlay Receiver .*\r?\n?/gm, '');
}

function read(pid: string, file: string): string {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'latin1');
  } catch {
    return '';
  }
}
