/** Performs a scenario on a run that is open: starts everything, carries out the steps, heals, and judges. */
import { dirname, join, resolve } from 'node:path';
import { pause } from '../../base/pause.ts';
import { messageOf } from '../../base/thrown.ts';
import { clientEnv, keptCertificates } from '../../run/certificates.ts';
import { firstCluster } from '../../run/first-cluster.ts';
import { programsFolder } from '../../run/programs.ts';
import { type NotReady, untilReady } from '../../run/ready.ts';
import type { Run } from '../../run/run.ts';
import { runVariables } from '../../run/variables.ts';
import { LeaderTimeline } from '../../supervisor/observe/leader-timeline.ts';
import { describeExit } from '../../supervisor/process/machine.ts';
import { runClock } from '../clock.ts';
import { type CheckResult, onClock, type ScenarioResult, severest } from '../evidence/result.ts';
import type { RunningLoad } from '../load/api.ts';
import { startLoad } from '../load/start-load.ts';
import { clockMs, openRecording } from '../recording/recorder.ts';
import type { AppPlan } from '../scenario/scenario.ts';
import { scheduleOf } from '../scenario/schedule.ts';
import { checkAnswers, statusOf } from './answers.ts';
import { Crashes } from './crashes.ts';
import { checkResult, judge } from './judge.ts';
import type { LogFiles } from './log-files.ts';
import { lastWords, type Program } from './program.ts';
import type { ProgressListener } from './progress.ts';
import type { ScenarioRequest } from './request.ts';
import { StepContext } from './step-context.ts';
import { checkOf, StepRunner } from './steps.ts';
import { startUserLoad } from './user-load.ts';

/** How long everything may take to be ready. */
const readyMs = 60_000;
/** How long the cluster may take to be whole again after the last fault. */
const recoveryMs = 30_000;
/** How long the application may take until it answers as expected in the end. */
const answerMs = 10_000;
/** How long a command that checks the end may take. It may compare much data, but one that hangs must not hold up a CI system. */
const commandMs = 10 * 60_000;
const pollMs = 50;

/** Resolves to the result, or to null if the user has interrupted it. */
export async function perform(
  run: Run,
  stateDir: string,
  logs: LogFiles,
  request: ScenarioRequest,
): Promise<ScenarioResult | null> {
  const { folder, program, interrupted } = request;
  const startMs = clockMs();
  const recording = await openRecording({ file: join(folder, 'recording.jsonl'), observer: run.observer, program });
  const progress: ProgressListener = {
    begin(text, line) {
      request.progress.begin(text, line);
      if (line > 0) recording.step({ text, line, outcome: null, detail: '' });
    },
    end(result) {
      request.progress.end(result);
      recording.step(result);
    },
    check: (result) => request.progress.check(result),
  };
  const performance = new ScenarioRun(run, stateDir, logs, { ...request, progress }, startMs);
  try {
    await performance.perform();
    return interrupted.aborted ? null : performance.result();
  } finally {
    await performance.close();
    await recording.close();
  }
}

class ScenarioRun {
  readonly #run: Run;
  readonly #request: ScenarioRequest;
  readonly #startMs: number;
  readonly #context: StepContext;
  readonly #steps: StepRunner;
  readonly #crashes: Crashes;
  readonly #checks: CheckResult[] = [];
  readonly #leaders = new LeaderTimeline();
  /** Ends the listening to events of the cluster. */
  readonly #leave: () => void;
  /** Aborted when the application has exited, because the remaining steps could not test it any more. */
  readonly #isPointless = new AbortController();
  /** A load of the user has no tally. */
  #load: (Pick<RunningLoad, 'finish' | 'close'> & Partial<Pick<RunningLoad, 'tally'>>) | null = null;

  constructor(run: Run, stateDir: string, logs: LogFiles, request: ScenarioRequest, startMs: number) {
    this.#run = run;
    this.#request = request;
    this.#startMs = startMs;
    this.#crashes = new Crashes(run, logs);
    const tls = keptCertificates(stateDir)?.client ?? null;
    this.#context = new StepContext({
      run,
      env: () => ({
        ...process.env,
        ...runVariables(run.supervisor.processes, stateDir),
        ...(tls !== null && clientEnv(tls)),
      }),
      cwd: resolve(dirname(request.file)),
      logs: join(request.folder, 'logs'),
      interrupted: AbortSignal.any([request.interrupted, run.ending, this.#crashes.fatal, this.#isPointless.signal]),
    });
    this.#steps = new StepRunner(this.#context, request.progress);
    this.#leave = run.observer.follow((event) => this.#leaders.hear(event));
  }

  async perform(): Promise<void> {
    const { scenario, seed, progress, interrupted } = this.#request;
    progress.begin('start the cluster', 0);
    const problem = await this.#startCluster();
    if (interrupted.aborted) return;
    if (problem !== null)
      return this.#check(checkResult('start', 'inconclusive', `${problem.reason} ${problem.words}`));
    const app = scenario.app === null ? null : await this.#startApp(scenario.app);
    if (!(await this.#startLoad())) return;
    await this.#steps.carryOut(scheduleOf(scenario, seed, [...this.#context.members.keys()]));
    progress.begin('heal', 0);
    const healed = await this.#steps.heal(interrupted);
    if (interrupted.aborted) return;
    if (this.#run.ending.aborted)
      return this.#check(checkResult('cluster', 'inconclusive', 'somebody else has stopped the cluster'));
    if (!healed.ok) this.#check(checkResult('heal', 'inconclusive', healed.error));
    await this.#judge();
    for (const check of await this.#crashes.checks()) this.#check(check);
    // It may also have crashed while the cluster recovered, when clients connect again.
    if (app?.exit == null || !app.hasLeft) return;
    const said = `${app.command} ${describeExit(app.exit)} before the end: ${lastWords(app)}`;
    this.#check(checkResult('application', 'failed', said));
  }

  /** Resolves to the reason why the processes cannot be ready, or to null when they are. Who interrupts it need not wait for them. */
  async #startCluster(): Promise<NotReady | null> {
    const { interrupted } = this.#request;
    const stop = () => this.#run.stop();
    interrupted.addEventListener('abort', stop);
    try {
      if (!interrupted.aborted) await this.#run.start();
      if (interrupted.aborted) stop();
      const ready = await untilReady(this.#run, readyMs);
      return ready.ok ? null : ready.error;
    } finally {
      interrupted.removeEventListener('abort', stop);
    }
  }

  result(): ScenarioResult {
    const { scenario, file, seed, etcd } = this.#request;
    const { results: steps } = this.#steps;
    const { processes } = this.#run.observer.observation();
    const version = processes.find(({ member }) => member?.version != null)?.member?.version ?? 'unknown';
    return {
      version: 1,
      name: scenario.name,
      file,
      seed,
      outcome: severest([...steps, ...this.#checks].map(({ outcome }) => outcome)),
      startedAt: new Date(this.#startMs).toISOString(),
      startMs: this.#startMs,
      durationMs: clockMs() - this.#startMs,
      etcd: { program: etcd ?? scenario.cluster.etcd ?? 'bundled', version },
      members: [...this.#context.members.keys()],
      steps,
      checks: this.#checks,
    };
  }

  /** Stops the clients and applications that still run. */
  async close(): Promise<void> {
    this.#leave();
    await this.#load?.close();
    await this.#context.close();
  }

  #check(result: CheckResult): void {
    this.#checks.push(result);
    this.#request.progress.check(result);
  }

  async #startApp({ command, env, ready }: AppPlan): Promise<Program> {
    const app = this.#context.start(command, 'app', env);
    void app.ended.then(() => {
      if (app.hasLeft) this.#isPointless.abort();
    });
    const { interrupted } = this.#context;
    const endMs = clockMs() + readyMs;
    while (ready !== null && !interrupted.aborted && (await statusOf(ready, interrupted)) !== 200) {
      if (clockMs() < endMs) await pause(pollMs, interrupted);
      else {
        this.#check(checkResult('application', 'inconclusive', `${ready} has not answered with 200 in time`));
        this.#isPointless.abort();
      }
    }
    return app;
  }

  /** Returns false if there is none, after saying why. */
  async #startLoad(): Promise<boolean> {
    const { scenario, seed, folder } = this.#request;
    const { load } = scenario;
    const history = join(folder, 'history.jsonl');
    if (load.type === 'none') return true;
    if (load.type === 'command') {
      this.#load = startUserLoad(load.command, history, this.#context);
      return true;
    }
    const target = await firstCluster(this.#run);
    try {
      const program = join(programsFolder, 'load.js');
      this.#load = await startLoad({ program, target, plan: load.plan, seed, history });
      return true;
    } catch (error) {
      this.#check(checkResult('load', 'inconclusive', messageOf(error)));
      return false;
    }
  }

  async #judge(): Promise<void> {
    const { scenario, folder, progress } = this.#request;
    const { expect } = scenario;
    progress.begin('wait until all members have caught up', 0);
    const recovered = await this.#context.until(recoveryMs, checkOf('caught-up'), this.#request.interrupted);
    this.#check(
      recovered.ok
        ? checkResult('recovery', 'passed', 'all members have caught up')
        : checkResult('recovery', 'failed', `not within ${recoveryMs / 1_000} s: ${recovered.error}`),
    );
    if (!this.#context.interrupted.aborted) {
      const nowMs = clockMs();
      const answers = await checkAnswers(expect, this.#context, nowMs + answerMs, nowMs + commandMs);
      for (const answer of answers) this.#check(answer);
    }
    if (expect.leaderlessMs !== null) this.#check(this.#leaderless(expect.leaderlessMs));
    if (this.#load === null) return;
    progress.begin('read all keys once more, and check the history', 0);
    try {
      await this.#load.finish();
    } catch (error) {
      return this.#check(checkResult('load', 'inconclusive', messageOf(error)));
    }
    const missed = this.#load.tally?.missed ?? 0;
    if (missed > 0) {
      const said = `${missed} operations were not started, because too many others had no answer yet: lower the rates`;
      this.#check(checkResult('load', 'inconclusive', said));
    }
    const toRun = runClock(this.#startMs);
    for (const found of judge(join(folder, 'history.jsonl'), expect)) this.#check(onClock(found, toRun));
  }

  #leaderless(limitMs: number): CheckResult {
    const longestMs = this.#leaders.longestLeaderlessMs(Date.now());
    const said = `at most ${Math.round(longestMs)} ms without a leader`;
    return longestMs <= limitMs
      ? checkResult('leaderless', 'passed', said)
      : checkResult('leaderless', 'failed', `${said}, more than ${limitMs} ms`);
  }
}
