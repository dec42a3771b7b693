/** Plans the election sequences of a Raft, and says what has become of them. Pure. */
import { listed } from '../../../base/english.ts';
import { canLead, electorateAmong, type Participant } from '../../../supervisor/participant.ts';
import type { StepResult } from '../../result/result.ts';
import { stepReferences } from '../../scenario/member-references.ts';
import { type Names, plannedNames, withNames } from '../../scenario/names.ts';
import { allSteps } from '../../scenario/references.ts';
import { type Scenario, type Step, sequencePattern } from '../../scenario/scenario.ts';
import type { WrittenStep } from '../../search/lab.ts';
import type { SequenceFile } from '../../search/search.ts';
import type { Symptom } from '../../search/symptom.ts';
import { steerableRaft, type TestedCluster } from '../../tested-clusters.ts';
import type { Topology } from '../../topology.ts';
import { rolesIn } from './aims.ts';
import { asStop, type ExclusionsOf, endangersData, type FaultChoice, partOf, termsOf } from './choices.ts';
import type { ElectionSequence } from './move.ts';

export interface PlannedSequences {
  readonly sequences: readonly ElectionSequence[];
  /** A sentence for each reason for which sequences are left out. */
  readonly gaps: readonly string[];
}

/** Guesses, in failover times: the measurement and the recovery, and each `elect`. */
const overheadElections = 5;
const electElections = 4;
const largerCluster = 5;
/** Each rewrites the words of a kill. */
const crashes = {
  kill: (words: string) => words,
  stop: (words: string) => words.replace(/^kill /, 'stop '),
  power: (words: string) => words.replace(/^kill \S+/, '$& --lose-unsynced'),
} as const;

/** Returns the faults for which a sequence stands in `only` and `except`. It may hit any member. `elect` cuts and pauses. */
export function sequenceParts(
  file: SequenceFile,
  { name: group }: TestedCluster,
  topology: Topology,
): readonly FaultChoice[] {
  const hasKill = allSteps(file.scenario.steps).some(
    ({ action }) => action.type === 'fault' && action.command.type === 'kill',
  );
  return rolesIn(group, topology).flatMap((target) =>
    [`partition --isolate ${target} --mode hold`, `pause ${target}`, ...(hasKill ? [`kill ${target}`] : [])].map(
      (words) => partOf([sequencePattern, file.scenario.name, 'elect'], words, target, group),
    ),
  );
}

/** `cluster` must be a Raft. */
export async function planSequences(
  files: readonly SequenceFile[],
  {
    cluster,
    topology,
    scenario,
  }: { readonly cluster: TestedCluster; readonly topology: Topology; readonly scenario: Scenario },
  exclusionsOf: ExclusionsOf,
  failoverMs: () => number,
): Promise<PlannedSequences> {
  const sequences: ElectionSequence[] = [];
  const leftOut = new Map<string, string[]>();
  for (const file of files) {
    const parts = sequenceParts(file, cluster, topology);
    const unfit = whyUnfit(file, cluster, topology, scenario);
    const exclusions = unfit === null ? [...(await exclusionsOf(parts))] : [];
    const stops = exclusions.flatMap(([kill, reason]) => (reason === endangersData ? asStop(kill) : []));
    const reasons = [...exclusions, ...(await exclusionsOf(stops))].map(([, reason]) => reason);
    const reason = unfit ?? reasons.find((one) => one !== endangersData);
    if (reason !== undefined) {
      leftOut.set(reason, [...(leftOut.get(reason) ?? []), file.scenario.name]);
      continue;
    }
    const crash = stops.length > 0 ? 'stop' : (await losesPower(parts, cluster, exclusionsOf)) ? 'power' : 'kill';
    const words = `${sequencePattern} ${file.scenario.name}`;
    sequences.push({
      type: 'sequence',
      cluster: cluster.name,
      words,
      says: `the ${words} runs`,
      terms: [`${words} ${cluster.name}`, ...parts.flatMap(termsOf)],
      restartsMembers: parts.some(({ restarts }) => restarts),
      file,
      crash,
      isCalled: cluster.isCalled,
      failoverMs,
    });
  }
  const gaps = [...leftOut].map(([reason, names]) =>
    names.length === files.length
      ? `${cluster.name} gets no election sequence: ${reason}`
      : `${cluster.name} does not get the election ${names.length === 1 ? 'sequence' : 'sequences'} ${listed(names, 'and')}: ${reason}`,
  );
  return { sequences, gaps };
}

/** Only a power failure shows a vote or an entry that is written but not synced. Real etcd is spared the tracer's cost. */
async function losesPower(
  parts: readonly FaultChoice[],
  { members }: TestedCluster,
  exclusionsOf: ExclusionsOf,
): Promise<boolean> {
  if (!members.every(({ etcd, process }) => (etcd ? etcd.isBundled : process?.data?.isInStateDir))) return false;
  const failures = parts
    .filter(({ verb }) => verb === 'kill')
    .map(({ words, aliases = [], ...kill }) => ({
      ...kill,
      words: crashes.power(words),
      aliases: aliases.map((terms) => terms.replace(words, () => crashes.power(words))),
    }));
  return failures.length > 0 && (await exclusionsOf(failures)).size === 0;
}

function whyUnfit(
  file: SequenceFile,
  cluster: TestedCluster,
  { participants }: Topology,
  { load }: Scenario,
): string | null {
  const raft = steerableRaft(participants);
  if (!raft.ok) return raft.error;
  if (raft.value[0]?.cluster !== cluster.name) return 'only the declared cluster is steered';
  const { voters, unstarted } = electorateAmong(cluster.members);
  if (unstarted > 0) return 'not all of its voters are started';
  if (!cluster.hasPeerLinks) return 'the links between its members bypass the relay';
  if (file.scenario.cluster.members === largerCluster && voters.length !== largerCluster)
    return `it needs five ${voters.length === cluster.members.length ? 'members' : 'voters'}`;
  const writes = allSteps(file.scenario.steps).filter(
    ({ action }) => action.type === 'names' || action.type === 'writes',
  );
  const [complaint] = stepReferences(writes, participants, load);
  if (complaint !== undefined) return complaint.message.replace(/^writes: this/, 'a step with writes');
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

export function sequenceSteps({ file, crash }: ElectionSequence): readonly WrittenStep[] {
  const rewritten = (step: WrittenStep): WrittenStep =>
    Object.fromEntries(
      Object.entries(step).map(([key, value]) => {
        if (key === 'fault' && typeof value === 'string') return [key, crashes[crash](value)];
        return [key, Array.isArray(value) ? value.map(rewritten) : value];
      }),
    );
  return file.steps.map(rewritten);
}

/** Returns the verbs of the faults that a sequence injects. */
export function sequenceVerbs({ file, crash }: ElectionSequence): readonly string[] {
  const verbs = allSteps(file.scenario.steps).flatMap(({ action }) =>
    action.type === 'fault' ? action.command.type : [],
  );
  return verbs.map((verb) => (verb === 'kill' && crash === 'stop' ? crash : verb));
}

export function sequenceMs({ file, failoverMs }: ElectionSequence): number {
  const isElect = ({ action }: Step) => action.type === 'fault' && action.command.type === 'elect';
  return (overheadElections + electElections * allSteps(file.scenario.steps).filter(isElect).length) * failoverMs();
}

/** Returns what the members were seen to do in the try that led to the symptom. Empty if nothing was seen. */
export function storyOf(steps: readonly StepResult[], { when }: Pick<Symptom, 'when'>): string {
  const inTries = steps.filter((step) => step.try !== undefined);
  const isLater = ({ startMs }: StepResult) => startMs > (when?.toMs ?? Number.POSITIVE_INFINITY);
  const last = inTries.findLast((step) => !isLater(step))?.try;
  // A wait may begin only after the state that it reports, which can be the symptom itself.
  const end = inTries.findIndex((step) => isLater(step) && step.action !== 'state' && step.action !== 'pause');
  return (end < 0 ? inTries : inTries.slice(0, end))
    .flatMap((step) => (step.try === last ? (step.observed ?? []) : []))
    .join(', ');
}
