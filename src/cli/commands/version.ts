/** `clusterctl version` and `--version` print the version. */
import { defineCommand } from '../command.ts';
import { printResult } from '../output.ts';
import { outputFlags } from '../shared-flags.ts';

/** Set at build time, when the program is bundled. */
const version = process.env['CLUSTERCTL_VERSION'] ?? 'unbundled';

export const command = defineCommand({
  summary: 'Print the version',
  flags: outputFlags,
  run: ({ flags }) => printResult(flags, { name: 'clusterctl', version }, [`clusterctl ${version}`]),
});
