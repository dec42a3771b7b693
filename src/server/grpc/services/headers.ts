/** The headers of responses. They contain this member's ids and the current term, and the revision of each answer. */
import type { ResponseHeader } from '../../../etcd/proto/etcdserverpb-kv.ts';
import { encodeHeaderIds, type HeaderOrigin } from '../../../etcd/proto/etcdserverpb-kv-responses.ts';
import type { MemberApi } from '../../member/api.ts';

export class ResponseHeaders {
  readonly #member: MemberApi;
  #last: HeaderOrigin;

  constructor(member: MemberApi) {
    this.#member = member;
    this.#last = { ids: encodeHeaderIds(member.clusterId, member.memberId), raftTerm: member.raftTerm() };
  }

  /** Returns the header for the KV encoders, whose responses contain their own revision. It is the same object until the term changes. */
  origin(): HeaderOrigin {
    const raftTerm = this.#member.raftTerm();
    if (raftTerm !== this.#last.raftTerm) this.#last = { ids: this.#last.ids, raftTerm };
    return this.#last;
  }

  /** Returns the header of any other response. Revision 0 is omitted: the Cluster service answers without one. */
  header(revision: number): ResponseHeader {
    const { clusterId, memberId } = this.#member;
    return { clusterId, memberId, revision, raftTerm: this.#member.raftTerm() };
  }
}
