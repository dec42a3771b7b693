/** `clusterctl help` and `--help` print the overview, or the help of one command. */

import { defineCommand, listCommands, loadCommand, namesIn } from '../command.ts';
import { commandHelp, overview } from '../help.ts';
import { print } from '../output.ts';

export const command = defineCommand({
  summary: 'Print help',
  usage: '[COMMAND]',
  flags: {},
  complete: (words, _, commands) => ({
    type: 'candidates',
    candidates: words.length > 0 ? [] : namesIn(commands).map((word) => ({ word, summary: '' })),
  }),
  async run({ words: [name = '', second], commands }) {
    const named = await loadCommand(commands, name);
    if (named === null) return print(overview(await listCommands(commands)));
    const below = second === undefined ? null : await loadCommand((await named.subcommands?.()) ?? {}, second);
    return print(below === null ? commandHelp(name, named) : commandHelp(`${name} ${second}`, below));
  },
});
