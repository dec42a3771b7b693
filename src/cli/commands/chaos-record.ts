/** `clusterctl chaos record` writes down what is done to a running cluster, as a scenario that does it again. */
import { writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { errnoText } from '../../base/go/errno.ts';
import { leftOut, recordedScenario } from '../../chaos/scenario/record.ts';
import { followSupervisor } from '../../supervisor/control/client.ts';
import type { RunEvent } from '../../supervisor/observe/model.ts';
import { defineCommand, type Invocation } from '../command-line/command.ts';
import { outputFlags, targetFlags } from '../command-line/shared-flags.ts';
import { findSupervisor } from '../control/control-target.ts';
import { complain, failed, misused } from '../output/complain.ts';
import { printResult } from '../output/output.ts';

const ownFlags = { ...targetFlags, ...outputFlags };

export const command = defineCommand({
  summary: 'Write a scenario from the faults that you inject',
  usage: '[FILE]',
  example: 'clusterctl chaos record mine.yaml',
  operands: [{ type: 'files' }],
  flags: ownFlags,
  // The connection to the supervisor is still open.
  run: async (invocation) => process.exit(await record(invocation)),
});

/** Records until Ctrl-C, or until the run ends. Without a file, prints the scenario. */
async function record({ words: [file, ...others], flags, from }: Invocation<typeof ownFlags>): Promise<number> {
  if (others.length > 0) return misused(`unexpected argument ${others[0]}: chaos record takes one output file`);
  const target = await findSupervisor(flags);
  if (!target.ok) return failed(target.error);
  const { address, status } = target.value;
  const members = status.processes.flatMap(({ name, endpoint }) => (endpoint === null ? [] : [name]));
  const events: RunEvent[] = [];
  const startMs = Date.now();
  // The events before this are needed to know who leads.
  const ended = followSupervisor(address, 0, (event) => {
    if (event.atMs >= startMs || event.type === 'leader-changed') events.push(event);
  });
  complain(`recording the faults of ${status.source} until Ctrl-C`);
  const interrupted = new Promise<null>((done) => {
    for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => done(null));
  });
  const followed = await Promise.race([ended, interrupted]);
  if (followed?.ok === false) return failed(followed.error);
  for (const fault of leftOut(events, members))
    complain(`not recorded, because it targets a process that is not an etcd member: ${fault}; add that step by hand`);
  const scenario = recordedScenario(events, members);
  if (scenario === null)
    return failed(
      'no fault was injected, so no scenario was written: run clusterctl fault in another terminal while recording',
    );
  if (file === undefined) return printResult(flags, { version: 1, file: null, scenario }, [scenario.trimEnd()]);
  try {
    writeFileSync(resolve(from, file), scenario);
  } catch (error) {
    return failed(`cannot write ${file}: ${errnoText(error)}`);
  }
  complain(`${file} is written`);
  return printResult(flags, { version: 1, file, scenario }, []);
}
