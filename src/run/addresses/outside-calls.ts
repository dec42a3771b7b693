/** Finds the open connections from the processes of a run to servers outside it. */
import type { EnvironmentTable } from '../../base/system/api.ts';
import { system } from '../../base/system/system.ts';
import { sharedTable } from '../../supervisor/process/parts.ts';
import type { SupervisedProcess } from '../../supervisor/process/process.ts';
import { isLocalhost } from '../../supervisor/services/connection-string.ts';
import { isOfThisMachine } from '../../supervisor/services/network.ts';
import type { OutsideCall } from '../../supervisor/services/undeclared.ts';

/** Takes tens of milliseconds. */
export async function openOutsideCalls(processes: readonly SupervisedProcess[]): Promise<readonly OutsideCall[]> {
  const listeners = await system.listeners();
  if (listeners === null) return [];
  const callers = namesByPid(processes, sharedTable());
  // The relay is a thread of this process.
  const pids = [process.pid, ...callers.keys()];
  const connections = system.connections(pids);
  const listening = new Set(pids.flatMap((pid) => listeners.of(pid).map(({ port }) => port)));
  const ownPorts = new Set([...listening, ...connections.map(({ localPort }) => localPort)]);
  return connections.flatMap(({ pid, localPort, remoteHost: host, remotePort: port }) => {
    const caller = callers.get(pid);
    const isInside = ownPorts.has(port) && isOfThisMachine(host);
    return caller === undefined || isInside || listening.has(localPort) ? [] : [{ caller, host, port }];
  });
}

/**
 * Leaves out the calls to ports of this machine on which nothing listens. A connection stays half-open if its server has
 * died during a cut, and the relay has closed that server's port.
 */
export async function servedCalls(calls: readonly OutsideCall[]): Promise<readonly OutsideCall[]> {
  const served = new Set(await system.listening(calls.map(({ port }) => port)));
  return calls.filter(({ host, port }) => served.has(port) || !(isLocalhost(host) || isOfThisMachine(host)));
}

/** Resolves to all open connections of these processes, also to each other. Does not block on macOS. */
export async function openCalls(processes: readonly SupervisedProcess[]): Promise<readonly OutsideCall[]> {
  const callers = namesByPid(processes, await system.environments());
  const connections = callers.size === 0 ? [] : ((await system.connectionsAndAttempts([...callers.keys()])) ?? []);
  return connections.map(({ pid, remoteHost: host, remotePort: port }) => ({
    caller: callers.get(pid) ?? '',
    host,
    port,
  }));
}

export function namesByPid(
  processes: readonly SupervisedProcess[],
  table: EnvironmentTable,
): ReadonlyMap<number, string> {
  return new Map(
    processes.flatMap(({ spec, group, isDown }) =>
      isDown ? [] : (group?.findParts(table) ?? []).map((pid) => [pid, spec.name] as const),
    ),
  );
}
