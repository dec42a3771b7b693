/** `etcdctl role` */

import type { FlagValues } from '../../../../base/cobra/flags.ts';
import { type KeyRange, keyRange, zeroByte } from '../../../../etcd/client/key-range.ts';
import { exitCode, Failure } from '../../cobra/failure.ts';
import type { permissionFlags } from '../flags.ts';
import { permissionNames } from '../printers/text.ts';
import { type Session, succeeded } from '../session.ts';

type PermissionFlags = FlagValues<typeof permissionFlags>;

const path = {
  add: '/etcdserverpb.Auth/RoleAdd',
  delete: '/etcdserverpb.Auth/RoleDelete',
  get: '/etcdserverpb.Auth/RoleGet',
  list: '/etcdserverpb.Auth/RoleList',
  grant: '/etcdserverpb.Auth/RoleGrantPermission',
  revoke: '/etcdserverpb.Auth/RoleRevokePermission',
} as const;

function refuse(message: string): Failure {
  return new Failure(exitCode.badArguments, message);
}

function onlyName(args: readonly string[], command: string): string {
  const [name] = args;
  if (name !== undefined && args.length === 1) return name;
  throw refuse(`role ${command} command requires role name as its argument`);
}

export async function add(session: Session, args: readonly string[]): Promise<void> {
  const name = onlyName(args, 'add');
  const client = await session.connect();
  await session.show(path.add, succeeded(await client.call(path.add, { name })), { name });
}

export async function remove(session: Session, args: readonly string[]): Promise<void> {
  const role = onlyName(args, 'delete');
  const client = await session.connect();
  await session.show(path.delete, succeeded(await client.call(path.delete, { role })), { role });
}

export async function get(session: Session, args: readonly string[]): Promise<void> {
  const role = onlyName(args, 'get');
  const client = await session.connect();
  await session.show(path.get, succeeded(await client.call(path.get, { role })), { role });
}

export async function list(session: Session, args: readonly string[]): Promise<void> {
  if (args.length !== 0) throw refuse('role list command requires no arguments');
  const client = await session.connect();
  await session.show(path.list, succeeded(await client.call(path.list, {})));
}

export async function grantPermission(
  session: Session,
  args: readonly string[],
  flags: PermissionFlags,
): Promise<void> {
  const [name, type, key, end] = args;
  if (name === undefined || type === undefined || key === undefined)
    throw refuse('role grant command requires role name, permission type, and key [endkey] as its argument');
  const permType = permissionNames.indexOf(type.toUpperCase());
  if (permType < 0) throw refuse(`invalid permission type: ${type}`);
  const request = { name, perm: { permType, ...permittedRange(key, end, flags) } };
  const client = await session.connect();
  await session.show(path.grant, succeeded(await client.call(path.grant, request)), request);
}

export async function revokePermission(
  session: Session,
  args: readonly string[],
  flags: PermissionFlags,
): Promise<void> {
  const [role, key, end] = args;
  if (role === undefined || key === undefined)
    throw refuse('role revoke-permission command requires role name and key [endkey] as its argument');
  const request = { role, ...permittedRange(key, end, flags) };
  const client = await session.connect();
  await session.show(path.revoke, succeeded(await client.call(path.revoke, request)), request);
}

/** An empty key stands for the first one, because a permission needs a key. */
function permittedRange(key: string, end: string | undefined, flags: PermissionFlags): KeyRange {
  const { prefix, 'from-key': fromKey } = flags;
  if (prefix && fromKey && (key === '' || end === undefined))
    throw refuse('--from-key and --prefix flags are mutually exclusive');
  if (key === '') return { key: zeroByte, rangeEnd: prefix || fromKey ? zeroByte : Buffer.alloc(0) };
  if (end !== undefined && prefix) throw refuse('unexpected endkey argument with --prefix flag');
  if (end !== undefined && fromKey) throw refuse('unexpected endkey argument with --from-key flag');
  return keyRange(key, end, prefix, fromKey);
}
