/**
 * Plans the storm on a Raft: short cuts and restarts that overlap each other and the elections, on slow links. Pure.
 *
 * Each round isolates or restarts a random member. Times are multiples of the measured failover, so that a cut outlasts
 * an election, and the next fault tends to begin during one.
 */

import { shellWord } from '../../../base/shell/shell-word.ts';
import { listed } from '../../../base/text/english.ts';
import { formatMs } from '../../../faults/model/words.ts';
import { declaredClusters, isRaft } from '../../../supervisor/participant.ts';
import { stormPattern } from '../../scenario/scenario.ts';
import type { WrittenStep } from '../../search/lab.ts';
import type { TestedCluster } from '../../tested-clusters.ts';
import type { Topology } from '../../topology.ts';
import { rolesIn } from './aims.ts';
import { type FaultChoice, partOf, termsOf } from './choices.ts';
import type { Storm, StormPart } from './move.ts';

const parts: readonly StormPart[] = [
  { verb: 'delay', noun: 'slow links', wordsOf: (target) => `delay 60ms --member ${target}` },
  { verb: 'partition', noun: 'cuts', wordsOf: (target) => `partition --isolate ${target} --mode reset` },
  { verb: 'partition', noun: 'cuts', wordsOf: (target) => `partition --isolate ${target} --mode hold` },
  { verb: 'restart', noun: 'restarts', wordsOf: (target) => `restart ${target}` },
];

/** In failover times. A cut outlasts an election, and the next fault tends to come before it is over. */
const scale = { delay: 0.13, cut: [1.1, 5.5], gap: [0.45, 3.3] } as const;
/** Slower links would make some leaders lose their lease, which is much shorter than an election. */
const delayMaxMs = 100;
/** A shorter cut could be over before its effect is observed. */
const failoverMinMs = 450;
const targetMs = 45_000;
const roundsMin = 12;
/** A guess at how long a fault takes to become effective. */
const injectionMs = 250;

/** A storm may hit any member, so each of its parts stands for a fault on the leader and for one on a follower. */
export function stormParts(cluster: TestedCluster, topology: Topology): ReadonlyMap<StormPart, readonly FaultChoice[]> {
  const { name: group, members, hasPeerLinks } = cluster;
  const roles = rolesIn(group, topology);
  const possible = isRaft(members) ? parts.filter(({ verb }) => hasPeerLinks || verb === 'restart') : [];
  const partsOf = ({ wordsOf }: StormPart) =>
    roles.map((target) => partOf([stormPattern], wordsOf(target), target, group));
  return new Map(possible.map((part) => [part, partsOf(part)]));
}

/** Returns null if no cut and no restart is among the `allowed` parts. */
export function stormOf(
  { name, members, isCalled }: TestedCluster,
  { participants }: Topology,
  allowed: ReadonlyMap<StormPart, readonly FaultChoice[]>,
  failoverMs: () => number,
): Storm | null {
  const chosen = [...allowed.keys()];
  if (chosen.every(({ verb }) => verb === 'delay')) return null;
  const [main = name, another] = declaredClusters(participants);
  const targets = main === name && another === undefined ? ['random'] : members.map((member) => shellWord(member.name));
  const words = `${stormPattern} ${name}`;
  return {
    type: 'storm',
    cluster: name,
    words,
    says: `${name} is in a storm of ${listed([...new Set(chosen.map(({ noun }) => noun))], 'and')}`,
    terms: [words, ...[...allowed.values()].flat().flatMap(termsOf)],
    restartsMembers: chosen.some(({ verb }) => verb === 'restart'),
    isCalled,
    parts: chosen,
    targets,
    failoverMs: () => Math.max(failoverMinMs, failoverMs()),
  };
}

export function stormSteps(storm: Storm): readonly WrittenStep[] {
  const failoverMs = storm.failoverMs();
  const timeOf = (share: number) => formatMs(10 * Math.round((share * failoverMs) / 10));
  const delay = { fault: `delay ${timeOf(Math.min(scale.delay, delayMaxMs / failoverMs))}` };
  const faults = storm.parts
    .filter(({ verb }) => verb !== 'delay')
    .flatMap(({ verb, wordsOf }) =>
      storm.targets.map((target) => ({
        fault: wordsOf(target),
        ...(verb === 'partition' && { for: scale.cut.map(timeOf).join('..') }),
      })),
    );
  return [
    ...(storm.parts.some(({ verb }) => verb === 'delay') ? [delay] : []),
    { repeat: String(roundsOf(storm)), do: [{ random: faults }, { wait: scale.gap.map(timeOf).join('..') }] },
    { fault: 'heal --all' },
  ];
}

export function stormMs(storm: Storm): number {
  return roundsOf(storm) * roundMs(storm);
}

function roundsOf(storm: Storm): number {
  return Math.max(roundsMin, Math.round(targetMs / roundMs(storm)));
}

function roundMs({ failoverMs }: Storm): number {
  return ((scale.gap[0] + scale.gap[1]) / 2) * failoverMs() + injectionMs;
}
