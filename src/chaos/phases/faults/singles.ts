/** Lists the trials of one fault with their ranks: short, held, long, repeated, and while the probes are idle. Pure. */

import { isEtcd } from '../../../supervisor/participant.ts';
import { comebackMs } from '../../runner/probes/probe-tally.ts';
import type { Scenario } from '../../scenario/scenario.ts';
import { leakRepetitions, longFactor } from '../../search/timing.ts';
import { calledBy, groupsOf, peersIn, type Topology } from '../../topology.ts';
import { type FaultChoice, isOnLeader, samples } from './choices.ts';
import { type SingleFault, singleFault } from './move.ts';
import { isPlain } from './trial.ts';

/** What the run without faults has shown about the groups of processes. */
export interface Roles {
  /** The groups that another group calls. */
  readonly dependencies: readonly string[];
  /** Those of them that are clusters of etcd. */
  readonly etcds: readonly string[];
  /** The groups that a probe sends its requests to. */
  readonly probed: readonly string[];
}

/** A lower rank is tried earlier. */
export interface RankedTrial {
  readonly trial: readonly SingleFault[];
  readonly rank: number;
}

/** Long enough to break every connection, and to refuse the first reconnect. */
export const shortMs = 1_000;
const ranks = { first: 0, etcd: 0.1, short: 0.3, idle: 0.6, diskError: 0.7, afterShort: 1.5, long: 1.8, probed: 100 };

/** `all` are the faults that the search may inject. */
export function singlesOf(
  choice: FaultChoice,
  all: readonly FaultChoice[],
  scenario: Scenario,
  holdMs: number,
  roles: Roles,
): readonly RankedTrial[] {
  const usual = variantsOf(choice, all, scenario, holdMs, roles);
  if (!breaksEtcdClients(choice, roles)) return usual;
  const { sample } = choice;
  // A short kill of all members is a restart of the cluster.
  const ms = sample === samples.killAll && scenario.explore.holdMs === null ? shortMs : holdMs;
  // Probes and the load keep requests in flight anyway. An action can be expected to end only if a quorum works soon.
  const hasQuorum = sample === samples.kill || sample === samples.isolate || ms <= shortMs;
  const actions = hasQuorum ? scenario.actions.map(({ name }) => name) : [];
  const early = { trial: [singleFault(choice, ms, { actions })], rank: ranks.etcd };
  return [early, ...usual.filter(({ trial }) => !trial.some((fault) => fault.ms === ms && isPlain(fault)))];
}

/** The loss of the leader, of all members and of a member in use, and slow disks on all members. */
function breaksEtcdClients(choice: FaultChoice, { etcds }: Roles): boolean {
  const { sample, aim } = choice;
  if (!etcds.includes(aim.group)) return false;
  if (sample === samples.kill) return isOnLeader(choice);
  return sample === samples.isolate ? aim.isMain : sample === samples.killAll || sample === samples.slowDisks;
}

function variantsOf(
  choice: FaultChoice,
  all: readonly FaultChoice[],
  scenario: Scenario,
  holdMs: number,
  roles: Roles,
): readonly RankedTrial[] {
  const { sample, aim, timing, harm } = choice;
  const isDependency = roles.dependencies.includes(aim.group);
  const isProbed = !isDependency && aim.server === null && roles.probed.includes(aim.group);
  const single = (rank: number, variant: Partial<SingleFault> = {}) => ({
    trial: [singleFault(choice, holdMs, variant)],
    rank: rank + (isProbed ? ranks.probed : 0),
  });
  if (!aim.isMain) return [single(choice.rank)];
  // Few programs test their handling of disk errors.
  if (choice.reopens !== undefined && choice.rank === 2) return [single(ranks.diskError)];

  // A refused link stands for the restart or kill of a server that cannot have one, such as a service.
  const actsAs = (wanted: string) =>
    isDependency &&
    (sample === wanted ||
      (sample === samples.refuse && !all.some((other) => other.sample === wanted && other.aim.group === aim.group)));
  const [restarts, kills] = [actsAs(samples.restart), actsAs(samples.kill)];
  const hasDefaultHold = scenario.explore.holdMs === null;
  const idleMs = idleMsOf(scenario);
  const isLikely = choice.rank === 1;
  // A limit on latency is broken long before a held fault ends.
  const showsEarly =
    isLikely &&
    isDependency &&
    !kills &&
    scenario.probes.some((probe) => probe.type === 'polled' && probe.limits.latency !== null);
  const trials: RankedTrial[] = [];
  if (kills && hasDefaultHold) trials.push(single(restarts ? ranks.first : ranks.short, { ms: shortMs }));
  if (restarts && timing !== 'held') trials.push(single(ranks.first));
  else if (isLikely && harm === 'resets')
    trials.push(single(ranks.short), single(ranks.long, { times: leakRepetitions }));
  else if (showsEarly) trials.push(single(ranks.first));
  else trials.push(single(kills && hasDefaultHold ? ranks.afterShort : choice.rank));
  if (restarts && idleMs !== null) trials.push(single(ranks.idle, { ms: Math.min(shortMs, holdMs), idleMs }));
  if ((isLikely || kills) && timing === 'held' && harm === 'stops' && hasDefaultHold)
    trials.push(single(ranks.long + (kills ? 0 : 1), { ms: longFactor * holdMs }));
  return trials;
}

/** If the first response must be good, a client that reconnects in the background gets its usual time for that. */
function idleMsOf({ probes, explore }: Scenario): number | null {
  const polled = probes.filter((probe) => probe.type === 'polled');
  if (polled.length === 0) return null;
  const ms = polled.some(({ limits }) => limits.outageMs === null) ? comebackMs : shortMs;
  return Math.min(ms, explore.holdMs ?? ms);
}

/** `probed` are the processes that a probe sends its requests to. */
export function rolesOf(probed: readonly string[], topology: Topology): Roles {
  const { participants, tasks } = topology;
  const dependencies = participants
    .filter(({ name }) => !tasks.includes(name))
    .flatMap((caller) => groupsOf([caller, ...calledBy(topology, caller.name)]).slice(1));
  return {
    dependencies,
    etcds: groupsOf(participants.filter(isEtcd)).filter((group) => dependencies.includes(group)),
    probed: groupsOf(participants.filter(({ name }) => probed.includes(name))),
  };
}

/** Returns the dependency that a fault takes away from a caller, with all its replicas, or null. */
export function lostDependency({ sample, aim }: FaultChoice, roles: Roles, topology: Topology): string | null {
  const isAlone = peersIn(topology, aim.group).length === 1;
  const losses: readonly string[] = [
    samples.cut,
    samples.refuse,
    samples.killAll,
    ...(isAlone ? [samples.restart, samples.kill] : []),
  ];
  const isReplication = aim.server !== null && aim.neighbours.every((group) => group === aim.group);
  return aim.isMain && !isReplication && losses.includes(sample) && roles.dependencies.includes(aim.group)
    ? aim.group
    : null;
}
