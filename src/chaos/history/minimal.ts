/**
 * Finds a smallest part of a list that still has a property, for a property that a longer list never loses (QuickXplain, Junker 2004). All
 * items together must have it. To find k of n items, `has` is called about 2k × log2(n / k) times.
 */
export function minimalPart<T>(items: readonly T[], has: (part: readonly T[]) => boolean): readonly T[] {
  return has([]) ? [] : explain([], false, items, has);
}

/** Returns the part of `items` that is needed beside `given`. `isNews`: whether `given` has changed since it was found not to be enough. */
function explain<T>(
  given: readonly T[],
  isNews: boolean,
  items: readonly T[],
  has: (part: readonly T[]) => boolean,
): readonly T[] {
  if (isNews && has(given)) return [];
  if (items.length === 1) return items;
  const middle = items.length >>> 1;
  const [first, second] = [items.slice(0, middle), items.slice(middle)];
  const ofSecond = explain([...given, ...first], first.length > 0, second, has);
  const ofFirst = explain([...given, ...ofSecond], ofSecond.length > 0, first, has);
  return [...ofFirst, ...ofSecond];
}
