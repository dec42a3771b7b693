/** Uses leases through any member, with the plain client. */
import type { Member } from 'clusterctl';
import { until } from '../until.ts';
import { call } from './calls.ts';
import { TestClient } from './client.ts';

export interface LeaseLife {
  /** Seconds, or -1 if the lease does not exist. */
  readonly ttl: number;
  readonly grantedTtl: number;
  readonly keys: readonly string[];
}

export async function grant(member: Pick<Member, 'endpoint'>, ttl: number | string, id = 0): Promise<string> {
  const { ID } = await call(member, 'Lease/LeaseGrant', { TTL: ttl, ID: id });
  return String(ID);
}

export async function putLeased(member: Pick<Member, 'endpoint'>, key: string, lease: string): Promise<void> {
  await call(member, 'KV/Put', { key: Buffer.from(key), value: Buffer.from(`of ${lease}`), lease });
}

export async function revoke(member: Pick<Member, 'endpoint'>, id: string): Promise<void> {
  await call(member, 'Lease/LeaseRevoke', { ID: id });
}

/** Renews the lease, and returns its new remaining seconds, or 0 if the lease does not exist. */
export async function renew(member: Pick<Member, 'endpoint'>, id: string): Promise<number> {
  const client = new TestClient(member.endpoint);
  const outcome = await client.exchange('etcdserverpb.Lease/LeaseKeepAlive', { ID: id }, { deadlineMs: 20_000 });
  client.close();
  if (!outcome.ok) throw new Error(`${member.endpoint}: LeaseKeepAlive: ${outcome.message}`);
  return Number(outcome.answer['TTL']);
}

export async function lifeOf(member: Pick<Member, 'endpoint'>, id: string): Promise<LeaseLife> {
  const { TTL, grantedTTL, keys } = await call(member, 'Lease/LeaseTimeToLive', { ID: id, keys: true });
  return {
    ttl: Number(TTL),
    grantedTtl: Number(grantedTTL),
    keys: (keys as readonly Buffer[]).map(String).sort(),
  };
}

export async function leasesOf(member: Pick<Member, 'endpoint'>): Promise<readonly string[]> {
  const { leases } = await call(member, 'Lease/LeaseLeases', {});
  return (leases as readonly { readonly ID: string }[]).map(({ ID }) => ID).sort();
}

/** Returns how many keys have this prefix, and the revision at which they were counted. Reads linearizably. */
export async function keysUnder(
  member: Pick<Member, 'endpoint'>,
  prefix: string,
): Promise<{ count: number; revision: number }> {
  const end = Buffer.from(prefix);
  end[end.length - 1] = (end[end.length - 1] ?? 0) + 1;
  const { count, header } = await call(member, 'KV/Range', { key: Buffer.from(prefix), range_end: end });
  return { count: Number(count), revision: Number((header as { revision: string }).revision) };
}

/** Resolves when the member has noticed that its leader is gone. */
export async function leaderLost(client: TestClient): Promise<void> {
  const isLost = async () => {
    const status = await client.call('etcdserverpb.Maintenance/Status', {});
    return status.ok && status.answer['leader'] === '0';
  };
  await until(isLost, { what: 'the member names no leader any more', everyMs: 20 });
}
