/**
 * A member without data asks its peers whether it has run before, and founds the cluster only if it has not. If the
 * peers reject its connections, it reads the answer from their requests instead: a bundled member adds
 * `invitationHeader` to its stream requests to a member that has never run.
 */
import type { IncomingHttpHeaders } from 'node:http';
import type { BootstrapIdentity } from '../cluster/bootstrap.ts';
import { formatId } from '../cluster/ids.ts';
import { remotesMax } from './limits.ts';

export const invitationHeader = 'X-Clusterctl-Never-Started';

export class Invitations {
  /** The headers of each peer's latest stream request, by its cluster id and member id. */
  readonly #requests = new Map<string, IncomingHttpHeaders>();

  /** Records a stream request that arrived before this member has started. */
  record(headers: IncomingHttpHeaders): void {
    const peer = `${headers['x-etcd-cluster-id']}/${headers['x-server-from']}`;
    if (this.#requests.has(peer) || this.#requests.size < remotesMax) this.#requests.set(peer, headers);
  }

  /**
   * Returns the URLs of the peers that have never seen this founder run. Returns none if any peer of its cluster has
   * dialled without an invitation: that peer may know more than the others.
   */
  urlsFor({ clusterId, memberId }: BootstrapIdentity): string[] {
    const own = [...this.#requests.values()].filter((headers) => headers['x-etcd-cluster-id'] === formatId(clusterId));
    const invites = (headers: IncomingHttpHeaders): boolean =>
      headers['x-raft-to'] === formatId(memberId) && headers[invitationHeader.toLowerCase()] === 'true';
    if (this.#requests.size === remotesMax || !own.every(invites)) return [];
    return own.flatMap((headers) => String(headers['x-peerurls']).split(','));
  }
}
