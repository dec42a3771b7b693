/** The settings of `clusterctl.yaml`, and what they mean for a single process. Pure. */

import type { EnvironmentVariables } from '../../base/environment-variables.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { shownUrl } from '../../base/shown-url.ts';
import { substitute, type Templates } from '../env-file/template.ts';
import type { Spec } from '../plan.ts';
import type { Signal } from '../process/machine.ts';
import { defaultRestart, type RestartPolicy } from '../process/restart-policy.ts';
import { defaultExecTiming, defaultTiming, type ReadyCheck, type Timing } from '../ready/check.ts';
import type { WatchSettings } from '../watch/settings.ts';
import type { DeclaredCluster } from './clusters.ts';

/** `$PORT` in a check stands for the PORT of the instance. */
export type ReadySetting =
  | { readonly type: 'started' | 'finished' }
  | { readonly type: 'log'; readonly pattern: string }
  | ({ readonly type: 'port'; readonly port: string } & Partial<Timing>)
  /** `url` may be just a path, which is then requested at the PORT of the instance. */
  | ({ readonly type: 'http'; readonly url: string; readonly status: number } & Partial<Timing>)
  | ({ readonly type: 'exec'; readonly command: string } & Partial<Timing>);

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

/**
 * Returns the check with the ports of the instance filled in. `env` has its named ones. The error says that there is no such port, or that
 * nothing can be asked there.
 */
export function resolveReady(
  setting: ReadySetting,
  port: number | null,
  env: EnvironmentVariables = {},
): Result<ReadyCheck, string> {
  const written = setting.type === 'port' ? setting.port : setting.type === 'http' ? setting.url : '';
  const unknown = variablesMentioned(written).find((name) => name.startsWith('PORT_') && env[name] === undefined);
  if (unknown !== undefined) return err(`ready: $${unknown} has no value: add its name to ports`);
  const target = written.replace(namedPortMention, (_, bare, braced) => env[bare ?? braced] ?? '');
  switch (setting.type) {
    case 'started':
    case 'finished':
    case 'log':
      return ok(setting);
    case 'port': {
      const text = withPort(target, port);
      if (text === null) return err(noPort);
      const number = Number(text);
      if (!(number >= 1 && number <= portMax)) return err(`ready: the PORT is ${text}, expected 1 to ${portMax}`);
      return ok({ ...defaultTiming, ...setting, port: number });
    }
    case 'http': {
      const isPath = setting.url.startsWith('/');
      const text = withPort(isPath ? `http://127.0.0.1:$PORT${target}` : target, port);
      if (text === null) return err(noPort);
      if (!URL.canParse(text)) return err(`ready: ${shownUrl(text)} is not an address`);
      // Many servers listen on `localhost`, which may be ::1 alone. It comes second, because another program may have the same port there.
      const other = isPath && { otherUrl: text.replace('127.0.0.1', '[::1]') };
      return ok({ ...defaultTiming, ...setting, url: text, ...other });
    }
    case 'exec':
      // The shell that runs the command has PORT in its environment.
      return ok({ ...defaultExecTiming, ...setting });
  }
}

/** Returns the endpoint with the PORT of the instance filled in, or null if none is set. The error says that there is no PORT. */
export function resolveEndpoint({ endpoint }: EtcdSettings, port: number | null): Result<string | null, string> {
  if (endpoint === null) return ok(null);
  const text = withPort(endpoint, port);
  return text === null ? err('etcd.endpoint: there is no PORT: name the port') : ok(text);
}

export const namedPortMention = /\$(?:(PORT_\w+)|\{(PORT_\w+)\})/g;
const portMax = 65_535;
const noPort = 'ready: there is no PORT to ask at: name the port';

function withPort(text: string, port: number | null): string | null {
  const mention = /\$PORT\b|\$\{PORT\}/g;
  if (port === null) return mention.test(text) ? null : text;
  return text.replace(mention, String(port));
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
