/**
 * Empties the etcd clusters of a run. It does only what any client could do, so it works with every etcd, and clients that stay connected see
 * nothing but ordinary changes. That is also why revisions go on.
 */
import { rmSync } from 'node:fs';
import type { Activity } from '../../base/async/activity.ts';
import { pause } from '../../base/async/pause.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { messageOf } from '../../base/thrown.ts';
import { isAboutRights } from '../../etcd/client/call-failure.ts';
import { environmentUser } from '../../etcd/client/environment-user.ts';
import { EtcdClient } from '../../etcd/client/etcd-client.ts';
import type { User } from '../../etcd/client/login.ts';
import { targetOf } from '../../etcd/client/member-socket.ts';
import type { MemberEndpoint } from '../../etcd/member-endpoint.ts';
import { messagesOf } from '../../etcd/proto/methods.ts';
import type { FaultController } from '../../faults/control/controller.ts';
import { snapshotFolder } from '../../supervisor/etcd/fault-notes.ts';
import { leadersIn } from '../../supervisor/observe/cluster-progress.ts';
import type { Observer } from '../../supervisor/observe/observer.ts';
import type { SupervisedProcess } from '../../supervisor/process/process.ts';
import type { ProcessSpec } from '../../supervisor/process/spec.ts';
import type { Supervisor } from '../../supervisor/supervisor.ts';
import { cancelDowngrade, type IdentifiedMember, identify, restoreMembership } from './cluster-settings.ts';
import { type CallMember, emptyCluster, flush } from './empty-cluster.ts';
import { etcdOptionOf } from './process-endpoint.ts';

export interface ResetRequest {
  /** Needed only if authentication is on. Null leaves it to ETCDCTL_USER. */
  readonly rootPassword: string | null;
  readonly withinMs: number;
  /** How much of that time earlier tries have used. */
  readonly spentMs: number;
}

export interface ResetProblem {
  readonly code: 'refused' | 'timed-out';
  readonly message: string;
}

/** The time between two tries of a call, or of a connection. */
const retryMs = 20;
/** The time between two checks of the cluster's version. Each failed one puts a warning into the leader's log. */
const versionPollMs = 500;
/** A call that takes longer is taken to be lost with a leader, and is repeated. */
const callTimeoutMs = 5_000;
const unhealed = 'the faults are not healed';

interface ResetRun {
  readonly supervisor: Supervisor;
  readonly faults: FaultController;
  readonly observer: Observer;
  readonly requests: Activity;
  scale(counts: Readonly<Record<string, number>>): Promise<Result<null, string>>;
}

/** Resets the clusters of a run, and leaves them at the size that they have now. */
export async function resetOnce(run: ResetRun, request: ResetRequest): Promise<Result<void, string>> {
  if (run.supervisor.processes.every(({ spec, dormant }) => spec.endpoint === null || dormant))
    return err('there is nothing to reset: this run has started no etcd on this machine');
  const resets = new Resets(run, []);
  const done = await resets.reset(request).finally(() => resets.close());
  return done.ok ? done : err(done.error.message);
}

/** Resets the clusters of a run, one call at a time. It keeps its connections open, and must be closed. */
export class Resets {
  readonly #run: ResetRun;
  /** How many members each generated cluster had at the start. */
  readonly #sizes: ReadonlyMap<string, number>;
  /** The client of each etcd, and which of its instances it is for. */
  readonly #clients = new Map<SupervisedProcess, { readonly starts: number; readonly client: EtcdClient }>();
  /** Ends the newest reset. */
  #cancel = new AbortController();

  /** `first` are the processes that the run had when it became ready. */
  constructor(run: ResetRun, first: readonly ProcessSpec[]) {
    this.#run = run;
    this.#sizes = clusterSizes(first);
  }

  /** Nothing more is sent to a cluster once this has resolved. After a failure, the cluster may be partly emptied. */
  async reset({ rootPassword, withinMs, spentMs }: ResetRequest): Promise<Result<void, ResetProblem>> {
    const cancel = new AbortController();
    this.#cancel = cancel;
    const root = rootPassword === null ? environmentUser() : { name: 'root', password: rootPassword };
    const progress = { waitsFor: unhealed };
    const late = pause(withinMs - spentMs, cancel.signal).then(() =>
      err<ResetProblem>({ code: 'timed-out', message: `not reset after ${withinMs} ms: ${progress.waitsFor}` }),
    );
    const work = () => this.#resetUndisturbed(root, progress, cancel.signal);
    const done = this.#run.supervisor
      .withEarlyStops(work)
      .then(ok, (error: unknown) =>
        err<ResetProblem>({ code: 'refused', message: `cannot reset the cluster: ${messageOf(error)}` }),
      );
    return Promise.race([done, late]).finally(() => cancel.abort());
  }

  close(): void {
    this.#cancel.abort();
    for (const { client } of this.#clients.values()) client.close();
    this.#clients.clear();
  }

  /** Makes attempts until no request for a fault or another change was under way during one of them. */
  async #resetUndisturbed(root: User | null, progress: Attempt['progress'], signal: AbortSignal): Promise<void> {
    const { requests } = this.#run;
    for (; !signal.aborted; await pause(retryMs, signal)) {
      const { changed, isIdle } = requests;
      if (!isIdle) {
        progress.waitsFor = 'a fault or another change is still under way';
        // That request may be waiting for a quorum that a fault has taken away.
        await this.#heal();
        continue;
      }
      try {
        await this.#reset({ root, progress, signal: AbortSignal.any([signal, changed]), starts: new Map() });
      } catch (error) {
        if (!changed.aborted) throw error;
      }
      if (changed.aborted || signal.aborted) continue;
      const sizes = clusterSizes(this.#run.supervisor.processes.map(({ spec }) => spec));
      const scaled = [...this.#sizes].filter(([entry, size]) => sizes.has(entry) && sizes.get(entry) !== size);
      if (scaled.length === 0) return this.#run.observer.resetLeaderBaselines(callTimeoutMs);
      progress.waitsFor = 'the cluster is not scaled back to its first size yet';
      orThrow(await requests.track(() => this.#run.scale(Object.fromEntries(scaled))));
    }
  }

  async #reset(attempt: Attempt): Promise<void> {
    const { supervisor, faults } = this.#run;
    const { progress } = attempt;
    progress.waitsFor = unhealed;
    const healed = await this.#heal();
    const etcds = supervisor.processes.filter(({ spec, dormant }) => spec.endpoint !== null && !dormant);
    const outside = etcds.find(({ spec }) => !faults.checkRunsHere(spec.name).ok);
    if (outside !== undefined)
      throw new Error(`${outside.spec.name} only points to an etcd that runs elsewhere, whose data stays`);
    if (!healed.ok) {
      // Some faults can be healed only by root, or while authentication is off.
      const [first] = etcds.filter(({ state }) => state.type === 'running');
      if (first !== undefined) await this.#caller(first, attempt)('/etcdserverpb.Auth/UserList', {});
      orThrow(await this.#heal());
    }
    progress.waitsFor = 'not all members answer';
    const members = await Promise.all(
      this.#leadersFirst(etcds).map(async (process) => ({
        call: this.#caller(process, attempt),
        peerUrls: await peerUrlsOf(process.spec),
      })),
    );
    const clusters = await identify(members);
    // Nothing is deleted until every cluster has been accepted.
    for (const cluster of clusters) {
      const calls = cluster.map(({ call }) => call);
      // A changed membership may keep the flush from ever ending, and the flush may commit another change.
      await Promise.all([restoreMembership(cluster), followLeader(calls).then(() => flush(calls))]);
      await Promise.all([restoreMembership(cluster), restoreVersion(cluster, attempt)]);
    }
    for (const cluster of clusters) await emptyCluster(cluster.map(({ call }) => call));
    const dataDirs = etcds.flatMap(({ spec }) => spec.generated?.dataDir ?? []);
    for (const folder of new Set(dataDirs.map(snapshotFolder))) rmSync(folder, { recursive: true, force: true });
  }

  #heal(): Promise<Result<unknown, string>> {
    return this.#run.faults.execute({ type: 'heal', ids: 'all' });
  }

  #leadersFirst(etcds: readonly SupervisedProcess[]): readonly SupervisedProcess[] {
    const leaders = leadersIn(this.#run.observer.observation());
    const leads = ({ spec }: SupervisedProcess) => Number(leaders.includes(spec.name));
    return etcds.toSorted((a, b) => leads(b) - leads(a));
  }

  /** Returns a function that retries a call until it succeeds. It starts the member or disables auth if needed. */
  #caller(process: SupervisedProcess, attempt: Attempt): CallMember {
    const { name, endpoint } = process.spec;
    return async (path, request, options = {}) => {
      for (let isOpened = false; ; await pause(retryMs, attempt.signal)) {
        attempt.signal.throwIfAborted();
        if (process.isDown) await this.#startOnce(process, attempt);
        if (process.isDown || endpoint === null) throw new Error(`${name} has exited: see its log for the reason`);
        const limits = { timeoutMs: options.timeoutMs ?? callTimeoutMs, signal: attempt.signal };
        const answer = await this.#clientOf(process, endpoint).call(path, request, limits);
        if (answer.ok) return answer.value;
        if (options.unless?.some(({ message }) => message === answer.error.message))
          return messagesOf(path).response.create({});
        attempt.signal.throwIfAborted();
        attempt.progress.waitsFor =
          answer.error.origin === 'caller' ? `${name} does not answer` : `${name}: ${answer.error.message}`;
        if (isAboutRights(answer.error)) {
          if (isOpened) throw new Error(`${name}: ${answer.error.message}`);
          isOpened = await disableAuth(endpoint, attempt);
        }
      }
    };
  }

  /** A member may also end during a reset, of a fault that has just been healed. */
  async #startOnce(process: SupervisedProcess, { starts }: Attempt): Promise<void> {
    const { supervisor } = this.#run;
    const names = [supervisor.nameOfOnly(process.spec.name)];
    const started = starts.getOrInsertComputed(process, () => supervisor.execute({ command: 'start', names }));
    orThrow(await started);
  }

  #clientOf(process: SupervisedProcess, endpoint: MemberEndpoint): EtcdClient {
    const known = this.#clients.get(process);
    if (known?.starts === process.starts) return known.client;
    known?.client.close();
    const client = connect(endpoint, null);
    this.#clients.set(process, { starts: process.starts, client });
    return client;
  }
}

/** What the steps of one attempt share. */
interface Attempt {
  readonly root: User | null;
  /** Aborted when the time is up, or when a request changes the run. */
  readonly signal: AbortSignal;
  /** The members that it has started. */
  readonly starts: Map<SupervisedProcess, Promise<Result<null, string>>>;
  /** What is missing at the moment, for the error when the time is up. */
  readonly progress: { waitsFor: string };
}

/** Resolves when all members follow the current leader. Until then, a forwarded request can get lost. */
function followLeader(members: readonly CallMember[]): Promise<unknown> {
  return Promise.all(members.map((call) => call('/etcdserverpb.Cluster/MemberList', { linearizable: true })));
}

async function restoreVersion(cluster: readonly IdentifiedMember[], { progress, signal }: Attempt): Promise<void> {
  while (!(await cancelDowngrade(cluster))) {
    progress.waitsFor = "the cluster's version is still below that of its members";
    await pause(versionPollMs, signal);
  }
}

/** Returns the number of members of each generated cluster, by its entry. */
function clusterSizes(specs: readonly ProcessSpec[]): ReadonlyMap<string, number> {
  const entries = specs.flatMap(({ entry, generated }) => (generated === null ? [] : [entry]));
  return new Map(entries.map((entry) => [entry, entries.filter((other) => other === entry).length]));
}

/** Resolves to null if they are not known, as for an etcd that a script starts, or if the shell works them out. */
async function peerUrlsOf(spec: ProcessSpec): Promise<readonly string[] | null> {
  const given = (await etcdOptionOf(spec))('initial-advertise-peer-urls');
  return given === null || /[$`]/.test(given) ? null : given.split(',');
}

/** Resolves to false if it is worth another try. Rejects if the cluster does not accept the user. */
async function disableAuth(endpoint: MemberEndpoint, { root, signal }: Attempt): Promise<boolean> {
  if (root === null) throw new Error('authentication is on: give rootPassword (--root-password in a shell)');
  const client = connect(endpoint, root);
  const done = await client.call('/etcdserverpb.Auth/AuthDisable', {}, { timeoutMs: callTimeoutMs, signal });
  client.close();
  if (!done.ok && isAboutRights(done.error))
    throw new Error(`${root.name} cannot turn authentication off (${done.error.message}): check rootPassword`);
  return done.ok;
}

function connect(endpoint: MemberEndpoint, user: User | null): EtcdClient {
  const { tls } = targetOf(endpoint);
  return new EtcdClient({ endpoints: [endpoint.url], tls, user, reconnectDelayMs: () => retryMs });
}

function orThrow(done: Result<unknown, string>): void {
  if (!done.ok) throw new Error(done.error);
}
