/** Explains the exit of a generated member that has been removed from its cluster from outside, as by `etcdctl member remove`. */
import { setTimeout as sleep } from 'node:timers/promises';
import { quorumOf } from '../../base/algorithms/quorum.ts';
import { isAboutRights } from '../../etcd/client/call-failure.ts';
import type { FaultController } from '../../faults/control/controller.ts';
import { type ClientPool, withClientPool } from '../../faults/etcd/client-pool.ts';
import { memberClients } from '../../faults/etcd/member-clients.ts';
import { readMembership } from '../../faults/etcd/membership-calls.ts';
import { hasToBeReplaced, readFaultNote } from '../../supervisor/etcd/fault-notes.ts';
import type { ListedMember } from '../../supervisor/etcd/members.ts';
import { listedAt, membershipDifferences, type WantedMember } from '../../supervisor/etcd/membership-differences.ts';
import type { Exit } from '../../supervisor/process/machine.ts';
import type { SupervisedProcess } from '../../supervisor/process/process.ts';
import type { Supervisor } from '../../supervisor/supervisor.ts';

/** How long the other members may take to start and to elect a leader. */
const timeoutMs = 15_000;
const pollMs = 100;

interface WatchedRun {
  readonly supervisor: Supervisor;
  readonly faults: Pick<FaultController, 'faults'>;
  onExit(listener: (process: SupervisedProcess, exit: Exit) => void): void;
}

/** From now on, writes the remedy into the log of each member that exits because it has been removed. */
export function explainRemovals(run: WatchedRun): void {
  run.onExit((process, { code }) => {
    // The request for the membership would disturb what a fault is to show.
    if (process.state.type !== 'running' || code === null || run.faults.faults().length > 0) return;
    void removalOf(process, run.supervisor).then((text) => text === null || process.note(text));
  });
}

/** Resolves to a sentence with the remedy if the other members confirm that this one has been removed, else to null. */
export function removalOf(
  member: SupervisedProcess,
  supervisor: Pick<Supervisor, 'processes' | 'stopping'>,
): Promise<string | null> {
  return withClientPool(memberClients, (pool) => pollForRemoval(member, supervisor, pool));
}

async function pollForRemoval(
  member: SupervisedProcess,
  supervisor: Pick<Supervisor, 'processes' | 'stopping'>,
  pool: ClientPool,
): Promise<string | null> {
  const { name, entry, generated } = member.spec;
  if (generated === null || hasToBeReplaced(generated.dataDir)) return null;
  for (const endMs = performance.now() + timeoutMs; performance.now() < endMs; await sleep(pollMs)) {
    const members = supervisor.processes.filter(({ spec }) => spec.entry === entry);
    const others = members.filter(({ spec, state }) => spec.name !== name && state.type === 'running');
    if (others.length === 0 || supervisor.stopping) break;

    const read = await readMembership(
      others.flatMap(({ spec }) => spec.endpoint ?? []),
      pool,
    );
    if (!read.ok && isAboutRights(read.error)) break;
    if (read.ok) {
      const removal = removalIn({ name, entry }, wantedMembers(members), read.value.members);
      if (removal === null || read.value.isCurrent) return removal;
    }

    // Only a quorum can confirm a removal. A member that has exited with code 0 may have been removed, and then does not
    // count towards it. So one of three members is worth waiting for after two such exits, but not after two crashes.
    const crashed = members.filter((one) => !others.includes(one) && one.exit !== null && one.exit.code !== 0);
    if (others.length < quorumOf(others.length + crashed.length)) break;
  }
  return null;
}

/** Returns a sentence with the remedy if the membership no longer has the member that has exited, else null. */
export function removalIn(
  { name, entry }: { readonly name: string; readonly entry: string },
  members: readonly WantedMember[],
  listed: readonly ListedMember[],
): string | null {
  const wanted = members.map((one) => (one.name === name ? { ...one, isRunning: false } : one));
  const difference = membershipDifferences(entry, wanted, listed).find((one) => one.name === name);
  // A learner that has never told its name is not the member that has run, but has been added in its place.
  const isDisplaced = wanted.some((one) => one.name === name && listedAt(listed, one.peerUrl)?.name === '');
  return difference?.type === 'removed' || (difference?.type === 'learner' && isDisplaced) ? difference.text : null;
}

export function wantedMembers(members: readonly Pick<SupervisedProcess, 'spec' | 'state'>[]): readonly WantedMember[] {
  return members.flatMap(({ spec: { name, generated }, state }) =>
    generated === null
      ? []
      : {
          name,
          peerUrl: generated.peerUrl,
          isRunning: state.type === 'running',
          note: readFaultNote(generated.dataDir),
        },
  );
}
