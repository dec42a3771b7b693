/**
 * Limits what a process may still open or allocate, with prlimit(1), which needs no root for processes of the same user. Observed in what
 * the kernel reports as its limits. A restart ends the limit.
 */
import { execFile } from 'node:child_process';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { pause } from '../../base/pause.ts';
import { messageOf } from '../../base/thrown.ts';
import { Turns } from '../../base/turns.ts';
import type { ResourceLimit } from '../command.ts';
import type { Procedure } from '../effects.ts';
import { type ProcedureTools, processCalled, type Steps } from './steps.ts';

const rows = { files: 'Max open files', memory: 'Max address space' } as const;
/** The limit is set this many times, with a pause in between. */
const rounds = 3;
const settlingMs = 100;
const flags = { files: '--nofile', memory: '--as' } as const;

/** The soft limits that faults have changed. Several faults can limit the same process, and the lowest limit applies. */
export class SoftLimits {
  /** Faults change `SoftLimits` and the limit in the kernel within one turn. Otherwise, the kernel could get an outdated limit last. */
  readonly turns = new Turns();
  readonly set: typeof setLimit;
  readonly #limits = new Map<string, { readonly original: string; readonly wanted: Map<object, number> }>();

  /** `set` tells the kernel the soft limit of a process. */
  constructor(set = setLimit) {
    this.set = set;
  }

  /** Adds or changes the limit that a fault wants. `now` is what the kernel reports. Returns the limit that has to apply. */
  add(fault: object, pid: number, { resource }: ResourceLimit, limit: number, now: string): string {
    const key = `${resource} ${pid}`;
    const known = this.#limits.get(key) ?? { original: now, wanted: new Map<object, number>() };
    this.#limits.set(key, known);
    known.wanted.set(fault, limit);
    return String(Math.min(...known.wanted.values()));
  }

  /** Forgets what a fault wants. Returns the limit until now and the one that has to apply then, or null if the fault has changed none. */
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

export class Limiting implements Steps {
  readonly #procedure: Extract<Procedure, { type: 'limit' }>;
  readonly #tools: ProcedureTools;
  readonly #limits: SoftLimits;
  /** The ids of the processes that are limited. */
  #pids: readonly number[] = [];

  /** `limits` are shared by all faults of the run. */
  constructor(procedure: Extract<Procedure, { type: 'limit' }>, tools: ProcedureTools, limits: SoftLimits) {
    this.#procedure = procedure;
    this.#tools = tools;
    this.#limits = limits;
  }

  async begin(over: AbortSignal): Promise<string | null> {
    if (process.platform !== 'linux')
      return 'only Linux can limit a process that runs: use another fault, such as throttle';
    const { limit } = this.#procedure;
    this.#pids = this.#living();
    for (let round = 0; round < rounds && !over.aborted; round++) {
      for (const pid of this.#pids) {
        const problem = await this.#limits.turns.take(() => this.#limit(pid));
        if (problem !== null) return problem;
      }
      // Connections of a moment, such as those of the supervisor, do not count.
      if (limit.resource === 'files') await pause(settlingMs, over);
    }
    return null;
  }

  async #limit(pid: number): Promise<string | null> {
    const { name, limit } = this.#procedure;
    const now = softLimit(pid, limit);
    const wanted = this.#limits.add(this, pid, limit, limitFor(pid, limit), now);
    const problem = now === wanted ? null : await this.#limits.set(pid, limit, wanted);
    if (problem !== null) return `cannot limit ${name}: ${problem}`;
    return softLimit(pid, limit) === wanted ? null : `${name} does not have the limit that was set`;
  }

  async end(): Promise<string | null> {
    const { limit } = this.#procedure;
    /** The limits that are lifted, with those that apply instead. */
    const lifted = new Map<string, string>();
    const problems = await this.#change(this.#pids, (pid) => {
      const change = this.#limits.remove(this, pid, limit);
      if (change !== null) lifted.set(change.before, change.after);
      return change?.after;
    });
    // Processes that have been started since then have inherited the limit.
    const heirs = this.#living().filter((pid) => !this.#pids.includes(pid));
    problems.push(...(await this.#change(heirs, (pid) => lifted.get(softLimit(pid, limit)))));
    return problems.find((problem) => problem !== null) ?? null;
  }

  /** Gives each process the limit that `limitOf` returns, if any. */
  #change(pids: readonly number[], limitOf: (pid: number) => string | undefined): Promise<(string | null)[]> {
    const change = async (pid: number) => {
      const wanted = limitOf(pid);
      if (wanted === undefined || !this.#living().includes(pid)) return null;
      const problem = await this.#limits.set(pid, this.#procedure.limit, wanted);
      return this.#living().includes(pid) ? problem : null;
    };
    return Promise.all(pids.map((pid) => this.#limits.turns.take(() => change(pid))));
  }

  #living(): readonly number[] {
    return processCalled(this.#procedure.name, this.#tools).pids();
  }
}

/** Returns the limit that leaves a process this much more than it has. */
function limitFor(pid: number, { resource, more }: ResourceLimit): number {
  if (resource === 'files') return descriptorLimit(readdirSync(`/proc/${pid}/fd`).map(Number), more);
  const [, kilobytes] = /^VmSize:\s+(\d+) kB$/m.exec(readFileSync(`/proc/${pid}/status`, 'latin1')) ?? [];
  return Number(kilobytes ?? 0) * 1024 + more;
}

/** The kernel limits the numbers of descriptors, not how many there are. A new one gets the lowest number that is free. */
export function descriptorLimit(open: readonly number[], more: number): number {
  const taken = new Set(open);
  let limit = 0;
  for (let free = 0; taken.has(limit) || free < more; limit++) if (!taken.has(limit)) free++;
  return limit;
}

/** Returns the limit as the kernel reports it. A process that has ended has none. */
function softLimit(pid: number, { resource }: ResourceLimit): string {
  const file = `/proc/${pid}/limits`;
  const limits = existsSync(file) ? readFileSync(file, 'latin1') : '';
  const [, soft = 'unlimited'] = new RegExp(`^${rows[resource]}\\s+(\\S+)`, 'm').exec(limits) ?? [];
  return soft;
}

/** Sets the soft limit only, because nobody but root could raise the other one again. */
export function setLimit(pid: number, { resource }: ResourceLimit, soft: string): Promise<string | null> {
  return new Promise((resolve) => {
    execFile('prlimit', ['--pid', String(pid), `${flags[resource]}=${soft}:`], (error) => {
      const isMissing = error !== null && 'code' in error && error.code === 'ENOENT';
      resolve(isMissing ? 'there is no prlimit: install util-linux' : error === null ? null : messageOf(error).trim());
    });
  });
}
