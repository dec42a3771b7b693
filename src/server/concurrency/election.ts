/**
 * Elections (etcd client/v3/concurrency/election.go): the candidate with the oldest key leads, and the value of that key is its
 * proclamation.
 */
import { err, ok, type Result } from '../../base/result.ts';
import type { ResponseHeader } from '../../etcd/proto/etcdserverpb-kv.ts';
import { eventType, type KeyValue } from '../../etcd/proto/mvccpb.ts';
import type { CampaignResponse, LeaderKey } from '../../etcd/proto/v3electionpb.ts';
import type { ApiError, EtcdApi } from './etcd-api.ts';
import { failure, firstOf, leaseOrNew, leave, placesOf, takeTurn, write } from './queue.ts';

/** The leader's key-value, as a response says it. */
export interface Leader {
  readonly header: ResponseHeader | null;
  readonly kv: KeyValue;
}

const notLeader = failure('election: not leader');
const noLeader = failure('election: no leader');

/**
 * Resolves when the lease's candidate leads. Without a lease (0n), there is a new one that lasts a minute. If the signal aborts before
 * that, the client is no longer a candidate.
 */
export async function campaign(
  api: EtcdApi,
  name: Uint8Array,
  givenLease: bigint,
  value: Uint8Array,
  signal: AbortSignal,
): Promise<Result<CampaignResponse, ApiError>> {
  const turn = await takeTurn(api, { name, lease: givenLease, value, lost: notLeader }, signal);
  if (!turn.ok) return turn;
  const { key, createRevision: rev, lease, entered: header } = turn.value;
  return ok({ header, leader: { name, key, rev, lease } });
}

/** Changes what the leader says. */
export async function proclaim(
  api: EtcdApi,
  { key, rev, lease: givenLease }: LeaderKey,
  value: Uint8Array,
  signal: AbortSignal,
): Promise<Result<ResponseHeader | null, ApiError>> {
  const lease = await leaseOrNew(api, givenLease, signal);
  if (!lease.ok) return lease;
  const written = await write(api, { key, createRevision: rev }, { value, lease: lease.value }, signal);
  return written.ok && written.value === null ? err(notLeader) : written;
}

/** Resigns, which lets the next candidate lead. It is not an error if the leadership is lost already. */
export function resign(api: EtcdApi, { key, rev }: LeaderKey): Promise<Result<ResponseHeader | null, ApiError>> {
  return leave(api, { key, createRevision: rev });
}

export async function leaderOf(api: EtcdApi, name: Uint8Array, signal: AbortSignal): Promise<Result<Leader, ApiError>> {
  const answer = await api.call('/etcdserverpb.KV/Range', firstOf(name), { signal });
  if (!answer.ok) return answer;
  const { header, kvs } = answer.value;
  return kvs[0] === undefined ? err(noLeader) : ok({ header, kv: kvs[0] });
}

/**
 * Returns the leader, and then each value that it proclaims and each leader that follows. Some may be left out, but not the last one. Ends
 * when the signal aborts or the store cannot be asked.
 */
export async function* observe(api: EtcdApi, name: Uint8Array, signal: AbortSignal): AsyncGenerator<Leader> {
  for (;;) {
    const answer = await api.call('/etcdserverpb.KV/Range', firstOf(name), { signal });
    if (!answer.ok) return;
    const { header, kvs } = answer.value;
    const leader = kvs[0] === undefined ? await firstCandidate(api, name, header, signal) : { header, kv: kvs[0] };
    if (leader === null) return;
    yield leader;
    if (!(yield* proclamations(api, leader, signal))) return;
  }
}

/** Waits for a candidate while there is none. Resolves to null if the watch has ended. */
async function firstCandidate(
  api: EtcdApi,
  name: Uint8Array,
  header: ResponseHeader | null,
  signal: AbortSignal,
): Promise<Leader | null> {
  const watch = api.watch({ ...placesOf(name), startRevision: header?.revision ?? 0 }, signal);
  for await (const { response } of watch) {
    const kv = response.events.find(({ type }) => type === eventType.put)?.kv ?? null;
    if (kv !== null && response.header !== null)
      return { header: { ...response.header, revision: kv.modRevision }, kv };
  }
  return null;
}

/** Returns what a leader proclaims until it leads no longer. The result is false if the watch has ended before that. */
async function* proclamations(
  api: EtcdApi,
  { header, kv: { key } }: Leader,
  signal: AbortSignal,
): AsyncGenerator<Leader, boolean> {
  const watch = api.watch({ key, startRevision: (header?.revision ?? 0) + 1 }, signal);
  for await (const { response } of watch) {
    for (const { type, kv } of response.events) {
      if (type === eventType.delete) return true;
      if (kv !== null) yield { header: response.header, kv };
    }
  }
  return false;
}
