/**
 * Empties the etcd clusters of a run. It does only what any client could do, so it works with every etcd, and clients that stay connected see
 * nothing but ordinary changes. That is also why revisions go on.
 */
import { rmSync } from 'node:fs';
import { pause } from '../base/pause.ts';
import { err, ok, type Result } from '../base/result.ts';
import { messageOf } from '../base/thrown.ts';
import { isAboutRights } from '../etcd/client/call-failure.ts';
import { environmentUser } from '../etcd/client/environment-user.ts';
import { EtcdClient } from '../etcd/client/etcd-client.ts';
import type { User } from '../etcd/client/login.ts';
import { targetOf } from '../etcd/client/member-socket.ts';
import type { MemberEndpoint } from '../etcd/member-endpoint.ts';
import { messagesOf } from '../etcd/proto/methods.ts';
import { snapshotFolder } from '../supervisor/etcd/fault-notes.ts';
import { followedLeaders } from '../supervisor/observe/cluster-progress.ts';
import type { SupervisedProcess } from '../supervisor/process/process.ts';
import { type CallMember, emptyCluster } from './empty-cluster.ts';
import type { Run } from './run.ts';

export interface ResetRequest {
  /** Needed only if authentication is on. Null leaves it to ETCDCTL_USER. */
  readonly rootPassword: string | null;
  readonly withinMs: number;
}

export interface ResetProblem {
  readonly code: 'refused' | 'timed-out';
  readonly message: string;
}

/** The time between two tries of a call, or of a connection. */
const retryMs = 20;
/** A call that takes longer is taken to be lost with a leader, and is repeated. */
const callTimeoutMs = 5_000;

/** Resets the clusters of one run, one call at a time. It keeps its connections for the next call, and must be closed. */
export class Resets {
  readonly #run: Pick<Run, 'supervisor' | 'faults' | 'observer'>;
  /** The client of each etcd, and which of its instances it is for. */
  readonly #clients = new Map<SupervisedProcess, { readonly starts: number; readonly client: EtcdClient }>();
  /** Ends the newest reset. */
  #over = new AbortController();

  constructor(run: Pick<Run, 'supervisor' | 'faults' | 'observer'>) {
    this.#run = run;
  }

  /** Nothing more is sent to a cluster once this has resolved. After a failure, the cluster may be partly emptied. */
  async reset({ rootPassword, withinMs }: ResetRequest): Promise<Result<void, ResetProblem>> {
    const over = new AbortController();
    this.#over = over;
    const root = rootPassword === null ? environmentUser() : { name: 'root', password: rootPassword };
    const attempt: Attempt = { root, over: over.signal, starts: new Map(), waitsFor: 'the faults are not healed' };
    const late = pause(withinMs, over.signal).then(() =>
      err<ResetProblem>({ code: 'timed-out', message: `not reset after ${withinMs} ms: ${attempt.waitsFor}` }),
    );
    const done = this.#reset(attempt).then(ok, (error: unknown) =>
      err<ResetProblem>({ code: 'refused', message: `cannot reset the cluster: ${messageOf(error)}` }),
    );
    return Promise.race([done, late]).finally(() => over.abort());
  }

  close(): void {
    this.#over.abort();
    for (const { client } of this.#clients.values()) client.close();
    this.#clients.clear();
  }

  async #reset(attempt: Attempt): Promise<void> {
    const { supervisor, faults } = this.#run;
    const heal = () => faults.execute({ type: 'heal', ids: 'all' });
    const healed = await heal();
    const etcds = supervisor.processes.filter(({ spec, dormant }) => spec.endpoint !== null && !dormant);
    const outside = etcds.find(({ spec }) => !faults.checkRunsHere(spec.name).ok);
    if (outside !== undefined)
      throw new Error(`${outside.spec.name} only points to an etcd that runs elsewhere, whose data stays`);
    if (!healed.ok) {
      // Some faults can be healed only by root, or while authentication is off.
      const [first] = etcds.filter(({ state }) => state.type === 'running');
      if (first !== undefined) await this.#caller(first, attempt)('/etcdserverpb.Auth/UserList', {});
      orThrow(await heal());
    }
    attempt.waitsFor = 'not all members answer';
    for (const members of await this.#clusters(etcds, attempt)) await emptyCluster(members);
    const dataDirs = etcds.flatMap(({ spec }) => spec.generated?.dataDir ?? []);
    for (const folder of new Set(dataDirs.map(snapshotFolder))) rmSync(folder, { recursive: true, force: true });
  }

  /** Resolves to the members of each cluster when all of them follow a leader, which comes first. Rejects if one has members outside the run. */
  async #clusters(etcds: readonly SupervisedProcess[], attempt: Attempt): Promise<readonly (readonly CallMember[])[]> {
    const leaders = followedLeaders(this.#run.observer.observation()).map(({ name }) => name);
    const leads = ({ spec }: SupervisedProcess) => Number(leaders.includes(spec.name));
    const answers = await Promise.all(
      etcds
        .toSorted((a, b) => leads(b) - leads(a))
        .map(async (process) => {
          const call = this.#caller(process, attempt);
          return { call, ...(await call('/etcdserverpb.Cluster/MemberList', { linearizable: true })) };
        }),
    );
    const own = answers.map(({ header }) => header?.memberId);
    const stranger = answers.flatMap(({ members }) => members).find(({ id }) => !own.includes(id));
    if (stranger !== undefined)
      throw new Error(
        `its member ${stranger.id.toString(16)} (${stranger.peerUrls.join(', ')}) does not run here: remove that member first`,
      );
    const ids = new Set(answers.map(({ header }) => header?.clusterId));
    return [...ids].map((id) => answers.filter(({ header }) => header?.clusterId === id).map(({ call }) => call));
  }

  /** Returns a function that repeats a call until it succeeds. It starts the member, and turns authentication off, if that is needed. */
  #caller(process: SupervisedProcess, attempt: Attempt): CallMember {
    const { name, endpoint } = process.spec;
    return async (path, request, options = {}) => {
      for (let isOpened = false; ; await pause(retryMs, attempt.over)) {
        attempt.over.throwIfAborted();
        if (process.over) await this.#startOnce(process, attempt);
        if (process.over || endpoint === null) throw new Error(`${name} has ended: cluster.log('${name}') says why`);
        const limits = { timeoutMs: options.timeoutMs ?? callTimeoutMs, signal: attempt.over };
        const answer = await this.#clientOf(process, endpoint).call(path, request, limits);
        if (answer.ok) return answer.value;
        if (answer.error.message === options.unless?.message) return messagesOf(path).response.create({});
        if (answer.error.origin !== 'caller') attempt.waitsFor = `${name}: ${answer.error.message}`;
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
    const started = starts.get(process) ?? supervisor.execute({ command: 'start', names });
    starts.set(process, started);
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

/** What the steps of one reset share. */
interface Attempt {
  readonly root: User | null;
  /** Aborted when the time is up. */
  readonly over: AbortSignal;
  /** The members that it has started. */
  readonly starts: Map<SupervisedProcess, Promise<Result<null, string>>>;
  /** What is missing at the moment, for the error when the time is up. */
  waitsFor: string;
}

/** Resolves to false if it is worth another try. Rejects if the cluster does not accept the user. */
async function disableAuth(endpoint: MemberEndpoint, { root, over }: Attempt): Promise<boolean> {
  if (root === null) throw new Error("authentication is on: call reset({ rootPassword: '…' })");
  const client = connect(endpoint, root);
  const done = await client.call('/etcdserverpb.Auth/AuthDisable', {}, { timeoutMs: callTimeoutMs, signal: over });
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
