/** Finds the variables in the requests of a scenario that are not set. */
import type { EnvironmentVariables } from '../../../base/environment-variables.ts';
import { type Problem, severityOf } from '../../../base/files/problem.ts';
import type { RunPlan } from '../../../run/plan.ts';
import { settingsEnv } from '../../../run/process-settings.ts';
import { requestVariables } from '../../../supervisor/ready/request.ts';
import { checksIn } from '../../scenario/references.ts';
import type { Scenario } from '../../scenario/scenario.ts';

/** Returns the user's variables that requests will get, before the run exists. */
export function plannedEnvironment({ environment, config, options }: RunPlan): EnvironmentVariables {
  return options.procfile === null ? process.env : { ...environment, ...settingsEnv(config.defaults, environment) };
}

/**
 * An unset variable in a header is an error. An unset variable in a URL or a body is a warning, because the name may be
 * meant as text.
 */
export function* requestVariableProblems(scenario: Scenario, plan: RunPlan): Generator<Problem> {
  const env = plannedEnvironment(plan);
  const hint = 'export it, or define it in an env file that the run loads';
  for (const { check, path } of checksIn(scenario)) {
    if (check.type !== 'http') continue;
    for (const name of requestVariables(check).filter((variable) => env[variable] === undefined)) {
      const isInHeader = requestVariables({ headers: check.headers ?? {} }).includes(name);
      const message = `$${name} is not set${isInHeader ? '' : ', so it is sent literally'}`;
      for (const problem of scenario.problemsOf([{ path, target: 'key', message, hint }]))
        yield { ...problem, ...severityOf(isInHeader ? 'error' : 'warning', 'unset-variable') };
    }
  }
}
