/** `clusterctl chaos WORD …` breaks clusters by scripts, and checks that they keep their promises. */

import { listed } from '../../base/english.ts';
import { defineCommand } from '../command.ts';
import { misused } from '../complain.ts';

const help = `Usage: clusterctl chaos WORD [FILE…] [flags]
Breaks a cluster as a scenario says, while clients read and write, and checks
that it keeps its promises. docs/guides/chaos.md describes scenarios.
  explore [FILE]         Search for faults that break your application; --for 5m
  init [FILE]            Write an example to start from; --from NAME: another
  lint FILE…             Print the mistakes in scenarios, and run nothing
  run FILE…              Run scenarios, each on a new cluster
      --seed N           Make the same random choices as an earlier run
      --repeat N         Run N times, each time with the next seed
      --until-fail       Repeat until a round fails, or for --repeat N
      --etcd WHICH       bundled (default), system or a path; --etcd-version 3.7
      --members N, -f PROCFILE, -m web=2   Run these, whatever a scenario says
      --report DIR       Keep the evidence of all runs (default: if not passed)
      --junit FILE       Write the results for CI systems
  record [FILE]          Write a scenario from the faults that you inject until
                         Ctrl-C, with clusterctl fault or the dashboard
  check FILE…            Check a history of what clients saw; - reads stdin
      --write-gap TIME   Fail if no write was acknowledged for this long
Exit code: 0 all passed, 1 something failed, 2 a file has a mistake, 3 something
could not be decided, 130 Ctrl-C. With --json, each prints JSON.
Example: clusterctl chaos init && clusterctl chaos run leader-loss.yaml
`;

const subcommands = async () => (await import('./chaos-table.ts')).chaosCommands;

export const command = defineCommand({
  summary: 'Break a cluster as a file says, and check its promises',
  usage: 'WORD [FILE…]',
  help,
  flags: {},
  subcommands,
  async run({ words: [word] }) {
    const known = Object.keys(await subcommands());
    return misused(`chaos ${word === undefined ? 'needs' : `has no ${word}, but`} ${listed(known, 'or')}`);
  },
});
