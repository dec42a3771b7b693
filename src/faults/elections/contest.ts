/** What an election knows about its candidate and its voters, from the roles and terms that they have reported. Pure. */
import type { MemberFacts } from '../../supervisor/observe/model.ts';
import type { Ballot } from './exchange.ts';
import type { Situation } from './rounds.ts';

/** A term is null while it is unknown. Without a pattern for candidates, a candidate looks like a follower. */
export type MemberReport = Pick<MemberFacts, 'role' | 'term'>;
export type MemberReports = ReadonlyMap<string, MemberReport>;

export class Contest implements Situation, Ballot {
  lacksPreVote = false;
  showsPreVotes = false;
  voidTerm = -1;
  readonly #candidate: string;
  readonly #voters: readonly string[];
  #reports: MemberReports | null = null;
  /** The term that the candidate led at its first report. Null once it no longer leads that term. */
  #oldTerm: number | null = null;
  /** The last term in which the candidate was seen to follow. */
  #followedTerm: number | null = null;

  constructor(candidate: string, voters: readonly string[]) {
    this.#candidate = candidate;
    this.#voters = voters;
  }

  observe(reports: MemberReports): void {
    const isFirst = this.#reports === null;
    this.#reports = reports;

    if (isFirst) this.#oldTerm = this.term;
    if (!this.leads || this.term !== this.#oldTerm) this.#oldTerm = null;
    if (reports.get(this.#candidate)?.role === 'follower') this.#followedTerm = this.term;
    if ([...reports.values()].some(({ role }) => role === 'pre-candidate')) this.showsPreVotes = true;
  }

  /** The latest reports. */
  get reports(): MemberReports {
    return this.#reports ?? new Map();
  }

  get term(): number {
    return this.termOf(this.#candidate);
  }

  get votersTerm(): number {
    return Math.max(...this.#voters.map((voter) => this.termOf(voter)));
  }

  /** Whether the candidate claims to lead, in any term. */
  get leads(): boolean {
    return this.isLeader(this.#candidate);
  }

  /** Whether the candidate leads, and no voter has a later term with which to depose it. */
  get isUndeposed(): boolean {
    return this.leads && this.term >= this.votersTerm;
  }

  get hasWon(): boolean {
    return this.leads && this.#oldTerm === null;
  }

  get areVotersInTerm(): boolean {
    return this.#voters.every((voter) => this.termOf(voter) === this.term);
  }

  get hasRival(): boolean {
    return this.#voters.some((voter) => this.campaigns(voter));
  }

  /** A resumed voter may raise its term once, so the candidate needs a lead of two terms. */
  get isFarEnoughAhead(): boolean {
    return this.term >= this.votersTerm + 2;
  }

  /** Returns a voter that leads a term later than `afterTerm`. */
  leadingVoter(afterTerm = Number.NEGATIVE_INFINITY): string | undefined {
    return this.#voters.find((voter) => this.isLeader(voter) && this.termOf(voter) > afterTerm);
  }

  /** In the first round, a campaign in the term in which the candidate has followed can only be one for pre-votes. */
  requestsPreVotes(isFirstRound: boolean): boolean {
    if (this.reports.get(this.#candidate)?.role === 'pre-candidate') return true;
    return isFirstRound && !this.lacksPreVote && this.campaigns(this.#candidate) && this.term === this.#followedTerm;
  }

  /** Whether the reports rule out pre-vote, given that all links have been closed since `before`. */
  rulesOutPreVote(before: MemberReports): boolean {
    return !this.showsPreVotes && [...before.keys()].some((name) => this.hasRisen(name, before));
  }

  hasBegunCampaign(name: string, before: MemberReports): boolean {
    const hasNewRole = before.get(name)?.role !== this.reports.get(name)?.role;
    return this.hasRisen(name, before) || (this.campaigns(name) && hasNewRole);
  }

  /** Whether the member's term has risen. False if it had reported none, as a member that has just started. */
  hasRisen(name: string, before: MemberReports): boolean {
    return this.termOf(name) > (before.get(name)?.term ?? Number.POSITIVE_INFINITY);
  }

  termOf(name: string): number {
    return this.reports.get(name)?.term ?? 0;
  }

  isLeader(name: string): boolean {
    return this.reports.get(name)?.role === 'leader';
  }

  campaigns(name: string): boolean {
    const role = this.reports.get(name)?.role;
    return role === 'candidate' || role === 'pre-candidate';
  }
}
