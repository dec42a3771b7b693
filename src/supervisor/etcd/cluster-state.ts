/**
 * Persists generated clusters: member names and ports in one small file, and member data beside that file. Members store each
 * other's ports, so the ports must survive a restart.
 */

import { randomBytes } from 'node:crypto';
import { existsSync, rmdirSync, rmSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { err, ok, type Result } from '../../base/result.ts';
import { addFolder, listedFolders } from '../folder-list.ts';
import { releasePort } from '../ports/claims.ts';
import {
  allocate,
  allocateFrom,
  checkPorts,
  chosenStep,
  claimProblem,
  firstPort,
  portProblem,
} from './cluster-ports.ts';
import { type ClusterStore, type Clusters, hasClusters, readClusters } from './clusters-file.ts';
import { dropFaultNote, removeAlarmNote, snapshotFolder, writeFaultNote } from './fault-notes.ts';
import { type GeneratedCluster, type MemberAddress, type PeerLinks, peerUrl } from './members.ts';

/** Which ports a new cluster gets. */
export interface PortOptions {
  /** The client port of the first member; the others follow, 10 apart. Null means any unreserved ports. */
  readonly first: number | null;
  /** The `start` of `portCandidates`. */
  readonly start: number;
  /** The folder that lists the state folders of this user (known-clusters.ts), or null if there is none. */
  readonly known: string | null;
}

const anyPorts: PortOptions = { first: null, start: 0, known: null };

/** Returns the folder that holds the data of a member. */
export function memberDataDir(stateDir: string, memberName: string): string {
  return join(stateDir, memberName);
}

/**
 * Loads `cluster` with these members, or creates the cluster with free ports and these links. The ports of the `starting`
 * members are free. An error includes the remedy.
 */
export async function loadOrCreateCluster(
  store: ClusterStore,
  cluster: string,
  memberNames: readonly string[],
  starting: readonly string[],
  peers: PeerLinks,
  portChoice = anyPorts,
): Promise<Result<GeneratedCluster, string>> {
  const { stateDir } = store;
  const hasNames = ({ members }: GeneratedCluster) => members.map(({ name }) => name).join() === memberNames.join();
  const own = store.own(cluster);
  if (portChoice.known !== null) addFolder(portChoice.known, stateDir);
  // `first` does not bind a cluster of the run, whose members may have moved.
  if (own !== undefined && hasNames(own)) return checkPorts(own, starting);
  const known = store.read();
  if (!known.ok) return known;

  const { kept, others } = oneOf(known.value, cluster);
  const taken = portsOf(others);
  if (kept !== undefined) {
    const keptNames = kept.members.map((member) => member.name);
    if (hasNames(kept)) {
      const first = kept.members[0]?.clientPort ?? null;
      if (portChoice.first === null || beginsAt(firstPort(portChoice.first, taken), kept)) {
        store.keep(cluster, kept);
        return checkPorts(kept, starting);
      }
      return err(
        `the first member of the cluster in ${stateDir} has client port ${first}: leave out --client-port, choose another --state-dir, ` +
          'or begin with empty data (--fresh)',
      );
    }
    // Members whose folders have been deleted still run.
    const isRunning = own !== undefined && (await portProblem(own, keptNames)) !== null;
    if (isRunning || keptNames.some((name) => existsSync(memberDataDir(stateDir, name)))) {
      return err(
        `the cluster in ${stateDir} has the members ${keptNames.join(', ')}, not ${memberNames.join(', ')}: ` +
          `start it with ${keptNames.length}, and then run clusterctl scale ${cluster}=${memberNames.length}; or ` +
          'choose another --state-dir, or begin with empty data (--fresh)',
      );
    }
  }
  const members =
    portChoice.first === null
      ? await allocate(memberNames, taken, portChoice.start, portsElsewhere(portChoice.known, stateDir))
      : await allocateFrom(portChoice.first, memberNames, taken);
  if (!members.ok) return members;

  const created = { token: newToken(cluster), members: members.value, peers };
  const written = store.save(cluster, created);
  return written.ok ? ok(created) : written;
}

/**
 * Deletes the data of a generated cluster's members, after telling `report` what will be deleted. The next start
 * creates a new cluster with these links at the same ports, unless `first` overrides the ports. On error, nothing is
 * deleted.
 */
export async function renewCluster(
  store: ClusterStore,
  cluster: string,
  peers: PeerLinks,
  first: PortOptions['first'],
  report: (message: string) => void,
): Promise<Result<void, string>> {
  const { stateDir } = store;
  const known = store.read();
  if (!known.ok) return known;
  const { kept, others } = oneOf(known.value, cluster);
  if (kept === undefined) return ok(undefined);
  const names = kept.members.map((member) => member.name);
  const problem = (await portProblem(kept, names)) ?? (await claimProblem(kept));
  if (problem !== null) return err(`nothing is deleted: ${problem}`);
  const members = await membersAt(first, kept.members, portsOf(others));
  if (!members.ok) return err(`nothing is deleted: ${members.error}`);
  const folders = names.flatMap((name) => recordsOf(stateDir, name)).filter((folder) => existsSync(folder));
  if (folders.length > 0) report(`deleting ${folders.join(', ')}`);
  for (const folder of folders) {
    rmSync(folder, { recursive: true });
    removeIfEmpty(dirname(folder));
  }
  for (const name of names) {
    dropFaultNote(memberDataDir(stateDir, name));
    removeAlarmNote(memberDataDir(stateDir, name));
    rmSync(snapshotFolder(memberDataDir(stateDir, name)), { recursive: true, force: true });
  }
  return store.save(cluster, { token: newToken(cluster), members: members.value, peers });
}

/** Gives a member free ports that are not `taken`, and saves the ports. Resolves to the member names of the member's cluster. */
export async function moveMember(
  store: ClusterStore,
  name: string,
  taken: ReadonlySet<number>,
  { start, known }: Omit<PortOptions, 'first'>,
): Promise<Result<readonly string[], string>> {
  const { stateDir } = store;
  const before = store.read();
  if (!before.ok) return before;
  const moved = await allocate(
    [name],
    new Set([...taken, ...portsOf(before.value)]),
    start,
    portsElsewhere(known, stateDir),
  );
  if (!moved.ok) return moved;
  // Another member may have moved meanwhile.
  const clusters = store.read();
  if (!clusters.ok) return clusters;
  const found = Object.entries(clusters.value).find(([, { members }]) =>
    members.some((member) => member.name === name),
  );
  if (found === undefined) return err(`no cluster in ${stateDir} has a member ${name}`);
  const [key, cluster] = found;
  const members = cluster.members.flatMap((member) => {
    const { originalClientPort = member.clientPort } = member;
    return member.name === name ? moved.value.map((address) => ({ ...address, originalClientPort })) : [member];
  });
  const written = store.save(key, { ...cluster, members });
  return written.ok ? ok(members.map((member) => member.name)) : written;
}

/** Adds a member to a saved cluster, marked as not yet joined. Resolves to the member's peer URL. */
export async function withNewMember(
  store: ClusterStore,
  cluster: string,
  name: string,
  portChoice: PortOptions,
): Promise<Result<string, string>> {
  const { stateDir } = store;
  const known = store.read();
  if (!known.ok) return known;
  const { kept } = oneOf(known.value, cluster);
  if (kept === undefined) return err(`${stateDir} no longer contains the cluster ${cluster}: restart the run`);
  const old = recordsOf(stateDir, name).find((folder) => existsSync(folder));
  if (old !== undefined) return err(`${old} contains the data of an earlier ${name}: move or delete the folder`);
  const taken = portsOf(known.value);
  // An earlier port may be free because its member has moved, and the clients of that member must not reach the new member.
  const found =
    portChoice.first === null
      ? await allocate([name], taken, portChoice.start, portsElsewhere(portChoice.known, stateDir))
      : await allocateFrom(portChoice.first + chosenStep * kept.members.length, [name], taken);
  const [member] = found.ok ? found.value : [];
  if (member === undefined)
    return found.ok ? err(`there are no free ports for ${name}: stop other clusters, and try again`) : found;
  const grown = { ...kept, members: [...kept.members, member] };
  writeFaultNote(memberDataDir(stateDir, name), { type: 'removed' });
  const written = store.save(cluster, grown);
  return written.ok ? ok(peerUrl(grown, member)) : written;
}

/** Deletes the last member of a cluster and the member's data. The member must have exited, and been removed from the cluster. */
export async function dropLastMember(store: ClusterStore, cluster: string): Promise<Result<void, string>> {
  const { stateDir } = store;
  const known = store.read();
  if (!known.ok) return known;
  const { kept } = oneOf(known.value, cluster);
  const last = kept?.members.at(-1);
  if (kept === undefined || last === undefined)
    return err(`${stateDir} no longer contains the cluster ${cluster}: restart the run`);
  const dataDir = memberDataDir(stateDir, last.name);
  for (const folder of recordsOf(stateDir, last.name)) rmSync(folder, { recursive: true, force: true });
  removeIfEmpty(dataDir);
  const written = store.save(cluster, { ...kept, members: kept.members.slice(0, -1) });
  if (written.ok) dropFaultNote(dataDir);
  await releasePort(last.clientPort);
  return written;
}

/** Returns the members with the requested ports. The members are unchanged if `first` is null or already matches. */
async function membersAt(
  first: PortOptions['first'],
  members: readonly MemberAddress[],
  taken: ReadonlySet<number>,
): Promise<Result<readonly MemberAddress[], string>> {
  if (first === null || firstPort(first, taken) === members[0]?.clientPort) return ok(members);
  const names = members.map(({ name }) => name);
  const moved = await allocateFrom(first, names, taken);
  // The start that follows claims the ports again.
  if (moved.ok) await Promise.all(moved.value.map(({ clientPort }) => releasePort(clientPort)));
  return moved;
}

/**
 * Whether the first member has this client port, or had the port before the member moved. Files of 0.8.0 have no
 * `originalClientPort`, but there a member that has not moved shows where the cluster began.
 */
function beginsAt(port: number, { members }: GeneratedCluster): boolean {
  return members.some((member, at) => [member.clientPort, member.originalClientPort].includes(port + chosenStep * at));
}

function oneOf(clusters: Clusters, name: string): { kept: GeneratedCluster | undefined; others: Clusters } {
  const others = Object.fromEntries(Object.entries(clusters).filter(([other]) => other !== name));
  return { kept: Object.hasOwn(clusters, name) ? clusters[name] : undefined, others };
}

/** Includes the ports that members have left, so that `--client-port` keeps its meaning for the folder's other clusters. */
function portsOf(clusters: Clusters): ReadonlySet<number> {
  const members = Object.values(clusters).flatMap((cluster) => cluster.members);
  return new Set(
    members.flatMap(({ clientPort, peerPort, originalClientPort = clientPort }) => [
      clientPort,
      peerPort,
      originalClientPort,
    ]),
  );
}

/** Returns the folders that a member owns: its data and its self-signed certificates. The member owns no sibling of these folders. */
function recordsOf(stateDir: string, memberName: string): string[] {
  return ['member', 'fixtures'].map((folder) => join(memberDataDir(stateDir, memberName), folder));
}

function removeIfEmpty(folder: string): void {
  try {
    rmdirSync(folder);
  } catch {
    // The folder has other files, so it stays.
  }
}

function newToken(cluster: string): string {
  return `${cluster}-${randomBytes(4).toString('hex')}`;
}

/** Returns the ports of the clusters in other folders, whether those clusters run or not. */
function portsElsewhere(known: string | null, stateDir: string): ReadonlySet<number> {
  const isOwn = (folder: string) => folder === resolve(stateDir);
  const listed = known === null ? [] : listedFolders(known, (folder) => isOwn(folder) || hasClusters(folder));
  const folders = listed.filter((folder) => !isOwn(folder));
  return new Set(
    folders.flatMap((folder) => {
      const read = readClusters(folder);
      return read.ok ? [...portsOf(read.value)] : [];
    }),
  );
}
