/** How the leader answers read requests, once it is sure that it still leads. */
import { type Message, messageType } from '../../etcd/proto/raftpb.ts';
import { pendingReadsMax } from './config.ts';
import { jointVote } from './quorum/joint.ts';
import type { Raft } from './raft.ts';
import { contextOf } from './read-index-queue.ts';
import { sendHeartbeats } from './replication.ts';
import { none } from './types.ts';

/** Handles a read request on the leader, whether its own or a follower's. */
export function readAsLeader(raft: Raft, request: Message): void {
  if (raft.committedInTerm()) {
    confirm(raft, request);
  } else if (raft.postponedReads.length < pendingReadsMax) {
    raft.postponedReads.push(request);
  }
}

/** Serves the postponed requests. The leader can do so once it has committed an entry in its term. */
export function releasePostponedReads(raft: Raft): void {
  if (raft.postponedReads.length === 0) return;
  if (!raft.committedInTerm()) {
    raft.logger.error('pending MsgReadIndex should be released only after first commit in current term');
    return;
  }
  const requests = raft.postponedReads;
  raft.postponedReads = [];
  for (const request of requests) confirm(raft, request);
}

/** Records that a node answered a heartbeat with `context`. Once a quorum did, the waiting reads are confirmed. */
export function acknowledgeRead(raft: Raft, from: bigint, context: Uint8Array | null): void {
  if (raft.config.readOnlyOption !== 'safe' || context === null || context.length === 0) return;
  const acks = raft.reads.acknowledge(from, context);
  if (jointVote(raft.tracker.configuration.voters, acks) !== 'won') return;
  for (const read of raft.reads.takeThrough(context)) answer(raft, read.request, read.index);
}

function confirm(raft: Raft, request: Message): void {
  if (raft.config.readOnlyOption === 'leaseBased' || isAlone(raft)) {
    answer(raft, request, raft.log.committed);
    return;
  }
  const context = contextOf(request);
  const answered = raft.reads.answeredIndex(context);
  if (answered !== null) {
    answer(raft, request, answered);
    return;
  }
  if (!raft.reads.add(request, raft.log.committed)) return;
  raft.reads.acknowledge(raft.id, context);
  sendHeartbeats(raft, context);
}

/**
 * Returns whether this node is the only voter, so that nobody else can lead. A removed leader may also see a single voter, but that is
 * another node.
 */
function isAlone({ id, tracker }: Raft): boolean {
  return tracker.isSingleton && tracker.configuration.voters.incoming[0] === id;
}

function answer(raft: Raft, request: Message, index: number): void {
  if (request.from === none || request.from === raft.id)
    raft.readStates.push({ index, requestContext: contextOf(request) });
  else raft.send(messageType.readIndexResp, request.from, { index, entries: request.entries });
}
