/** Warns of values that differ from what the env files seem to say. */

import { type Qualifier, qualifier } from '../../base/notices/qualifier.ts';
import { firstOf } from '../../base/text/english.ts';
import { describeInherited, inheritedReferences, type Reference } from '../../supervisor/env-file/inherited.ts';
import { theEnvironment } from '../../supervisor/env-file/merge.ts';
import { defaultEnvRules, laterWins } from '../../supervisor/env-file/rules.ts';
import type { RunPlan } from './plan.ts';
import { processSettings } from './process-settings.ts';
import { ownEnvFiles, withEnvRules } from './read-config.ts';
import { readOwnEnvFiles } from './read-env.ts';

const keysShownMax = 10;

/** Returns a warning for each variable of the shared env files that the environment overrides, if another value is built from it. */
export function inheritedWarnings(plan: RunPlan): readonly Qualifier[] {
  const { fileVariables, options, config } = plan;
  if (!fileVariables.some(({ shadowedBy }) => shadowedBy === theEnvironment)) return [];
  const rules = withEnvRules(options, config).envRules ?? defaultEnvRules;
  return inheritedReferences(fileVariables, process.env, rules, referencesOfProcesses(plan)).map((found) => {
    const { key, file, line } = found.overridden;
    const { subject, hint } = describeInherited(found);
    const text = `the ${key} of your environment overrides this line, and changes ${subject}: ${hint}`;
    return qualifier('env-line', text, `${file}:${line}`);
  });
}

/**
 * Returns what the `envFile` of each process refers to, except for the variables that the process sets itself. In `env`, a reference to
 * a variable of an env file stays text.
 */
function referencesOfProcesses({ planned, config, options, fileVariables }: RunPlan): readonly Reference[] {
  return planned.specs.flatMap((spec) => {
    const { all } = processSettings(spec, config, options);
    const choice = { ...withEnvRules(options, config), envFiles: laterWins(ownEnvFiles(all, options)) };
    // The plan has reported the problems of these files.
    const own =
      all.envFiles.length === 0 ? null : readOwnEnvFiles(choice, fileVariables, () => {}, { isNeeded: () => false });
    return (own?.ok ? own.value : []).map(({ key, builtFrom = [] }) => ({
      key,
      builtFrom: builtFrom.filter((name) => !Object.hasOwn(all.env, name)),
    }));
  });
}

/** Returns a warning if values are built from the PORT of an env file, and the processes get other ports. */
export function filePortWarnings({ fileVariables }: RunPlan, ports: readonly number[]): readonly Qualifier[] {
  const port = fileVariables.findLast(({ key }) => key === 'PORT');
  if (port === undefined || !/^\d+$/.test(port.value) || ports.length === 0 || ports.includes(Number(port.value)))
    return [];
  // A value with a template is filled in for each process.
  const keys = fileVariables.flatMap(({ key, shadowedBy, builtFrom, template }) =>
    key !== 'PORT' && shadowedBy === null && template === undefined && builtFrom?.includes('PORT') ? key : [],
  );
  if (keys.length === 0) return [];
  const remedy = `start with --base-port ${port.value}, or remove this line`;
  const text = `no process gets this PORT, but it is in ${firstOf(keys, keysShownMax)}: ${remedy}`;
  return [qualifier('env-line', text, `${port.file}:${port.line}`)];
}
