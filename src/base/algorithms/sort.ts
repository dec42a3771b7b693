/** A stable merge sort that can pause, for lists that may be too long for one turn of the event loop. */
import type { Work } from '../async/work.ts';

const comparisonsPerStep = 512;

/**
 * Returns the numbers below `count`, in the order of what they stand for. Equal items keep their order. Works in steps of less than a
 * millisecond, and takes linear time if the items are in order already.
 */
export function* sortInSteps(count: number, compare: (a: number, b: number) => number): Work<Uint32Array> {
  const places = new Uint32Array(count);
  for (let at = 0; at < count; at++) places[at] = at;
  const spare = new Uint32Array(count);
  let comparisons = 0;
  for (let width = 1; width < count; width *= 2) {
    for (let start = 0, middle = width; middle < count; start += 2 * width, middle += 2 * width) {
      if (++comparisons % comparisonsPerStep === 0) yield;
      // The casts are safe, because all indexes are below `count`.
      if (compare(places[middle - 1] as number, places[middle] as number) <= 0) continue;
      // The left run moves out of the way. Whatever remains of the right one at the end is in its place already.
      for (let at = start; at < middle; at++) spare[at] = places[at] as number;
      const end = Math.min(middle + width, count);
      for (let to = start, left = start, right = middle; left < middle; to++) {
        const isRightFirst = right < end && compare(places[right] as number, spare[left] as number) < 0;
        places[to] = (isRightFirst ? places[right++] : spare[left++]) as number;
        if (++comparisons % comparisonsPerStep === 0) yield;
      }
    }
  }
  return places;
}
