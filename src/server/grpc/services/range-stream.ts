/**
 * KV.RangeStream: answers a range in chunks. Merged, they are the answer of Range at the revision at which the call began. Only the last has
 * the header, `count` and `more`.
 *
 * The store keeps nothing for a client that does not read: a compaction past the call's revision ends it with an error, as in etcd.
 */

import { RevocableCaller } from '../../../base/async/caller.ts';
import type { Work } from '../../../base/async/work.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import { type RpcError, statusCode } from '../../../etcd/grpc/status.ts';
import { ProtoError } from '../../../etcd/proto/codec.ts';
import { type RangeRequest, sortOrder, sortTarget } from '../../../etcd/proto/etcdserverpb-kv.ts';
import { encodeRangeStreamResponse } from '../../../etcd/proto/etcdserverpb-kv-responses.ts';
import { rangeRequest } from '../../../etcd/proto/etcdserverpb-kv-tables.ts';
import { checkRange } from '../../apply/check-request.ts';
import { hasFilter } from '../../apply/range.ts';
import { RangeChunks } from '../../apply/range-chunks.ts';
import type { MemberApi } from '../../member/api.ts';
import type { KvStore } from '../../mvcc/store.ts';
import type { StreamCall, StreamHandler } from '../stream-call.ts';
import type { Admission } from './admission.ts';
import type { CallerRights } from './caller-rights.ts';
import { ResponseHeaders } from './headers.ts';
import type { RangeTimer } from './range-timer.ts';
import { noRequest, streamDecodeError } from './unary.ts';

interface RangeStreamPorts {
  readonly member: MemberApi;
  readonly rights: CallerRights;
  readonly headers: ResponseHeaders;
  readonly ranges: RangeTimer;
}

export function rangeStream(member: MemberApi, admission: Admission, ranges: RangeTimer): StreamHandler {
  const ports = { member, rights: admission.rights, headers: new ResponseHeaders(member), ranges };
  return (call) => {
    const refusal = admission.refuse('stream', call, false);
    if (refusal !== null) {
      call.fail(refusal);
      return;
    }
    let began = false;
    call.onMessage((message) => {
      if (began) return;
      began = true;
      const request = checkedRequest(message);
      if (request.ok) new RangeCall(ports, call, request.value).begin();
      else call.fail(request.error);
    });
    call.onHalfClose(() => {
      if (!began) call.fail(noRequest);
    });
    admission.rights.holdUntilKnown(call);
  };
}

function checkedRequest(message: Uint8Array): Result<RangeRequest, RpcError> {
  let request: RangeRequest;
  try {
    // The bytes of a message are valid only while its handler runs.
    request = rangeRequest.decode(Buffer.from(message));
  } catch (error) {
    return err(streamDecodeError(error));
  }
  const refusal = checkRange(request);
  if (refusal !== null) return err(refusal);
  const isAscendingKeys = request.sortOrder === sortOrder.ascend && request.sortTarget === sortTarget.key;
  if (request.sortOrder !== sortOrder.none && !isAscendingKeys)
    return err({ code: statusCode.unimplemented, message: 'RangeStream does not support custom sort orders' });
  if (hasFilter(request))
    return err({ code: statusCode.unimplemented, message: 'RangeStream does not support revision filters' });
  return ok(request);
}

class RangeCall {
  readonly #ports: RangeStreamPorts;
  readonly #call: StreamCall;
  readonly #request: RangeRequest;
  readonly #chunks: RangeChunks;
  /** The auth revision at which the caller was last found to have the permission, or null. */
  #permittedAt: number | null = null;
  /** Stands for the call during one read. A long call has many reads, whose listeners would pile up on it. */
  #reader = new RevocableCaller();

  constructor(ports: RangeStreamPorts, call: StreamCall, request: RangeRequest) {
    this.#ports = ports;
    this.#call = call;
    this.#request = request;
    this.#chunks = new RangeChunks(request, ports.member.maxRequestBytes, ports.member.release);
  }

  begin(): void {
    const call = this.#call;
    call.onCancel(() => this.#reader.giveUp());
    call.onDrain(() => this.#send());
    if (this.#request.serializable) this.#send();
    else this.#ports.member.linearizableRead((error) => (error === null ? this.#send() : call.fail(error)));
  }

  #send(): void {
    const call = this.#call;
    if (call.cancelled) return;
    this.#reader = new RevocableCaller();
    this.#ports.member.read(
      (store) => this.#sendUntilFull(store),
      this.#reader,
      (outcome) => {
        if (!outcome.ok) call.fail(outcome.error);
        else if (outcome.value === 'complete') call.end();
      },
    );
  }

  *#sendUntilFull(store: KvStore): Work<Result<'complete' | 'full', RpcError>> {
    const { headers, ranges } = this.#ports;
    for (;;) {
      const forbidden = this.#refusal();
      if (forbidden !== null) return err(forbidden);
      const end = ranges.beginLong();
      const chunk = yield* this.#chunks.next(store);
      end(chunk.ok);
      // The user may have lost the permission while the chunk was read.
      const lost = this.#refusal();
      if (lost !== null) return err(lost);
      if (!chunk.ok) return chunk;
      let hasRoom: boolean;
      try {
        hasRoom = this.#call.writeParts(encodeRangeStreamResponse(chunk.value, headers.origin()));
      } catch (error) {
        if (!(error instanceof ProtoError)) throw error;
        return err({ code: statusCode.resourceExhausted, message: `grpc: ${error.message}` });
      }
      if (chunk.value.header !== null) return ok('complete');
      if (!hasRoom) return ok('full');
      yield;
    }
  }

  /** Returns why the caller may not read the range, or null. It is checked again whenever users or roles have changed. */
  #refusal(): RpcError | null {
    const { member, rights } = this.#ports;
    if (this.#permittedAt === member.auth.revision) return null;
    const refusal = rights.refuseRead(this.#call, this.#request.key, this.#request.rangeEnd);
    if (refusal === null) this.#permittedAt = member.auth.revision;
    return refusal;
  }
}
