/** Combines the options of a run and `clusterctl.yaml` into the settings of one process. */

import { dirname, resolve } from 'node:path';
import type { EnvironmentVariables } from '../base/environment-variables.ts';
import { declaredPorts, type Instance, type Ports, portsOf } from '../supervisor/config/ports.ts';
import {
  type Config,
  extended,
  over,
  ownSettings,
  type Settings,
  variableMention,
} from '../supervisor/config/settings.ts';
import { filledIn, isOurs, mentionedIn, protect, type Templates, withValues } from '../supervisor/env-file/template.ts';
import type { Spec } from '../supervisor/plan.ts';
import type { Signal } from '../supervisor/process/machine.ts';
import type { ProcessSpec } from '../supervisor/process/spec.ts';
import { escapeGlob } from '../supervisor/watch/settings.ts';
import { defaultGraceMs, type RunOptions, stateDirOf } from './options.ts';
import { configFile } from './read-config.ts';

export interface ProcessSettings extends Ports {
  /** The settings for this process alone. */
  readonly own: Settings;
  /** Those, merged over the settings for all processes. Their `env` has the variables of `port` and `ports` too. */
  readonly all: Settings;
  /** An absolute path. */
  readonly cwd: string;
  readonly graceMs: number;
  /** Null if only the option for all processes decides. */
  readonly stopSignal: Signal | null;
}

/** Returns the settings of one process. Its own settings win over an option, and an option wins over the settings for all processes. */
export function processSettings(spec: Instance, config: Config, options: RunOptions): ProcessSettings {
  const own = ownSettings(config, spec);
  const all = over(config.defaults, own);
  return {
    own,
    all: { ...all, env: { ...all.env, ...declaredPorts(config, spec) } },
    cwd: all.cwd === null ? process.cwd() : resolve(dirname(configFile(options)), all.cwd),
    ...portsOf(config, spec),
    graceMs: own.graceMs ?? options.graceMs ?? config.defaults.graceMs ?? defaultGraceMs,
    stopSignal: own.stopSignal ?? (options.stopSignal === null ? config.defaults.stopSignal : null),
  };
}

/** Returns the variables of the settings for a process that has the environment `base` without them. Only `$CLUSTERCTL_…` is left open. */
export function settingsEnv({ env }: Settings, base: EnvironmentVariables): Templates {
  const own = extended(env, (name) => protect(base[name] ?? ''));
  const ports = Object.entries({ ...base, ...filledIn(own, {}) }).filter(([name]) => name.startsWith('PORT'));
  return withValues(own, Object.fromEntries(ports));
}

/** Returns a sentence for each variable of the `environment` that `env` mentions in vain, because only some are filled in. */
export function leftAsText({ defaults, processes }: Config, environment: EnvironmentVariables): readonly string[] {
  return [['defaults', defaults] as const, ...processes].flatMap(([owner, { env }]) =>
    Object.entries(env).flatMap(([name, value]) =>
      mentionedIn(value)
        .filter((other) => other !== name && environment[other] !== undefined && !isOurs(other))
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
  const ofRun = escapeGlob(stateDirOf(options));
  return {
    ...((stop !== null || pidFile !== null) && { daemon: { stop, pidFile } }),
    // A restart in the middle of a test or a scenario would change its result.
    ...(watch && !options.isIsolated && { watch: { ...watch, folder, ignore: [...watch.ignore, '*.pid', ofRun] } }),
    ...(autostart === false && !isNamed && { isManual: true }),
  };
}
