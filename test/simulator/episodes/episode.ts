/**
 * An episode follows the main part of a run, in a new cluster with etcd's default timing. It can therefore set tight
 * limits, and a change to it leaves the main part of every recorded seed as it is.
 */
import type { Random } from '../../../src/base/ports.ts';
import type { Some } from '../choices.ts';
import type { Cluster } from '../cluster.ts';
import { oneOf } from '../one-of.ts';
import { type Scenario, scenarioOf } from '../scenario.ts';
import { recoveryMs } from '../trials/recovery.ts';
import { Violation } from '../violation.ts';
import type { Machine } from '../world/machine.ts';
import { calmLinks } from '../world/network.ts';

export interface Episode {
  /** Returns the differences from `healthyScenario`. */
  settings(random: Random): Partial<Scenario>;
  /** `machines` are the founders, the leader first. Throws a Violation, or reports it to the cluster's checks. */
  play(cluster: Cluster, machines: Some<Machine>, random: Random): Promise<void>;
}

export const electionTimeoutMs = 1_000;

/** Returns the settings of a cluster with etcd's defaults, on healthy disks and links. */
export function healthyScenario(seed: number, members = 3): Scenario {
  return {
    ...scenarioOf(seed),
    members,
    release: '3.6',
    flags: [],
    elections: { heartbeatMs: 100, timeoutMs: electionTimeoutMs, preVote: true },
    raftLimits: undefined,
    disks: { syncMinMs: 1, syncMaxMs: 5 },
    links: { ...calmLinks, latencyMaxMs: 2, packs: true },
    faults: [],
    trial: null,
    segmentBytes: 65_536,
    databaseBytesMax: 64 * 1024 * 1024,
    hasLateOperations: false,
    hasSlowProcessors: false,
  };
}

/** Waits until all founders serve clients. Resolves to them, the leader first. */
export async function whenServing(cluster: Cluster): Promise<Some<Machine>> {
  const founders = cluster.founders();
  const isServing = (): boolean => founders.every(({ services }) => services !== null) && cluster.leader() !== null;
  await cluster.run(recoveryMs, isServing);
  const leader = cluster.leader();
  if (leader === null || !isServing()) throw new Violation('progress', 'a new cluster does not serve clients');
  return [leader, ...founders.filter((machine) => machine !== leader)];
}

/** Delays the messages on all links. */
export function addLatency({ machines, network }: Cluster, latencyMs: number): void {
  for (const from of machines) for (const to of machines) network.slow(from.number, to.number, latencyMs);
}

export function pick<T>(values: Some<T>, random: Random): T {
  return oneOf(values, random) ?? values[0];
}
