/** `etcdctl user` */

import type { FlagValues } from '../../../../base/cobra/flags.ts';
import { badArguments, onlyArgument } from '../../cobra/failure.ts';
import type { Host } from '../../cobra/host.ts';
import type { userAddFlags, userGetFlags, userPasswdFlags } from '../flags.ts';
import { type Session, succeeded } from '../session.ts';
import { askPassword } from '../settings.ts';

const path = {
  get: '/etcdserverpb.Auth/UserGet',
  getRole: '/etcdserverpb.Auth/RoleGet',
} as const;

export async function add(
  session: Session,
  args: readonly string[],
  flags: FlagValues<typeof userAddFlags>,
): Promise<void> {
  const typed = onlyArgument(args, 'user add command requires user name as its argument');
  const noPassword = flags['no-password'];
  const { name, password } = noPassword
    ? { name: typed, password: '' }
    : await newUser(typed, flags['new-user-password'], flags.interactive, session.host);
  const request = { name, password, options: { noPassword } };
  await session.callAndShow('/etcdserverpb.Auth/UserAdd', request);
}

/** Reads name:password, or a name whose password is in a flag, on standard input, or asked for. */
async function newUser(
  typed: string,
  flag: string,
  isInteractive: boolean,
  host: Host,
): Promise<{ readonly name: string; readonly password: string }> {
  if (flag !== '') return { name: typed, password: flag };
  const colon = typed.indexOf(':');
  if (colon === 0) throw badArguments('empty user name is not allowed');
  if (colon > 0) return { name: typed.slice(0, colon), password: typed.slice(colon + 1) };
  return { name: typed, password: await newPassword(typed, isInteractive, host) };
}

async function newPassword(name: string, isInteractive: boolean, host: Host): Promise<string> {
  if (!isInteractive) return /^\S*/.exec((await host.readOwnLine()).trimStart())?.[0] ?? '';
  const password = await askPassword(`Password of ${name}: `, host);
  if (password === '') throw badArguments('empty password');
  const again = await askPassword(`Type password of ${name} again for confirmation: `, host);
  if (password !== again) throw badArguments('given passwords are different');
  return password;
}

export async function remove(session: Session, args: readonly string[]): Promise<void> {
  const name = onlyArgument(args, 'user delete command requires user name as its argument');
  await session.callAndShow('/etcdserverpb.Auth/UserDelete', { name });
}

export async function get(
  session: Session,
  args: readonly string[],
  { detail }: FlagValues<typeof userGetFlags>,
): Promise<void> {
  const name = onlyArgument(args, 'user get command requires user name as its argument');
  const client = await session.connect();
  const user = succeeded(await client.call(path.get, { name }));
  if (!detail) return session.show(path.get, user, { name });
  session.host.print(`User: ${name}\n`);
  for (const role of user.roles) {
    session.host.print('\n');
    await session.show(path.getRole, succeeded(await client.call(path.getRole, { role })), { role });
  }
}

export async function list(session: Session, args: readonly string[]): Promise<void> {
  if (args.length !== 0) throw badArguments('user list command requires no arguments');
  await session.callAndShow('/etcdserverpb.Auth/UserList', {});
}

export async function passwd(
  session: Session,
  args: readonly string[],
  { interactive }: FlagValues<typeof userPasswdFlags>,
): Promise<void> {
  const name = onlyArgument(args, 'user passwd command requires user name as its argument');
  const password = await newPassword(name, interactive, session.host);
  await session.callAndShow('/etcdserverpb.Auth/UserChangePassword', { name, password });
}

export async function grantRole(session: Session, args: readonly string[]): Promise<void> {
  const [user, role] = args;
  if (user === undefined || role === undefined || args.length !== 2)
    throw badArguments('user grant command requires user name and role name as its argument');
  await session.callAndShow('/etcdserverpb.Auth/UserGrantRole', { user, role });
}

export async function revokeRole(session: Session, args: readonly string[]): Promise<void> {
  const [name, role] = args;
  if (name === undefined || role === undefined || args.length !== 2)
    throw badArguments('user revoke-role requires user name and role name as its argument');
  await session.callAndShow('/etcdserverpb.Auth/UserRevokeRole', { name, role });
}
