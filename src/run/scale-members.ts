/**
 * Changes the size of a generated cluster that runs, one member at a time. A new member joins as a learner, so that it does not count for the
 * quorum before it has caught up. While a member comes or goes, its note says that it was removed: if the run is killed, the next one puts a
 * new member in its place, and has a whole cluster again.
 */
import { err, ok, type Result } from '../base/result.ts';
import { messageOf } from '../base/thrown.ts';
import type { EtcdClient } from '../etcd/client/etcd-client.ts';
import type { MemberEndpoint } from '../etcd/member-endpoint.ts';
import { callOptions, insist } from '../faults/etcd/cluster-calls.ts';
import { memberClients } from '../faults/etcd/member-clients.ts';
import { addMember } from '../faults/kinds/replace.ts';
import { waitForHealth } from '../supervisor/etcd/cluster-health.ts';
import { dropLastMember, memberDataDir, withNewMember } from '../supervisor/etcd/cluster-state.ts';
import { dropFaultNote, writeFaultNote } from '../supervisor/etcd/fault-notes.ts';
import type { SupervisedProcess } from '../supervisor/process/process.ts';
import type { Supervisor } from '../supervisor/supervisor.ts';
import { type RunOptions, stateDirOf } from './options.ts';
import { portOptions } from './planned-specs.ts';

export interface ResizedRun {
  readonly supervisor: Supervisor;
  readonly options: RunOptions;
  readonly ending: AbortSignal;
  /** Starts or stops processes until the cluster has this many. */
  runWith(size: number): Promise<Result<unknown, string>>;
}

/** How long the cluster may take to be healthy, before and after each step. */
const healthMs = 30_000;

export class GeneratedMembers {
  readonly #cluster: string;
  readonly #run: ResizedRun;
  readonly #stateDir: string;

  constructor(cluster: string, run: ResizedRun) {
    this.#cluster = cluster;
    this.#run = run;
    this.#stateDir = stateDirOf(run.options);
  }

  get #members(): readonly SupervisedProcess[] {
    return this.#run.supervisor.processes.filter(({ spec }) => spec.entry === this.#cluster);
  }

  /** Resolves when the cluster has this many members and is healthy. The error says where it has stopped. */
  async resize(size: number): Promise<Result<null, string>> {
    try {
      for (let members = this.#members; members.length !== size; members = this.#members) {
        const [staying, last] = [members.slice(0, -1), members.at(-1)];
        if (members.length < size) await this.#withClient(members, (client) => this.#grow(members, client));
        else if (last !== undefined) await this.#withClient(staying, (client) => this.#shrink(last, client));
        await this.#untilHealthy(this.#members.slice(0, size));
      }
      return ok(null);
    } catch (error) {
      return err(
        `${this.#cluster} has ${this.#members.length} members, and is not scaled to ${size}: ${messageOf(error)}`,
      );
    }
  }

  async #withClient(members: readonly SupervisedProcess[], use: (client: EtcdClient) => Promise<void>): Promise<void> {
    await this.#untilHealthy(members);
    const client = await memberClients.connect(endpointsOf(members));
    await use(client).finally(() => client.close());
  }

  async #untilHealthy(members: readonly SupervisedProcess[]): Promise<void> {
    const now = () =>
      members.flatMap(({ spec: { name, endpoint }, isDown, state }) =>
        endpoint === null
          ? []
          : ({ name, endpoint, state: isDown ? 'over' : state.type === 'running' ? 'running' : 'coming' } as const),
      );
    orThrow(await waitForHealth(now, healthMs));
  }

  async #grow(others: readonly SupervisedProcess[], client: EtcdClient): Promise<void> {
    const { options, ending, runWith } = this.#run;
    const name = `${this.#cluster}${others.length + 1}`;
    const dataDir = memberDataDir(this.#stateDir, name);
    const peerUrl = orThrow(await withNewMember(this.#stateDir, this.#cluster, name, portOptions(options)));
    try {
      const id = await addMember(client, peerUrl, true, ending);
      // A real etcd asks only one member who belongs to the cluster, so all must know.
      for (const endpoint of endpointsOf(others)) {
        const memberClient = await memberClients.connect([endpoint]);
        await memberAt(memberClient, peerUrl).finally(() => memberClient.close());
      }
      writeFaultNote(dataDir, { type: 'joining' });
      orThrow(await runWith(others.length + 1));
      writeFaultNote(dataDir, { type: 'removed' });
      const learner = this.#members.at(-1);
      if (learner?.dormant) orThrow(await this.#run.supervisor.execute({ command: 'start', names: [name] }));
      learner?.note('joining as a learner');
      await insist(async () => {
        if (learner?.isDown !== false) throw new Error(`${name} has exited: see clusterctl logs ${name}`);
        const known = await memberAt(client, peerUrl);
        // The answer to an earlier try may have been lost.
        if (!known.ok || known.value?.isLearner === false) return known.ok ? ok(null) : known;
        const promoted = await client.call('/etcdserverpb.Cluster/MemberPromote', { id }, callOptions);
        return promoted.ok ? ok(null) : promoted;
      }, ending);
      dropFaultNote(dataDir);
      learner?.note('promoted: it has caught up, and votes now');
    } catch (error) {
      if (ending.aborted) throw error;
      // A learner that cannot be removed does not count for the quorum, and the next try takes its place.
      await this.#remove(peerUrl, client).catch(() => {});
      await this.#forget(others.length);
      throw error;
    }
  }

  async #shrink(process: SupervisedProcess, client: EtcdClient): Promise<void> {
    const { name, endpoint, generated } = process.spec;
    if (endpoint === null || generated === null)
      throw new Error(`${name} is not a generated member: only clusters started with -m or --members can be scaled`);
    const successor = await insist(
      () => memberAt(client, this.#members[0]?.spec.generated?.peerUrl ?? ''),
      this.#run.ending,
    );
    // This fails unless it leads. A leader that is removed would leave the others without one until their election.
    const { moveLeader } = await import('../etcd/client/move-leader.ts');
    if (successor !== undefined && process.ready)
      await moveLeader(endpoint, successor.id.toString(16), callOptions.timeoutMs);
    const wasRunning = process.state.type === 'running';
    writeFaultNote(generated.dataDir, { type: 'removed' });
    const removed = this.#remove(generated.peerUrl, client);
    // The cluster may need its vote for the removal. It then ends by itself, which must not count as a crash.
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

  async #remove(peerUrl: string, client: EtcdClient): Promise<void> {
    await insist(async () => {
      const known = await memberAt(client, peerUrl);
      if (!known.ok || known.value === undefined) return known.ok ? ok(null) : known;
      const removed = await client.call('/etcdserverpb.Cluster/MemberRemove', { id: known.value.id }, callOptions);
      return removed.ok ? ok(null) : removed;
    }, this.#run.ending);
  }

  /** Ends the member after the first `size`, and deletes its data, with which it could never come back. */
  async #forget(size: number): Promise<void> {
    const last = this.#members[size];
    last?.stop('SIGTERM');
    await last?.until(() => last.isDown);
    orThrow(await dropLastMember(this.#stateDir, this.#cluster));
    orThrow(await this.#run.runWith(size));
  }
}

function endpointsOf(members: readonly SupervisedProcess[]): readonly MemberEndpoint[] {
  return members.flatMap(({ spec }) => spec.endpoint ?? []);
}

async function memberAt(client: EtcdClient, peerUrl: string) {
  const list = await client.call('/etcdserverpb.Cluster/MemberList', { linearizable: true }, callOptions);
  return list.ok ? ok(list.value.members.find(({ peerUrls }) => peerUrls.includes(peerUrl))) : list;
}

function orThrow<T>(result: Result<T, string>): T {
  if (!result.ok) throw new Error(result.error);
  return result.value;
}
