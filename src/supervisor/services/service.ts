/** A service is a server that the processes use, but that runs outside the run. Pure. */

import { err, ok, type Result } from '../../base/result.ts';
import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';
import type { ServiceFacts } from '../observe/model.ts';
import type { Address, Participant } from '../participant.ts';
import { type ConnectionString, isLocalhost, isSameAddress, parseConnectionString } from './connection-string.ts';
import { isStore, protocolAtPort, protocolsOfVariable } from './protocols.ts';

/** What a test needs to know to copy a service, or to use it as it is. `user` and `password` may be references such as `$DB_USER`. */
export interface ServiceData {
  readonly user?: string | undefined;
  readonly password?: string | undefined;
  readonly databases?: readonly string[] | undefined;
  readonly shareData?: boolean | undefined;
}

/** A service as `clusterctl.yaml` declares it. It has an address, variables, or both. */
export interface ServiceSetting extends ServiceData {
  readonly name: string;
  readonly address: string | null;
  /** The names of the variables that hold its address. */
  readonly env: readonly string[];
  /** Where to look up a variable that a process lacks. Relative to `clusterctl.yaml`; the first file wins. */
  readonly envFiles: readonly string[];
}

export interface Service
  extends ServiceData,
    Pick<ServiceSetting, 'name' | 'env'>,
    Pick<ConnectionString, 'addresses' | 'sockets'> {
  /** The values of its variables in its env files. They may hold passwords. */
  readonly fileValues: EnvironmentVariables;
  /** Present if its addresses are those that a test has in place of development's. */
  readonly isPrivate?: true;
  /** Present if no file declares it: a test has called it, or names it in a fault. */
  readonly isImplicit?: true;
  /** Present if none of its variables is set. It then has no address, and is down. */
  readonly unset?: { readonly message: string; readonly hint: string };
}

/** What tells which variables hold the addresses of a service. */
export type ServiceVariables = Pick<Service, 'env' | 'addresses' | 'fileValues'>;

/** Finds the addresses of a service in the environments of the processes. The error begins with the key at fault. */
export function resolveService(
  { name, address, env, envFiles, ...data }: ServiceSetting,
  environments: readonly EnvironmentVariables[],
  fileValues: EnvironmentVariables,
  others: readonly Service[],
): Result<Service, string> {
  const sources = environments.flatMap((environment) => parseVariables(env, { ...fileValues, ...environment }));
  if (address !== null) sources.unshift(['address', parseConnectionString(address)]);
  if (sources.length === 0) {
    const hint = envFiles.length > 0 ? `set it in ${envFiles.join(' or ')}` : 'set it, name its file with envFile';
    const unset = { message: `${env.join(' or ')} is not set`, hint: `${hint}, or add an address` };
    return ok({ name, env, addresses: [], sockets: [], fileValues, unset });
  }
  const addresses: Address[] = [];
  const sockets = new Set<string>();
  for (const [source, parsed] of sources) {
    if (!parsed.ok) return err(`services.${name}: invalid ${source}: ${parsed.error}`);
    for (const found of parsed.value.addresses) if (!hasAddress({ addresses }, found)) addresses.push(found);
    for (const socket of parsed.value.sockets) sockets.add(socket);
  }
  const twin = others.find((other) => addresses.some((own) => hasAddress(other, own)));
  if (twin !== undefined)
    return err(
      `services.${name}: ${twin.name} has the same address: declare one service, and list all variables in its env`,
    );
  return ok({ ...data, name, env, addresses, sockets: [...sockets], fileValues });
}

export function serviceParticipant({ name, env, addresses, shareData, isPrivate, isImplicit }: Service): Participant {
  const protocols = [...env.flatMap(protocolsOfVariable), ...addresses.map(({ port }) => protocolAtPort(port))];
  const isTool =
    shareData !== true && !isImplicit && !protocols.some(isStore) && addresses.every(({ host }) => isLocalhost(host));
  return {
    name,
    entry: name,
    addresses,
    isService: true,
    ...(isPrivate && { isPrivate }),
    ...(isImplicit && { isImplicit }),
    ...(isTool && !isPrivate && { isTool }),
  };
}

/** Returns a message for each service whose variables are not set. */
export function unsetServiceMessages(services: readonly Service[]): readonly string[] {
  return services.flatMap(({ name, unset }) => (unset ? `services.${name}: ${unset.message}: ${unset.hint}` : []));
}

/** Whether the variables of the service are not set, so that it cannot come up before the files are read again. */
export function isUnset({ address }: ServiceFacts): boolean {
  return address === '';
}

export function describeService(service: ServiceFacts): string {
  return isUnset(service) ? service.name : `${service.name} at ${service.address}`;
}

/** Lists the names that a process waits for, with the address and the error of each service. */
export function describeDependencies(names: readonly string[], services: readonly ServiceFacts[]): string {
  const describe = (name: string) => {
    const service = services.find((candidate) => candidate.name === name);
    return service === undefined ? name : `${describeService(service)} (${service.error})`;
  };
  return names.map(describe).join(', ');
}

export function hasAddress({ addresses }: Pick<Participant, 'addresses'>, address: Address): boolean {
  return addresses.some((own) => isSameAddress(own, address));
}

/** Returns the names of the variables that hold this address with its host. */
export function variablesWith(address: Address, environment: EnvironmentVariables): readonly string[] {
  return Object.entries(environment).flatMap(([name, value]) => {
    // DISPLAY=:1 has no host, and NO_PROXY is not a place to connect to.
    const parsed = value && /^\w.*[:=]/.test(value) && !/^no_proxy$/i.test(name) ? parseConnectionString(value) : null;
    return parsed?.ok && hasAddress(parsed.value, address) ? [name] : [];
  });
}

/**
 * Returns the variables of a service whose values change if its addresses are mapped. If the service names no
 * variables, these are all that hold one of its addresses.
 */
export function redirectedVariables(
  service: ServiceVariables,
  environment: EnvironmentVariables,
  map: (address: Address) => Address,
): Readonly<Record<string, string>> {
  const values = { ...service.fileValues, ...environment };
  const names =
    service.env.length > 0 ? service.env : service.addresses.flatMap((address) => variablesWith(address, values));
  const hostVariable = hostVariableOf(names, values);
  const redirected: Record<string, string> = {};
  for (const [name, parsed] of parseVariables(names, values)) {
    if (!parsed.ok || parsed.value.sockets.length > 0) continue;
    const moved = parsed.value.addresses.find((address) => map(address) !== address);
    if (moved === undefined) continue;
    redirected[name] = parsed.value.replace(map);
    if (hostVariable !== undefined) redirected[hostVariable] = map(moved).host;
  }
  return redirected;
}

function parseVariables(
  names: readonly string[],
  values: EnvironmentVariables,
): (readonly [name: string, parsed: Result<ConnectionString, string>])[] {
  const hostVariable = hostVariableOf(names, values);
  const host = hostVariable && values[hostVariable];
  return names.flatMap((name) => {
    const value = values[name];
    return value && name !== hostVariable ? [[name, parseConnectionString(value, host)] as const] : [];
  });
}

/** Returns the variable that holds only the host, as PGHOST does beside PGPORT. */
function hostVariableOf(names: readonly string[], values: EnvironmentVariables): string | undefined {
  if (!names.some((name) => /^\d+$/.test(values[name] ?? ''))) return undefined;
  return names.find((name) => /host/i.test(name) && /^(?!\d+$)[\w.-]+$/.test(values[name] ?? ''));
}
