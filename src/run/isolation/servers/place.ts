/** Runs programs where a server of development has its own: on this machine, or in a container. The same scripts run in both. */
import { type ChildProcessWithoutNullStreams, execFile, spawn } from 'node:child_process';
import { closeSync, openSync, readlinkSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, dirname, isAbsolute } from 'node:path';
import type { Writable } from 'node:stream';
import { promisify } from 'node:util';
import { isObject } from '../../../base/json/json-check.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import { system } from '../../../base/system/system.ts';
import { plainText } from '../../../base/text/plain-text.ts';
import { tryOr } from '../../../base/try-or.ts';
import { parseContainer } from '../../../supervisor/containers/container.ts';
import type { Address } from '../../../supervisor/participant.ts';

export type Place = Installation | Image;

export interface Installation {
  readonly type: 'installation';
  /** The folder of the programs. */
  readonly programs: string;
  /** The user of development's server, if this process is root's. PostgreSQL does not run as root. */
  readonly owner: { readonly uid: number; readonly gid: number } | null;
}

export interface Image {
  readonly type: 'image';
  /** The id, because a tag may have moved since development's container was created. */
  readonly image: string;
  readonly user: string;
}

export interface PublishingContainer {
  readonly id: string;
  /** Its own name, and that of its Compose service. */
  readonly names: readonly string[];
  readonly image: string;
  /** The name by which its image was chosen. */
  readonly tag: string;
  /** The port of the server within the container. */
  readonly port: number;
  readonly variables: Readonly<Record<string, string>>;
  /** When it has last started, in Unix time. */
  readonly startedMs: number;
}

export type Child = ChildProcessWithoutNullStreams;

const engineTimeoutMs = 15_000;
/** The path of a unix socket has at most 103 bytes, of which a server's folder and socket take 50. */
const temporaryFolderBytesMax = 53;
const errorBytesMax = 16 * 1024;

/** Resolves to the running container that publishes this local address. Null if there is none, or no engine. */
export async function containerAt({ port }: Address): Promise<PublishingContainer | null> {
  return (await publishedPorts()).get(port) ?? null;
}

/** Resolves to the running containers, by the TCP ports that they publish. */
export async function publishedPorts(): Promise<ReadonlyMap<number, PublishingContainer>> {
  const ids = (await output('docker', ['ps', '--quiet'])).split('\n').filter(Boolean);
  const json = ids.length === 0 ? '[]' : await output('docker', ['inspect', ...ids]);
  const all = tryOr((): unknown => JSON.parse(json), []);
  const published = new Map<number, PublishingContainer>();
  for (const item of Array.isArray(all) ? all.filter(isObject) : []) {
    const [container, network] = [parseContainer(item), item['NetworkSettings']];
    if (container === null) continue;
    const config = isObject(item['Config']) ? item['Config'] : {};
    const ports = isObject(network) && isObject(network['Ports']) ? network['Ports'] : {};
    const lines: readonly unknown[] = Array.isArray(config['Env']) ? config['Env'] : [];
    const variables = Object.fromEntries(lines.map((line) => String(line).split(/=(.*)/s, 2)));
    const names = [container.name, ...(container.composeService?.split('/').slice(1) ?? [])];
    const startedMs = Date.parse(String(isObject(item['State']) ? item['State']['StartedAt'] : '')) || 0;
    const facts = {
      id: container.id,
      names,
      image: container.image,
      tag: String(config['Image']),
      variables,
      startedMs,
    };
    for (const [inner, bindings] of Object.entries(ports))
      for (const binding of inner.endsWith('/tcp') && Array.isArray(bindings) ? bindings.filter(isObject) : [])
        published.set(Number(binding['HostPort']), { ...facts, port: parseInt(inner, 10) });
  }
  return published;
}

/**
 * Returns the folders in which the programs of a process may be, the most certain first. Only its owner may read where its executable is,
 * but everybody may read its command line.
 */
export function programFolders(pid: number | null): readonly string[] {
  const executable = pid === null ? '' : tryOr(() => readlinkSync(`/proc/${pid}/exe`), '');
  const [, named = ''] = /^(\/.*?\/(?:postgres|postmaster|\w+-server))(?: |$)/.exec(commandOf(pid)) ?? [];
  const own = [executable, named].filter((path) => isAbsolute(path)).map((path) => dirname(path));
  return [...new Set([...own, ...(process.env['PATH'] ?? '').split(delimiter).filter((path) => isAbsolute(path))])];
}

export function commandOf(pid: number | null): string {
  return pid === null ? '' : system.program(pid).command;
}

/** Resolves to the user of a process if this process is root's, and otherwise to null. */
export async function ownerOf(pid: number | null): Promise<Installation['owner']> {
  if (process.getuid?.() !== 0 || pid === null) return null;
  const found = tryOr(() => statSync(`/proc/${pid}`), null);
  if (found !== null) return { uid: found.uid, gid: found.gid };
  const [, uid, gid] = /(\d+)\s+(\d+)/.exec(await output('ps', ['-o', 'uid=,gid=', '-p', String(pid)])) ?? [];
  return uid === undefined ? null : { uid: Number(uid), gid: Number(gid) };
}

/** Returns the folder for temporary folders with unix sockets, which this owner can write to. */
export function socketParent(owner: Installation['owner']): string {
  return owner === null && Buffer.byteLength(tmpdir()) <= temporaryFolderBytesMax ? tmpdir() : '/tmp';
}

/**
 * Starts a program of an installation. It gets no variable of this process, since PGPORT and the like are meant for development.
 * `descriptors` are numbered from 3 in it.
 */
export function spawnInstalled(
  { programs, owner }: Installation,
  [program = '', ...args]: readonly string[],
  variables: Readonly<Record<string, string>> = {},
  descriptors: readonly number[] = [],
): Child {
  const { PATH = '', LD_LIBRARY_PATH } = process.env;
  const env = {
    PATH: [programs, PATH].join(delimiter),
    LD_LIBRARY_PATH,
    LC_ALL: 'C',
    TMPDIR: socketParent(owner),
    ...variables,
  };
  // In a session of its own, a script survives a kill of our process group, and cleans up.
  const stdio = ['pipe', 'pipe', 'pipe', ...descriptors] as const;
  return spawn(program, args, { env, cwd: '/', detached: true, stdio: [...stdio], ...owner }) as Child;
}

/** Starts a program in a running container. The values of the variables do not appear in the list of processes. */
export function spawnInContainer(
  id: string,
  args: readonly string[],
  variables: Readonly<Record<string, string>>,
): Child {
  const flags = Object.keys(variables).map((name) => `--env=${name}`);
  return spawn('docker', ['exec', '--interactive', ...flags, id, ...args], { env: { ...process.env, ...variables } });
}

/**
 * Starts a script. `$1` is the host at which it may listen, so that it is reached at `port` of 127.0.0.1. A container gets neither the
 * entrypoint of its image, nor a volume, variable or network of development's container. `name` is for the container.
 * `sandbox` starts the script of an installation.
 */
export function spawnScript(
  place: Place,
  script: string,
  port: number | null,
  name: string,
  sandbox?: readonly string[],
): Child {
  if (place.type === 'installation') {
    const shell = ['/bin/sh', '-c', script, 'sh', '127.0.0.1'];
    if (sandbox === undefined) return spawnInstalled(place, shell);
    if (place.owner === null || system.name === 'macOS')
      return spawnInstalled(place, [...sandbox, '/bin/sh', ...shell]);
    // Another user cannot open the helper by its path.
    const [helper = '', ...args] = sandbox;
    const descriptor = openSync(helper, 'r');
    try {
      return spawnInstalled(place, ['/proc/self/fd/3', ...args, '/bin/sh', ...shell], {}, [descriptor]);
    } finally {
      closeSync(descriptor);
    }
  }
  const flags = [
    ...['--rm', '--interactive', '--pull=never', '--log-driver=none', '--no-healthcheck', '--shm-size=256m'],
    '--label=clusterctl.private-server',
    `--name=${name}`,
    '--tmpfs=/tmp:mode=1777',
    '--env=TMPDIR=/tmp',
    `--user=${place.user}`,
    port === null ? '--network=none' : `--publish=127.0.0.1:${port}:${port}`,
    '--entrypoint=sh',
  ];
  return spawn('docker', ['run', ...flags, place.image, '-c', script, 'sh', '0.0.0.0'], { detached: true });
}

/** Resolves to the output of a child, unless `sink` takes it, or to the child's first error. Call this right after the spawn. */
export function finished(child: Child, sink?: Writable): Promise<Result<string, string>> {
  let [text, errors] = ['', ''];
  child.stdin.on('error', () => {}); // the exit code reports a child that is gone
  if (sink === undefined) child.stdout.setEncoding('utf8').on('data', (chunk: string) => (text += chunk));
  else child.stdout.pipe(sink, { end: false });
  child.stderr.setEncoding('utf8').on('data', (chunk: string) => (errors = (errors + chunk).slice(0, errorBytesMax)));
  return new Promise((resolve) => {
    child.on('error', (error) => resolve(err(error.message)));
    child.on('close', (code) => resolve(code === 0 ? ok(text) : err(firstError(errors))));
  });
}

/** A full disk comes first, because it is the cause of the other errors. */
export function firstError(log: string): string {
  const lines = log.trim().split('\n');
  const [error] = [/no space left|quota exceeded/i, /error|fatal|fail/i].flatMap((cause) =>
    lines.filter((line) => cause.test(line)),
  );
  return plainText(error ?? lines.at(-1) ?? '').trim() || 'no message';
}

/** Resolves to what a program has printed, also if it has failed. */
async function output(program: string, args: readonly string[]): Promise<string> {
  const options = { timeout: engineTimeoutMs, maxBuffer: 64 * 1024 * 1024 };
  // `docker inspect` fails if one of the containers has gone meanwhile.
  const result: unknown = await promisify(execFile)(program, args, options).catch((error: unknown) => error);
  return isObject(result) && typeof result['stdout'] === 'string' ? result['stdout'] : '';
}
