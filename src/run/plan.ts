/** Reads the files of a run. They say what to run, and with which settings. */

import type { EnvironmentVariables } from '../base/environment-variables.ts';
import { err, ok, type Result } from '../base/result.ts';
import type { Config } from '../supervisor/config/settings.ts';
import { effective } from '../supervisor/env-file/merge.ts';
import { isMember } from '../supervisor/etcd/endpoint.ts';
import type { Scaled } from '../supervisor/plan.ts';
import { releaseEnvOf } from './etcd-choice.ts';
import { missingEtcdWarnings } from './missing-etcd.ts';
import type { RunOptions } from './options.ts';
import { type Planned, planAll } from './planned-specs.ts';
import { processSettings } from './process-settings.ts';
import { type Reader, readConfig } from './read-config.ts';
import { readEnvFiles } from './read-env.ts';
import type { RemoteSettings } from './remote-settings.ts';
import { type Refusal, reportAll } from './report.ts';

export interface RunPlan {
  readonly options: RunOptions;
  /** The environment of this process, with the variables of env files. */
  readonly environment: EnvironmentVariables;
  readonly planned: Planned;
  readonly config: Config;
  /** Present if the cluster runs elsewhere. */
  readonly remote?: RemoteSettings;
}

/** Returns what a run with these options consists of. Starts and changes nothing. */
export async function planRun(options: RunOptions, reader: Reader, scaled?: Scaled): Promise<Result<RunPlan, Refusal>> {
  const variables = readEnvFiles(options, reader.report);
  if (!variables.ok) return variables;
  const release = releaseEnvOf(options);
  if (!release.ok) {
    reader.report(release.error);
    return err('usage');
  }
  const added = { ...effective(variables.value), ...release.value };
  const planned = planAll(options, added, reader.report, scaled);
  if (!planned.ok) return planned;
  const { entries, all } = planned.value;
  // The settings may name members that have been scaled away.
  const unscaled = (scaled?.size ?? 0) === 0 ? null : planAll(options, added, () => {});
  const former = unscaled?.ok === true ? unscaled.value.all.map(({ name }) => name) : [];
  const hasEntries = options.remote === null || options.procfile !== null;
  const config = await readConfig(
    options,
    hasEntries ? { entries: [...entries, ...former], specs: all } : null,
    reader,
  );
  if (!config.ok) return config;
  reportAll(missingEtcdWarnings(planned.value.specs, config.value, options), reader.report);
  const plan = { options, environment: { ...process.env, ...added }, planned: planned.value, config: config.value };
  const whole = await withRemote(plan);
  if (!whole.ok) reader.report(whole.error);
  return whole.ok ? whole : err('usage');
}

async function withRemote(plan: RunPlan): Promise<Result<RunPlan, string>> {
  const { options, planned, config } = plan;
  if (options.remote === null) return ok(plan);
  const etcd = planned.specs.find(
    (spec) => isMember(spec.command) || processSettings(spec, config, options).all.etcd.endpoint !== null,
  );
  if (etcd !== undefined)
    return err(`${etcd.name} is an etcd, but the cluster runs elsewhere: leave it out with -m all=1,${etcd.entry}=0`);
  const remote = await (await import('./remote-settings.ts')).remoteSettings(options.remote);
  return remote.ok ? ok({ ...plan, remote: remote.value }) : remote;
}
