/**
 * Goes through `clusterctl tour` as a user does: reads the screen and presses keys. The right answers come from the members themselves, which
 * a client asks for their status.
 */
import { mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { EtcdClient } from '../../../src/etcd/client/etcd-client.ts';
import { DashboardTerminal, environmentIn } from '../../e2e/ui/dashboard-terminal.ts';

const bin = fileURLToPath(new URL('../../../bin/clusterctl', import.meta.url));
/** A member that is paused or down does not answer. */
const statusTimeoutMs = 1_000;
/** How long a lesson may take to notice an action on the slowest machine. */
const waitMaxMs = 50_000;

interface Status {
  readonly name: string;
  readonly id: bigint;
  /** 0n if the member knows none. */
  readonly leader: bigint;
  readonly term: number;
  readonly applied: number;
}

export class TourWalk implements AsyncDisposable {
  readonly #cwd = mkdtempSync(join(tmpdir(), 'clusterctl-tour-'));
  readonly #env = { ...environmentIn(this.#cwd, ''), TMPDIR: join(this.#cwd, 'tmp'), LANG: 'en_US.UTF-8' };
  readonly terminal: DashboardTerminal;
  #clients: ReadonlyMap<string, EtcdClient> | null = null;

  constructor() {
    for (const folder of ['run', 'tmp']) mkdirSync(join(this.#cwd, folder), { mode: 0o700 });
    const size = { columns: 80, rows: 24 };
    this.terminal = new DashboardTerminal({ file: bin, args: ['tour'], cwd: this.#cwd, env: this.#env, ...size });
  }

  /** The folders of clusters that are there. */
  get folders(): readonly string[] {
    return readdirSync(this.#env.TMPDIR).filter((name) => name.startsWith('clusterctl-run-'));
  }

  /** Does what a lesson asks for, and answers its question. Ends on the first page of the next lesson. */
  async take(title: string, action: () => Promise<void>, answer: (all: readonly Status[]) => unknown): Promise<void> {
    const { terminal } = this;
    await terminal.shows(new RegExp(`Tour \\d/8: ${title} [\\s\\S]*^▸ (?!etcd)`, 'm'), waitMaxMs);
    await action();
    await terminal.shows(/^▸ Press > for a question\./m, waitMaxMs);
    terminal.type('>');
    await terminal.shows(/^a \S+ +b \S+ +c \S+$/m);
    const choices = /^a (\S+) +b (\S+) +c (\S+)$/m.exec(terminal.screen)?.slice(1) ?? [];
    const right = String(answer(await this.statuses()));
    const letter = 'abc'[choices.indexOf(right)];
    if (letter === undefined) throw new Error(`${right} is none of ${choices.join(', ')} on:\n${terminal.screen}`);
    terminal.type(letter);
    await terminal.shows(new RegExp(`^Yes, ${right}\\.`, 'm'));
    terminal.type('>');
  }

  /** Asks each member. Those that do not answer are missing. */
  async statuses(): Promise<readonly Status[]> {
    this.#clients ??= await this.#connect();
    const all = [...this.#clients].map(async ([name, client]): Promise<Status[]> => {
      const answer = await client.call('/etcdserverpb.Maintenance/Status', {}, { timeoutMs: statusTimeoutMs });
      if (!answer.ok) return [];
      const { header, leader, raftTerm, raftAppliedIndex } = answer.value;
      return [{ name, id: header?.memberId ?? 0n, leader, term: raftTerm, applied: raftAppliedIndex }];
    });
    return (await Promise.all(all)).flat();
  }

  /** Moves the cursor to a member. */
  async select(name: string): Promise<void> {
    this.terminal.type('\x1b[A'.repeat(3));
    await this.terminal.shows(/^▸ etcd1 /m);
    this.terminal.type('\x1b[B'.repeat(Number(name.slice(-1)) - 1));
    await this.terminal.shows(new RegExp(`^▸ ${name} `, 'm'));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const client of this.#clients?.values() ?? []) client.close();
    this.terminal.kill('SIGTERM');
    await this.terminal.ended;
    rmSync(this.#cwd, { recursive: true, force: true });
  }

  async #connect(): Promise<ReadonlyMap<string, EtcdClient>> {
    const [folder = ''] = this.folders;
    const args = ['endpoints', '--state-dir', join(this.#env.TMPDIR, folder)];
    const { stdout } = await execa(bin, args, { env: this.#env, extendEnv: false, cwd: this.#cwd });
    const urls = stdout.trim().split(/[\s,]+/);
    return new Map(urls.map((url, at) => [`etcd${at + 1}`, new EtcdClient({ endpoints: [url] })]));
  }
}

/** Returns the member that leads the latest term, by what all of them say. */
export function leaderAmong(all: readonly Status[]): string | undefined {
  const latest = all.toSorted((a, b) => b.term - a.term).find(({ leader }) => leader !== 0n);
  return all.find(({ id }) => id === latest?.leader)?.name;
}

/** Returns how many of three members can still fail, if only these answer. */
export function spareAmong(all: readonly Status[]): number {
  return all.length - 2;
}
