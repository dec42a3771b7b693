/**
 * Checks that writes succeed while one or two faults last: see "Progress" in docs/internals/invariants.md. Latency, narrow
 * links, a slow database and disk calls of 50 ms must also cause no election.
 */

import { quorumOf } from '../../../src/base/algorithms/quorum.ts';
import type { Random } from '../../../src/base/ports.ts';
import type { Some } from '../choices.ts';
import type { Cluster } from '../cluster.ts';
import { link } from '../trials/links.ts';
import { Violation } from '../violation.ts';
import type { Machine } from '../world/machine.ts';
import type { IoCall } from '../world/slow-io.ts';
import { addLatency, type Episode, electionTimeoutMs, pick } from './episode.ts';

/** A stall takes one timeout to notice, a lost quorum up to two, an election timer up to two, and messages the rest. */
const progressTimeouts = 7;
/** Randomized timers may split the votes several times in a row. Each further term extends the limit, up to a point. */
const timeoutsPerTerm = 3;
const extraTermsMax = 10;
const writeIntervalMs = 500;
const allCalls: readonly IoCall[] = ['read', 'write', 'sync'];

interface FaultContext {
  readonly cluster: Cluster;
  readonly random: Random;
  readonly target: Machine;
  /** A minority of the members, without the target. */
  readonly peers: readonly Machine[];
}

/** Each function starts a fault, and returns its description. */
const faults = {
  latency: ({ cluster, random }) => {
    const latencyMs = pick([20, 50, 100, 200], random);
    addLatency(cluster, latencyMs);
    return `all links take ${latencyMs} ms`;
  },
  narrowLinks: ({ cluster }) => {
    cluster.network.bandwidth = { bytesPerMs: 2, queueBytesMax: 65_536 };
    return 'all links are narrow';
  },
  slowDisk: ({ target }) => {
    target.slowIo.add({ calls: allCalls, delayMs: 50, sparesLog: false });
    return `the disk of ${target.name} is slow`;
  },
  slowDatabase: ({ target }) => {
    target.slowIo.add({ calls: ['write'], delayMs: 2 * electionTimeoutMs, sparesLog: true });
    return `the database of ${target.name} is slow`;
  },
  hungDisk: ({ target, random }) => {
    const syncsInBackground = random.below(4) > 0;
    const calls = syncsInBackground ? (['sync'] as const) : allCalls;
    target.slowIo.add({ calls, delayMs: Number.POSITIVE_INFINITY, sparesLog: false, syncsInBackground });
    return `the disk of ${target.name} hangs`;
  },
  cut: ({ cluster, target, peers }) => {
    link(cluster, target, peers, false);
    return `${target.name} is cut off from ${namesOf(peers)}`;
  },
  oneWayCut: ({ cluster, target, peers, random }) => {
    const isOutgoing = random.below(2) === 0;
    const others = random.below(2) === 0 ? peers : cluster.founders().filter((machine) => machine !== target);
    for (const { number } of others) {
      if (isOutgoing) cluster.network.cut(target.number, number);
      else cluster.network.cut(number, target.number);
    }
    return `${target.name} cannot ${isOutgoing ? 'send to' : 'hear'} ${namesOf(others)}`;
  },
  kill: ({ cluster, target }) => {
    cluster.kill(target, false);
    return `${target.name} is down`;
  },
} satisfies Record<string, (context: FaultContext) => string>;

type FaultName = keyof typeof faults;

/** These must not cause an election. */
const mild: Some<FaultName> = ['latency', 'narrowLinks', 'slowDisk', 'slowDatabase'];
/** Most pairs have one fault of a machine, and one of the network. */
const ofMachines: Some<FaultName> = ['hungDisk', 'hungDisk', 'hungDisk', 'slowDisk', 'slowDatabase', 'kill'];
const ofNetwork: Some<FaultName> = ['cut', 'cut', 'oneWayCut', 'latency', 'narrowLinks'];

export const lastingFaults: Episode = {
  settings: (random) => ({
    members: pick([3, 5], random),
    flags: ['--backend-batch-interval=1s'],
    hasQuickSyncs: true,
    unplannedDelayMs: 1_000,
  }),

  async play(cluster, machines, random) {
    const anyFault = (): FaultName => pick([...ofMachines, ...ofNetwork], random);
    const mixedPair = [pick(ofNetwork, random), pick(ofMachines, random)];
    const names = pick([[anyFault()], [anyFault(), anyFault()], mixedPair, mixedPair], random);
    const broken = new Set<Machine>();
    const blocked = new Set<Machine>();
    const descriptions = names.map((name) => {
      const hitsLeader = random.below(4) < (ofNetwork.includes(name) ? 3 : 1);
      const target = hitsLeader ? machines[0] : pick(machines, random);
      const peers = machines.filter((machine) => machine !== target);
      while (peers.length >= quorumOf(machines.length)) peers.splice(random.below(peers.length), 1);
      if (name === 'hungDisk' || name === 'kill') broken.add(target);
      if (name === 'slowDatabase' && cluster.recovery === 'etcd') blocked.add(target);
      return faults[name]({ cluster, random, target, peers });
    });
    const situation = descriptions.join(' and ');
    cluster.tell(null, () => situation);
    const working = machines.filter((machine) => !broken.has(machine));
    if (!hasClique(cluster, working, quorumOf(machines.length))) return;
    const term = newestTerm(cluster);
    // The first writes may succeed before a fault has had its full effect.
    const endMs = cluster.world.nowMs + 4 * electionTimeoutMs;
    while (cluster.world.nowMs < endMs && cluster.checks.violation === null)
      await expectWrites(cluster, working, blocked, situation);
    if (names.every((name) => mild.includes(name)) && newestTerm(cluster) > term)
      throw new Violation('progress during faults', `the leader is deposed only because ${situation}`);
  },
};

/**
 * Writes at each machine until a majority of the members has acknowledged a write. `blocked` members count without an
 * acknowledgement: they vote, but apply nothing during their commits.
 */
async function expectWrites(
  cluster: Cluster,
  machines: readonly Machine[],
  blocked: ReadonlySet<Machine>,
  situation: string,
): Promise<void> {
  const startedMs = cluster.world.nowMs;
  const term = newestTerm(cluster);
  const served = new Set<Machine>();
  const isServed = () =>
    served.size > 0 && new Set([...served, ...blocked]).size >= quorumOf(cluster.founders().length);
  while (!isServed() && cluster.checks.violation === null) {
    const extraTerms = Math.min(Math.max(0, newestTerm(cluster) - term - 1), extraTermsMax);
    const limitMs = (progressTimeouts + extraTerms * timeoutsPerTerm) * electionTimeoutMs;
    if (cluster.world.nowMs - startedMs > limitMs)
      throw new Violation(
        'progress during faults',
        `${served.size} members accept writes within ${limitMs} ms while ${situation}`,
      );
    for (const machine of machines) cluster.put(machine, 'key', machine.name, () => served.add(machine));
    await cluster.pass(writeIntervalMs);
  }
}

/** Returns whether `size` of the machines all reach each other in both directions. */
function hasClique(cluster: Cluster, machines: readonly Machine[], size: number): boolean {
  if (size === 0) return true;
  return machines.some((first, at) => {
    const isConnected = ({ number }: Machine) => cluster.network.connectedSince(first.number, number) !== null;
    return hasClique(cluster, machines.slice(at + 1).filter(isConnected), size - 1);
  });
}

function newestTerm(cluster: Cluster): number {
  return Math.max(...cluster.machines.map(({ member }) => member?.raftTerm() ?? 0));
}

function namesOf(machines: readonly Machine[]): string {
  return machines.map(({ name }) => name).join(', ');
}
