/** Finds TCP connections between two participants that do not pass the relay. */

import type { Connection } from '../../base/system/api.ts';
import { withDescendants } from '../../base/system/process-tree.ts';
import { system } from '../../base/system/system.ts';
import { type Address, type Participant, testCaller } from '../../supervisor/participant.ts';
import { isLocalhost } from '../../supervisor/services/connection-string.ts';
import type { Link } from '../model/link-backend.ts';
import type { ProcessHandle } from '../model/processes.ts';

export type LinkEnd = Pick<ProcessHandle, 'name' | 'pids' | 'containers'>;

/** Returns the descendants of the test's own process as one end of a link. This process may be among them, and is left out. */
export function testEnd(pid: number | undefined, includesItself: boolean): LinkEnd {
  const pids = (): readonly number[] =>
    pid === undefined ? [] : withDescendants([pid], system.processes(), process.pid).slice(includesItself ? 0 : 1);
  return { name: testCaller, pids };
}

/**
 * Returns the links that have such a connection now. Takes some milliseconds. Between two processes, `counts` gets the
 * end of the connection at `from`.
 */
export function directLinks(
  links: readonly Link[],
  processes: readonly LinkEnd[],
  services: readonly Pick<Participant, 'name' | 'addresses'>[],
  counts = (_end: Connection) => true,
): readonly Link[] {
  const meant = processes.filter(({ name }) => links.some(({ from, to }) => name === from || name === to));
  const owners = new Map(meant.flatMap(({ name, pids }) => pids().map((pid) => [pid, name] as const)));
  const ends = system.connections([...owners.keys()]);
  const endsOf = (name: string) => ends.filter(({ pid }) => owners.get(pid) === name);
  const isDirect = ({ from, to }: Link) => {
    const theirs = new Set(endsOf(to).map(({ localPort, remotePort }) => `${remotePort} ${localPort}`));
    return endsOf(from)
      .filter(counts)
      .some(({ localPort, remotePort }) => theirs.has(`${localPort} ${remotePort}`));
  };
  const published = meant.map(({ name, containers }) => ({ name, addresses: containers?.addresses() ?? [] }));
  const callsService = (caller: string, server: string) =>
    [...services, ...published]
      .flatMap(({ name, addresses }) => (name === server ? addresses : []))
      .some((address) => endsOf(caller).some((connection) => leadsTo(address, connection)));
  return links.filter((link) => isDirect(link) || callsService(link.from, link.to) || callsService(link.to, link.from));
}

/** The name of another host is not resolved, so any connection to its port counts. */
function leadsTo({ host, port }: Address, { remoteHost, remotePort }: Connection): boolean {
  return remotePort === port && (!isLocalhost(host) || isLocalhost(remoteHost));
}
