/** The commands of etcdctl, from which parsing, help and completion are derived. Their names and usage lines are etcd's. */

import { type Command, helpCommand } from '../../../base/cobra/command.ts';
import type { FlagTable, FlagValues } from '../../../base/cobra/flags.ts';
import type { Release } from '../../../etcd/releases.ts';
import { completionCommand } from '../cobra/completion.ts';
import { type Action, command, type Program } from '../cobra/program.ts';
import { versionCommand } from '../cobra/version.ts';
import * as flags from './flags.ts';
import { groupedHelpText, optionsText } from './grouped-help.ts';
import { helpText } from './help.ts';
import type { Session } from './session.ts';

type Run<F extends FlagTable> = (session: Session, args: readonly string[], values: FlagValues<F>) => Promise<void>;

/** Declares a command that talks to a cluster. `load` gets its code, which no other command needs. */
function remote<F extends FlagTable>(
  use: string,
  summary: string,
  table: F,
  load: () => Promise<Run<F>>,
  extras: Partial<Command<Action>> = {},
): Command<Action> {
  const action: Action = async (call) => {
    const [{ Session }, run] = await Promise.all([import('./session.ts'), load()]);
    const session = new Session(call);
    try {
      // The values were parsed by the same table.
      await run(session, call.parsed.args, call.parsed.values as FlagValues<F>);
    } finally {
      session.close();
    }
  };
  return command({ use, summary, flags: table, action, ...extras });
}

const alarm = () => import('./commands/alarm.ts');
const auth = () => import('./commands/auth.ts');
const check = () => import('./commands/check.ts');
const downgrade = () => import('./commands/downgrade.ts');
const endpoint = () => import('./commands/endpoint.ts');
const lease = () => import('./commands/lease.ts');
const member = () => import('./commands/member.ts');
const role = () => import('./commands/role.ts');
const user = () => import('./commands/user.ts');

const getCommand = ({ hasRangeStream }: Release) =>
  remote(
    'get [options] <key> [range_end]',
    'Prints a key or a range of keys',
    { ...flags.getFlags, ...(hasRangeStream && flags.streamFlags) },
    async () => (await import('./commands/get.ts')).get,
  );

const keyCommands = [
  remote(
    'put [options] <key> <value> (<value> can also be given from stdin)',
    'Sets a key',
    flags.putFlags,
    async () => (await import('./commands/put.ts')).put,
    {
      description: [
        'A value that begins with a dash has to stand after --, as in: put key -- -value',
        'Without a value, everything that standard input has becomes the value.',
      ].join('\n'),
    },
  ),
  remote(
    'del [options] <key> [range_end]',
    'Deletes a key or a range of keys',
    flags.delFlags,
    async () => (await import('./commands/del.ts')).del,
  ),
  remote(
    'txn [options]',
    'Carries out several requests as one',
    flags.txnFlags,
    async () => (await import('./commands/txn.ts')).txn,
    {
      description: [
        'Standard input has three lists, each ended by an empty line: conditions, what to do if all of them hold, and what to do if not.',
        '',
        'mod("key") > "0"',
        '',
        'put key "new value"',
        '',
        'get key',
        '',
        'Conditions compare the value, version, create or mod revision, or lease of a key with =, !=, < or >.',
      ].join('\n'),
    },
  ),
  remote(
    'compaction [options] <revision>',
    'Forgets the history before a revision',
    flags.compactionFlags,
    async () => (await import('./commands/compaction.ts')).compaction,
  ),
];

const alarmCommand = command({
  use: 'alarm <subcommand>',
  summary: 'Shows and ends alarms',
  commands: [
    remote('disarm', 'Ends all alarms', flags.noFlags, async () => (await alarm()).disarm),
    remote('list', 'Lists all alarms', flags.noFlags, async () => (await alarm()).listAlarms),
  ],
});

const endpointCommand = command({
  use: 'endpoint <subcommand>',
  summary: 'Asks members one by one',
  sharedFlags: flags.clusterFlags,
  commands: [
    remote('health', 'Checks that members answer', flags.noFlags, async () => (await endpoint()).health),
    remote('status', 'Shows the state of members', flags.noFlags, async () => (await endpoint()).status),
    remote('hashkv', 'Prints a hash of the keys of members', flags.hashKvFlags, async () => (await endpoint()).hashKv),
  ],
});

const leaseCommand = command({
  use: 'lease <subcommand>',
  summary: 'Works on leases',
  commands: [
    remote(
      'grant <ttl>',
      'Creates a lease that lasts for some seconds',
      flags.noFlags,
      async () => (await lease()).grant,
    ),
    remote('revoke <leaseID>', 'Ends a lease and deletes its keys', flags.noFlags, async () => (await lease()).revoke),
    remote(
      'timetolive <leaseID> [options]',
      'Shows how long a lease lasts',
      flags.timeToLiveFlags,
      async () => (await lease()).timeToLive,
    ),
    remote('list', 'Lists all leases', flags.noFlags, async () => (await lease()).listLeases),
    remote(
      'keep-alive [options] <leaseID>',
      'Renews a lease again and again',
      flags.keepAliveFlags,
      async () => (await lease()).keepAlive,
    ),
  ],
});

const memberCommand = command({
  use: 'member <subcommand>',
  summary: 'Changes who belongs to the cluster',
  commands: [
    remote('add <memberName> [options]', 'Adds a member', flags.memberAddFlags, async () => (await member()).add),
    remote('remove <memberID>', 'Removes a member', flags.noFlags, async () => (await member()).remove),
    remote(
      'update <memberID> [options]',
      'Changes the peer URLs of a member',
      flags.memberUpdateFlags,
      async () => (await member()).update,
    ),
    remote('list', 'Lists all members', flags.memberListFlags, async () => (await member()).list, {
      description: 'The columns are ID, status, name, peer addresses, client addresses, and whether it is a learner.',
    }),
    remote('promote <memberID>', 'Gives a learner a vote', flags.noFlags, async () => (await member()).promote),
  ],
});

const snapshotExample = 'etcdctl --endpoints 127.0.0.1:2379 snapshot save backup.db';
const snapshotCommand = command({
  use: 'snapshot <subcommand>',
  summary: 'Saves the database of a member',
  examples: snapshotExample,
  commands: [
    remote(
      'save <filename>',
      'Saves the database of a member to a file',
      flags.noFlags,
      async () => (await import('./commands/snapshot.ts')).saveSnapshot,
      { examples: snapshotExample },
    ),
  ],
});

const authCommand = command({
  use: 'auth <enable or disable>',
  summary: 'Turns authentication on and off',
  commands: [
    remote('enable', 'Lets only users in', flags.noFlags, async () => (await auth()).enable),
    remote('disable', 'Lets everybody in', flags.noFlags, async () => (await auth()).disable),
    remote('status', 'Shows whether authentication is on', flags.noFlags, async () => (await auth()).authStatus),
  ],
});

const userCommand = command({
  use: 'user <subcommand>',
  summary: 'Works on users',
  commands: [
    remote(
      'add <user name or user:password> [options]',
      'Adds a user',
      flags.userAddFlags,
      async () => (await user()).add,
    ),
    remote('delete <user name>', 'Deletes a user', flags.noFlags, async () => (await user()).remove),
    remote(
      'get <user name> [options]',
      'Shows the roles of a user',
      flags.userGetFlags,
      async () => (await user()).get,
    ),
    remote('list', 'Lists all users', flags.noFlags, async () => (await user()).list),
    remote(
      'passwd <user name> [options]',
      'Changes a password',
      flags.userPasswdFlags,
      async () => (await user()).passwd,
    ),
    remote(
      'grant-role <user name> <role name>',
      'Gives a role to a user',
      flags.noFlags,
      async () => (await user()).grantRole,
    ),
    remote(
      'revoke-role <user name> <role name>',
      'Takes a role from a user',
      flags.noFlags,
      async () => (await user()).revokeRole,
    ),
  ],
});

const roleCommand = command({
  use: 'role <subcommand>',
  summary: 'Works on roles',
  commands: [
    remote('add <role name>', 'Adds a role', flags.noFlags, async () => (await role()).add),
    remote('delete <role name>', 'Deletes a role', flags.noFlags, async () => (await role()).remove),
    remote('get <role name>', 'Shows the permissions of a role', flags.noFlags, async () => (await role()).get),
    remote('list', 'Lists all roles', flags.noFlags, async () => (await role()).list),
    remote(
      'grant-permission [options] <role name> <permission type> <key> [endkey]',
      'Lets a role read, write or readwrite keys',
      flags.permissionFlags,
      async () => (await role()).grantPermission,
    ),
    remote(
      'revoke-permission <role name> <key> [endkey]',
      'Takes keys from a role',
      flags.permissionFlags,
      async () => (await role()).revokePermission,
    ),
  ],
});

const checkCommand = command({
  use: 'check <subcommand>',
  summary: 'Tests how much a cluster can take',
  commands: [
    remote(
      'perf [options]',
      'Writes for a minute and judges the speed',
      flags.checkPerfFlags,
      async () => (await check()).perf,
    ),
    remote(
      'datascale [options]',
      'Measures the memory that keys take in a member',
      flags.checkDatascaleFlags,
      async () => (await check()).datascale,
      { description: 'Of several endpoints, only the first one is measured.' },
    ),
  ],
});

const downgradeCommand = command({
  use: 'downgrade <TARGET_VERSION>',
  summary: 'Prepares a cluster for an older version of etcd',
  commands: [
    remote(
      'validate <TARGET_VERSION>',
      'Checks whether a downgrade is possible',
      flags.noFlags,
      async () => (await downgrade()).validate,
    ),
    remote('enable <TARGET_VERSION>', 'Starts a downgrade', flags.noFlags, async () => (await downgrade()).enable),
    remote('cancel', 'Ends a downgrade', flags.noFlags, async () => (await downgrade()).cancel),
  ],
});

const optionsCommand = command({
  use: 'options',
  summary: 'Shows the flags of all commands',
  action: async ({ host, path }) => host.print(optionsText(path[0])),
});

const rootOf = (release: Release) =>
  command({
    use: 'etcdctl',
    summary: 'Reads, changes and manages an etcd cluster',
    sharedFlags: { ...flags.globalFlags, ...(release.hasNewToolFlags && flags.tokenFlags) },
    commands: [
      getCommand(release),
      ...keyCommands,
      alarmCommand,
      remote(
        'defrag',
        'Frees unused space in the databases of members',
        flags.clusterFlags,
        async () => (await import('./commands/defrag.ts')).defrag,
      ),
      endpointCommand,
      remote(
        'move-leader <transferee-member-id>',
        'Makes another member the leader',
        flags.noFlags,
        async () => (await import('./commands/move-leader.ts')).moveLeader,
      ),
      remote(
        'watch [options] [key or prefix] [range_end] [--] [exec-command arg1 arg2 ...]',
        'Prints the changes of keys',
        flags.watchFlags,
        async () => (await import('./commands/watch.ts')).watch,
      ),
      versionCommand('etcdctl'),
      leaseCommand,
      memberCommand,
      snapshotCommand,
      remote(
        'make-mirror [options] <destination>',
        'Copies keys and their changes to another cluster',
        flags.makeMirrorFlags,
        async () => (await import('./commands/make-mirror.ts')).makeMirror,
      ),
      remote(
        'lock <lockname> [exec-command arg1 arg2 ...]',
        'Holds a lock, or runs a command that needs it',
        flags.lockFlags,
        async () => (await import('./commands/lock.ts')).lock,
      ),
      remote(
        'elect <election-name> [proposal]',
        'Takes part in an election, or watches it',
        flags.electFlags,
        async () => (await import('./commands/elect.ts')).elect,
      ),
      authCommand,
      userCommand,
      roleCommand,
      checkCommand,
      completionCommand('etcdctl'),
      downgradeCommand,
      ...(release.hasGroupedHelp ? [optionsCommand] : []),
      helpCommand('etcdctl'),
    ],
  });

export const etcdctl: Program = (release) => ({
  root: rootOf(release),
  helpText: release.hasGroupedHelp ? groupedHelpText : (path) => helpText(path, release),
  helpAfterMistake: release.hasGroupedHelp ? 'stderr' : 'stdout',
  repeatsMistakes: false,
});
