/** Runs a plan in this terminal, from its files to the exit code: screen, signals, and what is said at the end. */

import { isatty } from 'node:tty';
import { errnoCode } from '../../base/go/errno.ts';
import { qualifier } from '../../base/notices/qualifier.ts';
import type { Result } from '../../base/result.ts';
import { err, ok } from '../../base/result.ts';
import { messageOf } from '../../base/thrown.ts';
import { checkSnapshot, notRestorable, restoreMembers } from '../../run/etcd/snapshot.ts';
import { openRun } from '../../run/open-run.ts';
import type { RunOptions } from '../../run/options.ts';
import { stateDirOf } from '../../run/options.ts';
import { withAutoPorts } from '../../run/project/auto-ports.ts';
import type { RunPlan } from '../../run/project/plan.ts';
import { planRun } from '../../run/project/plan.ts';
import type { Report } from '../../run/report.ts';
import type { Run } from '../../run/run.ts';
import type { DashboardConfig } from '../../supervisor/config/settings.ts';
import { flushToReader } from '../../supervisor/output/flush-to-reader.ts';
import { describeExit } from '../../supervisor/process/machine.ts';
import { keyProblems } from '../../ui/input/keymap.ts';
import type { Values } from '../command-line/flags.ts';
import type { screenFlags } from '../command-line/shared-flags.ts';
import { exitCode, signalCode } from '../exit-codes.ts';
import { complain, failed, misused } from '../output/complain.ts';
import { lineStyle } from '../output/output.ts';
import { defaultExitCode, exitCodeOf, startedNothing } from './exit-policy.ts';
import type { RunScreen } from './run-screen.ts';
import type { RunTask } from './run-task.ts';
import { listenForSignals } from './signals.ts';

export interface RunHere {
  readonly options: RunOptions;
  readonly flags: Values<typeof screenFlags>;
  /** Null if the run has no other purpose. The run then ends by itself, or when it is told to. */
  readonly task: RunTask | null;
  /** Gets the errors and warnings of the run. */
  readonly report: Report;
  /** Called before any process starts. */
  onOpened?(run: Run): void;
  /** Returns what shows the run. `dashboard` comes from `clusterctl.yaml`. */
  screenFor(dashboard: DashboardConfig): Promise<Result<RunScreen, string>>;
}

/** Timeout of the final flush to a terminal, or to any reader if the user has stopped the run. */
const flushTimeoutMs = 1_000;
/** How long another reader may stall after the run ends by itself. Some programs read only after this process exits. */
const readerTimeoutMs = 30_000;

/** Resolves to the exit code when nothing of the run is alive any more. */
export async function runHere({ options, flags, task, report, onOpened, screenFor }: RunHere): Promise<number> {
  const reader = { report, checkKeys: keyProblems };
  const read = await planRun(options, reader);
  const plan = read.ok ? await withAutoPorts(read.value, reader) : read;
  if (!plan.ok) return exitCode[plan.error];
  const checked = await checkClusterFlags(plan.value);
  if (!checked.ok) return checked.error;
  const shown = await screenFor(plan.value.config.dashboard);
  if (!shown.ok) return failed(shown.error);
  const screen = shown.value;
  const { output } = screen;
  const opened = await openRun(plan.value, { ...reader, output, style: lineStyle(flags) });
  if (!opened.ok) {
    screen.close();
    await screen.flush(flushTimeoutMs);
    return exitCode[opened.error];
  }
  const run = opened.value;
  onOpened?.(run);
  output.onClosed = (error) => {
    if (isFull(error)) report(qualifier('other-command', `cannot write to standard output: ${messageOf(error)}`));
    else run.stop();
  };
  process.stderr.on('error', (error) => {
    if (!isFull(error)) run.stop();
  });
  const { promise: givenUp, resolve: giveUp } = Promise.withResolvers<void>();
  const { promise: stoppedReading, resolve: stopReading } = Promise.withResolvers<void>();
  let isInterrupted = false;
  let isOver = false;
  const interrupt = listenForSignals(
    (signal) => {
      isInterrupted = true;
      stopReading();
      if (isOver) giveUp();
      // SIGHUP is not forwarded, because servers ignore that signal or reload.
      if (task?.interrupt(signal) !== true) run.stop(signal === 'SIGHUP' ? 'SIGTERM' : signal);
    },
    () => {
      task?.kill();
      run.supervisor.killAll();
      giveUp();
      screen.close();
      // The guards of the faults heal the faults without this process.
      if (run.remote !== null) process.exit(signalCode('SIGINT'));
    },
    () => void run.supervisor.reload(),
  );
  try {
    const restored = await restoreSnapshot(run, plan.value);
    if (!restored.ok) {
      complain(restored.error);
      screen.close();
      await screen.flush(flushTimeoutMs);
      return exitCode.failed;
    }
    await task?.prepare?.(run);
    // The processes start while the dashboard is still loading.
    await run.start();
    const done = task?.begin(run).then((code) => {
      if (code !== null) run.stop();
      return code;
    });
    await screen.open(run, () => interrupt('SIGINT'));
    const result = await run.ended;
    const taskCode = (await done) ?? null;
    const reading = result.wasOrdered ? null : screen.lent();
    if (reading !== null) {
      // Other commands see the run as ended, even while the run's log is still open in a pager.
      await run.close();
      await Promise.race([reading.catch(() => {}), stoppedReading]);
    }
    screen.close();
    await run.close();
    isOver = true;
    // A slow reader, such as a pager, gets all output.
    const isLimited = isInterrupted || result.wasOrdered || isatty(1);
    const flushed = isLimited ? output.flush(flushTimeoutMs) : flushToReader(output, process.stdout, readerTimeoutMs);
    await Promise.race([flushed, givenUp]);
    if (task === null && startedNothing(result)) complain('no process could be started');
    if (result.failure !== null) complain(`${result.failure.name} ${describeExit(result.failure.exit)}`);
    await Promise.race([screen.flush(flushTimeoutMs), givenUp]);
    if (run.refusal !== null || run.remote?.faults.unhealed.length) return exitCode.failed;
    const policy = flags['exit-code'] ?? (task !== null || options.exitOnError ? 'goreman' : null);
    return taskCode ?? (policy === null ? defaultExitCode(result) : exitCodeOf(result, policy));
  } finally {
    await run.close();
  }
}

/** Whether the disk is full. Unlike a closed pipe, a full disk is not a reason to stop the processes. */
function isFull(error: Error): boolean {
  return ['ENOSPC', 'EDQUOT', 'EFBIG'].includes(errnoCode(error) ?? '');
}

/** Validates `--tls` and `--snapshot`, printing any error. Call this before `--fresh` deletes data. */
async function checkClusterFlags({ options: { tls, snapshot }, planned }: RunPlan): Promise<Result<void, number>> {
  if (!tls && snapshot === null) return ok(undefined);
  const members = planned.specs.filter(({ cluster }) => cluster !== null);
  if (members.length === 0) {
    const flag = tls ? '--tls' : '--snapshot';
    return err(
      misused(`${flag} needs a generated cluster: use --members 3, or the entry \`etcd: etcd\` without addresses`),
    );
  }
  if (snapshot === null) return ok(undefined);
  const names = new Set(members.map(({ name }) => name));
  const missing = members.flatMap(({ clusterMembers }) => clusterMembers).find((name) => !names.has(name));
  if (missing !== undefined) return err(misused(`--snapshot restores a whole cluster: start ${missing} too`));
  const checked = await checkSnapshot(snapshot);
  return checked.ok ? ok(undefined) : err(failed(checked.error));
}

/** Restores the snapshot of the plan, if the plan has a snapshot. The error is a sentence for the user. */
async function restoreSnapshot({ supervisor }: Run, { options }: RunPlan): Promise<Result<void, string>> {
  const { snapshot } = options;
  if (snapshot === null) return ok(undefined);
  const specs = supervisor.processes.map(({ spec }) => spec);
  const restored = await restoreMembers(specs, snapshot);
  if (restored.ok) return restored;
  const { type, text } = restored.error;
  const advice = 'leave out --snapshot to keep the data, add --fresh to replace it, or choose another --state-dir';
  return err(
    type === 'data' ? `${stateDirOf(options)} already has data (${text}): ${advice}` : notRestorable(snapshot, text),
  );
}
