/** Answers the HTTP requests of peers that do not concern Raft (etcd server/etcdserver/api/etcdhttp). */
import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http';
import { rpcErrors } from '../../../etcd/grpc/status.ts';
import { formatId, parseId } from '../../cluster/ids.ts';
import { JsonError, parseJson } from '../../cluster/json.ts';
import type { LocalMember } from '../../member/member.ts';
import { allowMethod, answerError, answerNotFound } from '../http-answers.ts';
import { answerRenewal, answerRenewals, answerTimeToLive } from './lease-answers.ts';
import { internalLeasesPath, leasesPath } from './leases.ts';
import { answerPromotion } from './promotion.ts';
import { renewalsPath } from './renewal-batches.ts';

const promotePath = /^\/members\/promote\/([^/]*)$/;
/** The largest request for a hash. It usually has a few bytes. */
const bodyBytesMax = 64 * 1024;

export function peerRoutes(member: LocalMember): RequestListener {
  return (request, response) => {
    const path = (request.url ?? '').replace(/\?.*$/, '');
    const promote = promotePath.exec(path);
    if (promote !== null) answerPromotion(member, promote[1] ?? '', request, response);
    else if (path === '/members/hashkv') void answerHash(member, request, response);
    else if (path === leasesPath) void answerRenewal(member.leases.keeper, request, response);
    else if (path === renewalsPath) void answerRenewals(member.leases.keeper, request, response);
    else if (path === internalLeasesPath) void answerTimeToLive(member.leases.keeper, request, response);
    else if (path === '/downgrade/enabled') answerDowngrade(member, request, response);
    else answerNotFound(response);
  };
}

async function answerHash(member: LocalMember, request: IncomingMessage, response: ServerResponse): Promise<void> {
  if (!allowMethod(request, response, 'GET')) return;
  const asked = request.headers['x-etcd-cluster-id'];
  if (typeof asked === 'string' && asked !== '' && parseId(asked) !== member.clusterId) {
    answerError(response, 412, 'cluster ID mismatch');
    return;
  }
  const revision = revisionIn(await bodyOf(request));
  if (revision === null) {
    answerError(response, 400, 'error unmarshalling request');
    return;
  }
  member.hashKv(revision, (outcome) => {
    if (!outcome.ok) {
      // These are the store's own words, without the prefix of the API.
      answerError(response, 400, outcome.error.message.replace(/^etcdserver: /, ''));
      return;
    }
    const { hash, hashRevision, compactRevision, currentRevision } = outcome.value;
    response.setHeader('X-Etcd-Cluster-ID', formatId(member.clusterId));
    response.setHeader('Content-Type', 'application/json');
    response.end(
      `{"header":{"revision":${currentRevision}},"hash":${hash},"compact_revision":${compactRevision},"hash_revision":${hashRevision}}`,
    );
  });
}

function answerDowngrade(member: LocalMember, request: IncomingMessage, response: ServerResponse): void {
  if (!allowMethod(request, response, 'GET')) return;
  response.setHeader('X-Etcd-Cluster-ID', formatId(member.clusterId));
  // The member that asks may be the one that is missing for a quorum. It would then wait for an answer that cannot come before it has
  // joined.
  if (!member.isQuorumConnected()) {
    answerError(response, 500, `failed linearized read: ${rpcErrors.noLeader.message}`);
    return;
  }
  member.linearizableRead((error) => {
    if (error !== null) answerError(response, 500, `failed linearized read: ${error.message}`);
    else {
      response.setHeader('Content-Type', 'text/plain');
      response.end(String(member.membership.downgrade().enabled));
    }
  });
}

/** Parses `{"revision":N}`, where 0 means the current revision. Returns null for anything else. */
function revisionIn(body: string): number | null {
  try {
    const value = parseJson(body);
    if (typeof value !== 'object' || value === null || Array.isArray(value)) return null;
    const revision = Object.entries(value).find(([key]) => key === 'revision')?.[1] ?? 0;
    return typeof revision === 'number' && Number.isSafeInteger(revision) ? revision : null;
  } catch (error) {
    if (error instanceof JsonError) return null;
    throw error;
  }
}

async function bodyOf(request: IncomingMessage): Promise<string> {
  let body = '';
  for await (const chunk of request.setEncoding('utf8') as AsyncIterable<string>) {
    body += chunk;
    if (body.length > bodyBytesMax) break;
  }
  return body;
}
