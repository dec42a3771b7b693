/** `clusterctl chaos record` writes down what is done to a running cluster, as a scenario that does it again. */
import { writeFileSync } from 'node:fs';
import { errnoText } from '../../base/go/errno.ts';
import { leftOut, recordedScenario } from '../../chaos/scenario/record.ts';
import { followSupervisor } from '../../supervisor/control/client.ts';
import type { RunEvent } from '../../supervisor/observe/model.ts';
import { complain } from '../complain.ts';
import { findSupervisor } from '../control-target.ts';
import { exitCode } from '../exit-codes.ts';
import type { Options } from '../syntax.ts';

/** Records until Ctrl-C, or until the run ends. Without a file, prints the scenario. */
export async function record(
  [file, ...others]: readonly string[],
  options: Options,
  given: ReadonlySet<string>,
): Promise<number> {
  if (others.length > 0) {
    complain('chaos record writes one file');
    return exitCode.usage;
  }
  const target = await findSupervisor(options, given);
  if (!target.ok) {
    complain(target.error);
    return exitCode.failed;
  }
  const { address, status } = target.value;
  const members = status.processes.flatMap(({ name, endpoint }) => (endpoint === null ? [] : [name]));
  const events: RunEvent[] = [];
  const startMs = Date.now();
  // The events before this are needed to know who leads.
  const ended = followSupervisor(address, 0, (event) => {
    if (event.atMs >= startMs || event.type === 'leader-changed') events.push(event);
  });
  complain(`recording what is done to ${status.source} until Ctrl-C`);
  const interrupted = new Promise<void>((resolve) => {
    for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => resolve());
  });
  await Promise.race([ended, interrupted]);
  for (const fault of leftOut(events, members))
    complain(`left out, because a recorded scenario runs only etcds: ${fault}`);
  return write(recordedScenario(events, members), file);
}

function write(scenario: string | null, file: string | undefined): number {
  if (scenario === null) {
    complain('nothing was done, so nothing is written');
    return exitCode.failed;
  }
  if (file === undefined) {
    process.stdout.write(scenario);
    return exitCode.ok;
  }
  try {
    writeFileSync(file, scenario);
  } catch (error) {
    complain(`${file}: ${errnoText(error)}`);
    return exitCode.failed;
  }
  complain(`${file} is written`);
  return exitCode.ok;
}
