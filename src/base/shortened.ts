/** An error or a log line shows no more than this of a text that a client has sent. */
export const shownCharsMax = 1024;

/** Returns a text, or its beginning and three dots. */
export function shortened(text: string): string {
  return text.length <= shownCharsMax ? text : `${text.slice(0, shownCharsMax)}...`;
}
