/** The commands and flags of etcdutl, from which parsing, help and completion are derived. */
import { helpCommand } from '../../../base/cobra/command.ts';
import { boolFlag, durationFlag, intFlag, stringFlag, uintFlag } from '../../../base/cobra/flags.ts';
import { usageText } from '../../../base/cobra/usage.ts';
import { completionCommand } from '../cobra/completion.ts';
import { command, type Program } from '../cobra/program.ts';
import { versionCommand } from '../cobra/version.ts';

const formats = ['fields', 'json', 'protobuf', 'simple', 'table'];

const snapshot = command({
  use: 'snapshot <subcommand>',
  summary: 'Shows and restores snapshots',
  commands: [
    command({
      use: 'restore <filename> --data-dir {output dir} [options]',
      summary: 'Makes the data directory of a member out of a snapshot',
      flags: {
        'data-dir': stringFlag('', 'The data directory to make', { values: 'folders' }),
        'wal-dir': stringFlag('', 'Where the log goes, if not into the data directory', { values: 'folders' }),
        'initial-cluster': stringFlag('default=http://localhost:2380', 'The members of the cluster, as name=URL'),
        'initial-cluster-token': stringFlag('etcd-cluster', 'A name that only this cluster has'),
        'initial-advertise-peer-urls': stringFlag('http://localhost:2380', 'Peer URLs of this member, comma-separated'),
        name: stringFlag('default', 'The name of this member'),
        'skip-hash-check': boolFlag(false, 'Accept a copy of a database file, which has no hash'),
        'initial-memory-map-size': uintFlag('uint64', 10 * 1024 ** 3, 'Has no effect'),
        'bump-revision': uintFlag('uint64', 0, 'How much to add to the revision; needs --mark-compacted'),
        'mark-compacted': boolFlag(false, 'Make clients read again what they watched; needs --bump-revision'),
      },
      action: async (call) => (await import('./restore.ts')).restore(call),
    }),
    command({
      use: 'status <filename>',
      summary: 'Checks a snapshot and shows what it holds',
      action: async (call) => (await import('./snapshot-status.ts')).snapshotStatus(call),
    }),
  ],
});

const root = command({
  use: 'etcdutl',
  summary: 'Works on the files of etcd members that do not run',
  sharedFlags: {
    'write-out': stringFlag('simple', `Output format: ${formats.join(', ')}`, { letter: 'w', values: formats }),
  },
  commands: [
    command({
      use: 'defrag',
      summary: 'Frees unused space in the database of a member',
      flags: {
        'data-dir': stringFlag('', 'The data directory of the member', { values: 'folders', isRequired: true }),
      },
      action: async (call) => (await import('./defrag.ts')).defrag(call),
    }),
    snapshot,
    command({
      use: 'hashkv <filename>',
      summary: 'Prints the hash of the history in a database file',
      flags: { rev: intFlag('int64', 0, 'Last revision to hash; 0 means the latest') },
      arguments: { count: 1, words: null },
      action: async (call) => (await import('./hash-kv.ts')).hashKv(call),
    }),
    versionCommand('etcdutl'),
    completionCommand('etcdutl'),
    command({
      use: 'migrate',
      summary: 'Prepares a data directory for another version of etcd',
      flags: {
        'data-dir': stringFlag('', 'The data directory of the member', { values: 'folders', isRequired: true }),
        'target-version': stringFlag('', 'That version, such as 3.6; at least 3.5', { isRequired: true }),
        force: boolFlag(false, 'Change the version even if that is not safe'),
      },
      action: async (call) => (await import('./migrate.ts')).migrate(call),
    }),
    helpCommand('etcdutl'),
  ],
});

const timeout = durationFlag(10_000, 'How long defrag and hashkv wait for a database that is in use; 0 means for ever');

export const etcdutl: Program = ({ hasNewToolFlags }) => ({
  root: { ...root, sharedFlags: { ...root.sharedFlags, ...(hasNewToolFlags && { timeout }) } },
  helpText: usageText,
  helpAfterMistake: 'stderr',
  repeatsMistakes: true,
});
