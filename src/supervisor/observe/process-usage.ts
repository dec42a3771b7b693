/** Measures how much of the machine processes use. */
import type { ProcessTable } from '../../base/system/api.ts';
import { system } from '../../base/system/system.ts';

interface Usage {
  /** CPU time so far, in seconds. */
  readonly cpuSeconds: number;
  readonly rssBytes: number;
}

interface TreeUsage extends Usage {
  /** For each process of the tree: whether a signal has stopped it, and whether it has children. A debugger does not count. */
  readonly tree: ReadonlyMap<number, { readonly isSuspended: boolean; readonly hasChildren: boolean }>;
}

/** The resource usage of a process. */
export interface MeasuredUsage extends Usage {
  /** The id of the suspended process that makes it stand still, or null. */
  readonly stopped: number | null;
  /** True if another program has suspended the process. */
  readonly paused: boolean;
  /** The CPU use since the measurement before, as a share of one core. Null at the first. */
  readonly cpu: number | null;
}

interface Sample {
  readonly pid: number;
  readonly atMs: number;
  readonly usage: MeasuredUsage;
}

/** Measuring all processes takes no more than this share of a core, within the limit below. */
const shareMax = 0.005;
/** One slow measurement on a busy machine must not hide a paused process for longer than this. */
const restMaxMs = 10_000;

interface Measured {
  readonly name: string;
  /** 0 if the process does not run. */
  readonly pid: number;
  /** True if the supervisor pauses or throttles the process. A sample omits that state, which may end before the next one. */
  readonly isSuspendedByRun: boolean;
  /** Present for a member of a cluster. `port` is where it serves, or null if that is not known. */
  readonly member?: { readonly port: number | null } | undefined;
}

export class UsageMeter {
  readonly #intervalMs: number;
  readonly #samples = new Map<string, Sample>();
  /** Until then, on the clock of `performance.now`, nothing is measured. */
  #restUntilMs = 0;

  /** `intervalMs` is the shortest time between two measurements. */
  constructor(intervalMs: number) {
    this.#intervalMs = intervalMs;
  }

  /** Measures the processes, by name. Returns false if nothing is new, because it is too early for that. */
  measure(processes: readonly Measured[]): boolean {
    const beginMs = performance.now();
    // Where measuring is slow, as on macOS, a resumed process would otherwise count as paused for seconds.
    if (beginMs < this.#restUntilMs && !this.hasResumedProcess()) return false;
    const names = new Set(processes.map(({ name }) => name));
    for (const name of this.#samples.keys()) if (!names.has(name)) this.#samples.delete(name);
    const table = system.processes();
    for (const process of processes) this.#sample(table, process);
    const endMs = performance.now();
    this.#restUntilMs = endMs + Math.min((endMs - beginMs) / shareMax, restMaxMs) - this.#intervalMs;
    return true;
  }

  get hasPausedProcess(): boolean {
    return this.#samples.values().some(({ usage }) => usage.paused);
  }

  /** Whether a process that was paused at the last measurement has resumed or exited. */
  hasResumedProcess(): boolean {
    return this.#samples
      .values()
      .some(
        ({ usage }) => usage.paused && usage.stopped !== null && system.status(usage.stopped)?.isSuspended !== true,
      );
  }

  #sample(table: ProcessTable, { name, pid, isSuspendedByRun, member }: Measured): void {
    const usage = pid > 0 ? usageOf(table, pid) : null;
    const before = this.#samples.get(name);
    if (usage === null) {
      this.#samples.delete(name);
      return;
    }
    const atMs = performance.now();
    const isSame = before?.pid === pid && atMs > before.atMs;
    const cpu = isSame ? ((usage.cpuSeconds - before.usage.cpuSeconds) * 1000) / (atMs - before.atMs) : null;
    const { tree, ...figures } = usage;
    const stopped = isSuspendedByRun ? null : stoppedIn(tree, member);
    const paused = stopped !== null;
    this.#samples.set(name, {
      pid,
      atMs,
      usage: { ...figures, stopped, paused, cpu: cpu === null ? null : Math.max(0, cpu) },
    });
  }

  /** Returns the last measurement of a process, or null if there is none of this instance. */
  of(name: string, pid: number | null): MeasuredUsage | null {
    const sample = this.#samples.get(name);
    return sample !== undefined && sample.pid === pid ? sample.usage : null;
  }
}

/** The most processes that are counted for one that the supervisor started. */
const descendantsMax = 64;

/** Returns the resource usage of a process tree, without orphans. Null if the process is missing or unreadable. */
function usageOf(table: ProcessTable, pid: number): TreeUsage | null {
  let [cpuSeconds, rssBytes] = [0, 0];
  const tree = new Map<number, { isSuspended: boolean; hasChildren: boolean }>();
  const pids = [pid];
  for (const [at, descendant] of pids.entries()) {
    const status = table.status(descendant);
    if (status === null && at === 0) return null;
    if (status === null) continue;
    cpuSeconds += status.cpuSeconds;
    rssBytes += table.residentBytes(descendant);
    const children = pids.length < descendantsMax ? table.children(descendant) : [];
    tree.set(descendant, { isSuspended: status.isSuspended, hasChildren: children.length > 0 });
    pids.push(...children);
  }
  return { cpuSeconds, rssBytes, tree };
}

/**
 * Returns a suspended process of the tree, or null. A member goes on serving if only its shell or a helper is suspended. So
 * the process that listens on its port decides, or else all processes without children.
 */
function stoppedIn(tree: TreeUsage['tree'], member: Measured['member']): number | null {
  const suspended = [...tree.keys()].filter((pid) => tree.get(pid)?.isSuspended);
  const last = suspended.at(-1) ?? null;
  if (last === null || member === undefined || suspended.length === tree.size) return last;
  const server = member.port === null ? null : (system.portHolder(member.port)?.pid ?? null);
  if (server !== null && tree.has(server)) return suspended.includes(server) ? server : null;
  return tree.values().every(({ isSuspended, hasChildren }) => isSuspended || hasChildren) ? last : null;
}
