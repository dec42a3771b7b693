/** A test's connection to a run, which sees what a joined dashboard sees. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { askSupervisor } from '../../../src/supervisor/control/client.ts';
import { connectDashboard } from '../../../src/supervisor/control/dashboard-client.ts';
import type { Observation } from '../../../src/supervisor/observe/model.ts';
import { isWhole } from '../../../src/ui/tour/cluster-view.ts';
import { faultOf } from '../../support/faults/fault-words.ts';
import { until } from '../../support/until.ts';

export interface Run {
  /** What a joined dashboard draws. */
  observation(): Observation;
  /** Resolves to whether the command has succeeded, once the observation is newer than that. */
  fault(command: string): Promise<boolean>;
}

export async function joinRun(controlFolder: string): Promise<Run> {
  const address = join(controlFolder, readdirSync(controlFolder).find((name) => name.endsWith('.sock')) ?? '');
  const connection = await connectDashboard(address);
  if (!connection.ok) throw new Error(connection.error);
  const { observation, close } = connection.value;
  onTestFinished(close);
  return {
    observation,
    async fault(command) {
      const reply = await askSupervisor(address, { command: 'fault', fault: faultOf(command) }, 0);
      const doneMs = Date.now();
      await until(() => observation().atMs > doneMs);
      return reply?.ok === true;
    },
  };
}

/** Retries, because a busy machine can cause an election at any time. */
export async function inject(run: Run, command: string): Promise<void> {
  await until(() => run.fault(command), { what: command, everyMs: 100 });
}

export async function heal(run: Run): Promise<void> {
  await inject(run, 'heal --all');
  await until(() => isWhole(run.observation()));
}
