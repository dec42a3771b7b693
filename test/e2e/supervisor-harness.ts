/** Runs the built `clusterctl` command, and watches its processes. */

import { type ChildProcess, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { chmodSync, copyFileSync, cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, afterEach, beforeAll, beforeEach } from 'vitest';
import { cacheHome } from '../support/machine/cache-home.ts';
import { childPid, processesWith, withoutAirPlay } from '../support/machine/processes.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));

/** A copy of bin/ and dist/ as the build makes them, with a stand-in for the bundled etcd. */
export interface Installation {
  readonly folder: string;
  readonly bin: string;
  remove(): void;
}

/** Files that the supervisor does not need. The tests of members and of the dashboard run those in dist/ itself. */
const leftOut = /^(?:etcd|host|index|restore|password-worker|dashboard|THIRD-PARTY)/;

export async function install(): Promise<Installation> {
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
  for (const name of ['run', 'bin', 'dist', 'dist/path-first', 'dist/shims']) mkdirSync(join(folder, name));
  // Benchmarks and simulations have folders there.
  const files = readdirSync(join(root, 'dist'), { withFileTypes: true }).filter((entry) => entry.isFile());
  const built = files.map(({ name }) => name).filter((name) => !leftOut.test(name));
  const bin = join(folder, 'bin/clusterctl');
  for (const [from, to] of [
    ...built.map((name) => [`dist/${name}`, join(folder, 'dist', name)] as const),
    ['bin/clusterctl', bin],
    ['scripts/shim.sh', join(folder, 'dist/path-first/etcd')],
    ['scripts/shim.sh', join(folder, 'dist/shims/etcd')],
  ] as const) {
    copyFileSync(join(root, from), to);
  }
  cpSync(join(root, 'dist/preload'), join(folder, 'dist/preload'), { recursive: true });
  for (const program of ['bin/clusterctl', 'dist/path-first/etcd', 'dist/shims/etcd'])
    chmodSync(join(folder, program), 0o755);
  writeFileSync(
    join(folder, 'dist/etcd.js'),
    `process.stdout.write('member ' + process.argv.slice(2).join(' ') + '\\n');\n`,
  );
  return { folder, bin, remove: () => rmSync(folder, { recursive: true, force: true }) };
}

/** Returns the built command itself. What it writes for other programs goes into the folder. */
export function builtIn(folder: string): Installation {
  return { folder, bin: join(root, 'bin/clusterctl'), remove: () => rmSync(folder, { recursive: true, force: true }) };
}

/** What the tests of a file share: an installation, a folder for each test, and the runs in it, which end with their test. */
export interface Workplace {
  readonly installation: Installation;
  readonly cwd: string;
  /** Starts a run in `cwd`, or in `folder` if that is given. `input` is its standard input. */
  run(args: readonly string[], env?: Readonly<NodeJS.ProcessEnv>, folder?: string, input?: string): Run;
}

/**
 * Call this once in a file, outside of its tests. `endSignal` ends the runs. `afterEachRun` is called for each run that has ended, and
 * `afterAllRuns` when all runs of a test have ended.
 */
export function workplace(
  endSignal: NodeJS.Signals = 'SIGTERM',
  afterEachRun: (run: Run) => Promise<void> | void = () => {},
  afterAllRuns: () => void = () => {},
): Workplace {
  let installation: Installation | null = null;
  let cwd = '';
  const runs: Run[] = [];
  const installed = (): Installation => {
    if (installation === null) throw new Error('the installation is there when tests run');
    return installation;
  };
  beforeAll(async () => {
    installation = await install();
  });
  afterAll(() => installation?.remove());
  beforeEach(() => {
    cwd = mkdtempSync(join(tmpdir(), 'clusterctl-cwd-'));
  });
  afterEach(async () => {
    for (const run of runs.splice(0)) {
      run.child.kill(endSignal);
      await run.ended;
      await afterEachRun(run);
    }
    afterAllRuns();
    rmSync(cwd, { recursive: true, force: true });
  });
  return {
    get installation() {
      return installed();
    },
    get cwd() {
      return cwd;
    },
    run(args, env = {}, folder = cwd, input = '') {
      const run = new Run(installed(), { cwd: folder, args, env, input });
      runs.push(run);
      return run;
    },
  };
}

export interface Ended {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

export interface RunOptions {
  readonly cwd: string;
  readonly args: readonly string[];
  readonly env?: Readonly<NodeJS.ProcessEnv>;
  readonly input?: string;
}

/**
 * Passes the time after which a person presses Ctrl-C again. That is the point of these tests: `clusterctl` takes signals that follow each
 * other within 150 ms for one, and on a busy machine it may hear of the first one late.
 */
export const pressedAgain = (): Promise<void> => new Promise((resolve) => setTimeout(resolve, 300));

/** One run of `clusterctl`. */
export class Run {
  readonly ended: Promise<Ended>;
  readonly child: ChildProcess;
  /** A variable in the environment of every process of this run, by which the process is found wherever it has gone. */
  readonly #mark = `CLUSTERCTL_TEST=${randomBytes(8).toString('hex')}`;
  readonly #out: Buffer[] = [];
  readonly #err: Buffer[] = [];
  #changed: (() => void)[] = [];
  /** Output can still arrive between the exit and this. */
  #isClosed = false;

  constructor(installation: Installation, { cwd, args, env = {}, input = '' }: RunOptions) {
    const [name = '', value = ''] = this.#mark.split('=');
    this.child = spawn(installation.bin, args, {
      cwd,
      env: {
        PATH: process.env['PATH'],
        CLUSTERCTL_RECOVERY: process.env['CLUSTERCTL_RECOVERY'],
        XDG_CACHE_HOME: cacheHome,
        XDG_RUNTIME_DIR: join(installation.folder, 'run'),
        XDG_STATE_HOME: join(installation.folder, 'state'),
        ...env,
        [name]: value,
      },
      stdio: [input === '' ? 'ignore' : 'pipe', 'pipe', 'pipe'],
    });
    this.child.stdin?.end(input);
    const note = (into: Buffer[]) => (chunk: Buffer) => {
      into.push(chunk);
      this.#wake();
    };
    this.child.stdout?.on('data', note(this.#out));
    this.child.stderr?.on('data', note(this.#err));
    this.ended = new Promise((resolve) => {
      this.child.once('close', (code, signal) => {
        this.#isClosed = true;
        resolve({ code, signal });
        this.#wake();
      });
    });
  }

  get stdout(): Buffer {
    return Buffer.concat(this.#out);
  }

  /** The lines on standard output, without colours and times: `name | text`. */
  get lines(): string[] {
    const text = this.stdout.toString().trimEnd();
    return text === '' ? [] : text.split('\n').map((line) => line.replace(/^\d\d:\d\d:\d\d +/, ''));
  }

  /** Leaves out the warning about the first PORT, which most Macs give. */
  get stderr(): string {
    return withoutAirPlay(Buffer.concat(this.#err).toString());
  }

  /** Resolves when standard output matches. Rejects if the run ends before that. */
  seen(pattern: RegExp): Promise<void> {
    return this.#until(pattern, () => this.stdout.toString());
  }

  /** The same for standard error. */
  complained(pattern: RegExp): Promise<void> {
    return this.#until(pattern, () => this.stderr);
  }

  async #until(pattern: RegExp, text: () => string): Promise<void> {
    while (!pattern.test(text())) {
      if (this.#isClosed && this.child.exitCode !== null)
        throw new Error(`ended without ${pattern}:\n${this.stdout}${this.stderr}`);
      await new Promise<void>((resolve) => this.#changed.push(resolve));
    }
  }

  /** Sends signals to the supervisor alone. Resolves when it has ended, with the milliseconds that took and how it ended. */
  async endBy(...signals: NodeJS.Signals[]): Promise<Ended & { readonly tookMs: number }> {
    const startMs = performance.now();
    for (const [at, signal] of signals.entries()) {
      if (at > 0) await pressedAgain();
      this.child.kill(signal);
    }
    const ended = await this.ended;
    return { ...ended, tookMs: performance.now() - startMs };
  }

  /** The pid of the guard, which outlives the supervisor by a moment. */
  get guardPid(): number {
    return childPid(this.child.pid, 'clusterctl-guard');
  }

  /** Returns the command lines of all processes of this run that are alive, including the supervisor. */
  survivors(): string[] {
    return processesWith(this.#mark).map(({ pid, command }) => `${pid} ${command}`);
  }

  #wake(): void {
    const changed = this.#changed;
    this.#changed = [];
    for (const resolve of changed) resolve();
  }
}
