/** The configuration of a node, and the limits that follow from it. */
import { invariant } from '../../base/assert.ts';
import type { Random } from '../../base/ports.ts';
import type { RaftStorage } from './log/storage.ts';
import { isLocalTarget, none, type RaftLogger } from './types.ts';

/** safe: a quorum confirms the leader for each read. leaseBased: the leader trusts its clock, which requires `checkQuorum`. */
export type ReadOnlyOption = 'safe' | 'leaseBased';

/** Sizes are in bytes, times in ticks. A size of 0 means no limit, unless said otherwise. */
export interface RaftConfig {
  /** The id of this node. It must not be 0 or one of the local targets. */
  readonly id: bigint;
  /** Ticks without a leader before a follower campaigns, plus a random part of as many again. Must be greater than `heartbeatTick`. */
  readonly electionTick: number;
  /** Ticks between a leader's heartbeats. */
  readonly heartbeatTick: number;
  readonly storage: RaftStorage;
  /** The last index that the application has applied. Entries through it are not handed out again. 0: start where storage starts. */
  readonly applied: number;
  /** Whether storage writes travel as messages to the local targets. `advance` is then not called. */
  readonly asyncStorageWrites: boolean;
  /** The most encoded bytes of entries in one append message. One entry is always sent, however large. 0 means one entry at a time. */
  readonly maxSizePerMsg: number;
  /** The most encoded bytes of committed entries that are handed out but not yet applied. 0: use `maxSizePerMsg`. */
  readonly maxCommittedSizePerReady: number;
  /** The most data bytes that a leader appends beyond what is applied. Above this it drops proposals. */
  readonly maxUncommittedEntriesSize: number;
  /** The most append messages in flight to one follower. */
  readonly maxInflightMsgs: number;
  /** The most data bytes in flight to one follower. Must be at least `maxSizePerMsg`. */
  readonly maxInflightBytes: number;
  /**
   * Makes a leader step down if it does not hear from a quorum for an election timeout. Followers in turn ignore vote requests while they
   * hear from it.
   */
  readonly checkQuorum: boolean;
  /** Makes a node ask whether it could win an election before it disturbs others with a higher term (thesis 9.6). */
  readonly preVote: boolean;
  readonly readOnlyOption: ReadOnlyOption;
  readonly logger: RaftLogger;
  /** Makes a follower drop proposals instead of forwarding them to the leader. */
  readonly disableProposalForwarding: boolean;
  /** Appends membership changes that the leader would otherwise replace by empty entries. This is dangerous. */
  readonly disableConfChangeValidation: boolean;
  /**
   * Makes a leader that removes or demotes itself step down when the change is applied. Its followers may not yet know that the change is
   * committed. They may then need its vote, which it refuses them because their logs are shorter. This is why etcd leaves this off.
   */
  readonly stepDownOnRemoval: boolean;
  /** The source of random election timeouts. */
  readonly random: Random;
}

/** The limits of a RaftConfig, with Infinity for "no limit". */
export interface Limits {
  readonly messageBytesMax: number;
  readonly applyingBytesMax: number;
  readonly uncommittedBytesMax: number;
  readonly inflightsMax: number;
  readonly inflightBytesMax: number;
}

/** The most read requests that wait for a quorum, or for the first commit of a term. Further ones are dropped; clients may retry them. */
export const pendingReadsMax = 65_536;

/** Derives the limits. Throws on an invalid configuration, because the program itself has made it. */
export function limitsOf(config: RaftConfig): Limits {
  invariant(config.id !== none, 'cannot use none as id');
  invariant(!isLocalTarget(config.id), 'cannot use local target as id');
  invariant(config.heartbeatTick > 0, 'heartbeat tick must be greater than 0');
  invariant(config.electionTick > config.heartbeatTick, 'election tick must be greater than heartbeat tick');
  invariant(config.maxInflightMsgs > 0, 'max inflight messages must be greater than 0');
  invariant(
    config.maxInflightBytes === 0 || config.maxInflightBytes >= config.maxSizePerMsg,
    'max inflight bytes must be >= max message size',
  );
  invariant(
    config.readOnlyOption !== 'leaseBased' || config.checkQuorum,
    'CheckQuorum must be enabled when ReadOnlyOption is ReadOnlyLeaseBased',
  );
  const applyingBytesMax =
    config.maxCommittedSizePerReady === 0 ? config.maxSizePerMsg : config.maxCommittedSizePerReady;
  return {
    messageBytesMax: config.maxSizePerMsg,
    // With a limit of 0 nothing would ever be handed out.
    applyingBytesMax: Math.max(applyingBytesMax, 1),
    uncommittedBytesMax: unlimitedIfZero(config.maxUncommittedEntriesSize),
    inflightsMax: config.maxInflightMsgs,
    inflightBytesMax: unlimitedIfZero(config.maxInflightBytes),
  };
}

function unlimitedIfZero(size: number): number {
  return size === 0 ? Number.POSITIVE_INFINITY : size;
}
