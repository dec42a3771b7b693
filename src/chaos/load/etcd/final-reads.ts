/** Reads what is left in the end: every key, and the hash of each member. */

import { invariant } from '../../../base/assert.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import { type CallFailure, errorText, isAboutRights } from '../../../etcd/client/call-failure.ts';
import { rpcErrors } from '../../../etcd/grpc/status.ts';
import type { Journal } from './journal.ts';
import type { KeyClient } from './key-client.ts';
import type { LoadKeys } from './keys.ts';

/** How long to go on asking a cluster that does not answer, or a member that has yet to catch up. */
const timeoutMs = 20_000;
const pauseMs = 50;

/** Rejects if the cluster does not answer in time. */
export async function readKeys(client: KeyClient, keys: LoadKeys): Promise<void> {
  for (const page of keys.everyPage()) {
    await retry('the cluster did not respond to the final reads', async () => {
      const answer = await client.get({ type: 'get', ...page, serializable: false });
      return answer === null ? failureOf(client) : ok(undefined);
    });
  }
}

/**
 * Writes down the hash of each member, all of the same revision. `members` has a client for each. Hashes cannot be
 * compared across a compaction, which other clients may ask for at any time, so they are read again until none has come
 * between them.
 */
export async function readHashes(
  members: ReadonlyMap<string, KeyClient>,
  keys: LoadKeys,
  journal: Journal,
): Promise<void> {
  const deadlineMs = performance.now() + timeoutMs;
  for (;;) {
    const revision = await commonRevision(members, keys);
    const hashes = await Promise.all([...members].map(([endpoint, client]) => readHash(endpoint, client, revision)));
    const told = hashes.filter((hash) => hash !== null);
    for (const hash of told) journal.write({ type: 'hash', ...hash, revision });
    const areAlike = told.length === members.size && new Set(told.map((hash) => hash.compactRevision)).size === 1;
    if (areAlike) return;
    if (performance.now() > deadlineMs) {
      if (told.length < members.size)
        throw new Error(
          'the cluster is compacted too often to compare the hashes of its members: compact less often during the run',
        );
      return;
    }
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
  }
}

/**
 * Members that hold the same tell the same revision when they are asked for something that may not be old. If they do
 * not, the last one that all have still shows who is right.
 */
async function commonRevision(members: ReadonlyMap<string, KeyClient>, keys: LoadKeys): Promise<number> {
  const revisions: number[] = [];
  for (const [endpoint, client] of members) {
    await retry(`${endpoint} did not respond to a final read`, async () => {
      const answer = await client.get({ type: 'get', key: keys.name(0), rangeEnd: keys.name(1), serializable: false });
      revisions.push(answer?.header?.revision ?? 0);
      return answer === null ? failureOf(client) : ok(undefined);
    });
  }
  return Math.min(...revisions.filter((revision) => revision > 0));
}

/** Resolves to null if the revision has been compacted. */
function readHash(member: string, client: KeyClient, revision: number) {
  return retry(`${member} did not report its hash`, async () => {
    const answer = await client.call('/etcdserverpb.Maintenance/HashKV', { revision });
    if (!answer.ok) return answer.error.message === rpcErrors.compacted.message ? ok(null) : answer;
    const { hash, compactRevision } = answer.value;
    return ok({ member, at: client.journal.now(), hash, compactRevision });
  });
}

function failureOf({ journal }: KeyClient): Result<never, CallFailure> {
  invariant(journal.lastFailure !== null, 'a request without an answer has a failure');
  return err(journal.lastFailure);
}

/**
 * Repeats the work until it succeeds. Throws if it still fails after `timeoutMs`, or at once if the user is refused.
 */
async function retry<T>(complaint: string, work: () => Promise<Result<T, CallFailure>>): Promise<T> {
  const deadlineMs = performance.now() + timeoutMs;
  for (;;) {
    const result = await work();
    if (result.ok) return result.value;
    if (isAboutRights(result.error) || performance.now() > deadlineMs)
      throw unanswered(`${complaint} within ${timeoutMs / 1000} s`, result.error);
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
  }
}

/**
 * Returns the error for a request that the load cannot do without. If the cluster refuses its user, the error says how
 * to give it one.
 */
export function unanswered(complaint: string, failure: CallFailure): Error {
  if (!isAboutRights(failure)) return new Error(`${complaint}: ${errorText(failure)}`);
  const advice = 'turn authentication on with cluster.auth of the scenario, or set ETCDCTL_USER=root:PASSWORD';
  return new Error(`the cluster rejected the credentials: ${errorText(failure)} (${advice})`);
}
