/** The disk tracers of a run: one for each traced process and data folder. */
import { err, ok, type Result } from '../../base/result.ts';
import type { ProcessSpec } from '../../supervisor/process/spec.ts';
import { DiskTracer } from './tracer.ts';

export interface TracersOptions {
  /** The compiled tracer, or why the run has none. */
  readonly program: Result<{ readonly path: string; close(): void }, string>;
  /** The Procfile entries to trace. */
  readonly entries: ReadonlySet<string> | 'all';
  readonly stateDir: string;
  warn(message: string): void;
}

export const tracingIsOff = 'start the run with --disks, or with `disks: true` in the library';

/** disk-filter.c has the refused calls. */
const wrapperHint =
  'the disk tracer refuses asynchronous I/O (io_setup and io_uring_setup fail with ENOSYS), debuggers and sudo: if the program needs these, remove its `data` from clusterctl.yaml, so that it runs without the tracer and without disk faults';

export class DiskTracers {
  readonly stateDir: string;
  readonly #options: TracersOptions;
  /** By process name. A reload that changes the folder adds a tracer, because the old instance may still run. */
  readonly #tracers = new Map<string, readonly DiskTracer[]>();

  constructor(options: TracersOptions) {
    this.stateDir = options.stateDir;
    this.#options = options;
  }

  /** Returns the process under its tracer, if it is to be traced. */
  async wrap(spec: ProcessSpec): Promise<Result<ProcessSpec, string>> {
    const { program, entries, warn } = this.#options;
    const { name, entry, data } = spec;
    if (data === undefined || !program.ok || (entries !== 'all' && !entries.has(entry))) return ok(spec);
    const known = this.#tracers.get(name) ?? [];
    const current = known.find(({ folder }) => folder === data.path);
    if (current === undefined && known.some(({ rule }) => rule !== null))
      return err('data: cannot change the folder during a disk fault: heal the fault first');
    const tracer = current ?? new DiskTracer(program.value.path, data.path, (reason) => warn(`${name}: ${reason}`));
    if (current === undefined) this.#tracers.set(name, [...known, tracer]);
    tracer.notData = spec.notData ?? [];
    const started = await tracer.status();
    return started.ok ? ok({ ...spec, wrapper: tracer.wrapper, wrapperHint }) : err(`data: ${started.error}`);
  }

  /** `spec` is undefined if a reload has removed the process. Its faults can still be healed. */
  of(name: string, spec: ProcessSpec | undefined): Result<DiskTracer, string> {
    const { program } = this.#options;
    const known = this.#tracers.get(name) ?? [];
    const tracer = known.find(({ rule }) => rule !== null) ?? known.find(({ folder }) => folder === spec?.data?.path);
    return tracer ? ok(tracer) : err(`the disk of ${name} is not traced: ${program.ok ? tracingIsOff : program.error}`);
  }

  async close(): Promise<void> {
    await Promise.all([...this.#tracers.values()].flat().map((tracer) => tracer.close()));
    if (this.#options.program.ok) this.#options.program.value.close();
  }
}
