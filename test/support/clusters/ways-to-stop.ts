/** The ways in which a user stops processes, and the forms of command in which a program may be wrapped. */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type IPty, spawn } from '@lydell/node-pty';
import { execa } from 'execa';
import { expect, onTestFinished } from 'vitest';
import { isAlive } from '../../../src/supervisor/process/alive.ts';
import { processesWith } from '../machine/processes.ts';
import { until } from '../until.ts';

const bin = fileURLToPath(new URL('../../../bin/clusterctl', import.meta.url));
const withinMs = 50_000;

/** Each returns a Procfile command that runs `program`. */
export const commandForms = {
  plain: (program: string) => program,
  variable: (program: string) => `${program} $UNSET`,
  and: (program: string) => `cd . && ${program}`,
  pipeline: (program: string) => `${program} 2>&1 | cat | tee -a pipeline.log`,
  npm: (program: string) => `npm run env-run -- ${program}`,
  script: (program: string) => `./script.sh ${program}`,
};

interface Way {
  /** What follows `clusterctl start` in the shell. */
  readonly start?: string;
  /** The default is SIGTERM. */
  readonly signal?: string;
  stop(run: StoppedRun): unknown;
}

export const ways: Readonly<Record<string, Way>> = {
  'Ctrl-C': { signal: 'SIGINT', stop: (run) => run.type('\x03') },
  q: { start: '--tui', signal: 'SIGINT', stop: (run) => run.quitDashboard() },
  stop: { stop: (run) => run.command('stop') },
  restart: { stop: (run) => run.command('run', 'restart', ...run.names) },
  watch: { stop: (run) => run.write({ watched: 'changed' }) },
  reload: {
    stop(run) {
      run.write({ '.env': 'CHANGED=1\n' });
      return run.command('reload');
    },
  },
  scale: { stop: (run) => run.command('scale', ...run.names.map((name) => `${name}=0`)) },
  SIGTERM: { stop: (run) => process.kill(Number(run.read('supervisor.pid')), 'SIGTERM') },
  '--deadline': { start: '--detach --deadline 20s', stop: () => {} },
  'a closed terminal': { start: '--tui', stop: (run) => run.closeTerminal() },
  'a closed output pipe': { start: `| sed -n '/last line/q'`, stop: (run) => run.write({ tick: 'last line\n' }) },
};

export interface Entry {
  readonly command: string;
  readonly [setting: string]: unknown;
}

/** A run in a terminal, in a folder of its own. Both are removed after the test. */
export class StoppedRun {
  readonly cwd = mkdtempSync(join(tmpdir(), 'clusterctl-stop-'));
  readonly names: readonly string[];
  readonly #env = {
    PATH: process.env['PATH'] ?? '',
    HOME: this.cwd,
    XDG_RUNTIME_DIR: join(this.cwd, 'run'),
    npm_config_update_notifier: 'false',
  };
  readonly #terminal: IPty;
  #screen = '';

  /** `prefix` is a command that runs the terminal's shell. */
  constructor(
    way: Way,
    entries: Readonly<Record<string, Entry>>,
    files: Readonly<Record<string, string>>,
    prefix: readonly string[] = [],
  ) {
    this.names = Object.keys(entries);
    const all = Object.entries<Entry>({
      ...entries,
      // It is never ready, so that a deadline expires. Its output reveals a closed pipe.
      ticker: { command: 'echo $PPID > supervisor.pid; while sleep 0.2; do cat tick; done', ready: { log: 'never' } },
    });
    const processes = Object.fromEntries(all.map(([name, { command: _, ...settings }]) => [name, settings]));
    mkdirSync(this.#env.XDG_RUNTIME_DIR, { mode: 0o700 });
    this.write({
      ...files,
      Procfile: all.map(([name, { command }]) => `${name}: ${command}\n`).join(''),
      'clusterctl.yaml': JSON.stringify({ basePort: 'none', defaults: { grace: '2m', watch: ['watched'] }, processes }),
      'package.json': JSON.stringify({ scripts: { 'env-run': 'env' } }),
      'script.sh': '#!/bin/sh\n"$@"\necho finished\n',
      watched: '',
      tick: '',
    });
    const line = `trap : INT; "$0" start ${way.start ?? '--tui=false'}; exit`;
    const [file, ...args] = [...prefix, '/bin/sh', '-c', line, bin];
    this.#terminal = spawn(file, args, { cwd: this.cwd, env: this.#env, name: 'xterm-256color', cols: 120, rows: 40 });
    this.#terminal.onData((text) => {
      this.#screen += text;
    });
    onTestFinished(() => this.#remove());
  }

  write(files: Readonly<Record<string, string>>): void {
    for (const [name, text] of Object.entries(files)) writeFileSync(join(this.cwd, name), text, { mode: 0o755 });
  }

  read(name: string): string {
    return existsSync(join(this.cwd, name)) ? readFileSync(join(this.cwd, name), 'latin1') : '';
  }

  async until(condition: () => boolean): Promise<void> {
    await until(condition, { withinMs, everyMs: 20, what: () => `${condition}\n${this.#screen.slice(-3_000)}` });
  }

  async command(...args: string[]): Promise<void> {
    await execa(bin, args, { cwd: this.cwd, env: this.#env, extendEnv: false });
  }

  get screen(): string {
    return this.#screen;
  }

  /** Signals the supervisor, and waits until it has exited. */
  async endBy(signal: NodeJS.Signals): Promise<void> {
    await this.until(() => this.read('supervisor.pid') !== '');
    const pid = Number(this.read('supervisor.pid'));
    process.kill(pid, signal);
    await this.until(() => !isAlive(pid));
  }

  type(keys: string): void {
    this.#terminal.write(keys);
  }

  async quitDashboard(): Promise<void> {
    await this.until(() => this.#screen.includes('quit'));
    this.type('q');
    await this.until(() => this.#screen.includes('and quit?'));
    this.type('q');
  }

  closeTerminal(): void {
    // The declarations leave out `destroy`, which closes the master side.
    (this.#terminal as IPty & { destroy(): void }).destroy();
  }

  async #remove(): Promise<void> {
    await this.command('stop').catch(() => {}); // most ways have ended the run
    await this.until(() => processesWith(`HOME=${this.cwd}`).length === 0);
    rmSync(this.cwd, { recursive: true, force: true });
  }
}

/** Records its signals. After the first, it works on for a while, prints, and lets its job in another session finish. */
const worker = `const fs = require('node:fs');
const name = process.argv[2];
const record = (event) => fs.appendFileSync(name + '.events', event + '\\n');
const job = require('node:child_process').spawn('cat', { detached: true });
job.on('exit', (code, signal) => {
  record('job ' + (signal ?? code));
  process.exit();
});
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'])
  process.on(signal, () => {
    record(signal);
    setTimeout(() => {
      fs.writeSync(1, 'finishing\\n');
      job.stdin.end();
    }, 700);
  });
fs.writeFileSync(name + '.up', 'up');
`;

/** Stops a worker in each form of command, and checks what each had recorded when their dependency was signalled. */
export async function expectGracefulStop(
  way: Way,
  hasTty: (index: number) => boolean,
  prefix: readonly string[] = [],
): Promise<void> {
  const names = Object.keys(commandForms);
  const workers = Object.entries(commandForms).map(([name, form], index) => [
    name,
    { command: form(`node worker.js ${name}`), tty: hasTty(index), dependsOn: ['db'] },
  ]);
  const db = {
    command: `trap '(grep . *.events; echo end) >> seen; exit' INT TERM HUP; echo up; while :; do sleep 1; done`,
    ready: { log: 'up' },
  };
  const run = new StoppedRun(way, { db, ...Object.fromEntries(workers) }, { 'worker.js': worker }, prefix);
  await run.until(() => names.every((name) => run.read(`${name}.up`) !== ''));
  await way.stop(run);
  await run.until(() => run.read('seen').endsWith('end\n'));
  const events = names
    .toSorted()
    .flatMap((name) => [`${name}.events:${way.signal ?? 'SIGTERM'}`, `${name}.events:job 0`]);
  expect(run.read('seen').split('\n')).toEqual([...events, 'end', '']);
  expect(run.read('pipeline.log')).toBe('finishing\n');
}
