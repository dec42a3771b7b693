/**
 * A cluster of `startCluster()` with what tests of faults need besides: orders in words over its control socket, and what its members say over
 * their admin sockets.
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import type { Cluster, ClusterOptions } from 'clusterctl';
import type { AdminStatus } from '../../../src/etcd/admin-protocol.ts';
import { askSupervisor } from '../../../src/supervisor/control/client.ts';
import { socketPath } from '../../../src/supervisor/control/path.ts';
import type { ControlCommand, ControlReply, FaultReply, RunStatus } from '../../../src/supervisor/control/protocol.ts';
import { askMember } from '../../../src/supervisor/etcd/admin-client.ts';
import { historyFile } from '../../../src/supervisor/history/files.ts';
import type { FaultFacts } from '../../../src/supervisor/observe/model.ts';
import { startCluster } from '../clusters/lenient-cluster.ts';
import { type Run, run as runProgram } from '../real-etcd/real-etcd.ts';
import { until } from '../until.ts';

const program = resolve(import.meta.dirname ?? '.', '../../../bin/clusterctl');
const answerTimeoutMs = 2_000;
const timeoutMs = 30_000;
/** The time between two polls of the members. Looking all the time would slow down what is awaited. */
const pollMs = 15;

export class FaultRun implements AsyncDisposable {
  readonly cluster: Cluster;
  /** Holds everything that the supervisor writes for other programs. */
  readonly folder: string;
  /** The process that runs the cluster. */
  readonly #pid: number;
  /** The folder of the logs. */
  readonly #logs: string;

  private constructor(cluster: Cluster, folder: string, { pid, history }: RunStatus) {
    this.cluster = cluster;
    this.folder = folder;
    this.#pid = pid;
    this.#logs = history ?? '';
  }

  /** Resolves when all processes are ready, which means that the members know a leader. */
  static async start(options: ClusterOptions): Promise<FaultRun> {
    const folder = mkdtempSync(join(tmpdir(), 'clusterctl-fault-'));
    try {
      const env = { ...options.env, XDG_RUNTIME_DIR: folder, XDG_STATE_HOME: folder };
      const cluster = await startCluster({ ...options, env });
      return new FaultRun(cluster, folder, await statusAt(socketOf(cluster, folder)));
    } catch (error) {
      rmSync(folder, { recursive: true, force: true });
      throw error;
    }
  }

  /** The names of the etcds: etcd1, etcd2 and so on. */
  get names(): readonly string[] {
    return this.cluster.members.map(({ name }) => name);
  }

  get clientUrls(): readonly string[] {
    return this.cluster.endpoints;
  }

  clientUrl(name: string): string {
    return this.cluster.members.find((member) => member.name === name)?.endpoint ?? '';
  }

  /** The path of the supervisor's socket. */
  get socket(): string {
    return socketOf(this.cluster, this.folder);
  }

  /** Returns what a process has written so far. */
  log(name: string): string {
    return readFileSync(historyFile(this.#logs, name), 'utf8');
  }

  /** With these variables, the commands of clusterctl mean this cluster. */
  get variables(): Readonly<Record<string, string>> {
    const { CLUSTERCTL_RUN: run = '' } = this.cluster.env;
    return { CLUSTERCTL_RUN: run, XDG_RUNTIME_DIR: this.folder, XDG_STATE_HOME: this.folder };
  }

  /** Runs a command of clusterctl, which means this cluster. */
  command(...args: readonly string[]): Promise<Run> {
    return runProgram(program, args, this.variables, { cwd: this.folder });
  }

  status(): Promise<RunStatus> {
    return statusAt(this.socket);
  }

  async control(command: ControlCommand, ...names: readonly string[]): Promise<void> {
    const reply = await askSupervisor(this.socket, { command, names });
    if (reply?.ok !== true) throw new Error(`${command} ${names.join(' ')}: ${reply?.error ?? 'no answer'}`);
  }

  /** Does the same as `clusterctl fault …`. */
  async order(...words: readonly string[]): Promise<ControlReply> {
    const reply = await askSupervisor(this.socket, { command: 'fault', words });
    if (reply === null) throw new Error(`fault ${words.join(' ')}: no answer`);
    return reply;
  }

  /** Gives an order, and throws if it fails. */
  async do(...words: readonly string[]): Promise<FaultReply> {
    const reply = await this.order(...words);
    if (!reply.ok || reply.fault === undefined) {
      throw new Error(`fault ${words.join(' ')}: ${reply.ok ? 'no answer' : reply.error}`);
    }
    return reply.fault;
  }

  /** Injects a fault, and throws unless it succeeds and its effect has been observed. */
  async inject(...words: readonly string[]): Promise<FaultFacts & { readonly tookMs: number }> {
    const { faults } = await this.do(...words);
    const [fault] = faults;
    if (fault === undefined || fault.effectiveMs === null) throw new Error(`fault ${words.join(' ')} shows no effect`);
    return { ...fault, tookMs: fault.effectiveMs - fault.injectedMs };
  }

  async refusal(...words: readonly string[]): Promise<string> {
    const reply = await this.order(...words);
    return reply.ok ? 'no refusal' : reply.error;
  }

  /** The folder with the admin sockets. */
  get adminFolder(): string {
    return join(this.folder, 'clusterctl', `${this.#pid}.admin`);
  }

  #adminSocket(name: string): string {
    return join(this.adminFolder, `${name}.sock`);
  }

  /** Returns the status that a member reports, or null if it does not answer. */
  async member(name: string): Promise<AdminStatus | null> {
    const reply = await askMember(this.#adminSocket(name), { op: 'status', everyMs: 0 }, answerTimeoutMs);
    return reply.type === 'answer' && reply.answer.ok ? (reply.answer.status ?? null) : null;
  }

  /** Returns the status of each member that answers, by the name of its process. */
  async members(): Promise<ReadonlyMap<string, AdminStatus>> {
    const all = await Promise.all(this.names.map(async (name) => [name, await this.member(name)] as const));
    return new Map(all.flatMap(([name, status]) => (status === null ? [] : [[name, status] as const])));
  }

  /** Makes every member send `count` probes to every other member. */
  async probeAll(count = 1): Promise<void> {
    const members = await this.members();
    await Promise.all(
      [...members].map(([name, status]) => {
        const peers = status.links.flatMap(({ peer }) => Array<string>(count).fill(peer));
        return askMember(this.#adminSocket(name), { op: 'probe', peers }, answerTimeoutMs);
      }),
    );
  }

  /** Returns how many probes have arrived, by `from>to`. */
  async probes(): Promise<ReadonlyMap<string, number>> {
    const members = await this.members();
    const names = new Map([...members].map(([name, { memberId }]) => [memberId, name]));
    return new Map(
      [...members].flatMap(([name, { links }]) =>
        links.map(({ peer, inProbes }) => [`${names.get(peer)}>${name}`, inProbes] as const),
      ),
    );
  }

  /** Returns the process that reports itself as leader in the highest term, or null if there is none. */
  async leader(): Promise<string | null> {
    const leaders = [...(await this.members())].filter(([, { role }]) => role === 'leader');
    return leaders.sort(([, a], [, b]) => b.term - a.term)[0]?.[0] ?? null;
  }

  /** Returns whether all members follow the same leader in the same term, and have applied the same entries. */
  async agrees(): Promise<boolean> {
    const all = [...(await this.members()).values()];
    const same = (field: 'leader' | 'term' | 'applied') => new Set(all.map((one) => one[field])).size === 1;
    return (
      all.length === this.names.length && all[0]?.leader !== '0' && same('leader') && same('term') && same('applied')
    );
  }

  /** Waits for the condition, and returns how many milliseconds that took. */
  async until(what: string, condition: () => Promise<boolean>): Promise<number> {
    const startMs = performance.now();
    await until(condition, { what: () => `${what}\n${this.#lastWords()}`, withinMs: timeoutMs, everyMs: pollMs });
    return performance.now() - startMs;
  }

  #lastWords(): string {
    return this.names.map((name) => `${name}:\n${this.log(name).slice(-5_000)}`).join('\n');
  }

  async close(): Promise<void> {
    await this.cluster.close();
    rmSync(this.folder, { recursive: true, force: true });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

async function statusAt(socket: string): Promise<RunStatus> {
  const reply = await askSupervisor(socket, { command: 'status', names: [] });
  if (reply?.ok !== true) throw new Error(`no supervisor answers at ${socket}`);
  return reply.status;
}

function socketOf(cluster: Cluster, folder: string): string {
  return socketPath(join(folder, 'clusterctl'), { type: 'cluster', stateDir: cluster.env['CLUSTERCTL_RUN'] ?? '' });
}

/** Returns every ordered pair of names. */
export function directedLinks(names: readonly string[]): readonly (readonly [from: string, to: string])[] {
  return names.flatMap((from) => names.filter((to) => to !== from).map((to) => [from, to] as const));
}
