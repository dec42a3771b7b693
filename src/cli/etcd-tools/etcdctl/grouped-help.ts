/** The help pages of etcdctl in the layout of 3.7. Pure. */
import { type Command, commandOf, nameOf, type Path, sortedCommands } from '../../../base/cobra/command.ts';
import { flagLines, usageText } from '../../../base/cobra/usage.ts';

/** The commands of each group. All others are utilities. */
const groups: Readonly<Record<string, readonly string[]>> = {
  'Key-value': ['compaction', 'del', 'get', 'lease', 'put', 'txn', 'watch'],
  'Cluster maintenance': ['alarm', 'defrag', 'downgrade', 'endpoint', 'member', 'move-leader', 'snapshot'],
  Concurrency: ['elect', 'lock'],
  Authentication: ['auth', 'role', 'user'],
  Utility: [],
};

/** Returns the help page of a command. It leaves the global flags to `optionsText`. */
export function groupedHelpText(path: Path<unknown>): string {
  const [root, ...below] = path;
  const { summary, description, examples } = commandOf(path);
  const usage = below.length === 0 ? groupsText(root) : usageText([{ ...root, sharedFlags: {} }, ...below]);
  const parts = [summary, description, examples && `Examples:\n${examples}`, usage].filter((part) => part !== '');
  return `${parts.join('\n\n')}Use "etcdctl options" for a list of global command-line options (applies to all commands).\n`;
}

function groupsText(root: Command<unknown>): string {
  const groupOf = (name: string) => Object.keys(groups).find((group) => groups[group]?.includes(name)) ?? 'Utility';
  const lists = Object.keys(groups).map((group) => {
    const commands = sortedCommands(root).filter((one) => groupOf(nameOf(one)) === group);
    return `${group} commands\n${commands.map((one) => `  ${nameOf(one).padEnd(11)} ${one.summary}\n`).join('')}\n`;
  });
  return `Usage:\n  etcdctl [command]\n\n${lists.join('')}Use "etcdctl [command] --help" for more information about a command.\n`;
}

/** Returns what `etcdctl options` prints. */
export function optionsText(root: Command<unknown>): string {
  return `The following options can be passed to any command:\n\n${flagLines(root.sharedFlags).join('\n')}\n`;
}
