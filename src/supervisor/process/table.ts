/** Lists all processes of this machine with `ps`. Where there is no /proc, this finds the processes outside of a process group. */

export interface ListedProcess {
  readonly pid: number;
  readonly groupId: number;
  readonly zombie: boolean;
  /** The start time as ps prints it, to the second. It tells a process from a later one with the same id. */
  readonly startedAt: string;
  /** The command line, followed by the environment as far as the system shows it. */
  readonly text: string;
}

const columns = ['pid', 'pgid', 'stat', 'lstart', 'command'].flatMap((column) => ['-o', `${column}=`]);
/** The most output that is read from ps. It is enough for thousands of processes with their environments. */
const outputBytesMax = 256 * 1024 * 1024;
/** A ps that takes longer than this is stuck, and is killed. */
const timeoutMs = 5_000;

/** Returns all processes. Rejects if there is no ps that understands these options. */
export async function processTable(): Promise<readonly ListedProcess[]> {
  const { execa } = await import('execa');
  // All processes, with their environment, in lines of any width.
  const all = process.platform === 'darwin' ? '-axEww' : process.platform === 'linux' ? 'axeww' : '-axeww';
  const env = { PATH: process.env['PATH'], LC_ALL: 'C', TZ: 'UTC' };
  const { stdout } = await execa('ps', [all, ...columns], {
    env,
    extendEnv: false,
    encoding: 'latin1',
    maxBuffer: outputBytesMax,
    timeout: timeoutMs,
    killSignal: 'SIGKILL',
  });
  return parseProcessTable(stdout);
}

const row = /^\s*(\d+)\s+(\d+)\s+(\S+)\s+(\w{3}\s+\w{3}\s+\d+\s+[\d:]+\s+\d{4})\s+(.*)$/s;

/** Parses the output of ps. Pure. */
export function parseProcessTable(text: string): ListedProcess[] {
  return text.split('\n').flatMap((line) => {
    const [, pid, groupId, state = '', startedAt = '', rest = ''] = row.exec(line) ?? [];
    if (pid === undefined) return [];
    return [
      {
        pid: Number(pid),
        groupId: Number(groupId),
        zombie: state.startsWith('Z'),
        startedAt: startedAt.replace(/\s+/g, ' '),
        text: rest,
      },
    ];
  });
}
