/** `clusterctl check` reports what is wrong with the Procfile, `clusterctl.yaml` and the env files, or prints the entries. */

import { qualifier } from '../../base/notices/qualifier.ts';
import { portVariables } from '../../run/addresses/variables.ts';
import { type RunOptions, stateDirOf } from '../../run/options.ts';
import { readyCheckOf } from '../../run/processes/process-ready.ts';
import { unsetVariables } from '../../run/processes/unset-variables.ts';
import { withDeclaredFiles } from '../../run/project/declared-files.ts';
import { missingEtcdWarnings } from '../../run/project/missing-etcd.ts';
import { planWithConfig, type RunPlan } from '../../run/project/plan.ts';
import { leftAsText, processSettings, settingsEnv } from '../../run/project/process-settings.ts';
import { configFile } from '../../run/project/read-config.ts';
import { readEnvFiles } from '../../run/project/read-env.ts';
import { planServices } from '../../run/project/services.ts';
import { reportAll } from '../../run/report.ts';
import { membershipOf } from '../../supervisor/config/clusters.ts';
import { effective } from '../../supervisor/env-file/merge.ts';
import { endpointsVariable, runsEtcdMember } from '../../supervisor/etcd/endpoint.ts';
import { keyProblems } from '../../ui/input/keymap.ts';
import { defineCommand } from '../command-line/command.ts';
import { switchFlag } from '../command-line/flags.ts';
import { fileFlags, formationFlags, outputFlags } from '../command-line/shared-flags.ts';
import { exitCode } from '../exit-codes.ts';
import { type OutputValues, printResult } from '../output/output.ts';
import { warn } from '../output/warn.ts';
import { runOptions } from '../project/run-options.ts';

const projectFlagNames = [
  'procfile',
  'members',
  'config',
  'env',
  'env-rules',
  'formation',
  'base-port',
  'set-ports',
  'portable',
] as const;

export const command = defineCommand({
  summary: 'Check the Procfile and print its entries',
  example: 'clusterctl check --portable',
  flags: {
    ...fileFlags,
    ...formationFlags,
    portable: switchFlag('Compare with what other tools would do'),
    platform: switchFlag('Test which faults and features work on this machine'),
    ...outputFlags,
  },
  ignores(_, { portable, platform }) {
    if (platform) return { form: 'check --platform', flags: projectFlagNames };
    return portable ? { form: 'check --portable', flags: ['formation', 'set-ports'] } : null;
  },
  async run({ flags }) {
    if (flags.platform) return (await import('./check-platform.ts')).checkPlatform(flags);
    const run = await withDeclaredFiles(runOptions(flags));
    if (!flags.portable) return check(run, flags);
    return (await import('./check-portable.ts')).checkPortable(run, flags);
  },
});

async function check(run: RunOptions, flags: OutputValues): Promise<number> {
  const read = readEnvFiles(run, warn);
  if (!read.ok) return exitCode[read.error];
  const variables = read.value;
  // Nothing starts, so the state folder does not have to be trusted.
  const plan = await planWithConfig({ ...run, stateDir: '' }, variables, { report: warn, checkKeys: keyProblems });
  if (!plan.ok) return exitCode[plan.error];
  const { config } = plan.value;
  const { specs, entries: names } = plan.value.planned;
  reportAll(missingEtcdWarnings(specs, config, run), warn);
  const env = { ...process.env, ...effective(variables) };
  for (const text of leftAsText(config, env)) warn(qualifier('unset-variable', text, configFile(run)));
  for (const text of unsetIn({ ...plan.value, environment: env, fileVariables: variables }))
    warn(qualifier('unset-variable', text));
  const services = planServices(plan.value, env, warn);
  if (!services.ok) return exitCode[services.error];
  const unready: string[] = [];
  for (const spec of specs) {
    const settings = processSettings(spec, config, run);
    const checked = await readyCheckOf(spec.command, env, settings, plan.value.options);
    const own = { ...spec, env: { ...env, ...spec.env, ...settings.all.env } };
    const asked = checked.ok
      ? membershipOf(config.clusters, { ...own, isEtcd: checked.value.endpoint !== null })
      : checked;
    if (!asked.ok) unready.push(`${spec.name}.${asked.error}`);
  }
  if (unready.length > 0) {
    reportAll(unready, warn);
    return exitCode.failed;
  }
  return printResult(flags, { version: 1, entries: names }, [`valid procfile detected (${names.join(', ')})`]);
}

/** Returns a sentence for each of our variables that an entry mentions, and that a run would not give the entry. */
function unsetIn({ planned, config, options, environment }: Omit<RunPlan, 'services'>): ReadonlySet<string> {
  const specs = planned.specs.map((spec) => ({ ...spec, ...processSettings(spec, config, options) }));
  const hasEtcd = specs.some(({ command, all }) => runsEtcdMember(command) || all.etcd.endpoint !== null);
  const ofRun = {
    ...portVariables(specs),
    ...(hasEtcd && { [endpointsVariable]: '' }),
    CLUSTERCTL_STATE_DIR: stateDirOf(options),
  };
  return new Set(
    specs.flatMap(({ entry, command, env, all }) => {
      const base = { ...environment, ...ofRun, ...env };
      const templates = settingsEnv(all, base);
      return unsetVariables(command, templates, Object.assign(base, templates)).map((text) => `${entry}: ${text}`);
    }),
  );
}
