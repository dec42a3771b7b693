/**
 * A candidate asks for votes and counts them (Raft §5.2). A pre-candidate does the same for the next term, without beginning it: a node
 * that cannot win then disturbs nobody (thesis §9.6).
 */
import { type Message, messageType, newMessage } from '../../etcd/proto/raftpb.ts';
import type { ElectionTimer } from './election-timer.ts';
import type { State } from './state.ts';

/** `transfer` is an election that the leader has asked for (thesis §3.10). */
export type Campaign = 'pre-vote' | 'election' | 'transfer';

/** The context of the requests of a transfer. Nodes answer them although they hear their leader. */
const transferContext = Buffer.from('CampaignTransfer');

export function isForTransfer({ context }: Message): boolean {
  return context !== null && transferContext.equals(context);
}

export class Candidate {
  readonly name: 'pre-candidate' | 'candidate';
  readonly timer: ElectionTimer;
  readonly #state: State;
  readonly #campaign: Campaign;
  /** The term that this node wants to lead. */
  readonly #term: number;
  /** Whether each node that has answered gives its vote. */
  readonly #votes = new Map<bigint, boolean>();

  /** Unless this is a pre-vote, the node has just begun a term and voted for itself. */
  constructor(state: State, campaign: Campaign, timer: ElectionTimer) {
    this.name = campaign === 'pre-vote' ? 'pre-candidate' : 'candidate';
    this.timer = timer;
    this.#state = state;
    this.#campaign = campaign;
    this.#term = campaign === 'pre-vote' ? state.term + 1 : state.term;
    this.#votes.set(state.id, true);
  }

  /**
   * Whether the candidate's own vote is not on disk yet. It neither asks nor wins before: after a crash, it could campaign in the same term
   * again, and lead it twice.
   */
  get isSaving(): boolean {
    return this.name === 'candidate' && this.#state.outbox.durableTerm < this.#term;
  }

  /** Sends the RequestVote RPC of figure 2 to the other voters. */
  requestVotes(): void {
    const state = this.#state;
    const type = this.name === 'candidate' ? messageType.vote : messageType.preVote;
    const context = this.#campaign === 'transfer' ? transferContext : null;
    const { index, term: logTerm } = state.log.last;
    for (const voter of state.configuration.voters) {
      if (voter === state.id) continue;
      const request = newMessage(type, state.id, voter, { term: this.#term, index, logTerm, context });
      state.outbox.promise(request);
      state.report({ type: 'voteRequested', request });
    }
  }

  /** Counts a MsgVoteResp or MsgPreVoteResp, unless it belongs to another campaign. A refusal has the voter's own term. */
  count(answer: Message): void {
    const expected = this.name === 'candidate' ? messageType.voteResp : messageType.preVoteResp;
    if (answer.type !== expected || (!answer.reject && answer.term !== this.#term)) return;
    this.#votes.set(answer.from, !answer.reject);
    const granted = [...this.#votes.values()].filter((isGranted) => isGranted).length;
    this.#state.report({ type: 'voteCounted', answer, granted, refused: this.#votes.size - granted });
  }

  get outcome(): 'won' | 'lost' | 'open' {
    const { configuration } = this.#state;
    if (this.isSaving) return 'open';
    if (configuration.hasQuorum((voter) => this.#votes.get(voter) === true)) return 'won';
    return configuration.hasQuorum((voter) => this.#votes.get(voter) !== false) ? 'open' : 'lost';
  }
}
