/**
 * `clusterctl env` prints what the env files add to the environment of the processes. With `--explain` it says why, and also what settings
 * files do to flags.
 */

import type { RunOptions } from '../../run/options.ts';
import { basePortIn, planAll } from '../../run/planned-specs.ts';
import { processSettings } from '../../run/process-settings.ts';
import { configFile, readConfig } from '../../run/read-config.ts';
import { readEnvFiles } from '../../run/read-env.ts';
import { effective, type Variable } from '../../supervisor/env-file/merge.ts';
import { keyProblems } from '../../ui/input/keymap.ts';
import { complain } from '../complain.ts';
import { exitCode } from '../exit-codes.ts';
import type { ExplainedSetting } from '../read-settings.ts';
import { type RunRequest, runOptions } from '../run-options.ts';

/** `request` has no names. */
export async function env(request: RunRequest, settings: readonly ExplainedSetting[]): Promise<number> {
  const run = runOptions(request);
  const variables = readEnvFiles(run, complain);
  if (!variables.ok) return exitCode[variables.error];
  const lines = request.options.explain
    ? [...settings.map(explainSetting), ...(await explainVariables(run, variables.value))]
    : Object.entries(effective(variables.value)).map(([key, value]) => `${key}=${value}`);
  process.stdout.write(lines.map((line) => `${line}\n`).join(''));
  return exitCode.ok;
}

function explainSetting({ flag, text, file, line, beatenBy }: ExplainedSetting): string {
  return `${file}:${line}: --${flag} ${text} (${beatenBy === null ? 'used' : `not used: ${beatenBy} has it`})`;
}

async function explainVariables(options: RunOptions, variables: readonly Variable[]): Promise<string[]> {
  const own = await configured(options, effective(variables));
  const fileName = configFile(options);
  const ofFiles = variables.map((variable) => {
    const { key, value, file, line } = variable;
    const others = own.filter((one) => one.key === key).map((one) => one.process);
    const fate = fateOf(variable, options);
    const but = fate === 'used' && others.length > 0 ? `, but by ${others.join(', ')}: ${fileName} has it` : '';
    return `${file}:${line}: ${key}=${JSON.stringify(value)} (${fate}${but})`;
  });
  const ofConfig = own.map(
    ({ key, value, process }) => `${fileName}: ${key}=${JSON.stringify(value)} (used by ${process})`,
  );
  return [...ofFiles, ...ofConfig];
}

/** Says whether a variable is used. PS and PORT belong to each process, whatever the files say. */
function fateOf({ key, value, shadowedBy }: Variable, options: RunOptions): string {
  if (shadowedBy !== null) return `not used: ${shadowedBy} has it`;
  if (key === 'PS') return 'not used: each process has its own';
  if (key !== 'PORT' || !options.setPorts) return 'used';
  return basePortIn(options, { PORT: value }) === null
    ? 'not used: each process has its own, from --base-port on'
    : 'used as --base-port';
}

interface Configured {
  readonly process: string;
  readonly key: string;
  readonly value: string;
}

/** Returns what `clusterctl.yaml` sets. Nothing if it or the Procfile is missing or wrong, which other commands report. */
async function configured(options: RunOptions, added: Readonly<Record<string, string>>): Promise<Configured[]> {
  const silently = () => {};
  const planned = planAll(options, added, silently);
  if (!planned.ok) return [];
  const { all, entries } = planned.value;
  const config = await readConfig(options, { entries, specs: all }, { say: silently, checkKeys: keyProblems });
  if (!config.ok) return [];
  return all.flatMap((spec) =>
    Object.entries(processSettings(spec, config.value, options).all.env).map(([key, value]) => ({
      process: spec.name,
      key,
      value: String(value),
    })),
  );
}
