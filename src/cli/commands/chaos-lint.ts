/** `clusterctl chaos lint` prints the errors in scenarios. */

import { type Qualifier, qualifier } from '../../base/notices/qualifier.ts';
import { openFaults } from '../../chaos/scenario/ending.ts';
import type { ScenarioFile } from '../../chaos/scenario-file.ts';
import { scenarioFilesAt } from '../../chaos/scenario-folder.ts';
import { reportAll } from '../../run/report.ts';
import { clusterFlags, readScenarios } from '../chaos/read-scenarios.ts';
import { defineCommand } from '../command-line/command.ts';
import { described } from '../command-line/flags.ts';
import { outputFlags, scenarioFlags } from '../command-line/shared-flags.ts';
import { exitCode } from '../exit-codes.ts';
import { printResult } from '../output/output.ts';
import { warn } from '../output/warn.ts';

export const command = defineCommand({
  summary: 'Print the mistakes in scenarios, and run nothing',
  usage: 'FILE…',
  example: 'clusterctl chaos lint leader-loss.yaml',
  operands: [{ type: 'files' }],
  flags: {
    ...scenarioFlags,
    ...described(scenarioFlags, {
      members: 'Check against N etcd members, whatever the scenario says',
      procfile: 'Check against this Procfile, whatever the scenario says',
      etcd: 'Check against this etcd: bundled, system, or a path',
    }),
    ...outputFlags,
  },
  async run({ words, flags }) {
    const paths = words.flatMap(scenarioFilesAt);
    const read = await readScenarios(paths, clusterFlags(flags));
    if (read.ok) reportAll(read.value.flatMap(openEndWarnings), warn);
    const files = paths.map((file, at) => ({ file, problems: read.ok ? [] : read.error[at] }));
    printResult(flags, { version: 1, valid: read.ok, files }, read.ok ? paths.map((file) => `${file}: ok`) : []);
    return read.ok ? exitCode.ok : exitCode.usage;
  },
});

function openEndWarnings({ file, scenario }: ScenarioFile): readonly Qualifier[] {
  const text = 'the last fault has no `for`, so it may be healed before anything notices it: add one, as in for: 10s';
  return openFaults(scenario.steps).map(({ line }) => qualifier('other-command', text, `${file}:${line}`));
}
