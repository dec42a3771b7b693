/** Waits until the etcds of a run report that they are one healthy cluster. */
import { err, ok, type Result } from '../../base/result.ts';
import type { MemberEndpoint } from '../../etcd/member-endpoint.ts';
import { etcdHealth } from '../ready/attempt.ts';

/** One etcd of the run. `over`: it is down, and will not start again by itself. */
export type EtcdProcess = { readonly name: string } & (
  | { readonly state: 'running'; readonly endpoint: MemberEndpoint }
  | { readonly state: 'coming' | 'over' }
);

/** The delay between two polls. */
const intervalMs = 50;
const timeoutMs = 1_000;

/**
 * Succeeds once all members are healthy, which an etcd is only with a leader and a quorum. It fails
 * after `waitMaxMs`, or at once if a member is down for good, because the cluster could lose its quorum if another one ended. `members` is
 * called before every poll.
 */
export async function waitForHealth(
  members: () => readonly EtcdProcess[],
  waitMaxMs: number,
): Promise<Result<void, string>> {
  const endMs = performance.now() + waitMaxMs;
  for (;;) {
    const now = members();
    const health = (await Promise.all(now.map(healthOf))).find((result) => !result.ok) ?? ok(undefined);
    const isHopeless = now.some((member) => member.state === 'over');
    if (health.ok || isHopeless || performance.now() >= endMs) return health;
    await new Promise((resolve) => setTimeout(resolve, intervalMs));
  }
}

async function healthOf(member: EtcdProcess): Promise<Result<void, string>> {
  if (member.state !== 'running') return err(`${member.name} does not run`);
  const health = await etcdHealth(member.endpoint, timeoutMs);
  return health.ok ? health : err(`${member.name} is not healthy: ${health.error}`);
}
