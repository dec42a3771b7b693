/**
 * `clusterctl env` prints what the env files add to the environment of the processes. With `--explain` the command says why, and
 * also what settings files do to flags. It then follows the active run, as `exec` does.
 */

import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';
import type { RunOptions } from '../../run/options.ts';
import { withDeclaredFiles } from '../../run/project/declared-files.ts';
import { planWithConfig } from '../../run/project/plan.ts';
import { basePortIn } from '../../run/project/planned-specs.ts';
import { processSettings } from '../../run/project/process-settings.ts';
import { configFile } from '../../run/project/read-config.ts';
import { readEnvFiles } from '../../run/project/read-env.ts';
import { effective, effectiveTemplates, type Variable } from '../../supervisor/env-file/merge.ts';
import { textOf } from '../../supervisor/env-file/template.ts';
import { keyProblems } from '../../ui/input/keymap.ts';
import { defineCommand } from '../command-line/command.ts';
import { switchFlag, unlisted } from '../command-line/flags.ts';
import { fileFlags, formationFlags, outputFlags, processFlags, settingsFlags } from '../command-line/shared-flags.ts';
import { findRunHere, nearby, ofThisRelease, versionMismatch } from '../control/control-target.ts';
import { exitCode } from '../exit-codes.ts';
import { failed } from '../output/complain.ts';
import { printResult } from '../output/output.ts';
import { warn } from '../output/warn.ts';
import type { ExplainedSetting } from '../project/read-settings.ts';
import { followRun } from '../project/run-environment.ts';
import { runOptions } from '../project/run-options.ts';

/** `--explain` also says what these flags do to the variables, and to the settings files. */
const explained = unlisted({ ...settingsFlags, ...formationFlags, 'state-dir': processFlags['state-dir'] });
const ownFlags = { ...explained, ...fileFlags, explain: switchFlag('Show which file sets each value'), ...outputFlags };

export const command = defineCommand({
  summary: 'Print the variables that the env files set',
  example: 'clusterctl env --explain',
  flags: ownFlags,
  ignores(_, { explain }) {
    const flags = Object.keys(explained).filter((name) => !(name in fileFlags)) as (keyof typeof ownFlags)[]; // all names are keys of ownFlags
    return explain ? null : { form: 'env without --explain', flags };
  },
  async run({ flags, settings }) {
    const active = flags.explain ? await findRunHere(flags) : null;
    if (active !== null && !ofThisRelease(active).ok) return failed(versionMismatch(active));
    const { options: run, inherited } = await followRun(active, runOptions(flags));
    const declared = await withDeclaredFiles(run, 'read', warn);
    const read = readEnvFiles(declared, warn, { environment: inherited });
    if (!read.ok) return exitCode[read.error];
    const variables = effective(read.value);
    if (!flags.explain)
      return printResult(
        flags,
        { version: 1, variables },
        Object.entries(variables).map(([key, value]) => `${key}=${value}`),
      );
    const ofFlags = settings.map(explainSetting);
    const ofVariables = await explainVariables({ ...run, envRules: declared.envRules }, read.value, inherited);
    return printResult(flags, { version: 1, variables, settings: ofFlags, definitions: ofVariables }, [
      ...ofFlags.map((flag) => lineOf(flag, `--${flag.name} ${flag.value}`)),
      ...ofVariables.map((variable) => lineOf(variable, `${variable.name}=${JSON.stringify(variable.value)}`)),
    ]);
  },
});

/** Where a flag or a variable is set, and what becomes of that value. */
interface Definition {
  readonly file: string;
  /** Null in `clusterctl.yaml`. */
  readonly line: number | null;
  readonly name: string;
  readonly value: string;
  /** Begins with `used` or `not used`. */
  readonly effect: string;
}

function lineOf({ file, line, effect }: Definition, text: string): string {
  return `${file}${line === null ? '' : `:${line}`}: ${text} (${effect})`;
}

function explainSetting({ flag, text, file, line, beatenBy }: ExplainedSetting): Definition {
  return { file, line, name: flag, value: text, effect: beatenBy === null ? 'used' : `not used: ${beatenBy} has it` };
}

async function explainVariables(
  options: RunOptions,
  variables: readonly Variable[],
  environment: EnvironmentVariables,
): Promise<Definition[]> {
  const own = await configured(options, variables, environment);
  const config = nearby(configFile(options));
  const ofFiles = variables.map((variable) => {
    const { key, value, file, line } = variable;
    const others = own.filter((variable) => variable.key === key).map((variable) => variable.process);
    const effect = effectOf(variable, options);
    const but = effect === 'used' && others.length > 0 ? `, but by ${others.join(', ')}: ${config} has it` : '';
    return { file: nearby(file), line, name: key, value, effect: effect + but };
  });
  const ofConfig = own.map(({ key, value, process }) => ({
    file: config,
    line: null,
    name: key,
    value,
    effect: `used by ${process}`,
  }));
  return [...ofFiles, ...ofConfig];
}

/** Says whether a variable is used. PS and PORT belong to each process, whatever the files say. */
function effectOf({ key, value, shadowedBy }: Variable, options: RunOptions): string {
  if (shadowedBy !== null) return `not used: ${nearby(shadowedBy)} has it`;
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

/** Returns what `clusterctl.yaml` sets, or nothing if that file or the Procfile is missing or invalid. */
async function configured(
  options: RunOptions,
  shared: readonly Variable[],
  environment: EnvironmentVariables,
): Promise<Configured[]> {
  const plan = await planWithConfig(options, shared, { report: () => {}, checkKeys: keyProblems, environment });
  if (!plan.ok) return [];
  const { planned, config } = plan.value;
  // The plan also keeps the shared variables that the plan fills in for each process in the settings.
  const ofShared = effectiveTemplates(shared.filter(({ template }) => template !== undefined));
  return planned.all.flatMap((spec) =>
    Object.entries(processSettings(spec, config, options).all.env)
      .filter(([key, template]) => template !== ofShared[key])
      .map(([key, template]) => ({ process: spec.name, key, value: textOf(template) })),
  );
}
