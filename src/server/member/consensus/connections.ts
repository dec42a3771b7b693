/** The members to which this one is connected, and since when. */

import { quorumOf } from '../../../base/algorithms/quorum.ts';
import type { MemberRecord } from '../../cluster/member.ts';
import type { Membership } from '../../cluster/membership.ts';
import type { PeerLinks } from '../peers.ts';

export class Connections {
  readonly #localId: bigint;
  readonly #membership: Membership;
  readonly #joining: readonly MemberRecord[];
  /** Null until the member has replayed its log. It has no connections before that. */
  transport: PeerLinks | null = null;

  /** `joining` lists the members of the cluster that this one joins, as far as it has learned of them by asking. */
  constructor(localId: bigint, membership: Membership, joining: readonly MemberRecord[] = []) {
    this.#localId = localId;
    this.#membership = membership;
    this.#joining = joining;
  }

  /** Connects to the other members. */
  open(transport: PeerLinks): void {
    this.transport = transport;
    for (const { id, peerUrls } of [...this.#membership.members(), ...this.#joining])
      if (id !== this.#localId) transport.addPeer(id, peerUrls);
  }

  /** Returns all members but this one. */
  others(): readonly MemberRecord[] {
    // A joining member learns the membership from its log, once it has applied its own addition.
    const joins = this.#membership.member(this.#localId) === null;
    const members = joins ? this.#joining : this.#membership.members();
    return members.filter(({ id }) => id !== this.#localId);
  }

  /** Connects to the current members, and disconnects from all others. */
  follow(): void {
    const localId = this.#localId;
    const { transport } = this;
    if (transport === null) return;
    const members = this.#membership.members().filter(({ id }) => id !== localId);
    for (const id of transport.peerIds()) if (!members.some((member) => member.id === id)) transport.removePeer(id);
    for (const { id, peerUrls } of members) {
      if (transport.peerIds().includes(id)) transport.updatePeer(id, peerUrls);
      else transport.addPeer(id, peerUrls);
    }
  }

  /** Returns how many other members have a working connection. */
  activePeers(): number {
    return this.#membership.members().filter(({ id }) => this.#activeSince(id) !== null).length;
  }

  /** Returns the voter, other than this member, with the oldest connection, or null if none is connected. */
  longestConnectedVoter(): bigint | null {
    let best: { readonly id: bigint; readonly since: number } | null = null;
    for (const { id } of this.#membership.votingMembers()) {
      const since = this.#activeSince(id);
      if (since !== null && (best === null || since < best.since)) best = { id, since };
    }
    return best?.id ?? null;
  }

  /** Returns whether the connection to a member has lasted since before `sinceMs`, in milliseconds of the monotonic clock. */
  connectedSince(id: bigint, sinceMs: number): boolean {
    const active = this.#activeSince(id);
    return active !== null && active < sinceMs;
  }

  /** Returns the same for a quorum of the voters, which includes this member. */
  quorumConnectedSince(sinceMs: number): boolean {
    return this.votersConnectedSince(sinceMs) >= quorumOf(this.#membership.votingMembers().length);
  }

  /** Returns how many voters have been connected since before `sinceMs`. This member counts as connected. */
  votersConnectedSince(sinceMs: number): number {
    const voters = this.#membership.votingMembers();
    return voters.filter(({ id }) => id === this.#localId || this.connectedSince(id, sinceMs)).length;
  }

  /** Returns whether there is a working connection to a member. */
  isConnected(id: bigint): boolean {
    return this.#activeSince(id) !== null;
  }

  /** Returns whether messages get through to another member. */
  reaches(id: bigint): boolean {
    return this.transport?.reaches(id) ?? false;
  }

  #activeSince(id: bigint): number | null {
    return id === this.#localId ? null : (this.transport?.activeSince(id) ?? null);
  }
}
