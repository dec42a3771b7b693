/** Derives the members from --initial-cluster, and reports its errors in etcd's words. Pure. */
import { invariant } from '../../base/assert.ts';
import { goQuote } from '../../base/go/quote.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { compareIds, formatId, memberId } from './ids.ts';
import type { MemberRecord } from './member.ts';
import { compareBytes, formatInitialCluster, type InitialCluster } from './peer-urls.ts';
import { type ResolveHost, sameUrls } from './url-equality.ts';

export interface BootstrapConfig {
  readonly name: string;
  readonly initialCluster: InitialCluster;
  /** --initial-cluster-token */
  readonly token: string;
  /** --initial-advertise-peer-urls */
  readonly advertisePeerUrls: readonly string[];
  readonly resolveHost: ResolveHost;
}

export function membersFrom(config: BootstrapConfig): Result<MemberRecord[], string> {
  const members = new Map<bigint, MemberRecord>();
  for (const [name, peerUrls] of config.initialCluster) {
    const id = memberId(peerUrls, config.token);
    const member: MemberRecord = { id, name, peerUrls, clientUrls: [], isLearner: false };
    if (members.has(id)) return err(`member exists with identical ID ${describeMember(member)}`);
    if (id === 0n) return err('cannot use 0 as member id');
    members.set(id, member);
  }
  return ok([...members.values()].sort((a, b) => compareIds(a.id, b.id)));
}

export function memberNamed(members: readonly MemberRecord[], name: string): MemberRecord {
  const found = members.find((member) => member.name === name);
  invariant(found !== undefined, `member ${name} is in its own initial cluster`);
  return found;
}

/** Returns the peer URLs of each member except the one named `local`. */
export function remotePeerUrls(members: readonly MemberRecord[], local: string): readonly (readonly string[])[] {
  return members.filter((member) => member.name !== local).map((member) => member.peerUrls);
}

export function missingLocalName(name: string): string {
  return `couldn't find local name ${goQuote(name)} in the initial cluster configuration`;
}

export function hasDuplicateUrl(cluster: InitialCluster): boolean {
  const urls = [...cluster.values()].flat();
  return new Set(urls).size !== urls.length;
}

export function duplicateUrl(cluster: InitialCluster): string {
  return `initial cluster ${formatInitialCluster(cluster)} has duplicate url`;
}

/** Returns why the advertised peer URLs differ from those that --initial-cluster gives this member, or null if they are the same. */
export async function advertiseMismatch(config: BootstrapConfig, local: readonly string[]): Promise<string | null> {
  const advertised = [...config.advertisePeerUrls].sort(compareBytes);
  const equal = await sameUrls(advertised, local, config.resolveHost);
  if (equal.ok) return null;
  const flag = '--initial-advertise-peer-urls';
  const unadvertised = [...new Set(local)].filter((url) => !advertised.includes(url));
  if (unadvertised.length > 0) {
    const named = unadvertised.map((url) => `${config.name}=${url}`).join(',');
    return `--initial-cluster has ${named} but missing from ${flag}=${advertised.join(',')} (${equal.error})`;
  }
  const asCluster = formatInitialCluster(new Map([[config.name, advertised]]));
  const unlisted = advertised.filter((url) => !local.includes(url));
  if (unlisted.length > 0) return `${flag} has ${unlisted.join(',')} but missing from --initial-cluster=${asCluster}`;
  return `failed to resolve ${advertised.join(',')} to match --initial-cluster=${asCluster} (${equal.error})`;
}

/** Formats a member like Go's %+v of a *Member. */
export function describeMember(member: MemberRecord): string {
  const raft = `{PeerURLs:[${member.peerUrls.join(' ')}] IsLearner:${member.isLearner}}`;
  const attributes = `{Name:${member.name} ClientURLs:[${member.clientUrls.join(' ')}]}`;
  return `&{ID:${formatId(member.id)} RaftAttributes:${raft} Attributes:${attributes}}`;
}
