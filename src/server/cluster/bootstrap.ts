/**
 * How a member without a data directory becomes part of a cluster. Either it founds one together with the peers in --initial-cluster, which
 * all derive the same ids and first entries independently, or it joins a running one. Source: etcd server/config/config.go and
 * server/etcdserver/{bootstrap,cluster_util}.go.
 */
import { err, ok, type Result } from '../../base/result.ts';
import { walMetadata } from '../../etcd/proto/etcdserverpb-v2.ts';
import { confChangeType, type Entry, entryType, type HardState } from '../../etcd/proto/raftpb.ts';
import { confChange } from '../../etcd/proto/raftpb-tables.ts';
import { clusterId, compareIds, formatId } from './ids.ts';
import {
  advertiseMismatch,
  type BootstrapConfig,
  describeMember,
  duplicateUrl,
  hasDuplicateUrl,
  memberNamed,
  membersFrom,
  missingLocalName,
  remotePeerUrls,
} from './initial-members.ts';
import { type MemberRecord, memberJson } from './member.ts';
import { compareBytes } from './peer-urls.ts';
import { alreadyBootstrapped, notAMember } from './replacement.ts';
import { type ResolveHost, sameTexts, sameUrls } from './url-equality.ts';

/** A running cluster, as one of its members describes it. */
export interface RunningCluster {
  readonly clusterId: bigint;
  readonly members: readonly MemberRecord[];
}

type AnswerFilter = (answers: readonly RunningCluster[]) => readonly RunningCluster[];

/**
 * Asks each member in `peers`, at all of its peer URLs, for GET /members. Returns the answers in the order in which they arrived. Each may
 * be behind what the cluster has agreed on. `refuses` tells whether these answers are enough to refuse the asking member, however few.
 * `own` picks the answers of its own cluster. The others say nothing about it.
 * `founder` has the ids that the asking member takes if it founds the cluster.
 */
export type FetchMembers = (
  peers: readonly (readonly string[])[],
  refuses: (answers: readonly RunningCluster[]) => boolean,
  own?: AnswerFilter,
  founder?: BootstrapIdentity,
) => Promise<readonly RunningCluster[]>;

export interface BootstrapIdentity {
  readonly memberId: bigint;
  readonly clusterId: bigint;
}

/** What the founder of a cluster writes to its empty WAL. */
export interface NewCluster extends BootstrapIdentity {
  /** In ascending order of their ids. */
  readonly members: readonly MemberRecord[];
  /** Indexes 1..n at term 1: one membership change for each member, in ascending order of their ids. They are identical on all founders. */
  readonly entries: readonly Entry[];
  /** Term 1, with all entries committed. */
  readonly hardState: HardState;
}

/** What a joining member knows before the leader sends it the log. */
export interface JoinedCluster extends BootstrapIdentity {
  /** The local view, with the ids of the running cluster and the names of --initial-cluster, in ascending order of the ids. */
  readonly members: readonly MemberRecord[];
  /** The members of the running cluster. They are asked for the log until the membership changes are applied. */
  readonly remotes: readonly MemberRecord[];
}

/**
 * Handles --initial-cluster-state new. If the cluster is already running and expects this member, the member joins it. etcd would found
 * another cluster, with the id of a member that is gone. The error is etcd's text, where it has one.
 */
export async function bootstrapNewCluster(
  config: BootstrapConfig,
  fetchMembers: FetchMembers,
): Promise<Result<NewCluster | JoinedCluster, string>> {
  const local = config.initialCluster.get(config.name);
  if (local === undefined) return err(missingLocalName(config.name));
  const mismatch = await advertiseMismatch(config, local);
  if (mismatch !== null) return err(mismatch);
  if (hasDuplicateUrl(config.initialCluster)) return err(duplicateUrl(config.initialCluster));
  const members = membersFrom(config);
  if (!members.ok) return members;
  const self = memberNamed(members.value, config.name);
  const known = (cluster: RunningCluster) =>
    cluster.members.find(({ id }) => id === self.id) ?? memberAt(cluster, self.peerUrls);
  const own = ownAnswers(members.value, self);
  const newestOf = (answers: readonly RunningCluster[]) => newest(own(answers), members.value, known);
  const refuses = (answers: readonly RunningCluster[]): boolean => {
    const latest = newestOf(answers);
    return latest !== undefined && hasRun(known(latest));
  };
  const founded = newCluster(self.id, members.value);
  const running = newestOf(await fetchMembers(remotePeerUrls(members.value, config.name), refuses, own, founded));
  const itself = running === undefined ? undefined : known(running);
  // A founder may be asked before it has read its own first entries.
  if (running === undefined || !running.members.some(hasRun)) return ok(founded);
  if (itself === undefined) return err(notAMember(running.members, self));
  if (hasRun(itself)) return err(alreadyBootstrapped(itself, running.members, config));
  if (itself.id === self.id) return ok(founded);
  const { clusterId, members: remotes } = running;
  return ok({ memberId: itself.id, clusterId, members: remotes, remotes });
}

/**
 * Returns a filter for the answers of a member's own cluster. An old cluster may still run on the same addresses, but its ids were made
 * from another token. A cluster is also a member's own if it has added that member and waits for it, whatever the token.
 */
function ownAnswers(founders: readonly MemberRecord[], self: MemberRecord): AnswerFilter {
  const ids = founders.map(({ id }) => id);
  const isOwn = (answer: RunningCluster): boolean =>
    answer.clusterId === clusterId(ids) ||
    answer.members.some(({ id }) => ids.includes(id)) ||
    // A member that was added has no name until it runs.
    memberAt(answer, self.peerUrls)?.name === '';
  return (answers) =>
    answers.filter((one) => answers.some((other) => other.clusterId === one.clusterId && isOwn(other)));
}

/**
 * Returns the answer that knows best whether the asking member, which `known` finds in it, has run before. That is one of the newest.
 *
 * A member that was removed while it was down does not know that, nor what has happened since, and still lists itself. But the ids of
 * founders never return once they are removed. So of two answers, the one that lists fewer founders is newer.
 */
function newest(
  answers: readonly RunningCluster[],
  founders: readonly MemberRecord[],
  known: (answer: RunningCluster) => MemberRecord | undefined,
): RunningCluster | undefined {
  // The others may not have read the founders from their log yet.
  const running = answers.filter(({ members }) => members.some(hasRun));
  const left = ({ members }: RunningCluster): number =>
    founders.filter((founder) => members.some(({ id }) => id === founder.id)).length;
  const isOutdated = (answer: RunningCluster): boolean =>
    running.some((other) => other.clusterId === answer.clusterId && left(other) < left(answer));
  const latest = running.filter((answer) => !isOutdated(answer));
  return latest.find((answer) => hasRun(known(answer))) ?? latest[0] ?? answers[0];
}

function memberAt(cluster: RunningCluster, peerUrls: readonly string[]): MemberRecord | undefined {
  const wanted = [...peerUrls].sort(compareBytes).join();
  return cluster.members.find((member) => [...member.peerUrls].sort(compareBytes).join() === wanted);
}

/** Returns whether a member has ever run: it publishes its client URLs as soon as it has started for the first time. */
function hasRun(member: MemberRecord | undefined): boolean {
  return member !== undefined && member.clientUrls.length > 0;
}

/** Returns the first entries and the state of a cluster that `members` found, as the member `localId` writes them. */
export function newCluster(localId: bigint, members: readonly MemberRecord[]): NewCluster {
  const ascending = [...members].sort((a, b) => compareIds(a.id, b.id));
  return {
    memberId: localId,
    clusterId: clusterId(ascending.map((member) => member.id)),
    members: ascending,
    entries: ascending.map(foundingEntry),
    hardState: { term: 1, vote: 0n, commit: ascending.length },
  };
}

function foundingEntry(member: MemberRecord, position: number): Entry {
  const context = Buffer.from(memberJson(member));
  const data = confChange.encode({ id: 0n, type: confChangeType.addNode, nodeId: member.id, context });
  return { type: entryType.confChange, term: 1, index: position + 1, data };
}

/** Handles --initial-cluster-state existing. The error is etcd's text. The caller must check whether the versions match. */
export async function joinCluster(
  config: BootstrapConfig,
  fetchMembers: FetchMembers,
): Promise<Result<JoinedCluster, string>> {
  if (!config.initialCluster.has(config.name)) return err(missingLocalName(config.name));
  if (hasDuplicateUrl(config.initialCluster)) return err(duplicateUrl(config.initialCluster));
  const local = membersFrom(config);
  if (!local.ok) return local;
  const self = memberNamed(local.value, config.name);
  const answers = await fetchMembers(remotePeerUrls(local.value, config.name), () => false);
  const known = (answer: RunningCluster) => memberAt(answer, self.peerUrls);
  const own = ownAnswers(local.value, self)(answers);
  // A joining member need not know the token of its cluster.
  const running = newest(own, local.value, known) ?? newest(answers, local.value, known);
  if (running === undefined) {
    return err('cannot fetch cluster info from peer urls: could not retrieve cluster information from the given URLs');
  }
  if (running.members.length === 0) {
    return err('cannot fetch cluster info from peer urls: failed to get raft cluster member(s) from the given URLs');
  }
  const members = await assignIds(local.value, running.members, config.resolveHost);
  if (!members.ok) return err(`error validating peerURLs ${describeCluster(running)}: ${members.error}`);
  const { id } = memberNamed(members.value, config.name);
  const itself = running.members.find((member) => member.id === id);
  if (itself !== undefined && hasRun(itself)) return err(alreadyBootstrapped(itself, running.members, config));
  return ok({
    memberId: id,
    clusterId: running.clusterId,
    members: members.value,
    remotes: running.members,
  });
}

/**
 * Gives the members in --initial-cluster the ids of the running members with the same peer URLs. Equal texts are matched first, because the
 * name of a member that is down may not resolve.
 */
async function assignIds(
  local: readonly MemberRecord[],
  running: readonly MemberRecord[],
  resolveHost: ResolveHost,
): Promise<Result<readonly MemberRecord[], string>> {
  if (local.length !== running.length) return err('member count is unequal');
  const ids = new Map<MemberRecord, bigint>();
  for (const existing of running) {
    const match = local.find(({ peerUrls }) => sameTexts(existing.peerUrls, peerUrls));
    if (match !== undefined) ids.set(match, existing.id);
  }
  const matched = new Set(ids.values());
  for (const existing of running.filter(({ id }) => !matched.has(id))) {
    let problem = '';
    let match: MemberRecord | undefined;
    for (const candidate of local.filter((member) => !ids.has(member))) {
      const equal = await sameUrls(existing.peerUrls, candidate.peerUrls, resolveHost);
      if (equal.ok) {
        match = candidate;
        break;
      }
      problem = equal.error;
    }
    if (match === undefined) {
      const who = `${formatId(existing.id)}, [${existing.peerUrls.join(' ')}]`;
      return err(`PeerURLs: no match found for existing member (${who}), last resolver error (${problem})`);
    }
    ids.set(match, existing.id);
  }
  return ok(
    local.map((member) => ({ ...member, id: ids.get(member) ?? member.id })).sort((a, b) => compareIds(a.id, b.id)),
  );
}

/** Formats a cluster like Go's %v of a RaftCluster. */
function describeCluster(cluster: { readonly clusterId: bigint; readonly members: readonly MemberRecord[] }): string {
  const members = cluster.members.map(describeMember).join(' ');
  return `{ClusterID:${formatId(cluster.clusterId)} Members:[${members}] RemovedMemberIDs:[]}`;
}

/** Encodes etcdserverpb.Metadata, the first record of every WAL segment. */
export function encodeWalMetadata({ memberId, clusterId }: BootstrapIdentity): Buffer {
  return walMetadata.encode({ nodeId: memberId, clusterId });
}

/** Decodes etcdserverpb.Metadata. Throws ProtoError on malformed input. */
export function decodeWalMetadata(bytes: Uint8Array): BootstrapIdentity {
  const { nodeId, clusterId } = walMetadata.decode(bytes);
  return { memberId: nodeId, clusterId };
}
