/** Reads the files of a run. They say what to run, and with which settings. */

import type { EnvironmentVariables } from '../base/environment-variables.ts';
import { err, ok, type Result } from '../base/result.ts';
import type { Config } from '../supervisor/config/settings.ts';
import { effective } from '../supervisor/env-file/merge.ts';
import type { Scaled } from '../supervisor/plan.ts';
import { releaseEnvOf } from './etcd-choice.ts';
import { missingEtcdWarnings } from './missing-etcd.ts';
import type { RunOptions } from './options.ts';
import { type Planned, planAll } from './planned-specs.ts';
import { type Reader, readConfig } from './read-config.ts';
import { readEnvFiles } from './read-env.ts';
import { type Refusal, sayAll } from './say.ts';

export interface RunPlan {
  readonly options: RunOptions;
  /** The environment of this process, with the variables of env files. */
  readonly environment: EnvironmentVariables;
  readonly planned: Planned;
  readonly config: Config;
}

/** Returns what a run with these options consists of. Starts and changes nothing. */
export async function planRun(options: RunOptions, reader: Reader, scaled?: Scaled): Promise<Result<RunPlan, Refusal>> {
  const variables = readEnvFiles(options, reader.say);
  if (!variables.ok) return variables;
  const release = releaseEnvOf(options);
  if (!release.ok) {
    reader.say(release.error);
    return err('usage');
  }
  const added = { ...effective(variables.value), ...release.value };
  const planned = planAll(options, added, reader.say, scaled);
  if (!planned.ok) return planned;
  const { entries, all } = planned.value;
  // The settings may name members that have been scaled away.
  const unscaled = (scaled?.size ?? 0) === 0 ? null : planAll(options, added, () => {});
  const former = unscaled?.ok === true ? unscaled.value.all.map(({ name }) => name) : [];
  const config = await readConfig(options, { entries: [...entries, ...former], specs: all }, reader);
  if (!config.ok) return config;
  sayAll(missingEtcdWarnings(planned.value.specs, config.value, options), reader.say);
  return ok({ options, environment: { ...process.env, ...added }, planned: planned.value, config: config.value });
}
