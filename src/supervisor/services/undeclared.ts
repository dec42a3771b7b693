/** Lists the addresses outside a run that its processes call, with the lines that would declare them. Pure. */
import type { UndeclaredAddress } from '../observe/model.ts';
import type { Address, Participant } from '../participant.ts';
import type { ProcessSpec } from '../process/spec.ts';
import { formatAddress, isLocalhost, isSameAddress } from './connection-string.ts';
import { protocolAtPort } from './protocols.ts';
import { hasAddress, variablesWith } from './service.ts';

export interface OutsideCall extends Address {
  readonly caller: string;
}

/** Further addresses are not listed. */
const listedMax = 20;

export function undeclaredAddresses(
  calls: readonly OutsideCall[],
  participants: readonly Participant[],
  specs: readonly Pick<ProcessSpec, 'name' | 'env'>[],
): readonly UndeclaredAddress[] {
  const taken = new Set(participants.flatMap(({ name, entry }) => [name, entry]));
  const listed = new Map<string, UndeclaredAddress>();
  for (const call of calls) {
    const address = formatAddress(isLocalhost(call.host) ? { ...call, host: 'localhost' } : call);
    if (listed.size === listedMax) break;
    if (listed.has(address) || participants.some((participant) => hasAddress(participant, call))) continue;
    const callers = [...new Set(calls.flatMap((other) => (isSameAddress(other, call) ? other.caller : [])))];
    const variables = specs.flatMap(({ name, env }) => (callers.includes(name) ? variablesWith(call, env) : []));
    const base = protocolAtPort(call.port)?.schemes[0] ?? `port-${call.port}`;
    let name = base;
    for (let number = 2; taken.has(name); number++) name = `${base}-${number}`;
    taken.add(name);
    const declaration = `${name}: ${settingText(address, [...new Set(variables)])}`;
    listed.set(address, { address, callers, declaration });
  }
  return [...listed.values()];
}

export function undeclaredLines(undeclared: readonly UndeclaredAddress[]): readonly string[] {
  if (undeclared.length === 0) return [];
  return [
    'Faults do not reach these addresses until clusterctl.yaml declares them:',
    'services:',
    ...undeclared.map(
      ({ address, callers, declaration }) => `  ${declaration}  # ${address}, called by ${callers.join(', ')}`,
    ),
  ];
}

function settingText(address: string, variables: readonly string[]): string {
  if (variables.length === 0) return address.startsWith('[') ? `'${address}'` : address;
  return `{ env: ${variables.length === 1 ? variables.join() : `[${variables.join(', ')}]`} }`;
}
