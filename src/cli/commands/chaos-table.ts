/** The commands after `clusterctl chaos`. The build bundles them apart, because they are large and most runs need none of them. */
import type { CommandTable } from '../command-line/command.ts';

export const chaosCommands: CommandTable = {
  run: () => import('./chaos-run.ts'),
  explore: () => import('./chaos-explore.ts'),
  watch: () => import('./chaos-watch.ts'),
  init: () => import('./chaos-init.ts'),
  lint: () => import('./chaos-lint.ts'),
  record: () => import('./chaos-record.ts'),
  check: () => import('./chaos-check.ts'),
};
