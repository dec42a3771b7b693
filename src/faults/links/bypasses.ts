/** Finds the connections between participants that do not pass the relay, so that no fault at a call reaches them. */

import { unixPathsOf } from '../../base/system/proc-net.ts';
import { system } from '../../base/system/system.ts';
import { plainText } from '../../base/text/plain-text.ts';
import { storeOfSocket } from '../../supervisor/services/protocols.ts';
import type { Service } from '../../supervisor/services/service.ts';
import type { LauncherFacts } from '../proxy/tap/launchers.ts';
import { directLinks, type LinkEnd } from './direct-connections.ts';
import { isSocketOf, tcpAdvice } from './link-gaps.ts';

export interface Bypass {
  readonly caller: string;
  readonly server: string;
  /** Says what was seen, and how to change it. */
  readonly text: string;
}

/** Sees only the connections that are open now. `adviceFor` says how to reach a server through the relay. */
export async function tcpBypasses(
  processes: readonly LinkEnd[],
  services: readonly Service[],
  adviceFor: (server: string) => string,
): Promise<readonly Bypass[]> {
  const listeners = await system.listeners();
  const links = processes.flatMap(({ name: from }) =>
    [...processes, ...services].flatMap(({ name: to }) => (from === to ? [] : { from, to })),
  );
  const ports = new Set(listeners?.all.map(({ port }) => port));
  return directLinks(links, processes, services, ({ remotePort }) => listeners === null || ports.has(remotePort)).map(
    ({ from, to }) => ({
      caller: from,
      server: to,
      text: `${from} has a connection to ${to} that bypasses the relay: ${adviceFor(to)}`,
    }),
  );
}

/** Returns the unix sockets of other processes, services and known databases to which a tapped process has connected. */
export function unixBypasses(
  processes: readonly LinkEnd[],
  services: readonly Service[],
  launchers: readonly LauncherFacts[],
): readonly Bypass[] {
  const used = launchers.flatMap(({ name, unixPaths }) => unixPaths.map((path) => ({ caller: name, path })));
  if (used.length === 0) return [];
  const bound = processes.map(({ name, pids }) => ({ name, paths: unixPathsOf(pids()) }));
  return used.flatMap(({ caller, path }) => {
    const owner = bound.find(({ paths }) => paths.has(path));
    const service = owner === undefined ? services.find((declared) => isSocketOf(declared)({ path })) : undefined;
    const server = owner?.name ?? service?.name ?? storeOfSocket(path)?.schemes[0];
    if (server === undefined || server === caller) return [];
    const advice = service
      ? tcpAdvice(service)
      : `use TCP${owner ? '' : ', and declare the server under services in clusterctl.yaml'}`;
    return { caller, server, text: `${caller} reaches ${server} at the unix socket ${plainText(path)}: ${advice}` };
  });
}
