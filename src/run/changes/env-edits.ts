/** Finds what an edit of the env files has brought that the edit's author does not expect. */
import { resolve } from 'node:path';
import { atPlace, type Qualifier, type QualifierCode } from '../../base/notices/qualifier.ts';
import type { ControlWarning } from '../../supervisor/control/protocol.ts';
import { theEnvironment, type Variable } from '../../supervisor/env-file/merge.ts';
import type { RunPlan } from '../project/plan.ts';
import { ownEnvFiles } from '../project/read-config.ts';

const codesOfEnvFiles: readonly QualifierCode[] = ['ignored-env-text', 'unset-variable', 'empty-pipe'];

/** Returns the qualifiers about variables that the plan `now` has, and the plan `before` had not. */
export function newEnvQualifiers(before: RunPlan, now: RunPlan): readonly Qualifier[] {
  const lineOf = ({ place, text }: Qualifier) => atPlace(place, text);
  const known = new Set(before.qualifiers?.map(lineOf));
  return (now.qualifiers ?? []).filter((item) => codesOfEnvFiles.includes(item.code) && !known.has(lineOf(item)));
}

/**
 * Returns a warning for each file with an edit that the inherited environment overrides. direnv causes this: direnv exports
 * the variables of `.env`, and the supervisor keeps the values from its start.
 */
export function overriddenEdits(before: RunPlan, now: RunPlan): readonly ControlWarning[] {
  const textOf = ({ key, value }: Variable) => `${key}=${value}`;
  const oldTexts = new Set(before.fileVariables.map(textOf));
  const newKeys = new Set(now.fileVariables.map(({ key }) => key));
  const edited = [
    ...now.fileVariables.filter(
      (variable) => !oldTexts.has(textOf(variable)) && variable.value !== now.environment[variable.key],
    ),
    ...before.fileVariables.filter(({ key }) => !newKeys.has(key)),
  ];
  // As an `envFile`, the same file overrides the environment.
  const allSettings = [now.config.defaults, ...now.config.processes.values()];
  const ownFiles = allSettings.flatMap((settings) => ownEnvFiles(settings, now.options)).map((file) => resolve(file));
  const overridden = edited.filter(
    ({ shadowedBy, file }) => shadowedBy === theEnvironment && !ownFiles.includes(resolve(file)),
  );

  return [...Map.groupBy(overridden, ({ file }) => file)].map(([file, variables]) => {
    const keys = [...new Set(variables.map(({ key }) => key))].join(', ');
    return {
      code: 'overridden-edit',
      message: `the edit of ${keys} in ${file} has no effect, because the environment that the run has inherited wins: stop the run, and start it from a shell without the old values`,
    };
  });
}
