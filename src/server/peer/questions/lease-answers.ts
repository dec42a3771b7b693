/** Answers the questions that members of 3.4 to 3.6 ask a leader about leases over its peer port (leases.ts). */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { rpcErrors } from '../../../etcd/grpc/status.ts';
import { ProtoError } from '../../../etcd/proto/codec.ts';
import {
  leaseInternalRequest,
  leaseKeepAliveRequest,
  leaseKeepAliveResponse,
} from '../../../etcd/proto/etcdserverpb-lease.ts';
import { encodeLeaseInternal } from '../../../etcd/proto/lease-life.ts';
import { type LeaseAnswer, type LeaseKeeper, notPrimary } from '../../member/state/lease-keeper.ts';
import { answerError } from '../http-answers.ts';
import { leaseContentType } from './leases.ts';
import { renewAtOnce } from './renewal-batches.ts';

/** The largest request. It contains only ids. */
const requestBytesMax = 64 * 1024;

/** Answers a request to `leasesPath`. */
export async function answerRenewal(
  keeper: LeaseKeeper,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const asked = await messageIn(request, response, leaseKeepAliveRequest.decode);
  if (asked === null) return;
  keeper.renew(asked.id, (answer) => {
    if (answer.type === 'found')
      answerMessage(response, leaseKeepAliveResponse.encode({ header: null, id: asked.id, ttl: answer.value }));
    else answerFailure(response, answer, 400);
  });
}

/** Answers a request to `renewalsPath`. */
export async function answerRenewals(
  keeper: LeaseKeeper,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const ids = await messageIn(request, response, (bytes) => Buffer.from(bytes));
  if (ids !== null) answerMessage(response, renewAtOnce(keeper, ids));
}

/** Answers a request to `internalLeasesPath`. */
export async function answerTimeToLive(
  keeper: LeaseKeeper,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const asked = await messageIn(request, response, leaseInternalRequest.decode);
  if (asked === null) return;
  const question = asked.request ?? { id: 0n, keys: false };
  keeper.timeToLive(question, (answer) => {
    if (answer.type !== 'found') {
      answerFailure(response, answer, 500);
      return;
    }
    const header = { clusterId: 0n, memberId: 0n, revision: 0, raftTerm: 0 };
    const life = { header, id: question.id, ...answer.value };
    answerMessage(response, ...encodeLeaseInternal(life));
  });
}

/** Returns the decoded request. If it is invalid, this answers with the error and returns null. */
async function messageIn<T>(
  request: IncomingMessage,
  response: ServerResponse,
  decode: (bytes: Uint8Array) => T,
): Promise<T | null> {
  if (request.method !== 'POST') {
    answerError(response, 405, 'Method Not Allowed');
    return null;
  }
  try {
    return decode(await bodyOf(request));
  } catch (error) {
    if (error instanceof TooLarge) {
      // The rest of the request is not read, so the connection cannot be used again.
      response.setHeader('Connection', 'close');
      answerError(response, 413, 'request body too large');
    } else
      answerError(response, 400, error instanceof ProtoError ? 'error unmarshalling request' : 'error reading body');
    return null;
  }
}

class TooLarge extends Error {
  override readonly name = 'TooLarge';
}

async function bodyOf(request: IncomingMessage): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  // The answer needs the connection, also if the request is too large.
  const chunksOfRequest: AsyncIterable<Buffer> = request.iterator({ destroyOnReturn: false });
  for await (const chunk of chunksOfRequest) {
    bytes += chunk.length;
    if (bytes > requestBytesMax) throw new TooLarge(`the request is longer than ${requestBytesMax} bytes`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

function answerMessage(response: ServerResponse, ...parts: readonly Uint8Array[]): void {
  response.setHeader('Content-Type', leaseContentType);
  response.setHeader(
    'Content-Length',
    parts.reduce((sum, part) => sum + part.length, 0),
  );
  for (const part of parts) response.write(part);
  response.end();
}

function answerFailure(
  response: ServerResponse,
  answer: Exclude<LeaseAnswer<never>, { readonly type: 'found' }>,
  notPrimaryStatus: number,
): void {
  if (answer.type === 'notFound') answerError(response, 404, 'lease not found');
  else if (answer.type === 'notPrimary') answerError(response, notPrimaryStatus, notPrimary.message);
  else if (answer.error === rpcErrors.timeoutWaitAppliedIndex)
    answerError(response, 408, 'waiting for node to catch up its applied index has timed out');
  else answerError(response, 400, answer.error.message);
}
