/**
 * A generated cluster without processes: a model of etcd's membership rules around the real notes, data folders and
 * `clusters.json`. Every request and every start or stop is a step, before or after which the run can end.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pause } from '../../../src/base/async/pause.ts';
import { err, ok, type Result } from '../../../src/base/result.ts';
import type { EtcdClient } from '../../../src/etcd/client/etcd-client.ts';
import { rpcErrors } from '../../../src/etcd/grpc/status.ts';
import { type MemberEndpoint, plainEndpoint } from '../../../src/etcd/member-endpoint.ts';
import { finishChanges } from '../../../src/faults/etcd/unfinished-changes.ts';
import type { FaultTools } from '../../../src/faults/model/tools.ts';
import { GeneratedMembers, type MemberProcess } from '../../../src/run/changes/scale-members.ts';
import { ClusterStore, readClusters } from '../../../src/supervisor/etcd/clusters-file.ts';
import { hasToBeReplaced, hasToJoin, joiningEnvOf } from '../../../src/supervisor/etcd/fault-notes.ts';
import { clusterHintOf, peerUrl } from '../../../src/supervisor/etcd/members.ts';
import { stepsOf } from '../../faults/kinds/steps-of.ts';

export interface Entry {
  readonly id: bigint;
  name: string;
  readonly peerUrls: readonly string[];
  isLearner: boolean;
}

interface Request {
  readonly id: bigint;
  readonly linearizable: boolean;
  readonly peerUrls: readonly string[];
  readonly isLearner: boolean;
}

/** What outlasts a run. */
export class ModelledCluster {
  readonly stateDir: string;
  entries: Entry[] = [];
  hasAuth = false;
  /** How long the login of each new client takes. */
  loginMs = 0;
  /** What must never happen. */
  readonly violations: string[] = [];
  readonly #addedByRun = new Set<bigint>();
  /** The ids that have ever had data. */
  readonly #started = new Set<bigint>();
  #lastId = 0xa0n;

  constructor(stateDir: string, size: number) {
    this.stateDir = stateDir;
    const members = Array.from({ length: size }, (_, at) => ({
      name: `etcd${at + 1}`,
      clientPort: 2 * at + 1,
      peerPort: 2 * at + 2,
    }));
    new ClusterStore(stateDir).save('etcd', { token: 't', members, peers: { route: 'direct', scheme: 'http' } });
    for (const { name, url } of this.saved) this.join(name, this.add(url, false));
  }

  /** The members in `clusters.json`. */
  get saved(): readonly { readonly name: string; readonly url: string }[] {
    const read = readClusters(this.stateDir);
    const cluster = read.ok ? read.value['etcd'] : undefined;
    return cluster?.members.map((member) => ({ name: member.name, url: peerUrl(cluster, member) })) ?? [];
  }

  add(url: string, isLearner: boolean, isByRun = false): Entry {
    const entry = { id: ++this.#lastId, name: '', peerUrls: [url], isLearner };
    this.entries.push(entry);
    if (isByRun) this.#addedByRun.add(entry.id);
    return entry;
  }

  promote(entry: Entry): void {
    if (!this.#addedByRun.has(entry.id)) this.violations.push(`the foreign learner ${entry.id} was promoted`);
    entry.isLearner = false;
  }

  join(name: string, entry: Entry): void {
    if (this.#started.has(entry.id)) this.violations.push(`${name} has lost its data, and kept its id`);
    this.#started.add(entry.id);
    entry.name = name;
    mkdirSync(join(this.stateDir, name, 'member'), { recursive: true });
    writeFileSync(join(this.stateDir, name, 'member/id'), String(entry.id));
  }

  /** Returns the id of the member whose data is in this folder. */
  idIn(folder: string): bigint | null {
    const file = join(this.stateDir, folder, 'member/id');
    return existsSync(file) ? BigInt(readFileSync(file, 'utf8')) : null;
  }
}

export class ModelledRun {
  readonly cluster: ModelledCluster;
  readonly log: string[] = [];
  /** The members that run, but have no role yet and serve nothing. */
  readonly loading = new Set<string>();
  /** Called before and after each step. */
  onStep: () => void = () => {};
  /** Resolves when the run has ended. The run's steps never return from then on. */
  readonly ended: Promise<void>;
  #end: () => void = () => {};
  #isOver = false;
  #names: readonly string[] = [];
  /** `held` waits for its replacement. */
  readonly #states = new Map<string, 'running' | 'down' | 'held'>();
  /** A member serves clients only once it has had a quorum since its start. */
  readonly #serving = new Set<string>();
  readonly #never = new AbortController().signal;

  constructor(cluster: ModelledCluster) {
    this.cluster = cluster;
    this.ended = new Promise((resolve) => {
      this.#end = resolve;
    });
    this.#runWith(cluster.saved.length);
  }

  end(): void {
    this.#isOver = true;
    this.#end();
  }

  settle(): Promise<void> {
    return finishChanges(this.#tools, (name, isLearnerFirst) => this.replace(name, isLearnerFirst), this.#never);
  }

  replace(target: string, isLearnerFirst: boolean, learnerMs?: number): Promise<Result<unknown, string>> {
    const steps = stepsOf({ type: 'replace', target, isLearnerFirst, isForced: true, learnerMs }, this.#tools);
    return steps.begin(this.#never).catch((error: unknown) => err(String(error)));
  }

  async scale(size: number): Promise<Result<null, string>> {
    await this.settle();
    return new GeneratedMembers('etcd', {
      clusters: new ClusterStore(this.cluster.stateDir),
      ports: { first: null, start: 5_000, known: null },
      ending: this.#never,
      members: () => this.#names.map((name) => this.#process(name)),
      runWith: (count) => this.#step(() => ok(this.#runWith(count))),
      start: async () => ok(null),
      connect: this.#tools.connect,
      waitForHealth: (members) =>
        this.#step(() => {
          const sick = members().find(({ name }) => !this.#isHealthy(name));
          return sick === undefined ? ok(undefined) : err(`${sick.name} is not healthy`);
        }),
      moveLeader: () => this.#step(() => {}),
      settle: () => this.settle(),
      changeProblem: () => null,
    }).resize(size);
  }

  /** Does what `etcdctl member remove` does. Returns false if etcd refuses. */
  remove(id: bigint): boolean {
    const left = this.cluster.entries.filter((entry) => entry.id !== id);
    if (left.length === this.cluster.entries.length || !this.hasQuorum() || !this.hasQuorum(left)) return false;
    this.cluster.entries = left;
    for (const name of this.#names)
      if (this.#states.get(name) === 'running' && this.cluster.idIn(name) === id) this.#states.set(name, 'down');
    return true;
  }

  hasQuorum(entries = this.cluster.entries): boolean {
    const voters = entries.filter(({ isLearner }) => !isLearner);
    return 2 * voters.filter((entry) => this.#isUp(entry)).length > voters.length;
  }

  /** Starts the process, which exits unless its cluster lists the member. */
  start(name: string, joins = hasToJoin(this.#dataDir(name))): void {
    const { cluster } = this;
    if (cluster.idIn(name) === null) {
      if (!joins) cluster.violations.push(`${name} has founded a second cluster`);
      const entry = cluster.entries.find(({ peerUrls }) => peerUrls.includes(this.#urlOf(name)));
      const told = joiningEnvOf(this.#dataDir(name))['ETCD_INITIAL_CLUSTER']?.split(',') ?? cluster.saved;
      if (entry !== undefined && told.length === cluster.entries.length) cluster.join(name, entry);
    }
    this.#states.set(name, cluster.entries.some(({ id }) => id === cluster.idIn(name)) ? 'running' : 'down');
    this.#serving.delete(name);
    if (this.hasQuorum()) for (const one of this.#names) this.#serving.add(one);
  }

  #runWith(size: number): void {
    const before = this.#names;
    this.#names = this.cluster.saved.slice(0, size).map(({ name }) => name);
    for (const name of this.#names.filter((one) => !before.includes(one)))
      if (hasToBeReplaced(this.#dataDir(name))) this.#states.set(name, 'held');
      else this.start(name);
  }

  async #step<T>(effect: () => T): Promise<T> {
    const pass = () => {
      if (!this.#isOver) this.onStep();
      return this.#isOver ? new Promise<never>(() => {}) : null;
    };
    await pass();
    const value = effect();
    await pass();
    return value;
  }

  #respond(names: readonly string[], path: string, request: Request): Result<unknown, { readonly message: string }> {
    const { cluster } = this;
    const method = path.split('/').at(-1);
    const refused = (message: string) => err({ message, origin: 'server' });
    const isVoter = (name: string) => cluster.entries.some((one) => one.id === cluster.idIn(name) && !one.isLearner);
    const serves = (name: string) =>
      this.#states.get(name) === 'running' && this.#serving.has(name) && !this.loading.has(name);
    if (!names.some((name) => serves(name) && isVoter(name))) return refused('unavailable');
    if (method === 'UserList') return cluster.hasAuth ? refused(rpcErrors.userEmpty.message) : ok({});
    if (!this.hasQuorum() && request.linearizable !== false) return refused('no leader');
    // The last running voter leads, so that the first endpoint is a follower.
    const leader = cluster.entries.findLast((entry) => !entry.isLearner && this.#isUp(entry))?.id;
    const memberId = cluster.idIn(names[0] ?? '');
    if (method === 'Status') return ok({ leader, header: { memberId } });
    if (method === 'MemberPromote' && memberId !== leader) return refused('context deadline exceeded');
    if (method === 'MemberList') return ok({ members: structuredClone(cluster.entries) });
    if (method === 'MemberAdd') {
      const [url = ''] = request.peerUrls;
      if (cluster.entries.some(({ peerUrls }) => peerUrls.includes(url))) return refused('peer URLs already exist');
      if (request.isLearner && cluster.entries.some(({ isLearner }) => isLearner)) return refused('too many learners');
      return ok({ member: cluster.add(url, request.isLearner, true), members: structuredClone(cluster.entries) });
    }
    if (method === 'MemberRemove') return this.remove(request.id) ? ok({}) : refused('not removed');
    const learner = cluster.entries.find(({ id, isLearner }) => id === request.id && isLearner);
    return learner !== undefined && this.#isUp(learner) ? ok(cluster.promote(learner)) : refused('not in sync');
  }

  get #tools(): FaultTools {
    const handle = (name: string) => ({
      name,
      state: { running: 'running', down: 'stopped', held: 'changing' }[this.#states.get(name) ?? 'down'],
      ready: this.#isHealthy(name),
      paused: false,
      endpoint: plainEndpoint(`http://${name}`),
      cluster: () => clusterHintOf('etcd', {}),
      generated: { dataDir: this.#dataDir(name), peerUrl: this.#urlOf(name) },
    });
    const processes = {
      all: () => this.#names.map(handle),
      kill: (name: string) => this.#step(() => void this.#states.set(name, 'down')),
      startNewMember: (name: string) => {
        this.log.push(`${name}: started`);
        return this.#step(() => ok(this.start(name, true)));
      },
      note: (name: string, text: string) => this.log.push(`${name}: ${text}`),
    };
    const connect = async (endpoints: readonly MemberEndpoint[]) => {
      const names = endpoints.map(({ url }) => new URL(url).hostname);
      const loggedInMs = performance.now() + this.cluster.loginMs;
      const call = async (path: string, request: Request, { timeoutMs }: { readonly timeoutMs: number }) => {
        const waitMs = loggedInMs - performance.now();
        if (waitMs > 0) await pause(Math.min(waitMs, timeoutMs), this.#never);
        if (waitMs > timeoutMs) return err({ message: 'context deadline exceeded', origin: 'caller' });
        return this.#step(() => this.#respond(names, path, request));
      };
      return { call, close() {}, [Symbol.dispose]() {} } as unknown as EtcdClient;
    };
    const roleOf = (name: string) => (this.loading.has(name) ? null : this.hasQuorum() ? 'follower' : 'pre-candidate');
    const reports = async (names: readonly string[]) => new Map(names.map((name) => [name, { role: roleOf(name) }]));
    return { processes, connect, reports } as unknown as FaultTools;
  }

  #process(name: string): MemberProcess {
    const states = this.#states;
    const generated = { dataDir: this.#dataDir(name), peerUrl: this.#urlOf(name) };
    const stop = () => void states.set(name, 'down');
    return {
      spec: { name, endpoint: plainEndpoint(`http://${name}`), generated },
      get state() {
        return { type: states.get(name) === 'running' ? 'running' : 'idle' };
      },
      get isDown() {
        return states.get(name) === 'down';
      },
      ready: this.#isHealthy(name),
      dormant: false,
      start: () => this.start(name),
      stop: (_: string, after?: Promise<unknown>) => (after === undefined ? stop() : void after.then(stop)),
      until: () => this.#step(() => true),
      note: (text: string) => this.log.push(`${name}: ${text}`),
    } as unknown as MemberProcess;
  }

  #isUp({ id }: Entry): boolean {
    return this.#names.some((name) => this.#states.get(name) === 'running' && this.cluster.idIn(name) === id);
  }

  #isHealthy(name: string): boolean {
    const entry = this.cluster.entries.find(({ id }) => id === this.cluster.idIn(name));
    return entry !== undefined && !entry.isLearner && this.#isUp(entry) && this.hasQuorum();
  }

  #dataDir(name: string): string {
    return join(this.cluster.stateDir, name);
  }

  #urlOf(name: string): string {
    return this.cluster.saved.find((member) => member.name === name)?.url ?? '';
  }
}
