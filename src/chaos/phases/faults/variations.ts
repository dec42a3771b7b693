/**
 * Varies what the bugs of an election sequence tend to depend on. The seed chooses the values, and they are written
 * into the steps, so a found scenario keeps them. Pure.
 *
 * Example: `comeback` on a workload with `snapshotEvery: 50`. The added steps have a plus sign.
 *
 *   + writes 20, and wait until b has them      b gets 20 keys
 *     kill b
 *   + writes 14 with overwrite                  10 of these keys change, and the other 10 never do
 *     writes 300
 *   + writes 37                                 the distance to the last snapshot
 *   + kill the leader, and wait for another     the next leader has nothing queued for b
 *   + writes 1
 *     heal, and the rest of the file
 */

import { seededRandom } from '../../../base/algorithms/prng.ts';
import type { Random } from '../../../base/ports.ts';
import { pastSnapshot } from '../../scenario/scenario.ts';
import type { WrittenStep } from '../../search/lab.ts';
import type { ElectionSequence, Leeway } from './move.ts';

const seedMax = 1_000_000;
/** As many as a step has keys. */
const keysPerStep = 20;
/** The limit of a step with `writes`. */
const distanceMax = 1_000;
/** Stands for an unknown `snapshotEvery`. */
const distanceDefault = 50;
/** A register keeps one value for each key, so a large snapshot takes several steps. Each key costs final reads. */
const paddedStepsMax = 6;

export function drawSeed(random: Random): number {
  return random.below(seedMax);
}

export function isVaried({ file, leeway, seed }: ElectionSequence): boolean {
  return file.varies !== undefined && leeway !== undefined && seed !== undefined;
}

/** Returns the seeds of the planned variations. The essential sequence gets both a restart and a change of its leader. */
export function variationSeeds({ file, leeway, crash }: ElectionSequence, random: Random): readonly number[] {
  if (file.varies === undefined || leeway === undefined) return [];
  const seed = drawSeed(random);
  return file.isEssential && crash !== 'cut' ? [seed, seed + 1] : [seed];
}

/** Returns the steps of the file, with what the seed and `load.padding` add. */
export function variedSteps(sequence: ElectionSequence): readonly WrittenStep[] {
  const { file, leeway, seed } = sequence;
  if (leeway === undefined) return file.steps;

  const isVariation = seed !== undefined && file.varies !== undefined;
  // The plain form of an essential sequence must not take longer, or miss its state more often.
  const isPadded = leeway.hasPadding && (isVariation || !file.isEssential);
  let steps = file.steps;
  if (isVariation && file.varies === 'sync') steps = [replacementBeforeSync, ...steps];
  if (isVariation && file.varies === 'absence') steps = withVariedAbsence(sequence, leeway, seed);
  return isPadded ? steps.map(withRandomPadding) : steps;
}

/** In the file of `held-sync`, the entries are replaced during their own sync. Here they are still queued behind another. */
const replacementBeforeSync: WrittenStep = {
  say: 'The entries of a deposed leader are replaced while they wait for its disk.',
  sequence: [
    { names: { a: 'leader', b: 'follower', c: 'voters' } },
    { fault: 'disk a --slow 5 timeouts' },
    { wait: '0.5 timeouts' },
    { fault: 'partition --only b=c' },
    { writes: '10', to: 'a' },
    { wait: 'b or c is leader' },
    { writes: '20', until: 'acknowledged' },
    { fault: 'partition --only a=b,a=c' },
    { wait: 'a is follower', within: '20 timeouts' },
    { wait: '1 timeouts' },
    { fault: 'heal --all' },
    { wait: 'caught-up', within: '20 timeouts' },
  ],
};

function withVariedAbsence({ file, crash }: ElectionSequence, leeway: Leeway, seed: number): readonly WrittenStep[] {
  const random = seededRandom(seed);
  const known = leeway.hasKeys ? [{ ...acknowledged(keysPerStep), alone: 'true' }, caughtUp] : [];
  const overwrites = leeway.hasKeys ? [{ ...acknowledged(1 + random.below(keysPerStep)), overwrite: 'true' }] : [];
  const afterwards = [
    acknowledged(1 + random.below(Math.min(distanceMax, leeway.snapshotEvery ?? distanceDefault))),
    ...(crash === 'cut' ? [election] : seed % 2 === 0 ? leaderRestart : changeByRestart),
    acknowledged(1),
  ];

  const [first = {}, ...others] = file.steps;
  const steps = innerSteps(first);
  const missedAt = steps.findIndex(leadsToSnapshot);
  const sequence = [
    ...known,
    ...steps.slice(0, missedAt),
    ...overwrites,
    ...largeState(leeway, random),
    ...steps.slice(missedAt, missedAt + 1),
    ...afterwards,
    ...steps.slice(missedAt + 1),
  ];
  return [{ ...first, ...(crash === 'cut' && { needs: 'step-down' }), sequence }, ...others];
}

const caughtUp: WrittenStep = { wait: 'caught-up', within: '10 timeouts' };

const leaderRestart: readonly WrittenStep[] = [
  { fault: 'kill leader', for: '1ms', say: 'The leader restarts while $b is away.' },
  { wait: 'a is up', within: '30s' },
  { wait: 'a or c is leader', within: '30 timeouts' },
];

const election: WrittenStep = {
  fault: 'elect c --voters a',
  until: 'elected',
  say: 'The leader changes while $b is away.',
};

/** `c` needs the vote of `a`, which a leader never casts in a Raft with pre-vote. A restart ends any leader's term. */
const changeByRestart: readonly WrittenStep[] = [
  { fault: 'partition --only none' },
  { fault: 'kill a', for: '1ms' },
  { wait: 'a is up', within: '30s' },
  election,
  { fault: 'partition --only a=c --mode reset' },
];

function largeState({ hasPadding }: Leeway, random: Random): readonly WrittenStep[] {
  if (!hasPadding) return [];
  const times = 1 + random.below(paddedStepsMax);
  return [{ repeat: String(times), do: [{ ...acknowledged(keysPerStep), padding: 'random' }] }];
}

function acknowledged(count: number): WrittenStep {
  return { writes: String(count), until: 'acknowledged', within: '30s' };
}

/** Pads the writes that fill a snapshot, and gives the tails a padding that the leader cannot compress into one message. */
function withRandomPadding(step: WrittenStep): WrittenStep {
  if (leadsToSnapshot(step) || step['until'] === 'appended') return { ...step, padding: 'random' };
  const key = ['sequence', 'do', 'parallel'].find((one) => one in step);
  return key === undefined ? step : { ...step, [key]: innerSteps(step, key).map(withRandomPadding) };
}

/** A step with `writes` and `for` is the one that a row with `prefers: ['snapshots']` lengthens. */
function leadsToSnapshot(step: WrittenStep): boolean {
  return step['writes'] === pastSnapshot || ('writes' in step && 'for' in step);
}

function innerSteps(step: WrittenStep, key = 'sequence'): readonly WrittenStep[] {
  const steps = step[key];
  return Array.isArray(steps) ? steps : [];
}
