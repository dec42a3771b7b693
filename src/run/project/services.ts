/** Joins the declared services to a run: finds their addresses, and leads processes to the services through the relay. */

import { isIPv6 } from 'node:net';
import { dirname, resolve } from 'node:path';
import { hasProjectFile } from '../../base/files/piped-files.ts';
import { qualifier } from '../../base/notices/qualifier.ts';
import { err, ok, type Result } from '../../base/result.ts';
import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';
import type { Relay } from '../../faults/links/relay.ts';
import { relayHost } from '../../faults/proxy/link-policy.ts';
import { effective } from '../../supervisor/env-file/merge.ts';
import { type EnvRules, laterWins } from '../../supervisor/env-file/rules.ts';
import { filledIn } from '../../supervisor/env-file/template.ts';
import type { Address } from '../../supervisor/participant.ts';
import type { ProcessSpec } from '../../supervisor/process/spec.ts';
import { isSameAddress } from '../../supervisor/services/connection-string.ts';
import { localAddressesOf } from '../../supervisor/services/network.ts';
import {
  redirectedVariables,
  resolveService,
  type Service,
  unsetServiceMessages,
} from '../../supervisor/services/service.ts';
import type { Refusal, Report } from '../report.ts';
import { faultedServices } from './implicit-services.ts';
import { processSettings, settingsEnv } from './process-settings.ts';
import { configFile, withEnvRules } from './read-config.ts';
import { readEnvFiles } from './read-env.ts';
import type { PlannedRun } from './tests-application.ts';

/** Returns the declared services with their addresses, and the private servers that the faults of a test name. Contacts nothing. */
export function planServices(
  plan: PlannedRun,
  environment: EnvironmentVariables,
  report: Report,
): Result<readonly Service[], Refusal> {
  const declared = declaredServices(plan, environment, report);
  return declared.ok ? ok([...declared.value, ...faultedServices(plan, declared.value)]) : declared;
}

/** A run without a Procfile has none. */
function declaredServices(
  { options, planned, config }: PlannedRun,
  environment: EnvironmentVariables,
  report: Report,
): Result<readonly Service[], Refusal> {
  if (config.services.length === 0 || options.members !== null || planned.entries.length === 0) return ok([]);
  const file = configFile(options);
  const environments = planned.all.map((spec) => ({
    ...environment,
    ...filledIn(settingsEnv(processSettings(spec, config, options).all, environment), {}),
    ...(spec === planned.application && options.application?.env),
  }));
  const envRules: EnvRules = withEnvRules(options, config).envRules === 'compose' ? 'compose' : 'goreman';
  const services: Service[] = [];
  for (const setting of config.services) {
    const envFiles = setting.envFiles.map((path) => resolve(dirname(file), path)).filter(hasProjectFile);
    // The first file wins. The application loads these files itself, so only the variables of the service count.
    const choice = { ...options, envFiles: laterWins(envFiles.toReversed()), envFilesListedIn: undefined, envRules };
    const isNeeded = (key: string) => setting.env.includes(key);
    const variables = readEnvFiles(choice, report, { environment, checked: new Set(envFiles), isNeeded });
    if (!variables.ok) return variables;
    const service = resolveService(setting, environments, effective(variables.value), services);
    if (!service.ok) {
      report(`${file}: ${service.error}`);
      return err('usage');
    }
    services.push(service.value);
  }
  for (const message of unsetServiceMessages(services)) report(qualifier('unset-variable', message, file));
  return ok(services);
}

/**
 * Returns the process with addresses of the relay in the variables of the services that the tap does not cover. The process's
 * ready check keeps the real addresses.
 */
export async function withRelayedServices(
  spec: ProcessSpec,
  services: readonly Service[],
  relay: Relay | null,
): Promise<ProcessSpec> {
  if (relay === null || spec.endpoint !== null) return spec;
  const variables = await relayedServiceVariables(spec.name, spec.env, services, relay);
  const real = Object.keys(variables).map((name) => [name, spec.env[name]] as const);
  if (real.length === 0) return spec;
  return { ...spec, env: { ...spec.env, ...variables }, readyEnv: { ...spec.readyEnv, ...Object.fromEntries(real) } };
}

/** Resolves to the variables of `env` that must change for the caller to reach the services through the relay. */
export async function relayedServiceVariables(
  caller: string,
  env: EnvironmentVariables,
  services: readonly Service[],
  relay: Relay,
): Promise<Readonly<Record<string, string>>> {
  const variables: Record<string, string> = {};
  for (const service of services) {
    const relayed: (readonly [real: Address, port: number, keepsHost: boolean])[] = [];
    for (const address of service.addresses) {
      const local = await localAddressesOf(address);
      if (relay.tap !== null && local.length > 0) continue;
      const port = await relay.portFor({ caller, server: service.name }, address);
      relayed.push([address, port, local.some(({ host }) => host === relayHost)]);
    }
    const redirect = (address: Address): Address => {
      const [, port, keepsHost] = relayed.find(([real]) => isSameAddress(real, address)) ?? [];
      // A name that leads to the relay stays, so that certificates still match.
      return port === undefined
        ? address
        : { host: keepsHost && !isIPv6(address.host) ? address.host : relayHost, port };
    };
    Object.assign(variables, redirectedVariables(service, env, redirect));
  }
  return variables;
}
