/** Who takes part in a scenario, and who calls whom. Pure. */
import type { EtcdUse } from '../faults/model/etcd-use.ts';
import type { CallFacts, UndeclaredAddress } from '../supervisor/observe/model.ts';
import { groupOf, type Participant } from '../supervisor/participant.ts';

export interface Topology {
  readonly participants: readonly Participant[];
  /** The names of the processes that are not meant to run during the steps. */
  readonly tasks: readonly string[];
  /** Every call that has passed the relay since the start. Only a scenario without faults has `hasWritten`. */
  readonly calls: readonly CallFacts[];
  /** Only a scenario with `awaitEtcd` has this field. */
  readonly etcdUses?: readonly EtcdUse[];
  /** The members of declared clusters that have a UDP socket. Only a scenario without faults has this field. */
  readonly udpUsers?: readonly string[];
  /** The processes that keep no connection between requests, unlike their server in production. */
  readonly developmentServers?: readonly string[];
}

/** A topology as the result of a scenario has it. `processes` is a summary for other programs. */
export interface ReportedTopology extends Topology {
  /** Present if the run had no tap, and gave the members of a declared cluster relay ports for their peers. */
  readonly hasOwnAddresses?: true;
  readonly undeclared?: readonly UndeclaredAddress[];
  /** Present if no step is a fault. */
  readonly openFiles?: readonly OpenFile[];
  /** Present if no step is a fault, and a container holds data that outlives the run. */
  readonly containerData?: readonly ContainerData[];
  /** The files and folders of which the run had copies. Only a run without faults has this field. */
  readonly copiedPaths?: readonly string[];
  /** The processes with `shareData`. Only a run without faults has this field. */
  readonly sharingData?: readonly string[];
  readonly processes: readonly {
    readonly name: string;
    readonly group: string;
    readonly type: 'etcd' | 'member' | 'service' | 'task';
    readonly cwd: string;
    readonly hasReadyCheck: boolean;
    readonly port: number | null;
    readonly dependsOn: readonly string[];
  }[];
}

/** A file outside the state folder that a process has open for writing. */
export interface OpenFile {
  readonly process: string;
  readonly path: string;
}

/** A container that the engine keeps, a named volume, or a folder outside the state folder, of which `name` is the path. */
export interface ContainerData {
  readonly process: string;
  readonly type: 'container' | 'volume' | 'folder';
  readonly name: string;
  /** Present if a second run would be refused while this run has the volume or folder. */
  readonly isExclusive?: true;
  /** Present on a container that keeps data in volumes of its own. */
  readonly hasVolumes?: true;
}

export function peersIn({ participants }: Topology, group: string): readonly Participant[] {
  return participants.filter((participant) => groupOf(participant) === group);
}

export function groupsOf(participants: readonly Participant[]): readonly string[] {
  return [...new Set(participants.map(groupOf))];
}

/** Returns the other participants that `caller` has called. */
export function calledBy({ participants, calls }: Topology, caller: string): readonly Participant[] {
  const servers = new Set(calls.flatMap((call) => (call.caller === caller ? call.server : [])));
  return participants.filter(({ name }) => name !== caller && servers.has(name));
}

/** Returns the working folder of a process of the application. Undefined for a member of a cluster. */
export function projectFolderOf(
  name: string,
  topology: Pick<ReportedTopology, 'processes'> | undefined,
): string | undefined {
  return topology?.processes.find((process) => process.name === name && process.type === 'service')?.cwd;
}
