/** Gives the processes and commands of a test the variables that lead `etcdctl` and `clusterctl` to that test. */
import type { EnvironmentVariables } from '../../base/environment-variables.ts';
import { testEndpointsVariable } from '../../etcd/member-endpoint.ts';
import { effective } from '../../supervisor/env-file/merge.ts';
import { endpointsValue, endpointsVariable, proxyAddress } from '../../supervisor/etcd/endpoint.ts';
import type { Spec } from '../../supervisor/plan.ts';
import type { ProcessSpec } from '../../supervisor/process/spec.ts';
import type { RunPlan } from '../plan.ts';
import { processSettings } from '../process-settings.ts';
import { areAllAmong, endpointsEnv, followingEndpoints, pathWithEtcdctl } from './etcdctl-env.ts';
import { testFlagsEnv } from './test-flags.ts';

/** Returns the environment of a command beside the processes, such as a step or the command of `test`. */
export function commandEnv(
  env: EnvironmentVariables,
  all: readonly ProcessSpec[],
  plan: RunPlan,
): EnvironmentVariables {
  return {
    ...env,
    ...testFlagsEnv(plan.options),
    ...etcdctlEnv(env, membersOf(all), all, (variable) => isOfService(variable, plan.services)),
  };
}

/** Returns the variables for the programs that a user of the library starts. Their PATH is the user's to choose. */
export function callerEnv(
  all: readonly ProcessSpec[],
  { options }: Pick<RunPlan, 'options'>,
): Readonly<Record<string, string>> {
  const members = membersOf(all);
  return { ...testFlagsEnv(options), ...(members !== '' && endpointsEnv(process.env, members, addressesOf(all, {}))) };
}

/** Returns the process with its variables for a test. Under `start`, it only loses the etcdctl default of an outer test. */
export function withTestEnv(
  process: ProcessSpec,
  spec: Spec,
  all: readonly ProcessSpec[],
  plan: RunPlan,
  warn: (text: string) => void,
): ProcessSpec {
  const { options } = plan;
  const members = membersOf(all);
  if (!options.isIsolated) {
    const isNested = members !== '' && process.env[testEndpointsVariable] !== undefined;
    return isNested ? { ...process, env: { ...process.env, [testEndpointsVariable]: '' } } : process;
  }

  const isOwn = (variable: string): boolean =>
    isOfService(variable, plan.services) || isSetByEntry(variable, process, spec, plan);
  const told = process.env[endpointsVariable] ?? members;
  const isBypassed =
    members !== '' &&
    told === effective(plan.fileVariables)[endpointsVariable] &&
    !isOwn(endpointsVariable) &&
    !areAllAmong(told, addressesOf(all, {}));
  if (isBypassed && process.endpoint === null)
    warn(
      `an env file sets ${endpointsVariable}, so processes that read it bypass the test's cluster: ` +
        'remove it there, or move it into the setting env of the entries that need it',
    );

  // The ready check of a member asks that member.
  const endpoints = process.endpoint?.url ?? (isBypassed ? members : told);
  const added = etcdctlEnv(process.env, members === '' ? '' : endpoints, all, isOwn);
  if (members !== '' && added['PATH'] === undefined)
    warn("a plain etcdctl does not reach the test's cluster: set TMPDIR to a folder from which programs may run");

  const env = { ...process.env, ...testFlagsEnv(options), ...added };
  return { ...process, env, ...(process.readyEnv && { readyEnv: followingEndpoints(env, process.readyEnv) }) };
}

/** Empty `endpoints` mean a run without etcd, whose environment stays as it is. */
function etcdctlEnv(
  env: EnvironmentVariables,
  endpoints: string,
  all: readonly ProcessSpec[],
  isOwn: (variable: string) => boolean,
): EnvironmentVariables {
  if (endpoints === '') return {};
  const path = pathWithEtcdctl(env['PATH'] ?? '');
  return {
    ...endpointsEnv(isOwn('ETCDCTL_ENDPOINTS') ? {} : env, endpoints, addressesOf(all, env)),
    // etcdctl prefers the servers of this domain to any endpoints.
    ...(!isOwn('ETCDCTL_DISCOVERY_SRV') && { ETCDCTL_DISCOVERY_SRV: undefined }),
    ...(path !== null && { PATH: path }),
  };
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

function membersOf(all: readonly ProcessSpec[]): string {
  return endpointsValue(all.flatMap(({ endpoint }) => endpoint?.url ?? []));
}

/** Returns the addresses of the run's processes, and those at which `env` reaches their ports through the relay. */
function addressesOf(all: readonly ProcessSpec[], env: EnvironmentVariables): readonly string[] {
  const assigned = all.flatMap(({ port, ports = {} }) => [...(port === null ? [] : [port]), ...Object.values(ports)]);
  const relayed = Object.entries(env).flatMap(([name, port]) => (name.startsWith('CLUSTERCTL_PORT_') ? [port] : []));
  return [
    ...all.flatMap((spec) => spec.endpoint?.url ?? proxyAddress(spec.command, spec.env) ?? []),
    ...[...assigned, ...relayed].map((port) => `localhost:${port}`),
  ];
}
