/** Describes one process: what it runs, when it is ready, and how it is restarted and stopped. */

import type { StartInProcess } from '../../base/in-process.ts';
import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';
import type { MemberEndpoint } from '../../etcd/member-endpoint.ts';
import type { Membership } from '../config/clusters.ts';
import type { CopiedSettings } from '../config/setting-table.ts';
import type { DataFolder, Participant } from '../participant.ts';
import type { ReadyCheck } from '../ready/check.ts';
import type { WatchSettings } from '../watch/settings.ts';
import type { Signal } from './machine.ts';
import type { RestartPolicy } from './restart-policy.ts';

/** Everything that is needed to run and supervise a process. */
export interface ProcessSpec extends CopiedSettings {
  readonly name: string;
  /** The process's row in the inventory of the run. */
  readonly participant: Participant;
  /** The command line for `/bin/sh -c`. */
  readonly command: string;
  /** The program and arguments that start the command: see launcher.ts. Absent if the command is spawned directly. */
  readonly launcher?: readonly string[];
  /** What starts its checks, its `stop` command and the commands of its cluster in a test. It keeps them in their process group. */
  readonly checkLauncher?: readonly string[];
  /** A program with its first arguments that executes the command in its own place, below the launcher. */
  readonly wrapper?: readonly string[];
  /** The same, below the wrapper. It keeps the process of a test from outside servers. */
  readonly sandbox?: readonly string[];
  /** The hint after a failed first start: how the wrapper may have caused the failure, and how to run without the wrapper. */
  readonly wrapperHint?: string;
  /** The folder that disk faults hit. */
  readonly data?: DataFolder;
  /** Runs the command as an object of this process. Absent if the command gets a process of its own. */
  readonly inProcess?: StartInProcess;
  readonly cwd: string;
  /** The whole environment. The tag of the instance is added to this environment. */
  readonly env: EnvironmentVariables;
  readonly graceMs: number;
  /** Present if a setting or a flag has chosen `graceMs`. */
  readonly isGraceChosen?: true;
  /** Present if the entry itself sets `grace`. */
  readonly hasOwnGrace?: true;
  /** The entry of the Procfile that this is an instance of. */
  readonly entry: string;
  /** The process's PORT, if any. */
  readonly port: number | null;
  /** The PORT comes from the setting `port`, so the process's server is expected there. */
  readonly isPortDeclared?: true;
  /** The process's further ports, keyed by their names. Absent if there are none. */
  readonly ports?: Readonly<Record<string, number>>;
  /** How clients reach the process, if it is an etcd. */
  readonly endpoint: MemberEndpoint | null;
  /** The process's name in its cluster, if the process is an etcd that is given a name. */
  readonly etcdName?: string;
  /** Present if the process is a member of a cluster that `clusterctl.yaml` declares. */
  readonly membership?: Membership;
  /** Where the admin socket is, if the process is an etcd that offers such a socket (etcd/admin-protocol.ts). */
  readonly adminSocket: string | null;
  /** The file that makes the bundled members among its processes stop at once. Absent if the run has no folder for it. */
  readonly stopEarlyFile?: string;
  /** Null unless the process is a member of a generated cluster. */
  readonly generated: { readonly dataDir: string; readonly peerUrl: string } | null;
  /** Lines to log when the process starts. */
  readonly greeting: readonly string[];
  readonly ready: ReadyCheck;
  /** Present if the process is not ready while its client is still starting a container, whatever the ready check says. */
  readonly awaitsContainer?: true;
  /** Whether clients that stop or remove containers are observed too, also the clients of the process's stop command. Set in tests. */
  readonly screensStops?: true;
  /** Variables that have other values for the process's ready check. */
  readonly readyEnv?: EnvironmentVariables;
  /** The names of the processes that must be ready before this process starts. */
  readonly dependsOn: readonly string[];
  readonly restart: RestartPolicy;
  /** Whether the process runs on a pseudo-terminal of its own. */
  readonly tty: boolean;
  /** The stop signal that the user has chosen. Null means the signal from servers.ts, or else the run's signal. */
  readonly stopSignal: Signal | null;
  /** The files whose changes restart the process, if any. */
  readonly watch?: WatchSettings;
  /** The process starts only on request, or as a dependency of a requested process. */
  readonly isManual?: boolean;
}

/** Whether the command may leave a daemon running, which its pid file or its stop command ends. */
export function hasDaemon({ pidFile, stop }: ProcessSpec): boolean {
  return pidFile !== undefined || stop !== undefined;
}
