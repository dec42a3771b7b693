/**
 * Gives one member of a Raft the first chance to win an election, with nothing but links and pauses. It knows the members
 * only by their roles and terms. docs/spec/elections.md explains each phase, and `rounds.ts` chooses it.
 */

import { err, ok, type Result } from '../../base/result.ts';
import type { MemberFacts } from '../../supervisor/observe/model.ts';
import type { Link } from '../model/link-backend.ts';
import { between } from '../model/link-resolver.ts';
import { timeoutFromCampaign, timeoutWithoutCampaignMs } from './election-time.ts';
import {
  type Action,
  type ActionResult,
  firstProgress,
  nextAction,
  progressAfter,
  type RoundOutcome,
  roundsMax,
  type Situation,
} from './rounds.ts';

/** A term is null while it is unknown. Without a pattern for candidates, a candidate looks like a follower. */
export type MemberReport = Pick<MemberFacts, 'role' | 'term'>;
export type MemberReports = ReadonlyMap<string, MemberReport>;

/** Each method rejects if the election has to end at once. */
export interface ElectionTools {
  /** Resolves to what the members report now. A paused member keeps what it has reported last. */
  reports(): Promise<MemberReports>;
  /** Opens only these links between the members. The others hold their messages, or lose them with `reset`. */
  open(links: readonly Link[], others?: 'hold' | 'reset'): Promise<void>;
  setPaused(names: readonly string[], isPaused: boolean): Promise<void>;
  /** Resolves to a counter of what has been sent on these links. */
  traffic(links: readonly Link[]): Promise<number>;
  sleep(ms: number): Promise<void>;
  nowMs(): number;
}

export interface ElectionOptions {
  readonly candidate: string;
  readonly voters: readonly string[];
  /** Ends when the voters have heard the request for votes, before their responses arrive. */
  readonly holdsVotes: boolean;
  /** A voter that leads is asked at once. In a sequence it has won wrongly, and its harm shows only while links are open. */
  readonly asksLeader?: boolean;
  /** About how long a follower waits before it campaigns. Null if that has to be measured. */
  readonly timeoutMs: number | null;
}

export interface ElectionResult {
  /** `asked` is the end with `holdsVotes`. `leads`: there was no election, because the candidate has never stepped down. */
  readonly outcome: 'won' | 'leads' | 'refused' | 'asked';
  /** The candidate's term in the end. */
  readonly term: number;
}

/** How many election timeouts to wait if the member may not report its campaign. */
export const timerMax = 3;
/** How many election timeouts to wait for a campaign that the member will report. */
const campaignMax = 5;
const responseTime = 0.4;
const reconnectTime = 0.4;
const stepTime = 0.04;
const stepMinMs = 15;
const measureMaxMs = 10_000;

/** The error says why the candidate has not had its chance. The caller resumes the voters. */
export function holdElection(options: ElectionOptions, tools: ElectionTools): Promise<Result<ElectionResult, string>> {
  return new Election(options, tools).hold();
}

class Election {
  readonly #options: ElectionOptions;
  readonly #tools: ElectionTools;
  readonly #requests: readonly Link[];
  readonly #responses: readonly Link[];
  #timeoutMs: number;
  #now: MemberReports = new Map();
  #lacksPreVote = false;
  #showsPreVotes = false;
  #voidTerm = -1;
  /** The term that the candidate led at the start, for as long as it does. */
  #oldTerm: number | null = null;
  /** The last term in which the candidate was seen to follow. */
  #followedTerm: number | null = null;
  #progress = firstProgress(false);

  constructor(options: ElectionOptions, tools: ElectionTools) {
    const links = between([options.candidate], options.voters);
    this.#options = options;
    this.#tools = tools;
    this.#requests = links.filter(({ from }) => from === options.candidate);
    this.#responses = links.filter(({ to }) => to === options.candidate);
    this.#timeoutMs = options.timeoutMs ?? timeoutWithoutCampaignMs;
  }

  async hold(): Promise<Result<ElectionResult, string>> {
    const { candidate, voters } = this.#options;
    await this.#tools.open([]);
    await this.#look();
    const [first, firstTerm, hasLed] = [this.#now, this.#votersTerm, this.#leads];
    const oldLeader = this.#options.asksLeader ? undefined : this.#leadingVoter;
    if (hasLed) this.#oldTerm = this.#term;
    if (this.#options.timeoutMs === null) await this.#measure();
    await this.#awaitVoters((voter) => this.#campaigns(voter) || voter === oldLeader);
    const hasHeldHeartbeats = oldLeader !== undefined && (await this.#awaitStepDown(oldLeader, first));
    // With pre-vote, nobody can depose a leader. It has to notice by itself that it has no majority.
    const isUndeposed = () => this.#leads && this.#term >= this.#votersTerm;
    if (!(await this.#until(() => !isUndeposed(), timerMax * this.#timeoutMs)))
      return ok({ outcome: 'leads', term: this.#term });
    for (this.#progress = firstProgress(hasLed || hasHeldHeartbeats); ; ) {
      const action = nextAction(this.#progress, this.#situation);
      if (action.type === 'end')
        return action.outcome === 'undecided'
          ? err(
              `${voters.join(', ')} did not hear a request for votes from ${candidate} first in ${roundsMax} tries: check that the members report their terms, or raise --election-timeout`,
            )
          : ok({ outcome: action.outcome, term: this.#term });
      const result =
        action.type === 'campaign'
          ? await this.#campaign(action)
          : { type: action.type, outcome: await this.#catchUp(action.reconnects), hadResponse: false };
      this.#progress = progressAfter(this.#progress, result);
      const usurper = voters.find((voter) => this.#isLeader(voter) && this.#termOf(voter) > firstTerm);
      if (usurper !== undefined)
        return err(`${usurper} has won term ${this.#termOf(usurper)} before ${candidate} could`);
    }
  }

  async #campaign({ type, hasHeadStart, isFirst }: Extract<Action, { type: 'campaign' }>): Promise<ActionResult> {
    const requests = await this.#tools.traffic(this.#requests);
    if (hasHeadStart) await this.#giveHeadStart(isFirst);
    const hasRequest = isFirst || (await this.#tools.traffic(this.#requests)) > requests;
    const responses = await this.#tools.traffic(this.#responses);
    const hasAskedFirst = hasHeadStart && hasRequest && this.#term >= this.#votersTerm;
    const outcome = await this.#exchange(timerMax);
    return { type, outcome, hadResponse: hasAskedFirst && (await this.#tools.traffic(this.#responses)) > responses };
  }

  async #measure(): Promise<void> {
    const startMs = this.#tools.nowMs();
    const { candidate, voters } = this.#options;
    const before = this.#now;
    const hasBegun = (name: string) =>
      this.#hasRisen(name, before) || (this.#campaigns(name) && before.get(name)?.role !== this.#now.get(name)?.role);
    if (await this.#until(() => [candidate, ...voters].some(hasBegun), measureMaxMs, stepMinMs))
      this.#timeoutMs = timeoutFromCampaign(this.#tools.nowMs() - startMs);
  }

  /** Waits, with all links closed, until the timer of each voter has fired. That ends a leader's lease, and an old campaign. */
  async #awaitVoters(isDone = (_voter: string) => false): Promise<void> {
    const before = this.#now;
    const { voters } = this.#options;
    const hasFired = (voter: string) => this.#hasRisen(voter, before) || this.#isLeader(voter) || isDone(voter);
    await this.#untilCampaign(() => voters.every(hasFired));
  }

  /**
   * A leader ignores requests for pre-votes until it steps down, which a pause would put off. Resolves to false if the
   * candidate needs no pre-vote, and so can depose it.
   */
  async #awaitStepDown(leader: string, before: MemberReports): Promise<boolean> {
    const hasRisen = () => this.#hasRisen(this.#options.candidate, before);
    await this.#until(() => !this.#isLeader(leader) || hasRisen(), timerMax * this.#timeoutMs);
    return !hasRisen();
  }

  /** All links must be closed. */
  async #untilCampaign(hasBegun: () => boolean): Promise<void> {
    if (hasBegun()) return;
    // A term may still rise through a message that has passed before.
    await this.#until(hasBegun, this.#stepMs);
    const before = this.#now;
    await this.#until(hasBegun, timerMax * this.#timeoutMs);
    this.#lacksPreVote ||= !this.#showsPreVotes && [...before.keys()].some((name) => this.#hasRisen(name, before));
    if (this.#lacksPreVote) this.#lacksPreVote = await this.#until(hasBegun, campaignMax * this.#timeoutMs);
  }

  /**
   * Tells the candidate the term of the voters. Makes void any vote that it casts meanwhile, and what an old leader
   * has sent. Resolves to what has happened while the members connected again.
   */
  async #catchUp(reconnects: boolean): Promise<RoundOutcome> {
    await this.#pass(this.#responses);
    await this.#until(() => this.#term >= this.#votersTerm, responseTime * this.#timeoutMs);
    // A reset may cost a slow reconnect, so it is used only where waiting would not help.
    if (!this.#lacksPreVote) {
      this.#voidTerm = this.#votersTerm;
      await this.#pass([], 'reset');
      return reconnects ? this.#exchange(reconnectTime) : 'stuck';
    }
    await this.#pass([]);
    await this.#awaitVoters();
    return 'stuck';
  }

  /**
   * Pauses the voters until the candidate campaigns. A resumed voter may raise its term once, so the candidate must be
   * two terms ahead.
   */
  async #giveHeadStart(isFirst: boolean): Promise<void> {
    const { candidate, voters } = this.#options;
    await this.#tools.open([]);
    await this.#tools.setPaused(voters, true);
    await this.#look();
    // A candidate that is still in the term in which it has followed can only be asking for pre-votes.
    const isPreCandidate = () =>
      this.#now.get(candidate)?.role === 'pre-candidate' ||
      (isFirst && !this.#lacksPreVote && this.#campaigns(candidate) && this.#term === this.#followedTerm);
    const showsRequest = isFirst || !isPreCandidate();
    const hasAsked = () => showsRequest && isPreCandidate();
    while (this.#term < this.#votersTerm + 2 && !hasAsked()) {
      const term = this.#term;
      await this.#untilCampaign(() => this.#term > term || hasAsked());
      if (this.#term <= term) break;
    }
    if (!this.#lacksPreVote) await this.#tools.open(this.#requests);
    await this.#tools.setPaused(voters, false);
    // A refusal does not reset a voter's timer, so one that is overdue should fire before the request.
    if (this.#lacksPreVote) await this.#tools.sleep(2 * this.#stepMs);
  }

  /** Opens the two directions in turn, so that no message of a winner gets out, and no vote for a voter. */
  async #exchange(timeouts: number): Promise<RoundOutcome> {
    const round = await this.#alternate(timeouts);
    // A voter that has granted a pre-vote refuses the vote only as a rival, which its role may not show.
    return round === 'refused' && !this.#lacksPreVote ? 'split' : round;
  }

  async #alternate(timeouts: number): Promise<RoundOutcome> {
    const firstTerm = this.#term;
    let endMs = this.#tools.nowMs() + timeouts * this.#timeoutMs;
    /** The last term in which the candidate is known to have campaigned. */
    let ownTerm = this.#term > this.#votersTerm ? this.#term : null;
    let hasAsked = false;
    for (let turn = 0; this.#tools.nowMs() < endMs; turn++) {
      await this.#pass(this.#requests);
      if (this.#votersTerm > Math.max(this.#term, this.#voidTerm))
        return hasAsked ? 'refused' : turn === 0 ? 'preempted' : 'outrun';
      const { voters } = this.#options;
      const isHeard = ownTerm === this.#term && voters.every((voter) => this.#termOf(voter) === ownTerm);
      const isSplit = isHeard && voters.some((voter) => this.#campaigns(voter));
      if (isHeard && !isSplit && this.#options.holdsVotes) return 'asked';
      const term = this.#term;
      await this.#pass(this.#responses);
      // On a slow link, the votes may take as long as a campaign lasts.
      const voteTime = this.#progress.refusals > 0 && this.#lacksPreVote ? 1 / 2 : responseTime / 2;
      if (isHeard) await this.#until(() => this.#hasWon || this.#term > term, voteTime * this.#timeoutMs);
      if (this.#hasWon) return 'won';
      // A pre-vote tells no term, so the candidate may learn it only from the response to its own request.
      if (this.#term > term && this.#votersTerm === this.#voidTerm && this.#term <= this.#voidTerm) return 'stuck';
      if (this.#term > term && this.#term <= this.#votersTerm) return isHeard && !isSplit ? 'refused' : 'outrun';
      if (this.#term > this.#votersTerm && this.#term > (ownTerm ?? firstTerm)) {
        // A campaign that has begun gets its time.
        if (ownTerm === null) endMs = Math.max(endMs, this.#tools.nowMs() + this.#timeoutMs);
        ownTerm = this.#term;
      }
      // A response on a new connection may need one more round trip.
      if (isHeard && this.#term === term && (hasAsked || isSplit)) return isSplit ? 'split' : 'refused';
      hasAsked = isHeard && this.#term === term;
    }
    return ownTerm === null ? 'stuck' : 'split';
  }

  async #pass(links: readonly Link[], others: 'hold' | 'reset' = 'hold'): Promise<void> {
    await this.#tools.open(links, others);
    await this.#tools.sleep(this.#stepMs);
    await this.#look();
  }

  async #until(isMet: () => boolean, withinMs: number, everyMs = this.#stepMs): Promise<boolean> {
    for (const endMs = this.#tools.nowMs() + withinMs; !isMet(); await this.#look()) {
      if (this.#tools.nowMs() >= endMs) return false;
      await this.#tools.sleep(everyMs);
    }
    return true;
  }

  async #look(): Promise<void> {
    this.#now = await this.#tools.reports();
    if (!this.#leads || this.#term !== this.#oldTerm) this.#oldTerm = null;
    if (this.#now.get(this.#options.candidate)?.role === 'follower') this.#followedTerm = this.#term;
    this.#showsPreVotes ||= [...this.#now.values()].some(({ role }) => role === 'pre-candidate');
  }

  get #situation(): Situation {
    return {
      term: this.#term,
      votersTerm: this.#votersTerm,
      voidTerm: this.#voidTerm,
      lacksPreVote: this.#lacksPreVote,
      showsPreVotes: this.#showsPreVotes,
    };
  }

  get #stepMs(): number {
    return Math.max(stepMinMs, stepTime * this.#timeoutMs);
  }

  get #leads(): boolean {
    return this.#isLeader(this.#options.candidate);
  }

  get #hasWon(): boolean {
    return this.#leads && this.#oldTerm === null;
  }

  get #leadingVoter(): string | undefined {
    return this.#options.voters.find((voter) => this.#isLeader(voter));
  }

  get #term(): number {
    return this.#termOf(this.#options.candidate);
  }

  get #votersTerm(): number {
    return Math.max(...this.#options.voters.map((voter) => this.#termOf(voter)));
  }

  #termOf(name: string): number {
    return this.#now.get(name)?.term ?? 0;
  }

  #isLeader(name: string): boolean {
    return this.#now.get(name)?.role === 'leader';
  }

  #campaigns(name: string): boolean {
    const role = this.#now.get(name)?.role;
    return role === 'candidate' || role === 'pre-candidate';
  }

  /** A member that has just started may not have reported a term before. */
  #hasRisen(name: string, before: MemberReports): boolean {
    return this.#termOf(name) > (before.get(name)?.term ?? Number.POSITIVE_INFINITY);
  }
}
