/** The consequences of applied cluster changes: the log lines that operators look for, and the connections of the transport. */
import { unreachable } from '../../../base/assert.ts';
import type { ConfChange } from '../../../etcd/proto/raftpb.ts';
import { formatId } from '../../cluster/ids.ts';
import { type MembershipChange, type MembershipError, membershipErrorText } from '../../cluster/membership.ts';
import { shortVersion } from '../../cluster/versions.ts';
import type { ConsensusApi } from '../consensus/api.ts';
import type { MemberPorts } from '../ports.ts';

/** A removed member continues for this time, as in etcd, so that the client that asked for the removal gets its answer. */
const removalDelayMs = 1_000;

type ChangeEnvironment = Pick<MemberPorts, 'clock' | 'logger' | 'removed'>;
type ChangedConsensus = Pick<ConsensusApi, 'memberId' | 'clusterId' | 'connections'>;

export class ClusterChanges {
  readonly #environment: ChangeEnvironment;
  readonly #consensus: ChangedConsensus;
  readonly #ids: { readonly 'cluster-id': string; readonly 'local-member-id': string };

  constructor(environment: ChangeEnvironment, consensus: ChangedConsensus) {
    const { clusterId, memberId } = consensus;
    this.#environment = environment;
    this.#consensus = consensus;
    this.#ids = { 'cluster-id': formatId(clusterId), 'local-member-id': formatId(memberId) };
  }

  /**
   * Handles a membership change that took effect. While the log is replayed there is no transport yet. It gets the remaining members when
   * it starts.
   */
  membershipChanged(change: MembershipChange): void {
    const { clock, logger, removed } = this.#environment;
    const { memberId: localId, connections } = this.#consensus;
    const { member } = change;
    const { transport } = connections;
    switch (change.type) {
      case 'added':
        logger.info('added member', {
          ...this.#ids,
          'added-peer-id': formatId(member.id),
          'added-peer-peer-urls': member.peerUrls,
          'added-peer-is-learner': member.isLearner,
        });
        if (member.id !== localId) transport?.addPeer(member.id, member.peerUrls);
        return;
      case 'promoted':
        logger.info('promote member', { ...this.#ids, 'promoted-member-id': formatId(member.id) });
        return;
      case 'updated':
        logger.info('updated member', {
          ...this.#ids,
          'updated-remote-peer-id': formatId(member.id),
          'updated-remote-peer-urls': member.peerUrls,
          'updated-remote-peer-is-learner': member.isLearner,
        });
        if (member.id !== localId) transport?.updatePeer(member.id, member.peerUrls);
        return;
      case 'removed':
        logger.info('removed member', {
          ...this.#ids,
          'removed-remote-peer-id': formatId(member.id),
          'removed-remote-peer-urls': member.peerUrls,
          'removed-remote-peer-is-learner': member.isLearner,
        });
        if (member.id !== localId) transport?.removePeer(member.id);
        else if (transport !== null) clock.after(removalDelayMs, removed);
        return;
      default:
        unreachable(change);
    }
  }

  membershipRefused(change: ConfChange, error: MembershipError): void {
    this.#environment.logger.warn('refused a committed configuration change', {
      'member-id': formatId(change.nodeId),
      error: membershipErrorText[error],
    });
  }

  versionChanged(version: string, previous: string | null): void {
    const { logger } = this.#environment;
    const short = shortVersion(version);
    if (previous === null) logger.info('set initial cluster version', { ...this.#ids, 'cluster-version': short });
    else logger.info('updated cluster version', { ...this.#ids, from: shortVersion(previous), to: short });
    logger.info('enabled capabilities for version', { 'cluster-version': short });
  }
}
