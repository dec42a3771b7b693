/** `clusterctl chaos WORD …` breaks clusters by scripts, and checks that they keep their promises. */

import { listed } from '../../base/text/english.ts';
import { defineCommand } from '../command-line/command.ts';
import { misused } from '../output/complain.ts';

const details = `Exit codes: 0 passed, 1 failed, 2 invalid input, 3 inconclusive, 130 Ctrl-C.
clusterctl help chaos COMMAND shows the flags of a command.`;

const subcommands = async () => (await import('./chaos-table.ts')).chaosCommands;

export const command = defineCommand({
  summary: 'Run fault scenarios, or search for bugs',
  usage: 'COMMAND',
  details,
  example: 'clusterctl chaos init && clusterctl chaos run leader-loss.yaml',
  flags: {},
  subcommands,
  async run({ words: [word] }) {
    const known = Object.keys(await subcommands());
    return misused(`chaos ${word === undefined ? 'needs' : `has no ${word}, but`} ${listed(known, 'or')}`);
  },
});
