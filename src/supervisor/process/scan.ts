/**
 * Finds what is left of an instance after its leader has ended: the rest of its process group, and strays that started a session of their
 * own but still carry the instance's tag in their environment. This reads /proc on Linux, and the output of ps elsewhere. Daemons may
 * overwrite their environment or start with an empty one. On Linux they are recognised by the output that they share with the leader, or
 * else by a descriptor that they do not know of.
 */

import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { errnoCode } from '../../base/go/errno.ts';
import { markDescriptor, pipesIdIn } from './pipes.ts';
import { processTable } from './table.ts';

/** The variable that marks every process of an instance. Its value is a path: a supervisor inside another appends to it. */
export const tagVariable = 'CLUSTERCTL_INSTANCE';

export interface Leftovers {
  /** True if a process of the group is alive. Zombies do not count. */
  readonly group: boolean;
  /** The ids of processes outside of the group. */
  readonly strays: readonly number[];
}

/** The instance whose leftover processes are wanted. */
export interface Instance {
  readonly groupId: number;
  readonly tag: string;
  /** The pipes or sockets that are its standard output and error, as `outputsOf` returns them. */
  readonly outputs: readonly string[];
}

interface Request extends Instance {
  readonly resolve: (leftovers: Leftovers) => void;
}

/** Scans shorter than this are not throttled. */
const shortMs = 10;
/** A process shows no environment during an exec. One that is met like that for the first time is looked at again after this time. */
const execMs = 5;
/** A scan counts as no longer than this. The machine may have been suspended during one, and that must not hold up the next. */
const walkMsMax = 500;

/** Looks for leftovers. One scan of all processes answers all questions of one turn of the event loop. */
export class ProcessScan {
  #requests: Request[] = [];
  readonly #byProc: boolean;
  /** Processes that had no environment during the last scan. */
  #bare: ReadonlySet<number> = new Set();
  /** How long the last scan took, and when it ended, on the clock of `performance.now`. */
  #tookMs = 0;
  #lastMs = 0;

  constructor(byProc = process.platform === 'linux') {
    this.#byProc = byProc;
  }

  leftovers(instance: Instance): Promise<Leftovers> {
    return new Promise((resolve) => {
      this.#requests.push({ ...instance, resolve });
      if (this.#requests.length > 1) return;
      // If scans take long, they get no more than half of the time, because others wait for an answer too.
      const waitMs = this.#tookMs < shortMs ? 0 : this.#lastMs + this.#tookMs - performance.now();
      if (waitMs > 1) setTimeout(() => this.#answer(), waitMs);
      else setImmediate(() => this.#answer());
    });
  }

  #answer(): void {
    const requests = this.#requests;
    this.#requests = [];
    if (this.#byProc) this.#answerByProc(requests, true);
    else void answerByTable(requests);
  }

  #answerByProc(requests: readonly Request[], mayLookAgain: boolean): void {
    const startMs = performance.now();
    const { found: tagged, bare } = taggedProcesses(requests, this.#bare);
    this.#lastMs = performance.now();
    this.#tookMs = Math.min(this.#lastMs - startMs, walkMsMax);
    const isNew = [...bare].some((pid) => !this.#bare.has(pid));
    this.#bare = bare;
    if (isNew && mayLookAgain) {
      setTimeout(() => this.#answerByProc(requests, false), execMs);
      return;
    }
    for (const request of requests) {
      const found = tagged.get(request.tag) ?? [];
      const strays = found.filter((one) => one.groupId !== request.groupId).map((one) => one.pid);
      const group = found.length > strays.length || (groupExists(request.groupId) && groupAlive(request.groupId));
      request.resolve({ group, strays });
    }
  }
}

async function answerByTable(requests: readonly Request[]): Promise<void> {
  const table = await processTable().catch(() => null);
  for (const { groupId, tag, resolve } of requests) {
    if (table === null) {
      resolve({ group: groupExists(groupId), strays: [] });
      continue;
    }
    const alive = table.filter((one) => !one.zombie && one.pid !== process.pid);
    const strays = alive.filter((one) => one.groupId !== groupId && tagsIn(one.text).includes(tag));
    resolve({ group: alive.some((one) => one.groupId === groupId), strays: strays.map((one) => one.pid) });
  }
}

/** Returns the tags of a process from a text that contains its environment. */
export function tagsIn(text: string): string[] {
  const [, value = ''] = new RegExp(`(?:^|\\s)${tagVariable}=(\\S+)`).exec(text) ?? [];
  return value.split('/');
}

interface Found {
  readonly pid: number;
  readonly groupId: number;
}

/** Finds the processes of the instances. `bare` are living processes without an environment; those in `knownBare` are not checked again. */
function taggedProcesses(
  requests: readonly Request[],
  knownBare: ReadonlySet<number>,
): { readonly found: ReadonlyMap<string, readonly Found[]>; readonly bare: ReadonlySet<number> } {
  const bare = new Set<number>();
  const tags = new Set(requests.map((request) => request.tag));
  const byOutput = new Map(requests.flatMap(({ outputs, tag }) => outputs.map((output) => [output, tag])));
  const found = new Map<string, Found[]>();
  for (const pid of processIds()) {
    const environment = readProc(pid, 'environ');
    if (environment === null) continue;
    const carried = tagsInEnvironment(environment);
    const kept = carried.length > 0 ? undefined : outputsOf(pid).find((output) => byOutput.has(output));
    const own = kept === undefined ? carried.filter((tag) => tags.has(tag)) : [byOutput.get(kept) ?? ''];
    if (environment === '' && own.length === 0 && (knownBare.has(pid) || statOf(pid)?.zombie === false)) bare.add(pid);
    if (own.length === 0) continue;
    const stat = statOf(pid);
    if (stat === null || stat.zombie) continue;
    for (const tag of own) found.set(tag, [...(found.get(tag) ?? []), { pid, groupId: stat.groupId }]);
  }
  return { found, bare };
}

/**
 * Returns what standard output and error of a process are: the id of our pipes, or `s123` for a socket with that number. Empty if they are
 * something else or we may not look.
 */
export function outputsOf(pid: number): string[] {
  if (process.platform !== 'linux') return [];
  const outputs = [1, 2, markDescriptor].flatMap((descriptor) => {
    const link = linkOf(`/proc/${pid}/fd/${descriptor}`);
    const [, socket] = /^socket:\[(\d+)\]$/.exec(link) ?? [];
    return pipesIdIn(link) ?? (socket === undefined ? [] : `s${socket}`);
  });
  return [...new Set(outputs)];
}

function linkOf(path: string): string {
  try {
    return readlinkSync(path);
  } catch {
    return ''; // it is closed, or the process has ended
  }
}

function processIds(): number[] {
  return readdirSync('/proc')
    .map(Number)
    .filter((pid) => pid > 0 && pid !== process.pid);
}

/** Returns the ids of the living processes of a group. Only Linux tells them. */
export function pidsOfGroup(groupId: number): readonly number[] {
  if (process.platform !== 'linux') return [];
  return processIds().filter((pid) => {
    const stat = statOf(pid);
    return stat !== null && stat.groupId === groupId && !stat.zombie;
  });
}

/** Returns true if every living process of a group is suspended, and null on systems that cannot tell. */
export function isGroupSuspended(groupId: number): boolean | null {
  if (process.platform !== 'linux') return null;
  const states = statesOfGroup(groupId);
  return states.length > 0 && states.every((suspended) => suspended);
}

/** Returns whether any process of a group is suspended. False on systems that cannot tell. */
export function isGroupPartlySuspended(groupId: number): boolean {
  return process.platform === 'linux' && statesOfGroup(groupId).includes(true);
}

/** Returns for each process of a group whether it is suspended. */
function statesOfGroup(groupId: number): readonly boolean[] {
  return processIds().flatMap((pid) => {
    const stat = statOf(pid);
    return stat === null || stat.groupId !== groupId || stat.zombie ? [] : [stat.suspended];
  });
}

/** Returns the tags of the instances that a process with this environment belongs to, outermost first. */
function tagsInEnvironment(environment: string): string[] {
  const at = `\0${environment}`.indexOf(`\0${tagVariable}=`);
  if (at < 0) return [];
  const from = at + tagVariable.length + 1;
  const end = environment.indexOf('\0', from);
  return environment.slice(from, end < 0 ? undefined : end).split('/');
}

function statOf(
  pid: number,
): { readonly groupId: number; readonly zombie: boolean; readonly suspended: boolean } | null {
  const text = readProc(pid, 'stat');
  if (text === null) return null;
  // "pid (name) state ppid pgrp …"; the name may hold spaces and parentheses.
  const [state, , groupId] = text.slice(text.lastIndexOf(')') + 2).split(' ');
  return { groupId: Number(groupId), zombie: state === 'Z' || state === 'X', suspended: state === 'T' };
}

function readProc(pid: number, file: string): string | null {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'latin1');
  } catch {
    return null; // it has ended, or belongs to another user
  }
}

/** Returns the id of the group of a process. Only Linux tells it. */
export function groupOf(pid: number): number | null {
  return statOf(pid)?.groupId ?? null;
}

export function groupExists(groupId: number): boolean {
  try {
    process.kill(-groupId, 0);
    return true;
  } catch (error) {
    return errnoCode(error) === 'EPERM';
  }
}

function groupAlive(groupId: number): boolean {
  return processIds().some((pid) => {
    const stat = statOf(pid);
    return stat !== null && stat.groupId === groupId && !stat.zombie;
  });
}
