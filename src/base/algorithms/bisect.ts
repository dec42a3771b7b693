/** Returns the first index in [from, end) at which `isBefore` is false, or `end`. It must be false at all later indexes too. */
export function bisect(from: number, end: number, isBefore: (index: number) => boolean): number {
  let low = from;
  let high = end;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (isBefore(middle)) low = middle + 1;
    else high = middle;
  }
  return low;
}
