/** Asks the other members for the hash of their keys up to a revision, over their peer ports (etcd server/etcdserver/corrupt.go). */
import { err, ok, type Result } from '../../../base/result.ts';
import { formatId } from '../../cluster/ids.ts';
import { JsonError, type JsonValue, parseJson } from '../../cluster/json.ts';
import type { MemberRecord } from '../../cluster/member.ts';
import type { KvHashReport } from '../../member/api.ts';
import type { HashQuestion, PeerHash, PeerHashError } from '../../member/peers.ts';
import type { StructuredLogger } from '../logger.ts';
import type { Requester } from '../requester.ts';
import { askMember, type PeerAnswer } from './ask.ts';

/** Returns the answer of each member, in the same order. As in etcd, the members are asked one after another. Never rejects. */
export async function fetchHashes(
  requester: Requester,
  members: readonly MemberRecord[],
  question: HashQuestion,
  logger: StructuredLogger,
): Promise<readonly PeerHash[]> {
  const hashes: PeerHash[] = [];
  for (const { id, peerUrls } of members) {
    if (peerUrls.length === 0) continue;
    hashes.push({ id, endpoints: peerUrls, answer: await fetchHash(requester, id, peerUrls, question, logger) });
  }
  return hashes;
}

async function fetchHash(
  requester: Requester,
  id: bigint,
  urls: readonly string[],
  question: HashQuestion,
  logger: StructuredLogger,
): Promise<Result<KvHashReport, PeerHashError>> {
  const { localId, clusterId, revision, timeoutMs } = question;
  const headers = { 'Content-Type': 'application/json', 'X-Etcd-Cluster-ID': formatId(clusterId) };
  const body = revision === 0 ? '{}' : `{"revision":${revision}}`;
  let failure: PeerHashError = 'failed';
  for (const url of urls) {
    const answer = await askMember(requester, id, {
      method: 'GET',
      url,
      path: '/members/hashkv',
      headers,
      body,
      timeoutMs,
    });
    const hash = answer.type === 'answered' && answer.status === 200 ? parseHash(answer.body) : null;
    if (hash !== null) return ok(hash);
    failure = failureIn(answer);
    logger.warn('failed hash kv request', {
      'local-member-id': formatId(localId),
      'requested-revision': revision,
      'remote-peer-endpoint': url,
      error: answer.type === 'failed' ? answer.error : answer.body.trim(),
    });
  }
  return err(failure);
}

/** Recognises etcd's error texts. */
function failureIn(answer: PeerAnswer): PeerHashError {
  if (answer.type === 'failed') return 'failed';
  if (answer.status === 400 && answer.body.includes('mvcc: required revision has been compacted')) return 'compacted';
  if (answer.status === 400 && answer.body.includes('mvcc: required revision is a future revision')) return 'future';
  if (answer.status === 412 && answer.body.includes('cluster ID mismatch')) return 'clusterIdMismatch';
  return 'failed';
}

/** Parses an etcdserverpb.HashKVResponse as Go prints it, without fields that are zero. Returns null for anything else. */
function parseHash(body: string): KvHashReport | null {
  try {
    const answer = parseJson(body);
    const numbers = {
      hash: numberIn(answer, 'hash'),
      hashRevision: numberIn(answer, 'hash_revision'),
      compactRevision: numberIn(answer, 'compact_revision'),
      currentRevision: numberIn(fieldOf(answer, 'header'), 'revision'),
    };
    return Object.values(numbers).every(Number.isSafeInteger) ? numbers : null;
  } catch (error) {
    if (error instanceof JsonError) return null;
    throw error;
  }
}

function numberIn(value: JsonValue, name: string): number {
  const field = fieldOf(value, name) ?? 0;
  return typeof field === 'number' ? field : Number.NaN;
}

function fieldOf(value: JsonValue, name: string): JsonValue {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return null;
  return Object.entries(value).find(([key]) => key === name)?.[1] ?? null;
}
