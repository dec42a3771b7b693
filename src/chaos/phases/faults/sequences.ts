/** Plans the election sequences of a Raft, and says which it leaves out. Pure. */
import { listed } from '../../../base/english.ts';
import { namesOf } from '../../../faults/model/link-resolver.ts';
import { canLead, electorateAmong, isEtcd, type Participant } from '../../../supervisor/participant.ts';
import { writesPastSnapshot } from '../../runner/clusters/member-requests.ts';
import { stepReferences, whyNoReads, whyNoSnapshots, whyNoWrites } from '../../scenario/member-references.ts';
import { type Names, plannedNames, withNames } from '../../scenario/names.ts';
import { allSteps } from '../../scenario/references.ts';
import { essentialSequence, type Scenario, sequencePattern } from '../../scenario/scenario.ts';
import type { SequenceFile } from '../../search/search.ts';
import { type TestedCluster, whyUnsteerable } from '../../tested-clusters.ts';
import type { Topology } from '../../topology.ts';
import { rolesIn } from './aims.ts';
import { asStop, type ExclusionsOf, endangersData, type FaultChoice, partOf, termsOf } from './choices.ts';
import { allowsChanges, changeGaps, changeVerbs, whyUnchanged } from './membership-sequences.ts';
import type { Crash, ElectionSequence, Ending } from './move.ts';
import { crashes, isPastSnapshot } from './sequence-steps.ts';

export interface PlannedSequences {
  readonly sequences: readonly ElectionSequence[];
  /** A sentence for each reason for which sequences are left out. */
  readonly caveats: readonly string[];
  /** A sentence for each thing that a pass says nothing about. */
  readonly gaps: readonly string[];
}

export interface SteeredRaft {
  readonly cluster: TestedCluster;
  readonly topology: Topology;
  readonly scenario: Scenario;
}

const largerCluster = 5;
/** `elect` cuts and pauses. */
const steering = ['partition --isolate TARGET --mode hold', 'pause TARGET'];
const killing = ['kill TARGET'];

/** Returns the faults for which a sequence stands in `only` and `except`. It may hit any member. */
export function sequenceParts(file: SequenceFile, cluster: TestedCluster, topology: Topology): readonly FaultChoice[] {
  if (!allowsChanges(file, cluster)) return [];
  const faults = [
    ...steering,
    ...(injects(file, 'remove') ? ['remove TARGET'] : []),
    ...(injects(file, 'kill') ? killing : []),
    ...(injects(file, 'disk') ? ['disk TARGET --slow 1s'] : []),
  ];
  return partsOf(faults, patternsOf(file), cluster, topology);
}

function patternsOf(file: SequenceFile): readonly string[] {
  return [sequencePattern, file.scenario.name, 'elect', ...changeVerbs(file)];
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

function injects({ scenario }: SequenceFile, verb: string): boolean {
  return allSteps(scenario.steps).some(({ action }) => action.type === 'fault' && action.command.type === verb);
}

/** `cluster` must be a Raft. A file with the step `reads: all` gets the ending that reads each member's copy. */
export async function planSequences(
  files: readonly SequenceFile[],
  raft: SteeredRaft,
  exclusionsOf: ExclusionsOf,
  failoverMs: () => number,
): Promise<PlannedSequences> {
  const { cluster, topology, scenario } = raft;
  const sequences: ElectionSequence[] = [];
  const leftOut = new Map<string, string[]>();
  const leaders = cluster.members.filter(canLead);
  const noSnapshots = whyNoSnapshots(cluster.members);
  const allowed = files.filter((file) => allowsChanges(file, cluster));
  const fitting = allowed.filter((file) => noSnapshots === null || !allSteps(file.scenario.steps).some(isPastSnapshot));
  const { snapshotEvery, installedPattern } = cluster.members[0]?.declared ?? {};
  for (const file of fitting) {
    const { name } = file.scenario;
    const all = sequenceParts(file, cluster, topology);
    const unfit = whyUnfit(file, raft) ?? whyUnchanged(file, cluster);
    const { crash, reason: noKill } = await crashOf(
      patternsOf(file),
      raft,
      unfit === null ? exclusionsOf : async () => new Map(),
    );
    const others = all.filter(({ verb }) => verb !== 'kill');
    const reason =
      unfit ??
      [...(await exclusionsOf(others)).values()][0] ??
      (injects(file, 'kill') && name !== essentialSequence ? noKill : undefined) ??
      (injects(file, 'disk') && crash !== 'power' ? noPower : undefined);
    if (reason !== undefined) {
      leftOut.set(reason, [...(leftOut.get(reason) ?? []), name]);
      continue;
    }
    const words = `${sequencePattern} ${name}`;
    const readsCopy = allSteps(file.scenario.steps).some(
      ({ action }) => action.type === 'reads' && action.keys === 'all',
    );
    sequences.push({
      type: 'sequence',
      cluster: cluster.name,
      words,
      says: `the ${words} runs`,
      terms: [`${words} ${cluster.name}`, ...(crash === 'cut' ? others : all).flatMap(termsOf)],
      restartsMembers: crash !== 'cut' && (readsCopy || injects(file, 'kill')),
      file,
      crash,
      hasReads: whyNoReads(scenario.load, leaders) === null,
      writesMin: snapshotEvery && writesPastSnapshot(snapshotEvery),
      ending: readsCopy ? endingOf(crash, raft) : undefined,
      isCalled: cluster.isCalled,
      failoverMs,
    });
  }
  const caveats = [...leftOut].map(([reason, names]) =>
    names.length === fitting.length
      ? `${cluster.name} gets no election sequence: ${reason}`
      : `${cluster.name} does not get the election ${names.length === 1 ? 'sequence' : 'sequences'} ${listed(names, 'and')}: ${reason}`,
  );
  const triesSnapshots = sequences.some(({ file }) => allSteps(file.scenario.steps).some(isPastSnapshot));
  const gaps = [
    ...(fitting.length < allowed.length ? [`the snapshots of ${cluster.name} are not tried: ${noSnapshots}`] : []),
    ...(triesSnapshots && snapshotEvery !== undefined && installedPattern === undefined
      ? [
          `it is not observed whether a member of ${cluster.name} installs a snapshot: set clusters.${cluster.name}.installed to a pattern of that log line`,
        ]
      : []),
    ...changeGaps(files, cluster),
  ];
  return { sequences, caveats, gaps };
}

const noPower = 'it needs power failures, and so bundled members, or a data folder inside the state folder';

/** Resolves to the ending of a storm. Undefined if the members cannot be steered, or the user has left out a part of that. */
export async function planEnding(
  patterns: readonly string[],
  raft: SteeredRaft,
  exclusionsOf: ExclusionsOf,
): Promise<Ending | undefined> {
  const { cluster, topology, scenario } = raft;
  if ((whyUnsteerable(cluster, topology) ?? whyNoWrites(scenario.load, cluster.members.filter(canLead))) !== null)
    return undefined;
  const exclusions = await exclusionsOf(partsOf(steering, [...patterns, 'elect'], cluster, topology));
  return exclusions.size > 0 ? undefined : endingOf((await crashOf(patterns, raft, exclusionsOf)).crash, raft);
}

/** Each member of etcd serves reads from its own copy, so none has to lead. */
function endingOf(crash: Crash, { cluster: { members }, scenario }: SteeredRaft): Ending {
  const leaders = members.filter(canLead);
  const hasReads = whyNoReads(scenario.load, leaders) === null;
  return { crash, members: namesOf(leaders), elects: !members.every(isEtcd), hasReads };
}

/** `reason` says why no member may be restarted. */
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
  return { crash: stops.length > 0 ? 'stop' : (await losesPower(kills, cluster, exclusionsOf)) ? 'power' : 'kill' };
}

/** Only a power failure shows a vote or an entry that is written but not synced. Real etcd is spared the tracer's cost. */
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

function whyUnfit(file: SequenceFile, { cluster, topology, scenario }: SteeredRaft): string | null {
  const unsteerable = whyUnsteerable(cluster, topology);
  if (unsteerable !== null) return unsteerable;
  const { voters } = electorateAmong(cluster.members);
  if (file.scenario.cluster.members === largerCluster && voters.length !== largerCluster)
    return `it needs five ${voters.length === cluster.members.length ? 'members' : 'voters'}`;
  const steps = allSteps(file.scenario.steps);
  // Reads of all keys are left out for a load that has none, but a sequence about one read would be pointless.
  const requests = steps.filter(
    ({ action }) =>
      action.type === 'names' || action.type === 'writes' || (action.type === 'reads' && action.keys === 'last'),
  );
  const [complaint] = stepReferences(requests, topology.participants, scenario.load);
  if (complaint !== undefined) return complaint.message.replace(/^(writes|reads): this/, 'a step with $1');
  return needsWitnessToLead(file, voters) ? 'a witness would have to lead' : null;
}

/** After an election that is meant to be refused, only its voters have a log with which they can lead. */
function needsWitnessToLead({ scenario }: SequenceFile, voters: readonly Participant[]): boolean {
  const isWitness = (name: string) => voters.some((voter) => voter.name === name && !canLead(voter));
  let names: Names = new Map();
  return allSteps(scenario.steps).some(({ action }) => {
    const named = action.type === 'names' ? plannedNames(action.roles, voters) : null;
    if (named?.ok) names = named.value;
    if (action.type !== 'fault') return false;
    const [command] = withNames(action.command, names);
    if (command?.type !== 'elect') return false;
    const isRefused = !action.mustElect && !command.holdsVotes;
    return isWitness(command.target) || (isRefused && command.voters?.every(isWitness) === true);
  });
}
