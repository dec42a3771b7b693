/** `clusterctl completion SHELL` prints the script that makes a shell ask `clusterctl __complete`. */

import { defineCommand } from '../command.ts';
import { misused } from '../complain.ts';
import { completionScripts } from '../completion/scripts.ts';
import { oneOf } from '../completion/wanted.ts';
import { print } from '../output.ts';

const shells = [...completionScripts.keys()];

export const command = defineCommand({
  summary: 'Print a script that completes commands with Tab',
  usage: shells.join('|'),
  example: 'eval "$(clusterctl completion bash)"',
  operands: [oneOf(...shells)],
  flags: {},
  run({ words: [shell = ''] }) {
    const script = completionScripts.get(shell);
    return script === undefined ? misused(`completion needs a shell: ${shells.join(', ')}`) : print(script);
  },
});
