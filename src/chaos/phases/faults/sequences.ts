/**
 * Decides which election sequences a search runs on a Raft, in which form, and why it leaves out the other sequences. A
 * sequence runs if the cluster and the load meet the `needs` of its row in `sequence-table.ts`, and `only` and `except`
 * allow its faults. Every sequence also needs partitions and pauses, with which it steers the members. Pure.
 *
 * Example: kv has three voters and a workload, but no `snapshotEvery`. The scenario has `except: [kill]`.
 *
 *   sequence       row                     result
 *   deposed        needs writes            runs
 *   comeback       only prefers restarts   runs, but cuts the follower off, and its ending restarts no member
 *   second-vote    needs restarts          left out, with a caveat
 *   second-reign   needs five voters       left out, with a caveat
 *   over-tail      needs snapshots         left out, with a gap that names the missing setting
 */

import { type Qualifier, qualifiersOf } from '../../../base/notices/qualifier.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import { listed } from '../../../base/text/english.ts';
import { namesOf } from '../../../faults/model/link-resolver.ts';
import { canLead, electorateAmong, isEtcd, type Participant } from '../../../supervisor/participant.ts';
import { writesPastSnapshot } from '../../runner/clusters/member-requests.ts';
import {
  hasPadding,
  stepReferences,
  whyNoReads,
  whyNoSnapshots,
  whyNoWrites,
} from '../../scenario/member-references.ts';
import { type Names, plannedNames, withNames } from '../../scenario/names.ts';
import { allSteps } from '../../scenario/references.ts';
import { type Scenario, sequencePattern } from '../../scenario/scenario.ts';
import type { SequenceFile } from '../../search/search.ts';
import { type TestedCluster, whyUnsteerable } from '../../tested-clusters.ts';
import type { Topology } from '../../topology.ts';
import { rolesIn } from './aims.ts';
import { asStop, type ExclusionsOf, endangersData, type FaultChoice, partOf, termsOf } from './choices.ts';
import { allowsChanges, changeGaps, changeVerbs, whyUnchanged } from './membership-sequences.ts';
import type { Crash, ElectionSequence, Ending } from './move.ts';
import { crashes } from './sequence-steps.ts';

export interface PlannedSequences {
  readonly sequences: readonly ElectionSequence[];
  /** Each feature that stays `untested` for want of a setting, and a `caveat` for each other reason to leave sequences out. */
  readonly qualifiers: readonly Qualifier[];
}

export interface SteeredRaft {
  readonly cluster: TestedCluster;
  readonly topology: Topology;
  readonly scenario: Scenario;
}

/** The faults with which `elect` steers the members. */
const steering = ['partition --isolate TARGET --mode hold', 'pause TARGET'];
const killing = ['kill TARGET'];

/** Returns the faults that `only` and `except` must allow for this sequence. Each fault may hit any member. */
export function sequenceParts(file: SequenceFile, cluster: TestedCluster, topology: Topology): readonly FaultChoice[] {
  if (!allowsChanges(file, cluster)) return [];
  const faults = [
    ...steering,
    ...(file.needs.includes('removals') ? ['remove TARGET'] : []),
    ...(killsMembers(file) ? killing : []),
    ...(file.needs.includes('disk-faults') ? ['disk TARGET --slow 1s'] : []),
  ];
  return partsOf(faults, patternsOf(file), cluster, topology);
}

/** Returns the words by which `only` and `except` name the sequence. */
function patternsOf(file: SequenceFile): readonly string[] {
  return [sequencePattern, file.name, 'elect', ...changeVerbs(file)];
}

function partsOf(
  faults: readonly string[],
  patterns: readonly string[],
  { name: group }: TestedCluster,
  topology: Topology,
): readonly FaultChoice[] {
  return rolesIn(group, topology).flatMap((target) =>
    faults.map((words) =>
      partOf(
        patterns,
        words.replace('TARGET', () => target),
        target,
        group,
      ),
    ),
  );
}

function killsMembers({ needs, prefers = [] }: SequenceFile): boolean {
  return needs.includes('restarts') || prefers.includes('restarts');
}

function needsSnapshots({ needs }: SequenceFile): boolean {
  return needs.includes('snapshots');
}

/** `exclusionsOf` resolves to the reason for each fault that the search must not inject. */
export async function planSequences(
  files: readonly SequenceFile[],
  raft: SteeredRaft,
  exclusionsOf: ExclusionsOf,
  failoverMs: () => number,
): Promise<PlannedSequences> {
  const { cluster } = raft;
  const allowed = files.filter((file) => allowsChanges(file, cluster));
  const fitting = allowed.filter((file) => !needsSnapshots(file) || whyNoSnapshots(cluster.members) === null);

  const sequences: ElectionSequence[] = [];
  /** The names of the sequences that are left out, by reason. */
  const leftOut = new Map<string, string[]>();
  for (const file of fitting) {
    const planned = await planSequence(file, raft, exclusionsOf, failoverMs);
    if (planned.ok) sequences.push(planned.value);
    else leftOut.set(planned.error, [...(leftOut.get(planned.error) ?? []), file.name]);
  }

  const reasons = [...leftOut].map(([reason, names]) =>
    names.length === fitting.length
      ? `${cluster.name} gets no election sequence: ${reason}`
      : `${cluster.name} does not get the election ${names.length === 1 ? 'sequence' : 'sequences'} ${listed(names, 'and')}: ${reason}`,
  );
  const untested = [...snapshotGaps(allowed, sequences, cluster), ...changeGaps(files, cluster)];
  return { sequences, qualifiers: [...qualifiersOf('untested', untested), ...qualifiersOf('untried-fault', reasons)] };
}

/** The error is the reason for which the sequence is left out. */
async function planSequence(
  file: SequenceFile,
  raft: SteeredRaft,
  exclusionsOf: ExclusionsOf,
  failoverMs: () => number,
): Promise<Result<ElectionSequence, string>> {
  const { cluster, topology, scenario } = raft;
  const unfit = whyUnfit(file, raft) ?? whyUnchanged(file, cluster);
  if (unfit !== null) return err(unfit);

  // An excluded kill may have a substitute. Any other excluded fault rules the sequence out.
  const { crash, reason: noRestarts } = await crashOf(patternsOf(file), raft, exclusionsOf);
  const parts = sequenceParts(file, cluster, topology);
  const partsWithoutKills = parts.filter(({ verb }) => verb !== 'kill');
  const [exclusion] = (await exclusionsOf(partsWithoutKills)).values();
  if (exclusion !== undefined) return err(exclusion);
  if (file.needs.includes('restarts') && noRestarts !== undefined) return err(noRestarts);
  if (file.needs.includes('disk-faults') && crash !== 'power') return err(noPower);

  const words = `${sequencePattern} ${file.name}`;
  const readsCopies = file.ending === 'read-copies';
  const snapshotEvery = cluster.members[0]?.declared?.snapshotEvery;
  const leeway = { hasKeys: scenario.load.type === 'workload', hasPadding: hasPadding(scenario.load), snapshotEvery };
  return ok({
    type: 'sequence',
    cluster: cluster.name,
    words,
    says: `the ${words} runs`,
    terms: [`${words} ${cluster.name}`, ...(crash === 'cut' ? partsWithoutKills : parts).flatMap(termsOf)],
    restartsMembers: crash !== 'cut' && (readsCopies || killsMembers(file)),
    file,
    crash,
    hasReads: whyNoReads(scenario.load, cluster.members.filter(canLead)) === null,
    writesMin: file.prefers?.includes('snapshots') ? snapshotEvery && writesPastSnapshot(snapshotEvery) : undefined,
    ending: readsCopies ? endingOf(crash, raft) : undefined,
    isCalled: cluster.isCalled,
    leeway: cluster.isCalled ? undefined : leeway,
    failoverMs,
  });
}

function snapshotGaps(
  files: readonly SequenceFile[],
  planned: readonly ElectionSequence[],
  { name, members }: TestedCluster,
): readonly string[] {
  const noSnapshots = whyNoSnapshots(members);
  if (noSnapshots !== null && files.some(needsSnapshots))
    return [`the snapshots of ${name} are not tried: ${noSnapshots}`];

  const { snapshotEvery, installedPattern } = members[0]?.declared ?? {};
  const isUnobserved = snapshotEvery !== undefined && installedPattern === undefined;
  if (!isUnobserved || !planned.some(({ file }) => needsSnapshots(file))) return [];
  return [
    `it is not observed whether a member of ${name} installs a snapshot: set clusters.${name}.installed to a pattern of that log line`,
  ];
}

const noPower = 'it needs power failures, and so bundled members, or a data folder inside the state folder';

/** Resolves to the ending of a storm. Undefined if the members cannot be steered, or a steering fault is excluded. */
export async function planEnding(
  patterns: readonly string[],
  raft: SteeredRaft,
  exclusionsOf: ExclusionsOf,
): Promise<Ending | undefined> {
  const { cluster, topology, scenario } = raft;
  if ((whyUnsteerable(cluster, topology) ?? whyNoWrites(scenario.load, cluster.members.filter(canLead))) !== null)
    return undefined;

  const exclusions = await exclusionsOf(partsOf(steering, [...patterns, 'elect'], cluster, topology));
  if (exclusions.size > 0) return undefined;

  const { crash } = await crashOf(patterns, raft, exclusionsOf);
  return endingOf(crash, raft);
}

/** Each member of etcd serves reads from its own copy, so no member has to lead. */
function endingOf(crash: Crash, { cluster: { members }, scenario }: SteeredRaft): Ending {
  const leaders = members.filter(canLead);
  const hasReads = whyNoReads(scenario.load, leaders) === null;
  return { crash, members: namesOf(leaders), elects: !members.every(isEtcd), hasReads };
}

/**
 * Resolves to what each kill of a sequence becomes. The first case that applies decides:
 * 1. `cut`, a partition, if no member may be restarted. `reason` then says why.
 * 2. `stop`, if a kill could damage data that the user wants to keep.
 * 3. `power`, a kill that loses unsynced writes, if the members allow it.
 * 4. `kill`.
 */
async function crashOf(
  patterns: readonly string[],
  { cluster, topology }: SteeredRaft,
  exclusionsOf: ExclusionsOf,
): Promise<{ readonly crash: Crash; readonly reason?: string }> {
  const kills = partsOf(killing, patterns, cluster, topology);
  const exclusions = [...(await exclusionsOf(kills))];
  const stops = exclusions.flatMap(([kill, reason]) => (reason === endangersData ? asStop(kill) : []));
  const reasons = [...exclusions, ...(await exclusionsOf(stops))].map(([, reason]) => reason);
  const reason = reasons.find((one) => one !== endangersData);

  if (reason !== undefined) return { crash: 'cut', reason };
  if (stops.length > 0) return { crash: 'stop' };
  return { crash: (await losesPower(kills, cluster, exclusionsOf)) ? 'power' : 'kill' };
}

/**
 * Whether the kills can be power failures, which alone reveal a vote or an entry that is written but not synced. Real
 * etcd gets none, because the disk tracer would slow it down.
 */
async function losesPower(
  kills: readonly FaultChoice[],
  { members }: TestedCluster,
  exclusionsOf: ExclusionsOf,
): Promise<boolean> {
  if (!members.every(({ etcd, process }) => (etcd ? etcd.isBundled : process?.data?.isInStateDir))) return false;
  const failures = kills.map(({ words, aliases = [], ...kill }) => ({
    ...kill,
    words: crashes.power(words),
    aliases: aliases.map((terms) => terms.replace(words, () => crashes.power(words))),
  }));
  return (await exclusionsOf(failures)).size === 0;
}

/** Returns why the members or the load do not meet the needs of the sequence, or null. */
function whyUnfit(file: SequenceFile, { cluster, topology, scenario }: SteeredRaft): string | null {
  const unsteerable = whyUnsteerable(cluster, topology);
  if (unsteerable !== null) return unsteerable;

  const { voters } = electorateAmong(cluster.members);
  if (file.needs.includes('five-voters') && voters.length !== 5)
    return `it needs five ${voters.length === cluster.members.length ? 'members' : 'voters'}`;

  const namings = allSteps(file.scenario.steps).filter(({ action }) => action.type === 'names');
  const [tooFewMembers] = stepReferences(namings, topology.participants, scenario.load);
  if (tooFewMembers !== undefined) return tooFewMembers.message;

  const leaders = cluster.members.filter(canLead);
  const loadProblems = { writes: whyNoWrites(scenario.load, leaders), reads: whyNoReads(scenario.load, leaders) };
  for (const need of ['writes', 'reads'] as const) {
    const problem = loadProblems[need];
    if (file.needs.includes(need) && problem !== null)
      return `${need}: ${problem}`.replace(`${need}: this`, `a step with ${need}`);
  }

  return needsWitnessToLead(file, voters) ? 'a witness would have to lead' : null;
}

/**
 * A witness votes, but never leads. So a sequence cannot run if it elects a witness, or if only witnesses are to refuse
 * a candidate: afterwards, only those voters have a log that is new enough to lead. This depends on which members get
 * the names of the sequence, so no row can state it.
 */
function needsWitnessToLead({ scenario }: SequenceFile, voters: readonly Participant[]): boolean {
  const isWitness = (name: string) => voters.some((voter) => voter.name === name && !canLead(voter));
  let names: Names = new Map();
  for (const { action } of allSteps(scenario.steps)) {
    const named = action.type === 'names' ? plannedNames(action.roles, voters) : null;
    if (named?.ok) names = named.value;
    if (action.type !== 'fault') continue;

    const [command] = withNames(action.command, names);
    if (command?.type !== 'elect') continue;

    const expectsRefusal = !action.mustElect && !command.holdsVotes;
    if (isWitness(command.target) || (expectsRefusal && command.voters?.every(isWitness))) return true;
  }
  return false;
}
