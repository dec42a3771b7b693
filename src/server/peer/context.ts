/** What all parts of the transport share: the identity of this member, and its environment. */
import type { Clock } from '../../base/ports.ts';
import type { Entry, Message } from '../../etcd/proto/raftpb.ts';
import { formatId } from '../cluster/ids.ts';
import type { PeerFaults } from './faults.ts';
import type { StructuredLogger } from './logger.ts';
import type { PeerMetrics } from './metrics.ts';
import type { Requester } from './requester.ts';

export interface Identity {
  readonly localId: bigint;
  readonly clusterId: bigint;
  /** A version such as "3.6.5". Together with those of the other members it determines the cluster version. */
  readonly serverVersion: string;
  /** A version such as "3.0.0". */
  readonly minClusterVersion: string;
  localPeerUrls(): readonly string[];
}

/** The driver's side. None of these methods is called while the driver is calling the transport. */
export interface RaftPort {
  /** Handles a message for this member, from a member that is not removed. */
  process(message: Message): void;
  isIdRemoved(id: bigint): boolean;
  /** Returns whether `id` is a member that has never published itself: see Invitations. */
  hasNeverRun?(id: bigint): boolean;
  /**
   * Returns whether a client still waits for an entry that this member is proposing to its leader. If this is missing, all are waited for.
   */
  isAwaited?(entry: Entry): boolean;
  /** Reports that at least one message to `id` was lost since the last call. */
  reportUnreachable(id: bigint): void;
  /** Reports the outcome of a MsgSnap to `id`. */
  reportSnapshot(id: bigint, ok: boolean): void;
  /** Called when the cluster has removed this member permanently. It must stop. */
  removedFromCluster(): void;
  /**
   * Called when all streams with `id` have ended and it refuses connections, so its process is gone. This is known milliseconds after a
   * crash, long before an election timer fires. It is a hint, not a proof. It is called once until there is a stream again.
   */
  peerProcessGone?(id: bigint): void;
  /** Called when messages can be sent to the peer again, after a time without any stream to it. */
  peerConnected?(id: bigint): void;
}

/** Whether an incoming message was accepted. */
export type Reception = 'accepted' | 'rejected';

export interface PeerContext extends Identity {
  readonly raft: RaftPort;
  readonly clock: Clock;
  readonly logger: StructuredLogger;
  readonly metrics: PeerMetrics;
  readonly requester: Requester;
  /** Peers may close a stream that has been silent for `readMs`. A stream that accepts no byte for `writeMs` counts as broken. */
  readonly timeouts: { readonly readMs: number; readonly writeMs: number };
  readonly faults: PeerFaults;
  /** Passes an incoming message to Raft, if the checks and the faults allow it. */
  receive(message: Message): Reception;
  /** Asks the faults whether a snapshot may come in whose message has arrived. Resolves when that is decided. */
  admit(message: Message): Promise<boolean>;
  /** Asks again for an admitted snapshot, when its database has arrived. */
  admitAgain(message: Message): Promise<boolean>;
  /** Passes the message of an admitted snapshot to Raft, without the checks. */
  deliver(message: Message): Reception;
  /** Soon reports that messages to `id` were lost. */
  lost(id: bigint): void;
  /** Returns false if a warning of this kind was logged less than `repeatedWarningMs` ago. */
  mayWarn(kind: string): boolean;
}

/** Returns the headers for requests to a peer's Raft routes. */
export function requestHeaders(identity: Identity): Record<string, string> {
  return {
    'X-Server-From': formatId(identity.localId),
    'X-Server-Version': identity.serverVersion,
    'X-Min-Cluster-Version': identity.minClusterVersion,
    'X-Etcd-Cluster-Id': formatId(identity.clusterId),
    'X-Peerurls': identity.localPeerUrls().join(','),
  };
}

/** etcd's text for a member that was removed from its cluster. */
export const memberRemovedText = 'the member has been permanently removed from the cluster';
