/** Restarts processes one at a time. The next one follows only when the last one is ready again and its etcd cluster is healthy. */
import { err, ok, type Result } from '../base/result.ts';

/** What a rolling restart needs to know about one process. */
export interface RollingProcess {
  readonly name: string;
  /**
   * For an etcd: succeeds once all members of its cluster know a leader, and fails if they do not within a timeout of its own.
   * No process is restarted before that. Null for other processes.
   */
  readonly health: (() => Promise<Result<void, string>>) | null;
  /** Returns false if the process is no longer to restart when its turn comes. */
  isDue?(): boolean;
  /** Resolves when the process has ended and started again. */
  restart(): Promise<void>;
  /** Succeeds when the process is ready, and fails if it will not be. */
  ready(): Promise<Result<void, string>>;
}

/** Restarts the processes in order. The error says where it stopped; the processes after that are left alone. */
export async function rollingRestart(processes: readonly RollingProcess[]): Promise<Result<null, string>> {
  for (const [at, process] of processes.entries()) {
    const left = processes.slice(at).map((one) => one.name);
    const before = await process.health?.();
    if (before?.ok === false) return err(`not restarted: ${left.join(', ')}: ${before.error}`);
    if (process.isDue?.() === false) continue;
    await process.restart();
    const ready = await process.ready();
    const rest = left.slice(1);
    const consequence = rest.length === 0 ? '' : `; not restarted: ${rest.join(', ')}`;
    if (!ready.ok) return err(`${process.name} is not ready after its restart: ${ready.error}${consequence}`);
  }
  // After the last restart of each cluster, its health has not been checked yet.
  for (const { health } of processes) {
    const after = await health?.();
    if (after?.ok === false) return err(`all are restarted, but ${after.error}`);
  }
  return ok(null);
}
