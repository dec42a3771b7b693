/** Truncates strings without splitting surrogate pairs, which strict JSON parsers reject. Lengths are UTF-16 units. */

/** An error or a log line shows no more than this of a text that a client has sent. */
const shownCharsMax = 1024;
const quotedCharsMax = 60;

/** Returns a text, or its beginning and three dots. */
export function shortened(text: string): string {
  return abridged(text, shownCharsMax, '...');
}

/** Returns the beginning of a text on one line, in quotes. */
export function quoted(text: string): string {
  return JSON.stringify(abridged(text, quotedCharsMax));
}

/** Returns a text, or at most `lengthMax` of its beginning and an ellipsis. */
export function abridged(text: string, lengthMax: number, ellipsis = '…'): string {
  if (text.length <= lengthMax) return text;
  return text.slice(0, splitsPair(text, lengthMax) ? lengthMax - 1 : lengthMax) + ellipsis;
}

/** Returns at most `lengthMax` of the end of a text. */
export function lastChars(text: string, lengthMax: number): string {
  const from = Math.max(0, text.length - lengthMax);
  return text.slice(splitsPair(text, from) ? from + 1 : from);
}

function splitsPair(text: string, at: number): boolean {
  return (text.codePointAt(at - 1) ?? 0) > 0xffff;
}
