/** Prints answers as the protobuf messages that the server has sent. Pure. */

import { responseHeader } from '../../../../etcd/proto/etcdserverpb-header.ts';
import type { ResponseHeader } from '../../../../etcd/proto/etcdserverpb-kv.ts';
import { type MethodPath, messagesOf, type ResponseOf } from '../../../../etcd/proto/methods.ts';
import { exitCode, Failure } from '../../cobra/failure.ts';

/** Of these answers, etcdctl prints only the header, because that is all that its types can encode. */
const onlyHeader = new Set<MethodPath>([
  '/etcdserverpb.Lease/LeaseGrant',
  '/etcdserverpb.Lease/LeaseKeepAlive',
  '/etcdserverpb.Lease/LeaseTimeToLive',
  '/etcdserverpb.Lease/LeaseLeases',
]);

export function answerBytes<Path extends MethodPath>(path: Path, response: ResponseOf<Path>): Uint8Array {
  const { header = null } = response as { readonly header?: ResponseHeader | null }; // all answers with their own form have one
  if (path === '/etcdserverpb.Lease/LeaseRevoke') throw new Failure(exitCode.badFeature, notEncoded(header));
  if (!onlyHeader.has(path)) return messagesOf(path).response.encode(response);
  return header === null ? new Uint8Array(0) : responseHeader.encode(header);
}

/** Contains the header in the form that Go gives to messages. */
function notEncoded(header: ResponseHeader | null): string {
  const { clusterId = 0n, memberId = 0n, revision = 0, raftTerm = 0 } = header ?? {};
  const fields = Object.entries({ cluster_id: clusterId, member_id: memberId, revision, raft_term: raftTerm });
  const shown = fields.filter(([, value]) => Number(value) !== 0).map(([name, value]) => `${name}:${value} `);
  return `marshal unsupported for type clientv3.LeaseRevokeResponse ({${shown.join('')} {} [] 0})`;
}
