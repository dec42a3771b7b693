/** Finds environment variables in the requests of a scenario that would be sent as they are written. */
import { referencedVariables } from '../../base/expand.ts';
import type { Complaint } from '../../base/files/checked-yaml.ts';
import type { Problem } from '../../base/files/problem.ts';
import type { YamlPath } from '../../base/files/yaml.ts';
import type { RunPlan } from '../../run/plan.ts';
import { settingsEnv } from '../../run/process-settings.ts';
import { variablesIn } from '../../run/variables.ts';
import type { Scenario } from '../scenario/scenario.ts';

/** An unset variable in a header is an error. One in a URL or a body is a warning, because it may be meant as text. */
export function requestVariableProblems(
  scenario: Scenario,
  { environment, config, options }: RunPlan,
): readonly Problem[] {
  const env =
    options.procfile === null ? process.env : { ...environment, ...settingsEnv(config.defaults, environment) };
  const errors: Complaint[] = [];
  const warnings: Complaint[] = [];
  for (const section of ['actions', 'probes'] as const) {
    for (const entry of scenario[section]) {
      if (!('check' in entry) || entry.check.type !== 'http') continue;
      const { url, request } = entry.check;
      const path: YamlPath = [section, entry.name];
      for (const name of environmentVariablesIn(Object.values(request?.headers ?? {})))
        if (env[name] === undefined)
          errors.push({
            path: [...path, 'headers'],
            target: 'key',
            message: `$${name} is not set`,
            hint: 'export it, or define it in an env file that the run loads',
          });
      for (const name of environmentVariablesIn([url, request?.body ?? '']))
        warnings.push({
          path,
          target: 'key',
          message: `$${name} is sent literally: only $PORT and $CLUSTERCTL_… are replaced in a URL or a body`,
          hint: 'use exec with curl to send its value',
        });
    }
  }
  return [
    ...scenario.problemsOf(errors),
    ...scenario.problemsOf(warnings).map((problem): Problem => ({ ...problem, severity: 'warning' })),
  ];
}

/** Leaves out the variables of the run, and names such as GraphQL's `$id`. */
function environmentVariablesIn(texts: readonly string[]): ReadonlySet<string> {
  const text = texts.join('\n');
  const ofRun = variablesIn(text);
  return new Set(referencedVariables(text).filter((name) => name === name.toUpperCase() && !ofRun.includes(name)));
}
