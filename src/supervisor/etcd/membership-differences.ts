/** Compares the wanted members of a generated cluster with the membership that etcd reports. Pure. */
import type { FaultNote } from './fault-notes.ts';
import type { ListedMember } from './members.ts';

export interface WantedMember {
  readonly name: string;
  readonly peerUrl: string;
  readonly isRunning: boolean;
  readonly note: FaultNote | null;
}

export interface Difference {
  /** `removed`: only a new member can take the place of `name`. The others need a decision of the user. */
  readonly type: 'removed' | 'learner' | 'moved' | 'unknown';
  /** The wanted member. Null for an `unknown` one. */
  readonly name: string | null;
  /** What differs, and its remedy. */
  readonly text: string;
}

/** Returns nothing if the wanted members are exactly the voters. `entry` is the name by which `scale` knows the cluster. */
export function membershipDifferences(
  entry: string,
  wanted: readonly WantedMember[],
  listed: readonly ListedMember[],
): readonly Difference[] {
  const scale = `clusterctl scale ${entry}=${wanted.length}`;
  const found = wanted.map(
    ({ name, peerUrl }) =>
      listedAt(listed, peerUrl) ??
      listed.find((one) => one.name === name && !wanted.some((other) => one.peerUrls.includes(other.peerUrl))),
  );
  const unknown = listed
    .filter((one) => !found.includes(one))
    .map(
      (one): Difference => ({
        type: 'unknown',
        name: null,
        text: `the member at ${one.peerUrls.join(', ')} does not belong to this run: remove it with ${etcdctl('remove', one)}`,
      }),
    );
  return [...wanted.flatMap((member, at) => differenceOf(member, found[at], scale) ?? []), ...unknown];
}

function differenceOf(wanted: WantedMember, listed: ListedMember | undefined, scale: string): Difference | null {
  const { name, peerUrl, isRunning, note } = wanted;
  const removed: Difference = {
    type: 'removed',
    name,
    text: `${name} has been removed from its cluster: ${scale} adds a new member in its place, and keeps all data`,
  };
  if (listed === undefined) return removed;
  if (!listed.peerUrls.includes(peerUrl)) {
    const update = `${etcdctl('update', listed)} --peer-urls=${peerUrl}`;
    return { type: 'moved', name, text: `the peer URL of ${name} has been changed: restore it with ${update}` };
  }
  // A learner can always be added again. A voter that clusterctl has added may have voted before it has told its name.
  const isVacant = listed.isLearner
    ? isRecordedLearner(listed, note) || note?.type === 'removed'
    : note?.type !== 'joining' || (note.learnerId !== undefined && note.learnerId !== listed.id.toString(16));
  if (listed.name === '' && !isRunning && isVacant) return removed;
  if (!listed.isLearner) return null;
  const text = isRecordedLearner(listed, note)
    ? `${name} is still a learner: ${isRunning ? 'run' : `run clusterctl run start ${name}, and then`} ${scale}`
    : `${name} is a learner that clusterctl has not added: ${listed.name === '' ? '' : `promote it with ${etcdctl('promote', listed)}, or `}remove it with ${etcdctl('remove', listed)}, and then run ${scale}`;
  return { type: 'learner', name, text };
}

export function listedAt(listed: readonly ListedMember[], peerUrl: string): ListedMember | undefined {
  return listed.find(({ peerUrls }) => peerUrls.includes(peerUrl));
}

/** Whether clusterctl has added this learner. It promotes no other. */
export function isRecordedLearner({ id, isLearner }: ListedMember, note: FaultNote | null): boolean {
  return isLearner && note?.type === 'joining' && note.learnerId === id.toString(16);
}

function etcdctl(verb: string, { id }: ListedMember): string {
  return `clusterctl etcdctl member ${verb} ${id.toString(16)}`;
}
