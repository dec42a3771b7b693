/** etcdserverpb.Lease. Grants and revocations go through the log. The leader answers everything else. */
import { invariant } from '../../../base/assert.ts';
import type { Result } from '../../../base/result.ts';
import { type RpcError, rpcErrors, statusCode } from '../../../etcd/grpc/status.ts';
import {
  leaseGrantRequest,
  leaseGrantResponse,
  leaseLeasesResponse,
  leaseRevokeResponse,
} from '../../../etcd/proto/etcdserverpb-lease.ts';
import { encodeLeaseLife } from '../../../etcd/proto/lease-life.ts';
import { internalField } from '../../../etcd/proto/raft-internal.ts';
import { leaseCostBytes } from '../../apply/quota.ts';
import type { ApplyResponse } from '../../apply/response.ts';
import type { MemberApi } from '../../member/api.ts';
import { MethodCounters } from '../method-table.ts';
import { Admission } from './admission.ts';
import { ResponseHeaders } from './headers.ts';
import type { LeaderLoss } from './leader-loss.ts';
import { keepAliveStream } from './lease-keep-alive.ts';
import type { MethodRegistry } from './registry.ts';
import { always, unaryAdder } from './unary.ts';

/** Without `leaderLoss`, streams continue when the leader is lost, even if their clients require one. */
export function registerLease(
  server: MethodRegistry,
  member: MemberApi,
  admission = new Admission(member),
  leaderLoss: LeaderLoss | null = null,
): void {
  const addUnary = unaryAdder(server, admission);
  const headers = new ResponseHeaders(member);
  const { rights } = admission;
  addUnary('/etcdserverpb.Lease/LeaseGrant', {
    refuse: (call) => rights.refuseStranger(call),
    answer: ({ id: wanted, ttl }, call) => {
      if (member.refuseForSpace(leaseCostBytes, (error) => call.fail(error))) return;
      const request = { id: wanted === 0n ? member.leases.newId() : wanted, ttl };
      const answer = (outcome: Result<ApplyResponse, RpcError>): void => {
        if (!outcome.ok) {
          call.fail(outcome.error);
          return;
        }
        const applied = outcome.value;
        invariant(applied.type === 'leaseGrant', `a grant is not answered with ${applied.type}`);
        const header = headers.header(member.store.revision);
        call.respond(leaseGrantResponse.encode({ header, id: applied.id, ttl: applied.ttl, error: '' }));
      };
      rights.propose(call, internalField.leaseGrant, leaseGrantRequest.encode(request), answer);
    },
  });
  addUnary('/etcdserverpb.Lease/LeaseRevoke', {
    needsLatestUsers: always,
    refuse: (call) => rights.refuseStranger(call),
    answer: (_request, call, raw) => {
      const answer = (outcome: Result<ApplyResponse, RpcError>): void => {
        if (!outcome.ok) {
          call.fail(outcome.error);
          return;
        }
        const { value } = outcome;
        invariant(value.type === 'leaseRevoke', 'a revocation is answered with its revision');
        call.respond(leaseRevokeResponse.encode({ header: headers.header(value.revision) }));
      };
      rights.propose(call, internalField.leaseRevoke, raw, answer);
    },
  });
  server.addStream(
    '/etcdserverpb.Lease/LeaseKeepAlive',
    keepAliveStream(member, admission, headers, leaderLoss),
    // etcd takes every cancelled stream for one without a leader.
    { counters: new MethodCounters(true, statusCode.unavailable) },
  );
  addUnary('/etcdserverpb.Lease/LeaseTimeToLive', {
    refuse: (call, { id, keys }) =>
      rights.refuseStranger(call) ?? (keys ? rights.refuseLeasedKeys(call, 'read', id) : null),
    answer: (request, call) => {
      const { revision } = member.auth;
      const isWanted = () => !call.cancelled;
      member.leases.timeToLive(request, isWanted, (outcome) => {
        // The leader may have named keys that the user must no longer see.
        const isStale = request.keys && rights.count && member.auth.revision !== revision;
        if (!outcome.ok || isStale) {
          call.fail(outcome.ok ? rpcErrors.authOldRevision : outcome.error);
          return;
        }
        const life = outcome.value ?? { ttl: -1, grantedTtl: 0, packedKeys: [] };
        const header = headers.header(member.store.revision);
        call.respond(encodeLeaseLife({ header, id: request.id, ...life }));
      });
    },
  });
  addUnary('/etcdserverpb.Lease/LeaseLeases', {
    refuse: (call) => rights.refuseStranger(call) ?? rights.refuseLeasedKeys(call, 'read'),
    answer: (_request, call) =>
      member.leases.list((packed) => {
        const header = headers.header(member.store.revision);
        call.respond([leaseLeasesResponse.encode({ header, leases: [] }), ...packed]);
      }),
  });
}
