/** Calls a running member, and fails the test if the call fails. */
import type { Member } from 'clusterctl';
import { until } from '../until.ts';
import { TestClient } from './client.ts';

export type Answer = Readonly<Record<string, unknown>>;

const unavailable = 14;

/** Calls "Service/Method" of etcd's API. While leaders change, it asks again. */
export async function call({ endpoint }: Pick<Member, 'endpoint'>, method: string, request: object): Promise<Answer> {
  const client = new TestClient(endpoint);
  let reason = '';
  const answered = async () => {
    const outcome = await client.call(`etcdserverpb.${method}`, request, { waitForReady: true });
    if (outcome.ok) return outcome.answer;
    reason = `${method}: ${outcome.message}`;
    if (outcome.code !== unavailable) throw new Error(reason);
    return null;
  };
  try {
    return await until(answered, { what: () => reason, everyMs: 20 });
  } finally {
    client.close();
  }
}

export const bytes = (text: string) => Buffer.from(text);

export function put(member: Pick<Member, 'endpoint'>, key: string, value: string): Promise<Answer> {
  return call(member, 'KV/Put', { key: bytes(key), value: bytes(value) });
}

/** Returns the HashKV of the member's whole history. */
export async function hashOf(member: Pick<Member, 'endpoint'>): Promise<Answer> {
  const { hash, hash_revision } = await call(member, 'Maintenance/HashKV', {});
  return { hash, hash_revision };
}

/** Returns all pairs, read linearizably. */
export async function contentsOf(member: Pick<Member, 'endpoint'>): Promise<unknown> {
  const { kvs } = await call(member, 'KV/Range', { key: bytes('\0'), range_end: bytes('\0') });
  return kvs;
}

export async function membersOf(member: Pick<Member, 'endpoint'>): Promise<readonly Answer[]> {
  return (await call(member, 'Cluster/MemberList', {}))['members'] as readonly Answer[];
}

/**
 * Waits until every member reports this storage version. Real etcd can write the version 4 s after it is ready, which changes its Status
 * response, its snapshots and the hash of its database.
 */
export async function untilStorageVersion(
  members: readonly Pick<Member, 'endpoint'>[],
  version: string,
): Promise<void> {
  for (const member of members)
    await until(async () => (await call(member, 'Maintenance/Status', {}))['storageVersion'] === version, {
      what: `${member.endpoint} reports storage version ${version}`,
      everyMs: 20,
    });
}
