/** Lines that etcd's users look for in the log at a start and during maintenance, with etcd's fields. */

import { humanBytes } from '../../../base/text/human-bytes.ts';
import { confChangeType, entryType } from '../../../etcd/proto/raftpb.ts';
import { confChange } from '../../../etcd/proto/raftpb-tables.ts';
import { defaultQuotaBytes } from '../../apply/quota.ts';
import { formatId } from '../../cluster/ids.ts';
import type { MemberRecord } from '../../cluster/member.ts';
import { shortVersion } from '../../cluster/versions.ts';
import type { Logger } from '../../log/logger.ts';
import type { LogFields } from '../../log/record.ts';
import type { Backend } from '../../storage/backend/backend.ts';
import type { OpenedLog } from '../consensus/opened-log.ts';
import type { MemberState } from './state.ts';

/** Returns the size of the database, and how much of it is in use. */
export function databaseSizes(backend: Pick<Backend, 'size' | 'inUse'>): LogFields {
  const size = backend.size();
  const inUse = backend.inUse();
  return {
    'current-db-size-bytes': size,
    'current-db-size': humanBytes(size),
    'current-db-size-in-use-bytes': inUse,
    'current-db-size-in-use': humanBytes(inUse),
  };
}

/** Logs the quota. `quotaBytes` is --quota-backend-bytes: 0 means the default, a negative value means none. */
export function logQuota(logger: Logger, quotaBytes: number): void {
  const name = { 'quota-name': 'v3-applier' };
  if (quotaBytes < 0) {
    logger.info('disabled backend quota', { ...name, 'quota-size-bytes': quotaBytes });
    return;
  }
  const bytes = quotaBytes === 0 ? defaultQuotaBytes : quotaBytes;
  const message = quotaBytes === 0 ? 'enabled backend quota with default value' : 'enabled backend quota';
  logger.info(message, { ...name, 'quota-size-bytes': bytes, 'quota-size': humanBytes(bytes) });
}

/** Logs what was restored from a database about the cluster and its history. */
export function logRestored(logger: Logger, { membership, store }: Pick<MemberState, 'membership' | 'store'>): void {
  const ids = { 'cluster-id': formatId(membership.clusterId), 'local-member-id': formatId(membership.localId) };
  for (const member of membership.members()) {
    logger.info('recovered/added member from store', {
      ...ids,
      'recovered-remote-peer-id': formatId(member.id),
      'recovered-remote-peer-urls': member.peerUrls,
      'recovered-remote-peer-is-learner': member.isLearner,
    });
  }
  const version = membership.version();
  if (version !== null) logger.info('set cluster version from store', { 'cluster-version': shortVersion(version) });
  if (store.finishedCompactRevision > 0) {
    logger.info('restored last compact revision', {
      'meta-bucket-name-key': 'finishedCompactRev',
      'restored-compact-revision': store.finishedCompactRevision,
    });
  }
}

/**
 * Logs the promotions of learners that the log has up to the database's last entry, as etcd does when it applies them again. Members of 3.5
 * may not have saved them in the database (etcd-io/etcd#19557); `repaired` are those learners.
 */
export function logPromotions(
  logger: Logger,
  { membership, repaired, applied }: Pick<MemberState, 'membership' | 'repaired' | 'applied'>,
  { entries }: Pick<OpenedLog, 'entries'>,
): void {
  const promoted = entries
    .filter(({ type, index }) => type === entryType.confChange && index <= applied.index)
    .map(({ data }) => confChange.decode(data ?? new Uint8Array(0)))
    .filter(
      ({ type, context }) =>
        type === confChangeType.addNode && /"isPromote":true/.test(Buffer.from(context ?? []).toString()),
    )
    .map(({ nodeId }) => nodeId);
  const ids = { 'cluster-id': formatId(membership.clusterId), 'local-member-id': formatId(membership.localId) };
  for (const member of repaired) {
    if (!promoted.includes(member.id)) logSynced(logger, member);
    else logger.info('Forcibly apply member promotion request in v3store', { member: goText(member) });
  }
  for (const id of promoted) {
    if (membership.member(id)?.isLearner === false && !repaired.some((member) => member.id === id))
      logger.info('ignore already promoted member in v3store', { ...ids, 'promoted-member-id': formatId(id) });
  }
}

/** Logs that a database listed a voter as a learner, although its promotion is older than the last snapshot. */
export function logSynced(logger: Logger, member: MemberRecord): void {
  logger.warn('Syncing member in v3store', { member: goText(member) });
}

/** Returns a member as Go prints it with %+v. */
function goText({ id, name, peerUrls, clientUrls, isLearner }: MemberRecord): string {
  const raft = `{PeerURLs:[${peerUrls.join(' ')}] IsLearner:${isLearner}}`;
  return `{ID:${formatId(id)} RaftAttributes:${raft} Attributes:{Name:${name} ClientURLs:[${clientUrls.join(' ')}]}}`;
}
