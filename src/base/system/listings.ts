/** Parses what ps(1) and lsof(8) print on macOS. Pure. */
import type { Connection, Listener, ListenerTable, OpenFiles, PipeEnd, ProcessStatus } from './api.ts';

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

/**
 * Parses the output of `lsof -Fpfatdin`. Each end of a PIPE has its own address in `d`, and that of the other end in `n`,
 * as in `n->0x1f`. Both ends of a FIFO have the inode `i`. A PIPE has no access mode in `a`, so its direction is
 * known only if one of its ends is a standard stream.
 */
export function parseLsofFiles(text: string): OpenFiles {
  const files = new Map<string, string>();
  const ends: (Omit<PipeEnd, 'access'> & { readonly pid: number; readonly key: string })[] = [];
  // The keys are the access mode of a FIFO, or the address of a PIPE's end.
  const accesses = new Map<string, PipeEnd['access']>([
    ['r', 'read'],
    ['w', 'write'],
  ]);
  let pid = '';
  for (const record of text.split(/^(?=[pf])/m)) {
    const fields = new Map(record.split('\n').map((line) => [line[0], line.slice(1)]));
    pid = fields.get('p') ?? pid;
    let name = decodeLsofName(fields.get('n') ?? '');
    const descriptor = Number(fields.get('f'));
    if (fields.get('t') === 'PIPE') {
      const [own, peer] = [fields.get('d') ?? '', name.replace('->', '')];
      name = `pipe:[${[own, peer].sort().join()}]`;
      ends.push({ pid: Number(pid), descriptor, pipe: name, key: own });
      if (descriptor === 0) accesses.set(own, 'read').set(peer, 'write');
      else if (descriptor <= 2) accesses.set(own, 'write').set(peer, 'read');
    } else if (fields.get('t') === 'FIFO') {
      name = `pipe:[${fields.get('i') ?? name}]`;
      ends.push({ pid: Number(pid), descriptor, pipe: name, key: fields.get('a') ?? 'u' });
    }
    files.set(`${pid} ${descriptor}`, name);
  }
  return {
    target: (owner, descriptor) => files.get(`${owner} ${descriptor}`) ?? '',
    pipes: (owner) =>
      ends
        .filter((end) => end.pid === owner)
        .map(({ descriptor, pipe, key }) => ({ descriptor, pipe, access: accesses.get(key) ?? null })),
  };
}

/** In the C locale, lsof escapes each byte outside ASCII. */
export function decodeLsofName(name: string): string {
  return name.replace(/(?:\\x[\da-f]{2})+/g, (escapes) => Buffer.from(escapes.replaceAll('\\x', ''), 'hex').toString());
}

/** Returns the plain form of an IPv4 address on an IPv6 socket, such as Java uses. */
function unmapped(host: string): string {
  return host.replace(/^::(?:ffff:)?(?=\d+\.)/, '');
}
