/** Changes the instance counts of entries during a run. The highest-numbered instances are added or removed. */

import { err, ok, type Result } from '../../base/result.ts';
import type { FaultController } from '../../faults/control/controller.ts';
import { callOptions } from '../../faults/etcd/cluster-calls.ts';
import { memberClients } from '../../faults/etcd/member-clients.ts';
import type { Change } from '../../supervisor/commands.ts';
import { waitForHealth } from '../../supervisor/etcd/cluster-health.ts';
import type { ClusterStore } from '../../supervisor/etcd/clusters-file.ts';
import { membersMax } from '../../supervisor/formation.ts';
import type { Scaled } from '../../supervisor/plan.ts';
import type { Supervisor } from '../../supervisor/supervisor.ts';
import type { RunOptions } from '../options.ts';
import { portOptions } from '../project/planned-specs.ts';
import type { Report } from '../report.ts';
import type { SourceFiles } from './files.ts';
import { GeneratedMembers, type ResizedRun } from './scale-members.ts';

export interface ScaledRun {
  readonly supervisor: Supervisor;
  readonly faults: Pick<FaultController, 'faults' | 'settle'>;
  /** Aborted when the run begins to shut down. */
  readonly ending: AbortSignal;
  readonly files: SourceFiles;
  readonly options: RunOptions;
  readonly clusters: ClusterStore;
  readonly report: Report;
}

/** How long a cluster may take to be healthy, before and after each step. */
const healthMs = 30_000;

/** Resolves when the new instances have been started, and nothing of the removed instances is alive. */
export function scale(wanted: Readonly<Record<string, number>>, run: ScaledRun): Promise<Result<null, string>> {
  const { supervisor, files } = run;
  const change: Change = async (apply) => {
    const counts = Object.entries(wanted);
    const entries = await files.entries();
    if (!entries.ok) return entries;
    // What the last run has left may still be under way, as a fault.
    if (hasMembers) await run.faults.settle();
    const problem = counts
      .map(([entry, count]) => problemOf(entry, count, entries.value, run))
      .find((found) => found !== null);
    if (problem !== undefined) return err(problem);
    const runWith = async (scaled: Scaled): Promise<Result<unknown, string>> => {
      const before = supervisor.processes;
      const specs = await files.scaled(
        scaled,
        before.map(({ spec }) => spec),
      );
      if (!specs.ok) return specs;
      const applied = await apply(specs.value);
      const gone = before.filter(({ spec }) => !specs.value.some(({ name }) => name === spec.name));
      await Promise.all(gone.map((process) => process.until(() => process.isDown)));
      return applied;
    };
    const clusters = counts.filter(([entry]) => membersOf(entry, run).length > 0);
    const others = counts.filter((count) => !clusters.includes(count));
    const scaled = others.length === 0 ? ok(null) : await runWith(new Map(others));
    if (!scaled.ok) return scaled;
    for (const [entry, count] of clusters) {
      const members = new GeneratedMembers(entry, {
        ...resizedRun(entry, run),
        runWith: (size) => runWith(new Map([[entry, size]])),
      });
      const resized = await members.resize(count);
      if (!resized.ok) return resized;
    }
    run.report(`scaled: ${counts.map(([entry, count]) => `${entry}=${count}`).join(', ')}`);
    return ok(null);
  };
  const hasMembers = Object.keys(wanted).some((entry) => membersOf(entry, run).length > 0);
  return hasMembers ? supervisor.changeMembers(change) : supervisor.change(change);
}

/** Returns why the entry cannot have this many instances, or null if the entry can. */
function problemOf(entry: string, count: number, entries: readonly string[], run: ScaledRun): string | null {
  if (!entries.includes(entry)) return `there is no entry ${entry} to scale (entries: ${entries.join(', ')})`;
  const members = membersOf(entry, run);
  const [first] = members;
  if (first === undefined) return null;
  if (count < 1 || count > membersMax) return `a cluster has 1 to ${membersMax} members: ${entry} cannot have ${count}`;
  const missing = first.clusterMembers.filter((name) => !members.some((member) => member.name === name));
  if (missing.length > 0) return `start all members of ${entry} first: clusterctl run start ${missing.join(' ')}`;
  return count === members.length ? null : changeProblem(run);
}

function resizedRun(entry: string, run: ScaledRun): Omit<ResizedRun, 'runWith'> {
  const { supervisor, faults, options, clusters, ending } = run;
  return {
    clusters,
    ports: portOptions(options),
    ending,
    members: () => supervisor.processes.filter(({ spec }) => spec.entry === entry),
    start: (name) => supervisor.execute({ command: 'start', names: [name] }),
    connect: memberClients.connect,
    waitForHealth: (members) => waitForHealth(members, healthMs),
    async moveLeader(from, to) {
      const { moveLeader } = await import('../../etcd/client/move-leader.ts');
      return moveLeader(from, to.toString(16), callOptions.timeoutMs);
    },
    settle: () => faults.settle(),
    changeProblem: () => changeProblem(run),
  };
}

function changeProblem({ faults }: ScaledRun): string | null {
  const [fault] = faults.faults();
  return fault === undefined
    ? null
    : `cannot add or remove members during a fault: heal ${fault.id} first (${fault.text})`;
}

function membersOf(entry: string, { files }: ScaledRun) {
  return files.specs.filter(({ cluster }) => cluster === entry);
}
