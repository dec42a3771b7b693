/** Finds out why a variable that a restart sets with `--env` cannot have the effect that its user expects. */

import type { Variable } from '../../supervisor/env-file/merge.ts';
import { laterWins } from '../../supervisor/env-file/rules.ts';
import { missingVariables } from '../../supervisor/process/missing-variables.ts';
import { assignedBy } from '../processes/unset-variables.ts';
import type { RunPlan } from '../project/plan.ts';
import { processSettings } from '../project/process-settings.ts';
import { ownEnvFiles, withEnvRules } from '../project/read-config.ts';
import { readOwnEnvFiles } from '../project/read-env.ts';

/**
 * Resolves to a sentence for each obstacle, with its remedy. `keys` are all variables that faults have set for the process,
 * and `pid` is the id of the instance which has started with those variables.
 */
export async function unreachedVariables(
  plan: RunPlan,
  process: string,
  keys: readonly string[],
  pid: number,
): Promise<readonly string[]> {
  const { planned, config, options } = plan;
  const spec = planned.all.find(({ name }) => name === process);
  if (spec === undefined) return [];
  const envFiles = ownEnvFiles(processSettings(spec, config, options).all, options);
  // The start of the run has reported the problems of these files.
  const choice = { ...withEnvRules(options, config), envFiles: laterWins(envFiles) };
  const own =
    envFiles.length === 0 ? null : readOwnEnvFiles(choice, plan.fileVariables, () => {}, { isNeeded: () => false });
  const variables = [...plan.fileVariables, ...(own?.ok ? own.value : [])];
  return obstaclesOf(spec, variables, keys, await missingVariables(pid, keys));
}

/** In `variables`, a later variable overrides an earlier variable. `missing` are the keys that the running program lacks. */
export function obstaclesOf(
  { entry, command }: { readonly entry: string; readonly command: string },
  variables: readonly Variable[],
  keys: readonly string[],
  missing: readonly string[] = [],
): readonly string[] {
  const used = new Map(variables.filter(({ shadowedBy }) => shadowedBy === null).map((one) => [one.key, one]));
  const unchanged = [...used.values()].filter(({ key }) => !keys.includes(key));
  return keys.flatMap((name) => {
    if (overrides(command, name))
      return `--env ${name} has no effect on ${entry}, whose command sets ${name} itself: write ${name}=\${${name}:-DEFAULT} there`;
    if (missing.includes(name))
      return `--env ${name} is not in the environment of the program that ${entry} runs: if its command clears the environment, as env -i and sudo do, pass on ${name}=$${name}`;
    const built = unchanged
      .filter(({ builtFrom }) => builtFrom?.includes(name))
      .map(
        ({ key, file, line }) =>
          `--env ${name} does not change ${key}, which ${file}:${line} has already built from ${name}: add --env ${key}=VALUE`,
      );
    if (built.length > 0 || !keepsOutside(command, name)) return built;
    return `--env ${name} does not reach the container of ${entry}: add -e ${name} to its command`;
  });
}

/** Whether an assignment, and not an argument, sets the variable before the command has read the variable. */
function overrides(command: string, name: string): boolean {
  if (!assignedBy(command).has(name)) return false;
  const assignment = new RegExp(
    String.raw`(?:^|[;&]|-e|--env)\s*(?:(?:exec|export|(?:cross-)?env|\w+=\S*)\s+)*${name}=`,
  );
  const at = command.search(assignment);
  return at >= 0 && !new RegExp(String.raw`\$\{?${name}\b`).test(command.slice(0, at));
}

/** A container inherits no variable from the client that runs the container. An env file may pass a variable on by its name. */
function keepsOutside(command: string, name: string): boolean {
  const runsContainer = /\b(?:docker|podman|nerdctl) (?:container )?run\b/.test(command);
  return runsContainer && !command.includes('--env-file') && !command.split(/\W+/).includes(name);
}
