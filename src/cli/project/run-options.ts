/** Turns the flags of a command into what a run is asked to do. */

import { defaultProcfile, type RunOptions } from '../../run/options.ts';
import { laterWins } from '../../supervisor/env-file/rules.ts';
import { defaultHistoryLimits } from '../../supervisor/history/files.ts';
import { type Values, valuesOf } from '../command-line/flags.ts';
import { type RemoteValues, remoteOptions } from '../command-line/remote-flags.ts';
import { runFlags } from '../command-line/shared-flags.ts';

/** goreman's default when there is no `-p`. Giving this port explicitly does not name another supervisor. */
const goremanPort = 8555;

/** Undeclared flags have their defaults. `names` are the entries or instances to run; empty means all. */
export function runOptions(
  some: Partial<Values<typeof runFlags>> & RemoteValues,
  names: readonly string[] = [],
): RunOptions {
  const flags = { ...valuesOf(runFlags, new Map()), ...some };
  const { procfile: ofFile = defaultProcfile, 'rpc-port': portOfFile = null, envFilesListedIn } = flags.fileDefaults;
  const remote = some.endpoints == null ? null : remoteOptions(some, process.cwd());
  const number = flags['rpc-port'] ?? portOfFile;
  const history = {
    fileBytes: flags['history-size'] ?? defaultHistoryLimits.fileBytes,
    files: flags['history-files'] ?? defaultHistoryLimits.files,
  };
  const { members } = flags;
  const etcdFlags = flags['etcd-flags'] ?? '';
  const isBesideProcfile = members !== null && flags.procfile !== null;
  return {
    names,
    procfile: flags.procfile ?? (ofFile === defaultProcfile || remote !== null ? null : ofFile),
    members: isBesideProcfile ? null : members,
    etcdFlags,
    procfileCluster: isBesideProcfile ? { members, flags: etcdFlags } : null,
    remote,
    application: null,
    formation: flags.formation,
    config: flags.config,
    envFiles: flags.env !== null && envFilesListedIn !== undefined ? laterWins(flags.env.flat()) : flags.env,
    envFilesListedIn,
    envRules: flags['env-rules'],
    basePort: flags['base-port'],
    setPorts: flags['set-ports'],
    clientPort: flags['client-port'],
    etcd: flags.etcd,
    etcdVersion: flags['etcd-version'],
    recovery: flags.recovery,
    memberEtcds: [],
    variables: {},
    fabric: flags.fabric,
    links: flags.links,
    disks: flags.disks,
    plannedFaults: [],
    stateDir: flags['state-dir'],
    tls: flags.tls,
    snapshot: flags.snapshot,
    fresh: flags.fresh,
    number: number === goremanPort ? null : number,
    graceMs: flags.grace,
    stopSignal: flags['stop-signal'],
    exitOnError: flags['exit-on-error'],
    exitOnAny: flags['exit-on-any'],
    exitOnStop: flags['exit-on-stop'],
    history: flags.history ? history : null,
    control: { socket: flags['rpc-server'], tcp: flags['control-tcp'], tokenFile: flags['control-token-file'] },
    isIsolated: false,
  };
}
