/** `clusterctl version` and `--version` print the version. */
import { version } from '../../base/system/version.ts';
import { defineCommand } from '../command-line/command.ts';
import { outputFlags } from '../command-line/shared-flags.ts';
import { printResult } from '../output/output.ts';

export const command = defineCommand({
  summary: 'Print the version',
  flags: outputFlags,
  run: ({ flags }) => printResult(flags, { name: 'clusterctl', version }, [`clusterctl ${version}`]),
});
