/**
 * What `clusterctl test` does with its run: waits until the run is ready, runs the command, and records why the command
 * failed.
 */

import { pause } from '../../base/async/pause.ts';
import type { Result } from '../../base/result.ts';
import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';
import { SummaryRecorder } from '../../library/summary-recorder.ts';
import { testEndpointsEnv } from '../../run/addresses/own-addresses.ts';
import { runVariables } from '../../run/addresses/variables.ts';
import { defaultGraceMs } from '../../run/options.ts';
import { readyTimeoutMs } from '../../run/processes/ready.ts';
import type { IsolatedRun } from '../../run/project/isolated.ts';
import type { Run } from '../../run/run.ts';
import { madeCertificatesEnv } from '../../run/state/certificates.ts';
import { endStrays } from '../../supervisor/process/end-strays.ts';
import type { CommandGuard } from '../../supervisor/process/launcher.ts';
import type { Signal } from '../../supervisor/process/machine.ts';
import { tagVariable } from '../../supervisor/process/scan.ts';
import { exitCode, signalCode } from '../exit-codes.ts';
import { complain } from '../output/complain.ts';
import { hasTerminal } from '../output/terminal-use.ts';
import { becomeReady, type RunTask } from '../start/run-task.ts';
import type { ForegroundCommand } from './foreground.ts';
import { StartProgress } from './start-progress.ts';
import type { TestWarnings } from './test-warnings.ts';

type StartCommand = (env: EnvironmentVariables, guard: CommandGuard) => ForegroundCommand;

interface TaskFlags {
  readonly keep: boolean;
  readonly grace: number | null;
  readonly deadline: number | null;
}

/** With its title and the advice below it, the summary leaves a few of the last 30 lines of a job to the command. */
const summaryForm = { linesMax: 25, logs: 'the log history of --keep' };
/** A server may log an error just after the response that has failed the command. */
const lastLinesDelayMs = 200;

export class TestTask implements RunTask {
  /** What had happened in the run when the test failed. Empty if there is nothing to explain. */
  summary = '';
  readonly #warnings: TestWarnings;
  readonly #start: StartCommand;
  readonly #run: IsolatedRun;
  readonly #flags: TaskFlags;
  readonly #onBegun: () => void;
  #recorder: SummaryRecorder | null = null;
  /** The summary at the moment when the run began to stop. */
  #beforeShutdown: string | null = null;
  #progress: StartProgress | null = null;
  #command: ForegroundCommand | null = null;
  #interruptedBy: Signal | null = null;
  /** True if the run ended, or was ended by others, before the command did. */
  #isAbandoned = false;
  readonly #hurry = new AbortController();
  #hasFailed = false;

  /** `onBegun` is called once the run handles signals itself. */
  constructor(start: StartCommand, run: IsolatedRun, flags: TaskFlags, warnings: TestWarnings, onBegun: () => void) {
    this.#start = start;
    this.#run = run;
    this.#flags = flags;
    this.#onBegun = onBegun;
    this.#warnings = warnings;
  }

  /** True if the command has run and reported a failure. */
  get hasFailed(): boolean {
    return this.#hasFailed;
  }

  get #graceMs(): number {
    return this.#flags.grace ?? defaultGraceMs;
  }

  async prepare(run: Run): Promise<void> {
    this.#onBegun();
    if (!this.#flags.keep) run.supervisor.ownFolders(this.#run.folders);
    const recorder = new SummaryRecorder(run);
    this.#recorder = recorder;
    run.ending.addEventListener('abort', () => {
      this.#beforeShutdown = recorder.text(summaryForm);
    });
    await run.isolation.watchDevelopment('test', process.env);
  }

  async begin(run: Run): Promise<number> {
    const judgeTest = this.#warnings.watch(run);
    const ready = await this.#becomeReady(run);
    if (ready.ok) await run.lookForHarm('before');
    const endpoints = ready.ok ? await testEndpointsEnv(run) : {};
    const mayRun = ready.ok && !run.ending.aborted && run.refusal === null;
    const code = mayRun ? await this.#runCommand(run, endpoints) : ready.ok ? exitCode.failed : ready.error;
    if (mayRun) await run.lookForHarm('after');
    if (mayRun && !this.#isAbandoned) await judgeTest();
    const hasFailed = code !== exitCode.ok || this.#warnings.preventPass;
    if (code !== exitCode.ok && this.#interruptedBy === null) run.explainFailure(mayRun ? this.#command?.line : '');
    if (this.#needsSummary(run, mayRun ? hasFailed : !ready.ok)) await this.#summarize(run);
    this.#recorder?.close();
    // A command that cleans up and exits with 0 after an interrupt has not done its work either.
    if (this.#interruptedBy !== null) return signalCode(this.#interruptedBy);
    return code;
  }

  async #becomeReady(run: Run): Promise<Result<void, number>> {
    const progress = new StartProgress(run.supervisor);
    this.#progress = progress;
    const ready = await becomeReady(run, this.#flags.deadline ?? readyTimeoutMs, this.#warnings.report);
    if (!ready.ok && ready.error === exitCode.timedOut) progress.timeOut();
    progress.close();
    return ready;
  }

  /** A CI job that is cancelled needs the summary, but a person who has pressed Ctrl-C does not. A refusal says why. */
  #needsSummary(run: Run, hasFailed: boolean): boolean {
    if (this.#interruptedBy !== null) return this.#interruptedBy !== 'SIGINT' || !hasTerminal();
    return this.#hasFailed || (hasFailed && run.refusal === null);
  }

  /** The lines of the shutdown are left out, because these lines would displace the lines of the failure. */
  async #summarize(run: Run): Promise<void> {
    await pause(lastLinesDelayMs, run.ending);
    this.summary = this.#beforeShutdown ?? this.#recorder?.text(summaryForm) ?? '';
  }

  async #runCommand(run: Run, endpoints: EnvironmentVariables): Promise<number> {
    const { supervisor, ending } = run;
    const tag = supervisor.newTag();
    const outer = process.env[tagVariable] ?? '';
    const child = this.#start(
      {
        ...run.isolation.commandEnvironment(process.env, 'test'),
        ...runVariables(supervisor.processes, this.#run.stateDir),
        ...endpoints,
        ...madeCertificatesEnv(supervisor.processes.map(({ spec }) => spec)),
        [tagVariable]: outer === '' ? tag : `${outer}/${tag}`,
      },
      run.isolation.servers.commandGuard,
    );
    this.#command = child;
    run.commandPid = child.pid;
    const end = () => {
      complain('the run is stopping, so the command is terminated');
      this.#isAbandoned = true;
      this.#endCommand('SIGTERM');
    };
    ending.addEventListener('abort', end);
    const code = await child.ended;
    ending.removeEventListener('abort', end);
    await endStrays(tag, this.#graceMs, this.#hurry.signal);
    this.#hasFailed =
      code !== exitCode.ok && this.#interruptedBy === null && !(this.#isAbandoned && run.refusal !== null);
    return this.#isAbandoned ? exitCode.failed : code;
  }

  interrupt(signal: Signal): boolean {
    this.#interruptedBy = signal;
    this.#progress?.interrupt();
    if (this.#command === null) return false;
    // The terminal has sent its Ctrl-C to the command as well.
    this.#endCommand(signal === 'SIGINT' && hasTerminal() ? null : signal);
    return true;
  }

  /** Null means that the command already has its signal. */
  #endCommand(signal: Signal | null): void {
    // A suspended wrapper needs time for its trap before SIGKILL.
    if (signal !== null) this.#command?.kill(signal, this.#graceMs / 2);
    setTimeout(() => this.kill(), this.#graceMs).unref();
  }

  kill(): void {
    this.#hurry.abort();
    this.#command?.kill('SIGKILL');
  }
}
