/** Restarts processes one at a time. The next one follows only when the last one is ready again and its etcd cluster is healthy. */
import { err, ok, type Result } from '../base/result.ts';

/** What a rolling restart needs to know about one process. */
export interface RollingProcess {
  readonly name: string;
  /**
   * For an etcd: resolves to null once all members of its cluster know a leader, or to the reason if they do not within a time limit of its
   * own. No process is restarted before that. Null for other processes.
   */
  readonly health: (() => Promise<string | null>) | null;
  /** Resolves when the process has ended and started again. */
  restart(): Promise<void>;
  /** Resolves to null when the process is ready, or to the reason why it will not be. */
  ready(): Promise<string | null>;
}

/** Restarts the processes in order. The error says where it stopped; the processes after that are left alone. */
export async function rollingRestart(processes: readonly RollingProcess[]): Promise<Result<null, string>> {
  for (const [at, process] of processes.entries()) {
    const left = processes.slice(at).map((one) => one.name);
    const unfit = (await process.health?.()) ?? null;
    if (unfit !== null) return err(`not restarted: ${left.join(', ')}: ${unfit}`);
    await process.restart();
    const reason = await process.ready();
    const rest = left.slice(1);
    const consequence = rest.length === 0 ? '' : `; not restarted: ${rest.join(', ')}`;
    if (reason !== null) return err(`${process.name} is not ready after its restart: ${reason}${consequence}`);
  }
  // After the last restart of each cluster, its health has not been checked yet.
  for (const { health } of processes) {
    const unfit = (await health?.()) ?? null;
    if (unfit !== null) return err(`all are restarted, but ${unfit}`);
  }
  return ok(null);
}
