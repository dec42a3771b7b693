/**
 * Adds entries to the log of etcd, until its members no longer have those that an absent member needs next.
 *
 * The entries revoke a lease that does not exist. They go through the log like any others, but change nothing, so that
 * no client notices.
 */
import { err, ok, type Result } from '../../base/result.ts';
import { isAboutRights } from '../../etcd/client/call-failure.ts';
import type { EtcdClient } from '../../etcd/client/etcd-client.ts';
import type { ProcessHandle } from '../model/processes.ts';
import { type FaultTools, type Outcome, processCalled, success } from '../model/tools.ts';
import { callOptions, clientOf, explained } from './cluster-calls.ts';

/** The only id that no lease can have, since clients may choose any other. */
const noLease = 0n;
/** Proposals that are under way at the same time. etcd refuses more than some thousands. */
const atOnce = 200;
const roundsAtOnce = 5;
/** Members with a low threshold need only few entries. Each further batch doubles the total. */
const firstAtOnce = 8;
/** The entries that real members keep for slow followers (etcd's DefaultSnapshotCatchUpEntries). */
const keptEntries = 5_000;
/** With default settings, members from 3.6 on need 15,000 entries, and earlier ones 105,000. */
const entriesMax = 250_000;
const snapshotCount = /^etcd_debugging_snap_save_total_duration_seconds_count (\d+)/m;

/** Fails if the user of the client may not add such entries. */
export async function checkRights(client: EtcdClient): Promise<Outcome> {
  const first = await proposeOne(client);
  return !first.ok && isAboutRights(first.error) ? err(explained(first.error)) : success;
}

/** Adds entries until this member has dropped all that it has now. See `outrunLog`. */
export async function outrunOwnLog(
  name: string,
  tools: FaultTools,
  signal: AbortSignal,
): Promise<Result<number, string>> {
  const members = [processCalled(name, tools)];
  using client = await clientOf(members, tools);
  const allowed = await checkRights(client);
  const last = (await tools.members.status(name))?.lastIndex ?? null;
  return allowed.ok ? await outrunLog(client, members, last, tools, signal) : allowed;
}

/**
 * Resolves to the number of entries, when the logs of all `members` begin after `last` or `signal` aborts. `last` is null
 * for real members, which do not report their log.
 */
export async function outrunLog(
  client: EtcdClient,
  members: readonly ProcessHandle[],
  last: number | null,
  tools: FaultTools,
  signal: AbortSignal,
): Promise<Result<number, string>> {
  const logs = members.map((process) => watchLog(process, last, tools));
  await Promise.all(logs.map((hasMoved) => hasMoved(0)));
  for (let entries = 0; entries < entriesMax;) {
    entries += await propose(client, Math.min(atOnce, Math.max(firstAtOnce, Math.floor(entries / roundsAtOnce))));
    const moved = await Promise.all(logs.map((hasMoved) => hasMoved(entries)));
    if (signal.aborted || moved.every((has) => has)) return ok(entries);
  }
  return err(
    `after ${entriesMax} entries, the other members have not compacted their logs: start them with a lower --snapshot-count`,
  );
}

function proposeOne(client: EtcdClient) {
  return client.call('/etcdserverpb.Lease/LeaseRevoke', { id: noLease }, callOptions);
}

/** Adds entries to the log. Resolves to their number. */
async function propose(client: EtcdClient, width: number): Promise<number> {
  let entries = 0;
  const proposeRounds = async () => {
    for (let round = 0; round < roundsAtOnce; round++) {
      const answer = await proposeOne(client);
      // Only a "lease not found" response shows that the request is in the log.
      if (answer.ok || answer.error.message.includes('lease not found')) entries++;
      else await new Promise((done) => setTimeout(done, 10));
    }
  };
  await Promise.all(Array.from({ length: width }, proposeRounds));
  return entries;
}

/**
 * Returns a function that tells whether the log of a running member begins after what the member that is down needs
 * next. It is given the number of entries added so far. `last` is the last index of the member that is down, or null if
 * that is a real one.
 */
function watchLog({ name, endpoint }: ProcessHandle, last: number | null, tools: FaultTools) {
  /** The number of snapshots of a real member at the last poll. */
  let known: number | null = null;
  let hasMoved = false;
  return async (entries: number): Promise<boolean> => {
    const status = last === null ? null : await tools.members.status(name);
    if (status !== null && last !== null) return status.firstIndex > last + 1;
    const [, count] = snapshotCount.exec(endpoint === null ? '' : await tools.metricsOf(endpoint)) ?? [];
    if (count === undefined) return hasMoved;
    const snapshots = Number(count);
    // A real member drops entries with each snapshot.
    hasMoved ||= known !== null && snapshots > known && entries > keptEntries + 2 * atOnce * roundsAtOnce;
    known = snapshots;
    return hasMoved;
  };
}
