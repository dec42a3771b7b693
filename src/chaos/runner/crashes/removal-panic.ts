/**
 * Recognizes the panic of a real etcd that gets a `Status` request just after it has applied its own removal
 * (etcd#21966). A run polls `Status`, so it may cause that panic itself. Pure.
 */
import { clustersOf, electorateOf } from '../../../supervisor/observe/cluster-progress.ts';
import { isEtcd, type Member, type Observation } from '../../../supervisor/observe/model.ts';

/** Whether the last panic in a member's output is that of a member that is missing from its own member list. */
export function endsWithRemovalPanic(lines: readonly string[]): boolean {
  const panic = lines.findLast((line) => /(?:^|\s)(?:panic|fatal error): /.test(line));
  return panic?.includes('failed to find local ID in cluster members') === true;
}

/**
 * Whether the cluster is known not to list a voter any more. `crashed` has the member id from the time of the crash,
 * because the process may have joined again as a new member. Learners are not part of an observation's member lists.
 */
export function isUnlisted(crashed: Member, { processes }: Observation): boolean {
  if (crashed.member.memberId === null || crashed.member.role === 'learner') return false;

  const stopped: Member = { ...crashed, state: 'stopped' };
  const others = processes.filter(isEtcd).filter(({ name }) => name !== crashed.name);
  const cluster = clustersOf([...others, stopped]).find((members) => members.includes(stopped));
  return cluster !== undefined && !electorateOf(cluster, []).voters.includes(stopped);
}

export function removalPanicWarning(name: string): string {
  return `${name} panicked when it was removed from its cluster. A Status request, as clusterctl sends them, can cause that (https://github.com/etcd-io/etcd/issues/21966): to avoid it, stop the member before you remove it`;
}
