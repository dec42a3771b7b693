/** Runs a scenario from the start of its cluster to the verdict. Nothing of it is left afterwards but the folder with the evidence. */
import { cpSync, mkdirSync, rmSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { err, ok, type Result } from '../../base/result.ts';
import { messageOf } from '../../base/thrown.ts';
import { apartRun } from '../../run/apart.ts';
import { besideProject } from '../../run/beside-project.ts';
import { defaultOptions } from '../../run/options.ts';
import { planRun } from '../../run/plan.ts';
import { openRun, type Run } from '../../run/run.ts';
import type { Refusal } from '../../run/say.ts';
import { Output } from '../../supervisor/output/output.ts';
import { makeDataFolder } from '../evidence/folder.ts';
import type { ScenarioResult } from '../evidence/result.ts';
import { LogFiles } from './log-files.ts';
import { perform } from './perform.ts';
import type { ScenarioRequest } from './request.ts';

/** Resolves to the result of the scenario. The user has already been told the error, unless it is `interrupted`. */
export async function runScenario(request: ScenarioRequest): Promise<Result<ScenarioResult, Refusal | 'interrupted'>> {
  const { members, procfile, flags, tls, etcd } = request.scenario.cluster;
  const wanted = {
    ...defaultOptions,
    members,
    procfile: procfile === null ? null : resolve(dirname(request.file), procfile),
    etcdFlags: flags,
    tls,
    etcd: request.etcd ?? etcd,
  };
  const apart = await apartRun(besideProject(wanted));
  try {
    const reader = { say: request.say, checkKeys: () => [] };
    const plan = await planRun(apart.options, reader);
    if (!plan.ok) return plan;
    // The lines of the processes go to files.
    const output = new Output((_, done) => done(null), null);
    output.linesWanted = 0;
    const style = { colour: false, contained: false, timestamps: true };
    const opened = await openRun(plan.value, { ...reader, output, style });
    if (!opened.ok) return opened;
    const result = await withLogs(opened.value, request, async (run) => {
      run.supervisor.ownFolders(request.isTemporary ? [...apart.folders, request.folder] : apart.folders);
      return perform(run, apart.stateDir, request);
    });
    if (result === null) return err('interrupted');
    if (result.outcome !== 'passed') keepData(apart.stateDir, request);
    return ok(result);
  } finally {
    apart.removeFolders();
  }
}

/** Copies what the members have written. The verdict is worth more, so it is only a warning if that fails. */
function keepData(stateDir: string, { folder, say }: ScenarioRequest): void {
  try {
    const kept = makeDataFolder(folder);
    try {
      cpSync(stateDir, kept, { recursive: true });
    } catch (error) {
      // On a full disk, half of the data would leave no room for the verdict.
      rmSync(kept, { recursive: true, force: true });
      throw error;
    }
  } catch (error) {
    say(`warning: the data of the members is not kept: ${messageOf(error)}`);
  }
}

/** Closes the run when `use` is done, however that ends. */
async function withLogs<T>(run: Run, { folder }: ScenarioRequest, use: (run: Run) => Promise<T>): Promise<T> {
  const logs = join(folder, 'logs');
  mkdirSync(logs, { recursive: true });
  const files = new LogFiles(run, logs);
  try {
    return await use(run);
  } finally {
    const closed = run.close();
    // These members are not needed again. A real leader would try for 7 s to hand over to one that is being ended as well.
    for (const process of run.supervisor.processes) if (process.spec.endpoint !== null) process.kill();
    await closed;
    files.close();
  }
}
