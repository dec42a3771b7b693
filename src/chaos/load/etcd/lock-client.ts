/** Uses locks as careful programs do: what is written under one has the lock's key as its condition, so that a lost lock does no harm. */

import type { Pause } from '../pause.ts';
import type { LockOperation } from './choice.ts';
import type { KeyClient } from './key-client.ts';
import { fencedKey } from './keys.ts';
import { type GrantedLease, grant, revoke } from './lease-client.ts';

/** Takes a lock, writes, and unlocks. */
export async function holdLock(operation: LockOperation, client: KeyClient, pause: Pause): Promise<void> {
  const lease = await grant(client, operation.ttl);
  if (lease === null) return;
  const createRevision = await take(operation, lease, client, pause);
  if (createRevision !== null) {
    await writeTwice(operation, `${operation.name}/${lease.id}`, createRevision, client, pause);
    if (operation.isAbandoned) return;
    await unlock(operation.name, `${operation.name}/${lease.id}`, createRevision, client);
  }
  await revoke(client, lease.id);
}

/** Resolves to the create revision of the key that holds the lock, or to null if it is not certain that the client has it. */
async function take(
  { name }: LockOperation,
  lease: GrantedLease,
  client: KeyClient,
  pause: Pause,
): Promise<number | null> {
  const { journal, etcd } = client;
  const key = `${name}/${lease.id}`;
  const request = { type: 'lock', name, lease: lease.id, key, client: client.name, call: journal.now() } as const;
  const answer = await etcd.call(
    '/v3lockpb.Lock/Lock',
    { name: Buffer.from(name), lease: BigInt.asIntN(64, BigInt(`0x${lease.id}`)) },
    // Nobody wants a lock that may end at once.
    { timeoutMs: (lease.ttl * 1000) / 2, signal: pause.signal },
  );
  const returned = journal.now();
  const found = answer.ok ? await client.get({ type: 'get', key, serializable: false }) : null;
  const createRevision = found?.kvs[0]?.createRevision;
  if (!answer.ok || createRevision === undefined) {
    // The server may have put the key into the queue, and may have removed it again.
    journal.note({ ...request, return: returned, outcome: 'unknown' });
    return null;
  }
  const revision = answer.value.header?.revision ?? 0;
  journal.note({ ...request, return: returned, outcome: 'ok', createRevision, revision });
  return createRevision;
}

async function writeTwice(
  { name, values, holdMs }: LockOperation,
  key: string,
  createRevision: number,
  client: KeyClient,
  pause: Pause,
): Promise<void> {
  const [first, second] = values;
  const write = (value: string) =>
    client.txn([{ key, createRevision }], [{ type: 'put', key: fencedKey(name), value }], []);
  await write(first);
  await pause.take(holdMs);
  await write(second);
}

async function unlock(name: string, key: string, createRevision: number, client: KeyClient): Promise<void> {
  await client.journal.carryOut(
    client.name,
    { type: 'unlock', name, createRevision, key },
    () => client.call('/v3lockpb.Lock/Unlock', { key: Buffer.from(key) }),
    () => ({}),
  );
}
