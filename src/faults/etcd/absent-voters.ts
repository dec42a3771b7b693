/** Keeps `replace` from removing a member whose replacement etcd would refuse because another voter is absent. */

import { pause } from '../../base/async/pause.ts';
import { pollUntil } from '../../base/async/poll-until.ts';
import type { Clock } from '../../base/ports.ts';
import { err } from '../../base/result.ts';
import { listed } from '../../base/text/english.ts';
import { addingNeedsOf } from '../../etcd/releases.ts';
import type { ListedMember } from '../../supervisor/etcd/members.ts';
import { isAwake } from '../model/live-state.ts';
import { type FaultTools, type Outcome, ownMember, success } from '../model/tools.ts';
import { type ClientPool, withClientPool } from './client-pool.ts';
import { callOptions, endpointsWithout, othersOf } from './cluster-calls.ts';
import { readMembership } from './membership-calls.ts';

const timeoutMs = 30_000;
const pollMs = 200;

/**
 * Waits until all voters other than `name` run and reach the leader, if the cluster requires that of a `MemberAdd`.
 * The error names those that are still absent after 30 s. Succeeds if no member reports its version or its members,
 * because the change itself then has the more exact error.
 */
export async function awaitOtherVoters(
  name: string,
  tools: FaultTools,
  signal: AbortSignal,
  clock?: Clock,
): Promise<Outcome> {
  return withClientPool(tools, async (pool) => {
    const version = await versionThatNeedsAll(name, tools, pool);
    if (version === null) return success;

    const check = async (): Promise<Outcome> => {
      const absences = await absencesBeside(name, tools, pool);
      if (absences.length === 0) return success;
      return err(
        `${name} is not replaced, and nothing was removed: ${listed(absences, 'and')}, and etcd ${version} takes no new member while a voter is absent; bring each absent voter back, or remove it first`,
      );
    };
    return pollUntil(check, { timeoutMs, signal, pause: () => pause(pollMs, signal, clock), ...(clock && { clock }) });
  });
}

/** Resolves to null if any of the other running members would accept a new member without all voters. */
async function versionThatNeedsAll(name: string, tools: FaultTools, pool: ClientPool): Promise<string | null> {
  const others = othersOf(name, tools).filter(isAwake);
  if (others.some((other) => other.cluster().skipsReconfigCheck)) return null;

  const clients = await pool.clientsOf(endpointsWithout(name, tools));
  const statuses = await Promise.all(
    clients.map((client) => client.call('/etcdserverpb.Maintenance/Status', {}, callOptions)),
  );
  const versions = statuses.flatMap((status) => (status.ok ? status.value.version : []));
  return versions.every((version) => addingNeedsOf(version) === 'all') ? (versions[0] ?? null) : null;
}

/** Resolves to a clause for each absent voter, such as "etcd5 is down". */
async function absencesBeside(name: string, tools: FaultTools, pool: ClientPool): Promise<readonly string[]> {
  const membership = await readMembership(endpointsWithout(name, tools), pool);
  if (!membership.ok) return [];

  const { peerUrl } = ownMember(name, tools);
  const voters = membership.value.members.filter(
    ({ isLearner, peerUrls }) => !isLearner && !peerUrls.includes(peerUrl),
  );
  const absences = await Promise.all(voters.map((voter) => absenceOf(voter, tools, pool)));
  return absences.filter((absence) => absence !== null);
}

async function absenceOf(
  { name, peerUrls }: ListedMember,
  tools: FaultTools,
  pool: ClientPool,
): Promise<string | null> {
  const process = tools.processes.all().find(({ generated }) => generated && peerUrls.includes(generated.peerUrl));
  // A voter outside the run counts as running once it has started, which gives it its name.
  if (process === undefined) return name === '' ? `the voter at ${peerUrls.join()} has never started` : null;
  if (!isAwake(process)) return `${process.name} is ${process.paused ? 'paused' : 'down'}`;

  const [client] = await pool.clientsOf(process.endpoint === null ? [] : [process.endpoint]);
  const list = await client?.call('/etcdserverpb.Cluster/MemberList', { linearizable: true }, callOptions);
  return list?.ok ? null : `${process.name} does not reach a leader`;
}
