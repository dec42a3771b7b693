/** Finds ports for the members of generated clusters, and keeps them from other supervisors. */

import { err, ok, type Result } from '../../base/result.ts';
import { system } from '../../base/system/system.ts';
import { portMax } from '../plan.ts';
import { claimPort, releasePort } from '../ports/claims.ts';
import { holderText } from '../ports/holder.ts';
import { type GeneratedCluster, type MemberAddress, portCandidates } from './members.ts';

/** The distance between the client ports of members whose ports were chosen by the user. */
export const chosenStep = 10;

/** Returns a cluster's first client port in the folder's range at `start`, avoiding the folder's other clusters. */
export function firstPort(start: number, taken: ReadonlySet<number>): number {
  return taken.has(start) ? firstPort(start + chosenStep, taken) : start;
}

/** Returns members at the ports from `first` on. The error says which port they cannot have. */
export async function allocateFrom(
  first: number,
  names: readonly string[],
  taken: ReadonlySet<number>,
): Promise<Result<readonly MemberAddress[], string>> {
  const clientPort = firstPort(first, taken);
  const members = names.map((name, at) => ({
    name,
    clientPort: clientPort + chosenStep * at,
    peerPort: clientPort + chosenStep * at + 1,
  }));
  for (const { name, clientPort, peerPort } of members) {
    for (const port of [clientPort, peerPort]) {
      const isPort = port > 0 && port <= portMax;
      const problem = !isPort ? 'out of range' : (await isFree(port)) ? null : `in use${holderText(port)}`;
      if (problem !== null) return err(`port ${port} for ${name} is ${problem}: choose another --client-port`);
    }
    if (!(await claimPort(clientPort)))
      return err(`port ${clientPort} for ${name} is reserved by a running cluster: choose another --client-port`);
  }
  return ok(members);
}

/** Finds free ports for new members. Ports of clusters in other folders are used only if there are no others left. */
export async function allocate(
  names: readonly string[],
  taken: ReadonlySet<number>,
  portStart: number,
  elsewhere: ReadonlySet<number>,
): Promise<Result<readonly MemberAddress[], string>> {
  const candidates = [...portCandidates(portStart)];
  const isElsewhere = ({ clientPort, peerPort }: { readonly clientPort: number; readonly peerPort: number }) =>
    elsewhere.has(clientPort) || elsewhere.has(peerPort);
  const members: MemberAddress[] = [];
  for (const { clientPort, peerPort } of [
    ...candidates.filter((candidate) => !isElsewhere(candidate)),
    ...candidates.filter(isElsewhere),
  ]) {
    const name = names[members.length];
    if (name === undefined) break;
    if (taken.has(clientPort) || taken.has(peerPort)) continue;
    // Claim before testing: a test bind would keep a member that is just starting from listening.
    if (!(await claimPort(clientPort))) continue;
    const areFree = await Promise.all([clientPort, peerPort].map(isFree));
    if (areFree.every((isOne) => isOne)) members.push({ name, clientPort, peerPort });
    else await releasePort(clientPort);
  }
  return members.length === names.length
    ? ok(members)
    : err(`no free ports for ${names.length} members below 32768: stop other clusters, or set --client-port`);
}

/** Claims the ports of a cluster, unless a member that is `starting` cannot listen on its own. */
export async function checkPorts(
  cluster: GeneratedCluster,
  starting: readonly string[],
): Promise<Result<GeneratedCluster, string>> {
  const problem = await portProblem(cluster, starting);
  if (problem !== null) return err(problem);
  // If the cluster runs already, its ports are claimed and stay so.
  await Promise.all(cluster.members.map(({ clientPort }) => claimPort(clientPort)));
  return ok(cluster);
}

/** Returns null if these members can listen on their ports, else the reason. */
export async function portProblem({ members }: GeneratedCluster, starting: readonly string[]): Promise<string | null> {
  for (const { name, clientPort, peerPort } of members) {
    if (!starting.includes(name)) continue;
    for (const port of [clientPort, peerPort]) {
      if (await isFree(port)) continue;
      return `port ${port} of ${name} is in use${holderText(port)}: is this cluster running already? Otherwise choose another --state-dir`;
    }
  }
  return null;
}

/** Returns null unless the cluster of a living supervisor has these ports. All of its members may be down. */
export async function claimProblem({ members }: GeneratedCluster): Promise<string | null> {
  const ports = members.map(({ clientPort }) => clientPort);
  const isOurs = await Promise.all(ports.map(claimPort));
  await Promise.all(ports.map((port, at) => (isOurs[at] === true ? releasePort(port) : null)));
  const taken = ports.find((_, at) => isOurs[at] === false);
  return taken === undefined
    ? null
    : `port ${taken} is reserved by a running cluster: stop that run, or choose another --state-dir`;
}

/** True if a member can have the port on the loopback address right now. */
async function isFree(port: number): Promise<boolean> {
  return (await system.listenError('127.0.0.1', port)) === null;
}
