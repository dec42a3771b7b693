/** Runs processes for a program instead of a person: without a screen, and beside any other run in the same folder. */

import { qualifier } from '../base/notices/qualifier.ts';
import { err, ok, type Result } from '../base/result.ts';
import { messageOf } from '../base/thrown.ts';
import { Output } from '../supervisor/output/output.ts';
import type { ProcessSpec } from '../supervisor/process/spec.ts';
import { openRun } from './open-run.ts';
import { defaultOptions, type RunOptions } from './options.ts';
import { checkTrust } from './project/file-trust.ts';
import { type IsolatedRun, isolatedRun } from './project/isolated.ts';
import { planRun } from './project/plan.ts';
import { configFile } from './project/read-config.ts';
import type { Refusal, Report } from './report.ts';
import type { Run } from './run.ts';
import { removeContainerFiles } from './state/container-files.ts';

/** Opens a run and passes the run to `use`, which starts the run. Afterwards the run is closed and its folders are removed, however `use` ends. */
export async function withHeadlessRun<T>(
  wanted: Partial<RunOptions>,
  report: Report,
  use: (run: Run, isolated: IsolatedRun) => Promise<T>,
): Promise<Result<T, Refusal>> {
  const isolated = await isolatedRun(headlessOptions(wanted));
  let run: Run | null = null;
  try {
    const reader = { report, checkKeys: () => [] };
    const plan = await planRun(isolated.options, reader);
    if (!plan.ok) return plan;
    const style = { colour: false, contained: false, timestamps: true };
    const opened = await openRun(plan.value, { ...reader, output: noOutput(), style });
    if (!opened.ok) return opened;
    run = opened.value;
    const result = await use(run, isolated);
    return run.refusal === null ? ok(result) : err('failed');
  } finally {
    await Promise.resolve(run?.close()).finally(() => removeFolders(isolated, run, report));
  }
}

/** The result of the run is worth more than its folders, so a failure is only a hint. */
async function removeFolders(isolated: IsolatedRun, run: Run | null, report: Report): Promise<void> {
  const { folders, stateDir } = isolated;
  if (folders.includes(stateDir)) await removeContainerFiles(run?.supervisor.processes ?? [], stateDir);
  try {
    isolated.removeFolders();
  } catch (error) {
    report(
      qualifier(
        'cleanup',
        `cannot remove the state folder ${stateDir}: ${messageOf(error)}: remove it as the owner of its files`,
      ),
    );
  }
}

/** Completes the options. With a Procfile, `members`, `etcdFlags` and `tls` describe the cluster beside the Procfile. */
export function headlessOptions(wanted: Partial<RunOptions>): RunOptions {
  const options = { ...defaultOptions, ...wanted, isIsolated: true };
  const { procfile, members, etcdFlags: flags, tls } = options;
  if (procfile === null) return besideProject(options);
  const hasCluster = members !== null || flags !== '' || tls;
  return hasCluster ? { ...options, members: null, procfileCluster: { members, flags } } : options;
}

/**
 * Closes a run, and kills the processes that `isKilled` chooses. A real leader would try for 7 s to hand over to members that are being ended
 * as well. What the leader has acknowledged is on disk.
 */
export function closeQuickly(run: Run, isKilled: (spec: ProcessSpec) => boolean): Promise<void> {
  const closed = run.close();
  for (const process of run.supervisor.processes) {
    if (!isKilled(process.spec)) continue;
    if (process.queued) void process.until(() => !process.queued).then(() => process.kill());
    else process.kill();
  }
  return closed;
}

/** Returns an output that prints nothing. The lines are still in the log history. */
export function noOutput(): Output {
  const output = new Output((_, done) => done(null), null);
  output.linesWanted = 0;
  return output;
}

/**
 * Leaves out the files of the working folder that a cluster without a Procfile can do without. `.env` and `clusterctl.yaml` may have
 * settings for the cluster's members, but the files count only if they are trusted, and `.env` only if it is readable.
 */
function besideProject(options: RunOptions): RunOptions {
  const isTrusted = checkTrust(configFile(options), options).ok;
  return {
    ...options,
    skipsBrokenDotenv: true,
    config: isTrusted ? options.config : false,
  };
}
