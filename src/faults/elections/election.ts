/**
 * Gives one member of a Raft the first chance to win an election, with nothing but links and pauses. It knows the
 * members only by their roles and terms, and forges no vote, so the voters may still refuse.
 *
 * Example without pre-vote: a led term 1 and is paused, b is the candidate, and c is its voter.
 * 1. All links hold their messages. The timer of c fires, and c campaigns in term 2. That ends the lease of a.
 * 2. Head start: c is paused until b campaigns in term 4. Once resumed, c may reach term 3, but not term 4.
 * 3. Exchange: only the link from b to c opens, and c follows in term 4. Then only the link from c to b opens.
 * 4. b reports that it leads term 4. The result is `won`, and no heartbeat of b has reached c.
 *
 * Other results:
 * - `refused`: b does not win in two rounds although c got its request, for example because its log is older.
 * - `asked`: with `holdsVotes`, the election ends in step 3, before the link from c to b opens.
 * - `leads`: b led from the start, and for three election timeouts it leads on, and no voter reaches a higher term.
 * - An error: c wins a new term first, or 12 rounds decide nothing.
 *
 * This file acts and waits. The decisions are pure: `contest.ts` reads the reports, `exchange.ts` ends a round, and
 * `rounds.ts` chooses the next action. docs/spec/elections.md has the rules.
 */

import { err, ok, type Result } from '../../base/result.ts';
import type { Link } from '../model/link-backend.ts';
import { between } from '../model/link-resolver.ts';
import { Contest, type MemberReports } from './contest.ts';
import { timeoutFromCampaign, timeoutWithoutCampaignMs } from './election-time.ts';
import { afterRequests, afterResponses, afterTimeout, firstExchange } from './exchange.ts';
import {
  type Action,
  type ActionResult,
  firstProgress,
  nextAction,
  progressAfter,
  type RoundOutcome,
  roundsMax,
} from './rounds.ts';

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
  /**
   * Does not wait for a voter that leads to step down. In a sequence, such a voter has won wrongly, and the damage
   * shows only if links open while it still leads.
   */
  readonly asksLeader?: boolean;
  /** About how long a follower waits before it campaigns. Null if that has to be measured. */
  readonly timeoutMs: number | null;
}

export interface ElectionResult {
  readonly outcome: 'won' | 'leads' | 'refused' | 'asked';
  /** The candidate's term in the end. */
  readonly term: number;
}

/** How many election timeouts to wait if the member might not report its campaign. */
export const timerMax = 3;
/** How many election timeouts to wait for a campaign that the member will report. */
const campaignMax = 5;
/** In election timeouts: the wait for a response, the wait for new connections, and how long one direction is open. */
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
  readonly #contest: Contest;
  #timeoutMs: number;
  #progress = firstProgress(false);

  constructor(options: ElectionOptions, tools: ElectionTools) {
    const links = between([options.candidate], options.voters);
    this.#options = options;
    this.#tools = tools;
    this.#contest = new Contest(options.candidate, options.voters);
    this.#requests = links.filter(({ from }) => from === options.candidate);
    this.#responses = links.filter(({ to }) => to === options.candidate);
    this.#timeoutMs = options.timeoutMs ?? timeoutWithoutCampaignMs;
  }

  async hold(): Promise<Result<ElectionResult, string>> {
    const contest = this.#contest;
    await this.#tools.open([]);
    await this.#poll();
    const firstReports = contest.reports;
    const firstTerm = contest.votersTerm;
    const hasLed = contest.leads;
    const oldLeader = this.#options.asksLeader ? undefined : contest.leadingVoter();

    if (this.#options.timeoutMs === null) await this.#measureTimeout();
    await this.#awaitVoterTimers((voter) => contest.campaigns(voter) || voter === oldLeader);
    const hasHeldHeartbeats = oldLeader !== undefined && (await this.#awaitStepDown(oldLeader, firstReports));

    // With pre-vote, no voter can depose a candidate that leads. It has to notice by itself that it has no majority.
    const isDeposed = await this.#until(() => !contest.isUndeposed, timerMax * this.#timeoutMs);
    if (!isDeposed) return ok({ outcome: 'leads', term: contest.term });

    this.#progress = firstProgress(hasLed || hasHeldHeartbeats);
    return this.#runRounds(firstTerm);
  }

  /** `firstTerm` is the highest term of a voter before the election. */
  async #runRounds(firstTerm: number): Promise<Result<ElectionResult, string>> {
    const { candidate, voters } = this.#options;
    const contest = this.#contest;
    let action = nextAction(this.#progress, contest);
    while (action.type !== 'end') {
      const result =
        action.type === 'campaign'
          ? await this.#campaign(action)
          : { type: action.type, outcome: await this.#catchUp(action.reconnects), hadResponse: false };

      const usurper = contest.leadingVoter(firstTerm);
      if (usurper !== undefined)
        return err(`${usurper} has won term ${contest.termOf(usurper)} before ${candidate} could`);

      if (result.outcome === 'split' && !contest.lacksPreVote && !contest.showsPreVotes)
        await this.#awaitNextCampaign();

      this.#progress = progressAfter(this.#progress, result);
      action = nextAction(this.#progress, contest);
    }

    if (action.outcome !== 'undecided') return ok({ outcome: action.outcome, term: contest.term });
    const isOutrun = this.#progress.last === 'preempted' || this.#progress.last === 'outrun';
    const cause = isOutrun
      ? `a voter kept beginning a new term before ${candidate} could ask`
      : 'check that the members report their terms, or raise --election-timeout';
    return err(
      `${voters.join(', ')} did not hear a request for votes from ${candidate} first in ${roundsMax} tries: ${cause}`,
    );
  }

  /** A refused pre-vote changes no role and no term, so only the traffic shows that the voters have responded. */
  async #campaign({ type, hasHeadStart, isFirst }: Extract<Action, { type: 'campaign' }>): Promise<ActionResult> {
    const requests = await this.#tools.traffic(this.#requests);
    if (hasHeadStart) await this.#giveHeadStart(isFirst);
    const hasRequest = isFirst || (await this.#tools.traffic(this.#requests)) > requests;

    const responses = await this.#tools.traffic(this.#responses);
    const hasAskedFirst = hasHeadStart && hasRequest && this.#contest.term >= this.#contest.votersTerm;
    const outcome = await this.#exchange(timerMax);
    const hadResponse = hasAskedFirst && (await this.#tools.traffic(this.#responses)) > responses;
    return { type, outcome, hadResponse };
  }

  /**
   * After a split vote, waits with all links closed until a member sends its next request. Some Rafts, such as
   * canonical/raft, request pre-votes only for the first campaign. From then on, they behave as without pre-vote.
   */
  async #awaitNextCampaign(): Promise<void> {
    const links = [...this.#requests, ...this.#responses];
    await this.#pass([]);
    const before = this.#contest.reports;
    const sent = await this.#tools.traffic(links);
    const endMs = this.#tools.nowMs() + timerMax * this.#timeoutMs;
    for (let hasSent = false; !hasSent && !this.#contest.lacksPreVote && this.#tools.nowMs() < endMs;) {
      await this.#tools.sleep(this.#stepMs);
      hasSent = (await this.#tools.traffic(links)) > sent;
      await this.#poll();
      this.#contest.lacksPreVote = this.#contest.rulesOutPreVote(before);
    }
  }

  /** Estimates the election timeout from the time until the first campaign. Keeps the default if none shows. */
  async #measureTimeout(): Promise<void> {
    const { candidate, voters } = this.#options;
    const startMs = this.#tools.nowMs();
    const before = this.#contest.reports;
    const hasCampaign = () => [candidate, ...voters].some((name) => this.#contest.hasBegunCampaign(name, before));

    const isMeasured = await this.#until(hasCampaign, measureMaxMs, stepMinMs);
    if (isMeasured) this.#timeoutMs = timeoutFromCampaign(this.#tools.nowMs() - startMs);
  }

  /** Waits, with all links closed, until each voter's timer has fired. That ends a lease, and an old campaign. */
  async #awaitVoterTimers(isExempt = (_voter: string) => false): Promise<void> {
    const contest = this.#contest;
    const before = contest.reports;
    const hasFired = (voter: string) => contest.hasRisen(voter, before) || contest.isLeader(voter) || isExempt(voter);
    await this.#untilCampaign(() => this.#options.voters.every(hasFired));
  }

  /**
   * Waits for a voter that leads to step down. A leader ignores requests for pre-votes, and a pause would delay its
   * step-down. Resolves to false if the candidate raises its term without a pre-vote, and so can depose the leader.
   */
  async #awaitStepDown(leader: string, before: MemberReports): Promise<boolean> {
    const hasRisen = () => this.#contest.hasRisen(this.#options.candidate, before);
    await this.#until(() => !this.#contest.isLeader(leader) || hasRisen(), timerMax * this.#timeoutMs);
    return !hasRisen();
  }

  /** Waits for a campaign, and learns meanwhile whether the Raft has pre-vote. All links must be closed. */
  async #untilCampaign(hasBegun: () => boolean): Promise<void> {
    const contest = this.#contest;
    if (hasBegun()) return;

    // A term may still rise through a message that has passed before the links were closed.
    await this.#until(hasBegun, this.#stepMs);
    const before = contest.reports;
    await this.#until(hasBegun, timerMax * this.#timeoutMs);

    // Without pre-vote, every campaign raises a term. If a longer wait shows none, the Raft has pre-vote after all.
    if (contest.lacksPreVote || contest.rulesOutPreVote(before))
      contest.lacksPreVote = await this.#until(hasBegun, campaignMax * this.#timeoutMs);
  }

  /**
   * Lets the candidate learn the term of the voters. It may vote for a voter meanwhile, so that vote and the held
   * messages of an old leader are then made void. Resolves to `stuck`, unless reconnecting has led to a campaign.
   */
  async #catchUp(reconnects: boolean): Promise<RoundOutcome> {
    const contest = this.#contest;
    await this.#pass(this.#responses);
    const hasCaughtUp = () => contest.term >= contest.votersTerm;
    await this.#until(hasCaughtUp, responseTime * this.#timeoutMs);

    // A leader may ignore requests for votes, as in openraft. It learns the term only when its heartbeat is refused.
    const refusing = this.#requests.filter(({ to }) => contest.termOf(to) > contest.term);
    if (contest.leads && refusing.length > 0) {
      await this.#pass(refusing);
      await this.#pass(this.#responses);
      await this.#until(hasCaughtUp, responseTime * this.#timeoutMs);
    }

    // Without pre-vote, the next term of the voters makes the vote void.
    if (contest.lacksPreVote) {
      await this.#pass([]);
      await this.#awaitVoterTimers();
      return 'stuck';
    }

    // With pre-vote, their terms do not rise. Only a reset discards the vote, at the cost of a slow reconnect.
    contest.voidTerm = contest.votersTerm;
    await this.#pass([], 'reset');
    return reconnects ? this.#exchange(reconnectTime) : 'stuck';
  }

  /** Pauses the voters until the candidate is two terms ahead, or has requested pre-votes. */
  async #giveHeadStart(isFirst: boolean): Promise<void> {
    const { voters } = this.#options;
    const contest = this.#contest;
    await this.#tools.open([]);
    await this.#tools.setPaused(voters, true);
    await this.#poll();

    // A candidate that is still a pre-candidate from an earlier round does not show when it sends a new request.
    const showsRequest = isFirst || !contest.requestsPreVotes(isFirst);
    const hasRequested = () => showsRequest && contest.requestsPreVotes(isFirst);
    // A leader begins no campaign, however long it gets.
    while (!contest.leads && !contest.isFarEnoughAhead && !hasRequested()) {
      const { term } = contest;
      await this.#untilCampaign(() => contest.term > term || hasRequested());
      if (contest.term <= term) break;
    }

    if (!contest.lacksPreVote) await this.#tools.open(this.#requests);
    await this.#tools.setPaused(voters, false);
    // A refusal does not reset a voter's timer, so an overdue timer should fire before the request arrives.
    if (contest.lacksPreVote) await this.#tools.sleep(2 * this.#stepMs);
  }

  /**
   * Opens the two directions in turn, for so many election timeouts. With both open at once, the winner's first
   * heartbeat would get out, or the candidate's vote for a voter.
   */
  async #exchange(timeouts: number): Promise<RoundOutcome> {
    let endMs = this.#tools.nowMs() + timeouts * this.#timeoutMs;
    let exchange = firstExchange(this.#contest);
    while (this.#tools.nowMs() < endMs) {
      await this.#pass(this.#requests);
      const delivery = afterRequests(exchange, this.#contest, this.#options.holdsVotes);
      if (typeof delivery === 'string') return delivery;

      await this.#pass(this.#responses);
      if (delivery.isHeard) await this.#awaitVotes(delivery.term);
      const next = afterResponses(exchange, delivery, this.#contest);
      if (typeof next === 'string') return next;

      // A first campaign that begins late still gets a whole election timeout.
      if (exchange.campaignTerm === null && next.campaignTerm !== null)
        endMs = Math.max(endMs, this.#tools.nowMs() + this.#timeoutMs);
      exchange = next;
    }
    return afterTimeout(exchange);
  }

  /** Waits longer after a refusal, because on a slow link the votes may take as long as a campaign lasts. */
  async #awaitVotes(term: number): Promise<void> {
    const contest = this.#contest;
    const timeouts = this.#progress.refusals > 0 && contest.lacksPreVote ? 1 : responseTime;
    // A refusal takes two turns, so each turn gets half of the time.
    await this.#until(() => contest.hasWon || contest.term > term, (timeouts / 2) * this.#timeoutMs);
  }

  /** Opens only these links, and polls the members after one step. */
  async #pass(links: readonly Link[], others: 'hold' | 'reset' = 'hold'): Promise<void> {
    await this.#tools.open(links, others);
    await this.#tools.sleep(this.#stepMs);
    await this.#poll();
  }

  /** Polls the members until the condition is met. Resolves to false after the timeout. */
  async #until(isMet: () => boolean, timeoutMs: number, everyMs = this.#stepMs): Promise<boolean> {
    const endMs = this.#tools.nowMs() + timeoutMs;
    while (!isMet()) {
      if (this.#tools.nowMs() >= endMs) return false;
      await this.#tools.sleep(everyMs);
      await this.#poll();
    }
    return true;
  }

  async #poll(): Promise<void> {
    this.#contest.observe(await this.#tools.reports());
  }

  get #stepMs(): number {
    return Math.max(stepMinMs, stepTime * this.#timeoutMs);
  }
}
