/**
 * Records in a file what a run has started. If its supervisor is killed, the next run of the same user ends what was left behind. This is
 * for systems where nothing else finds those processes; on Linux the guard does, by the tags in /proc. The new run cannot take them over,
 * because their output went to the supervisor that is gone.
 */
import { appendFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { giveUpOwnPath, ownerIn, takeOwnPath } from './own-path.ts';
import { tagsIn } from './process/scan.ts';
import { type ListedProcess, processTable } from './process/table.ts';
import { readIfThere, removeIfThere } from './small-files.ts';

const suffix = '.run';
/** How often the processes are listed and killed. Some may have been forked while the others were killed. */
const roundsMax = 10;

/** The file holds `run TAG`, then `+ID TIME` for each group that has started and `-ID` when it is over. TIME is the start time in ps. */
export class RunRecord {
  readonly #file: string;
  readonly #table: typeof processTable;
  /** Groups whose start time is not in the file yet. */
  readonly #unwritten = new Set<number>();
  #polling: Promise<void> | null = null;
  #closed = false;

  /** `runTag` is what the tags of all instances begin with. */
  constructor(folder: string, runTag: string, table = processTable) {
    this.#file = takeOwnPath(folder, suffix);
    this.#table = table;
    removeIfThere(this.#file);
    this.#append(`run ${runTag}`);
    this.groupStarted(process.pid); // the supervisor itself: nobody cleans up after it while it lives
  }

  groupStarted(groupId: number): void {
    this.#unwritten.add(groupId);
    // Groups that start together share one look at the process table.
    this.#polling ??= new Promise((resolve) => setImmediate(resolve))
      .then(() => this.#poll())
      .catch(() => {}) // without ps, the next run may still find them by their tags
      .finally(() => {
        this.#polling = null;
      });
  }

  groupOver(groupId: number): void {
    this.#unwritten.delete(groupId);
    this.#append(`-${groupId}`);
  }

  /** Removes the file. Call this when nothing of the run is alive any more. */
  async close(): Promise<void> {
    this.#closed = true;
    await this.#polling;
    removeIfThere(this.#file);
    giveUpOwnPath(this.#file);
  }

  /** Resolves when all groups that have started are in the file. */
  async written(): Promise<void> {
    while (this.#polling !== null) await this.#polling;
  }

  async #poll(): Promise<void> {
    const wanted = [...this.#unwritten];
    const table = await this.#table();
    for (const id of wanted) {
      const found = table.find((one) => one.pid === id);
      if (found !== undefined && this.#unwritten.has(id)) this.#append(`+${id} ${found.startedAt}`);
      this.#unwritten.delete(id);
    }
    if (this.#unwritten.size > 0) await this.#poll();
  }

  #append(line: string): void {
    if (this.#closed) return;
    try {
      appendFileSync(this.#file, `${line}\n`, { mode: 0o600 });
    } catch {
      // There is no space or no folder. The guard still works.
    }
  }
}

/**
 * Kills the processes that earlier runs of this user have left behind, if their supervisors are gone. Resolves to a sentence about each
 * killed process.
 */
export async function endLeftBehind(folder: string, table = processTable): Promise<string[]> {
  const said: string[] = [];
  for (const name of list(folder)) {
    const pid = ownerIn(name, suffix);
    if (pid === null) continue;
    const file = join(folder, name);
    const record = parseRecord(pid, readIfThere(file));
    if (record === null || (await table()).some((one) => isSame(one, record.supervisor))) continue;
    const ended = await endRun(record, table);
    said.push(...ended.map((one) => `${one}, left behind by supervisor ${record.supervisor.pid}`));
    removeIfThere(file);
  }
  return said;
}

interface Started {
  readonly pid: number;
  readonly startedAt: string;
}

interface RunLeft {
  readonly tag: string;
  readonly supervisor: Started;
  readonly leaders: readonly Started[];
}

/** Returns null if the file is incomplete: it has only just been begun, or it is not one of ours. */
function parseRecord(pid: number, text: string): RunLeft | null {
  const leaders = new Map<number, string>();
  let tag = '';
  for (const line of text.split('\n').slice(0, -1)) {
    const [, sign, id, time = ''] = /^([+-])(\d+)(?: (.*))?$/.exec(line) ?? [];
    if (sign === '+') leaders.set(Number(id), time);
    else if (sign === '-') leaders.delete(Number(id));
    else if (line.startsWith('run ')) tag = line.slice('run '.length);
  }
  const startedAt = leaders.get(pid);
  if (startedAt === undefined || tag === '') return null;
  leaders.delete(pid);
  const all = [...leaders].map(([id, time]) => ({ pid: id, startedAt: time }));
  return { tag, supervisor: { pid, startedAt }, leaders: all };
}

function isSame(listed: ListedProcess, { pid, startedAt }: Started): boolean {
  return listed.pid === pid && listed.startedAt === startedAt && !listed.zombie;
}

/** Kills what belongs to the run: groups whose leader is still the same process, and every process that carries the run's tag. */
async function endRun({ tag, leaders }: RunLeft, table: typeof processTable): Promise<string[]> {
  const ended = new Set<number>();
  for (let round = 0; round < roundsMax; round++) {
    const listed = (await table()).filter((one) => !one.zombie && one.pid !== process.pid);
    const groups = new Set(leaders.filter((one) => listed.some((two) => isSame(two, one))).map((one) => one.pid));
    const left = listed.filter((one) => groups.has(one.groupId) || carries(one, tag));
    if (left.length === 0) break;
    for (const { pid } of left) {
      ended.add(pid);
      kill(pid);
    }
  }
  return [...ended].map((pid) => `ended process ${pid}`);
}

/** Whether a process belongs to the run. It carries a path of tags, and those of the run have the form `RUN.number`. */
function carries({ text }: ListedProcess, runTag: string): boolean {
  return tagsIn(text).some((tag) => tag.startsWith(runTag));
}

function kill(pid: number): void {
  try {
    process.kill(pid, 'SIGKILL');
  } catch {
    // It has ended in the meantime.
  }
}

function list(folder: string): string[] {
  try {
    return readdirSync(folder);
  } catch {
    return [];
  }
}
