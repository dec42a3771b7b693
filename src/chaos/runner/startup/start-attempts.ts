/**
 * Decides whether a scenario starts afresh, and with which addresses. Pure.
 *
 * Without the tap, each member gets different relay ports for the same peer. A correct cluster that identifies a peer by
 * its address cannot form that way. One failure may be chance, so only the third start gets the real addresses.
 */
import type { CheckReport } from '../../result/result.ts';
import { inconclusive } from '../judge.ts';

/** A start behind the relay in which a declared cluster has not formed. */
export interface FailedStart {
  readonly cluster: string;
  readonly report: CheckReport;
  /** Whether the relay has carried traffic between the members. */
  readonly hasTraffic: boolean;
}

const relayedStartsMax = 2;

export class StartAttempts {
  readonly #setting: boolean | null;
  readonly #failed: FailedStart[] = [];

  /** `setting` is `cluster.realAddresses`. With either value, there is only one start. */
  constructor(setting: boolean | null) {
    this.#setting = setting;
  }

  get usesRealAddresses(): boolean {
    return this.#setting ?? this.#failed.length >= relayedStartsMax;
  }

  get mayRetry(): boolean {
    return this.#setting === null && !this.usesRealAddresses;
  }

  /**
   * Whether members with real addresses are known to reach each other. The relay cannot see that, so the earlier starts
   * decide. The setting vouches for it, because a search writes the setting only after such starts.
   */
  get peersAreReachable(): boolean {
    return this.#setting === true || this.#failed.some(({ hasTraffic }) => hasTraffic);
  }

  /** Records the failure, and returns the warning that announces the next start. */
  retry(start: FailedStart): string {
    this.#failed.push(start);
    return this.usesRealAddresses
      ? `${start.cluster} has twice failed to form behind the relay, so it starts afresh with its real addresses, and without faults on its links. To start it that way at once, set cluster.realAddresses: true`
      : `${start.cluster} has not formed behind the relay, where each member has different ports for its peers, so it starts once more: ${start.report.detail}`;
  }

  /**
   * Call this when the cluster has formed. Returns what still rules out a pass, or null: if the same addresses work at
   * the second start, a failed election at the first may be a rare bug, which a retry must not hide.
   */
  doubt(): CheckReport | null {
    const [first] = this.#failed;
    if (this.usesRealAddresses || first?.report.outcome !== 'failed') return null;
    return inconclusive(
      'start',
      `${first.cluster} formed only at the second start. At the first, ${first.report.detail}`,
    );
  }
}
