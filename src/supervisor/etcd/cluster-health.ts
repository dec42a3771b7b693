/** Waits until the etcds of a run report that they are one healthy cluster. */
import type { MemberEndpoint } from '../../etcd/member-endpoint.ts';
import { etcdHealth } from '../ready/probes.ts';

/** One etcd of the run. */
export interface EtcdProcess {
  readonly name: string;
  readonly endpoint: MemberEndpoint;
  /** `over`: it is down, and will not start again by itself. */
  readonly state: 'running' | 'coming' | 'over';
}

/** The delay between two polls. */
const intervalMs = 50;
const timeoutMs = 1_000;

/**
 * Resolves to null once all members are healthy, which an etcd is only with a leader and a quorum. Otherwise it resolves to the reason:
 * after `waitMaxMs`, or at once if a member is down for good, because the cluster could lose its quorum if another one ended. `members` is
 * called before every poll.
 */
export async function waitForHealth(members: () => readonly EtcdProcess[], waitMaxMs: number): Promise<string | null> {
  const endMs = performance.now() + waitMaxMs;
  for (;;) {
    const now = members();
    const reason = (await Promise.all(now.map(unhealthy))).find((one) => one !== null) ?? null;
    const isHopeless = now.some((member) => member.state === 'over');
    if (reason === null || isHopeless || performance.now() >= endMs) return reason;
    await new Promise((resolve) => setTimeout(resolve, intervalMs));
  }
}

async function unhealthy({ name, endpoint, state }: EtcdProcess): Promise<string | null> {
  if (state !== 'running') return `${name} does not run`;
  const reason = await etcdHealth(endpoint, timeoutMs);
  return reason === null ? null : `${name} is not healthy: ${reason}`;
}
