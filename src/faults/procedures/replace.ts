/**
 * Replaces a member as an operator does who has lost its machine: the others remove it, add a new one at the same address, and that starts
 * with an empty folder. Observed when the new member runs, and votes.
 */
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { messageOf } from '../../base/thrown.ts';
import type { EtcdClient } from '../../etcd/client/etcd-client.ts';
import { dropFaultNote, hasToBeReplaced, writeFaultNote } from '../../supervisor/etcd/fault-notes.ts';
import type { Procedure } from '../effects.ts';
import { callOptions, clientFor, clientWithout, endpointsWithout, insist, requireRoot } from './cluster-calls.ts';
import { ownMember, type ProcedureTools, processCalled, type Steps, until } from './steps.ts';

const startTimeoutMs = 60_000;
/** How long to wait for members that do not learn of the new one, because they are cut off, for example. */
const newsTimeoutMs = 5_000;

export class Replacement implements Steps {
  readonly #procedure: Extract<Procedure, { type: 'replace' }>;
  readonly #tools: ProcedureTools;

  constructor(procedure: Extract<Procedure, { type: 'replace' }>, tools: ProcedureTools) {
    this.#procedure = procedure;
    this.#tools = tools;
  }

  async begin(over: AbortSignal): Promise<string | null> {
    const { name, isLearnerFirst } = this.#procedure;
    const { processes } = this.#tools;
    const { dataDir, peerUrl } = ownMember(name, this.#tools);
    await requireRoot(name, this.#tools);
    const client = await clientWithout(name, this.#tools);
    try {
      // After a run that was killed, the member waits for its replacement. Killing it would end that wait, and seem to end the member.
      const isWaiting = hasToBeReplaced(dataDir) && processCalled(name, this.#tools).state === 'changing';
      if (!isWaiting) await processes.kill(name);
      writeFaultNote(dataDir, { type: 'removed' });
      await removeMember(client, peerUrl, over);
      const id = await addMember(client, peerUrl, isLearnerFirst, over);
      // The old data are useless from here on, because their member no longer exists.
      await rm(join(dataDir, 'member'), { recursive: true, force: true });
      writeFaultNote(dataDir, { type: 'joining' });
      const problem = await startNewMember(name, this.#tools, over);
      if (problem !== null) return problem;
      if (isLearnerFirst) {
        await insist(() => client.call('/etcdserverpb.Cluster/MemberPromote', { id }, callOptions), over);
      }
      return await becomesReady(name, this.#tools, over);
    } catch (error) {
      return notReplaced(name, error);
    } finally {
      client.close();
    }
  }

  async end(): Promise<string | null> {
    return null; // a new member has nothing to undo
  }
}

/** Says what to do if the others do not accept a new member, because they have no quorum, for example. */
export function notReplaced(name: string, error: unknown): string {
  return `${messageOf(error)}: ${name} is not replaced yet; when the others have a leader, use clusterctl fault replace ${name}`;
}

/** Starts a new member that has been added and has no data yet. */
export async function startReplacement(name: string, tools: ProcedureTools, over: AbortSignal): Promise<string | null> {
  return (await startNewMember(name, tools, over)) ?? becomesReady(name, tools, over);
}

/**
 * Starts the process once all others know the new member. A real etcd asks only one of them who belongs to the cluster, and exits if it is not
 * on that list.
 */
async function startNewMember(name: string, tools: ProcedureTools, over: AbortSignal): Promise<string | null> {
  const { peerUrl } = ownMember(name, tools);
  await Promise.all(
    endpointsWithout(name, tools).map(async (endpoint) => {
      const client = await clientFor([endpoint]);
      const isKnown = async () => {
        const found = await memberAt(client, peerUrl, false);
        return found.ok && found.value?.name === '';
      };
      await until(isKnown, over, newsTimeoutMs);
      client.close();
    }),
  );
  return tools.processes.startNewMember(name);
}

async function becomesReady(name: string, tools: ProcedureTools, over: AbortSignal): Promise<string | null> {
  const isReady = await until(() => processCalled(name, tools).ready, over, startTimeoutMs);
  if (!isReady) return `the new ${name} is not ready after ${startTimeoutMs / 1000} s`;
  dropFaultNote(ownMember(name, tools).dataDir);
  return null;
}

/** Removes the member at this address, if it has ever started. */
export async function removeMember(client: EtcdClient, peerUrl: string, over: AbortSignal): Promise<void> {
  await insist(async () => {
    const known = await memberAt(client, peerUrl);
    if (!known.ok || known.value === undefined || known.value.name === '') return known;
    const removed = await client.call('/etcdserverpb.Cluster/MemberRemove', { id: known.value.id }, callOptions);
    return removed.ok ? { ok: true, value: undefined } : removed;
  }, over);
}

/** Adds a member at this address, unless one is there that has not started yet. Resolves to its id. */
export function addMember(client: EtcdClient, peerUrl: string, isLearner: boolean, over: AbortSignal): Promise<bigint> {
  return insist(async () => {
    const known = await memberAt(client, peerUrl);
    if (!known.ok) return known;
    // Members before 3.5 may still list the one that was removed.
    if (known.value?.name === '') return { ok: true, value: known.value.id };
    const peerUrls = [peerUrl];
    const added = await client.call('/etcdserverpb.Cluster/MemberAdd', { peerUrls, isLearner }, callOptions);
    if (!added.ok) return added;
    return { ok: true, value: added.value.member?.id ?? 0n };
  }, over);
}

async function memberAt(client: EtcdClient, peerUrl: string, linearizable = true) {
  const list = await client.call('/etcdserverpb.Cluster/MemberList', { linearizable }, callOptions);
  if (!list.ok) return list;
  return { ok: true, value: list.value.members.find(({ peerUrls }) => peerUrls.includes(peerUrl)) } as const;
}
