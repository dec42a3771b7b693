/** Collects the secrets of a scenario from the plan of its run. */

import { unescape as decodePercents } from 'node:querystring';
import { Redactor } from '../../../base/notices/redactor.ts';
import type { EnvironmentVariables } from '../../../base/shell/environment-variables.ts';
import { assignmentsIn, credentialFieldsIn, isSecretName, passwordsIn } from '../../../base/text/shown-url.ts';
import { headlessOptions } from '../../../run/headless.ts';
import { planRun, type RunPlan } from '../../../run/project/plan.ts';
import { environmentsOf } from '../../../run/project/process-settings.ts';
import { requestSecrets } from '../../../supervisor/ready/request.ts';
import { scenarioPasswords } from '../../evidence/scenario-copy.ts';
import { checksIn } from '../../scenario/references.ts';
import type { ScenarioFile } from '../../scenario-file.ts';
import { plannedEnvironment } from './request-variables.ts';
import { type ClusterFlags, folderOf, runOptionsOf } from './run-options.ts';
import { withScripts } from './scripts.ts';

/** A shorter value could be an ordinary word. */
export const credentialLengthMin = 10;

/** Resolves to null if the files have problems, which `lint` and the run report. */
export async function quietPlan({ scenario, file }: ScenarioFile, flags: ClusterFlags): Promise<RunPlan | null> {
  const options = { ...headlessOptions(runOptionsOf(scenario, file, flags)), stateDir: '' };
  const plan = await planRun(options, { report: () => {}, checkKeys: () => [] });
  return plan.ok ? plan.value : null;
}

export function redactorOf({ scenario, text, file }: ScenarioFile, plan: RunPlan | null): Redactor {
  const shared = plan === null ? process.env : plannedEnvironment(plan);
  const specs = plan?.planned.specs ?? [];
  const checks = [scenario.app?.ready, ...checksIn(scenario).map(({ check }) => check)];
  const sent = checks.flatMap((check) => (check?.type === 'http' ? requestSecrets(check, (name) => shared[name]) : []));
  const credentials = [
    ...[process.env, shared, scenario.app?.env ?? {}, ...(plan === null ? [] : environmentsOf(plan))].flatMap(
      credentialsIn,
    ),
    ...specs.flatMap(({ command }) => [...passwordsIn(command), ...credentialsIn(assignmentsIn(command))]),
    ...scenarioPasswords(text),
    ...scenario.actions.flatMap(({ check }) =>
      check.type === 'exec' ? sessionValuesIn(withScripts(check.command, folderOf(scenario, file))) : [],
    ),
    plan?.options.remote?.password ?? '',
  ].filter(({ length }) => length >= credentialLengthMin);
  // Results refer to these by name, as to a process `postgres` whose user has the same name.
  const names = [...specs, ...(plan?.services ?? []), ...scenario.probes, ...scenario.actions].map(({ name }) => name);
  return new Redactor([...sent, ...credentials].filter((secret) => !names.some((name) => name.includes(secret))));
}

/** Returns the cookies and tokens of a request that a browser has copied as cURL. */
function sessionValuesIn(script: string): readonly string[] {
  const cookies = [...script.matchAll(/(?:\s(?:-b|--cookie) +\$?['"]|['"]cookie: *)([^'"\n]+)/gi)].flatMap(
    ([, list = '']) => list.split(/; */).map((cookie) => cookie.slice(cookie.indexOf('=') + 1)),
  );
  const tokens = script.matchAll(/(?:[cx]srf[\w-]*|_token|authorization)(?:=|: *(?:\w+ )?)([^\s'"&;]+)/gi);
  const values = [...cookies, ...[...tokens].map(([, value = '']) => value)].filter((value) => !value.includes('$'));
  return values.flatMap((value) => [value, decodePercents(value)]);
}

/** Returns the values of variables that are named like credentials, also each of a list, and the passwords in all values. */
function credentialsIn(env: EnvironmentVariables): readonly string[] {
  return Object.entries(env).flatMap(([name, value = '']) => [
    ...(isSecretName(name) ? [value, ...value.split(/[,;\s]+/)] : []),
    ...credentialFieldsIn(value),
    ...passwordsIn(`${name}=${value}`).flatMap((password) => [password, decodePercents(password)]),
  ]);
}
