/**
 * Names the private servers that no file declares. A name has the port of development's server, as in `redis-7001`, unless that is the
 * default. So a scenario can name the server in a fault before the first call has shown it. Pure.
 */
import type { Address } from '../../supervisor/participant.ts';
import { portMax } from '../../supervisor/plan.ts';
import { protocolOfScheme } from '../../supervisor/services/protocols.ts';
import { hasAddress, type Service } from '../../supervisor/services/service.ts';
import { type PlannedRun, testsApplication } from './tests-application.ts';

/** The first schemes of the stores that get a private server. */
export const privateSchemes = ['postgres', 'mysql', 'redis'] as const;

/** `address` is null for a server that has only a unix socket. */
export function implicitName(scheme: string, address: Address | null, plan: PlannedRun): string {
  const isDefault = address?.port === protocolOfScheme(scheme)?.port && !takenNames(plan).has(scheme);
  return isDefault ? scheme : `${scheme}-${address?.port ?? 'socket'}`;
}

export function implicitService(name: string, addresses: readonly Address[]): Service {
  return { name, env: [], addresses, sockets: [], fileValues: {}, isImplicit: true };
}

/** Returns a service for each such name in the planned faults of a test. */
export function faultedServices(plan: PlannedRun, declared: readonly Service[]): readonly Service[] {
  if (plan.options.plannedFaults.length === 0 || !testsApplication(plan)) return [];
  const taken = takenNames(plan);
  const pattern = new RegExp(`"((${privateSchemes.join('|')})(?:-([1-9]\\d{0,4}|socket))?)"`, 'g');
  const services = new Map<string, Service>();
  for (const [, name = '', scheme = '', suffix] of JSON.stringify(plan.options.plannedFaults).matchAll(pattern)) {
    const address = { host: 'localhost', port: Number(suffix ?? protocolOfScheme(scheme)?.port) };
    if (taken.has(name) || address.port > portMax || declared.some((service) => hasAddress(service, address))) continue;
    services.set(name, implicitService(name, suffix === 'socket' ? [] : [address]));
  }
  return [...services.values()];
}

function takenNames({ planned, config }: PlannedRun): ReadonlySet<string> {
  return new Set([
    ...planned.all.flatMap(({ name, entry }) => [name, entry]),
    ...[...config.services, ...config.clusters].map(({ name }) => name),
    ...config.groups.keys(),
  ]);
}
