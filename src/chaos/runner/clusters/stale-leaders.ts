/**
 * Finds a leader whose campaign certainly began after a write had been acknowledged in a higher term. Such a leader
 * proves that a voter has forgotten its term, even if no sample shows that voter's term decreasing. Pure.
 *
 * Example:
 * 1. n1 leads term 5 and acknowledges a write, so a majority has saved term 5.
 * 2. Afterwards n2 reports term 3, so its campaign for term 4 has not begun yet.
 * 3. n2 leads term 4. One of its voters had saved term 5, and should have refused: the verdict is `term-decreased`.
 *
 * Without step 2 there is no violation: n2 may have been granted its votes before the write, and received them late.
 * An exit of n2 can take the place of step 2, with the two exceptions in `earliestCampaignMs`.
 */
import type { RoleSample } from '../../../supervisor/observe/claims.ts';
import { type Conclusion, moment, type Span } from '../../result/result.ts';

interface TermSince {
  readonly term: number;
  readonly sinceMs: number;
}

/** What one member has reported, across its restarts. */
interface MemberHistory {
  /** For each term: when the last request was sent to which the member responded with that term. */
  readonly askedMsByTerm: Map<number, number>;
  highestTerm: number;
  lastLedTerm: number | null;
  /** The time of the last exit, and the two fields above at that time. */
  lastExit?: { readonly ms: number; readonly highestTerm: number; readonly lastLedTerm: number | null };
}

export class StaleLeaders {
  /** In ascending order: terms that have had a leader, and when that leader was first observed. */
  #ledTerms: TermSince[] = [];
  /** In ascending order: from `sinceMs` on, a majority has saved `term` or a higher one. */
  #savedTerms: TermSince[] = [];
  readonly #histories = new Map<string, MemberHistory>();
  /** The first violation. `forget` does not clear it. */
  violation: Conclusion | null = null;

  /**
   * Records a write that was sent at `fromMs`, and acknowledged at `toMs`. It was committed in at least the highest
   * term that had a leader when it was sent.
   */
  onWritten({ fromMs, toMs }: Span): void {
    const term = this.#ledTerms.findLast(({ sinceMs }) => sinceMs <= fromMs)?.term ?? 0;
    if (term > (this.#savedTerms.at(-1)?.term ?? 0)) this.#savedTerms.push({ term, sinceMs: toMs });
  }

  onExited(process: string, ms: number): void {
    const history = this.#histories.get(process);
    if (history === undefined) return;
    history.lastExit = { ms, highestTerm: history.highestTerm, lastLedTerm: history.lastLedTerm };
  }

  /** Records a role that a member had at some moment from `askedMs` to `heardMs`. Sets `violation` if it is one. */
  onSample({ process, leads, term, isTermUnconfirmed, askedMs, heardMs }: RoleSample): void {
    // An unconfirmed term is only a lower bound, and would make a correct leader look stale.
    if (term === null || isTermUnconfirmed) return;

    const history = this.#histories.getOrInsertComputed(process, () => ({
      askedMsByTerm: new Map(),
      highestTerm: 0,
      lastLedTerm: null,
    }));
    history.askedMsByTerm.set(term, askedMs);
    history.highestTerm = Math.max(history.highestTerm, term);
    if (!leads) return;

    history.lastLedTerm = term;
    if (term > (this.#ledTerms.at(-1)?.term ?? 0)) this.#ledTerms.push({ term, sinceMs: heardMs });

    const higher = this.#savedTerms.find((saved) => saved.term > term);
    if (higher === undefined || earliestCampaignMs(history, term) <= higher.sinceMs) return;
    const detail = `${process} was elected in term ${term} after a write had been acknowledged in term ${higher.term}: a member must keep its term, also when it compacts its log or loses power`;
    this.violation ??= { outcome: 'failed', code: 'term-decreased', detail, when: moment(heardMs) };
  }

  /**
   * Discards the earlier writes. Call it when a member has lost saved data through no fault of its own, as in a wipe:
   * that member may then vote in a lower term.
   */
  forget(): void {
    this.#ledTerms = [];
    this.#savedTerms = [];
  }
}

/**
 * Returns the earliest time at which the member can have begun its campaign for `term`: its last report of a lower term
 * or its last exit, whichever is later. Returns -Infinity if nothing is known, which rules out a violation.
 *
 * Some Rafts let a restarted leader resume its term without an election. So nothing is known in two cases:
 * 1. `term` is the last one that the member was seen to lead before its exit.
 * 2. `term` is at least the highest one that it reported before its exit, so it may have won `term` between two samples.
 *    A later report of a term from that highest one up to `term - 1` disproves this. A still lower term does not,
 *    because a member may report term 0 while it loads its state.
 */
function earliestCampaignMs({ askedMsByTerm, lastExit }: MemberHistory, term: number): number {
  const lowerReports = [...askedMsByTerm].filter(([reportedTerm]) => reportedTerm < term);
  const lastLowerReportMs = Math.max(Number.NEGATIVE_INFINITY, ...lowerReports.map(([, askedMs]) => askedMs));
  if (lastExit === undefined) return lastLowerReportMs;

  const hasRestartedBelowTerm = lowerReports.some(
    ([reportedTerm, askedMs]) => reportedTerm >= lastExit.highestTerm && askedMs > lastExit.ms,
  );
  const mayHaveLedUnobserved = term >= lastExit.highestTerm && !hasRestartedBelowTerm;
  if (term === lastExit.lastLedTerm || mayHaveLedUnobserved) return Number.NEGATIVE_INFINITY;

  return Math.max(lastExit.ms, lastLowerReportMs);
}
