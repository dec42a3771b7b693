/** etcdserverpb.Cluster: lists and changes the members. The headers of this service's responses contain no revision. */
import type { Result } from '../../../base/result.ts';
import { type RpcError, rpcErrors } from '../../../etcd/grpc/status.ts';
import {
  memberAddResponse,
  memberListResponse,
  memberPromoteResponse,
  memberRemoveResponse,
  memberUpdateResponse,
} from '../../../etcd/proto/etcdserverpb-cluster.ts';
import type { MemberRecord } from '../../cluster/member.ts';
import { parsePeerUrls } from '../../cluster/peer-urls.ts';
import type { MemberApi } from '../../member/api.ts';
import type { UnaryCall } from '../unary-call.ts';
import { Admission } from './admission.ts';
import { tokenOf } from './caller-rights.ts';
import { ResponseHeaders } from './headers.ts';
import type { MethodRegistry } from './registry.ts';
import { always, unaryAdder } from './unary.ts';

/** The most characters of all peer URLs of a member. They are parsed and sorted before anybody asks who the caller is. */
const urlCharsMax = 8192;

export function registerCluster(server: MethodRegistry, member: MemberApi, admission = new Admission(member)): void {
  const addUnary = unaryAdder(server, admission);
  const headers = new ResponseHeaders(member);
  const { rights } = admission;
  const answerList = (call: UnaryCall): void => {
    call.respond(memberListResponse.encode({ header: headers.header(0), members: member.members() }));
  };
  addUnary('/etcdserverpb.Cluster/MemberList', {
    refuse: (call) => rights.refuseStranger(call),
    answer: (request, call) => {
      if (!request.linearizable) {
        answerList(call);
        return;
      }
      member.linearizableRead((error) => {
        if (error === null) answerList(call);
        else call.fail(error);
      });
    },
  });
  const answerMembers = (
    call: UnaryCall,
    change: Promise<Result<readonly MemberRecord[], RpcError>>,
    response: {
      encode(message: { header: ReturnType<ResponseHeaders['header']>; members: MemberRecord[] }): Uint8Array;
    },
  ): void => {
    void change.then((outcome) => {
      if (outcome.ok) call.respond(response.encode({ header: headers.header(0), members: [...outcome.value] }));
      else call.fail(outcome.error);
    });
  };
  // A member without a leader cannot catch up. It answers at once that the cluster is unhealthy.
  const hasLeader = (): boolean => member.leaderId() !== 0n;
  const refuseUrls = (call: UnaryCall, { peerUrls }: { readonly peerUrls: readonly string[] }): RpcError | null =>
    peerUrls.join().length <= urlCharsMax && parsePeerUrls(peerUrls).ok
      ? rights.refuseAllButRoot(call)
      : rpcErrors.memberBadUrls;
  addUnary('/etcdserverpb.Cluster/MemberAdd', {
    needsLatestUsers: hasLeader,
    refuse: refuseUrls,
    answer: ({ peerUrls, isLearner }, call) => {
      const urls = parsePeerUrls(peerUrls);
      if (!urls.ok) {
        call.fail(rpcErrors.memberBadUrls);
        return;
      }
      void member.addMember(urls.value, isLearner, call).then((outcome) => {
        if (outcome.ok) call.respond(memberAddResponse.encode({ header: headers.header(0), ...outcome.value }));
        else call.fail(outcome.error);
      });
    },
  });
  addUnary('/etcdserverpb.Cluster/MemberRemove', {
    needsLatestUsers: hasLeader,
    refuse: (call) => rights.refuseAllButRoot(call),
    answer: ({ id }, call) => answerMembers(call, member.removeMember(id, call), memberRemoveResponse),
  });
  addUnary('/etcdserverpb.Cluster/MemberUpdate', {
    needsLatestUsers: always,
    refuse: refuseUrls,
    answer: ({ id, peerUrls }, call) =>
      answerMembers(call, member.updateMember(id, peerUrls, call), memberUpdateResponse),
  });
  addUnary('/etcdserverpb.Cluster/MemberPromote', {
    refuse: (call) => rights.refuseAllButRoot(call),
    answer: ({ id }, call) => answerMembers(call, member.promoteMember(id, call, tokenOf(call)), memberPromoteResponse),
  });
}
