/** Combines the options of a run and `clusterctl.yaml` into the settings of one process. */

import { resolve } from 'node:path';
import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';
import { expand } from '../../base/shell/expand.ts';
import { declaredPorts, type Instance, type Ports, portsOf } from '../../supervisor/config/ports.ts';
import {
  type CopiedSettings,
  mergeSettings,
  type Settings,
  settingRows,
} from '../../supervisor/config/setting-table.ts';
import { type Config, ownSettings } from '../../supervisor/config/settings.ts';
import {
  extended,
  filledIn,
  isOurs,
  mentionedIn,
  protect,
  type Templates,
  withValues,
} from '../../supervisor/env-file/template.ts';
import type { Spec } from '../../supervisor/plan.ts';
import type { Signal } from '../../supervisor/process/machine.ts';
import type { ProcessSpec } from '../../supervisor/process/spec.ts';
import { escapeGlob } from '../../supervisor/watch/settings.ts';
import { defaultGraceMs, type RunOptions, stateDirOf } from '../options.ts';
import { configFolder } from './read-config.ts';

export interface ProcessSettings extends Ports {
  /** The settings for this process alone. */
  readonly own: Settings;
  /** The settings in `own`, merged over the settings for all processes. The merged `env` has the variables of `port` and `ports` too. */
  readonly all: Settings;
  /** An absolute path. */
  readonly cwd: string;
  readonly graceMs: number;
  /** False if `graceMs` is the default. */
  readonly isGraceChosen: boolean;
  /** Null if the user has not chosen a signal. */
  readonly stopSignal: Signal | null;
}

/** Returns the settings of one process. The process's own settings override options, which override `defaults`. */
export function processSettings(spec: Instance, config: Config, options: RunOptions): ProcessSettings {
  const own = ownSettings(config, spec);
  const all = mergeSettings(config.defaults, own);
  const graceMs = own.graceMs ?? options.graceMs ?? config.defaults.graceMs;
  return {
    own,
    all: { ...all, env: { ...all.env, ...declaredPorts(config, spec) } },
    cwd: all.cwd === null ? process.cwd() : resolve(configFolder(options), all.cwd),
    ...portsOf(config, spec),
    graceMs: graceMs ?? defaultGraceMs,
    isGraceChosen: graceMs !== null,
    stopSignal:
      own.stopSignal ?? (options.stopSignal === 'same' ? null : (options.stopSignal ?? config.defaults.stopSignal)),
  };
}

/** Expands the `env` setting against the environment `base`. Only `$CLUSTERCTL_…` stays unexpanded. */
export function settingsEnv({ env }: Settings, base: EnvironmentVariables): Templates {
  const own = extended(env, (name) => {
    const value = Object.hasOwn(base, name) ? base[name] : undefined;
    return value === undefined ? undefined : protect(value);
  });
  return withValues(own, { ...portsIn(base), ...portsIn(filledIn(own, {})) });
}

/** This runs for each process, so it does not copy the other variables. */
function portsIn(variables: EnvironmentVariables): EnvironmentVariables {
  const names = Object.keys(variables).filter((name) => name.startsWith('PORT'));
  return Object.fromEntries(names.map((name) => [name, variables[name]]));
}

/** Returns the environment that all processes share, and then the variables that each process adds. */
export function environmentsOf({
  planned,
  config,
  options,
  environment,
}: {
  readonly planned: { readonly specs: readonly Spec[] };
  readonly config: Config;
  readonly options: RunOptions;
  readonly environment: EnvironmentVariables;
}): readonly EnvironmentVariables[] {
  const own = planned.specs.flatMap((spec) => [
    spec.env,
    filledIn(settingsEnv(processSettings(spec, config, options).all, environment), {}),
  ]);
  return [environment, ...own];
}

/** Returns a warning for each variable of `environment` that `env` references, but that is not expanded there. */
export function leftAsText({ defaults, processes }: Config, environment: EnvironmentVariables): readonly string[] {
  return [['defaults', defaults] as const, ...processes].flatMap(([owner, { env }]) =>
    Object.entries(env).flatMap(([name, value]) =>
      mentionedIn(value)
        .filter((other) => other !== name && environment[other] !== undefined && !isOurs(other))
        .map(
          (other) => `${owner}.env.${name}: $${other} is not expanded: to use its value, set ${name} in the command`,
        ),
    ),
  );
}

/** Returns the settings that the table copies into a spec, and the settings that decide when the process starts. */
export function lifecycleSettings(
  spec: Spec,
  { all, port }: ProcessSettings,
  options: RunOptions,
): CopiedSettings & Pick<ProcessSpec, 'watch' | 'isManual'> {
  const { watch, autostart } = all;
  const folder = resolve(configFolder(options));
  const copied = settingRows
    .filter(([name, { reload }]) => reload !== 'derived' && all[name] !== null)
    .map(
      ([name, { isPath }]) => [name, isPath ? settingPath(String(all[name]), spec, port, options) : all[name]] as const,
    );
  const isNamed = options.names.includes(spec.name) || options.names.includes(spec.entry);
  // The run's own writes would restart the process forever.
  const ofRun = escapeGlob(stateDirOf(options));
  return {
    ...Object.fromEntries(copied),
    // A test leaves nothing running.
    ...(options.isIsolated && all.keepDetached !== null && { keepDetached: false }),
    // A restart in the middle of a test or a scenario would change its result.
    ...(watch && !options.isIsolated && { watch: { ...watch, folder, ignore: [...watch.ignore, '*.pid', ofRun] } }),
    ...(autostart === false && !isNamed && { isManual: true }),
  };
}

/** Returns a path of the settings with its variables expanded, and absolute. */
export function settingPath(text: string, spec: Spec, port: number | null, options: RunOptions): string {
  const variables: EnvironmentVariables = {
    PS: spec.env['PS'],
    PORT: port?.toString(),
    CLUSTERCTL_STATE_DIR: stateDirOf(options),
  };
  const expanded = expand(text, (name) => variables[name]);
  return resolve(configFolder(options), expanded);
}
