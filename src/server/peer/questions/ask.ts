/** Asks other members short questions over their peer ports, each with one request and one answer. */

import { errorText, isRefused } from '../dial-error.ts';
import { headerOf } from '../http-answers.ts';
import { answerTimeoutMs } from '../limits.ts';
import type { Requester } from '../requester.ts';

/** The largest answer that is read, unless the question sets another limit. */
const bodyBytesMax = 64 * 1024;

export interface PeerQuestion {
  readonly method: 'GET' | 'POST';
  /** One of the member's peer URLs. */
  readonly url: string;
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | Uint8Array;
  /** The time limit from the connection to the headers of the answer, or null for none. Default: that of the transport. */
  readonly timeoutMs?: number | null;
  /** Ends the question. There is no time limit then, not even for the connection, unless `timeoutMs` is given. */
  readonly signal?: AbortSignal;
  /** Called when the member announces that its answer will take time. */
  readonly onProcessing?: () => void;
  /** The largest answer in bytes. A longer one counts as a failure. */
  readonly answerBytesMax?: number;
  /**
   * Keeps the connection open, for frequent questions. Such a connection may be to a process that is gone. The question then fails, and
   * must be asked again.
   */
  readonly keepsConnection?: boolean;
}

export type PeerAnswer =
  | {
      readonly type: 'answered';
      readonly status: number;
      /** The value of its header, or an empty text. */
      readonly clusterId: string;
      readonly body: string;
      readonly bytes: Buffer;
    }
  /** `isRefused`: nothing is listening there. */
  | { readonly type: 'failed'; readonly error: string; readonly isRefused: boolean };

const faultErrors = { reset: 'connection reset by peer', timeout: 'i/o timeout' } as const;

/** Asks a member whose id is known, subject to the faults on the link with it. Never rejects. */
export async function askMember(requester: Requester, id: bigint, question: PeerQuestion): Promise<PeerAnswer> {
  const { clock, faults } = requester;
  const { signal, timeoutMs = signal === undefined ? answerTimeoutMs : null } = question;
  const limit = { deadlineMs: clock.monotonicMs() + (timeoutMs ?? Number.POSITIVE_INFINITY), signal };
  const sent = await faults.cross('outgoing', id, limit);
  if (sent !== 'passed') return { type: 'failed', error: faultErrors[sent], isRefused: false };
  const leftMs = Math.max(1, limit.deadlineMs - clock.monotonicMs());
  const answer = await askPeer(requester, timeoutMs === null ? question : { ...question, timeoutMs: leftMs });
  const received = await faults.cross('incoming', id, limit);
  return received === 'passed' ? answer : { type: 'failed', error: faultErrors[received], isRefused: false };
}

/** Never rejects. */
export function askPeer(requester: Requester, question: PeerQuestion): Promise<PeerAnswer> {
  const { method, url, path, headers = {}, timeoutMs, signal, onProcessing, answerBytesMax = bodyBytesMax } = question;
  const body = Buffer.from(question.body ?? '');
  return new Promise((done) => {
    const fail = (problem: unknown): void =>
      done({ type: 'failed', error: errorText(problem), isRefused: isRefused(problem) });
    const request = requester.request({
      method,
      url,
      path,
      headers: { ...headers, ...(body.length > 0 && { 'Content-Length': body.length }) },
      kind: question.keepsConnection === true ? 'pipeline' : 'stream',
      ...(timeoutMs !== undefined && { answerTimeoutMs: timeoutMs }),
      ...(signal !== undefined && { signal }),
    });
    if (onProcessing !== undefined) request.once('information', onProcessing);
    request.once('error', fail);
    request.once('response', (response) => {
      const chunks: Buffer[] = [];
      let length = 0;
      response.on('data', (chunk: Buffer) => {
        length += chunk.length;
        if (length > answerBytesMax) request.destroy(new Error(`the response is longer than ${answerBytesMax} bytes`));
        else chunks.push(chunk);
      });
      response.once('error', fail);
      response.once('end', () => {
        const bytes = Buffer.concat(chunks);
        const clusterId = headerOf(response, 'x-etcd-cluster-id');
        done({ type: 'answered', status: response.statusCode ?? 0, clusterId, body: bytes.toString('utf8'), bytes });
      });
    });
    request.end(body);
  });
}
