/** Decides which clusters get the sequences that change the members or transfer the leadership. Pure. */
import { listed } from '../../../base/text/english.ts';
import { etcdCluster } from '../../../supervisor/config/clusters.ts';
import type { SequenceFile } from '../../search/search.ts';
import type { TestedCluster } from '../../tested-clusters.ts';
import type { FaultChoice } from './choices.ts';

/** Returns the verbs by which `only` and `except` name such a sequence. Healing `remove` does what `replace` does. */
export function changeVerbs({ needs }: SequenceFile): readonly string[] {
  return [
    ...(needs.includes('removals') ? ['remove', 'replace'] : []),
    ...(needs.includes('transfers') ? ['move-leader'] : []),
  ];
}

/** Whether the cluster allows the changes that the file makes, if any. */
export function allowsChanges({ needs }: SequenceFile, cluster: TestedCluster): boolean {
  if (needs.includes('removals') && !changesMembers(cluster)) return false;
  return !needs.includes('transfers') || movesLeader(cluster);
}

function changesMembers({ members }: TestedCluster): boolean {
  return members.every(({ etcd, declared }) => etcd?.isGenerated || declared?.changesMembers);
}

function movesLeader({ members }: TestedCluster): boolean {
  return members.every(({ etcd, declared }) => etcd !== undefined || declared?.movesLeader);
}

/** Returns at most one sentence about the changes that these files make, but that the cluster does not allow. */
export function changeGaps(files: readonly SequenceFile[], cluster: TestedCluster): readonly string[] {
  const { name } = cluster;
  if (files.every((file) => allowsChanges(file, cluster))) return [];
  if (name === etcdCluster) return [`changes of members are not tried on ${name}, which is not a generated cluster`];
  const untried = [
    ...(changesMembers(cluster) ? [] : [{ what: 'changes of members', keys: ['remove', 'add'] }]),
    ...(movesLeader(cluster) ? [] : [{ what: 'transfers of the leadership', keys: ['moveLeader'] }]),
  ];
  const keys = untried.flatMap((change) => change.keys);
  const what = listed(
    untried.map((change) => change.what),
    'and',
  );
  return [`${what} are not tried on ${name}: set ${listed(keys, 'and')} under clusters.${name}`];
}

/** Returns why the members of a cluster with commands are not changed, or null. */
export function whyUnchanged(file: SequenceFile, { members }: TestedCluster): string | null {
  const hasWitness = members.some(({ memberKind }) => memberKind === 'witness');
  return hasWitness && file.needs.includes('removals') ? 'a witness may be needed to elect a leader' : null;
}

/** Returns the exclusions for trials that share data, in which a removal would outlast its trial. */
export function sharedRemovals(choices: readonly FaultChoice[]): readonly (readonly [FaultChoice, string])[] {
  return choices
    .filter(({ verb, aim }) => verb === 'remove' && aim.group !== etcdCluster)
    .map((choice) => [choice, 'the trials share data, in which a member could stay removed']);
}
