/** Gives the processes and commands of a test the variables that lead `etcdctl` and `clusterctl` to that test. */

import { type Qualifier, qualifier } from '../../../base/notices/qualifier.ts';
import type { EnvironmentVariables } from '../../../base/shell/environment-variables.ts';
import { shownUrl } from '../../../base/text/shown-url.ts';
import { testEndpointsVariable } from '../../../etcd/member-endpoint.ts';
import { endpointsValue, endpointsVariable } from '../../../supervisor/etcd/endpoint.ts';
import type { Spec } from '../../../supervisor/plan.ts';
import type { ProcessSpec } from '../../../supervisor/process/spec.ts';
import { loopbackExceptions } from '../../addresses/loopback-proxy.ts';
import type { RunPlan } from '../../project/plan.ts';
import { processSettings } from '../../project/process-settings.ts';
import { sharesAllData } from '../policy/consent.ts';
import { areAllAmong, endpointsEnv, followingEndpoints, pathWithEtcdctl } from './etcdctl-env.ts';
import { addressesOf, defaultEndpointsOf, type EtcdctlFacts } from './run-addresses.ts';
import { testFlagsEnv } from './test-flags.ts';

/** What the variables of a test depend on, besides its processes. */
export interface TestSurroundings {
  readonly etcdctl: EtcdctlFacts;
  reportOnce(item: Qualifier): void;
}

/** Returns the environment of a command beside the processes, such as a step or the command of `test`. */
export function commandEnv(
  env: EnvironmentVariables,
  all: readonly ProcessSpec[],
  plan: RunPlan,
  around: TestSurroundings,
): EnvironmentVariables {
  const endpoints = defaultEndpointsOf(all, around.etcdctl);
  return {
    ...env,
    ...networkEnv(env),
    ...testFlagsEnv(plan.options),
    ...etcdctlEnv(env, endpoints, all, around, (variable) => isOfService(variable, plan.services)),
  };
}

/**
 * Returns the variables for the programs that a user of the library starts. A PATH here overrides a PATH that the caller has
 * chosen, so the result has a PATH only while a plain etcdctl would reach a server outside the test.
 */
export function callerEnv(
  all: readonly ProcessSpec[],
  { options }: Pick<RunPlan, 'options'>,
  around: TestSurroundings,
): Readonly<Record<string, string>> {
  const endpoints = defaultEndpointsOf(all, around.etcdctl);
  if (endpoints === '') return testFlagsEnv(options);
  const path = around.etcdctl.isDefaultPortTaken ? pathWithEtcdctl(process.env['PATH'] ?? '') : null;
  return {
    ...testFlagsEnv(options),
    ...announcedEndpointsEnv(process.env, endpoints, all, around),
    ...(path !== null && { PATH: path }),
  };
}

/** Returns the process with its variables for a test. Under `start`, the process only loses the etcdctl default of an outer test. */
export function withTestEnv(
  process: ProcessSpec,
  spec: Spec,
  all: readonly ProcessSpec[],
  plan: RunPlan,
  around: TestSurroundings,
): ProcessSpec {
  const { options } = plan;
  const members = endpointsValue(all.flatMap(({ endpoint }) => endpoint?.url ?? []));
  if (!options.isIsolated) {
    const isNested = members !== '' && process.env[testEndpointsVariable] !== undefined;
    return isNested ? { ...process, env: { ...process.env, [testEndpointsVariable]: '' } } : process;
  }

  const isOwn = (variable: string): boolean =>
    isOfService(variable, plan.services) || isSetByEntry(variable, process, spec, plan);
  const told = process.env[endpointsVariable] ?? members;
  // The ready check of a member asks that member.
  const endpoints = process.endpoint?.url ?? chosenEndpoints(told, all, around.etcdctl);
  const added = etcdctlEnv(
    process.env,
    members === '' ? '' : (endpoints ?? defaultEndpointsOf(all, around.etcdctl)),
    all,
    around,
    isOwn,
  );
  if (members !== '' && added['PATH'] === undefined && around.etcdctl.isDefaultPortTaken && !sharesAllData())
    around.reportOnce(
      qualifier(
        'stray-etcdctl',
        "a plain etcdctl would reach the server on port 2379, and not the test's cluster: set TMPDIR to a folder from which programs may run",
      ),
    );

  const env = { ...process.env, ...testFlagsEnv(options), ...networkEnv(process.env), ...added };
  return { ...process, env, ...(process.readyEnv && { readyEnv: followingEndpoints(env, process.readyEnv) }) };
}

/**
 * Whether the CLUSTERCTL_ENDPOINTS that all processes get, as from `.env`, leads this process out of the test. The caller then
 * replaces the value, and this function has said so. A value that the entry sets itself stays.
 */
export function bypassesCluster(
  process: ProcessSpec,
  spec: Spec,
  all: readonly ProcessSpec[],
  plan: RunPlan,
  around: TestSurroundings,
): boolean {
  const told = process.env[endpointsVariable] ?? '';
  const isOwn = isOfService(endpointsVariable, plan.services) || isSetByEntry(endpointsVariable, process, spec, plan);
  if (isOwn || areAllAmong(told, addressesOf(all, process.env, around.etcdctl))) return false;
  around.reportOnce(replacedHint(endpointsVariable, told));
  return true;
}

function replacedHint(variable: string, value: string): Qualifier {
  return qualifier(
    'replaced-endpoints',
    `${variable}=${value.split(',').map((url) => shownUrl(url))} is not an address of the test, so the test's endpoints replace it: ` +
      'if an entry listens there, give it the setting port',
  );
}

/**
 * Returns the default of etcdctl for a process whose CLUSTERCTL_ENDPOINTS is `told`, or null for the default of the run. With
 * the relay, the variable has other addresses than the members, in the same order.
 */
function chosenEndpoints(told: string, all: readonly ProcessSpec[], facts: EtcdctlFacts): string | null {
  const members = all.filter(({ endpoint }) => endpoint !== null);
  const urls = told.split(',');
  if (urls.length !== members.length) return told;
  if (urls.every((url, at) => url === members[at]?.endpoint?.url)) return null;
  return endpointsValue(urls.filter((_, at) => !facts.ofLaterClusters.includes(members[at]?.name ?? '')));
}

/** Empty `endpoints` mean a run without etcd, whose environment stays as it is. */
function etcdctlEnv(
  env: EnvironmentVariables,
  endpoints: string,
  all: readonly ProcessSpec[],
  around: TestSurroundings,
  isOwn: (variable: string) => boolean,
): EnvironmentVariables {
  if (endpoints === '') return {};
  const path = pathWithEtcdctl(env['PATH'] ?? '');
  return {
    ...announcedEndpointsEnv(isOwn('ETCDCTL_ENDPOINTS') ? {} : env, endpoints, all, around),
    // etcdctl prefers the servers of this domain to any endpoints.
    ...(!isOwn('ETCDCTL_DISCOVERY_SRV') && { ETCDCTL_DISCOVERY_SRV: undefined }),
    ...(path !== null && { PATH: path }),
  };
}

/** Like `endpointsEnv`, but says so if the result replaces a value. That value may have meant a balancer of the Procfile. */
function announcedEndpointsEnv(
  env: EnvironmentVariables,
  endpoints: string,
  all: readonly ProcessSpec[],
  around: TestSurroundings,
): Readonly<Record<string, string>> {
  const added = endpointsEnv(env, endpoints, addressesOf(all, env, around.etcdctl));
  const inherited = env['ETCDCTL_ENDPOINTS'];
  if (inherited && added['ETCDCTL_ENDPOINTS'] !== inherited && inherited !== env[testEndpointsVariable])
    around.reportOnce(replacedHint('ETCDCTL_ENDPOINTS', inherited));
  return added;
}

/** Whether the entry, the scenario's application or the library's option `env` sets the variable itself. */
function isSetByEntry(variable: string, { env }: ProcessSpec, spec: Spec, plan: RunPlan): boolean {
  const { options, planned, config } = plan;
  if (options.variables[variable] !== undefined && options.variables[variable] === env[variable]) return true;
  if (spec.name === planned.application?.name) return options.application?.env[variable] !== undefined;

  const { own } = processSettings(spec, config, options);
  // With `envFile: .env`, an entry only repeats what all processes get.
  const isRepeated = own.fromEnvFiles?.includes(variable) === true && env[variable] === plan.environment[variable];
  return own.env[variable] !== undefined && !isRepeated;
}

/** Whether the variable holds the address of a declared service, which a test uses on purpose. */
export function isOfService(variable: string, services: RunPlan['services']): boolean {
  return services.some(({ env }) => env.includes(variable));
}

/** Keeps local requests from a proxy, and `npm start` from asking its registry for updates: a search ends at a call to another machine. */
function networkEnv(env: EnvironmentVariables): EnvironmentVariables {
  return { npm_config_update_notifier: env['npm_config_update_notifier'] || 'false', ...loopbackExceptions(env) };
}
