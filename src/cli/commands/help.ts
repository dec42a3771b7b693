/** `clusterctl help` and `--help` print the overview, the help of one command, or a guide. */

import { join } from 'node:path';
import { readOwnFile } from '../../base/own-files.ts';
import { manualFolder } from '../../run/programs/programs.ts';
import { defineCommand, listAllCommands, listCommands, loadCommand, namesIn } from '../command-line/command.ts';
import { commandHelp, guides, guideText, overview, sectionText } from '../command-line/help.ts';
import { variableSections } from '../command-line/variable-table.ts';
import { print } from '../output/output.ts';

export const command = defineCommand({
  summary: 'Print help',
  usage: '[COMMAND]',
  flags: {},
  complete: (words, _, commands) => ({
    type: 'candidates',
    candidates: words.length > 0 ? [] : [...namesIn(commands), ...guides].map((word) => ({ word, summary: '' })),
  }),
  async run({ words: [name = '', word = ''], commands }) {
    if (name === 'variables') return print(`${variableSections.map(sectionText).join('\n\n')}\n`);
    if (guides.includes(name))
      return print(guideText(readOwnFile(join(manualFolder, 'guides', `${name}.md`)).toString()));
    const named = await loadCommand(commands, name);
    if (named === null) return print(overview(await listAllCommands(commands)));
    const subcommands = (await named.subcommands?.()) ?? {};
    const subcommand = await loadCommand(subcommands, word);
    if (subcommand !== null) return print(commandHelp(`${name} ${word}`, subcommand));
    return print(named.helpFor?.(word) ?? commandHelp(name, named, await listCommands(subcommands)));
  },
});
