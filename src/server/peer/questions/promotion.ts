/** Promotes a learner. Only the leader can decide on that, so other members ask it over its peer port. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { type Caller, RevocableCaller } from '../../../base/async/caller.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import { type RpcError, rpcErrors, statusCode } from '../../../etcd/grpc/status.ts';
import { formatId } from '../../cluster/ids.ts';
import { JsonError } from '../../cluster/json.ts';
import { type MemberRecord, membersJson, parseMembers } from '../../cluster/member.ts';
import type { LocalMember } from '../../member/member.ts';
import { allowMethod, answerError, headerOf } from '../http-answers.ts';
import type { Requester } from '../requester.ts';
import { askMember } from './ask.ts';

/** The asking member distinguishes these answers by their texts. etcd's own handler gives the first three. */
const promotionFailures = new Map<RpcError, { readonly status: number; readonly text: string }>([
  [rpcErrors.memberNotFound, { status: 404, text: 'membership: ID not found' }],
  [rpcErrors.memberNotLearner, { status: 412, text: 'membership: can only promote a learner member' }],
  [
    rpcErrors.learnerNotReady,
    { status: 412, text: 'etcdserver: can only promote a learner member which is in sync with leader' },
  ],
  [rpcErrors.invalidAuthToken, { status: 500, text: rpcErrors.invalidAuthToken.message }],
  [rpcErrors.authOldRevision, { status: 500, text: rpcErrors.authOldRevision.message }],
  [rpcErrors.userEmpty, { status: 500, text: rpcErrors.userEmpty.message }],
]);

/** Answers a request for a promotion. `digits` is the learner's id in the path. */
export function answerPromotion(
  member: LocalMember,
  digits: string,
  request: IncomingMessage,
  response: ServerResponse,
): void {
  if (!allowMethod(request, response, 'POST')) return;
  if (!/^[0-9]+$/.test(digits) || BigInt(digits) >= 1n << 64n) {
    answerError(response, 404, `member ${digits} not found in cluster`);
    return;
  }
  // The member that asks closes its connection when its client has given up.
  const asker = new RevocableCaller();
  response.once('close', () => {
    if (!response.writableEnded) asker.giveUp();
  });
  void member.promoteHere(BigInt(digits), headerOf(request, 'authorization'), asker).then((outcome) => {
    response.setHeader('X-Etcd-Cluster-ID', formatId(member.clusterId));
    if (outcome.ok) {
      response.setHeader('Content-Type', 'application/json');
      response.end(membersJson(outcome.value));
      return;
    }
    const failure = promotionFailures.get(outcome.error) ?? { status: 500, text: outcome.error.message };
    answerError(response, failure.status, failure.text);
  });
}

/**
 * Asks a leader to promote a learner. `token` is that of the client who wants this. Only the caller limits the time for the answer, because
 * a second question about the same learner would fail once the first one has succeeded.
 */
export async function promoteAt(
  requester: Requester,
  leader: MemberRecord,
  id: bigint,
  token: string | null,
  caller: Caller,
): Promise<Result<readonly MemberRecord[], RpcError>> {
  const headers = token === null ? {} : { Authorization: token };
  const over = new AbortController();
  const { signal } = over;
  caller.tellOfCancel({ callCancelled: () => over.abort() });
  let failure: RpcError = rpcErrors.noLeader;
  for (const url of leader.peerUrls) {
    if (signal.aborted) break;
    const question = { method: 'POST', url, path: `/members/promote/${id}`, headers, signal, timeoutMs: null } as const;
    const answer = await askMember(requester, leader.id, question);
    if (answer.type === 'failed') continue;
    if (answer.status === 200) {
      try {
        return ok(parseMembers(answer.body));
      } catch (error) {
        if (!(error instanceof JsonError)) throw error;
      }
    }
    failure = promotionError(answer.status, answer.body);
  }
  return err(failure);
}

function promotionError(status: number, body: string): RpcError {
  for (const [error, { status: of, text }] of [...promotionFailures].reverse())
    if (of === status && body.includes(text)) return error;
  if (status === 408) return rpcErrors.timeout;
  return { code: statusCode.unknown, message: `member promote: unknown error(${body.trim()})` };
}
