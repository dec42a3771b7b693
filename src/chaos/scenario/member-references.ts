/** Checks the steps that are about single members of a Raft, and the faults that use the members' names. Pure. */
import type { Complaint } from '../../base/files/checked-yaml.ts';
import { namesOf } from '../../faults/model/link-resolver.ts';
import { faultProblem } from '../../faults/planning/dry-run.ts';
import { canLead, isVoter, type Participant, selectorsOf } from '../../supervisor/participant.ts';
import { nameableCluster, steerableRaft } from '../tested-clusters.ts';
import { namesIn } from './member-state.ts';
import { type Names, plannedNames, withNames } from './names.ts';
import { type Action, type LoadChoice, pastSnapshot, type Step } from './scenario.ts';

/** `steps` are in the order of the file, and a group comes before its steps. */
export function* stepReferences(
  steps: readonly Step[],
  participants: readonly Participant[],
  load: LoadChoice,
): Generator<Complaint> {
  const raft = steerableRaft(participants);
  const members = raft.ok ? namesOf(raft.value.filter(isVoter)) : [];
  let names: Names = new Map();
  let hasWritten = false;
  for (const { action, path } of steps) {
    const about = (key: string, message: string, hint?: string): Complaint => ({
      path: [...path, key],
      target: 'value',
      message,
      ...(hint !== undefined && { hint }),
    });
    const key = keyOf(action);
    const required = action.type === 'names' ? nameableCluster(participants) : raft;
    if (key !== null && !required.ok) {
      yield about(key, `${key}: ${required.error}`);
      return;
    }
    if (action.type === 'names') {
      const nameable = required.ok ? required.value : [];
      const assigned = plannedNames(action.roles, nameable);
      if (!assigned.ok) {
        yield about(
          'names',
          `names: ${assigned.error} in a cluster of ${nameable.filter(isVoter).length}`,
          'add members',
        );
        return;
      }
      names = new Map([...names, ...assigned.value]);
    }
    if (action.type === 'fault') {
      const [message] = withNames(action.command, names).flatMap((one) => faultProblem(one, participants) ?? []);
      if (message !== undefined) yield about('fault', message);
    }
    const isRequest = action.type === 'writes' || action.type === 'reads';
    const used = action.type === 'state' ? namesIn(action.state) : isRequest ? [action.to] : [];
    const known = [...new Set([...names.keys(), ...members, ...(isRequest ? ['leader'] : [])])];
    for (const name of used.filter((one) => !known.includes(one)))
      yield about(
        isRequest ? 'to' : 'wait',
        `there is no ${raft.ok && namesOf(raft.value).includes(name) ? 'voter' : 'member'} ${name}`,
        `there are ${known.join(', ')}`,
      );
    if (!isRequest) continue;
    const leaders = raft.ok ? raft.value.filter(canLead) : [];
    const problem =
      action.type === 'reads'
        ? whyNoReads(load, leaders)
        : (whyNoWrites(load, leaders) ?? (action.count === pastSnapshot ? whyNoSnapshots(leaders) : null));
    if (problem !== null) yield about(action.type, `${action.type}: ${problem}`);
    if (action.type !== 'writes') continue;

    if (action.values?.overwrite && load.type !== 'workload')
      yield about('overwrite', 'overwrite requires a workload', 'leave it out: the built-in load writes to one key');
    else if (action.values?.overwrite && !hasWritten)
      yield about('overwrite', 'overwrite requires an earlier step with writes', 'add one');
    if (action.values?.hasRandomPadding && !hasPadding(load))
      yield about('padding', 'padding requires load.padding', 'set that to a number of characters');
    hasWritten = true;
  }
}

function keyOf({ type }: Action): string | null {
  if (type === 'state') return 'wait';
  return type === 'names' || type === 'writes' || type === 'reads' || type === 'sequence' ? type : null;
}

export function hasPadding(load: LoadChoice): boolean {
  return load.type === 'workload' && load.plan.padding !== undefined;
}

/** Returns why it is unknown how many writes lead to a snapshot, or null. */
export function whyNoSnapshots(members: readonly Participant[]): string | null {
  const cluster = members.find(({ etcd, declared }) => !etcd && declared?.snapshotEvery === undefined)?.cluster;
  return cluster === undefined
    ? null
    : `let the members take a snapshot every 50 entries, and set clusters.${cluster}.snapshotEvery to that number`;
}

/** Returns why the load cannot read at each of these members, or null. */
export function whyNoReads(load: LoadChoice, members: readonly Participant[]): string | null {
  const hasReads =
    load.type === 'plan'
      ? load.plan.gets > 0 && load.plan.puts > 0
      : load.type === 'workload' && load.plan.operations.includes('read');
  return hasReads ? whyNoWrites(load, members) : 'this requires a load with reads and writes';
}

/** Returns why the load cannot write at each of these members, or null. */
export function whyNoWrites(load: LoadChoice, members: readonly Participant[]): string | null {
  if ((load.type === 'plan' || load.type === 'none') && members.every(({ etcd }) => etcd !== undefined)) return null;
  if (load.type !== 'workload' || load.plan.workload === 'lock')
    return 'this requires etcd without a load command, or a workload other than lock';
  const { nodes } = load.plan;
  const missing = members.find((member) => nodes !== null && !selectorsOf(member).some((name) => nodes.includes(name)));
  return missing === undefined ? null : `load.nodes must include ${missing.name}: name the whole cluster`;
}
