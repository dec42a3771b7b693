/** v3electionpb.Election. `src/server/concurrency` does the work. */
import { err, ok } from '../../../base/result.ts';
import { type RpcError, statusCode } from '../../../etcd/grpc/status.ts';
import { leaderRequest, leaderResponse } from '../../../etcd/proto/v3electionpb.ts';
import { campaign, leaderOf, observe, proclaim, resign } from '../../concurrency/election.ts';
import type { LocalServices } from '../local-services.ts';
import type { StreamCall } from '../stream-call.ts';
import type { Admission } from './admission.ts';
import type { LeaderLoss } from './leader-loss.ts';
import { MemberEtcd } from './member-etcd.ts';
import { recipeAdder } from './recipe.ts';
import type { MethodRegistry } from './registry.ts';
import { noRequest, streamDecodeError } from './unary.ts';

const missingLeader: RpcError = { code: statusCode.unknown, message: '"leader" field must be provided' };

export function registerElection(
  server: MethodRegistry,
  local: LocalServices,
  admission: Admission,
  leaderLoss: LeaderLoss,
): void {
  const addRecipe = recipeAdder(server, admission, local);
  addRecipe('/v3electionpb.Election/Campaign', (etcd, { name, lease, value }, signal) =>
    campaign(etcd, name, lease, value, signal),
  );
  addRecipe('/v3electionpb.Election/Proclaim', async (etcd, { leader, value }, signal) => {
    if (leader === null) return err(missingLeader);
    const header = await proclaim(etcd, leader, value, signal);
    return header.ok ? ok({ header: header.value }) : header;
  });
  addRecipe('/v3electionpb.Election/Leader', (etcd, { name }, signal) => leaderOf(etcd, name, signal));
  addRecipe('/v3electionpb.Election/Resign', async (etcd, { leader }) => {
    if (leader === null) return err(missingLeader);
    const header = await resign(etcd, leader);
    return header.ok ? ok({ header: header.value }) : header;
  });
  server.addStream('/v3electionpb.Election/Observe', (call) => {
    const refusal = admission.refuse('stream', call, false);
    if (refusal !== null) {
      call.fail(refusal);
      return;
    }
    const observer = new AbortController();
    const forget = leaderLoss.watch(call, () => observer.abort());
    call.onCancel(() => observer.abort());
    let isAsked = false;
    call.onMessage((message) => {
      // There is one request. As in etcd, others are ignored.
      if (isAsked) return;
      isAsked = true;
      try {
        const { name } = leaderRequest.decode(Buffer.from(message));
        void sendLeaders(new MemberEtcd(local, call), name, call, observer.signal).then(forget);
      } catch (error) {
        forget();
        call.fail(streamDecodeError(error));
      }
    });
    call.onHalfClose(() => {
      if (isAsked) return;
      forget();
      call.fail(noRequest);
    });
  });
}

/** Sends each leader. While the client reads slowly, the watch waits. */
async function sendLeaders(etcd: MemberEtcd, name: Uint8Array, call: StreamCall, signal: AbortSignal): Promise<void> {
  let drained = (): void => {};
  call.onDrain(() => drained());
  signal.addEventListener('abort', () => drained());
  for await (const leader of observe(etcd, name, signal)) {
    if (call.write(leaderResponse.encode(leader))) continue;
    await new Promise<void>((resolve) => {
      drained = resolve;
    });
  }
  call.end();
}
