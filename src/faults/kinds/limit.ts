/**
 * Limits what a process may still open or allocate, with prlimit(1), which needs no root for processes of the same
 * user. Observed in what the kernel reports as its limits. A restart ends the limit.
 */
import { type ExecFileOptions, execFile } from 'node:child_process';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { pause } from '../../base/async/pause.ts';
import { SerialQueue } from '../../base/async/serial-queue.ts';
import { numberFrom, object, oneOf, where } from '../../base/json/json-check.ts';
import { err, ok } from '../../base/result.ts';
import { readProc } from '../../base/system/proc.ts';
import { messageOf } from '../../base/thrown.ts';
import { type CommandOn, defineProcessFault, planOn } from '../model/kind.ts';
import { firstFailure, type Outcome, type ProcessTools, processCalled, type Steps, success } from '../model/tools.ts';
import { bytesMax, flagValue, formatMemory, parseMemory, targetField } from '../model/words.ts';

/** How much more a process may take than it has already. */
interface ResourceLimit {
  readonly resource: 'files' | 'memory';
  /** A number of files, or of bytes. */
  readonly more: number;
}

interface LimitCommand extends CommandOn<'limit'> {
  readonly limit: ResourceLimit;
}

const filesMax = 999_999;
const rows = { files: 'Max open files', memory: 'Max address space' } as const;
/** The limit is set this many times, with a pause in between. */
const rounds = 3;
const settlingMs = 100;
const flags = { files: '--nofile', memory: '--as' } as const;

/** The soft limits of each run. */
const limitsByRun = new WeakMap<ProcessTools, SoftLimits>();

export const limit = defineProcessFault<LimitCommand>({
  type: 'limit',
  usage: 'limit NAME FLAG',
  summary: 'Limit open files or memory',
  example: 'limit web --memory 100M',
  operands: 'targets',
  takesAll: true,
  flags: {
    files: { takes: 'optional', valueName: 'N', summary: 'No more files and connections, or only this many' },
    memory: { takes: 'value', valueName: 'SIZE', summary: 'Only this much more memory, such as 100M' },
  },
  lasts: true,
  fields: {
    target: targetField,
    limit: where(
      object<ResourceLimit>({ resource: oneOf(['files', 'memory']), more: numberFrom(0, bytesMax) }),
      ({ resource, more }) => Number.isInteger(more) && (resource === 'memory' || more <= filesMax),
      `a whole number, and ${filesMax} files at most`,
    ),
  },
  parse(words) {
    const [target, another] = words.operands;
    if (target === undefined || another !== undefined)
      return err('expected one process name, as in limit leader --files');
    const [files, memory] = [flagValue(words, 'files'), flagValue(words, 'memory')];
    if (files !== null && memory !== null)
      return err('--files and --memory are two faults: inject one after the other');
    if (files !== null) {
      return /^\d{0,6}$/.test(files)
        ? ok({ type: 'limit', target, limit: { resource: 'files', more: Number(files) } })
        : err(`--files ${files}: expected a number of additional files, such as 10 (default 0)`);
    }
    if (memory === null) return err('missing flag: expected --files, or --memory 100M');
    const more = parseMemory(memory);
    return more.ok
      ? ok({ type: 'limit', target, limit: { resource: 'memory', more: more.value } })
      : err(`--memory ${more.error}`);
  },
  format: ({ target, limit: { resource, more } }) => [
    target,
    `--${resource}=${resource === 'files' ? more : formatMemory(more)}`,
  ],
  memberOffers: (target) => [
    [`Let ${target} open no more files`, { type: 'limit', target, limit: { resource: 'files', more: 0 } }],
  ],
  samples: [[3, 'PROCESS --files', 'PROCESS can open no more files']],
  harm: () => 'slows',
  requires: ['process', 'uncontained', 'linux'],
  alternative: (target) => ({ supervised: `partition --isolate ${target} --mode reset` }),
  plan(command, resolver) {
    const found = resolver.running(command.target);
    if (!found.ok) return found;
    const { name } = found.value;
    const { resource, more } = command.limit;
    const text =
      resource === 'files'
        ? `can open ${more === 0 ? 'no' : more} more files or connections`
        : `gets ${more / 1024 ** 2} MiB more memory at most`;
    return ok(planOn(name, command, `${name} ${text}`));
  },
  causesExits: true,
  // Few programs can survive without memory, and etcd exits on purpose if it cannot open its log. Others have to cope
  // with EMFILE.
  explainsExit: ({ isMember, isHealed }, { limit }) => !isHealed && (isMember || limit.resource === 'memory'),
  // A process that was stopped on purpose stays down.
  bringsBack: (_, { isWanted }) => isWanted,
  isUndone: (hasStarted) => hasStarted,
  // A member that can open nothing accepts no connection.
  healsFirst: true,
  onProcess: 'hinders',
  steps({ command }, tools) {
    const limits = limitsByRun.get(tools) ?? new SoftLimits();
    limitsByRun.set(tools, limits);
    return limiting(command, tools, limits);
  },
});

/** The soft limits that faults have changed. If several faults limit one process, the lowest limit applies. */
export class SoftLimits {
  /** Serializes changes of `SoftLimits` and the kernel's limit, so that an outdated limit is never set last. */
  readonly queue = new SerialQueue();
  readonly set: typeof setLimit;
  readonly #limits = new Map<string, { readonly original: string; readonly wanted: Map<object, number> }>();

  /** `set` tells the kernel the soft limit of a process. */
  constructor(set = setLimit) {
    this.set = set;
  }

  /** Sets the limit of a fault. `now` is the kernel's current limit. Returns the limit to apply. */
  add(fault: object, pid: number, { resource }: ResourceLimit, limit: number, now: string): string {
    const key = `${resource} ${pid}`;
    const known = this.#limits.get(key) ?? { original: now, wanted: new Map<object, number>() };
    this.#limits.set(key, known);
    known.wanted.set(fault, limit);
    return String(Math.min(...known.wanted.values()));
  }

  /** Removes the limit of a fault. Returns the previous and the new limit, or null if the fault has set none. */
  remove(
    fault: object,
    pid: number,
    { resource }: ResourceLimit,
  ): { readonly before: string; readonly after: string } | null {
    const key = `${resource} ${pid}`;
    const known = this.#limits.get(key);
    if (known === undefined || !known.wanted.has(fault)) return null;
    const before = String(Math.min(...known.wanted.values()));
    known.wanted.delete(fault);
    if (known.wanted.size > 0) return { before, after: String(Math.min(...known.wanted.values())) };
    this.#limits.delete(key);
    return { before, after: known.original };
  }
}

/** Returns the steps of a limit. `limits` are shared by all faults of the run. */
export function limiting(command: LimitCommand, tools: ProcessTools, limits: SoftLimits): Steps {
  const { target, limit } = command;
  const living = () => processCalled(target, tools).pids();
  const impose = async (pid: number) => {
    const now = softLimit(pid, limit);
    const wanted = limits.add(command, pid, limit, limitFor(pid, limit), now);
    const set = now === wanted ? success : await limits.set(pid, limit, wanted);
    if (!set.ok) return err(`cannot limit ${target}: ${set.error}`);
    return softLimit(pid, limit) === wanted
      ? success
      : err(`the limit did not take effect on ${target}: check whether the program raises its own limits`);
  };
  /** Gives each process the limit that `limitOf` returns, if any. */
  const change = (pids: readonly number[], limitOf: (pid: number) => string | undefined) => {
    const own = new Set(living());
    const changeOne = async (pid: number) => {
      const wanted = limitOf(pid);
      if (wanted === undefined || !own.has(pid)) return success;
      const set = await limits.set(pid, limit, wanted);
      return set.ok || living().includes(pid) ? set : success;
    };
    return Promise.all(pids.map((pid) => limits.queue.run(() => changeOne(pid))));
  };
  let limited: readonly number[] = [];
  return {
    async begin(signal) {
      limited = living();
      for (let round = 0; round < rounds && !signal.aborted; round++) {
        for (const pid of limited) {
          const imposed = await limits.queue.run(() => impose(pid));
          if (!imposed.ok) return imposed;
        }
        // Connections of a moment, such as those of the supervisor, do not count.
        if (limit.resource === 'files') await pause(settlingMs, signal);
      }
      return success;
    },
    async end() {
      /** The limits that are lifted, with those that apply instead. */
      const lifted = new Map<string, string>();
      const own = await change(limited, (pid) => {
        const removed = limits.remove(command, pid, limit);
        if (removed !== null) lifted.set(removed.before, removed.after);
        return removed?.after;
      });
      // Processes that have been started since then have inherited the limit.
      const heirs = living().filter((pid) => !limited.includes(pid));
      return firstFailure([...own, ...(await change(heirs, (pid) => lifted.get(softLimit(pid, limit))))]);
    },
  };
}

/** Returns the limit that leaves a process this much more than it has. */
function limitFor(pid: number, { resource, more }: ResourceLimit): number {
  if (resource === 'files') return descriptorLimit(readdirSync(`/proc/${pid}/fd`).map(Number), more);
  const [, kilobytes] = /^VmSize:\s+(\d+) kB$/m.exec(readFileSync(`/proc/${pid}/status`, 'latin1')) ?? [];
  return Number(kilobytes ?? 0) * 1024 + more;
}

/** The kernel limits descriptor numbers, not their count. A new descriptor gets the lowest free number. */
export function descriptorLimit(open: readonly number[], more: number): number {
  const taken = new Set(open);
  let limit = 0;
  for (let free = 0; taken.has(limit) || free < more; limit++) if (!taken.has(limit)) free++;
  return limit;
}

/** Returns the limit as the kernel reports it. A process that has exited has none. */
function softLimit(pid: number, { resource }: ResourceLimit): string {
  const file = `/proc/${pid}/limits`;
  const limits = existsSync(file) ? readFileSync(file, 'latin1') : '';
  const [, soft = 'unlimited'] = new RegExp(`^${rows[resource]}\\s+(\\S+)`, 'm').exec(limits) ?? [];
  return soft;
}

/** Sets only the soft limit, because only root could raise the hard limit again. */
export async function setLimit(pid: number, { resource }: ResourceLimit, soft: string): Promise<Outcome> {
  const args = ['--pid', String(pid), `${flags[resource]}=${soft}:`];
  const set = await prlimit(args, {});
  if (set.ok || process.geteuid?.() !== 0) return set;
  // Root in a container lacks CAP_SYS_RESOURCE, but every user may limit their own processes.
  const [, uid, gid] = /^Uid:\t(\d+).*\nGid:\t(\d+)/m.exec(readProc(`${pid}/status`) ?? '') ?? [];
  return uid === undefined ? set : prlimit(args, { uid: Number(uid), gid: Number(gid) }).catch(() => set);
}

function prlimit(args: readonly string[], user: Pick<ExecFileOptions, 'uid' | 'gid'>): Promise<Outcome> {
  return new Promise((resolve) => {
    execFile('prlimit', args, user, (error) => {
      const isMissing = error !== null && 'code' in error && error.code === 'ENOENT';
      resolve(
        error === null
          ? success
          : err(isMissing ? 'prlimit was not found: install util-linux' : messageOf(error).trim()),
      );
    });
  });
}
