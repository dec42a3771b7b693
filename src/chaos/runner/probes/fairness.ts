/** Decides when no application could keep the limits of a probe, for scenarios with `fair: true`. Pure. */

import type { Harm } from '../../../faults/model/kind.ts';
import { injectionOf } from '../../../faults/planning/check-command.ts';
import { kindOf } from '../../../faults/table.ts';
import type { FaultFacts } from '../../../supervisor/observe/model.ts';
import {
  canLead,
  electorateAmong,
  groupOf,
  isInCluster,
  type Participant,
  selectorsOf,
} from '../../../supervisor/participant.ts';
import type { PolledProbe, ProbeLimits } from '../../scenario/scenario.ts';
import { calledBy, groupsOf, peersIn, type Topology } from '../../topology.ts';
import type { BoundProbe } from './bound-probe.ts';
import { type Attempt, comebackMs, lateAnswer } from './probe-tally.ts';

/** A success this soon after a heal does not complete the recovery: other connections may still be broken. */
export const steadyMs = 1_000;

/** The longest retransmission timeout of Linux. */
const backOffMaxMs = 120_000;

/** After a shorter outage of etcd, a client's back-off must fit into the probe's own limit. */
export const longOutageMs = 8_000;

export type Fault = Pick<FaultFacts, 'targets' | 'links' | 'healsMs'> & { readonly harm: Harm };
type Probe = Pick<PolledProbe | BoundProbe, 'check' | 'limits' | 'needs'>;

/** Whether these faults excuse the probe. `asked` are the processes whose ports it names. */
export function isExcused(
  probe: Probe,
  asked: readonly Participant[],
  topology: Topology,
  faults: readonly Fault[],
): boolean {
  const rolling = faults.find((fault) => fault.harm === 'stops-in-turn');
  if (rolling !== undefined) {
    const others = faults.filter((fault) => fault !== rolling);
    const turns = rolling.targets.map((name) => ({ ...rolling, harm: 'stops' as const, targets: [name] }));
    return turns.some((turn) => isExcused(probe, asked, topology, [turn, ...others]));
  }
  const { check, limits, needs } = probe;
  const allowed = topology.participants.filter(
    (peer) => needs?.some((need) => selectorsOf(peer).includes(need)) ?? true,
  );
  // The connections of a command are not observed.
  const isOpaque = check.type === 'exec' || asked.length === 0;
  const groups = needs !== undefined || isOpaque ? groupsOf(allowed) : [];
  const dependencies = new Map(topology.participants.map((peer) => [peer, dependenciesOf(peer, topology, allowed)]));
  const having = (harm: Harm) => faults.filter((fault) => fault.harm === harm);

  const stopped = having('stops-cluster').flatMap(({ targets }) => targets);
  const stoppedGroups = groupsOf(topology.participants.filter(({ name }) => stopped.includes(name)));
  const running = topology.participants.filter(
    (peer) => !stoppedGroups.includes(groupOf(peer)) && !having('stops').some((fault) => hits(fault, peer.name)),
  );
  const working = workingOf(running, dependencies, topology, having('stops'));
  const isWorking = (peer: Participant) => working.has(peer);
  if (!asked.every(isWorking) || groups.some((group) => !hasEnough(topology, group, isWorking))) return true;

  if (having('slows').some((fault) => asked.some(({ name }) => hits(fault, name)))) return true;
  const hindering = [
    // A limit on latency is a promise about slow dependencies, except for those that the probe says it needs.
    ...(limits.latency === null || needs !== undefined ? having('slows') : []),
    // A command checks results, and a lost response does not excuse a wrong result.
    ...having('resets').filter(({ healsMs }) => check.type !== 'exec' || healsMs !== null),
  ];
  const used = new Set([...asked, ...groups.flatMap((group) => peersIn(topology, group))]);
  for (const peer of used)
    for (const other of dependencies.get(peer)?.flatMap((group) => peersIn(topology, group)) ?? []) used.add(other);
  const names = [...used].map(({ name }) => name);
  return hindering.some(
    (fault) =>
      names.some((name) => hits(fault, name)) ||
      fault.links.some(({ from, to }) => names.includes(from) && names.includes(to)),
  );
}

/**
 * Says what these faults mean for the latency of errors. It is `required` while something else is cut off, paused or
 * down, and `waived` while the probe's own process is hit, or something that it `needs`.
 */
export function errorLatency(
  probe: Probe,
  asked: readonly Participant[],
  topology: Topology,
  faults: readonly Fault[],
): 'required' | 'waived' | null {
  // If no port names the probe's process, it may be any.
  const own = asked.length > 0 ? asked : topology.participants;
  if (faults.some((fault) => fault.harm !== 'none' && own.some(({ name }) => hits(fault, name)))) return 'waived';
  if (probe.needs !== undefined && isExcused(probe, asked, topology, faults)) return 'waived';
  return faults.some(({ harm }) => harm === 'stops') ? 'required' : null;
}

/** Returns the groups that a process calls, waits for at its start, or is a member of. */
export function dependenciesOf(
  peer: Participant,
  topology: Topology,
  allowed: readonly Participant[],
): readonly string[] {
  const awaited = topology.participants.filter(
    (other) => peer.process?.dependsOn.includes(other.name) && groupOf(other) !== groupOf(peer),
  );
  const all = [...calledBy(topology, peer.name), ...awaited, ...(isInCluster(peer) ? [peer] : [])];
  return groupsOf(all).filter((group) => groupsOf(allowed).includes(group));
}

/** Returns those that reach enough working participants of each group that they depend on. */
function workingOf(
  running: readonly Participant[],
  dependencies: ReadonlyMap<Participant, readonly string[]>,
  topology: Topology,
  cuts: readonly Fault[],
): ReadonlySet<Participant> {
  const cut = new Set(cuts.flatMap(({ links }) => links.flatMap(({ from, to }) => [`${from}>${to}`, `${to}>${from}`])));
  const working = new Set(running);
  const reaches = ({ name }: Participant, group: string) =>
    hasEnough(topology, group, (other) => working.has(other) && !cut.has(`${name}>${other.name}`));
  for (;;) {
    const stuck = [...working].filter((peer) => dependencies.get(peer)?.some((group) => !reaches(peer, group)));
    if (stuck.length === 0) return working;
    for (const peer of stuck) working.delete(peer);
  }
}

/** A cluster needs a quorum. Of other replicas one is enough, if it was started at all. */
function hasEnough(topology: Topology, group: string, counts: (peer: Participant) => boolean): boolean {
  const peers = peersIn(topology, group);
  const { voters, needed } = electorateAmong(peers);
  const available = voters.filter(counts);
  if (peers.some(isInCluster)) return available.length >= needed && (available.length === 0 || available.some(canLead));
  const started = peers.filter(({ name }) => !topology.tasks.includes(name));
  return (started.length > 0 ? started : peers).some(counts);
}

/** Whether a fault is on the process itself, and not on its links. */
export function hits({ links, targets }: Fault, name: string): boolean {
  return links.length === 0 && targets.includes(name);
}

export function withHarm<Facts extends Pick<FaultFacts, 'injection'>>(fault: Facts): Facts & Pick<Fault, 'harm'> {
  const injection = injectionOf(fault);
  return { ...fault, harm: injection === null ? 'none' : (kindOf(injection).harm?.(injection) ?? 'stops') };
}

/**
 * TCP doubles its retransmission timeout, so a connection can stay silent after a cut for as long as the cut lasted.
 */
export function backOffMs(fault: Pick<FaultFacts, 'injection'>, lastedMs: number): number {
  const injection = injectionOf(fault);
  const dropsPackets = injection?.type === 'partition' && (injection.mode ?? 'drop') === 'drop';
  return dropsPackets ? Math.min(lastedMs, backOffMaxMs) : 0;
}

/** gRPC multiplies its delay between reconnects by 1.6, with a jitter of 20%, so the last delay is up to 3/4 of the outage. */
export function grpcBackOffMs(outageMs: number): number {
  return outageMs < longOutageMs ? 0 : Math.min(0.75 * outageMs, backOffMaxMs);
}

/** Takes out the attempts of one probe that faults excuse, and counts an outage that outlasts them from the heal. */
export class Excuse {
  readonly #limits: ProbeLimits;
  readonly #excusedUntilMs: () => number;
  /** The last heal after which the probe has come back, or has missed its limit. */
  #settledMs = Number.NEGATIVE_INFINITY;
  #backOffEndMs = Number.NEGATIVE_INFINITY;

  /** `excusedUntilMs` returns when a fault last excused the probe, or -Infinity if none has. */
  constructor(limits: ProbeLimits, excusedUntilMs: () => number) {
    this.#limits = limits;
    this.#excusedUntilMs = excusedUntilMs;
  }

  /** The limit of the current comeback counts from this moment, until which TCP may delay its retransmissions. */
  allowBackOff(endMs: number): void {
    this.#backOffEndMs = Math.max(this.#backOffEndMs, endMs);
  }

  /** Faults that were over at this moment excuse nothing any more. */
  expire(atMs = Number.NEGATIVE_INFINITY): void {
    if (atMs > this.#settledMs) this.#settle(atMs);
  }

  #settle(atMs: number): void {
    this.#settledMs = atMs;
    this.#backOffEndMs = Number.NEGATIVE_INFINITY;
  }

  /** Returns the attempt as it counts, or null if it is excused. */
  weigh(attempt: Attempt): Attempt | null {
    const { askedMs, answeredMs, result } = attempt;
    const { outageMs, latency } = this.#limits;
    const healMs = this.#excusedUntilMs();
    if (healMs <= this.#settledMs) return attempt;
    const tookMs = answeredMs - askedMs;
    if (result.type === 'passed' && tookMs <= Math.min(latency?.ms ?? tookMs, outageMs ?? tookMs)) {
      if (askedMs >= healMs + steadyMs) this.#settle(healMs);
      return attempt;
    }
    const limitMs = outageMs ?? comebackMs;
    if (answeredMs - Math.max(healMs, this.#backOffEndMs) <= limitMs) return null;
    this.#settle(healMs);
    const failure = result.type === 'passed' ? lateAnswer(tookMs) : result;
    return { askedMs: healMs, answeredMs, result: failure, isOverdue: true };
  }
}
