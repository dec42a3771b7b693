/** Applies `only`, `except` and `--shard` to the trials of all phases. Pure. */
import { crc32 } from 'node:zlib';
import { suggest } from '../../base/text/suggest.ts';
import type { ExplorePlan, Scenario } from '../scenario/scenario.ts';
import { isRacePattern } from '../scenario/scenario.ts';

/** The ways to name a fault. A pattern matches if one of these texts has all its words. */
export type Terms = readonly string[];

/** One of `count` parts of a plan. `index` counts from 1. */
export interface Shard {
  readonly index: number;
  readonly count: number;
}

type Patterns = Pick<ExplorePlan, 'only' | 'except'>;

export class TrialSelection {
  readonly shard: Shard | undefined;
  readonly #patterns: Patterns;
  readonly #seenTerms = new Set<string>();

  constructor(patterns: Patterns, shard?: Shard) {
    this.#patterns = patterns;
    this.shard = shard;
  }

  allows(terms: Terms): boolean {
    const { only, except } = this.#patterns;
    for (const text of terms) this.#seenTerms.add(text);
    const isMeant = (pattern: string) => matches(terms, pattern);
    return (only.length === 0 || only.some(isMeant)) && !except.some(isMeant);
  }

  isInShard(key: string | undefined): boolean {
    return key === undefined || this.shard === undefined || crc32(key) % this.shard.count === this.shard.index - 1;
  }

  /** Returns the patterns that match none of the faults that `allows` has been given. */
  unmatched(): readonly { readonly key: keyof Patterns; readonly at: number; readonly pattern: string }[] {
    const terms = [...this.#seenTerms];
    return (['only', 'except'] as const).flatMap((key) =>
      this.#patterns[key].flatMap((pattern, at) => (matches(terms, pattern) ? [] : { key, at, pattern })),
    );
  }

  /** Returns the pattern with its typing mistakes corrected, or null if that matches no fault either. */
  nearest(pattern: string): string | null {
    const terms = [...this.#seenTerms];
    const known = [...new Set(terms.flatMap(wordsOf))];
    const nearestTo = (word: string) =>
      known.includes(word)
        ? word
        : (suggest(word, known) ?? known.find((other) => other.toLowerCase().startsWith(word.toLowerCase())) ?? word);
    const corrected = wordsOf(pattern).map(nearestTo).join(' ');
    return matches(terms, corrected) ? corrected : null;
  }
}

function matches(terms: Terms, pattern: string): boolean {
  return terms.map(wordsOf).some((known) => wordsOf(pattern).every((word) => known.includes(word)));
}

function wordsOf(text: string): readonly string[] {
  return text.replaceAll("'", '').trim().split(/\s+/);
}

/** Whether the search has no single faults, and so tries only what its actions call. */
export function triesOnlyCalls(scenario: Scenario): boolean {
  const { only, except, isOfActions } = scenario.explore;
  if (isOfActions) return true;
  return (
    only.length > 0 &&
    only.every((pattern) => isCallPattern(pattern, scenario) || isRacePattern(pattern)) &&
    !except.includes('call')
  );
}

/** Whether a pattern of `only` or `except` is about calls, which are not known before the sweep. */
export function isCallPattern(pattern: string, { actions }: Scenario): boolean {
  return actions.length > 0 && pattern.split(/\s+/).includes('call');
}
