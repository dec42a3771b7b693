/** `clusterctl check` reports what is wrong with the Procfile and `clusterctl.yaml`, or prints the entries. */

import { readyCheckOf } from '../../run/process-ready.ts';
import { processSettings } from '../../run/process-settings.ts';
import { readConfig } from '../../run/read-config.ts';
import { readEnvFiles } from '../../run/read-env.ts';
import { readProcfile } from '../../run/read-procfile.ts';
import { sayAll } from '../../run/say.ts';
import { effective } from '../../supervisor/env-file/merge.ts';
import { planProcesses } from '../../supervisor/plan.ts';
import { keyProblems } from '../../ui/input/keymap.ts';
import { complain } from '../complain.ts';
import { exitCode } from '../exit-codes.ts';
import { runOptions } from '../run-options.ts';
import type { Options } from '../syntax.ts';

export async function check(options: Options, given: ReadonlySet<string>): Promise<number> {
  const procfile = readProcfile(options.procfile, complain);
  if (!procfile.ok) return exitCode[procfile.error];
  const { entries } = procfile.value;
  const names = entries.map((entry) => entry.name);
  const { formation, 'base-port': basePort, 'set-ports': setPorts } = options;
  const planned = planProcesses(entries, { formation, only: [], basePort, setPorts });
  if (!planned.ok) {
    sayAll(planned.error, complain);
    return exitCode.failed;
  }
  const reader = { say: complain, checkKeys: keyProblems };
  const run = runOptions({ names: [], options, given });
  const config = await readConfig(run, { entries: names, specs: planned.value }, reader);
  if (!config.ok) return exitCode[config.error];
  const variables = readEnvFiles(run, () => {}); // what is wrong with them is for start to say
  const env = { ...process.env, ...(variables.ok && effective(variables.value)) };
  const unready: string[] = [];
  for (const spec of planned.value) {
    const checked = await readyCheckOf(spec.command, env, processSettings(spec, config.value, run), run);
    if (!checked.ok) unready.push(`${spec.name}.${checked.error}`);
  }
  if (unready.length > 0) {
    sayAll(unready, complain);
    return exitCode.failed;
  }
  const result = options.json
    ? JSON.stringify({ version: 1, entries: names })
    : `valid procfile detected (${names.join(', ')})`;
  process.stdout.write(`${result}\n`);
  return exitCode.ok;
}
