/**
 * Decides whether a member of this version may join a running cluster. This depends on the cluster
 * version that its members report. During a downgrade, only a member of the lower version may join. Pure.
 */
import { formatId } from './ids.ts';
import type { MemberRecord } from './member.ts';
import { isBefore, minorVersion, nextMinorVersion } from './versions.ts';

/** The lowest cluster version. No member of etcd 3 joins a cluster below it. */
const lowest = '3.0.0';

/** The questions to members of a running cluster. */
export interface VersionQuestions {
  /**
   * Returns the cluster version that a member reports. If it is not decided yet, this may be no valid version. Null means that there is no
   * answer.
   */
  clusterVersion(member: MemberRecord): Promise<string | null>;
  /** Returns null if the member does not answer, or does not know. */
  isDowngrading(member: MemberRecord): Promise<boolean | null>;
}

/** Reports a version that does not match. */
export type Warn = (message: string, fields: Readonly<Record<string, string>>) => void;

/**
 * Returns whether the other members are a quorum by themselves, and so know for certain what the cluster has agreed on. Once a second
 * member is added to a cluster of one, the first is not a quorum by itself: it waits for the new one, which is the one that asks.
 */
export function othersAreQuorum(members: readonly MemberRecord[], localId: bigint): boolean {
  const voters = members.filter(({ isLearner }) => !isLearner);
  return voters.filter(({ id }) => id !== localId).length > voters.length / 2;
}

/**
 * Decides whether this member may join. Members that do not answer are ignored, but at least one must answer, and no version may be out of
 * range. `canAgree` says that the remotes are a quorum. If they are not, they cannot be asked about a downgrade: etcd would wait for their
 * answer until its time-out, and then continue as if there were no downgrade.
 */
export async function isCompatible(
  serverVersion: string,
  remotes: readonly MemberRecord[],
  canAgree: boolean,
  ask: VersionQuestions,
  warn: Warn,
): Promise<boolean> {
  const answers = await Promise.all(
    remotes.map(async (member) => ({ member, text: await ask.clusterVersion(member) })),
  );
  const range = joinableVersions(serverVersion, canAgree && (await isBeingDowngraded(remotes, ask)));
  const reports = answers.flatMap(({ member, text }) => (text === null ? [] : [reportOf(member, text)]));
  const decided = reports.flatMap(({ version, fields }) => (version === null ? [] : [{ version, fields }]));
  for (const { version, fields } of reports) {
    if (version === null) warn('failed to parse cluster version of remote member', fields);
  }
  const outlier = decided.find(({ version }) => isBefore(version, range.min) || isBefore(range.max, version));
  if (outlier === undefined) return decided.length > 0;
  const [side, bound] = isBefore(outlier.version, range.min)
    ? ['low', { 'minimum-cluster-version-supported': range.min }]
    : ['high', { 'maximum-cluster-version-supported': range.max }];
  warn(`cluster version of remote member is not compatible; too ${side}`, { ...outlier.fields, ...bound });
  return false;
}

/** Returns the version in a member's answer, or null if it has none, with the fields by which the log names both. */
function reportOf({ id }: MemberRecord, text: string) {
  const version = minorVersion(text);
  return { version, fields: { 'remote-member-id': formatId(id), 'remote-member-cluster-version': version ?? text } };
}

/** A server speaks all cluster versions up to its own. In a downgrade, it joins only a cluster that is one step above it. */
function joinableVersions(serverVersion: string, isDowngrade: boolean): { readonly min: string; readonly max: string } {
  const own = minorVersion(serverVersion) ?? lowest;
  const max = isDowngrade ? nextMinorVersion(own) : own;
  return { min: isDowngrade ? max : lowest, max };
}

/** Asks whether the cluster is being downgraded. The first answer decides, because that member knows what the cluster has agreed on. */
async function isBeingDowngraded(remotes: readonly MemberRecord[], ask: VersionQuestions): Promise<boolean> {
  for (const member of remotes) {
    const answer = await ask.isDowngrading(member);
    if (answer !== null) return answer;
  }
  return false;
}
