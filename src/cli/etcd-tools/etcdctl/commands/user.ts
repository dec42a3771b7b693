/** `etcdctl user` */

import type { FlagValues } from '../../../../base/cobra/flags.ts';
import { exitCode, Failure } from '../../cobra/failure.ts';
import type { Host } from '../../cobra/host.ts';
import type { userAddFlags, userGetFlags, userPasswdFlags } from '../flags.ts';
import { type Session, succeeded } from '../session.ts';
import { askPassword } from '../settings.ts';

const path = {
  add: '/etcdserverpb.Auth/UserAdd',
  delete: '/etcdserverpb.Auth/UserDelete',
  get: '/etcdserverpb.Auth/UserGet',
  list: '/etcdserverpb.Auth/UserList',
  passwd: '/etcdserverpb.Auth/UserChangePassword',
  grantRole: '/etcdserverpb.Auth/UserGrantRole',
  revokeRole: '/etcdserverpb.Auth/UserRevokeRole',
  getRole: '/etcdserverpb.Auth/RoleGet',
} as const;

function refuse(message: string): Failure {
  return new Failure(exitCode.badArguments, message);
}

export async function add(
  session: Session,
  args: readonly string[],
  flags: FlagValues<typeof userAddFlags>,
): Promise<void> {
  const [typed] = args;
  if (typed === undefined || args.length !== 1) throw refuse('user add command requires user name as its argument');
  const noPassword = flags['no-password'];
  const { name, password } = noPassword
    ? { name: typed, password: '' }
    : await newUser(typed, flags['new-user-password'], flags.interactive, session.host);
  const client = await session.connect();
  const request = { name, password, options: { noPassword } };
  await session.show(path.add, succeeded(await client.call(path.add, request)), request);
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
  if (colon === 0) throw refuse('empty user name is not allowed');
  if (colon > 0) return { name: typed.slice(0, colon), password: typed.slice(colon + 1) };
  return { name: typed, password: await newPassword(typed, isInteractive, host) };
}

async function newPassword(name: string, isInteractive: boolean, host: Host): Promise<string> {
  if (!isInteractive) return /^\S*/.exec((await host.readLine()).trimStart())?.[0] ?? '';
  const password = await askPassword(`Password of ${name}: `, host);
  if (password === '') throw refuse('empty password');
  const again = await askPassword(`Type password of ${name} again for confirmation: `, host);
  if (password !== again) throw refuse('given passwords are different');
  return password;
}

export async function remove(session: Session, args: readonly string[]): Promise<void> {
  const [name] = args;
  if (name === undefined || args.length !== 1) throw refuse('user delete command requires user name as its argument');
  const client = await session.connect();
  await session.show(path.delete, succeeded(await client.call(path.delete, { name })), { name });
}

export async function get(
  session: Session,
  args: readonly string[],
  { detail }: FlagValues<typeof userGetFlags>,
): Promise<void> {
  const [name] = args;
  if (name === undefined || args.length !== 1) throw refuse('user get command requires user name as its argument');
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
  if (args.length !== 0) throw refuse('user list command requires no arguments');
  const client = await session.connect();
  await session.show(path.list, succeeded(await client.call(path.list, {})));
}

export async function passwd(
  session: Session,
  args: readonly string[],
  { interactive }: FlagValues<typeof userPasswdFlags>,
): Promise<void> {
  const [name] = args;
  if (name === undefined || args.length !== 1) throw refuse('user passwd command requires user name as its argument');
  const password = await newPassword(name, interactive, session.host);
  const client = await session.connect();
  await session.show(path.passwd, succeeded(await client.call(path.passwd, { name, password })));
}

export async function grantRole(session: Session, args: readonly string[]): Promise<void> {
  const [user, role] = args;
  if (user === undefined || role === undefined || args.length !== 2)
    throw refuse('user grant command requires user name and role name as its argument');
  const client = await session.connect();
  await session.show(path.grantRole, succeeded(await client.call(path.grantRole, { user, role })), { user, role });
}

export async function revokeRole(session: Session, args: readonly string[]): Promise<void> {
  const [name, role] = args;
  if (name === undefined || role === undefined || args.length !== 2)
    throw refuse('user revoke-role requires user name and role name as its argument');
  const client = await session.connect();
  await session.show(path.revokeRole, succeeded(await client.call(path.revokeRole, { name, role })), { name, role });
}
