/** Finds what a fault on the relay's links leaves untouched, so that the fault can say it. */

import { basename } from 'node:path';
import { filesOf, isHidden } from '../../base/system/proc.ts';
import { udpSockets, unixPathsOf } from '../../base/system/proc-net.ts';
import { system } from '../../base/system/system.ts';
import { plainText } from '../../base/text/plain-text.ts';
import { formatAddress, isLocalhost } from '../../supervisor/services/connection-string.ts';
import { protocolAtPort } from '../../supervisor/services/protocols.ts';
import type { Service } from '../../supervisor/services/service.ts';
import type { LinkRule } from '../model/link-backend.ts';
import { endsOf } from '../model/link-resolver.ts';
import type { ProcessHandle } from '../model/processes.ts';
import { isComplete, type LauncherFacts } from '../proxy/tap/launchers.ts';

/** A process at one end of a link. */
interface End {
  readonly name: string;
  readonly pids: readonly number[];
  /** Empty unless it runs under the tap. The clients of a scenario can have further launchers under its name. */
  readonly launchers: readonly LauncherFacts[];
}

const stillReaches = 'still reaches';

/** Whether a clause of `gapsOf` is about a connection that was seen. The other clauses say what a fault may miss. */
export function isSeenGap(clause: string): boolean {
  return clause.includes(` ${stillReaches} `);
}

/** Returns a clause for each gap. Skips stopped processes, and members, which use only TCP. Takes milliseconds. */
export function gapsOf(
  rules: readonly LinkRule[],
  processes: readonly Pick<ProcessHandle, 'name' | 'pids' | 'endpoint' | 'containers'>[],
  launchers: readonly LauncherFacts[],
  services: readonly Service[],
): string[] {
  const names = endsOf(rules);
  const ends = processes
    .filter(({ name, endpoint }) => endpoint === null && names.includes(name))
    .map(({ name, pids }) => ({
      name,
      pids: pids(),
      launchers: launchers.filter((launcher) => launcher.name === name),
    }))
    .filter(({ pids }) => pids.length > 0);
  return [
    ...processes.flatMap(({ name, containers }) =>
      names.includes(name) && containers?.states().length
        ? `connections that the containers of ${name} open are not hit`
        : [],
    ),
    ...datagramGaps(rules, ends),
    ...multicastGaps(rules, ends),
    ...ends.flatMap((end) => [...unixGaps(end, rules, ends), ...hiddenGaps(end)]),
    ...services.flatMap((service) => (names.includes(service.name) ? serviceGaps(service, ends) : [])),
  ];
}

function datagramGaps(rules: readonly LinkRule[], ends: readonly End[]): string[] {
  const isOpen = ({ from, to, cut }: LinkRule) => {
    const both = ends.filter(({ name }) => name === from || name === to);
    return both.length === 2 && !(cut && both.every(({ launchers }) => isComplete(launchers, 'udp')));
  };
  const open = new Set(rules.filter(isOpen).map(({ to }) => to));
  const exposed = ends.filter(({ name }) => open.has(name));
  const users = system.udpUsers(exposed.flatMap(({ pids }) => pids));
  const receivers = exposed.filter(({ pids }) => pids.some((pid) => users.includes(pid)));
  return receivers.length === 0 ? [] : [`UDP to ${receivers.map(({ name }) => name).join(', ')} is not hit`];
}

/** The kernel does not list a multicast group's sockets, but on one machine they are bound to one address. */
function multicastGaps(rules: readonly LinkRule[], ends: readonly End[]): string[] {
  const tapped = ends.filter(({ launchers }) => launchers.length > 0);
  const owners = new Map(tapped.flatMap(({ name, pids }) => pids.flatMap(filesOf).map((file) => [file, name])));
  const sockets = udpSockets().filter(({ file }) => owners.has(file));
  const bound = new Set(sockets.map(({ file, local }) => `${owners.get(file)} ${local}`));
  const shared = sockets.find(({ file, local }) =>
    rules.some(({ from, to }) => to === owners.get(file) && bound.has(`${from} ${local}`)),
  );
  return shared === undefined ? [] : [`multicast and broadcast to UDP port ${shared.localPort} are not hit`];
}

function unixGaps(server: End, rules: readonly LinkRule[], ends: readonly End[]): string[] {
  if (server.launchers.length === 0) return [];
  const others = rules.flatMap(({ from, to }) => (from === server.name ? to : to === server.name ? from : []));
  const paths = unixPathsOf(server.pids);
  return ends.flatMap(({ name, launchers }) => {
    const path = others.includes(name)
      ? launchers.flatMap(({ unixPaths }) => unixPaths).find((used) => paths.has(used))
      : undefined;
    return path === undefined ? [] : `${name} ${stillReaches} ${server.name} at the unix socket ${plainText(path)}`;
  });
}

function serviceGaps(service: Service, ends: readonly End[]): string[] {
  const { name, sockets } = service;
  const used = ends.flatMap((end) =>
    end.launchers.flatMap(({ unixPaths }) => unixPaths.map((path) => ({ caller: end.name, path }))),
  );
  const missed = used.length === 0 ? undefined : used.find(isSocketOf(service));
  if (missed !== undefined)
    return [
      `${missed.caller} ${stillReaches} ${name} at the unix socket ${plainText(missed.path)}: ${tcpAdvice(service)}`,
    ];
  return sockets.length === 0 ? [] : [`connections to the unix socket of ${name} are not hit: ${tcpAdvice(service)}`];
}

/** The sockets of another user's server cannot be listed, so they are recognised by a port or protocol in the path. */
export function isSocketOf({ addresses }: Service): (socket: { readonly path: string }) => boolean {
  const holders = addresses.flatMap(({ port }) => system.portHolder(port)?.pid ?? []);
  // This process holds the port of a private server, whose sockets lead through the relay.
  const owned = unixPathsOf(holders.filter((pid) => pid !== process.pid));
  const marks = addresses.flatMap(({ port }) => [String(port), ...(protocolAtPort(port)?.schemes ?? [])]);
  return ({ path }) => owned.has(path) || marks.some((mark) => basename(path).includes(mark));
}

/** Says how a process reaches a service over TCP. */
export function tcpAdvice({ addresses: [address], env }: Service): string {
  // MySQL's clients take `localhost` to mean the socket.
  const where = address && formatAddress(isLocalhost(address.host) ? { ...address, host: '127.0.0.1' } : address);
  return `use TCP, with ${where ?? 'a host and a port'} in ${env.join(' and ') || "the application's configuration"}`;
}

function hiddenGaps({ name, pids, launchers }: End): string[] {
  const hidden = launchers.length === 0 ? undefined : pids.find(isHidden);
  if (hidden === undefined) return [];
  const seesTcp = launchers.every(({ sharesSockets }) => sharesSockets);
  if (seesTcp && udpSockets().length === 0) return [];
  return [`the tap cannot see process ${hidden} of ${name}, and may miss its ${seesTcp ? 'datagrams' : 'connections'}`];
}
