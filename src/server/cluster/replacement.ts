/**
 * The error for a member without data whose cluster knows that it has run before. It has forgotten its votes and the entries that it
 * acknowledged. Under its old id, it could help to elect a leader that lacks acknowledged writes. So it must be replaced by a new member.
 * Pure.
 */
import { formatId } from './ids.ts';
import type { MemberRecord } from './member.ts';
import { compareBytes, formatInitialCluster, type InitialCluster } from './peer-urls.ts';

/** The new member, as its flags describe it. */
export interface Replacement {
  readonly name: string;
  readonly initialCluster: InitialCluster;
}

/** Returns the error for `known`, one of the `running` members: etcd's text, and the commands that replace it. */
export function alreadyBootstrapped(known: MemberRecord, running: readonly MemberRecord[], by: Replacement): string {
  const id = formatId(known.id);
  const others = running.filter((member) => member.id !== known.id);
  const voters = others.filter(({ isLearner }) => !isLearner);
  // If one of two voters is lost, the remaining one has no quorum.
  const survivor = known.isLearner || voters.length > 1 ? undefined : (voters[0] ?? others[0]);
  const staying = survivor === undefined ? others : [survivor];
  const steps = [
    survivor === undefined
      ? `run: ${etcdctl(staying)} member remove ${id}`
      : `start ${survivor.name || formatId(survivor.id)} anew, once, with --force-new-cluster: it has no quorum alone`,
    `run: ${etcdctl(staying)} member add ${by.name} --peer-urls=${known.peerUrls.join(',')}${known.isLearner ? ' --learner' : ''}`,
    restart([...staying, known], by),
  ];
  return (
    `member ${id} has already been bootstrapped, but its data is missing, so it could lose acknowledged writes under its old id. ` +
    `Replace it by a new member: ${steps.map((step, index) => `(${index + 1}) ${step}`).join(' ')}`
  );
}

/** Returns the error for a founder whose cluster is running without it. */
export function notAMember(running: readonly MemberRecord[], founder: MemberRecord): string {
  const add = `${etcdctl(running)} member add ${founder.name} --peer-urls=${founder.peerUrls.join(',')}`;
  return `the cluster is already running, and does not include this member: run: ${add} and start this member again`;
}

function restart(running: readonly MemberRecord[], { initialCluster }: Replacement): string {
  const start = 'start this member again, as it was or with';
  const now = new Map(running.map((member) => [nameOf(member, initialCluster), member.peerUrls]));
  const isSame = urlsOf(now) === urlsOf(initialCluster);
  const flag = '--initial-cluster-state=existing';
  return isSame ? `${start} ${flag}` : `${start} ${flag} --initial-cluster=${formatInitialCluster(now)}`;
}

/** Returns the name of a member. One that was added but never started has no name yet. */
function nameOf(member: MemberRecord, initialCluster: InitialCluster): string {
  const listed = [...initialCluster].find(([, urls]) => urls.some((url) => member.peerUrls.includes(url)));
  return listed?.[0] ?? (member.name === '' ? formatId(member.id) : member.name);
}

function urlsOf(cluster: InitialCluster): string {
  return [...cluster.values()].flat().sort(compareBytes).join();
}

function etcdctl(members: readonly MemberRecord[]): string {
  return `etcdctl --endpoints=${members.flatMap(({ clientUrls }) => clientUrls).join(',')}`;
}
