/** `clusterctl completion SHELL` prints the script that makes a shell ask `clusterctl __complete`. */

import { completionScript } from '../../base/cobra/completion-scripts.ts';
import { defineCommand } from '../command-line/command.ts';
import { oneOf } from '../completion/wanted.ts';
import { misused } from '../output/complain.ts';
import { print } from '../output/output.ts';

const shells = ['bash', 'zsh', 'fish'];

export const command = defineCommand({
  summary: 'Print a script that completes commands with Tab',
  usage: shells.join('|'),
  example: 'eval "$(clusterctl completion bash)"',
  operands: [oneOf(...shells)],
  flags: {},
  run({ words: [shell = ''] }) {
    if (!shells.includes(shell)) return misused(`completion needs a shell: ${shells.join(', ')}`);
    return print(completionScript(shell, 'clusterctl'));
  },
});
