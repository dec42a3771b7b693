/** Uses leases like programs that register themselves: grants and renews them, and revokes or forgets them. */
import { ok } from '../../../base/result.ts';
import { renewOnce } from '../../../etcd/client/lease-renewal.ts';
import { rpcErrors } from '../../../etcd/grpc/status.ts';
import type { Pause } from '../pause.ts';
import type { LeaseOperation } from './choice.ts';
import type { KeyClient } from './key-client.ts';

/** Renewals come after this part of the time to live, and a read that must still find the lease's key after the other. */
const renewalPart = 1 / 3;
const lastLookPart = 0.9;
/** How long after its time to live and an election time-out a lease has certainly ended. The checker allows a little less. */
const endedMs = 2500;
const defaultElectionTimeoutMs = 1000;

/** Carries out the life of a lease. */
export async function holdLease(
  { ttl, key, value, renewals, isRevoked }: LeaseOperation,
  client: KeyClient,
  pause: Pause,
  electionTimeoutMs: number | null,
): Promise<void> {
  const lease = await grant(client, ttl);
  if (lease === null) return;
  await client.put({ type: 'put', key, value, lease: lease.id });
  const ttlMs = lease.ttl * 1000;
  for (let renewal = 0; renewal < renewals && !pause.isOver; renewal++) {
    await pause.take(ttlMs * renewalPart);
    if (!(await renew(client, lease.id))) return;
  }
  if (isRevoked || pause.isOver) {
    await revoke(client, lease.id);
    return;
  }
  const read = () => client.get({ type: 'get', key, serializable: false });
  await pause.take(ttlMs * lastLookPart);
  await read();
  await pause.take(ttlMs * (1 - lastLookPart) + (electionTimeoutMs ?? defaultElectionTimeoutMs) + endedMs);
  if (!pause.isOver) await read();
}

export interface GrantedLease {
  /** In hexadecimal, as etcdctl shows it. */
  readonly id: string;
  /** In seconds. */
  readonly ttl: number;
}

/** Resolves to null without an answer. */
export async function grant(client: KeyClient, ttl: number): Promise<GrantedLease | null> {
  let granted: GrantedLease | null = null;
  await client.journal.carryOut(
    client.name,
    { type: 'grant' },
    () => client.call('/etcdserverpb.Lease/LeaseGrant', { ttl }),
    (answer) => {
      granted = { id: BigInt.asUintN(64, answer.id).toString(16), ttl: answer.ttl };
      return { lease: granted.id, ttl: granted.ttl };
    },
  );
  return granted;
}

export async function revoke(client: KeyClient, lease: string): Promise<void> {
  await client.journal.carryOut(
    client.name,
    { type: 'revoke', lease },
    () => client.call('/etcdserverpb.Lease/LeaseRevoke', { id: idOf(lease) }),
    () => ({}),
    // The client repeats this call. An attempt without an answer may have revoked the lease, and the next one does not find it.
    () => 'unknown',
  );
}

/** Resolves to false if the lease has ended. */
async function renew(client: KeyClient, lease: string): Promise<boolean> {
  const id = idOf(lease);
  const renewed = await client.journal.carryOut(
    client.name,
    { type: 'keepAlive', lease },
    async () => {
      const answer = await renewOnce(client.etcd, id, { timeoutMs: client.timeoutMs });
      return answer.ok || !isNotFound(answer.error) ? answer : ok({ header: null, id, ttl: 0 });
    },
    ({ ttl }) => ({ ttl }),
  );
  return renewed === null || renewed.ttl > 0;
}

function isNotFound({ message }: { readonly message: string }): boolean {
  return message === rpcErrors.leaseNotFound.message;
}

function idOf(lease: string): bigint {
  return BigInt.asIntN(64, BigInt(`0x${lease}`));
}
