/** Prints answers for people, as etcdctl does by default. Pure. */

import { textOfBytes } from '../../../../base/text/byte-text.ts';
import { alarmNames } from '../../../../etcd/alarms.ts';
import { prefixEnd } from '../../../../etcd/client/key-range.ts';
import type { Permission } from '../../../../etcd/proto/authpb.ts';
import type { ResponseOf } from '../../../../etcd/proto/methods.ts';
import type { KeyValue } from '../../../../etcd/proto/mvccpb.ts';
import type { AnswerPrinter, Pieces, Style } from './answer-printer.ts';
import { memberRow } from './table.ts';
import { eventNames, hex16, hexEscaped, nameOfValue } from './text.ts';

const lineFeed = Buffer.from('\n');

export const simple: AnswerPrinter = {
  '/etcdserverpb.KV/Range': rangePieces,
  '/etcdserverpb.KV/Put': putPieces,
  '/etcdserverpb.KV/DeleteRange': deletePieces,
  '/etcdserverpb.KV/Txn': function* ({ succeeded, responses }, _request, style) {
    yield succeeded ? 'SUCCESS\n' : 'FAILURE\n';
    for (const { responseRange, responsePut, responseDeleteRange } of responses) {
      yield '\n';
      if (responseRange !== null) yield* rangePieces(responseRange, null, style);
      else if (responsePut !== null) yield* putPieces(responsePut, null, style);
      else if (responseDeleteRange !== null) yield* deletePieces(responseDeleteRange, null, style);
      else yield 'unexpected response\n';
    }
  },
  '/etcdserverpb.Watch/Watch': function* ({ events }, _request, style) {
    for (const { type, kv, prevKv } of events) {
      yield `${nameOfValue(eventNames, type)}\n`;
      if (prevKv !== null) yield keyAndValue(prevKv, style);
      if (kv !== null) yield keyAndValue(kv, style);
    }
  },

  '/etcdserverpb.Lease/LeaseGrant': ({ id, ttl }) => `lease ${hex16(id)} granted with TTL(${ttl}s)\n`,
  '/etcdserverpb.Lease/LeaseRevoke': (_response, { id }) => `lease ${hex16(id)} revoked\n`,
  '/etcdserverpb.Lease/LeaseKeepAlive': ({ id, ttl }) => `lease ${hex16(id)} keepalived with TTL(${ttl})\n`,
  '/etcdserverpb.Lease/LeaseTimeToLive': ({ id, ttl, grantedTtl, keys }, request) => {
    if (grantedTtl === 0 && ttl === -1) return `lease ${hex16(id)} already expired\n`;
    const attached = request.keys ? `, attached keys([${keys.map(textOfBytes).join(' ')}])` : '';
    return `lease ${hex16(id)} granted with TTL(${grantedTtl}s), remaining(${ttl}s)${attached}\n`;
  },
  '/etcdserverpb.Lease/LeaseLeases': ({ leases }) =>
    `found ${leases.length} leases\n${leases.map(({ id }) => `${hex16(id)}\n`).join('')}`,

  '/etcdserverpb.Cluster/MemberList': ({ members }) =>
    members.map((member) => `${memberRow(member).join(', ')}\n`).join(''),
  '/etcdserverpb.Cluster/MemberAdd': ({ header, member }) => {
    const role = member?.isLearner === true ? ' as learner ' : ' ';
    return `Member ${padded(member?.id)} added${role}to cluster ${padded(header?.clusterId)}\n`;
  },
  '/etcdserverpb.Cluster/MemberRemove': ({ header }, { id }) =>
    `Member ${padded(id)} removed from cluster ${padded(header?.clusterId)}\n`,
  '/etcdserverpb.Cluster/MemberUpdate': ({ header }, { id }) =>
    `Member ${padded(id)} updated in cluster ${padded(header?.clusterId)}\n`,
  '/etcdserverpb.Cluster/MemberPromote': ({ header }, { id }) =>
    `Member ${padded(id)} promoted in cluster ${padded(header?.clusterId)}\n`,

  '/etcdserverpb.Maintenance/Alarm': ({ alarms }) =>
    alarms
      .map(({ memberId, alarm }) => {
        const member = memberId === 0n ? '' : `memberID:${memberId} `;
        return `${member}${alarm === 0 ? '' : `alarm:${nameOfValue(alarmNames, alarm)} `}\n`;
      })
      .join(''),
  '/etcdserverpb.Maintenance/Downgrade': ({ version }, { action }) =>
    `Downgrade ${['validate', 'enable', 'cancel'][action]} success, cluster version ${version}\n`,

  '/etcdserverpb.Auth/AuthStatus': ({ enabled, authRevision }) =>
    `Authentication Status: ${enabled}\nAuthRevision: ${authRevision}\n`,
  '/etcdserverpb.Auth/UserAdd': (_response, { name }) => `User ${name} created\n`,
  '/etcdserverpb.Auth/UserGet': ({ roles }, { name }) =>
    `User: ${name}\nRoles:${roles.map((role) => ` ${role}`).join('')}\n`,
  '/etcdserverpb.Auth/UserList': ({ users }) => lines(users),
  '/etcdserverpb.Auth/UserDelete': (_response, { name }) => `User ${name} deleted\n`,
  '/etcdserverpb.Auth/UserChangePassword': () => 'Password updated\n',
  '/etcdserverpb.Auth/UserGrantRole': (_response, { user, role }) => `Role ${role} is granted to user ${user}\n`,
  '/etcdserverpb.Auth/UserRevokeRole': (_response, { name, role }) => `Role ${role} is revoked from user ${name}\n`,
  '/etcdserverpb.Auth/RoleAdd': (_response, { name }) => `Role ${name} created\n`,
  '/etcdserverpb.Auth/RoleGet': ({ perm }, { role }) => roleText(role, perm),
  '/etcdserverpb.Auth/RoleList': ({ roles }) => lines(roles),
  '/etcdserverpb.Auth/RoleDelete': (_response, { role }) => `Role ${role} deleted\n`,
  '/etcdserverpb.Auth/RoleGrantPermission': (_response, { name }) => `Role ${name} updated\n`,
  '/etcdserverpb.Auth/RoleRevokePermission': (_response, { role, key, rangeEnd }) => {
    // An empty key is sent as a zero byte.
    const from = isOpen(key) ? '' : textOfBytes(key);
    if (rangeEnd.length === 0) return `Permission of key ${from} is revoked from role ${role}\n`;
    return `Permission of range ${rangeName(from, rangeEnd)} is revoked from role ${role}\n`;
  },
};

function* rangePieces({ kvs }: ResponseOf<'/etcdserverpb.KV/Range'>, _request: unknown, style: Style): Pieces {
  for (const kv of kvs) yield keyAndValue(kv, style);
}

function* putPieces({ prevKv }: ResponseOf<'/etcdserverpb.KV/Put'>, _request: unknown, style: Style): Pieces {
  yield 'OK\n';
  if (prevKv !== null) yield keyAndValue(prevKv, style);
}

function* deletePieces(
  { deleted, prevKvs }: ResponseOf<'/etcdserverpb.KV/DeleteRange'>,
  _request: unknown,
  style: Style,
): Pieces {
  yield `${deleted}\n`;
  for (const kv of prevKvs) yield keyAndValue(kv, style);
}

/** Returns a line for each, with the bytes as they are. */
function keyAndValue({ key, value }: KeyValue, { isHex, isValueOnly }: Style): Uint8Array {
  const shown = (isValueOnly ? [value] : [key, value]).map((bytes) => (isHex ? hexEscaped(bytes) : bytes));
  return Buffer.concat(shown.flatMap((bytes) => [bytes, lineFeed]));
}

function lines(words: readonly string[]): string {
  return words.map((word) => `${word}\n`).join('');
}

function padded(id: bigint | undefined): string {
  return (id ?? 0n).toString(16).padStart(16);
}

/** The end of a range that has none. */
function isOpen(end: Uint8Array): boolean {
  return end.length === 1 && end[0] === 0;
}

function roleText(role: string, permissions: readonly Permission[]): string {
  const [read, write] = [0, 1];
  const allowed = (type: number) =>
    role === 'root' && permissions.length === 0
      ? '\t[, <open ended>\n'
      : permissions
          .filter(({ permType }) => permType === type || permType === 2)
          .map(permissionText)
          .join('');
  return `Role ${role}\nKV Read:\n${allowed(read)}KV Write:\n${allowed(write)}`;
}

function permissionText({ key, rangeEnd }: Permission): string {
  const from = textOfBytes(key);
  if (rangeEnd.length === 0) return `\t${from}\n`;
  const isPrefix = key.length > 0 && prefixEnd(key).equals(rangeEnd);
  return `\t${rangeName(from, rangeEnd)}${isPrefix ? ` (prefix ${from})` : ''}\n`;
}

function rangeName(from: string, end: Uint8Array): string {
  return isOpen(end) ? `[${from}, <open ended>` : `[${from}, ${textOfBytes(end)})`;
}
