/**
 * Makes the voters of a running generated cluster the wanted voters, one member at a time. A new member joins as a learner, so that the member does
 * not count for the quorum before it has caught up. Each change is noted before it begins, so that the next run can finish or undo the change.
 */
import { err, ok, type Result } from '../../base/result.ts';
import { messageOf } from '../../base/thrown.ts';
import { isAboutRights } from '../../etcd/client/call-failure.ts';
import type { EtcdClient } from '../../etcd/client/etcd-client.ts';
import type { MemberEndpoint } from '../../etcd/member-endpoint.ts';
import { type ClientPool, withClientPool } from '../../faults/etcd/client-pool.ts';
import { explained, insist, requireRootAt } from '../../faults/etcd/cluster-calls.ts';
import { addMember, memberAt, readMembership, removeMember, tryPromotion } from '../../faults/etcd/membership-calls.ts';
import type { FaultTools } from '../../faults/model/tools.ts';
import type { EtcdProcess } from '../../supervisor/etcd/cluster-health.ts';
import { dropLastMember, memberDataDir, type PortOptions, withNewMember } from '../../supervisor/etcd/cluster-state.ts';
import type { ClusterStore } from '../../supervisor/etcd/clusters-file.ts';
import { dropFaultNote, replaceData, writeFaultNote } from '../../supervisor/etcd/fault-notes.ts';
import { type Difference, membershipDifferences } from '../../supervisor/etcd/membership-differences.ts';
import type { SupervisedProcess } from '../../supervisor/process/process.ts';
import { wantedMembers } from '../etcd/removed-members.ts';

export type MemberProcess = Pick<
  SupervisedProcess,
  'spec' | 'state' | 'isDown' | 'ready' | 'dormant' | 'start' | 'stop' | 'until' | 'note'
>;

export interface ResizedRun extends Pick<FaultTools, 'connect'> {
  readonly clusters: ClusterStore;
  readonly ports: PortOptions;
  readonly ending: AbortSignal;
  /** Returns the processes of the cluster. */
  members(): readonly MemberProcess[];
  /** Starts or stops processes until the cluster has this many. */
  runWith(size: number): Promise<Result<unknown, string>>;
  /** Starts a dormant process. */
  start(name: string): Promise<Result<unknown, string>>;
  waitForHealth(members: () => readonly EtcdProcess[]): Promise<Result<void, string>>;
  /** Does nothing unless the member at `from` leads. */
  moveLeader(from: MemberEndpoint, to: bigint): Promise<unknown>;
  /** Finishes the changes that notes record. */
  settle(): Promise<void>;
  /** Returns why the membership must not change now, or null. */
  changeProblem(): string | null;
}

export class GeneratedMembers {
  readonly #cluster: string;
  readonly #run: ResizedRun;

  constructor(cluster: string, run: ResizedRun) {
    this.#cluster = cluster;
    this.#run = run;
  }

  get #members(): readonly MemberProcess[] {
    return this.#run.members();
  }

  get #running(): readonly MemberProcess[] {
    return this.#members.filter(({ state }) => state.type === 'running');
  }

  /** Resolves when the cluster has exactly this many voters. Call `settle` first. The error says where the resize has stopped. */
  async resize(size: number): Promise<Result<null, string>> {
    try {
      const removed = await this.#repair(size);
      const isMember = ({ spec }: MemberProcess) => !removed.includes(spec.name);
      const isResized = this.#members.length !== size;
      for (let members = this.#members; members.length !== size; members = this.#members) {
        await this.#requirePermission();
        const [staying, last] = [members.slice(0, -1).filter(isMember), members.at(-1)];
        if (members.length < size) await this.#withClient(members, (client) => this.#grow(members, client));
        else if (last !== undefined) await this.#withClient(staying, (client) => this.#shrink(last, client));
        await this.#untilHealthy(this.#members.slice(0, size));
      }
      if (isResized) refuse(await this.#differences());
      return ok(null);
    } catch (error) {
      return err(`${this.#cluster} is not scaled to ${size}: ${messageOf(error)}`);
    }
  }

  /** Puts new members in the place of the removed members among the first `size`. Resolves to the other removed members. */
  async #repair(size: number): Promise<readonly (string | null)[]> {
    const staying = this.#members.slice(0, size);
    const stays = ({ name }: Difference) => name === null || staying.some(({ spec }) => spec.name === name);
    let differences = await this.#differences();
    refuse(differences.filter((one) => one.type !== 'removed' && (stays(one) || one.type === 'moved')));
    const removed = staying.filter(({ spec }) => differences.some(({ name }) => name === spec.name));
    if (removed.length > 0) {
      await this.#requirePermission();
      for (const process of removed) {
        await stop(process);
        writeFaultNote(memberDataDir(this.#run.clusters.stateDir, process.spec.name), {
          type: 'removed',
          keepsData: true,
        });
      }
      await this.#run.settle();
      differences = await this.#differences();
      const left = differences.find(stays);
      if (left?.type === 'removed') throw new Error(`${left.name} is not replaced: see clusterctl logs ${left.name}`);
      refuse(differences.filter(stays));
      await this.#untilHealthy(removed);
    }
    return differences.map(({ name }) => name);
  }

  async #differences(): Promise<readonly Difference[]> {
    const attempt = async (pool: ClientPool): Promise<Result<readonly Difference[], { readonly message: string }>> => {
      const [members, running] = [this.#members, this.#running];
      if (running.length === 0) throw new Error(`no member is running: run clusterctl run start ${this.#cluster}`);
      const read = await readMembership(endpointsOf(running), pool);
      if (!read.ok && isAboutRights(read.error)) {
        // Only voters are healthy.
        await this.#untilHealthy(members).catch((error: unknown) => {
          throw new Error(`${messageOf(error)}, and the membership is unknown: ${explained(read.error)}`);
        });
        return ok([]);
      }
      if (!read.ok) return read;
      const { members: listed, isCurrent } = read.value;
      const wanted = wantedMembers(members);
      const differences = membershipDifferences(this.#cluster, wanted, listed);
      // An outdated list may lack a member. But a voter that has not started can be the reason why there is no quorum.
      const isUnlisted = ({ type, name }: Difference) =>
        type === 'removed' &&
        !wanted.some((one) => one.name === name && listed.some(({ peerUrls }) => peerUrls.includes(one.peerUrl)));
      return isCurrent || !differences.some(isUnlisted)
        ? ok(differences)
        : err({ message: `the cluster has no quorum: run clusterctl run start ${this.#cluster}` });
    };
    return withClientPool(this.#run, (pool) => insist(() => attempt(pool), this.#run.ending));
  }

  /** Call this before a note is written. */
  async #requirePermission(): Promise<void> {
    const problem = this.#run.changeProblem();
    if (problem !== null) throw new Error(problem);
    await requireRootAt(await this.#run.connect(endpointsOf(this.#running)));
  }

  async #withClient(members: readonly MemberProcess[], use: (client: EtcdClient) => Promise<void>): Promise<void> {
    await this.#untilHealthy(members);
    const client = await this.#run.connect(endpointsOf(members));
    await use(client).finally(() => client.close());
  }

  async #untilHealthy(members: readonly MemberProcess[]): Promise<void> {
    const now = () =>
      members.flatMap(({ spec: { name, endpoint }, isDown, state }) =>
        endpoint === null
          ? []
          : ({ name, endpoint, state: isDown ? 'over' : state.type === 'running' ? 'running' : 'coming' } as const),
      );
    orThrow(await this.#run.waitForHealth(now));
  }

  async #grow(others: readonly MemberProcess[], client: EtcdClient): Promise<void> {
    const { clusters, ports, ending, runWith } = this.#run;
    const name = `${this.#cluster}${others.length + 1}`;
    const dataDir = memberDataDir(clusters.stateDir, name);
    const peerUrl = orThrow(await withNewMember(clusters, this.#cluster, name, ports));
    let mayVote = false;
    try {
      const addition = await addMember(client, peerUrl, true, ending);
      // A real etcd asks only one member who belongs to the cluster, so all must know.
      for (const endpoint of endpointsOf(others)) {
        const memberClient = await this.#run.connect([endpoint]);
        await memberAt(memberClient, peerUrl).finally(() => memberClient.close());
      }
      await replaceData(dataDir, addition);
      orThrow(await runWith(others.length + 1));
      const learner = this.#members.at(-1);
      if (learner?.dormant) orThrow(await this.#run.start(name));
      learner?.note('joining as a learner');
      const promote = (pool: ClientPool) => {
        if (learner?.isDown !== false) throw new Error(`${name} has exited: see clusterctl logs ${name}`);
        mayVote = true;
        return tryPromotion(addition.added.id, endpointsOf(others), pool);
      };
      await withClientPool(this.#run, (pool) => insist(() => promote(pool), ending));
      dropFaultNote(dataDir);
      learner?.note('promoted: it has caught up, and votes now');
    } catch (error) {
      if (ending.aborted) throw error;
      writeFaultNote(dataDir, { type: 'removed' });
      const isRemoved = await this.#remove(peerUrl, client).then(
        () => true,
        () => false,
      );
      // The other members may have no quorum without a voter, so a possible voter keeps its data and its note.
      if (isRemoved || !mayVote) await this.#forget(others.length);
      throw error;
    }
  }

  async #shrink(process: MemberProcess, client: EtcdClient): Promise<void> {
    const { name, endpoint, generated } = process.spec;
    if (endpoint === null || generated === null)
      throw new Error(`${name} is not a generated member: only clusters started with -m or --members can be scaled`);
    const successor = await insist(
      () => memberAt(client, this.#members[0]?.spec.generated?.peerUrl ?? ''),
      this.#run.ending,
    );
    // A leader that is removed would leave the other members without a leader until their election.
    if (successor !== undefined && process.ready) await this.#run.moveLeader(endpoint, successor.id);
    const wasRunning = process.state.type === 'running';
    writeFaultNote(generated.dataDir, { type: 'removed' });
    const removed = this.#remove(generated.peerUrl, client);
    // The cluster may need the member's vote for the removal. The member then ends by itself, which must not count as a crash.
    process.stop('SIGTERM', Promise.allSettled([removed]));
    try {
      await removed;
    } catch (error) {
      if (this.#run.ending.aborted) throw error;
      dropFaultNote(generated.dataDir);
      if (wasRunning) process.start();
      throw error;
    }
    await this.#forget(this.#members.length - 1);
  }

  #remove(peerUrl: string, client: EtcdClient): Promise<void> {
    return removeMember(client, peerUrl, this.#run.ending, { keepsUnstartedVoter: false });
  }

  /** Ends the member after the first `size`, and deletes its data, with which the member could never come back. */
  async #forget(size: number): Promise<void> {
    const last = this.#members[size];
    if (last !== undefined) await stop(last);
    orThrow(await dropLastMember(this.#run.clusters, this.#cluster));
    orThrow(await this.#run.runWith(size));
  }
}

function endpointsOf(members: readonly MemberProcess[]): readonly MemberEndpoint[] {
  return members.flatMap(({ spec }) => spec.endpoint ?? []);
}

async function stop(process: MemberProcess): Promise<void> {
  process.stop('SIGTERM');
  await process.until(() => process.isDown);
}

function refuse(differences: readonly Difference[]): void {
  if (differences.length > 0) throw new Error(differences.map(({ text }) => text).join('; '));
}

function orThrow<T>(result: Result<T, string>): T {
  if (!result.ok) throw new Error(result.error);
  return result.value;
}
