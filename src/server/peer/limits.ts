/** All limits of the peer transport. Times are in milliseconds, and the same as in etcd's rafthttp unless a reason is given. */

/**
 * etcd's ConnReadTimeout. Since 3.5 etcd keeps silent streams for longer; members of 3.4 close a stream that has brought no byte for this
 * time.
 */
export const streamReadTimeoutMs = 5_000;
/** This many heartbeats within the read timeout keep streams to members of 3.4 alive. */
export const linkHeartbeatsPerTimeout = 3;
/** After this silence, the kernel checks whether the other machine still exists. */
export const keepAliveMs = 30_000;
/** By default, a stream that accepts no byte for this time counts as broken. */
export const streamWriteTimeoutMs = 5_000;
/**
 * The most bytes that a stream hands to its socket at a time, which must be accepted within `streamWriteTimeoutMs`. In etcd this is one entry.
 * More at a time would break the streams of peers that catch up over a slow link.
 */
export const streamWriteBytesMax = 1024 * 1024;
/** The time between the starts of two attempts to dial the same stream. */
export const dialRetryMs = 100;
/** The time limit for the TCP (and TLS) handshake: etcd's 1 s + the default election timeout. */
export const dialTimeoutMs = 2_000;
/**
 * The time limit from the request to the headers of the answer. A stopped process still accepts connections, so only its silence shows that
 * it is stopped.
 */
export const answerTimeoutMs = 5_000;

/**
 * A snapshot has failed if its receiver neither takes a byte nor answers for this time. It answers when it has stored the whole database. As
 * in etcd, the whole transfer may take any time.
 */
export const snapshotSilenceMs = 10 * 60_000;
/**
 * A request has failed if no byte of its body arrives for this time. etcd's limit is 5 s, which a leader with a slow disk can exceed while it
 * sends its database.
 */
export const requestSilenceMs = 30_000;

/** The most unsent messages in one stream. */
export const streamMessagesMax = 4_096;
/** The most unsent bytes in one stream. Above this, messages are dropped. etcd has no such limit, but Node would run out of memory. */
export const streamPendingBytesMax = 256 * 1024 * 1024;
/** The largest frame of a stream. */
export const frameBytesMax = 512 * 1024 * 1024;
/** The largest MsgSnap message before a database. The size of the database itself is not limited. */
export const snapshotMessageBytesMax = 64 * 1024 * 1024;

export const pipelineWorkersMax = 4;
export const pipelineMessagesMax = 64;
/**
 * A message that has waited this long for a free worker is lost. In etcd the queue is meant to bridge about a second. A peer that accepts
 * connections but does not answer would extend that a lot.
 */
export const pipelineAgeMaxMs = 1_000;
/** An unused pipeline connection closes after this time, before a real etcd would close it by its read timeout of 5 s. */
export const pipelineIdleMs = 4_500;

/** The most requests that wait for a member to start. Further ones are refused. */
export const earlyRequestsMax = 256;
/**
 * How long a Raft message waits for a member to start. This is etcd's default heartbeat interval, after which the sender sends a newer
 * message.
 */
export const earlyMessageAgeMaxMs = 100;

/** The most senders outside the membership that are remembered so that they can be answered. */
export const remotesMax = 128;
/** The most messages that a fault holds back in one direction of one link. etcd's stream queues as many while its peer does not read. */
export const heldMessagesMax = streamMessagesMax;
/** The most bytes of these messages. This is less than in a stream, because all of them proceed within one turn of the event loop. */
export const heldBytesMax = streamPendingBytesMax / 4;
/** The most messages that delaying faults hold back. */
export const delayedMessagesMax = 65_536;

export const probeIntervalMs = 4_000;
export const probeFirstReportMs = 5_000;
export const probeReportMs = 30_000;

/** The shortest interval, for each peer, between warnings that would otherwise repeat with every dial. */
export const repeatedWarningMs = 10_000;
