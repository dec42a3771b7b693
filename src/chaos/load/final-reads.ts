/** Reads what is left in the end: every key, and the hash of each member. */

import { err, ok, type Result } from '../../base/result.ts';
import { errorText } from '../../etcd/client/call-failure.ts';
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
      return answer === null ? err('a read had no answer') : ok(undefined);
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
      return answer === null ? err('no answer') : ok(undefined);
    });
  }
  const revision = Math.min(...revisions.filter((one) => one > 0));
  for (const [endpoint, client] of members) {
    await retry(`${endpoint} did not tell its hash`, async () => {
      const answer = await client.call('/etcdserverpb.Maintenance/HashKV', { revision });
      if (!answer.ok) return err(errorText(answer.error));
      const { hash, compactRevision } = answer.value;
      journal.write({ type: 'hash', member: endpoint, at: journal.now(), hash, revision, compactRevision });
      return ok(undefined);
    });
  }
}

/** Repeats the work until it succeeds. Throws if it still fails after `timeoutMs`. */
async function retry(complaint: string, work: () => Promise<Result<void, string>>): Promise<void> {
  const deadlineMs = performance.now() + timeoutMs;
  for (;;) {
    const result = await work();
    if (result.ok) return;
    if (performance.now() > deadlineMs) throw new Error(`${complaint} within ${timeoutMs / 1000} s: ${result.error}`);
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
  }
}
