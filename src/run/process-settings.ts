/** Combines the options of a run and `clusterctl.yaml` into the settings of one process. */

import { dirname, resolve } from 'node:path';
import type { EnvironmentVariables } from '../base/environment-variables.ts';
import {
  type Config,
  extended,
  over,
  ownSettings,
  type Settings,
  variableMention,
  variablesMentioned,
} from '../supervisor/config/settings.ts';
import type { Spec } from '../supervisor/plan.ts';
import type { Signal } from '../supervisor/process/machine.ts';
import type { ProcessSpec } from '../supervisor/process/spec.ts';
import { defaultGraceMs, type RunOptions, stateDirOf } from './options.ts';
import { configFile } from './read-config.ts';
import { variablesIn, withVariables } from './variables.ts';

export interface ProcessSettings {
  /** The settings for this process alone. */
  readonly own: Settings;
  /** Those, merged over the settings for all processes. */
  readonly all: Settings;
  /** An absolute path. */
  readonly cwd: string;
  /** The PORT that the config file sets, or that of the spec. */
  readonly port: number | null;
  readonly graceMs: number;
  /** Null if only the option for all processes decides. */
  readonly stopSignal: Signal | null;
}

/** Returns the settings of one process. Its own settings win over an option, and an option wins over the settings for all processes. */
export function processSettings(spec: Spec, config: Config, options: RunOptions): ProcessSettings {
  const own = ownSettings(config, spec);
  const all = over(config.defaults, own);
  return {
    own,
    all,
    cwd: all.cwd === null ? process.cwd() : resolve(dirname(configFile(options)), all.cwd),
    port: portIn(all.env) ?? spec.port,
    graceMs: own.graceMs ?? options.graceMs ?? config.defaults.graceMs ?? defaultGraceMs,
    stopSignal: own.stopSignal ?? (options.stopSignal === null ? config.defaults.stopSignal : null),
  };
}

/** Returns the variables of the settings for a process that has the environment `base` without them. `$PORT` is filled in. */
export function settingsEnv({ env }: Settings, base: EnvironmentVariables): Readonly<Record<string, string>> {
  const own = extended(env, (name) => base[name]);
  const port = own['PORT'] ?? base['PORT'];
  return filledIn(own, Object.keys(own), port === undefined ? {} : { PORT: port });
}

/** Returns those of the variables that have these names, with `$PORT` and `$CLUSTERCTL_…` replaced by what `values` has. */
export function filledIn(
  env: EnvironmentVariables,
  names: readonly string[],
  values: EnvironmentVariables,
): Readonly<Record<string, string>> {
  return Object.fromEntries(
    names.flatMap((name) => (env[name] === undefined ? [] : [[name, withVariables(env[name], values)]])),
  );
}

/** Returns a sentence for each variable of the `environment` that `env` mentions in vain, because only some are filled in. */
export function leftAsText({ defaults, processes }: Config, environment: EnvironmentVariables): readonly string[] {
  return [['defaults', defaults] as const, ...processes].flatMap(([owner, { env }]) =>
    Object.entries(env).flatMap(([name, value]) =>
      variablesMentioned(value)
        .filter((other) => other !== name && environment[other] !== undefined && variablesIn(`$${other}`).length === 0)
        .map((other) => `${owner}.env.${name}: $${other} stays as text: to use its value, set ${name} in the command`),
    ),
  );
}

/** Returns what decides when a process starts and how it ends, beside its dependencies and signals. */
export function lifeOf(
  spec: Spec,
  { all, port }: ProcessSettings,
  options: RunOptions,
): Pick<ProcessSpec, 'daemon' | 'watch' | 'isManual'> {
  const { stop, watch, autostart } = all;
  const folder = resolve(dirname(configFile(options)));
  const own: EnvironmentVariables = { PS: spec.env['PS'], PORT: port?.toString() };
  const written = all.pidFile?.replace(variableMention, (whole, bare, braced) => own[bare ?? braced] ?? whole);
  const pidFile = written === undefined ? null : resolve(folder, written);
  const isNamed = options.names.includes(spec.name) || options.names.includes(spec.entry);
  // What the run writes itself would restart the process for ever.
  const ofRun = stateDirOf(options).replace(/[*?()[\]{}!+@|\\]/g, '\\$&');
  return {
    ...((stop !== null || pidFile !== null) && { daemon: { stop, pidFile } }),
    ...(watch && { watch: { ...watch, folder, ignore: [...watch.ignore, '*.pid', ofRun] } }),
    ...(autostart === false && !isNamed && { isManual: true }),
  };
}

/** Returns the PORT in an environment, or null if there is none or it is no number. */
export function portIn(env: EnvironmentVariables): number | null {
  const text = env['PORT'] ?? '';
  return /^\d{1,5}$/.test(text) ? Number(text) : null;
}
