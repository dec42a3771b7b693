/** `etcdctl role` */

import type { FlagValues } from '../../../../base/cobra/flags.ts';
import { type KeyRange, keyRange, zeroByte } from '../../../../etcd/client/key-range.ts';
import { badArguments, onlyArgument } from '../../cobra/failure.ts';
import type { permissionFlags } from '../flags.ts';
import { permissionNames } from '../printers/text.ts';
import type { Session } from '../session.ts';

type PermissionFlags = FlagValues<typeof permissionFlags>;

function onlyName(args: readonly string[], command: string): string {
  return onlyArgument(args, `role ${command} command requires role name as its argument`);
}

export async function add(session: Session, args: readonly string[]): Promise<void> {
  const name = onlyName(args, 'add');
  await session.callAndShow('/etcdserverpb.Auth/RoleAdd', { name });
}

export async function remove(session: Session, args: readonly string[]): Promise<void> {
  const role = onlyName(args, 'delete');
  await session.callAndShow('/etcdserverpb.Auth/RoleDelete', { role });
}

export async function get(session: Session, args: readonly string[]): Promise<void> {
  const role = onlyName(args, 'get');
  await session.callAndShow('/etcdserverpb.Auth/RoleGet', { role });
}

export async function list(session: Session, args: readonly string[]): Promise<void> {
  if (args.length !== 0) throw badArguments('role list command requires no arguments');
  await session.callAndShow('/etcdserverpb.Auth/RoleList', {});
}

export async function grantPermission(
  session: Session,
  args: readonly string[],
  flags: PermissionFlags,
): Promise<void> {
  const [name, type, key, end] = args;
  if (name === undefined || type === undefined || key === undefined)
    throw badArguments('role grant command requires role name, permission type, and key [endkey] as its argument');
  const permType = permissionNames.indexOf(type.toUpperCase());
  if (permType < 0) throw badArguments(`invalid permission type: ${type}`);
  const request = { name, perm: { permType, ...permittedRange(key, end, flags) } };
  await session.callAndShow('/etcdserverpb.Auth/RoleGrantPermission', request);
}

export async function revokePermission(
  session: Session,
  args: readonly string[],
  flags: PermissionFlags,
): Promise<void> {
  const [role, key, end] = args;
  if (role === undefined || key === undefined)
    throw badArguments('role revoke-permission command requires role name and key [endkey] as its argument');
  const request = { role, ...permittedRange(key, end, flags) };
  await session.callAndShow('/etcdserverpb.Auth/RoleRevokePermission', request);
}

/** An empty key stands for the first one, because a permission needs a key. */
function permittedRange(key: string, end: string | undefined, flags: PermissionFlags): KeyRange {
  const { prefix, 'from-key': fromKey } = flags;
  if (prefix && fromKey && (key === '' || end === undefined))
    throw badArguments('--from-key and --prefix flags are mutually exclusive');
  if (key === '') return { key: zeroByte, rangeEnd: prefix || fromKey ? zeroByte : Buffer.alloc(0) };
  if (end !== undefined && prefix) throw badArguments('unexpected endkey argument with --prefix flag');
  if (end !== undefined && fromKey) throw badArguments('unexpected endkey argument with --from-key flag');
  return keyRange(key, end, prefix, fromKey);
}
