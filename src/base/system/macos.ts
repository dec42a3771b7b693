/** macOS has no /proc, so process information comes from its standard tools. Locks and claims need no tool. */

import { execFile, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { constants, realpathSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { isatty } from 'node:tty';
import { errnoCode } from '../go/errno.ts';
import { tryOr } from '../try-or.ts';
import type {
  Connection,
  EnvironmentTable,
  ListenerTable,
  LockMode,
  PortHolder,
  ProcessTable,
  ProgramTable,
  Release,
  System,
} from './api.ts';
import { answers, bindError } from './bind.ts';
import {
  decodeLsofName,
  type ListedProcess,
  parseLsof,
  parseLsofFiles,
  parseLsofListeners,
  parsePs,
  psColumns,
} from './listings.ts';

const ps = '/bin/ps';
const lsof = '/usr/sbin/lsof';
/** ps prints the environment behind the command, but not that of Apple's own programs. */
const withEnvironments = ['-axEww', ...psColumns, '-o', 'command='];
/** The output may list thousands of environments. A program that exceeds the timeout is stuck. */
const listing = {
  env: { LC_ALL: 'C', TZ: 'UTC' },
  encoding: 'utf8',
  maxBuffer: 256 * 1024 * 1024,
  timeout: 5_000,
  killSignal: 'SIGKILL',
} as const;

/** With O_SHLOCK or O_EXLOCK, open(2) takes a flock(2) lock. Node has no names for them. */
const lockFlags: Readonly<Record<LockMode, number>> = { shared: 0x10, exclusive: 0x20 };

const hiddenHandlers = { catches: () => null, ignores: () => null };

export const macos: System = {
  name: 'macOS',
  status: (pid) => parsePs(outputOf(ps, ['-p', String(pid), ...psColumns])).get(pid) ?? null,
  isZombie: () => false, // launchd reaps orphans at once
  waitStatus: () => null,
  program: (pid) => ({ command: outputOf(ps, ['-ww', '-p', String(pid), '-o', 'command=']), ...hiddenHandlers }),
  programs,
  processes,
  environments: async () => environmentsIn(await laterOutputOf(ps, withEnvironments)),
  environmentsNow: () => environmentsIn(outputOf(ps, withEnvironments)),
  openFile: () => '',
  openFiles: (pids) => parseLsofFiles(outputOf(lsof, ['-nPw', '-a', '-p', pids.join(), '-d', '0-255', '-Fpfatdin'])),
  holdPipe: () => null,
  hasWritten: () => null,
  writableFiles,
  killTree,
  searchScript,
  lock,
  claimPort,
  // The kernel lets a server bind 127.0.0.1 beside a wildcard listener, whose connections it then takes.
  listenError: async (host, port) =>
    (await bindError(host, port)) ?? ((await answers(host, port)) ? 'EADDRINUSE' : null),
  listening,
  listeners,
  knownListeners: () => [],
  portHolder,
  connections,
  connectionsAndAttempts,
  unixPaths,
  udpUsers,
  // Opening /dev/fd/N would only duplicate the descriptor, and ignore the flags.
  terminalPath: (descriptor) => (isatty(descriptor) && outputOf('/usr/bin/tty', [], descriptor).trim()) || null,
  hasUsualLibc: () => true,
};

function processes(): ProcessTable {
  let listed: ReadonlyMap<number, ListedProcess> | null = null;
  const all = () => {
    listed ??= parsePs(outputOf(ps, ['-ax', ...psColumns]));
    return listed;
  };
  return {
    ids: () => [...all().keys()],
    status: (pid) => all().get(pid) ?? null,
    children: (pid) => [...all()].flatMap(([id, { parentId }]) => (parentId === pid ? id : [])),
    residentBytes: (pid) => all().get(pid)?.residentBytes ?? 0,
  };
}

function programs(): ProgramTable {
  const all = parsePs(outputOf(ps, ['-axww', ...psColumns, '-o', 'command=']));
  return { all, program: (pid) => ({ command: all.get(pid)?.command ?? '', ...hiddenHandlers }) };
}

function environmentsIn(output: string): EnvironmentTable {
  const listed = parsePs(output);
  return {
    ids: () => [...listed.keys()],
    status: (pid) => listed.get(pid) ?? null,
    environment: (pid) => listed.get(pid)?.command.replaceAll(' ', '\0') ?? null,
  };
}

async function killTree(pid: number): Promise<void> {
  // tree-kill throws an uncatchable error if it cannot spawn pgrep, so try pgrep first.
  if (spawnSync('pgrep', ['-P', String(pid)], { stdio: 'ignore' }).error !== undefined) return;
  const { default: treeKill } = await import('tree-kill');
  await new Promise<void>((resolve) => treeKill(pid, 'SIGKILL', () => resolve()));
}

function searchScript(variable: string): string {
  return `set -f
${ps} -axEww -o pid= -o command= | while read -r pid words; do
  case $words in *"$1"*)
    for word in $words; do
      case $word in ${variable}=*"$1"*) echo "$pid" ;; esac
    done ;;
  esac
done`;
}

async function lock(path: string, mode: LockMode): Promise<Release | null> {
  try {
    const file = await open(path, constants.O_RDONLY | constants.O_NONBLOCK | lockFlags[mode]);
    return () => file.close();
  } catch (error) {
    if (errnoCode(error) === 'EAGAIN') return null;
    throw error;
  }
}

/**
 * A claim is a UDP socket, which is exclusive across the machine and leaves no file behind. Applications may use their
 * PORT for UDP too, so low ports are mapped to just below the ephemeral range, which begins at 49152.
 */
async function claimPort(port: number): Promise<Release | null> {
  const socket = process.getBuiltinModule('node:dgram').createSocket('udp4').unref();
  const release = () => new Promise<void>((resolve) => socket.close(resolve));
  try {
    const bound = once(socket, 'listening');
    socket.bind({ address: '127.0.0.1', port: port < 16_384 ? port + 32_768 : port, exclusive: true });
    await bound;
    return release;
  } catch (error) {
    await release();
    return errnoCode(error) === 'EADDRINUSE' ? null : async () => {}; // a sandbox may forbid UDP
  }
}

/** Binding all addresses would also work, but would trigger a firewall prompt. */
async function listening(ports: readonly number[]): Promise<readonly number[]> {
  const isTaken = async (port: number) => (await answers('127.0.0.1', port)) || answers('::1', port);
  const taken = await Promise.all(ports.map(isTaken));
  return ports.filter((_, at) => taken[at]);
}

async function listeners(pids?: readonly number[]): Promise<ListenerTable | null> {
  const output = await lsofOutput([
    ...(pids === undefined ? [] : ['-a', '-p', pids.join()]),
    '-iTCP',
    '-sTCP:LISTEN',
    '-Fpdn',
  ]);
  return output === null ? null : parseLsofListeners(output);
}

async function connectionsAndAttempts(pids: readonly number[]): Promise<Connection[] | null> {
  if (pids.length === 0) return [];
  const output = await lsofOutput(['-a', '-p', pids.join(), '-iTCP', '-sTCP:ESTABLISHED,SYN_SENT', '-Fpn']);
  return output === null ? null : parseLsof(output);
}

/** Resolves to null if lsof fails. */
function lsofOutput(words: readonly string[]): Promise<string | null> {
  return new Promise<string | null>((resolve) => {
    execFile(lsof, ['-nPw', ...words], listing, (error, stdout, stderr) => {
      // lsof also exits with 1 if it finds nothing.
      const hasFailed = error !== null && (error.code !== 1 || stderr !== '');
      resolve(hasFailed ? null : stdout);
    });
  }).catch(() => null);
}

/** lsof shows only the processes of this user. */
function portHolder(port: number): PortHolder | null {
  const [, pid] = /^p(\d+)$/m.exec(outputOf(lsof, ['-nP', `-iTCP:${port}`, '-sTCP:LISTEN', '-Fp'])) ?? [];
  return pid === undefined ? null : { pid: Number(pid), command: outputOf(ps, ['-ww', '-p', pid, '-o', 'command=']) };
}

function connections(pids: readonly number[]): Connection[] {
  if (pids.length === 0) return [];
  return parseLsof(outputOf(lsof, ['-nP', '-a', '-p', pids.join(), '-iTCP', '-sTCP:ESTABLISHED', '-Fpn']));
}

function writableFiles(pids: readonly number[]): string[] {
  if (pids.length === 0) return [];
  const listed = outputOf(lsof, ['-nPw', '-p', pids.join(), '-Fan']);
  return [...listed.matchAll(/^a[uw]\nn(\/.*)$/gm)].map(([, path = '']) => decodeLsofName(path));
}

function unixPaths(pids: readonly number[]): Set<string> {
  const listed = pids.length === 0 ? '' : outputOf(lsof, ['-nPw', '-a', '-p', pids.join(), '-U', '-Fn']);
  const paths = [...listed.matchAll(/^n(\/.*?)(?: type=.*)?$/gm)].map(([, name = '']) => decodeLsofName(name));
  return new Set(paths.map((path) => tryOr(() => realpathSync.native(path), path)));
}

function udpUsers(pids: readonly number[]): number[] {
  if (pids.length === 0) return [];
  const listed = outputOf(lsof, ['-nP', '-a', '-p', pids.join(), '-iUDP', '-Fp']);
  return [...listed.matchAll(/^p(\d+)$/gm)].map(([, pid]) => Number(pid));
}

/** Returns stdout, which is empty after a timeout or in a sandbox. Exit code 1 only means that nothing matched. */
function outputOf(program: string, words: readonly string[], input: number | 'ignore' = 'ignore'): string {
  const { stdout, error } = spawnSync(program, words, { ...listing, stdio: [input, 'pipe', 'ignore'] });
  return error === undefined ? stdout : '';
}

function laterOutputOf(program: string, words: readonly string[]): Promise<string> {
  // Some errors of a start, such as EPERM, are thrown at once.
  return new Promise<string>((resolve) => {
    execFile(program, words, listing, (error, stdout) => resolve(error === null ? stdout : ''));
  }).catch(() => '');
}
