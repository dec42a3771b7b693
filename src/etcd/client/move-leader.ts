/** Calls Maintenance.MoveLeader of any etcd over gRPC. */

import { err, ok, type Result } from '../../base/result.ts';
import type { MemberEndpoint } from '../member-endpoint.ts';
import { moveLeaderRequest } from '../proto/etcdserverpb-maintenance.ts';
import { MemberCalls } from './member-calls.ts';

/** Asks the leader to hand leadership to a member (an id in hex). Resolves when it has done so. The error is the etcd's. */
export async function moveLeader(leader: MemberEndpoint, to: string, timeoutMs: number): Promise<Result<void, string>> {
  const connection = new MemberCalls(leader);
  const request = moveLeaderRequest.encode({ targetId: BigInt(`0x${to}`) });
  const answer = await connection.call('/etcdserverpb.Maintenance/MoveLeader', request, timeoutMs);
  connection.close();
  return answer.ok ? ok(undefined) : err(answer.error.text);
}
