/** What a member itself writes to the cluster's log: its name and client URLs and, as the leader, the cluster version. */

import type { Result } from '../../../base/result.ts';
import { Duration } from '../../../base/text/duration.ts';
import type { RpcError } from '../../../etcd/grpc/status.ts';
import { v2Request } from '../../../etcd/proto/etcdserverpb-v2.ts';
import { clusterMemberAttrSetRequest, clusterVersionSetRequest } from '../../../etcd/proto/membershippb.ts';
import { internalField } from '../../../etcd/proto/raft-internal.ts';
import type { Release } from '../../../etcd/releases.ts';
import type { ApplyResponse } from '../../apply/response.ts';
import { formatId } from '../../cluster/ids.ts';
import { attributesJson } from '../../cluster/member.ts';
import type { Membership } from '../../cluster/membership.ts';
import { isBefore, shortVersion } from '../../cluster/versions.ts';
import type { EtcdConfig } from '../../config/config.ts';
import type { ConsensusApi } from '../consensus/api.ts';
import type { Environment } from '../ports.ts';
import type { StateApi } from '../state/api.ts';

/** The time before another try after a failure. A member that has much to apply refuses its own name, too. */
const retryMs = 100;

/** The first version that understands cluster-wide requests of version 3. Older members exit when they receive one. */
const v3PublishVersion = '3.5.0';

/** The first version that skips v2 requests, and so would not learn a name from one. */
const v2DroppingVersion = '3.7.0';

export interface PublishingMember {
  readonly consensus: Pick<ConsensusApi, 'memberId' | 'clusterId' | 'leaderId' | 'timeouts' | 'elections'>;
  readonly requests: StateApi['requests'];
  readonly membership: Pick<Membership, 'version'>;
}

export interface PublishPorts {
  /** Returns the versions of all members, or null for one that does not answer. */
  serverVersions(): Promise<readonly (string | null)[]>;
  isStopped(): boolean;
}

/**
 * Publishes the member's name and client URLs to the cluster, and tries again until that is applied. Resolves then, or when the member is
 * stopped.
 */
export async function publish(
  { clock, logger }: Pick<Environment, 'clock' | 'logger'>,
  config: Pick<EtcdConfig, 'name' | 'advertiseClientUrls' | 'release'>,
  member: PublishingMember,
  ports: PublishPorts,
): Promise<void> {
  const { memberId, clusterId, timeouts } = member.consensus;
  const clientUrls = config.advertiseClientUrls.map((url) => url.text);
  const memberAttributes = { name: config.name, clientUrls };
  const path = `/0/members/${formatId(memberId)}/attributes`;
  const localId = { 'local-member-id': formatId(memberId) };
  const timeout = { 'publish-timeout': Duration.fromMs(timeouts.requestMs) };
  while (!ports.isStopped()) {
    const speaksV3 = !config.release.writesV2Requests || (await everyMemberSpeaksV3(member, ports));
    if (ports.isStopped()) return;
    const outcome = await untilLost(member.consensus, (done) => {
      if (speaksV3) {
        const request = clusterMemberAttrSetRequest.encode({ memberId, memberAttributes });
        member.requests.propose(internalField.clusterMemberAttrSet, request, done);
      } else member.requests.propose(internalField.v2, v2Put(path, attributesJson(config.name, clientUrls)), done);
    });
    if (outcome === 'lost') continue;
    if (outcome.ok) {
      logger.info('published local member to cluster through raft', {
        ...localId,
        'local-member-attributes': `{Name:${config.name} ClientURLs:[${clientUrls.join(' ')}]}`,
        'cluster-id': formatId(clusterId),
        ...timeout,
      });
      return;
    }
    if (ports.isStopped()) return;
    const error = outcome.error.message;
    logger.warn('failed to publish local member to cluster through raft', { ...localId, ...timeout, error });
    await new Promise<void>((resolve) => clock.after(retryMs, resolve));
  }
}

/**
 * Returns the outcome of a proposal, or `lost` if another leader was elected after the proposal went to the previous one. The proposal has
 * then most likely been dropped. A joining member may still believe in a leader that has already stepped down. Publishing twice does no
 * harm.
 */
function untilLost(
  consensus: PublishingMember['consensus'],
  propose: (done: (outcome: Result<ApplyResponse, RpcError>) => void) => void,
): Promise<Result<ApplyResponse, RpcError> | 'lost'> {
  return new Promise((resolve) => {
    // Without a leader, the proposal waits in this member for the first one.
    let isOut = consensus.leaderId() !== 0n;
    const stop = consensus.elections.onLeader(() => {
      if (isOut) finish('lost');
      isOut = true;
    });
    const finish = (outcome: Result<ApplyResponse, RpcError> | 'lost'): void => {
      stop();
      resolve(outcome);
    };
    propose(finish);
  });
}

/** Returns whether all members understand version 3. One that does not answer may be of 3.4, unless another is of 3.7. */
async function everyMemberSpeaksV3(member: PublishingMember, { serverVersions }: PublishPorts): Promise<boolean> {
  const version = member.membership.version();
  if (version !== null && !isBefore(version, v3PublishVersion)) return true;
  const versions = await serverVersions();
  if (versions.some((one) => one !== null && !isBefore(one, v2DroppingVersion))) return true;
  return versions.every((one) => one !== null && !isBefore(one, v3PublishVersion));
}

/** Encodes a write to the v2 store, as 3.4 does. */
function v2Put(path: string, val: string): Uint8Array {
  return v2Request.encode({
    id: 0n,
    method: 'PUT',
    path,
    val,
    dir: false,
    prevValue: '',
    prevIndex: 0,
    prevExist: null,
    expiration: 0,
    wait: false,
    since: 0,
    recursive: false,
    sorted: false,
    quorum: false,
    time: 0,
    stream: false,
    refresh: null,
  });
}

/** Proposes a cluster version once. If that fails, whoever decided on it will try again. */
export function proposeClusterVersion(
  { logger }: Pick<Environment, 'logger'>,
  member: Pick<PublishingMember, 'requests' | 'membership'>,
  version: string,
  { writesV2Requests }: Release,
): void {
  const fields = { 'cluster-version': shortVersion(version) };
  const api = writesV2Requests && isBefore(version, v3PublishVersion) ? 'v2' : 'v3';
  if (member.membership.version() === null) logger.info(`setting up initial cluster version using ${api} API`, fields);
  else logger.info(`updating cluster version using ${api} API`, fields);
  const done = (outcome: Result<ApplyResponse, RpcError>): void => {
    if (outcome.ok) logger.info('cluster version is updated', fields);
    else logger.warn('failed to update cluster version', { error: outcome.error.message });
  };
  if (api === 'v2') member.requests.propose(internalField.v2, v2Put('/0/version', version), done);
  else
    member.requests.propose(internalField.clusterVersionSet, clusterVersionSetRequest.encode({ ver: version }), done);
}
