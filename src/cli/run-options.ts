/** Turns the command line into what a run is asked to do. */
import { defaultProcfile, type RunOptions } from '../run/options.ts';
import type { Options } from './syntax.ts';

/** The command line of a command that starts a run, or that needs to know what a run would start. */
export interface RunRequest {
  /** The entries or instances to run. Empty means all. */
  readonly names: readonly string[];
  readonly options: Options;
  /** The names of the flags that were given. */
  readonly given: ReadonlySet<string>;
}

/** goreman's default when there is no `-p`. Giving it explicitly does not name another supervisor. */
const goremanPort = 8555;

export function runOptions({ names, options, given }: RunRequest): RunOptions {
  const said = <T>(flag: keyof Options, value: T): T | null => (given.has(flag) ? value : null);
  const { 'rpc-port': number, env } = options;
  return {
    names,
    // A settings file may have changed it without naming the run.
    procfile: options.procfile === defaultProcfile ? said('procfile', options.procfile) : options.procfile,
    members: options.members,
    etcdFlags: options['etcd-flags'],
    formation: options.formation,
    config: options.config,
    envFiles: env === null ? null : env.split(',').filter((name) => name !== ''),
    envRules: options['env-rules'],
    basePort: said('base-port', options['base-port']),
    setPorts: options['set-ports'],
    clientPort: options['client-port'],
    etcd: said('etcd', options.etcd),
    memberEtcds: [],
    variables: {},
    fabric: options.fabric,
    stateDir: said('state-dir', options['state-dir']),
    tls: false,
    fresh: options.fresh,
    number: number === goremanPort ? null : number,
    graceMs: said('grace', options.grace),
    stopSignal: said('stop-signal', options['stop-signal']),
    exitOnError: options['exit-on-error'],
    exitOnAny: options['exit-on-any'],
    exitOnStop: options['exit-on-stop'],
    history: options.history ? { fileBytes: options['history-size'], files: options['history-files'] } : null,
    control: {
      socket: options['rpc-server'],
      tcp: options['control-tcp'],
      tokenFile: options['control-token-file'],
    },
    isIsolated: false,
  };
}
