/**
 * Turns Raft's events into log lines. They have the words of etcd's, so that people and programs find what they look for. The supervisor
 * depends on "became ROLE at term N", and on the lines that begin with "raft.node:".
 */
import { unreachable } from '../../../base/assert.ts';
import type { Message } from '../../../etcd/proto/raftpb.ts';
import { messageTypeNames } from '../../../etcd/proto/raftpb-tables.ts';
import { formatId } from '../../cluster/ids.ts';
import type { Logger } from '../../log/logger.ts';
import type { RaftEvent, VoteRequest } from '../../raft/events.ts';
import type { Position } from '../../raft/log.ts';
import type { RaftSettings } from '../../raft/state.ts';
import type { LeaderChange } from './driver.ts';

const warnings: ReadonlySet<RaftEvent['type']> = new Set(['malformed', 'quorumLost', 'cannotCampaign']);

export function raftLogger(logger: Logger, localId: bigint): RaftSettings['report'] {
  const raft = logger.named('raft').at('raft/raft.ts');
  const local = formatId(localId);
  return (event, term) => {
    for (const line of linesOf(event, local, term)) raft[warnings.has(event.type) ? 'warn' : 'info'](line);
  };
}

function linesOf(event: RaftEvent, local: string, term: number): string[] {
  const at = `at term ${term}`;
  const inTerm = `${local} [term: ${term}]`;
  switch (event.type) {
    case 'started': {
      const { configuration, committed, applied, last } = event;
      const marks = `commit: ${committed}, applied: ${applied}, lastindex: ${last.index}, lastterm: ${last.term}`;
      return [`newRaft ${local} [peers: [${configuration.voters.map(formatId).join()}], term: ${term}, ${marks}]`];
    }
    case 'became':
      return [`${local} became ${event.role} ${at}`];
    case 'configured': {
      const { voters, learners } = event.configuration;
      const rest = learners.length > 0 ? ` learners=(${learners.join(' ')})` : '';
      return [`${local} switched to configuration voters=(${voters.join(' ')})${rest}`];
    }
    case 'changeIgnored': {
      const reason = `possible unapplied conf changes at index ${event.pendingIndex} (applied to ${event.applied})`;
      return [`${local} ignoring conf change: ${reason}`];
    }
    case 'higherTerm':
      return [`${inTerm} received a ${nameOf(event.message)} message with higher term ${senderOf(event.message)}`];
    case 'lowerTerm':
      return [`${inTerm} ignored a ${nameOf(event.message)} message with lower term ${senderOf(event.message)}`];
    case 'malformed':
      return [`${inTerm} ignored a malformed ${nameOf(event.message)} ${senderOf(event.message)}: ${event.flaw}`];
    case 'campaigns':
      return [`${local} is starting a new election ${at}`];
    case 'cannotCampaign':
      return [`${local} cannot campaign ${at} since ${event.reason}`];
    case 'quorumLost':
      return [`${local} stepped down to follower since quorum is not active`];
    case 'leaderForgotten':
      return [`${local} forgetting leader ${formatId(event.leader)} ${at}`];
    case 'voteRequested': {
      const { request } = event;
      return [`${local} ${logOf(request)} sent ${nameOf(request)} request to ${formatId(request.to)} ${at}`];
    }
    case 'voteGranted':
      return [`${local} ${voteOf(event, 'cast', 'for')} ${at}`];
    case 'voteRefused':
      return [`${local} ${voteOf(event, 'rejected', 'from')} ${at}`];
    case 'voteIgnored':
      return [
        `${local} ${voteOf(event, 'ignored', 'from')} ${at}: lease is not expired (remaining ticks: ${event.ticksLeft})`,
      ];
    case 'voteCounted': {
      const { answer, granted, refused } = event;
      return [
        `${local} received ${nameOf(answer)}${answer.reject ? ' rejection' : ''} from ${formatId(answer.from)} ${at}`,
        `${local} has received ${granted} ${nameOf(answer)} votes and ${refused} vote rejections`,
      ];
    }
    case 'transferStarted':
      return [`${local} [term ${term}] starts to transfer leadership to ${formatId(event.successor)}`];
    case 'transferOffered':
      return [`${local} sent MsgTimeoutNow to ${formatId(event.successor)}, which has an up-to-date log`];
    case 'transferAborted':
      return [`${local} [term ${term}] abort transferring leadership to ${formatId(event.successor)}`];
    case 'transferReceived':
      return [
        `${local} [term ${term}] received MsgTimeoutNow from ${formatId(event.leader)} and starts an election to get leadership.`,
      ];
    case 'snapshotSent':
      return [`${local} sent snapshot ${positionOf(event.snapshot)} to ${formatId(event.to)}`];
    case 'snapshotRestored':
      return [`${local} [commit: ${event.committed}] restored snapshot ${positionOf(event.snapshot)}`];
    case 'snapshotIgnored':
      return [`${local} [commit: ${event.committed}] ignored snapshot ${positionOf(event.snapshot)}`];
    default:
      return unreachable(event);
  }
}

function nameOf({ type }: Message): string {
  return messageTypeNames[type];
}

function senderOf({ from, term }: Message): string {
  return `from ${formatId(from)} [term: ${term}]`;
}

function logOf({ logTerm, index }: Message): string {
  return `[logterm: ${logTerm}, index: ${index}]`;
}

function positionOf({ index, term }: Position): string {
  return `[index: ${index}, term: ${term}]`;
}

function voteOf({ request, last, vote }: VoteRequest, verb: string, preposition: string): string {
  const own = `[logterm: ${last.term}, index: ${last.index}, vote: ${formatId(vote)}]`;
  return `${own} ${verb} ${nameOf(request)} ${preposition} ${formatId(request.from)} ${logOf(request)}`;
}

export function logLeaderChange(logger: Logger, localId: bigint, { term, previous, leader }: LeaderChange): void {
  const raft = logger.named('raft').at('raft/node.go');
  const local = formatId(localId);
  if (leader === 0n) raft.info(`raft.node: ${local} lost leader ${formatId(previous)} at term ${term}`);
  else if (previous === 0n) raft.info(`raft.node: ${local} elected leader ${formatId(leader)} at term ${term}`);
  else
    raft.info(`raft.node: ${local} changed leader from ${formatId(previous)} to ${formatId(leader)} at term ${term}`);
}
