/** The requests to the v2 store that a log may hold. Members write two kinds for themselves; all others are for keys of etcd 2. Pure. */
import { ProtoError } from '../../etcd/proto/codec.ts';
import type { V2Request } from '../../etcd/proto/etcdserverpb-v2.ts';
import { decodeLoggedRequest } from '../../etcd/proto/raft-internal.ts';
import { type Entry, entryType } from '../../etcd/proto/raftpb.ts';
import type { Release } from '../../etcd/releases.ts';
import { parseId } from './ids.ts';

export type V2Write =
  { readonly type: 'nothing' | 'version' } | { readonly type: 'attributes'; readonly memberId: bigint };

/** Returns what a member sets with this request, or null if it is one of a v2 client. */
export function v2WriteOf({ method, path }: V2Request): V2Write | null {
  // etcd 3.4 answers /health with such a read through the log. It loses no key, although etcd 3.6 refuses it too.
  if (method === 'QGET') return { type: 'nothing' };
  if (method !== 'PUT') return null;
  if (path === '/0/version') return { type: 'version' };
  const memberId = parseId(/^\/0\/members\/([0-9a-f]+)\/attributes$/.exec(path)?.[1] ?? '');
  return memberId === null ? null : { type: 'attributes', memberId };
}

/** The tags with which a v2 request begins: its id if it is bare, and its field in an InternalRaftRequest. */
const firstTags: readonly (number | undefined)[] = [0x08, 0x12];

/** Returns the first request of a v2 client among these entries, or null. Other entries are not even decoded. */
export function firstV2ClientRequest(entries: readonly Entry[]): V2Request | null {
  for (const { type, data } of entries) {
    if (type !== entryType.normal || data === null || !firstTags.includes(data[0])) continue;
    try {
      const { body } = decodeLoggedRequest(data);
      if (body.type === 'v2' && v2WriteOf(body.request) === null) return body.request;
    } catch (error) {
      // Whoever applies the entry reports that.
      if (!(error instanceof ProtoError)) throw error;
    }
  }
  return null;
}

/** Returns why a member cannot go on with such a request. It begins with etcd's words. */
export function v2KeysProblem({ method }: V2Request, { v2KeysText }: Release): string {
  const advice = 'with etcd 3.5, copy the v2 keys that you need, delete them all, and let it make a snapshot';
  return `${v2KeysText}: the log has a request of a v2 client (method ${JSON.stringify(method)}); ${advice}`;
}
