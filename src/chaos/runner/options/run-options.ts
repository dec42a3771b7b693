/** Derives the run options from a scenario. */

import { dirname, resolve } from 'node:path';
import type { Recovery } from '../../../etcd/recovery.ts';
import type { ReleaseName } from '../../../etcd/releases.ts';
import { withNestedFaults } from '../../../faults/planning/parse.ts';
import { type Injection, isInjection } from '../../../faults/table.ts';
import type { RemoteOptions, RunOptions } from '../../../run/options.ts';
import type { Formation } from '../../../supervisor/formation.ts';
import { isLocalhost } from '../../../supervisor/services/connection-string.ts';
import type { RemotePlan, Scenario, Step } from '../../scenario/scenario.ts';

const membersDefault = 3;

/** The flags of the command line. They win over the scenario unless they are null. */
export interface ClusterFlags {
  readonly etcd: string | null;
  readonly 'etcd-version'?: ReleaseName | null;
  readonly recovery?: Recovery | null;
  readonly members: number | null;
  /** Relative to the working folder. */
  readonly procfile: string | null;
  readonly formation: Formation | null;
  /** What they say about a cluster that runs elsewhere, with or without its endpoints. */
  readonly remote?: RemoteOptions | undefined;
}

/** `file` is the path of the scenario. */
export function runOptionsOf(scenario: Scenario, file: string, flags: ClusterFlags): Partial<RunOptions> {
  const { cluster, app, setup, steps } = scenario;
  const cwd = folderOf(scenario, file);
  const own = cluster.procfile === null ? null : resolve(cwd, cluster.procfile);
  const procfile = flags.procfile === null ? own : resolve(flags.procfile);
  const remote = remoteOf(cluster.remote, cwd, flags.remote);
  // Another etcd on the command line has its own version. It may be a build of the bundled one, so it keeps `recovery: etcd`.
  const ofOther = { etcdVersion: null, recovery: cluster.recovery === 'fast' ? null : cluster.recovery };
  const ofBundled = (flags.etcd ?? 'bundled') === 'bundled' ? cluster : ofOther;
  return {
    procfile,
    remote,
    members: flags.members ?? cluster.members ?? ((procfile ?? remote) === null ? membersDefault : null),
    formation: flags.formation,
    etcd: flags.etcd ?? cluster.etcd,
    etcdVersion: flags['etcd-version'] ?? ofBundled.etcdVersion,
    recovery: flags.recovery ?? ofBundled.recovery,
    etcdFlags: cluster.flags,
    tls: cluster.tls,
    fsync: cluster.fsync,
    links: scenario.isFair || scenario.actions.some(({ atomic }) => atomic !== null),
    plannedFaults: faultsIn([...setup, ...steps]),
    ...(scenario.listsFileCalls && { disks: true }),
    notData: scenario.explore.notData.map((path) => resolve(cwd, path)),
    toleratedAddresses: localAddressesAmong([...scenario.explore.except, ...scenario.explore.notData]),
    unfaultedAddresses: localAddressesAmong(scenario.explore.except),
    application: app === null ? null : { ...app, cwd },
  };
}

/** Returns the entries that are addresses. The usual names of this machine become `localhost`. */
function localAddressesAmong(entries: readonly string[]): readonly string[] {
  return entries.flatMap((entry) => {
    const [, host = '', port] = /^\[?(\S+?)\]?:(\d+)$/.exec(entry) ?? [];
    return port === undefined ? [] : isLocalhost(host) ? `localhost:${port}` : entry;
  });
}

/** Returns the folder in which the commands of a scenario run. */
export function folderOf({ cwd, isPortable }: Scenario, file: string): string {
  return isPortable ? resolve(cwd) : resolve(dirname(file), cwd);
}

/** `cwd` is the folder of the scenario. */
function remoteOf(plan: RemotePlan, cwd: string, flags: RemoteOptions | undefined): RemoteOptions | null {
  const endpoints = flags?.endpoints.length ? flags.endpoints : plan.endpoints;
  if (endpoints === undefined) return null;
  const fileOf = (name: 'cacert' | 'cert' | 'key') =>
    flags?.[name] ?? (plan[name] === undefined ? null : resolve(cwd, plan[name]));
  return {
    isVerified: true,
    user: null,
    password: null,
    ...flags,
    endpoints,
    cacert: fileOf('cacert'),
    cert: fileOf('cert'),
    key: fileOf('key'),
    writePrefix: flags?.writePrefix ?? plan.writePrefix ?? null,
    ...(flags?.faults == null ? { faults: plan.faults ?? null, cwd } : { faults: flags.faults, cwd: flags.cwd }),
  };
}

/** A sequence cuts links to measure the election timeout, whatever its steps are. */
const measuringCut: Injection = {
  type: 'partition',
  partition: { type: 'only', links: [] },
  mode: null,
  messages: null,
};

/** Returns the faults that these steps may inject. */
export function faultsIn(steps: readonly Step[]): readonly Injection[] {
  return steps.flatMap(({ action }) => {
    if (action.type === 'sequence') return [measuringCut, ...faultsIn(action.steps)];
    if ('steps' in action) return faultsIn(action.steps);
    if (action.type === 'action') return action.faults.flatMap(withNestedFaults);
    return action.type === 'fault' && isInjection(action.command) ? withNestedFaults(action.command) : [];
  });
}
