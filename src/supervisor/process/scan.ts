/**
 * Finds what is left of an instance after its leader has ended: the rest of its process group, and strays that started a session of their
 * own but still carry the instance's tag in their environment. Daemons may overwrite their environment or start with an empty one. On Linux
 * they are recognised by the output that they share with the leader, or else by a descriptor that they do not know of.
 */

import { errnoCode } from '../../base/go/errno.ts';
import type { EnvironmentTable, ProcessStatus } from '../../base/system/api.ts';
import { system } from '../../base/system/system.ts';
import { markDescriptor, pipesIdIn } from './pipes.ts';

/** The variable that marks every process of an instance. Its value is a path: a supervisor inside another appends to it. */
export const tagVariable = 'CLUSTERCTL_INSTANCE';

/** The descriptors by which a process without a tag is recognised. */
export const outputDescriptors = [1, 2, markDescriptor];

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
  /** Processes that had no environment during the last scan. */
  #bare: ReadonlySet<number> = new Set();
  /** How long the last scan took, and when it ended, on the clock of `performance.now`. */
  #tookMs = 0;
  #lastMs = 0;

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
    void this.#scan(requests, true);
  }

  async #scan(requests: readonly Request[], mayLookAgain: boolean): Promise<void> {
    const startMs = performance.now();
    const table = await system.environments();
    const { found: tagged, bare } = taggedProcesses(table, requests, this.#bare);
    this.#lastMs = performance.now();
    this.#tookMs = Math.min(this.#lastMs - startMs, walkMsMax);
    const isNew = [...bare].some((pid) => !this.#bare.has(pid));
    this.#bare = bare;
    if (isNew && mayLookAgain) {
      setTimeout(() => void this.#scan(requests, false), execMs);
      return;
    }
    for (const request of requests) {
      const found = tagged.get(request.tag) ?? [];
      const strays = found.filter((one) => one.groupId !== request.groupId).map((one) => one.pid);
      const group = found.length > strays.length || groupAlive(table, request.groupId);
      request.resolve({ group, strays });
    }
  }
}

interface Found {
  readonly pid: number;
  readonly groupId: number;
}

/** Finds the processes of the instances. `bare` are living processes without an environment; those in `knownBare` are not checked again. */
function taggedProcesses(
  table: EnvironmentTable,
  requests: readonly Instance[],
  knownBare: ReadonlySet<number>,
): { readonly found: ReadonlyMap<string, readonly Found[]>; readonly bare: ReadonlySet<number> } {
  const bare = new Set<number>();
  const tags = new Set(requests.map((request) => request.tag));
  const byOutput = new Map(requests.flatMap(({ outputs, tag }) => outputs.map((output) => [output, tag])));
  const found = new Map<string, Found[]>();
  // A tag and the outputs are inherited from this process.
  for (const pid of table.ids([])) {
    const environment = pid === process.pid ? null : table.environment(pid);
    if (environment === null) continue;
    const carried = tagsInEnvironment(environment);
    const kept = carried.length > 0 ? undefined : outputsOf(pid).find((output) => byOutput.has(output));
    const own = kept === undefined ? carried.filter((tag) => tags.has(tag)) : [byOutput.get(kept) ?? ''];
    if (environment === '' && own.length === 0 && (knownBare.has(pid) || table.status(pid) !== null)) bare.add(pid);
    if (own.length === 0) continue;
    const status = table.status(pid);
    if (status === null) continue;
    for (const tag of own) found.set(tag, [...(found.get(tag) ?? []), { pid, groupId: status.groupId }]);
  }
  return { found, bare };
}

/**
 * Returns what standard output and error of a process are: the id of our pipes, or `s123` for a socket with that number. Empty if they are
 * something else or we may not look.
 */
export function outputsOf(pid: number): string[] {
  const outputs = outputDescriptors.flatMap((descriptor) => {
    const link = system.openFile(pid, descriptor);
    const [, socket] = /^socket:\[(\d+)\]$/.exec(link) ?? [];
    return pipesIdIn(link) ?? (socket === undefined ? [] : `s${socket}`);
  });
  return [...new Set(outputs)];
}

/** Returns the processes that have the tag or an output of the instance. */
export function carriersOf(instance: Instance, table: EnvironmentTable): readonly number[] {
  return (taggedProcesses(table, [instance], new Set()).found.get(instance.tag) ?? []).map(({ pid }) => pid);
}

/** Returns whether any process of a group is suspended. False if the system does not tell. */
export function isGroupPartlySuspended(groupId: number): boolean {
  return [...(membersOf(system.processes(), groupId, [groupId])?.values() ?? [])].some((one) => one.isSuspended);
}

/** Returns the living processes of a group by their ids, or null if the system does not tell. See `ProcessTable.ids` for `since`. */
function membersOf(
  table: Pick<EnvironmentTable, 'ids' | 'status'>,
  groupId: number,
  since: readonly number[],
): ReadonlyMap<number, ProcessStatus> | null {
  const ids = table.ids(since);
  const members = new Map<number, ProcessStatus>();
  for (const pid of ids) {
    const status = pid === process.pid ? null : table.status(pid);
    if (status?.groupId === groupId) members.set(pid, status);
  }
  return ids.length === 0 ? null : members;
}

/** Returns the tags of the instances that a process with this environment belongs to, outermost first. */
function tagsInEnvironment(environment: string): string[] {
  const at = `\0${environment}`.indexOf(`\0${tagVariable}=`);
  if (at < 0) return [];
  const from = at + tagVariable.length + 1;
  const end = environment.indexOf('\0', from);
  return environment.slice(from, end < 0 ? undefined : end).split('/');
}

export function groupExists(groupId: number): boolean {
  try {
    process.kill(-groupId, 0);
    return true;
  } catch (error) {
    return errnoCode(error) === 'EPERM';
  }
}

/** This process must have started the group. Zombies do not count, if the table tells them. */
function groupAlive(table: EnvironmentTable, groupId: number): boolean {
  return groupExists(groupId) && membersOf(table, groupId, [])?.size !== 0;
}
