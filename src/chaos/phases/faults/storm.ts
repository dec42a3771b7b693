/** Plans the storm on a Raft: short cuts and restarts that overlap each other and the elections, on slow links. Pure. */
import { listed } from '../../../base/english.ts';
import { shellWord } from '../../../base/shell-word.ts';
import { formatMs } from '../../../faults/model/words.ts';
import { declaredClusters, isRaft } from '../../../supervisor/participant.ts';
import { stormPattern } from '../../scenario/scenario.ts';
import type { WrittenStep } from '../../search/lab.ts';
import type { TestedCluster } from '../../tested-clusters.ts';
import type { Topology } from '../../topology.ts';
import { rolesIn } from './aims.ts';
import { aimAtAll, type Candidate, termsOf } from './candidates.ts';

export interface Storm {
  readonly parts: readonly Part[];
  /** The words that stand for the member that a cut or a restart hits. */
  readonly targets: readonly string[];
  /** Returns how long an election of the cluster takes. Must not change once the storm has begun. */
  electionMs(): number;
}

const parts = [
  { verb: 'delay', noun: 'slow links', wordsOf: (target: string) => `delay 60ms --member ${target}` },
  { verb: 'partition', noun: 'cuts', wordsOf: (target: string) => `partition --isolate ${target} --mode reset` },
  { verb: 'partition', noun: 'cuts', wordsOf: (target: string) => `partition --isolate ${target} --mode hold` },
  { verb: 'restart', noun: 'restarts', wordsOf: (target: string) => `restart ${target}` },
] as const;
type Part = (typeof parts)[number];

/** In election times. A cut outlasts an election, and the next fault tends to come before it is over. */
const scale = { delay: 0.13, cut: [1.1, 5.5], gap: [0.45, 3.3] } as const;
/** Slower links would make some leaders lose their lease, which is much shorter than an election. */
const delayMaxMs = 100;
/** A shorter cut could be over before its effect is observed. */
const electionMinMs = 450;
const targetMs = 45_000;
const roundsMin = 12;
/** A guess at how long a fault takes to become effective. */
const injectionMs = 250;

/** A storm may hit any member, so each of its parts stands for a fault on the leader and for one on a follower. */
export function stormParts(cluster: TestedCluster, topology: Topology): ReadonlyMap<Part, readonly Candidate[]> {
  const { name: group, members, hasPeerLinks } = cluster;
  const roles = rolesIn(group, topology);
  const possible = isRaft(members) ? parts.filter(({ verb }) => hasPeerLinks || verb === 'restart') : [];
  const candidateOf = ({ verb, wordsOf }: Part, target: string): Candidate => {
    const names = [target, group];
    return {
      ...stormCandidate(group),
      verb,
      words: wordsOf(target),
      aliases: [[stormPattern, wordsOf(target), ...names].join(' ')],
      aim: { ...aimAtAll([group]), names },
      ...(verb === 'restart' && { restarts: [group] }),
    };
  };
  return new Map(possible.map((part) => [part, roles.map((target) => candidateOf(part, target))]));
}

/** Returns null if no cut and no restart is among the `allowed` parts. */
export function stormOf(
  { name, members }: TestedCluster,
  { participants }: Topology,
  allowed: ReadonlyMap<Part, readonly Candidate[]>,
  electionMs: () => number,
): { readonly candidate: Candidate; readonly storm: Storm } | null {
  const chosen = [...allowed.keys()];
  if (chosen.every(({ verb }) => verb === 'delay')) return null;
  const [main = name, another] = declaredClusters(participants);
  const targets = main === name && another === undefined ? ['random'] : members.map((member) => shellWord(member.name));
  const candidate = {
    ...stormCandidate(name),
    says: `${name} is in a storm of ${listed([...new Set(chosen.map(({ noun }) => noun))], 'and')}`,
    aliases: [...allowed.values()].flat().flatMap(termsOf),
    ...(chosen.some(({ verb }) => verb === 'restart') && { restarts: [name] }),
  };
  return { candidate, storm: { parts: chosen, targets, electionMs: () => Math.max(electionMinMs, electionMs()) } };
}

function stormCandidate(cluster: string): Candidate {
  const words = `${stormPattern} ${cluster}`;
  const traits = { rank: 1, harm: 'stops', timing: 'instant', goesBackTo: null } as const;
  return { ...traits, verb: stormPattern, words, sample: stormPattern, says: '', aim: aimAtAll([cluster]) };
}

export function stormSteps(storm: Storm): readonly WrittenStep[] {
  const electionMs = storm.electionMs();
  const timeOf = (share: number) => formatMs(10 * Math.round((share * electionMs) / 10));
  const delay = { fault: `delay ${timeOf(Math.min(scale.delay, delayMaxMs / electionMs))}` };
  const choices = storm.parts
    .filter(({ verb }) => verb !== 'delay')
    .flatMap(({ verb, wordsOf }) =>
      storm.targets.map((target) => ({
        fault: wordsOf(target),
        ...(verb === 'partition' && { for: scale.cut.map(timeOf).join('..') }),
      })),
    );
  return [
    ...(storm.parts.some(({ verb }) => verb === 'delay') ? [delay] : []),
    { repeat: String(roundsOf(storm)), do: [{ random: choices }, { wait: scale.gap.map(timeOf).join('..') }] },
    { fault: 'heal --all' },
  ];
}

export function stormMs(storm: Storm): number {
  return roundsOf(storm) * roundMs(storm);
}

function roundsOf(storm: Storm): number {
  return Math.max(roundsMin, Math.round(targetMs / roundMs(storm)));
}

function roundMs({ electionMs }: Storm): number {
  return ((scale.gap[0] + scale.gap[1]) / 2) * electionMs() + injectionMs;
}
