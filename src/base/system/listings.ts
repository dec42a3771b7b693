/** Parses what ps(1) and lsof(8) print on macOS. Pure. */
import type { Connection, Listener, ListenerTable, ProcessStatus } from './api.ts';

export interface ListedProcess extends ProcessStatus {
  readonly residentBytes: number;
  /** The last column. Empty unless requested. */
  readonly command: string;
}

/** The arguments of ps for the columns that `parsePs` reads, without headings. */
export const psColumns = ['pid', 'ppid', 'pgid', 'tpgid', 'rss', 'stat', 'time', 'lstart'].flatMap((column) => [
  '-o',
  `${column}=`,
]);

const psRow = /^ *(\d+) +(\d+) +(\d+) +(-?\d+) +(\d+) +(\S+) +(\S+) +(\w{3} +\w{3} +\d+ +[\d:]+ +\d{4}) *(.*)$/s;

/** Returns the processes by their ids, without zombies. */
export function parsePs(text: string): ReadonlyMap<number, ListedProcess> {
  const listed = new Map<number, ListedProcess>();
  for (const line of text.split('\n')) {
    const [, pid, parent, group, foreground, kilobytes, state = '', time = '', start = '', command = ''] =
      psRow.exec(line) ?? [];
    if (pid === undefined || state.startsWith('Z')) continue;
    listed.set(Number(pid), {
      parentId: Number(parent),
      groupId: Number(group),
      foregroundGroupId: Number(foreground),
      isSuspended: state.startsWith('T'),
      startedAt: start.replace(/ +/g, '-'),
      cpuSeconds: time.split(':').reduce((sum, part) => sum * 60 + Number(part), 0),
      residentBytes: Number(kilobytes) * 1024,
      command,
    });
  }
  return listed;
}

/** Parses `lsof -Fpn`: a line such as `p42` per process, then one such as `n[::1]:80->[::1]:50000` per socket. */
export function parseLsof(text: string): Connection[] {
  let pid = 0;
  return text.split('\n').flatMap((line) => {
    if (line.startsWith('p')) pid = Number(line.slice(1));
    const [, local, host = '', remote] = /^n.*:(\d+)->\[?(.*?)\]?:(\d+)$/.exec(line) ?? [];
    return local === undefined
      ? []
      : { pid, localPort: Number(local), remoteHost: unmapped(host), remotePort: Number(remote) };
  });
}

/** Parses the output of `lsof -Fpdn`. The field `d` is the kernel's id of the socket, and `n` is as in `n[::1]:80`. */
export function parseLsofListeners(text: string): ListenerTable {
  const byPid = new Map<number, Listener[]>();
  let ofProcess: Listener[] = [];
  let device = '';
  for (const line of text.split('\n')) {
    if (line.startsWith('p')) {
      ofProcess = [];
      byPid.set(Number(line.slice(1)), ofProcess);
    }
    if (line.startsWith('d')) device = line;
    const [, host, port] = /^n\[?(.+?)\]?:(\d+)$/.exec(line) ?? [];
    if (host === undefined) continue;
    ofProcess.push({ id: `${device} ${line}`, host: unmapped(host), port: Number(port) });
  }
  return { all: [...byPid.values()].flat(), of: (pid) => byPid.get(pid) ?? [] };
}

/** Returns the plain form of an IPv4 address on an IPv6 socket, such as Java uses. */
function unmapped(host: string): string {
  return host.replace(/^::(?:ffff:)?(?=\d+\.)/, '');
}
