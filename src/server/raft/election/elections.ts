/** How nodes campaign, and how they vote. */
import { entryType, type Message, type MessageType, messageType } from '../../../etcd/proto/raftpb.ts';
import { messageTypeName } from '../describe.ts';
import { allVoters } from '../quorum/joint.ts';
import type { Raft } from '../raft.ts';
import type { Tally } from '../tracker/progress-tracker.ts';
import { hex, none } from '../types.ts';

/**
 * preElection: asks first whether it could win. election: starts a new term. transfer: starts a new term at the leader's request, whatever
 * the leases.
 */
export type CampaignType = 'preElection' | 'election' | 'transfer';

/** The context of vote requests that a leadership transfer causes. */
const transferContext = Buffer.from('CampaignTransfer');

/** Campaigns, with a round of pre-votes first if the configuration asks for it. */
export function startElection(raft: Raft): void {
  startCampaign(raft, raft.config.preVote ? 'preElection' : 'election');
}

/** Campaigns if this node is able to. Otherwise it logs why not. */
export function startCampaign(raft: Raft, type: CampaignType): void {
  const { logger, log } = raft;
  const self = hex(raft.id);
  if (raft.state === 'StateLeader') {
    if (logger.debugEnabled) logger.debug(`${self} ignoring MsgHup because already leader`);
    return;
  }
  if (!raft.promotable()) {
    logger.warning(`${self} is unpromotable and can not campaign`);
    return;
  }
  // The node would count the votes by an outdated configuration.
  if (log.someUnapplied((entry) => entry.type !== entryType.normal)) {
    logger.warning(
      `${self} cannot campaign at term ${raft.term} since there are still pending configuration changes to apply`,
    );
    return;
  }
  logger.info(`${self} is starting a new election at term ${raft.term}`);
  campaign(raft, type);
}

/** Asks all voters for their votes. This node's own vote, like any other, counts only once it is on disk. */
export function campaign(raft: Raft, type: CampaignType): void {
  const pre = type === 'preElection';
  if (pre) raft.becomePreCandidate();
  else raft.becomeCandidate();
  const request = pre ? messageType.preVote : messageType.vote;
  const term = pre ? raft.term + 1 : raft.term;
  const last = raft.log.lastId();
  const context = type === 'transfer' ? transferContext : null;
  for (const id of allVoters(raft.tracker.configuration.voters)) {
    if (id === raft.id) {
      raft.send(responseTo(request), id, { term });
      continue;
    }
    raft.logger.info(
      `${hex(raft.id)} [logterm: ${last.term}, index: ${last.index}] sent ${messageTypeName(request)} request to ${hex(id)} at term ${raft.term}`,
    );
    raft.send(request, id, { term, index: last.index, logTerm: last.term, context });
  }
}

/** Records one vote of the current campaign and returns the new count. */
export function countVote(raft: Raft, response: Message): Tally {
  const self = hex(raft.id);
  const type = messageTypeName(response.type);
  const rejection = response.reject ? ' rejection' : '';
  raft.logger.info(`${self} received ${type}${rejection} from ${hex(response.from)} at term ${raft.term}`);
  raft.tracker.recordVote(response.from, !response.reject);
  const tally = raft.tracker.tally();
  raft.logger.info(`${self} has received ${tally.granted} ${type} votes and ${tally.rejected} vote rejections`);
  return tally;
}

/** Returns true if a vote request must be ignored because this node has heard from a leader recently (thesis 4.2.3). */
export function leaseProtects(raft: Raft, request: Message): boolean {
  if (request.context !== null && transferContext.equals(request.context)) return false;
  const ticksLeft = raft.config.electionTick - raft.electionElapsed;
  if (!raft.config.checkQuorum || raft.lead === none || ticksLeft <= 0) return false;
  raft.logger.info(
    `${describeVoter(raft)} ignored ${describeRequest(request)} at term ${raft.term}: ` +
      `lease is not expired (remaining ticks: ${ticksLeft})`,
  );
  return true;
}

/**
 * Grants or refuses a (pre-)vote. Learners vote, too. One that was promoted may not know it yet, but its vote may be needed to elect the
 * leader that will tell it.
 */
export function answerVoteRequest(raft: Raft, request: Message): void {
  const { from } = request;
  const freeToVote =
    raft.vote === from ||
    (raft.vote === none && raft.lead === none) ||
    (request.type === messageType.preVote && request.term > raft.term);
  if (!freeToVote || !raft.log.isUpToDate({ term: request.logTerm, index: request.index })) {
    refuseVote(raft, request);
    return;
  }
  raft.logger.info(`${describeVoter(raft)} cast ${describeVoteFor(request)} at term ${raft.term}`);
  // The answer to a pre-vote carries the request's term. The pre-candidate itself is at a lower term, and ignores answers that are older
  // than its request.
  raft.send(responseTo(request.type), from, { term: request.term });
  if (request.type === messageType.vote) {
    raft.electionElapsed = 0;
    raft.vote = from;
  }
}

/** Refuses a (pre-)vote. The response carries this node's own term, so that the sender can catch up. */
export function refuseVote(raft: Raft, request: Message): void {
  raft.logger.info(`${describeVoter(raft)} rejected ${describeRequest(request)} at term ${raft.term}`);
  raft.send(responseTo(request.type), request.from, { term: raft.term, reject: true });
}

function responseTo(request: MessageType): MessageType {
  return request === messageType.preVote ? messageType.preVoteResp : messageType.voteResp;
}

function describeVoter(raft: Raft): string {
  const last = raft.log.lastId();
  return `${hex(raft.id)} [logterm: ${last.term}, index: ${last.index}, vote: ${hex(raft.vote)}]`;
}

function describeRequest({ type, from, logTerm, index }: Message): string {
  return `${messageTypeName(type)} from ${hex(from)} [logterm: ${logTerm}, index: ${index}]`;
}

function describeVoteFor({ type, from, logTerm, index }: Message): string {
  return `${messageTypeName(type)} for ${hex(from)} [logterm: ${logTerm}, index: ${index}]`;
}
