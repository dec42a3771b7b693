/** Whether a peer can be reached, and since when. Health checks, strict reconfiguration and dashboards rely on this. */
import { formatId } from '../cluster/ids.ts';
import type { PeerContext } from './context.ts';

/** What a member tried to do with a peer: in etcd's words, for the log. */
export type FailedAction = 'dial' | 'read' | 'write' | 'heartbeat' | 'post';

/** A peer is active from its first success after a failure, and inactive at first. */
type Contact =
  | { readonly type: 'active'; readonly sinceMs: number }
  | { readonly type: 'inactive'; readonly failed: FailedAction | null };

type StatusContext = Pick<PeerContext, 'clock' | 'logger' | 'localId'> & {
  readonly metrics: Pick<PeerContext['metrics'], 'peerActive' | 'peerDisconnected'>;
};

export class PeerStatus {
  readonly #context: StatusContext;
  readonly #id: string;
  #contact: Contact = { type: 'inactive', failed: null };

  constructor(context: StatusContext, id: bigint) {
    this.#context = context;
    this.#id = formatId(id);
  }

  isActive(): boolean {
    return this.#contact.type === 'active';
  }

  /** Returns whether the peer is inactive only because it could not be dialled, and no connection has failed since then. */
  isOnlyUndialable(): boolean {
    return this.#contact.type === 'inactive' && this.#contact.failed === 'dial';
  }

  /** Returns the time in milliseconds of the monotonic clock, or null while the peer is inactive. */
  activeSince(): number | null {
    return this.#contact.type === 'active' ? this.#contact.sinceMs : null;
  }

  /** Records that something has reached the peer, or has come from it. */
  activate(): void {
    const { clock, logger } = this.#context;
    const isNews = this.#enter({ type: 'active', sinceMs: this.activeSince() ?? clock.monotonicMs() });
    if (isNews) logger.info('peer became active', { 'peer-id': this.#id });
  }

  /** Records that `action` failed on `source` because of `reason`. */
  deactivate(action: FailedAction, source: string, reason: string): void {
    const { logger } = this.#context;
    const fields = { 'peer-id': this.#id, error: `failed to ${action} ${this.#id} on ${source} (${reason})` };
    const isNews = this.#enter({ type: 'inactive', failed: action });
    if (isNews) logger.warn('peer became inactive (message send to peer failed)', fields);
    else logger.debug('peer deactivated again', fields);
  }

  /** Returns whether the peer has changed between active and inactive. The metrics count only such changes. */
  #enter(contact: Contact): boolean {
    const isChange = contact.type !== this.#contact.type;
    this.#contact = contact;
    if (!isChange) return false;
    const { metrics, localId } = this.#context;
    metrics.peerActive(formatId(localId), this.#id, this.isActive());
    if (!this.isActive()) metrics.peerDisconnected(formatId(localId), this.#id);
    return true;
  }
}
