/** Sends the leader's database to a follower that is too far behind: one POST with the MsgSnap and the file. */

import { Readable } from 'node:stream';
import { err, ok, type Result } from '../../base/result.ts';
import { humanBytes } from '../../base/text/human-bytes.ts';
import { encodeMessage } from '../../etcd/proto/raftpb-message.ts';
import { formatId } from '../cluster/ids.ts';
import type { OutgoingSnapshot } from '../member/peers.ts';
import { memberRemovedText, type PeerContext, requestHeaders } from './context.ts';
import { errorText } from './dial-error.ts';
import { snapshotSilenceMs } from './limits.ts';
import type { PeerStatus } from './peer-status.ts';
import { readAnswer } from './pipeline.ts';
import type { UrlPicker } from './url-picker.ts';

/** Sends one snapshot and reports the outcome to Raft. `signal` cancels it. Never rejects. */
export async function sendSnapshot(
  context: PeerContext,
  snapshot: OutgoingSnapshot,
  picker: UrlPicker,
  status: PeerStatus,
  signal: AbortSignal,
): Promise<void> {
  const { to } = snapshot.message;
  const fields = {
    'snapshot-index': snapshot.message.snapshot?.metadata.index ?? 0,
    'remote-peer-id': formatId(to),
    bytes: snapshot.bytes,
    size: humanBytes(snapshot.bytes),
  };
  context.logger.info('sending database snapshot', fields);
  const url = picker.current;
  const posted = await post(context, snapshot, url, signal);
  if (signal.aborted) return;
  if (!posted.ok) {
    const failure = posted.error;
    context.logger.warn('failed to send database snapshot', { ...fields, error: failure });
    if (failure === memberRemovedText) context.raft.removedFromCluster();
    picker.skip(url);
    status.deactivate('post', 'sendMsgSnap', failure);
    context.lost(to);
    context.metrics.sentFailure(formatId(to));
    context.raft.reportSnapshot(to, false);
    return;
  }
  status.activate();
  context.raft.reportSnapshot(to, true);
  context.logger.info('sent database snapshot', fields);
  context.metrics.sentBytes(formatId(to), snapshot.bytes);
}

/** Succeeds when the peer has accepted the snapshot. */
function post(
  context: PeerContext,
  snapshot: OutgoingSnapshot,
  url: string,
  signal: AbortSignal,
): Promise<Result<void, string>> {
  return new Promise((resolve) => {
    const headers = { ...requestHeaders(context), 'Content-Type': 'application/octet-stream' };
    const request = context.requester.request({
      method: 'POST',
      url,
      path: '/raft/snapshot',
      headers,
      kind: 'pipeline',
      answerTimeoutMs: null,
    });
    const abort = (): void => {
      request.destroy(new Error('stopped'));
    };
    signal.addEventListener('abort', abort);
    const limit = () => context.clock.after(snapshotSilenceMs, () => request.destroy(new Error('i/o timeout')));
    let silence = limit();
    const taken = (): void => {
      silence.cancel();
      silence = limit();
    };
    const body = Readable.from(bodyOf(snapshot, taken), { objectMode: false });
    const settle = (result: Result<void, string>): void => {
      signal.removeEventListener('abort', abort);
      silence.cancel();
      body.destroy();
      if (!request.writableFinished) request.destroy(); // it was refused before everything was sent, so the connection cannot be reused
      resolve(result);
    };
    request.on('error', (problem) => settle(err(errorText(problem))));
    request.once('response', (response) => {
      readAnswer(response, (text) => settle(verdict(response.statusCode, response.statusMessage, text, url)));
    });
    body.once('error', (problem) => request.destroy(problem));
    body.pipe(request);
  });
}

function verdict(
  status: number | undefined,
  statusText: string | undefined,
  body: string,
  url: string,
): Result<void, string> {
  if (status === 204) return ok(undefined);
  if (status === 403) return err(memberRemovedText);
  if (status === 412) return err(body);
  return err(`unexpected http status ${statusText ?? ''} while posting to "${url}/raft/snapshot"`);
}

/** Calls `taken` whenever the connection has taken a part of the database. */
async function* bodyOf(snapshot: OutgoingSnapshot, taken: () => void): AsyncGenerator<Uint8Array> {
  const message = encodeMessage(snapshot.message);
  const length = Buffer.alloc(8);
  length.writeBigUInt64BE(BigInt(message.length));
  yield length;
  yield message;
  for await (const part of snapshot.database) {
    yield part;
    taken();
  }
}
