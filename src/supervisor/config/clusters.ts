/** The clusters that `clusterctl.yaml` declares, and what a declaration means for a single process. Pure. */

import { err, ok, type Result } from '../../base/result.ts';
import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';
import { expand } from '../../base/shell/expand.ts';
import { shownUrl } from '../../base/text/shown-url.ts';
import type { Check, Timing } from '../ready/check.ts';
import { defaultHost } from '../ready/setting.ts';

/** Regular expressions that tell the roles apart. The groups `term` and `commit` are the member's term and commit index. */
export interface RolePatterns {
  readonly leader: string;
  readonly candidate: string | null;
  /** Null if every other response means a follower, or if a log does not say when a member steps down. */
  readonly follower: string | null;
}

/** How to ask a member for its role. */
export type RoleQuery = Exclude<Check, { type: 'port' }> & Timing & RolePaths;

interface RolePaths {
  /** The dotted path of the role in a JSON response. Null if the response is plain text. */
  readonly path: string | null;
  /** The path of the term in a JSON response, or null. */
  readonly termPath: string | null;
  /** The path of the commit index. Absent if the members report none. */
  readonly commitPath?: string | undefined;
}

/** What the settings of a cluster say about its guarantees. */
export interface ClusterTraits {
  /** The cluster's members report terms, and no setting denies that the cluster is a Raft. */
  readonly mayBeRaft: boolean;
  /** The cluster's members report their commit index. */
  readonly hasCommit: boolean;
  /** A leader's log line has no term, so the leader gets the unconfirmed term of its candidacy. */
  readonly infersTerms?: true;
  /** No log line says that a member steps down, so a later leader ends the earlier leader's claim. */
  readonly infersStepDowns?: true;
  /** The cluster's members keep their data across restarts. */
  readonly isPersistent: boolean;
  /** The cluster cannot serve without a majority of its members, even if it has a leader. */
  readonly needsMajority?: true;
  /** After how many entries the cluster's members take a snapshot. */
  readonly snapshotEvery?: number;
  /** A regular expression for the log line of a member that has installed a snapshot. */
  readonly installedPattern?: string;
  /** The cluster has the commands `remove` and `add`. */
  readonly changesMembers?: true;
  /** The cluster has the command `moveLeader`. */
  readonly movesLeader?: true;
}

export type CommandKey = 'remove' | 'add' | 'moveLeader';

/** The shell commands that change the members and the leader, and the timeout of each. */
export type ClusterCommands = { readonly [Key in CommandKey]?: string | undefined } & { readonly timeoutMs: number };

export interface DeclaredCluster {
  readonly name: string;
  /** Names of entries or instances. */
  readonly members: readonly string[];
  readonly learners: readonly string[];
  readonly witnesses: readonly string[];
  /** Null if the roles are read from the members' output. */
  readonly question: RoleQuery | null;
  readonly patterns: RolePatterns;
  readonly traits: ClusterTraits;
  /** Absent if the cluster has no commands. */
  readonly commands?: ClusterCommands;
}

/** A learner neither votes nor leads. A witness votes, but never leads. Any other member has no kind. */
export type MemberKind = 'learner' | 'witness';

/** The cluster of one process, with its variables filled in. */
export interface Membership extends Pick<DeclaredCluster, 'question' | 'patterns' | 'commands'> {
  readonly cluster: string;
  readonly kind?: MemberKind;
}

/** Holds the name of the queried process. */
export const processVariable = 'CLUSTERCTL_PROCESS';

/** The name by which targets and scenarios mean the etcds. No declared cluster can have this name. */
export const etcdCluster = 'etcd';

interface Named {
  readonly name: string;
  readonly entry: string;
}

export function captures(pattern: string | null, group: 'term' | 'commit'): boolean {
  return pattern?.includes(`(?<${group}>`) === true;
}

export function reportsCommit(commitPath: string | undefined, patterns: RolePatterns): boolean {
  return commitPath !== undefined || Object.values(patterns).some((pattern) => captures(pattern, 'commit'));
}

/** Returns the clusters that list the process. */
export function clustersWith(clusters: readonly DeclaredCluster[], process: Named): readonly DeclaredCluster[] {
  return clusters.filter(({ members }) => isListed(process, members));
}

export function memberKindOf({ learners, witnesses }: DeclaredCluster, process: Named): MemberKind | undefined {
  return isListed(process, learners) ? 'learner' : isListed(process, witnesses) ? 'witness' : undefined;
}

export function isListed({ name, entry }: Named, names: readonly string[]): boolean {
  return names.includes(name) || names.includes(entry);
}

/**
 * Returns the declared cluster of a process, or null. Fails if the cluster's role check is invalid in this environment.
 */
export function membershipOf(
  clusters: readonly DeclaredCluster[],
  process: Named & { readonly env: EnvironmentVariables; readonly isEtcd: boolean; readonly host?: string | null },
): Result<Membership | null, string> {
  const [declared] = clustersWith(clusters, process);
  if (declared === undefined) return ok(null);
  const { name: cluster, question, patterns } = declared;
  const refuse = (reason: string) => err(`cluster ${cluster}: ${reason}`);
  if (process.isEtcd) return refuse('an etcd member needs no role check: remove it from members');
  const env: EnvironmentVariables = { ...process.env, [processVariable]: process.name };
  const missing = new Set<string>();
  const fill = (text: string, quote: (value: string) => string) =>
    expandEscaped(text, (name) => {
      if (env[name] === undefined) missing.add(name);
      return quote(env[name] ?? '');
    });
  const filled = (pattern: string) => fill(pattern, (value) => value.replace(/[\\^$.*+?()[\]{}|/]/g, '\\$&'));
  const { leader, candidate, follower } = patterns;
  const kind = memberKindOf(declared, process);
  const membership: Membership = {
    cluster,
    ...(kind && { kind }),
    ...(declared.commands && { commands: declared.commands }),
    // The shell fills in the variables of a command.
    question:
      question?.type === 'http'
        ? { ...question, url: fill(urlOf(question.url, process.host ?? defaultHost), String) }
        : question,
    patterns: {
      leader: filled(leader),
      candidate: candidate && filled(candidate),
      follower: follower && filled(follower),
    },
  };
  const [unset] = missing;
  if (unset !== undefined) return refuse(`$${unset} has no value: set it in the env of ${process.name}`);
  const url = membership.question?.type === 'http' ? membership.question.url : null;
  if (url !== null && !URL.canParse(url))
    return refuse(`${shownUrl(url)} is not a valid URL: expected a URL such as http://127.0.0.1:$PORT/status`);
  const wrong = Object.values(membership.patterns).find((pattern) => pattern !== null && !isPattern(pattern));
  return wrong === undefined ? ok(membership) : refuse(`${wrong} is not a regular expression`);
}

function expandEscaped(text: string, scope: (name: string) => string): string {
  return expand(text, scope, { escape: 'regexp' });
}

function urlOf(text: string, host: string): string {
  return text.startsWith('/') ? `http://${host}:$PORT${text}` : text;
}

/** Whether a string is a valid regular expression for any values of its variables. */
export function isRolePattern(text: string): boolean {
  return isPattern(expandEscaped(text, () => 'x'));
}

export function isPattern(text: string): boolean {
  try {
    new RegExp(text, 'u');
    return true;
  } catch {
    return false;
  }
}
