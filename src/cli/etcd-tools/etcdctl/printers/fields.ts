/** Prints answers as lines of names and values. Pure. */

import { goQuote, goQuoteBytes } from '../../../../base/go/quote.ts';
import { alarmNames } from '../../../../etcd/alarms.ts';
import type { ResponseHeader } from '../../../../etcd/proto/etcdserverpb-kv.ts';
import type { ResponseOf } from '../../../../etcd/proto/methods.ts';
import type { KeyValue } from '../../../../etcd/proto/mvccpb.ts';
import type { AnswerPrinter, Pieces, Style } from './answer-printer.ts';
import { eventNames, hex16, nameOfValue, permissionNames, quoted } from './text.ts';

/** An answer of which only the header is shown. */
const onlyHeader = ({ header }: { readonly header: ResponseHeader | null }, _request: unknown, style: Style): string =>
  headerText(header, style);

export const fields: AnswerPrinter = {
  '/etcdserverpb.KV/Range': rangePieces,
  '/etcdserverpb.KV/Put': putPieces,
  '/etcdserverpb.KV/DeleteRange': deletePieces,
  *'/etcdserverpb.KV/Txn'({ header, succeeded, responses }, _request, style) {
    yield headerText(header, style) + line('Succeeded', succeeded);
    for (const { responseRange, responsePut, responseDeleteRange } of responses) {
      if (responseRange !== null) yield* rangePieces(responseRange, null, style);
      else if (responsePut !== null) yield* putPieces(responsePut, null, style);
      else if (responseDeleteRange !== null) yield* deletePieces(responseDeleteRange, null, style);
    }
  },
  *'/etcdserverpb.Watch/Watch'({ header, events }, _request, style) {
    yield headerText(header, style);
    for (const { type, kv, prevKv } of events) {
      yield line('Type', nameOfValue(eventNames, type));
      if (prevKv !== null) yield* keyValuePieces('Prev', prevKv, style);
      if (kv !== null) yield* keyValuePieces('', kv, style);
    }
  },

  '/etcdserverpb.Lease/LeaseGrant': ({ header, id, ttl }, _request, style) =>
    headerText(header, style) + leaseText(id, style) + line('TTL', ttl),
  '/etcdserverpb.Lease/LeaseRevoke': onlyHeader,
  '/etcdserverpb.Lease/LeaseKeepAlive': ({ header, id, ttl }, _request, style) =>
    headerText(header, style) + leaseText(id, style) + line('TTL', ttl),
  '/etcdserverpb.Lease/LeaseTimeToLive': ({ header, id, ttl, grantedTtl, keys }, _request, style) =>
    headerText(header, style) +
    leaseText(id, style) +
    line('TTL', ttl) +
    line('GrantedTTL', grantedTtl) +
    keys.map((key) => line('Key', quoted(key))).join(''),
  '/etcdserverpb.Lease/LeaseLeases': ({ header, leases }, _request, style) =>
    headerText(header, style) + leases.map(({ id }) => leaseText(id, style)).join(''),

  '/etcdserverpb.Cluster/MemberList': ({ header, members }, _request, style) => {
    const shown = members.map(
      ({ id, name, peerUrls, clientUrls, isLearner }) =>
        line('ID', idText(id, style)) +
        line('Name', goQuote(name)) +
        peerUrls.map((url) => line('PeerURL', goQuote(url))).join('') +
        clientUrls.map((url) => line('ClientURL', goQuote(url))).join('') +
        line('IsLearner', isLearner),
    );
    return headerText(header, style) + shown.map((member) => `${member}\n`).join('');
  },
  '/etcdserverpb.Maintenance/Alarm': ({ header, alarms }, _request, style) => {
    const shown = alarms.map(
      ({ memberId, alarm }) =>
        line('MemberID', idText(memberId, style)) + line('AlarmType', nameOfValue(alarmNames, alarm)),
    );
    return headerText(header, style) + shown.map((alarm) => `${alarm}\n`).join('');
  },

  '/etcdserverpb.Auth/UserAdd': onlyHeader,
  '/etcdserverpb.Auth/UserDelete': onlyHeader,
  '/etcdserverpb.Auth/UserChangePassword': onlyHeader,
  '/etcdserverpb.Auth/UserGrantRole': onlyHeader,
  '/etcdserverpb.Auth/UserRevokeRole': onlyHeader,
  '/etcdserverpb.Auth/RoleAdd': onlyHeader,
  '/etcdserverpb.Auth/RoleDelete': onlyHeader,
  '/etcdserverpb.Auth/RoleGrantPermission': onlyHeader,
  '/etcdserverpb.Auth/RoleRevokePermission': onlyHeader,
  '/etcdserverpb.Auth/RoleGet': ({ header, perm }, _request, style) => {
    const shown = perm.map(
      ({ permType, key, rangeEnd }) =>
        `"PermType" :  ${nameOfValue(permissionNames, permType)}\n` + // etcdctl writes two spaces
        line('Key', quoted(key)) +
        line('RangeEnd', quoted(rangeEnd)),
    );
    return headerText(header, style) + shown.join('');
  },
  '/etcdserverpb.Auth/RoleList': ({ header, roles }, _request, style) =>
    `${headerText(header, style)}"Roles" :${roles.map((role) => ` ${goQuote(role)}`).join('')}\n`,
};

export function line(name: string, value: string | number | bigint | boolean): string {
  return `"${name}" : ${value}\n`;
}

/** The revision is left out where there is none, as in answers about members. */
export function headerText(header: ResponseHeader | null, style: Style): string {
  const { clusterId = 0n, memberId = 0n, revision = 0, raftTerm = 0 } = header ?? {};
  return (
    line('ClusterID', idText(clusterId, style)) +
    line('MemberID', idText(memberId, style)) +
    (revision > 0 ? line('Revision', revision) : '') +
    line('RaftTerm', raftTerm)
  );
}

function idText(id: bigint, { isHex }: Style): string {
  return id.toString(isHex ? 16 : 10);
}

function leaseText(id: bigint, { isHex }: Style): string {
  return line('ID', isHex ? hex16(id) : id);
}

function* keyValuePieces(before: string, kv: KeyValue, { isHex }: Style): Pieces {
  yield line(`${before}Key`, quoted(kv.key)) +
    line(`${before}CreateRevision`, kv.createRevision) +
    line(`${before}ModRevision`, kv.modRevision) +
    line(`${before}Version`, kv.version) +
    `"${before}Value" : `;
  yield goQuoteBytes(kv.value);
  yield `\n${line(`${before}Lease`, isHex ? hex16(kv.lease) : kv.lease)}`;
}

function* rangePieces(
  { header, kvs, more, count }: ResponseOf<'/etcdserverpb.KV/Range'>,
  _request: unknown,
  style: Style,
): Pieces {
  yield headerText(header, style);
  for (const kv of kvs) yield* keyValuePieces('', kv, style);
  yield line('More', more) + line('Count', count);
}

function* putPieces({ header, prevKv }: ResponseOf<'/etcdserverpb.KV/Put'>, _request: unknown, style: Style): Pieces {
  yield headerText(header, style);
  if (prevKv !== null) yield* keyValuePieces('Prev', prevKv, style);
}

function* deletePieces(
  { header, deleted, prevKvs }: ResponseOf<'/etcdserverpb.KV/DeleteRange'>,
  _request: unknown,
  style: Style,
): Pieces {
  yield headerText(header, style) + line('Deleted', deleted);
  for (const kv of prevKvs) yield* keyValuePieces('Prev', kv, style);
}
