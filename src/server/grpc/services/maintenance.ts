/** etcdserverpb.Maintenance: this member's status, its hashes, and the cluster's alarms. */

import { invariant } from '../../../base/assert.ts';
import type { Caller } from '../../../base/async/caller.ts';
import { err, type Result } from '../../../base/result.ts';
import { type RpcError, rpcErrors, statusCode } from '../../../etcd/grpc/status.ts';
import {
  alarmAction,
  alarmMember,
  alarmResponse,
  defragmentResponse,
  downgradeAction,
  downgradeResponse,
  hashKvResponse,
  hashResponse,
  moveLeaderResponse,
  type StatusResponse,
  statusResponse,
} from '../../../etcd/proto/etcdserverpb-maintenance.ts';
import { internalField } from '../../../etcd/proto/raft-internal.ts';
import { printText } from '../../../etcd/proto/text.ts';
import { defaultQuotaBytes } from '../../apply/quota.ts';
import type { ApplyResponse } from '../../apply/response.ts';
import type { MemberApi } from '../../member/api.ts';
import type { UnaryCall } from '../unary-call.ts';
import { Admission } from './admission.ts';
import { ResponseHeaders } from './headers.ts';
import type { MethodRegistry } from './registry.ts';
import { type SnapshotEvents, snapshotStream } from './snapshot-stream.ts';
import { always, unaryAdder } from './unary.ts';

/** Events that an operator may want to know about. */
export interface MaintenanceEvents extends SnapshotEvents {
  defragmenting(): void;
  /** Also called if it has failed. */
  defragmented(): void;
}

const unheard: MaintenanceEvents = {
  defragmenting: () => {},
  defragmented: () => {},
  sendingSnapshot: () => {},
  sentSnapshot: () => {},
};

export function registerMaintenance(
  server: MethodRegistry,
  member: MemberApi,
  admission = new Admission(member),
  events = unheard,
): void {
  const addUnary = unaryAdder(server, admission);
  const headers = new ResponseHeaders(member);
  const { rights } = admission;
  const refuse = (call: UnaryCall): RpcError | null => rights.refuseAllButRoot(call);
  addUnary('/etcdserverpb.Maintenance/Status', {
    refuse: member.release.statusIsFor === 'root' ? refuse : (call) => rights.refuseStranger(call),
    learnerMayAnswer: () => true,
    answer: (_request, call) => {
      const header = headers.header(member.store.revision);
      call.respond(statusResponse.encode({ header, ...statusOf(member) }));
    },
  });
  addUnary('/etcdserverpb.Maintenance/Hash', {
    refuse,
    answer: (_request, call) =>
      member.hash((outcome) => {
        if (!outcome.ok) call.fail(outcome.error);
        else {
          const { hash, revision } = outcome.value;
          call.respond(hashResponse.encode({ header: headers.header(revision), hash }));
        }
      }),
  });
  addUnary('/etcdserverpb.Maintenance/HashKV', {
    refuse,
    answer: (request, call) =>
      member.hashKv(request.revision, (outcome) => {
        if (!outcome.ok) call.fail(outcome.error);
        else {
          const { currentRevision, ...hashed } = outcome.value;
          call.respond(hashKvResponse.encode({ header: headers.header(currentRevision), ...hashed }));
        }
      }),
  });
  server.addStream('/etcdserverpb.Maintenance/Snapshot', snapshotStream(member, admission, events), {
    endsByItself: true,
  });
  addUnary('/etcdserverpb.Maintenance/Defragment', {
    refuse,
    answer: (_request, call) => {
      events.defragmenting();
      void member.defragment().then((outcome) => {
        events.defragmented();
        if (outcome.ok) call.respond(defragmentResponse.encode({ header: null }));
        else call.fail(outcome.error);
      });
    },
  });
  addUnary('/etcdserverpb.Maintenance/MoveLeader', {
    refuse,
    answer: ({ targetId }, call) => {
      void member.moveLeader(targetId, call).then((outcome) => {
        if (outcome.ok) call.respond(moveLeaderResponse.encode({ header: null }));
        else call.fail(outcome.error);
      });
    },
  });
  addUnary('/etcdserverpb.Maintenance/Downgrade', {
    needsLatestUsers: always,
    refuse,
    answer: ({ action, version }, call) => {
      void changeDowngrade(member, action, version, call).then((outcome) => {
        if (outcome.ok) {
          const header = headers.header(member.store.revision);
          call.respond(downgradeResponse.encode({ header, version: outcome.value }));
        } else call.fail(outcome.error);
      });
    },
  });
  addUnary('/etcdserverpb.Maintenance/Alarm', {
    needsLatestUsers: ({ action }) => action !== alarmAction.get,
    refuse: (call, { action }) => (action === alarmAction.get ? rights.refuseStranger(call) : refuse(call)),
    answer: (request, call, raw) => {
      // This is checked before the request reaches the log, because real members exit when they apply an unknown action.
      if (request.action < alarmAction.get || request.action > alarmAction.deactivate) {
        call.fail({
          code: statusCode.invalidArgument,
          message: `etcdserver: unknown alarm action ${request.action}`,
        });
        return;
      }
      const answer = (outcome: Result<ApplyResponse, RpcError>): void => {
        if (!outcome.ok) {
          call.fail(outcome.error);
          return;
        }
        const applied = outcome.value;
        invariant(applied.type === 'alarm', `an alarm request is not answered with ${applied.type}`);
        const header = headers.header(member.store.revision);
        call.respond(alarmResponse.encode({ header, alarms: applied.alarms }));
      };
      rights.propose(call, internalField.alarm, raw, answer);
    },
  });
}

async function changeDowngrade(
  member: MemberApi,
  action: number,
  version: string,
  caller: Caller,
): Promise<Result<string, RpcError>> {
  switch (action) {
    case downgradeAction.validate:
      return member.validateDowngrade(version);
    case downgradeAction.enable:
      return member.enableDowngrade(version, caller);
    case downgradeAction.cancel:
      return member.cancelDowngrade(caller);
    default:
      return err(rpcErrors.unknownMethod);
  }
}

function statusOf(member: MemberApi): Omit<StatusResponse, 'header'> {
  const { version, tellsDefaultQuota, padsAlarms } = member.release;
  const alarms = member.alarms().map((alarm) => printText(alarmMember, alarm));
  const leader = member.leaderId();
  const size = member.databaseSize();
  return {
    version,
    dbSize: size.total,
    leader,
    raftIndex: member.committedIndex(),
    raftTerm: member.raftTerm(),
    raftAppliedIndex: member.appliedIndex(),
    errors: [
      ...(leader === 0n ? [rpcErrors.noLeader.message] : []),
      ...(padsAlarms ? alarms : alarms.map((text) => text.trimEnd())),
    ],
    dbSizeInUse: size.inUse,
    isLearner: member.isLearner(),
    storageVersion: member.storageVersion(),
    dbSizeQuota: tellsDefaultQuota && size.quota === 0 ? defaultQuotaBytes : size.quota,
    downgradeInfo: member.downgrade(),
  };
}
