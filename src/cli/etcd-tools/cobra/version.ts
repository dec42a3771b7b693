/** The command `version` of etcd's tools. */

import type { Command } from '../../../base/cobra/command.ts';
import { defaultRelease } from '../../../etcd/releases.ts';
import { type Action, command } from './program.ts';

/** The version of etcd whose tools these are, without its last number. */
export const apiVersion = defaultRelease.name;

export function versionCommand(program: string): Command<Action> {
  return command({
    use: 'version',
    summary: `Prints the version of ${program}`,
    action: async ({ host }) =>
      host.print(`${program} version: ${defaultRelease.version}\nAPI version: ${apiVersion}\n`),
  });
}
