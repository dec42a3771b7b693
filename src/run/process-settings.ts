/** Combines the options of a run and `clusterctl.yaml` into the settings of one process. */

import { dirname, resolve } from 'node:path';
import type { EnvironmentVariables } from '../base/environment-variables.ts';
import { type Config, over, ownSettings, type Settings } from '../supervisor/config/settings.ts';
import type { Spec } from '../supervisor/plan.ts';
import type { Signal } from '../supervisor/process/machine.ts';
import { defaultGraceMs, type RunOptions } from './options.ts';
import { configFile } from './read-config.ts';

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

/** Returns the PORT in an environment, or null if there is none or it is no number. */
export function portIn(env: EnvironmentVariables): number | null {
  const text = env['PORT'] ?? '';
  return /^\d{1,5}$/.test(text) ? Number(text) : null;
}
