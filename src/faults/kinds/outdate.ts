/**
 * Keeps a member down while the log goes on, until the others no longer have the entries that it needs next. When it
 * starts again, it catches up by a snapshot.
 *
 * The entries revoke a lease that does not exist. They go through the log like any others, but change nothing, so that
 * no client notices.
 */
import { err, ok } from '../../base/result.ts';
import { isAboutRights } from '../../etcd/client/call-failure.ts';
import type { EtcdClient } from '../../etcd/client/etcd-client.ts';
import { callOptions, clientWithout, explained, othersOf } from '../etcd/cluster-calls.ts';
import { type CommandOn, defineEtcdFault, planOn } from '../model/kind.ts';
import type { ProcessHandle } from '../model/processes.ts';
import { type FaultTools, type Outcome, processCalled, success } from '../model/tools.ts';
import { targetField, whichMember, withTarget } from '../model/words.ts';

/** The only id that no lease can have, since clients may choose any other. */
const noLease = 0n;
/** Proposals that are under way at the same time. etcd refuses more than some thousands. */
const atOnce = 200;
const roundsAtOnce = 5;
/** The entries that real members keep for slow followers (etcd's DefaultSnapshotCatchUpEntries). */
const keptEntries = 5_000;
/** With default settings, members from 3.6 on need 15,000 entries, and earlier ones 105,000. */
const entriesMax = 250_000;
const snapshotCount = /^etcd_debugging_snap_save_total_duration_seconds_count (\d+)/m;

export const outdate = defineEtcdFault<CommandOn<'outdate'>>({
  type: 'outdate',
  usage: 'outdate NAME',
  summary: 'Stop a member until it needs a snapshot',
  operands: 'targets',
  lasts: true,
  fields: { target: targetField },
  parse: (words) => withTarget(words, whichMember, { type: 'outdate' }),
  format: ({ target }) => [target],
  memberOffers: (target) => [[`Keep ${target} down until it needs a snapshot`, { type: 'outdate', target }]],
  plan(command, resolver) {
    const name = resolver.expendable(command.target, false);
    return name.ok
      ? ok(planOn(name.value, command, `${name.value} is down, and can catch up only by a snapshot`))
      : name;
  },
  onProcess: 'hinders',
  keepsDown: () => true,
  // A member may need several starts until it is back in its cluster.
  explainsExit: ({ isMember }) => isMember,
  isUndone: (hasStarted) => hasStarted,
  steps: ({ command }, tools) => ({ begin: (signal) => leaveBehind(command.target, tools, signal) }),
});

async function leaveBehind(name: string, tools: FaultTools, signal: AbortSignal): Promise<Outcome> {
  const client = await clientWithout(name, tools);
  try {
    // Without the rights for an entry, the member would be down for nothing.
    const first = await proposeOne(client);
    if (!first.ok && isAboutRights(first.error)) return err(explained(first.error));
    const last = (await tools.members.status(name))?.lastIndex ?? null;
    if (processCalled(name, tools).state === 'running') await tools.processes.kill(name);
    const others = othersOf(name, tools).filter(({ state }) => state === 'running');
    const logs = others.map((process) => watchLog(process, last, tools));
    await Promise.all(logs.map((hasMoved) => hasMoved(0)));
    for (let entries = 0; entries < entriesMax && !signal.aborted; ) {
      entries += await propose(client);
      const moved = await Promise.all(logs.map((hasMoved) => hasMoved(entries)));
      if (moved.every((has) => has)) return success;
    }
    return signal.aborted
      ? success
      : err(
          `after ${entriesMax} entries, the other members have not compacted their logs: start them with a lower --snapshot-count`,
        );
  } finally {
    client.close();
  }
}

function proposeOne(client: EtcdClient) {
  return client.call('/etcdserverpb.Lease/LeaseRevoke', { id: noLease }, callOptions);
}

/** Adds entries to the log. Resolves to their number. */
async function propose(client: EtcdClient): Promise<number> {
  let entries = 0;
  const proposeRounds = async () => {
    for (let round = 0; round < roundsAtOnce; round++) {
      const answer = await proposeOne(client);
      // Only a "lease not found" response shows that the request is in the log.
      if (answer.ok || answer.error.message.includes('lease not found')) entries++;
      else await new Promise((done) => setTimeout(done, 10));
    }
  };
  await Promise.all(Array.from({ length: atOnce }, proposeRounds));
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
