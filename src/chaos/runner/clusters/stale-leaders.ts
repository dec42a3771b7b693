/** Finds a leader whose campaign certainly began after a write was acknowledged in a higher term. Pure. */
import type { RoleSample } from '../../../supervisor/observe/claims.ts';
import { type Conclusion, moment, type Span } from '../../result/result.ts';

/** From `ms` on, a majority has saved this term or a higher one. */
interface Floor {
  readonly term: number;
  readonly ms: number;
}

interface Past {
  /** For each term that it has reported: when it was last asked, and reported that one. */
  readonly askedMs: Map<number, number>;
  /** Present after an exit: when that was, and what the member had reported until then. */
  restart?: { readonly ms: number; readonly highest: number; readonly led: number | null };
  highest: number;
  /** The last term that it has led. */
  led: number | null;
}

export class StaleLeaders {
  /** Each term that was higher than all before it, with the time at which its leader was first heard. */
  #reigns: Floor[] = [];
  #floors: Floor[] = [];
  readonly #pasts = new Map<string, Past>();
  violation: Conclusion | null = null;

  /** A write was sent and acknowledged within this time. */
  onWritten({ fromMs, toMs }: Span): void {
    const term = this.#reigns.findLast(({ ms }) => ms <= fromMs)?.term ?? 0;
    if (term > (this.#floors.at(-1)?.term ?? 0)) this.#floors.push({ term, ms: toMs });
  }

  onExited(process: string, ms: number): void {
    const past = this.#pasts.get(process);
    if (past !== undefined) past.restart = { ms, highest: past.highest, led: past.led };
  }

  onSample({ process, leads, term, isTermUnconfirmed, askedMs, heardMs }: RoleSample): void {
    if (term === null || isTermUnconfirmed) return;
    const past: Past = this.#pasts.get(process) ?? { askedMs: new Map(), highest: 0, led: null };
    this.#pasts.set(process, past);
    past.askedMs.set(term, askedMs);
    past.highest = Math.max(past.highest, term);
    if (!leads) return;
    past.led = term;
    if (term > (this.#reigns.at(-1)?.term ?? 0)) this.#reigns.push({ term, ms: heardMs });
    const floor = this.#floors.find((one) => one.term > term);
    if (floor === undefined || campaignMsOf(past, term) <= floor.ms) return;
    const detail = `${process} was elected in term ${term} after a write had been acknowledged in term ${floor.term}: a member must keep its term, also when it compacts its log or loses power`;
    this.violation ??= { outcome: 'failed', code: 'term-decreased', detail, when: moment(heardMs) };
  }

  /** Call this when a member has lost saved data through no fault of its own. Any majority may then lack a term. */
  forget(): void {
    this.#reigns = [];
    this.#floors = [];
  }
}

/** Returns a time that certainly precedes the campaign for this term. */
function campaignMsOf({ askedMs, restart }: Past, term: number): number {
  // Some Rafts let a restarted leader go on in its term, which may not have been observed. It may report any term while it starts.
  if (
    restart !== undefined &&
    (term === restart.led || (term >= restart.highest && !wasSeenBelow(askedMs, term, restart)))
  )
    return Number.NEGATIVE_INFINITY;
  const earlier = [...askedMs].flatMap(([other, ms]) => (other < term ? ms : []));
  return Math.max(restart?.ms ?? Number.NEGATIVE_INFINITY, ...earlier);
}

/** Whether the member has been seen in a term from its highest one on, and below `term`, since its restart. */
function wasSeenBelow(askedMs: Past['askedMs'], term: number, restart: NonNullable<Past['restart']>): boolean {
  return [...askedMs].some(([other, ms]) => other >= restart.highest && other < term && ms > restart.ms);
}
