/** Finds texts by some of their characters, in order. Pure. */

/**
 * Returns how well `query` matches, where higher is better, or null if it does not. All characters must occur in order, in any case. Those
 * at the start of words and those in a row count more. The words of the query may come in any order.
 */
export function fuzzyScore(query: string, text: string): number | null {
  let total = 0;
  for (const word of query
    .toLowerCase()
    .split(/\s+/)
    .filter((one) => one !== '')) {
    const score = wordScore(word, text.toLowerCase());
    if (score === null) return null;
    total += score;
  }
  return total - text.length / 100;
}

function wordScore(word: string, text: string): number | null {
  const whole = text.indexOf(word);
  if (whole >= 0) return 10 * word.length + (isWordStart(text, whole) ? 10 : 0);
  let score = 0;
  let at = -1;
  for (const character of word) {
    const found = text.indexOf(character, at + 1);
    if (found < 0) return null;
    score += found === at + 1 ? 4 : isWordStart(text, found) ? 3 : 1;
    at = found;
  }
  return score;
}

function isWordStart(text: string, at: number): boolean {
  return at === 0 || /[^\p{L}\p{N}]/u.test(text[at - 1] ?? '');
}

/** Returns the items that match, the best first. Equally good ones keep their order. */
export function fuzzyFilter<T>(query: string, items: readonly T[], textOf: (item: T) => string): readonly T[] {
  return items
    .map((item) => ({ item, score: fuzzyScore(query, textOf(item)) }))
    .filter((one) => one.score !== null)
    .sort((a, b) => (b.score ?? 0) - (a.score ?? 0))
    .map((one) => one.item);
}
