/** Reads what is left in the end: every key, and the hash of each member. */

import { invariant } from '../../base/assert.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { type CallFailure, errorText, isAboutRights } from '../../etcd/client/call-failure.ts';
import type { Journal } from './journal.ts';
import type { KeyClient } from './key-client.ts';
import { everyPage, keyPage } from './keys.ts';

/** How long to go on asking a cluster that does not answer, or a member that has yet to catch up. */
const timeoutMs = 20_000;
const pauseMs = 50;

/** Rejects if the cluster does not answer in time. */
export async function readKeys(client: KeyClient, keys: number): Promise<void> {
  for (const page of everyPage(keys)) {
    await retry('the cluster did not answer the last reads', async () => {
      const answer = await client.get({ type: 'get', ...page, serializable: false });
      return answer === null ? failureOf(client) : ok(undefined);
    });
  }
}

/**
 * Writes down the hash of each member, all of the same revision. `members` has a client for each. Members that hold the same tell the same
 * revision when they are asked for something that may not be old. If they do not, the last one that all have still shows who is right.
 */
export async function readHashes(members: ReadonlyMap<string, KeyClient>, journal: Journal): Promise<void> {
  const revisions: number[] = [];
  for (const [endpoint, client] of members) {
    await retry(`${endpoint} did not answer a last read`, async () => {
      const answer = await client.get({ type: 'get', ...keyPage(0, 1), serializable: false });
      revisions.push(answer?.header?.revision ?? 0);
      return answer === null ? failureOf(client) : ok(undefined);
    });
  }
  const revision = Math.min(...revisions.filter((one) => one > 0));
  for (const [endpoint, client] of members) {
    await retry(`${endpoint} did not tell its hash`, async () => {
      const answer = await client.call('/etcdserverpb.Maintenance/HashKV', { revision });
      if (!answer.ok) return answer;
      const { hash, compactRevision } = answer.value;
      journal.write({ type: 'hash', member: endpoint, at: journal.now(), hash, revision, compactRevision });
      return ok(undefined);
    });
  }
}

function failureOf({ journal }: KeyClient): Result<never, CallFailure> {
  invariant(journal.lastFailure !== null, 'a request without an answer has a failure');
  return err(journal.lastFailure);
}

/** Repeats the work until it succeeds. Throws if it still fails after `timeoutMs`, or at once if the user is refused. */
async function retry(complaint: string, work: () => Promise<Result<void, CallFailure>>): Promise<void> {
  const deadlineMs = performance.now() + timeoutMs;
  for (;;) {
    const result = await work();
    if (result.ok) return;
    if (isAboutRights(result.error) || performance.now() > deadlineMs)
      throw unanswered(`${complaint} within ${timeoutMs / 1000} s`, result.error);
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
  }
}

/** Returns the error for a request that the load cannot do without. If the cluster refuses its user, the error says how to give it one. */
export function unanswered(complaint: string, failure: CallFailure): Error {
  if (!isAboutRights(failure)) return new Error(`${complaint}: ${errorText(failure)}`);
  const advice = 'turn authentication on with cluster.auth of the scenario, or set ETCDCTL_USER=root:PASSWORD';
  return new Error(`the cluster refuses its login: ${errorText(failure)} (${advice})`);
}
