/** Asks other members for their versions. These determine the cluster version, and whether a new member may join. */

import { goQuote } from '../../../base/go/quote.ts';
import { parseObject } from '../../../base/json/json-check.ts';
import type { VersionQuestions } from '../../cluster/compatibility.ts';
import { formatId } from '../../cluster/ids.ts';
import type { MemberRecord } from '../../cluster/member.ts';
import type { StructuredLogger } from '../logger.ts';
import type { Requester } from '../requester.ts';
import { askMember } from './ask.ts';

const answerTimeoutMs = 1_000;

/** The time limit for the answer of a running member to a joining one. It is etcd's request time-out. */
const joinerTimeoutMs = 7_000;

/** Returns the `etcdserver` version of each member in the same order, or null. Never rejects. */
export function fetchVersions(
  requester: Requester,
  members: readonly MemberRecord[],
  logger: StructuredLogger,
): Promise<readonly (string | null)[]> {
  return Promise.all(members.map((member) => fetchVersion(requester, member, logger)));
}

async function fetchVersion(
  requester: Requester,
  member: MemberRecord,
  logger: StructuredLogger,
): Promise<string | null> {
  const remote = { 'remote-member-id': formatId(member.id) };
  let lastError = 'no peer URL';
  for (const url of member.peerUrls) {
    const address = `${url}/version`;
    const answer = await askMember(requester, member.id, {
      method: 'GET',
      url,
      path: '/version',
      timeoutMs: answerTimeoutMs,
    });
    if (answer.type === 'answered') {
      const version = versionIn(answer.body, 'etcdserver');
      if (version !== null) return version;
      lastError = `${address} answers without a version`;
    } else {
      lastError = `Get ${goQuote(address)}: ${answer.error}`;
      logger.warn('failed to reach the peer URL', { address, ...remote, error: lastError });
    }
  }
  logger.warn('failed to get version', { ...remote, error: lastError });
  return null;
}

/** Returns the questions of a joining member. Each tries the URLs of a member one after another. */
export function joinerQuestions(requester: Requester, logger: Pick<StructuredLogger, 'warn'>): VersionQuestions {
  const ask = async (member: MemberRecord, path: string): Promise<string | null> => {
    for (const url of member.peerUrls) {
      const answer = await askMember(requester, member.id, {
        method: 'GET',
        url,
        path,
        signal: AbortSignal.timeout(joinerTimeoutMs),
      });
      if (answer.type === 'answered' && answer.status === 200) return answer.body;
      const problem = answer.type === 'failed' ? answer.error : `unexpected http status ${answer.status}`;
      const address = `${url}${path}`;
      const error = `Get ${goQuote(address)}: ${problem}`;
      logger.warn('failed to reach the peer URL', { address, 'remote-member-id': formatId(member.id), error });
    }
    return null;
  };
  return {
    async clusterVersion(member) {
      const answer = await ask(member, '/version');
      return answer === null ? null : (versionIn(answer, 'etcdcluster') ?? '');
    },
    async isDowngrading(member) {
      const answer = await ask(member, '/downgrade/enabled');
      return answer === 'true' ? true : answer === 'false' ? false : null;
    },
  };
}

/** Returns a field of the answer to GET /version, or null if the answer is something else. */
function versionIn(body: string, field: 'etcdserver' | 'etcdcluster'): string | null {
  const version = parseObject(body)?.[field];
  return typeof version === 'string' ? version : null;
}
