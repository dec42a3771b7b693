/** The supervisor's real commands and processes, with pretend programs and files. A test decides when each program is ready or ends. */
import type { InProcessProgram } from '../../src/base/in-process.ts';
import { err, ok, type Result } from '../../src/base/result.ts';
import { Commands } from '../../src/supervisor/commands.ts';
import { ClientShims } from '../../src/supervisor/containers/client-shims.ts';
import type { LogChannel } from '../../src/supervisor/output/log-mux.ts';
import { PipePool } from '../../src/supervisor/process/pipes.ts';
import { SupervisedProcess } from '../../src/supervisor/process/process.ts';
import { defaultRestart } from '../../src/supervisor/process/restart-policy.ts';
import { ProcessScan } from '../../src/supervisor/process/scan.ts';
import type { ProcessSpec } from '../../src/supervisor/process/spec.ts';
import { ProcessSet } from '../../src/supervisor/process-set.ts';

/** An entry as the files have it. */
export interface Entry {
  readonly name: string;
  readonly ready: 'started' | 'finished' | 'log';
  readonly restarts: boolean;
  readonly dependsOn: readonly string[];
  count: number;
  /** Stands for the entry's variables. */
  version: number;
}

export interface Program {
  readonly name: string;
  readonly version: number;
  isTold: boolean;
  becomeReady(): void;
  exit(code: number | null): void;
}

export class PretendRun {
  readonly entries: readonly Entry[];
  readonly set: ProcessSet;
  readonly commands: Commands;
  readonly alive = new Set<Program>();
  areFilesBroken = false;
  onStart: (program: Program) => void = () => {};
  /** Passes a line to the ready check of each process. */
  readonly #listeners = new Map<string, (block: Buffer) => void>();

  constructor(entries: readonly Entry[]) {
    this.entries = entries;
    this.set = new ProcessSet(this.specs(), (spec) => this.#create(spec), 'SIGTERM');
    const read = async (): Promise<Result<ProcessSpec[], string>> =>
      this.areFilesBroken ? err('broken') : ok(this.specs());
    this.commands = new Commands({
      processes: this.set,
      files: { read, current: read, leftOut: async () => ok([]), applied() {} },
      isStopping: () => false,
      hold: () => () => {},
      restartProblem: () => null,
      stopAll: async () => this.set.stop(this.set.all),
      changed: () => this.#changed(),
    });
  }

  /** Returns what the files say now. */
  specs(): ProcessSpec[] {
    return this.entries.flatMap((entry) =>
      instancesOf(entry).map((name) => ({
        name,
        entry: entry.name,
        command: 'program',
        cwd: '/',
        env: { VERSION: String(entry.version) },
        inProcess: ({ environment }) => this.#start(name, Number(environment['VERSION'])),
        ready: entry.ready === 'log' ? { type: 'log', pattern: 'up' } : { type: entry.ready },
        dependsOn: this.entries.filter((other) => entry.dependsOn.includes(other.name)).flatMap(instancesOf),
        restart: { ...defaultRestart, when: entry.restarts ? 'on-failure' : 'no', factor: 1, maxRestarts: 1_000 },
        graceMs: 10_000,
        port: null,
        endpoint: null,
        adminSocket: null,
        participant: { name, entry: name, addresses: [] },
        generated: null,
        greeting: [],
        tty: true, // so that the process needs no pipes
        stopSignal: null,
      })),
    );
  }

  #start(name: string, version: number): InProcessProgram {
    let end: (code: number | null) => void;
    const ended = new Promise<number | null>((resolve) => {
      end = resolve;
    });
    const program: Program = {
      name,
      version,
      isTold: false,
      becomeReady: () => {
        const onMessage = this.#listeners.get(name);
        this.#listeners.delete(name);
        onMessage?.(Buffer.from('up\n'));
      },
      exit: (code) => this.alive.delete(program) && end(code),
    };
    this.onStart(program);
    this.alive.add(program);
    const stop = () => {
      program.isTold = true;
    };
    return { ended, stop, abort: () => program.exit(null) };
  }

  #create(spec: ProcessSpec): SupervisedProcess {
    const log: LogChannel = {
      attach() {},
      listen: (onMessage) => this.#listeners.set(spec.name, (block) => onMessage(block, 'stdout')),
      listenToUnfinished() {},
      keepIn() {},
      note() {},
      async drain() {},
    };
    return new SupervisedProcess(
      spec,
      spec.name,
      log,
      new ProcessScan(),
      new PipePool(),
      new ClientShims('', () => {}),
      {
        onStarting: () => ({}),
        onStarted() {},
        onExited() {},
        onDaemon() {},
        onGone() {},
        onEnded() {},
        onChanged: () => this.#changed(),
      },
    );
  }

  #changed(): void {
    this.set.reconcile();
    this.set.removeLeft();
  }
}

export function instancesOf({ name, count }: Entry): string[] {
  return Array.from({ length: count }, (_, at) => `${name}.${at + 1}`);
}
