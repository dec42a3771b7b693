/** Finds the variables in the requests of a scenario that are not set. */

import type { Problem } from '../../../base/files/problem.ts';
import type { EnvironmentVariables } from '../../../base/shell/environment-variables.ts';
import type { RunPlan } from '../../../run/project/plan.ts';
import { settingsEnv } from '../../../run/project/process-settings.ts';
import { requestVariables } from '../../../supervisor/ready/request.ts';
import { checksIn } from '../../scenario/references.ts';
import type { Scenario } from '../../scenario/scenario.ts';

/** Returns the user's variables that requests will get, before the run exists. */
export function plannedEnvironment({ environment, config, options }: RunPlan): EnvironmentVariables {
  return options.procfile === null ? process.env : { ...environment, ...settingsEnv(config.defaults, environment) };
}

/** An unset variable would be sent as text, and an expected 404 would then pass. */
export function* requestVariableProblems(scenario: Scenario, plan: RunPlan): Generator<Problem> {
  const env = plannedEnvironment(plan);
  const hint = 'export it, or define it in an env file that the run loads';
  for (const { check, path } of checksIn(scenario)) {
    if (check.type !== 'http') continue;
    for (const name of requestVariables(check).filter((variable) => env[variable] === undefined)) {
      yield* scenario.problemsOf([{ path, target: 'key', message: `$${name} is not set`, hint }]);
    }
  }
}
