/** Judges `expect.oneLeader` from what the members of a cluster have said during a run. Pure. */
import { Claims, type RoleSample } from '../../../supervisor/observe/claims.ts';
import { durationText, inTerm } from '../../../supervisor/observe/event-text.ts';
import { type Conclusion, moment, type Span } from '../../result/result.ts';
import type { OneLeader } from '../../scenario/scenario.ts';

/** A running member that is silent for longer than this may have been an unobserved leader. */
export const silenceMaxMs = 5_000;

/** The tally of one cluster. All times are on the monotonic clock. */
export class OneLeaderTally {
  readonly #claims = new Claims();
  /** When each member that is awake was last heard. */
  readonly #heardMs: Map<string, number>;
  readonly #heard = new Set<string>();
  /**
   * The members that have not responded to a request since they were asleep. A real etcd logs its role at once, but serves
   * clients only when it has committed an entry, which it retries every 7 s.
   */
  readonly #starting = new Set<string>();
  readonly #leadersByTerm = new Map<number, string>();
  /** The term of each member whose last report was neither that of a leader nor that of a candidate. */
  readonly #followedTerms = new Map<string, number | null>();
  /** The last term in which each member has campaigned. A sample that repeats a log line does not say so again. */
  readonly #campaignTerms = new Map<string, number | null>();
  /** The lower bound of the term of each member that claims to lead now, while that term is unconfirmed. */
  readonly #unconfirmed = new Map<string, number>();
  /** The same for claims that have ended unconfirmed: the lowest bound of each member. */
  readonly #neverConfirmed = new Map<string, number>();
  #answers = 0;
  readonly #leaders = new Set<string>();
  /** The first findings of each kind. */
  #together: Conclusion | null = null;
  #sameTerm: Conclusion | null = null;
  #termless: string | null = null;
  #silence: string | null = null;
  /** The members whose silence only a fault excuses. */
  readonly #silenced = new Set<string>();
  readonly #excusedMs: (process: string, silence: Span) => number;

  /** `awake` are the members that run at `startMs`. `excusedMs` returns how much of a silence a fault may have caused. */
  constructor(awake: readonly string[], startMs: number, excusedMs = (_process: string, _silence: Span) => 0) {
    this.#excusedMs = excusedMs;
    this.#heardMs = new Map(awake.map((name) => [name, startMs]));
  }

  /** How many members have claimed to lead. */
  get leaders(): number {
    return this.#leaders.size;
  }

  get hasTwoInOneTerm(): boolean {
    return this.#sameTerm !== null;
  }

  onSample(sample: RoleSample): void {
    const { process, cluster, leads, term, askedMs, heardMs } = sample;
    if (!this.#heardMs.has(process)) this.#starting.add(process);
    if (!this.#starting.has(process)) this.#noteSilence(process, heardMs);
    if (Number.isFinite(askedMs)) this.#starting.delete(process);
    this.#heardMs.set(process, heardMs);
    this.#heard.add(process);
    this.#answers++;
    this.#claims.add(sample);
    const followedTerm = this.#followedTerms.get(process);
    if (sample.campaigns) this.#campaignTerms.set(process, term);
    if (leads || this.#campaignTerms.get(process) === term) this.#followedTerms.delete(process);
    else this.#followedTerms.set(process, term);
    if (!leads) {
      this.#endClaim(process);
      return;
    }
    this.#leaders.add(process);
    const failure = (detail: string): Conclusion => ({
      outcome: 'failed',
      code: 'two-leaders',
      detail,
      when: moment(heardMs),
    });
    const rivals = this.#claims.rivalsOf(cluster).map((rival) => `${rival.process}${inTerm(rival.term)}`);
    if (rivals.length > 0) this.#together ??= failure(`${rivals.join(' and ')} claimed to lead at the same time`);
    if (term === null) this.#termless ??= process;
    else if (sample.isTermUnconfirmed) this.#unconfirmed.set(process, term);
    else {
      this.#unconfirmed.delete(process);
      const first = this.#leadersByTerm.getOrInsert(term, process);
      // An election begins a term. Either the candidacy went unobserved, or the reported term lags, as in etcd's Status.
      const doubt =
        followedTerm === term
          ? `; ${process} had reported that term as a follower, so check that it reports its current term, not that of its last applied entry`
          : '';
      if (first !== process)
        this.#sameTerm ??= failure(`${first} and ${process} both claimed to lead in term ${term}${doubt}`);
    }
  }

  /** Records that a member has exited or is suspended. Its silence is excused until it responds again. */
  asleep(process: string, atMs: number): void {
    if (!this.#starting.has(process)) this.#noteSilence(process, atMs);
    this.#heardMs.delete(process);
    this.#claims.forget(process);
    this.#endClaim(process);
  }

  #endClaim(process: string): void {
    const term = this.#unconfirmed.get(process);
    this.#unconfirmed.delete(process);
    if (term !== undefined && !this.#neverConfirmed.has(process)) this.#neverConfirmed.set(process, term);
  }

  /** Notes that the cluster counts its terms from the beginning, as after a restore. */
  forgetTerms(): void {
    this.#leadersByTerm.clear();
  }

  /** `awake` are the members that run at `endMs`. */
  judge(rule: OneLeader, awake: readonly string[], endMs: number): Conclusion {
    const broken = rule === 'always' ? (this.#together ?? this.#sameTerm) : this.#sameTerm;
    if (broken !== null) return broken;
    for (const name of awake) this.#noteSilence(name, endMs);
    const doubt = this.#doubt(rule, awake);
    if (doubt !== null) return { outcome: 'inconclusive', code: 'undecided', detail: doubt };
    const when = rule === 'always' ? 'at the same time' : 'in the same term';
    const names = [...this.#heard].sort().join(', ');
    const unseen = [...this.#silenced].map((name) => `; ${name} did not report its role during a fault on it`).join('');
    return {
      outcome: 'passed',
      detail: `no two of ${names} claimed to lead ${when}, in ${this.#answers} answers${unseen}`,
      coverage: [
        { what: 'members with a role', phase: 'run', required: 2, seen: this.#heard.size, advice: 'add a member' },
      ],
    };
  }

  /** Returns why two leaders could not have been seen, or null. */
  #doubt(rule: OneLeader, awake: readonly string[]): string | null {
    const unheard = awake.find((name) => !this.#heardMs.has(name) || !this.#heard.has(name));
    if (unheard !== undefined) return `${unheard} has not reported its role, so a second leader cannot be ruled out`;
    if (this.#leaders.size === 0)
      return 'no member ever claimed to lead: check the role query of the cluster in clusterctl.yaml';
    if (rule === 'per-term' && this.#termless !== null)
      return `${this.#termless} claimed to lead without a term: set term, or add the group (?<term>\\d+) to the pattern leader`;
    return (rule === 'per-term' ? this.#termDoubt() : null) ?? this.#silence;
  }

  /** A claim with an unconfirmed term may be about any later term too. */
  #termDoubt(): string | null {
    const bounds = [...this.#neverConfirmed, ...this.#unconfirmed];
    const mayHide = ([process, bound]: readonly [string, number]) =>
      this.#leadersByTerm.size === 0 ||
      bounds.some(([other]) => other !== process) ||
      [...this.#leadersByTerm].some(([term, leader]) => leader !== process && term >= bound);
    const [process, bound] = bounds.find(mayHide) ?? [];
    return process === undefined
      ? null
      : `${process} claimed to lead in term ${bound} or later, but did not confirm that term, so a second leader cannot be ruled out: let the leader's log line name its term (etcd does at --log-level info)`;
  }

  #noteSilence(process: string, atMs: number): void {
    const fromMs = this.#heardMs.get(process) ?? atMs;
    const ms = atMs - fromMs;
    if (ms <= silenceMaxMs) return;
    if (ms - this.#excusedMs(process, { fromMs, toMs: atMs }) <= silenceMaxMs) this.#silenced.add(process);
    else
      this.#silence ??= `${process} did not report its role for ${durationText(ms)}, so a second leader cannot be ruled out`;
  }
}
