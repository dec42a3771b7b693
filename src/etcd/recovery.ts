/** The setting `recovery`: whether the bundled member recovers from faults as soon as it can, or when etcd does. */

import { err, ok, type Result } from '../base/result.ts';
import type { EnvironmentVariables } from '../base/shell/environment-variables.ts';

export const recoveries = ['etcd', 'fast'] as const;
export type Recovery = (typeof recoveries)[number];
export const defaultRecovery = 'etcd';

/** Passes the setting to a member. Real etcd ignores the variable. */
export const recoveryVariable = 'CLUSTERCTL_RECOVERY';

export const recoveryExpected = `expected ${recoveries.join(' or ')}`;

export function parseRecovery(text: string): Result<Recovery, string> {
  const recovery = recoveries.find((name) => name === text);
  return recovery === undefined ? err(recoveryExpected) : ok(recovery);
}

/** Returns the setting in an environment, or null if the variable is unset or empty. */
export function recoveryIn(environment: EnvironmentVariables): Result<Recovery | null, string> {
  const text = environment[recoveryVariable] ?? '';
  if (text === '') return ok(null);
  const recovery = parseRecovery(text);
  return recovery.ok
    ? recovery
    : err(`invalid value ${JSON.stringify(text)} for ${recoveryVariable}: ${recovery.error}`);
}

/**
 * Every way in which the member recovers from a fault sooner than etcd. `recovery: etcd` turns all these shortcuts off.
 * The shortcuts affect only timing and availability: no safety rule may depend on a shortcut. See
 * docs/reference/recovery.md.
 */
export interface Shortcuts {
  /** Campaigns when the leader's process ends or its log stalls. etcd waits for the election timer. */
  readonly campaignsEarly: boolean;
  /**
   * Queues proposals while the leader is unreachable or transfers its leadership. etcd loses or refuses such proposals.
   */
  readonly keepsProposals: boolean;
  /**
   * Drops a forwarded proposal that a link fault has held until the proposal's client gave up, or whose receiver knows
   * no leader. etcd delivers both late.
   */
  readonly dropsLateProposals: boolean;
  /** Counts a peer behind a silent cut as disconnected. etcd notices only connections that break. */
  readonly noticesCuts: boolean;
  /** Keeps ticking and sending during a WAL sync. In etcd, the sync blocks the loop around Raft. */
  readonly runsDuringSyncs: boolean;
  /**
   * Applies entries and serves reads and renewals during a database commit. In etcd, the commit holds the locks that
   * all three need.
   */
  readonly runsDuringCommits: boolean;
  /** Renews a known lease before committed entries are applied. etcd does so only with FastLeaseKeepAlive. */
  readonly renewsBeforeApplying: boolean;
  /**
   * Sends a pending lease request to a new leader at once. etcd waits for the old leader, and polls for a new leader.
   */
  readonly redirectsLeaseRequests: boolean;
  /** Ends streams and lock requests at once after SIGTERM. etcd waits for those requests until the request timeout. */
  readonly stopsEarly: boolean;
}

export function shortcutsOf(recovery: Recovery): Shortcuts {
  const isFast = recovery === 'fast';
  return {
    campaignsEarly: isFast,
    keepsProposals: isFast,
    dropsLateProposals: isFast,
    noticesCuts: isFast,
    runsDuringSyncs: isFast,
    runsDuringCommits: isFast,
    renewsBeforeApplying: isFast,
    redirectsLeaseRequests: isFast,
    stopsEarly: isFast,
  };
}
