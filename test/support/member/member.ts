/**
 * An etcd process without a supervisor, for tests of the process itself: exit codes, flags, and data directories that several programs open in
 * turn. Tests of a cluster call `startCluster()`.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { freePorts } from '../machine/ports.ts';

/** The bundled member as users start it. */
export const bundledEtcd = resolve(import.meta.dirname ?? '.', '../../../dist/shims/etcd');

export interface MemberOptions {
  readonly name: string;
  readonly binary: string;
  readonly flags: readonly string[];
  readonly dataDir: string;
  /** The URL for clients. */
  readonly endpoint: string;
  readonly peerUrl: string;
  readonly env?: Readonly<Record<string, string>>;
}

export interface NewMember {
  /** The default is infra1. */
  readonly name?: string;
  /** The default is the bundled member. */
  readonly binary?: string;
  readonly flags?: readonly string[];
  /** For clients and peers. The default is free ones. */
  readonly ports?: readonly number[];
  /** With "https", for clients and peers, the flags must name the certificates. */
  readonly scheme?: 'http' | 'https';
  /** The members of a running cluster, such as `infra1=http://127.0.0.1:1`. It must hear of the new member before that starts. */
  readonly joins?: string;
  /** Whether the flags say how it discovers its cluster. */
  readonly discovers?: boolean;
  readonly env?: Readonly<Record<string, string>>;
}

export class TestMember implements AsyncDisposable {
  readonly options: MemberOptions;
  /** What the next start runs. */
  binary: string;
  process: ChildProcess | null = null;
  /** Everything that the member's processes have written so far. */
  log = '';
  readonly #folder: string | null;
  readonly #watchers = new Set<() => void>();
  readonly #onReadyLine = 'ready to serve client requests';

  /** `folder` is removed when the member is closed. */
  constructor(options: MemberOptions, folder: string | null = null) {
    this.options = options;
    this.binary = options.binary;
    this.#folder = folder;
  }

  /** Prepares a member in a folder of its own, without starting it. It founds a cluster alone, unless it joins one. */
  static async create(wanted: NewMember = {}): Promise<TestMember> {
    const { name = 'infra1', binary = bundledEtcd, flags = [], scheme = 'http', joins } = wanted;
    const [client, peer] = wanted.ports ?? (await freePorts(2));
    const folder = mkdtempSync(join(tmpdir(), 'clusterctl-member-'));
    const peerUrl = `${scheme}://127.0.0.1:${peer}`;
    const cluster = [
      `--initial-cluster=${joins === undefined ? '' : `${joins},`}${name}=${peerUrl}`,
      `--initial-cluster-state=${joins === undefined ? 'new' : 'existing'}`,
      '--initial-cluster-token=etcd-cluster-1',
    ];
    const endpoint = `${scheme}://127.0.0.1:${client}`;
    const dataDir = join(folder, `${name}.etcd`);
    return new TestMember(
      {
        name,
        binary,
        dataDir,
        endpoint,
        peerUrl,
        env: wanted.env ?? {},
        flags: [...(wanted.discovers === true ? [] : cluster), ...flags],
      },
      folder,
    );
  }

  get endpoint(): string {
    return this.options.endpoint;
  }

  get dataDir(): string {
    return this.options.dataDir;
  }

  /** The folder in which the process runs. The data directory is in it, and there is room for more. */
  get folder(): string {
    return dirname(this.dataDir);
  }

  get pid(): number {
    const pid = this.process?.pid;
    if (pid === undefined) throw new Error(`${this.options.name} does not run`);
    return pid;
  }

  /** Starts the process. `ready` resolves when the process logs that it serves clients. */
  start(extraFlags: readonly string[] = []): { readonly ready: Promise<void> } {
    const { options } = this;
    const child = spawn(
      this.binary,
      [
        `--name=${options.name}`,
        `--data-dir=${options.dataDir}`,
        `--listen-client-urls=${options.endpoint}`,
        `--advertise-client-urls=${options.endpoint}`,
        `--listen-peer-urls=${options.peerUrl}`,
        `--initial-advertise-peer-urls=${options.peerUrl}`,
        ...options.flags,
        ...extraFlags,
      ],
      // The sockets of unix URLs are files in the working directory.
      {
        stdio: ['ignore', 'pipe', 'pipe'],
        env: {
          PATH: process.env['PATH'] ?? '',
          CLUSTERCTL_RECOVERY: process.env['CLUSTERCTL_RECOVERY'],
          ...options.env,
        },
        cwd: this.folder,
      },
    );
    this.process = child;
    const from = this.log.length;
    const collect = (chunk: Buffer) => {
      this.log += chunk.toString('utf8');
      for (const check of [...this.#watchers]) check();
    };
    child.stdout.on('data', collect);
    child.stderr.on('data', collect);
    child.once('exit', () => {
      if (this.process === child) this.process = null;
      for (const check of [...this.#watchers]) check();
    });
    const ready = this.waitForLog(this.#onReadyLine, from);
    // A test that does not wait for readiness must not fail because of it.
    ready.catch(() => {});
    return { ready };
  }

  /** Resolves when the log contains the text at `from` or later. Rejects if the process ends or 30 s pass without it. */
  waitForLog(text: string, from = 0): Promise<void> {
    return new Promise((done, fail) => {
      const child = this.process;
      const timer = setTimeout(
        () => finish(new Error(`${this.options.name}: no "${text}" within 30 s\n${this.log.slice(from)}`)),
        30_000,
      );
      const finish = (error: Error | null) => {
        clearTimeout(timer);
        this.#watchers.delete(check);
        if (error === null) done();
        else fail(error);
      };
      const check = () => {
        if (this.log.indexOf(text, from) >= 0) finish(null);
        else if (this.process !== child)
          finish(new Error(`${this.options.name} ended before "${text}"\n${this.log.slice(from)}`));
      };
      this.#watchers.add(check);
      check();
    });
  }

  /** Sends the signal, waits until the process has ended, and returns its exit code and signal. */
  async kill(
    signal: NodeJS.Signals,
  ): Promise<{ readonly code: number | null; readonly signal: NodeJS.Signals | null }> {
    const child = this.process;
    if (child === null) return { code: null, signal: null };
    const ended = new Promise<{ code: number | null; signal: NodeJS.Signals | null }>((done) => {
      child.once('exit', (code, by) => done({ code, signal: by }));
    });
    child.kill(signal);
    return ended;
  }

  async close(): Promise<void> {
    await this.kill('SIGKILL');
    if (this.#folder !== null) rmSync(this.#folder, { recursive: true, force: true });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
