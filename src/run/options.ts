/** The options of a run. Null means unset: files or defaults apply. Paths are relative to the working directory. */

import { dirname, resolve } from 'node:path';
import { descriptorOf } from '../base/files/piped-files.ts';
import type { StartInProcess } from '../base/in-process.ts';
import type { Recovery } from '../etcd/recovery.ts';
import type { ReleaseName } from '../etcd/releases.ts';
import type { FabricChoice } from '../faults/links/cluster-fabric.ts';
import type { WrittenCommands } from '../faults/remote/read-commands.ts';
import type { Injection } from '../faults/table.ts';
import type { Source } from '../supervisor/control/path.ts';
import type { EnvFileLists, EnvRules } from '../supervisor/env-file/rules.ts';
import type { Formation } from '../supervisor/formation.ts';
import { defaultHistoryLimits, type HistoryLimits } from '../supervisor/history/files.ts';
import type { Signal } from '../supervisor/process/machine.ts';
import type { ReadySetting } from '../supervisor/ready/setting.ts';

export interface RunOptions {
  /** The entries or instances to run. Empty means all. */
  readonly names: readonly string[];
  /** Also runs what the chosen entries depend on, directly or indirectly. The default is false. */
  readonly withDependencies?: boolean;
  /** The Procfile to run. `-` is standard input. */
  readonly procfile: string | null;
  /** Runs a generated cluster with this many members instead of a Procfile. */
  readonly members: number | null;
  /** More flags for the members of that cluster, in shell syntax. */
  readonly etcdFlags: string;
  /** The generated cluster that runs with the Procfile. Null leaves the Procfile's etcds as they are written. */
  readonly procfileCluster: ProcfileCluster | null;
  /** A cluster that runs elsewhere. No process is an etcd then, and only a Procfile that is named runs. */
  readonly remote: RemoteOptions | null;
  /** One more process, after all others. */
  readonly application: Application | null;
  /** How many instances of each entry run. */
  readonly formation: Formation | null;
  /** The settings file, or false for none. The default is `clusterctl.yaml` beside the Procfile, if that file exists. */
  readonly config: string | false | null;
  /** The env files. The default is `.env`, if that file exists. */
  readonly envFiles: EnvFileLists | null;
  /** The settings file that lists `envFiles`. Absent if they come from the command line or from `.goreman`. */
  readonly envFilesListedIn?: string | undefined;
  /** Whether the user has typed `envFiles` for this test, and so has chosen the servers that they name. */
  readonly hasTypedEnvFiles?: boolean;
  /** Whether a `.env` that nobody has named is left out if it is invalid or not trusted. */
  readonly skipsBrokenDotenv?: true;
  /** Whose rules apply to env files and to PORT. The default is the setting `envRules`, or else goreman's rules. */
  readonly envRules: EnvRules | null;
  /** The PORT of the first entry. A plan with `auto` has placeholder ports until `withAutoPorts` replaces the placeholders. */
  readonly basePort: number | 'auto' | null;
  /** Whether a web server gets its PORT in place of a literal port in its command. Set for `--base-port auto`. */
  readonly movesServerPorts?: boolean;
  /** False leaves PORT alone. */
  readonly setPorts: boolean;
  /** The client port of the first member of a new generated cluster. */
  readonly clientPort: number | null;
  /** Which `etcd` the processes find: `bundled`, `system`, or a path. The default is the bundled etcd. */
  readonly etcd: string | null;
  /** The release that the bundled programs are. Null leaves the release to the programs' environment. */
  readonly etcdVersion: ReleaseName | null;
  /** The same for each member of the generated cluster, in their order. Empty if the members do not differ. */
  readonly memberEtcds: readonly string[];
  /** How bundled members recover from faults. Null leaves the recovery to `clusterctl.yaml`, and then to the members' environment. */
  readonly recovery: Recovery | null;
  /** Variables that are meant for this run. The variables of the environment may be meant for other runs. */
  readonly variables: Readonly<Record<string, string>>;
  readonly fabric: FabricChoice;
  /** Whether processes reach each other through the relay. */
  readonly links: boolean;
  /** Without the tap: whether the members of declared clusters are reached directly, and not through the relay. */
  readonly realAddresses?: boolean;
  /** Whether all processes with a data folder run under the disk tracer. */
  readonly disks: boolean;
  /** The faults that will be injected, if they are known. The run turns on at its start what the faults need. */
  readonly plannedFaults: readonly Injection[];
  /** The folder of generated clusters. The folder also names the run if there is no Procfile. */
  readonly stateDir: string | null;
  /** Gives new generated clusters certificates of their own, for clients and peers. */
  readonly tls: boolean;
  /** The file of `etcdctl snapshot save` with which generated clusters begin. The clusters must have no data yet. */
  readonly snapshot: string | null;
  /** False lets the members of generated clusters make no syncs. The default is true. */
  readonly fsync?: boolean;
  /** Runs the members of the generated cluster as objects of this process. There must be no Procfile. */
  readonly inProcess?: StartInProcess;
  /** Deletes the data of generated clusters first. */
  readonly fresh: boolean;
  /** A number that names the run, as goreman's `-p` does. */
  readonly number: number | null;
  /** The grace period before a process is killed. */
  readonly graceMs: number | null;
  /** The stop signal. `same`: the signal that the supervisor received. */
  readonly stopSignal: Signal | 'same' | null;
  /** The first process that fails stops all others, and the run fails. */
  readonly exitOnError: boolean;
  /** The first process that exits by itself stops all others. */
  readonly exitOnAny: boolean;
  /** The run ends when no process is left. */
  readonly exitOnStop: boolean;
  /** How much of the log is kept on disk. Null keeps none. */
  readonly history: HistoryLimits | null;
  readonly control: ControlOptions;
  /**
   * Allows concurrent runs of one Procfile or cluster: the run avoids default ports and is named by its state folder.
   */
  readonly isIsolated: boolean;
  /** Nobody uses the run's clusters after the run, as in a trial of a search. */
  readonly discardsData?: boolean;
  /** The absolute paths that a test may change although they were there before it, from `explore.notData`. */
  readonly notData?: readonly string[];
  /** The addresses of this machine that a test may call unless they get a private server, from `explore.except` and `explore.notData`. */
  readonly toleratedAddresses?: readonly string[];
  /** Those of them whose private servers are no services, from `explore.except`. */
  readonly unfaultedAddresses?: readonly string[];
  /** The process that calls the library. Its servers are the test's own. */
  readonly callerPid?: number;
}

/** How to reach a remote cluster, and what may be done to the cluster. Credentials default to etcdctl's variables. */
export interface RemoteOptions {
  readonly endpoints: readonly string[];
  readonly cacert: string | null;
  readonly cert: string | null;
  readonly key: string | null;
  /** False accepts every certificate. */
  readonly isVerified: boolean;
  /** `name` or `name:password`. */
  readonly user: string | null;
  readonly password: string | null;
  /** Keys may be written below this prefix. Null allows none. */
  readonly writePrefix: string | null;
  /** The commands of faults, the name of a ready-made set, or a file. Null allows no fault. */
  readonly faults: string | WrittenCommands | null;
  /** The folder of that file, in which the commands run. An absolute path. */
  readonly cwd: string;
}

export interface ProcfileCluster {
  /** The size of the first etcd entry without addresses, which is added if there is no etcd. Null changes nothing. */
  readonly members: number | null;
  /** More flags for the members, in shell syntax. */
  readonly flags: string;
}

/** The process `app`. `$PORT` and `$CLUSTERCTL_…` are replaced in `env` and `ready`. */
export interface Application {
  readonly command: string;
  /** An absolute path. */
  readonly cwd: string;
  readonly env: Readonly<Record<string, string>>;
  /** Whether the application gets a free PORT, if `env` has none. */
  readonly hasPort: boolean;
  /** With null, the application is ready as soon as it runs. */
  readonly ready: ReadySetting | null;
  readonly shareData?: true;
}

/** How other programs reach the run. */
export interface ControlOptions {
  /** Listens on a private socket. */
  readonly socket: boolean;
  /** Listens on a loopback address as well. */
  readonly tcp: { readonly host: string; readonly port: number } | null;
  /** The file with the token for that address. The default is a file beside the socket. */
  readonly tokenFile: string | null;
  /** Commands in these folders find the run without naming the run, if no other run has that folder. */
  readonly folders?: readonly string[];
}

export const defaultBasePort = 5000;
/** The time between the signal and SIGKILL, as in goreman. */
export const defaultGraceMs = 10_000;
export const defaultProcfile = 'Procfile';

/** Runs the Procfile of the working folder. */
export const defaultOptions: RunOptions = {
  names: [],
  procfile: null,
  members: null,
  etcdFlags: '',
  procfileCluster: null,
  remote: null,
  application: null,
  formation: null,
  config: null,
  envFiles: null,
  envRules: null,
  basePort: null,
  setPorts: true,
  clientPort: null,
  etcd: null,
  etcdVersion: null,
  recovery: null,
  memberEtcds: [],
  variables: {},
  fabric: 'auto',
  links: false,
  disks: false,
  plannedFaults: [],
  stateDir: null,
  tls: false,
  snapshot: null,
  fresh: false,
  number: null,
  graceMs: null,
  stopSignal: null,
  exitOnError: false,
  exitOnAny: false,
  exitOnStop: true,
  history: defaultHistoryLimits,
  control: { socket: true, tcp: null, tokenFile: null },
  isIsolated: false,
};

/** Returns the path of the Procfile, whether it exists or not. */
export function procfileOf({ procfile }: Pick<RunOptions, 'procfile'>): string {
  return procfile ?? defaultProcfile;
}

/** Returns the path that identifies the Procfile. A descriptor such as `/dev/fd/63` is `-`, in the working folder. */
export function procfileLocation(options: Pick<RunOptions, 'procfile'>): string {
  return descriptorOf(procfileOf(options)) === null ? procfileOf(options) : '-';
}

/** Returns the folder of the generated clusters. */
export function stateDirOf(options: Pick<RunOptions, 'stateDir' | 'members' | 'procfile'>): string {
  if (options.stateDir !== null && options.stateDir !== '') return resolve(options.stateDir);
  return resolve(options.members !== null ? '.' : dirname(procfileLocation(options)), '.clusterctl');
}

/** Returns the identifier by which other commands find the run. */
export function sourceOf(
  options: Pick<RunOptions, 'number' | 'stateDir' | 'members' | 'procfile' | 'isIsolated'> &
    Partial<Pick<RunOptions, 'remote'>>,
): Source {
  const { number, members, stateDir, procfile, isIsolated, remote = null } = options;
  if (number !== null) return { type: 'number', number };
  const isCluster = isIsolated || members !== null || ((stateDir ?? remote) !== null && procfile === null);
  return isCluster
    ? { type: 'cluster', stateDir: stateDirOf(options) }
    : { type: 'procfile', file: resolve(procfileLocation(options)) };
}
