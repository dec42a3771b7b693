/** `clusterctl version` and `--version` print the version. */
import { version } from '../../base/system/version.ts';
import { defineCommand } from '../command.ts';
import { printResult } from '../output.ts';
import { outputFlags } from '../shared-flags.ts';

export const command = defineCommand({
  summary: 'Print the version',
  flags: outputFlags,
  run: ({ flags }) => printResult(flags, { name: 'clusterctl', version }, [`clusterctl ${version}`]),
});
