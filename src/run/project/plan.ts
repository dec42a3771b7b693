/** Reads the files of a run. The files say what to run, and with which settings. */

import { withPipes } from '../../base/files/piped-files.ts';
import { isQualifier, type Notice } from '../../base/notices/notice.ts';
import type { Qualifier } from '../../base/notices/qualifier.ts';
import { err, ok, type Result } from '../../base/result.ts';
import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';
import { recoveryIn } from '../../etcd/recovery.ts';
import { portProblems, portsOf } from '../../supervisor/config/ports.ts';
import { type Config, withoutGroups } from '../../supervisor/config/settings.ts';
import { effective, type Variable } from '../../supervisor/env-file/merge.ts';
import { runsEtcdMember } from '../../supervisor/etcd/endpoint.ts';
import type { Scaled, Spec } from '../../supervisor/plan.ts';
import { withServerPort } from '../../supervisor/ports/server-port.ts';
import type { Service } from '../../supervisor/services/service.ts';
import type { RunOptions } from '../options.ts';
import { recoveryEnvOf, recoveryProblem, releaseEnvOf } from '../programs/etcd-choice.ts';
import type { RemoteSettings } from '../remote/remote-settings.ts';
import { type Refusal, reportAll } from '../report.ts';
import { withDeclaredFiles } from './declared-files.ts';
import { missingEtcdWarnings } from './missing-etcd.ts';
import {
  alsoRunning,
  neededBy,
  type Planned,
  planAll,
  unusedPortWarnings,
  withAll,
  withBasePort,
} from './planned-specs.ts';
import { processSettings } from './process-settings.ts';
import { configFile, type Reader, readConfig, withEnvRules, withSharedTemplates } from './read-config.ts';
import { readEnvFiles, readMembersEnvFiles } from './read-env.ts';
import { planServices } from './services.ts';

export interface RunPlan {
  /** The `names` of these options have the members of each group in place of the group. */
  readonly options: RunOptions;
  /** The environment of this process, with the variables of env files. */
  readonly environment: EnvironmentVariables;
  /** The assignments of the env files that all processes share. */
  readonly fileVariables: readonly Variable[];
  readonly planned: Planned;
  readonly config: Config;
  readonly services: readonly Service[];
  /** The warnings and hints that `planRun` has reported about the files. */
  readonly qualifiers?: readonly Qualifier[];
  /** Present if the cluster runs elsewhere. */
  readonly remote?: RemoteSettings;
}

/** Returns what a run with these options consists of. Starts and changes nothing. */
export async function planRun(options: RunOptions, reader: Reader, scaled?: Scaled): Promise<Result<RunPlan, Refusal>> {
  const attempt = async () => {
    const notices: Notice[] = [];
    return { notices, plan: await readPlan(options, { ...reader, report: (notice) => notices.push(notice) }, scaled) };
  };
  const { plan, notices } = await withPipes(attempt, { ...reader.pipes, say: reader.report });
  for (const notice of notices) reader.report(notice);
  return plan.ok ? ok({ ...plan.value, qualifiers: notices.filter(isQualifier) }) : plan;
}

/** One attempt of `planRun`. Call this within `withPipes`. */
export async function readPlan(
  options: RunOptions,
  reader: Reader,
  scaled?: Scaled,
): Promise<Result<RunPlan, Refusal>> {
  const declared = await withDeclaredFiles(options);
  if (options.skipsBrokenDotenv && declared.envFiles === null && !readEnvFiles(declared, () => {}).ok)
    return readPlan({ ...options, envFiles: [] }, reader, scaled);
  const readVariables = options.members !== null && options.application === null ? readMembersEnvFiles : readEnvFiles;
  const variables = readVariables(declared, reader.report, { environment: reader.environment ?? process.env });
  if (!variables.ok) return variables;
  const release = releaseEnvOf(options);
  if (!release.ok) {
    reader.report(release.error);
    return err('usage');
  }
  const read = await planWithConfig(options, variables.value, reader, scaled);
  if (!read.ok) return read;
  reportAll(missingEtcdWarnings(read.value.planned.specs, read.value.config, options), reader.report);
  const environment = {
    ...process.env,
    ...effective(variables.value),
    ...release.value,
    ...recoveryEnvOf(options, read.value.config),
  };
  const recovery = recoveryIn(environment);
  const problem = recovery.ok ? recoveryProblem(options) : recovery.error;
  if (problem !== null) {
    reader.report(problem);
    return err('usage');
  }
  const services = planServices(read.value, environment, reader.report);
  if (!services.ok) return services;
  const whole = await withRemote({
    ...read.value,
    environment,
    fileVariables: variables.value,
    services: services.value,
  });
  if (!whole.ok) reader.report(whole.error);
  return whole.ok ? whole : err('usage');
}

/** Plans from the Procfile and `clusterctl.yaml`. `shared` are the variables of the shared env files. */
export async function planWithConfig(
  wanted: RunOptions,
  shared: readonly Variable[],
  reader: Reader,
  scaled?: Scaled,
): Promise<Result<Pick<RunPlan, 'options' | 'planned' | 'config'>, Refusal>> {
  const read = await readConfig(wanted, reader, shared);
  if (!read.ok) return read;
  const config = withSharedTemplates(read.value.config, shared);
  const named = {
    ...withBasePort(wanted, config, effective(shared)),
    names: withoutGroups(wanted.names, config.groups),
  };
  const options = wanted.withDependencies === true ? addDependencies(named, config, scaled) : named;
  const added = effective(shared);
  reportAll(unusedPortWarnings(withEnvRules(wanted, config), shared), reader.report);
  const planned = planAll(options, added, reader.report, config, scaled);
  if (!planned.ok) return planned;
  const { entries, specs, all, application } = planned.value;
  // The settings may name members that have been scaled away.
  const unscaled = (scaled?.size ?? 0) === 0 ? null : planAll(options, added, () => {}, config);
  const former = unscaled?.ok === true ? unscaled.value.all.map(({ name }) => name) : [];
  const hasEntries = options.remote === null || options.procfile !== null;
  if (!read.value.fits(hasEntries ? { entries: [...entries, ...former], specs: all } : null)) return err('usage');
  const problems = [
    ...portProblems(
      config,
      specs.filter((spec) => spec !== application),
      options.basePort === 'auto',
    ),
  ];
  reportAll(
    problems.map((text) => `${configFile(options)}: ${text}`),
    reader.report,
  );
  if (problems.length > 0) return err('usage');
  return ok({
    options,
    planned: options.movesServerPorts ? moveServerPorts(planned.value, config) : planned.value,
    config,
  });
}

function moveServerPorts(planned: Planned, config: Config): Planned {
  const move = (spec: Spec): Spec => {
    const { port } = portsOf(config, spec);
    return port === null ? spec : { ...spec, command: withServerPort(spec.command, port) };
  };
  return { ...planned, specs: planned.specs.map(move), all: planned.all.map(move) };
}

/** Returns options that also run the dependencies of the chosen entries. The caller reports errors in the files. */
function addDependencies(options: RunOptions, config: Config, scaled?: Scaled): RunOptions {
  const chosen = planAll(options, {}, () => {}, config, scaled);
  const whole = planAll(withAll(options), {}, () => {}, config, scaled);
  if (!chosen.ok || !whole.ok) return options;
  const names = chosen.value.specs.map(({ name }) => name);
  return alsoRunning(options, neededBy(names, whole.value.all, config, options), whole.value.entries);
}

async function withRemote(plan: RunPlan): Promise<Result<RunPlan, string>> {
  const { options, planned, config } = plan;
  if (options.remote === null) return ok(plan);
  const etcd = planned.specs.find(
    (spec) => runsEtcdMember(spec.command) || processSettings(spec, config, options).all.etcd.endpoint !== null,
  );
  if (etcd !== undefined)
    return err(`${etcd.name} is an etcd, but the cluster runs elsewhere: leave it out with -m all=1,${etcd.entry}=0`);
  const remote = await (await import('../remote/remote-settings.ts')).remoteSettings(options.remote);
  return remote.ok ? ok({ ...plan, remote: remote.value }) : remote;
}
