/** Maintenance.Snapshot: sends the database in pieces, followed by its SHA-256. */
import { createHash } from 'node:crypto';
import { statusCode } from '../../../etcd/grpc/status.ts';
import { snapshotRequest, snapshotResponseParts } from '../../../etcd/proto/etcdserverpb-maintenance.ts';
import type { MemberApi } from '../../member/api.ts';
import type { StreamCall, StreamHandler } from '../stream-call.ts';
import type { Admission } from './admission.ts';
import { noRequest, streamDecodeError } from './unary.ts';

/** The number of bytes of the database in one message, as in etcd. */
const blobBytes = 32 * 1024;

/** Is told of each snapshot, with its size and its version. */
export interface SnapshotEvents {
  sendingSnapshot(bytes: number, version: string): void;
  sentSnapshot(bytes: number, version: string): void;
}

export function snapshotStream(member: MemberApi, admission: Admission, events: SnapshotEvents): StreamHandler {
  return (call) => {
    const refusal = admission.refuse('stream', call, true);
    if (refusal !== null) {
      call.fail(refusal);
      return;
    }
    let began = false;
    call.onMessage((message) => {
      try {
        snapshotRequest.decode(message);
      } catch (error) {
        call.fail(streamDecodeError(error));
        return;
      }
      const refusal = admission.rights.refuseAllButRoot(call);
      if (refusal !== null) call.fail(refusal);
      else if (!began) {
        began = true;
        void send(member, call, events);
      }
    });
    call.onHalfClose(() => {
      if (!began) call.fail(noRequest);
    });
    admission.rights.holdUntilKnown(call);
  };
}

async function send(member: MemberApi, call: StreamCall, events: SnapshotEvents): Promise<void> {
  let isCancelled = false;
  let resume = (): void => {};
  call.onDrain(() => resume());
  call.onCancel(() => {
    isCancelled = true;
    resume();
  });
  try {
    const version = member.notedStorageVersion();
    const snapshot = await member.snapshot();
    events.sendingSnapshot(snapshot.bytes, version);
    try {
      const hash = createHash('sha256');
      let left = snapshot.bytes;
      for await (const chunk of snapshot.chunks()) {
        hash.update(chunk);
        for (let from = 0; from < chunk.length; from += blobBytes) {
          if (isCancelled) return;
          const blob = chunk.subarray(from, from + blobBytes);
          left -= blob.length;
          if (call.writeParts(snapshotResponseParts(left, blob, version)) || isCancelled) continue;
          await new Promise<void>((done) => {
            resume = done;
          });
        }
      }
      call.writeParts(snapshotResponseParts(0, hash.digest(), version));
      call.end();
      events.sentSnapshot(snapshot.bytes, version);
    } finally {
      snapshot.release();
    }
  } catch (error) {
    call.fail({ code: statusCode.unknown, message: error instanceof Error ? error.message : String(error) });
  }
}
