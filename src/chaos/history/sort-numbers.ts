/** Sorts millions of rows by a number, such as a revision or a time, and finds their places. */

const digitBits = 16;
const digits = 1 << digitBits;
const digitsPerNumber = 64 / digitBits;
/** Fewer numbers than this are sorted faster by comparing them. */
const radixMin = 4096;
/** Whether the processor stores the lowest digit first. All but a few do. */
const isLowestFirst = new Uint16Array(Float64Array.of(1).buffer)[0] === 0;

/**
 * Returns the places of the numbers in ascending order. Equal numbers keep their order. No number may be negative or NaN.
 *
 * This is a radix sort over the bits of the doubles, which are in the same order as the numbers themselves. It takes a few passes, however
 * mixed up the rows are, where a comparison sort of a million rows would call its function twenty million times.
 */
export function sortedPlaces(numbers: Float64Array): Uint32Array {
  if (numbers.length < radixMin) {
    const places = Uint32Array.from(numbers.keys());
    return places.sort((a, b) => (numbers[a] as number) - (numbers[b] as number) || a - b);
  }
  const words = new Uint16Array(numbers.buffer, numbers.byteOffset, numbers.length * digitsPerNumber);
  let from = new Uint32Array(numbers.length);
  for (let place = 0; place < from.length; place++) from[place] = place;
  let to = new Uint32Array(numbers.length);
  const starts = new Uint32Array(digits);
  for (let pass = 0; pass < digitsPerNumber; pass++) {
    const digit = isLowestFirst ? pass : digitsPerNumber - 1 - pass;
    starts.fill(0);
    for (let at = digit; at < words.length; at += digitsPerNumber) {
      const value = words[at] as number;
      starts[value] = (starts[value] as number) + 1;
    }
    // If all numbers have the same digit, it does not change their order.
    if (starts[words[digit] ?? 0] === numbers.length) continue;
    let start = 0;
    for (let value = 0; value < digits; value++) {
      const count = starts[value] as number;
      starts[value] = start;
      start += count;
    }
    for (const place of from) {
      const value = words[place * digitsPerNumber + digit] as number;
      const start = starts[value] as number;
      to[start] = place;
      starts[value] = start + 1;
    }
    [from, to] = [to, from];
  }
  return from;
}

/** Returns how many of the numbers, which ascend, are below a limit. */
export function countBelow(numbers: Float64Array | Uint32Array, limit: number): number {
  let low = 0;
  let high = numbers.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((numbers[middle] as number) < limit) low = middle + 1;
    else high = middle;
  }
  return low;
}
