/** The settings of `clusterctl.yaml`, and what the settings mean for a single process. Pure. */

import { err, ok, type Result } from '../../base/result.ts';
import { expand, referencedVariables } from '../../base/shell/expand.ts';
import type { Recovery } from '../../etcd/recovery.ts';
import type { EnvRules } from '../env-file/rules.ts';
import type { Spec } from '../plan.ts';
import { defaultRestart, type RestartPolicy } from '../process/restart-policy.ts';
import type { ServiceSetting } from '../services/service.ts';
import type { DeclaredCluster } from './clusters.ts';
import type { EtcdSettings } from './setting-schemas.ts';
import { buildSettings, mergeSettings, type Settings } from './setting-table.ts';

export interface Config {
  /** The default of `--base-port`. `none` means `--set-ports=false`. */
  readonly basePort?: number | 'auto' | 'none';
  /** The default of `--env-rules`. */
  readonly envRules?: EnvRules;
  /** The default of `--recovery`. */
  readonly recovery?: Recovery;
  readonly defaults: Settings;
  /** Keyed by the name of an entry or an instance. */
  readonly processes: ReadonlyMap<string, Settings>;
  readonly groups: Groups;
  /** Other machines that the actions of a search may write to. */
  readonly testHosts?: readonly string[];
  readonly services: readonly ServiceSetting[];
  readonly clusters: readonly DeclaredCluster[];
  readonly dashboard: DashboardConfig;
}

/** The entries and instances of each group. */
export type Groups = ReadonlyMap<string, readonly string[]>;

/** Returns the names with the members of each group in place of the group. */
export function withoutGroups(names: readonly string[], groups: Groups): readonly string[] {
  return names.flatMap((name) => groups.get(name) ?? name);
}

/** The user's dashboard settings. Only the dashboard interprets the keys. */
export interface DashboardConfig {
  /** False prints lines instead of opening the dashboard. */
  readonly tui: boolean | null;
  readonly theme: 'dark' | 'light' | 'neutral' | 'colour-blind' | 'mono' | null;
  /** The keys for each action. */
  readonly keys: Readonly<Record<string, string | readonly string[]>>;
}

const noSettings = buildSettings(() => null);

export const emptyConfig: Config = {
  defaults: noSettings,
  processes: new Map(),
  groups: new Map(),
  services: [],
  clusters: [],
  dashboard: { tui: null, theme: null, keys: {} },
};

type Named = Pick<Spec, 'name' | 'entry'>;

/** Returns the settings for the instance itself. The settings under the instance's own name win over the settings of its entry. */
export function ownSettings(config: Config, { name, entry }: Named): Settings {
  const ofEntry = config.processes.get(entry) ?? noSettings;
  return name === entry ? ofEntry : mergeSettings(ofEntry, config.processes.get(name) ?? noSettings);
}

/** Returns the complete policy, or null if no setting mentions restarts. */
export function restartPolicy({ restart }: Pick<Settings, 'restart'>): RestartPolicy | null {
  return restart === null ? null : { ...defaultRestart, when: 'on-failure', ...restart };
}

/** Returns the dependencies of `spec` among `specs`. Processes that the run leaves out are not waited for. */
export function dependenciesOf(config: Config, spec: Named, specs: readonly Named[]): string[] {
  const dependsOn = withoutGroups(ownSettings(config, spec).dependsOn, config.groups);
  return specs
    .filter((other) => dependsOn.includes(other.name) || dependsOn.includes(other.entry))
    .map((other) => other.name);
}

/** Returns the endpoint with `$PORT` expanded, or null if none is set. Fails if the endpoint needs a missing PORT. */
export function resolveEndpoint({ endpoint }: EtcdSettings, port: number | null): Result<string | null, string> {
  if (endpoint === null) return ok(null);
  if (port === null && referencedVariables(endpoint).includes('PORT'))
    return err('etcd.endpoint: PORT is not set: write a port number');
  return ok(expand(endpoint, (name) => (name === 'PORT' ? String(port) : undefined)));
}

/** An error in the user's key bindings, with its position. */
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
