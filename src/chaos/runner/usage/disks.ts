/** What a scenario reports about data folders: their file calls, their last cut, and whether they are in use at all. */
import { readdirSync } from 'node:fs';
import { relative } from 'node:path';
import { tryOr } from '../../../base/try-or.ts';
import type { FileCall, Period } from '../../../faults/model/file-call.ts';
import type { FileCalls } from '../../../faults/model/tools.ts';
import type { Run } from '../../../run/run.ts';
import type { SupervisedProcess } from '../../../supervisor/process/process.ts';
import type { DiskResult } from '../../result/disk-result.ts';

export class Disks {
  readonly #run: Run;
  readonly #logs: ReadonlyMap<string, CallLog>;

  /** Call this before any process starts. */
  constructor(run: Run, listsCalls: boolean) {
    this.#run = run;
    const traced = listsCalls ? this.#traced() : [];
    this.#logs = new Map(traced.map(({ process, calls }) => [process.spec.name, new CallLog(process, calls)]));
  }

  /** Resolves when the calls before this stage of the run have been listed. */
  async enter(stage: Stage): Promise<void> {
    await Promise.all([...this.#logs.values()].map((log) => log.enter(stage)));
  }

  get results(): readonly DiskResult[] {
    return this.#traced().map(({ process: { spec }, calls }) => ({
      process: spec.name,
      cut: calls.lastCut(),
      untested: calls.untested(),
      periods: this.#logs.get(spec.name)?.periods,
      firstPass: this.#logs.get(spec.name)?.firstPass,
    }));
  }

  #traced(): readonly { readonly process: SupervisedProcess; readonly calls: FileCalls }[] {
    return this.#run.supervisor.processes.flatMap((process) => {
      const calls = this.#run.faults.fileCallsOf(process.spec.name);
      return calls.ok ? { process, calls: calls.value } : [];
    });
  }
}

/** In `preparation`, the load makes its first pass. */
type Stage = 'startup' | 'preparation' | 'steps' | 'end';

/** Sorts the file calls of one process into the periods of its life. */
class CallLog {
  readonly periods: { readonly period: Period; readonly calls: readonly FileCall[] }[] = [];
  firstPass: readonly FileCall[] = [];
  readonly #process: SupervisedProcess;
  readonly #calls: FileCalls;
  #stage: Stage = 'startup';
  #period: Period | null = 'start';
  #listed = Promise.resolve();

  constructor(process: SupervisedProcess, calls: FileCalls) {
    this.#process = process;
    this.#calls = calls;
    void process.until(() => {
      this.#update();
      return this.#stage === 'end';
    });
  }

  enter(stage: Stage): Promise<void> {
    this.#stage = stage;
    this.#update();
    return this.#listed;
  }

  #update(): void {
    const period = this.#period;
    this.#period = this.#currentPeriod();
    if (period === this.#period) return;
    // The tracer responds in order.
    this.#listed = this.#calls.takeNew().then((calls) => {
      if (period === null) this.firstPass = calls;
      else this.periods.push({ period, calls });
    });
  }

  #currentPeriod(): Period | null {
    const { state, ready, starts, spec } = this.#process;
    if (this.#stage !== 'steps') return this.#stage === 'startup' ? 'start' : null;
    if (state.type !== 'running') return 'stop';
    // Without a ready check, nothing shows the end of a recovery.
    return starts > 1 && (!ready || spec.ready.type === 'started') ? 'recovery' : 'work';
  }
}

/** Returns a warning for each process that has run, but whose data folder is missing or empty. */
export function unusedFolderWarnings({ supervisor }: Run, stateDir: string): readonly string[] {
  const namesIn = (folder: string) => tryOr(() => readdirSync(folder), null);
  return supervisor.processes.flatMap(({ spec: { name, data }, starts }) => {
    const names = data && namesIn(data.path);
    if (data === undefined || starts === 0 || names?.length) return [];
    const folder = data.isInStateDir ? `$CLUSTERCTL_STATE_DIR/${relative(stateDir, data.path)}` : data.path;
    const state = names === null ? 'does not exist' : 'is empty';
    return `the data folder of ${name}, ${folder}, ${state} after a run without faults, so disk faults would test nothing: set data in clusterctl.yaml to the folder that ${name} writes to`;
  });
}
