/** `clusterctl check` reports what is wrong with the Procfile and `clusterctl.yaml`, or prints the entries. */

import { isWarning, warning } from '../../base/notice.ts';
import { missingEtcdWarnings } from '../../run/missing-etcd.ts';
import { defaultBasePort, procfileOf, type RunOptions } from '../../run/options.ts';
import { readyCheckOf } from '../../run/process-ready.ts';
import { leftAsText, processSettings } from '../../run/process-settings.ts';
import { configFile, readConfig } from '../../run/read-config.ts';
import { readEnvFiles } from '../../run/read-env.ts';
import { readProcfile } from '../../run/read-procfile.ts';
import { reportAll } from '../../run/report.ts';
import { membershipOf } from '../../supervisor/config/clusters.ts';
import { effective } from '../../supervisor/env-file/merge.ts';
import { planProcesses } from '../../supervisor/plan.ts';
import { keyProblems } from '../../ui/input/keymap.ts';
import { defineCommand } from '../command.ts';
import { complain } from '../complain.ts';
import { exitCode } from '../exit-codes.ts';
import { switchFlag } from '../flags.ts';
import { type OutputValues, printResult } from '../output.ts';
import { runOptions } from '../run-options.ts';
import { fileFlags, formationFlags, outputFlags } from '../shared-flags.ts';

export const command = defineCommand({
  summary: 'Check the Procfile and print its entries',
  example: 'clusterctl check --portable',
  flags: {
    ...fileFlags,
    ...formationFlags,
    portable: switchFlag('Compare with what other tools would do'),
    ...outputFlags,
  },
  ignores: (_, { portable }) =>
    portable ? { form: 'check --portable', flags: ['config', 'formation', 'set-ports'] } : null,
  async run({ flags }) {
    if (!flags.portable) return check(runOptions(flags), flags);
    return (await import('./check-portable.ts')).checkPortable(runOptions(flags), flags);
  },
});

async function check(run: RunOptions, flags: OutputValues): Promise<number> {
  const procfile = readProcfile(procfileOf(run), complain);
  if (!procfile.ok) return exitCode[procfile.error];
  const { entries } = procfile.value;
  const names = entries.map((entry) => entry.name);
  const { formation, setPorts } = run;
  const planned = planProcesses(entries, { formation, only: [], basePort: run.basePort ?? defaultBasePort, setPorts });
  if (!planned.ok) {
    reportAll(planned.error, complain);
    return exitCode.failed;
  }
  const reader = { report: complain, checkKeys: keyProblems };
  const config = await readConfig(run, { entries: names, specs: planned.value }, reader);
  if (!config.ok) return exitCode[config.error];
  reportAll(missingEtcdWarnings(planned.value, config.value, run), complain);
  // Only `start` reports errors in env files, because they do not make the Procfile invalid.
  const variables = readEnvFiles(run, (notice) => isWarning(notice) && complain(notice));
  const env = { ...process.env, ...(variables.ok && effective(variables.value)) };
  for (const text of leftAsText(config.value, env)) complain(warning(text, configFile(run)));
  const unready: string[] = [];
  for (const spec of planned.value) {
    const settings = processSettings(spec, config.value, run);
    const checked = await readyCheckOf(spec.command, env, settings, run);
    const own = { ...spec, env: { ...env, ...spec.env, ...settings.all.env } };
    const asked = checked.ok
      ? membershipOf(config.value.clusters, { ...own, isEtcd: checked.value.endpoint !== null })
      : checked;
    if (!asked.ok) unready.push(`${spec.name}.${asked.error}`);
  }
  if (unready.length > 0) {
    reportAll(unready, complain);
    return exitCode.failed;
  }
  return printResult(flags, { version: 1, entries: names }, [`valid procfile detected (${names.join(', ')})`]);
}
