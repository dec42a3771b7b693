/** The command `version` of etcd's tools. */

import type { Command } from '../../../base/cobra/command.ts';
import { type Action, command } from './program.ts';

export function versionCommand(program: string): Command<Action> {
  return command({
    use: 'version',
    summary: `Prints the version of ${program}`,
    action: async ({ host, release }) =>
      host.print(`${program} version: ${release.version}\nAPI version: ${release.name}\n`),
  });
}
