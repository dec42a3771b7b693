/** The entry point of the package: starts clusters inside tests and other programs. */
import { shellWord } from '../base/shell-word.ts';
import type { Cluster, ClusterOptions, SecuredCluster } from './api.ts';
import { etcdProgram, etcdPrograms, releaseName } from './etcd-program.ts';
import { RunningCluster } from './running-cluster.ts';
import { startSupervisor } from './supervisor-process.ts';
import { milliseconds } from './time.ts';
import { warn, warnOfUnknown } from './warnings.ts';

export type * from './api.ts';
export { ClusterError } from './api.ts';

const readyMs = 60_000;
/** As many as `clusterctl start --members` takes. */
const membersMax = 9;
const knownOptions: Record<keyof ClusterOptions, true> = {
  members: true,
  procfile: true,
  etcd: true,
  etcdVersion: true,
  flags: true,
  tls: true,
  links: true,
  processes: true,
  fsync: true,
  snapshot: true,
  env: true,
  stateDir: true,
  readyWithin: true,
};

/**
 * Starts a new cluster that is independent of all others, and resolves when a quorum has elected a leader. The cluster ends with `close()`,
 * at the end of an `await using` block, or with this process, however that ends.
 */
export function startCluster(options: ClusterOptions & { readonly tls: true }): Promise<SecuredCluster>;
export function startCluster(options?: ClusterOptions): Promise<Cluster>;
export async function startCluster(options: ClusterOptions = {}): Promise<Cluster> {
  warnOfUnknown('startCluster()', options, knownOptions);
  const { etcd: wanted } = options;
  const programs = typeof wanted === 'string' || wanted === undefined ? [] : etcdPrograms(wanted);
  const {
    members = programs.length || 3,
    procfile,
    flags,
    tls = false,
    snapshot,
    env = {},
    stateDir,
    readyWithin = readyMs,
  } = options;
  if (procfile !== undefined && snapshot !== undefined)
    throw new TypeError('startCluster: a Procfile says itself what runs: leave out snapshot');
  if (!Number.isInteger(members) || members < 1 || members > membersMax)
    throw new TypeError(`members: expected a number from 1 to ${membersMax}, not ${members}`);
  if (programs.length > 0 && procfile !== undefined)
    throw new TypeError(
      'startCluster: a Procfile says itself which members there are: name one etcd for all, not a list',
    );
  if (programs.length > 0 && members !== programs.length)
    throw new TypeError(
      `members: ${members} do not fit the ${programs.length} programs in etcd: leave out members, or name one program for each`,
    );
  const hasProcesses = isOn(options.processes, 'processes');
  if (!hasProcesses && procfile !== undefined)
    throw new TypeError('startCluster: a Procfile runs processes: leave out procfile or processes: false');
  if (!hasProcesses && [wanted ?? 'bundled'].flat().some((program) => program !== 'bundled'))
    throw new TypeError(
      'startCluster: only the bundled etcd runs without a process: leave out etcd or processes: false',
    );
  const cluster = {
    members: procfile === undefined ? members : (options.members ?? null),
    procfile: procfile ?? null,
    etcd: typeof wanted === 'string' ? etcdProgram(wanted, 'etcd') : null,
    memberEtcds: programs,
    etcdVersion: options.etcdVersion === undefined ? null : releaseName(options.etcdVersion),
    variables: env,
    etcdFlags: flags === undefined ? '' : flagWords(flags),
    stateDir: stateDir ?? null,
    tls,
    links: options.links ?? false,
    fsync: isOn(options.fsync, 'fsync'),
  };
  const readyWithinMs = milliseconds(readyWithin, 'readyWithin');
  const host = hasProcesses ? 'host' : 'member-host';
  const supervisor = await startSupervisor(host, { cluster, snapshot: snapshot ?? null, readyWithinMs }, env);
  if (procfile !== undefined) for (const warning of supervisor.ready.warnings) warn(warning);
  return new RunningCluster(supervisor);
}

/** Reads an option that is on by default. */
function isOn(value: unknown, option: string): boolean {
  if (value === undefined || typeof value === 'boolean') return value ?? true;
  throw new TypeError(`${option}: expected true or false, not ${JSON.stringify(value)}`);
}

function flagWords(flags: NonNullable<ClusterOptions['flags']>): string {
  return Object.entries(flags)
    .map(([name, value]) => shellWord(`--${name}=${value}`))
    .join(' ');
}
