/** Gives a member of a generated cluster new ports while its run goes on. */
import { ok, type Result } from '../../base/result.ts';
import { moveMember } from '../../supervisor/etcd/cluster-state.ts';
import type { ClusterStore } from '../../supervisor/etcd/clusters-file.ts';
import { joiningEnv } from '../../supervisor/etcd/members.ts';
import type { SupervisedProcess } from '../../supervisor/process/process.ts';
import type { RunOptions } from '../options.ts';
import { portOptions } from '../project/planned-specs.ts';
import type { SourceFiles } from './files.ts';

interface MovingRun {
  readonly options: RunOptions;
  readonly clusters: ClusterStore;
  readonly processes: readonly SupervisedProcess[];
  readonly files: Pick<SourceFiles, 'again'>;
  /** The client ports that the run has had. A client of an old address must not reach a member again. */
  readonly ports: ReadonlySet<number>;
}

/** The members use the new address from their next start on. Other processes keep their variables, as if the variables were their configuration. */
export async function giveNewAddress(name: string, run: MovingRun): Promise<Result<void, string>> {
  const { options, clusters, processes, files, ports } = run;
  const members = await moveMember(clusters, name, ports, portOptions(options));
  if (!members.ok) return members;
  for (const process of processes.filter(({ spec }) => members.value.includes(spec.name))) {
    const next = await files.again(process.spec.name);
    if (!next.ok) return next;
    // Whether a member joins its cluster, and waits to join, is up to the fault that replaces the member.
    const { env, dependsOn } = process.spec;
    const joining = Object.fromEntries(Object.keys(joiningEnv).map((variable) => [variable, env[variable]]));
    process.adopt({ ...next.value, env: { ...next.value.env, ...joining }, dependsOn });
  }
  return ok(undefined);
}
