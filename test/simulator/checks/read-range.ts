import type { Result } from '../../../src/base/result.ts';
import type { RpcError } from '../../../src/etcd/grpc/status.ts';
import type { RangeRequest, RangeResponse } from '../../../src/etcd/proto/etcdserverpb-kv.ts';
import { defaultRelease } from '../../../src/etcd/releases.ts';
import { type RangeSource, toOptions, toResponse } from '../../../src/server/apply/range.ts';

/** Reads a range at once, however many keys it has. The member itself reads a long range in slices. */
export function readRange(source: RangeSource, request: RangeRequest): Result<RangeResponse, RpcError> {
  return toResponse(source.range(toOptions(request)), request, defaultRelease);
}
