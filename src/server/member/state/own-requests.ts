/** Requests that a member makes itself: alarms and due compactions. They go through the log like those of clients. */

import { err, ok, type Result } from '../../../base/result.ts';
import { rpcErrors } from '../../../etcd/grpc/status.ts';
import { compactionRequest } from '../../../etcd/proto/etcdserverpb-kv-tables.ts';
import { alarmAction, alarmRequest } from '../../../etcd/proto/etcdserverpb-maintenance.ts';
import { internalField } from '../../../etcd/proto/raft-internal.ts';
import type { MemberApi } from '../api.ts';

type Proposing = Pick<MemberApi, 'propose'>;

/** Raises an alarm for a member; 0n means that the member at fault is unknown. Calls back when the alarm is applied, or cannot be. */
export function raiseAlarm(member: Proposing, alarm: number, memberId: bigint, done: () => void): void {
  const raise = { action: alarmAction.activate, memberId, alarm };
  member.propose(internalField.alarm, alarmRequest.encode(raise), () => done());
}

/** Compacts to a revision. It is not an error if that revision is compacted already. */
export function compactTo(member: Proposing, revision: number): Promise<Result<void, string>> {
  const request = compactionRequest.encode({ revision, physical: false });
  return new Promise((done) =>
    member.propose(internalField.compaction, request, (outcome) =>
      done(outcome.ok || outcome.error === rpcErrors.compacted ? ok(undefined) : err(outcome.error.message)),
    ),
  );
}
