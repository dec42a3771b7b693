/** Checks the options of a cluster and starts it, for `startCluster()` and for `clusterctl session`. */

import { shellWord } from '../base/shell/shell-word.ts';
import { membersMax } from '../supervisor/formation.ts';
import type { ClusterOptions } from './api.ts';
import { etcdProgram, etcdPrograms, recoveryName, releaseName } from './etcd-program.ts';
import { requireKnown } from './known-options.ts';
import { RunningCluster } from './running-cluster.ts';
import { type SupervisorProcess, startSupervisor } from './supervisor-process.ts';
import { isDuration, milliseconds } from './time.ts';
import { acceptedCodes, type ShowQualifier, Warnings } from './warnings.ts';

const readyMs = 60_000;
const knownOptions: Record<keyof ClusterOptions, true> = {
  members: true,
  procfile: true,
  etcd: true,
  etcdVersion: true,
  recovery: true,
  flags: true,
  tls: true,
  links: true,
  disks: true,
  processes: true,
  fsync: true,
  snapshot: true,
  env: true,
  usesClusterEnv: true,
  stateDir: true,
  readyWithin: true,
  failOnWarnings: true,
  acceptWarnings: true,
};

/** Resolves when the cluster is ready. Rejects with a TypeError for invalid options, or with a ClusterError. */
export async function openCluster(
  options: ClusterOptions,
  show: ShowQualifier,
  callerPid = process.pid,
): Promise<RunningCluster> {
  const policy = {
    failOnWarnings: isOn(options.failOnWarnings, 'failOnWarnings'),
    acceptWarnings: acceptedCodes(options.acceptWarnings ?? []),
  };
  requireKnown('startCluster()', options, knownOptions);
  const warnings = new Warnings(policy, show);
  try {
    const supervisor = await startWith(options, callerPid);
    warnings.add(supervisor.ready.qualifiers);
    return new RunningCluster(supervisor, warnings);
  } catch (error) {
    warnings.endTest();
    throw error;
  }
}

function startWith(options: ClusterOptions, callerPid: number): Promise<SupervisorProcess> {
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
    throw new TypeError('startCluster: snapshot cannot be used with procfile');
  if (!Number.isInteger(members) || members < 1 || members > membersMax)
    throw new TypeError(`members: expected a number from 1 to ${membersMax}, not ${members}`);
  if (programs.length > 0 && procfile !== undefined)
    throw new TypeError('startCluster: with procfile, etcd must be one program, not a list');
  if (programs.length > 0 && members !== programs.length)
    throw new TypeError(
      `members: ${members} does not match the ${programs.length} programs in etcd: leave out members, or name one program for each`,
    );
  const hasProcesses = isOn(options.processes, 'processes');
  if (!hasProcesses && procfile !== undefined)
    throw new TypeError('startCluster: processes: false cannot be used with procfile');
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
    recovery: options.recovery === undefined ? null : recoveryName(options.recovery),
    variables: env,
    etcdFlags: flags === undefined ? '' : flagWords(flags),
    stateDir: stateDir ?? null,
    tls,
    links: options.links ?? false,
    disks: options.disks ?? false,
    fsync: isOn(options.fsync, 'fsync'),
    callerPid,
  };
  const readyWithinMs = milliseconds(readyWithin, 'readyWithin');
  const host = hasProcesses ? 'host' : 'member-host';
  const callerEnv = isOn(options.usesClusterEnv ?? false, 'usesClusterEnv') ? {} : { ...process.env };
  return startSupervisor(host, { cluster, snapshot: snapshot ?? null, readyWithinMs, callerEnv }, env);
}

/** Reads an option that is on by default. */
function isOn(value: unknown, option: string): boolean {
  if (value === undefined || typeof value === 'boolean') return value ?? true;
  throw new TypeError(`${option}: expected true or false, not ${JSON.stringify(value)}`);
}

function flagWords(flags: NonNullable<ClusterOptions['flags']>): string {
  const duration = Object.keys(flags).find((name) => isDuration(flags[name]));
  if (duration !== undefined)
    throw new TypeError(
      `flags.${duration}: a Temporal.Duration is ambiguous, because the flags of etcd differ in their units: pass the value as etcd takes it, such as 1000 for election-timeout, or "5s" for grpc-keepalive-timeout`,
    );
  return Object.entries(flags)
    .map(([name, value]) => shellWord(`--${name}=${value}`))
    .join(' ');
}
