/** The settings of `clusterctl.yaml`, and what they mean for a single process. Pure. */

import { expand, referencedVariables } from '../../base/expand.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { substitute, type Templates } from '../env-file/template.ts';
import type { Spec } from '../plan.ts';
import type { Signal } from '../process/machine.ts';
import { defaultRestart, type RestartPolicy } from '../process/restart-policy.ts';
import type { ReadySetting } from '../ready/setting.ts';
import type { WatchSettings } from '../watch/settings.ts';
import type { DeclaredCluster } from './clusters.ts';

/** The settings of one process or the defaults for all. What the file does not set is null or empty. */
export interface Settings {
  readonly ready: ReadySetting | null;
  /** How many instances an entry has. */
  readonly replicas: number | null;
  /** A fixed PORT. */
  readonly port: number | null;
  /** Further ports, keyed by their names. Null leaves the number to the supervisor. */
  readonly ports: Readonly<Record<string, number | null>>;
  /** Names of entries, instances or groups. */
  readonly dependsOn: readonly string[];
  /** Without `when`, the process restarts on failure, unless other settings that apply to it say `always`. */
  readonly restart: Partial<RestartPolicy> | null;
  readonly stopSignal: Signal | null;
  readonly graceMs: number | null;
  /** `$NAME` in the value of NAME stands for the value that it would have otherwise: see `extended`. */
  readonly env: Templates;
  /** Relative to the folder of the file. Whoever reads the file adds their variables to `env`. */
  readonly envFiles: readonly { readonly path: string; readonly isOptional: boolean }[];
  /** The names of the variables that these files set, once they are read. */
  readonly fromEnvFiles?: readonly string[];
  readonly stop: string | null;
  /** Relative to the folder of the file. `$PORT` and `$PS` stand for those of the instance. */
  readonly pidFile: string | null;
  readonly autostart: boolean | null;
  /** False turns off what other settings ask for. */
  readonly watch: Omit<WatchSettings, 'folder'> | false | null;
  /** Relative to the folder of the file. */
  readonly cwd: string | null;
  readonly tty: boolean | null;
  readonly etcd: EtcdSettings;
}

/** How the supervisor asks an etcd for its status. Files are relative to the folder of `clusterctl.yaml`. */
export interface EtcdSettings {
  /** A process with an endpoint counts as an etcd, whatever its command is. `$PORT` stands for its PORT. */
  readonly endpoint: string | null;
  readonly cacert: string | null;
  readonly cert: string | null;
  readonly key: string | null;
}

export interface Config {
  readonly defaults: Settings;
  /** Keyed by the name of an entry or an instance. */
  readonly processes: ReadonlyMap<string, Settings>;
  readonly groups: Groups;
  readonly clusters: readonly DeclaredCluster[];
  readonly dashboard: DashboardConfig;
}

/** The entries and instances of each group. */
export type Groups = ReadonlyMap<string, readonly string[]>;

/** Returns the names with the members of each group in place of the group. */
export function withoutGroups(names: readonly string[], groups: Groups): readonly string[] {
  return names.flatMap((name) => groups.get(name) ?? name);
}

/** What the user wants of the dashboard. Only the dashboard knows what the keys mean. */
export interface DashboardConfig {
  /** False prints lines instead of opening the dashboard. */
  readonly tui: boolean | null;
  readonly theme: 'dark' | 'light' | 'neutral' | 'colour-blind' | 'mono' | null;
  /** The keys for each action. */
  readonly keys: Readonly<Record<string, string | readonly string[]>>;
}

const nothing: Settings = {
  ready: null,
  replicas: null,
  port: null,
  ports: {},
  dependsOn: [],
  restart: null,
  stopSignal: null,
  graceMs: null,
  env: {},
  envFiles: [],
  stop: null,
  pidFile: null,
  autostart: null,
  watch: null,
  cwd: null,
  tty: null,
  etcd: { endpoint: null, cacert: null, cert: null, key: null },
};

export const emptyConfig: Config = {
  defaults: nothing,
  processes: new Map(),
  groups: new Map(),
  clusters: [],
  dashboard: { tui: null, theme: null, keys: {} },
};

type Named = Pick<Spec, 'name' | 'entry'>;

/** Returns the settings for the instance itself. Those under its own name win over those of its entry. */
export function ownSettings(config: Config, { name, entry }: Named): Settings {
  const ofEntry = config.processes.get(entry) ?? nothing;
  return name === entry ? ofEntry : over(ofEntry, config.processes.get(name) ?? nothing);
}

/** Merges two sets of settings. `more` wins. */
export function over(less: Settings, more: Settings): Settings {
  return {
    ready: more.ready ?? less.ready,
    replicas: more.replicas ?? less.replicas,
    port: more.port ?? less.port,
    ports: { ...less.ports, ...more.ports },
    dependsOn: [...new Set([...less.dependsOn, ...more.dependsOn])],
    restart: overRestart(less.restart, more.restart),
    stopSignal: more.stopSignal ?? less.stopSignal,
    graceMs: more.graceMs ?? less.graceMs,
    env: overEnv(less.env, more.env),
    envFiles: [...less.envFiles, ...more.envFiles],
    fromEnvFiles: [...(less.fromEnvFiles ?? []), ...(more.fromEnvFiles ?? [])],
    stop: more.stop ?? less.stop,
    pidFile: more.pidFile ?? less.pidFile,
    autostart: more.autostart ?? less.autostart,
    watch: more.watch ?? less.watch,
    cwd: more.cwd ?? less.cwd,
    tty: more.tty ?? less.tty,
    etcd: {
      endpoint: more.etcd.endpoint ?? less.etcd.endpoint,
      cacert: more.etcd.cacert ?? less.etcd.cacert,
      cert: more.etcd.cert ?? less.etcd.cert,
      key: more.etcd.key ?? less.etcd.key,
    },
  };
}

/** Merges two sets of variables. One that extends itself extends the value in `less`, if there is one. */
export function overEnv(less: Templates, more: Templates): Templates {
  return { ...less, ...extended(more, (name) => (Object.hasOwn(less, name) ? less[name] : `\${${name}}`)) };
}

/** Matches `$NAME` and `${NAME}`. */
export const variableMention = /\$(?:([A-Za-z_]\w*)|\{([A-Za-z_]\w*)\})/g;

/** Returns the names of the variables that a text mentions. */
export function variablesMentioned(text: string): readonly string[] {
  return [...text.matchAll(variableMention)].map(([, bare, braced]) => bare ?? braced ?? '');
}

/** Returns the variables with each mention of their own name replaced by the template that `before` returns for it, or by nothing. */
export function extended(env: Templates, before: (name: string) => string | undefined): Templates {
  return substitute(env, (name, owner) => (name === owner ? (before(name) ?? '') : undefined));
}

function overRestart(less: Settings['restart'], more: Settings['restart']): Settings['restart'] {
  if (less === null || more === null) return more ?? less;
  const { when, ...how } = less;
  // Who says how a process restarts wants it to restart.
  return { ...how, ...(when !== undefined && when !== 'no' && { when }), ...more };
}

/** Returns the complete policy, or null if no setting mentions restarts. */
export function restartPolicy({ restart }: Pick<Settings, 'restart'>): RestartPolicy | null {
  return restart === null ? null : { ...defaultRestart, when: 'on-failure', ...restart };
}

/** Returns the names of the instances among `specs` that `spec` depends on. Processes that this run leaves out are not waited for. */
export function dependenciesOf(config: Config, spec: Named, specs: readonly Named[]): string[] {
  const dependsOn = withoutGroups(ownSettings(config, spec).dependsOn, config.groups);
  return specs.filter((one) => dependsOn.includes(one.name) || dependsOn.includes(one.entry)).map((one) => one.name);
}

/** Returns the endpoint with the PORT of the instance filled in, or null if none is set. The error says that there is no PORT. */
export function resolveEndpoint({ endpoint }: EtcdSettings, port: number | null): Result<string | null, string> {
  if (endpoint === null) return ok(null);
  if (port === null && referencedVariables(endpoint).includes('PORT'))
    return err('etcd.endpoint: there is no PORT: name the port');
  return ok(expand(endpoint, (name) => (name === 'PORT' ? String(port) : undefined)));
}

/** A mistake in the user's keys, and where it is. */
export interface KeyProblem {
  /** The name of the wrong entry. */
  readonly name: string;
  /** The position of the wrong key in its list, or null for the whole entry. */
  readonly index: number | null;
  /** Whether the name of the entry or its value is wrong. */
  readonly target: 'key' | 'value';
  readonly message: string;
  readonly hint?: string;
}
