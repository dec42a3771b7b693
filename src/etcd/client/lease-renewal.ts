/** Renews a lease once. */
import { err, ok, type Result } from '../../base/result.ts';
import { rpcErrors } from '../grpc/status.ts';
import type { LeaseKeepAliveResponse } from '../proto/etcdserverpb-lease.ts';
import { type CallFailure, serverFailure } from './call-failure.ts';
import { CallLimit } from './call-limit.ts';
import type { CallOptions, EtcdClient } from './etcd-client.ts';
import { isTransient, pauseBefore } from './retry.ts';
import { ServerStream } from './server-stream.ts';

/** Resolves to the answer, or to the reason why the lease could not be renewed: often, that it has ended. */
export async function renewOnce(
  client: EtcdClient,
  id: bigint,
  options: CallOptions = {},
): Promise<Result<LeaseKeepAliveResponse, CallFailure>> {
  const limit = new CallLimit(client.clock, options);
  const { channel, random } = client.caller;
  try {
    for (let attempt = 0; ; attempt++) {
      await limit.sleep(pauseBefore(attempt, channel.serverCount, random));
      const stream = new ServerStream(
        client,
        '/etcdserverpb.Lease/LeaseKeepAlive',
        { id },
        {
          ...options,
          timeoutMs: limit.remainingMs,
        },
      );
      for await (const answer of stream) {
        const { code, message } = rpcErrors.leaseNotFound;
        return answer.ttl > 0 ? ok(answer) : err(serverFailure(code, message));
      }
      const failure = stream.failure ?? limit.ended;
      if (failure !== null && !isTransient(failure)) return err(failure);
    }
  } finally {
    limit.release();
  }
}
