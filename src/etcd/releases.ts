/**
 * The releases of etcd that the bundled programs can be, and everything in which they differ. No other code asks which release it is: it
 * reads a field of this table. Pure.
 */

import { err, ok, type Result } from '../base/result.ts';
import type { EnvironmentVariables } from '../base/shell/environment-variables.ts';

export const releaseNames = ['3.6', '3.7'] as const;
export type ReleaseName = (typeof releaseNames)[number];

export interface Release {
  readonly name: ReleaseName;
  /** What clients, tools and other members are told. Its minor version is also the newest of clusters and databases that it can run. */
  readonly version: string;

  /** Whether `etcd` takes the experimental flags, those of v2 discovery, and those of 3.4. */
  readonly hasOldFlags: boolean;
  /** The flags that get a warning, each with the version that is to remove it. */
  readonly deprecatedFlags: Readonly<Record<string, string>>;
  /** Whether there are the feature gates FastLeaseKeepAlive and PriorityRequest. */
  readonly hasNewGates: boolean;
  /** The values of --v2-deprecation. */
  readonly v2Stages: readonly string[];
  /** Whether the URL of a Unix socket can be advertised without a port. */
  readonly advertisesSocketPaths: boolean;

  /** Whether there is KV.RangeStream. */
  readonly hasRangeStream: boolean;
  /** Whether a read of keys only tells their leases. It always does if it sorts by value. */
  readonly keysOnlyHasLeases: boolean;
  /** Whether a watch from a negative revision is refused. Otherwise it is created, and then cancelled as compacted. */
  readonly refusesNegativeWatch: boolean;
  /** Whether Maintenance.Status tells the default quota as a number of bytes, instead of 0. */
  readonly tellsDefaultQuota: boolean;
  /** Whether the text of an alarm in Maintenance.Status ends with a space. */
  readonly padsAlarms: boolean;
  /** Who may ask for Maintenance.Status and for Auth.AuthStatus while authentication is on. */
  readonly statusIsFor: 'root' | 'users';
  readonly authStatusIsFor: 'root' | 'anybody';
  /** Which voters must be connected before a member is added: all, or a quorum of the larger cluster. */
  readonly addingNeeds: 'all' | 'quorum';

  /** Whether a member can start from a snapshot that only the WAL records, without its .snap file. */
  readonly startsWithoutSnapFile: boolean;
  /** Whether a member writes its name and the cluster version as v2 requests while another member could be of 3.4. */
  readonly writesV2Requests: boolean;
  /** What a member says when it finds a request for v2 keys in the log. */
  readonly v2KeysText: string;

  /** Whether there are the histograms of requests and of sending to watchers. */
  readonly timesRequests: boolean;
  /** Whether the gRPC metrics count calls that are refused before their handler, for want of a leader for example. */
  readonly countsRefusedCalls: boolean;

  /** Whether etcdctl has --auth-jwt-token, and etcdutl has --timeout. */
  readonly hasNewToolFlags: boolean;
  /** Whether the help of etcdctl lists commands in groups, and leaves the global flags to `etcdctl options`. */
  readonly hasGroupedHelp: boolean;
  /** Whether `etcdctl endpoint status -w fields` prints the quota. Otherwise it prints the term twice. */
  readonly printsQuotaField: boolean;
  /** The lines of the tools' tables. */
  readonly tableLines: 'ascii' | 'box';
}

export const releases: Readonly<Record<ReleaseName, Release>> = {
  '3.6': {
    name: '3.6',
    version: '3.6.5',
    hasOldFlags: true,
    deprecatedFlags: { 'snapshot-count': '3.7', 'max-snapshots': '3.7' },
    hasNewGates: false,
    v2Stages: ['write-only', 'write-only-drop-data', 'gone'],
    advertisesSocketPaths: false,
    hasRangeStream: false,
    keysOnlyHasLeases: true,
    refusesNegativeWatch: false,
    tellsDefaultQuota: false,
    padsAlarms: true,
    statusIsFor: 'root',
    authStatusIsFor: 'root',
    addingNeeds: 'all',
    startsWithoutSnapFile: false,
    writesV2Requests: true,
    v2KeysText: 'detected disallowed v2 WAL for stage --v2-deprecation=write-only',
    timesRequests: false,
    countsRefusedCalls: false,
    hasNewToolFlags: false,
    hasGroupedHelp: false,
    printsQuotaField: false,
    tableLines: 'ascii',
  },
  '3.7': {
    name: '3.7',
    version: '3.7.4',
    hasOldFlags: false,
    deprecatedFlags: { 'max-snapshots': '3.8' },
    hasNewGates: true,
    v2Stages: ['write-only', 'write-only-skip-check', 'write-only-drop-data', 'gone'],
    advertisesSocketPaths: true,
    hasRangeStream: true,
    keysOnlyHasLeases: false,
    refusesNegativeWatch: true,
    tellsDefaultQuota: true,
    padsAlarms: false,
    statusIsFor: 'users',
    authStatusIsFor: 'anybody',
    addingNeeds: 'quorum',
    startsWithoutSnapFile: true,
    writesV2Requests: false,
    v2KeysText: 'unexpected non-metadata legacy v2 request',
    timesRequests: true,
    countsRefusedCalls: true,
    hasNewToolFlags: true,
    hasGroupedHelp: true,
    printsQuotaField: true,
    tableLines: 'box',
  },
};

/** The default stays the older release, so that real 3.6 can open the directories that were written without a choice. */
export const defaultRelease = releases['3.6'];

/** Chooses the release of a bundled program that has no --etcd-version. Real etcd would warn of a name that begins with ETCD_. */
export const releaseVariable = 'CLUSTERCTL_ETCD_VERSION';

/** Returns `addingNeeds` for the version that any etcd reports, real or bundled. 3.5.30 and 3.6.11 have relaxed it. */
export function addingNeedsOf(version: string): Release['addingNeeds'] {
  const relaxedIn = version.startsWith('3.5.') ? '3.5.30' : '3.6.11';
  return version.localeCompare(relaxedIn, 'en', { numeric: true }) < 0 ? 'all' : 'quorum';
}

/** Returns the release that "3.7" or "3.7.4" means. The error says what is expected. */
export function parseRelease(text: string): Result<Release, string> {
  const found = Object.values(releases).find(({ name, version }) => text === name || text === version);
  return found === undefined ? err(`expected ${releaseNames.join(' or ')}`) : ok(found);
}

export function parseReleaseName(text: string): Result<ReleaseName, string> {
  const release = parseRelease(text);
  return release.ok ? ok(release.value.name) : release;
}

/**
 * Takes --etcd-version out of the words of a bundled program, wherever it stands before `--`. It decides which other flags exist, so it is
 * read first. The last one wins, and any wins over the variable.
 */
export function takeRelease(
  words: readonly string[],
  environment: EnvironmentVariables,
): Result<{ readonly release: Release; readonly words: readonly string[] }, string> {
  const end = words.includes('--') ? words.indexOf('--') : words.length;
  const others: string[] = [];
  let chosen = { source: releaseVariable, text: environment[releaseVariable] || defaultRelease.name };
  for (let at = 0; at < end; at++) {
    const word = words[at] ?? '';
    const flag = /^--etcd-version(?:=(.*))?$/s.exec(word);
    if (flag === null) others.push(word);
    else chosen = { source: '--etcd-version', text: flag[1] ?? words[++at] ?? '' };
  }
  const release = parseRelease(chosen.text);
  if (!release.ok) return err(`invalid value ${JSON.stringify(chosen.text)} for ${chosen.source}: ${release.error}`);
  return ok({ release: release.value, words: [...others, ...words.slice(end)] });
}
