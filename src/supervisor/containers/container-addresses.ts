/** Finds the ports of the host that lead to the containers of a process. Pure. */
import type { Address, Participant } from '../participant.ts';
import type { ProcessSpec } from '../process/spec.ts';
import { serverAddresses } from '../ready/checked-addresses.ts';
import { type Container, traitsOf } from './container.ts';

/** The engine does not know the ports of a container on the host's network, so those of the process's settings count. */
export function containerAddresses(containers: readonly Container[], spec: ProcessSpec): readonly Address[] {
  const expected = containers.some(({ hasHostNetwork }) => hasHostNetwork) ? serverAddresses(spec) : [];
  return [
    ...containers.flatMap(({ published }) => published),
    ...[...new Set(expected.map(({ port }) => port))].map((port) => ({ host: 'localhost', port })),
  ];
}

/** Returns the row of a process in the inventory, with its containers and their addresses. */
export function withContainers(spec: ProcessSpec, containers: readonly Container[]): Participant {
  const { participant } = spec;
  if (containers.length === 0 || participant.process === undefined) return participant;
  return {
    ...participant,
    addresses: [...participant.addresses, ...containerAddresses(containers, spec)],
    process: { ...participant.process, containers: containers.map(traitsOf) },
  };
}
