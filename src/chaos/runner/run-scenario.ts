/**
 * Runs a scenario from the start of its cluster to the verdict. Nothing of the scenario is left afterwards but the
 * folder with the evidence.
 */

import { mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { qualifier } from '../../base/notices/qualifier.ts';
import type { Redacted } from '../../base/notices/redactor.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { messageOf } from '../../base/thrown.ts';
import { closeQuickly, withHeadlessRun } from '../../run/headless.ts';
import { type Refusal, reportAll } from '../../run/report.ts';
import type { Run } from '../../run/run.ts';
import { historyClock } from '../clock.ts';
import { copyData } from '../evidence/copy-data.ts';
import { makeDataFolder } from '../evidence/folder.ts';
import { copyHistory, copyLogs } from '../evidence/redacted-copy.ts';
import type { ScenarioResult } from '../result/result.ts';
import { lintScenario } from './lint/lint.ts';
import { LogFiles } from './logs/log-files.ts';
import { runOptionsOf } from './options/run-options.ts';
import { perform } from './perform.ts';
import type { ScenarioRequest } from './request.ts';
import { recordingFileOf } from './request.ts';
import { asRoot } from './startup/auth.ts';
import { StartAttempts } from './startup/start-attempts.ts';

type Ran = Result<Redacted<ScenarioResult>, Refusal | 'interrupted'>;

/** Resolves to the result of the scenario. The user has already been told the error, unless it is `interrupted`. */
export function runScenario(request: ScenarioRequest): Promise<Ran> {
  return asRoot(request.scenario.cluster.auth, async () => {
    const attempts = new StartAttempts(request.scenario.cluster.realAddresses);
    for (let number = 1; ; number++) {
      const rawFolder = mkdtempSync(join(tmpdir(), 'clusterctl-raw-'));
      const ran = await runHeadless(request, rawFolder, attempts).finally(() =>
        rmSync(rawFolder, { recursive: true, force: true }),
      );
      if (ran !== 'retry') return ran;
      archiveLogs(request, `start-${number}`);
    }
  });
}

async function runHeadless(
  request: ScenarioRequest,
  rawFolder: string,
  attempts: StartAttempts,
): Promise<Ran | 'retry'> {
  const wanted = {
    ...runOptionsOf(request.scenario, request.file, request.flags),
    realAddresses: attempts.usesRealAddresses,
    discardsData: request.discardsData === true,
  };
  const ran = await withHeadlessRun(wanted, request.report, async (run, { folders, stateDir }) => {
    run.supervisor.ownFolders([...folders, rawFolder, ...(request.isTemporary ? [request.folder] : [])]);
    const members = run.remote?.members.flatMap(({ spec: { name, etcdName } }) => [name, etcdName ?? name]);
    const mistakes =
      members === undefined ? [] : await lintScenario(request.scenario, request.file, request.flags, members);
    reportAll(mistakes, request.report);
    if (mistakes.length > 0) return err('usage' as const);
    const result = await withLogs(run, request, rawFolder, async (logs) => {
      await request.viewer?.open(run);
      let performed: Redacted<ScenarioResult> | 'retry' | null = null;
      try {
        performed = await perform(
          run,
          stateDir,
          logs,
          { ...request, rawFolder, report: run.report },
          historyClock,
          attempts,
        );
        if (performed !== null && performed !== 'retry') request.onResult?.(performed);
        return performed;
      } finally {
        if (performed === 'retry') await request.viewer?.detach();
        else await request.viewer?.close(performed, recordingFileOf(request));
      }
    });
    if (result === 'retry') return result;
    if (result === null)
      return err(run.remote?.faults.unhealed.length ? ('failed' as const) : ('interrupted' as const));
    if (result.outcome !== 'passed' && run.remote === null && !request.discardsData) keepData(stateDir, request);
    return ok(result);
  });
  return ran.ok ? ran.value : ran;
}

/**
 * Moves the logs of an abandoned start into a subfolder, so that the checks of the next start do not read those logs.
 */
function archiveLogs({ folder }: ScenarioRequest, subfolder: string): void {
  const logs = join(folder, 'logs');
  mkdirSync(join(logs, subfolder), { recursive: true });
  for (const entry of readdirSync(logs, { withFileTypes: true }))
    if (entry.isFile()) renameSync(join(logs, entry.name), join(logs, subfolder, entry.name));
}

/** Copies what the members have written. The verdict is worth more than the data, so a failed copy is only a hint. */
function keepData(stateDir: string, { folder, report }: ScenarioRequest): void {
  try {
    const kept = makeDataFolder(folder);
    try {
      copyData(stateDir, kept);
    } catch (error) {
      // On a full disk, half of the data would leave no room for the verdict.
      rmSync(kept, { recursive: true, force: true });
      throw error;
    }
  } catch (error) {
    report(qualifier('cleanup', `cannot copy the data directories into the evidence: ${messageOf(error)}`));
  }
}

/** Closes the run when `use` is done, however `use` ends. A cancelled job has no time for the shutdown, so the copies come first. */
async function withLogs<T>(
  run: Run,
  { folder, redactor, report }: ScenarioRequest,
  rawFolder: string,
  use: (logs: LogFiles) => Promise<T>,
): Promise<T> {
  const logs = join(folder, 'logs');
  for (const path of [logs, join(rawFolder, 'logs')]) mkdirSync(path, { recursive: true });
  const files = new LogFiles(run, logs, redactor);
  try {
    return await use(files);
  } finally {
    try {
      copyLogs(join(rawFolder, 'logs'), logs, redactor);
      copyHistory(join(rawFolder, 'history.jsonl'), join(folder, 'history.jsonl'), redactor);
    } catch (error) {
      report(qualifier('incomplete-evidence', `cannot copy the logs and the history: ${messageOf(error)}`));
    }
    await closeQuickly(run, ({ endpoint }) => endpoint !== null);
    files.close();
  }
}
