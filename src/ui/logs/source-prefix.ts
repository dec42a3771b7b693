/** Finds the prefix by which a program that merges the output of others names the source of a line. Pure. */

/** `web-1  | ` of Compose and `[0] ` of concurrently, with their colours. */
const prefix =
  // biome-ignore lint/suspicious/noControlCharactersInRegex: colours are part of the prefix.
  /^(?:\x1b\[[\d;]{0,20}m)?(?:[\w.-]{1,60}-\d{1,4} {1,60}\| |\[\d{1,2}\](?:\x1b\[[\d;]{0,20}m)? )(?:\x1b\[0m)?/;

/** No prefix is longer than this. */
export const prefixLengthMax = 200;

/** Returns the prefix of a line, or an empty string. */
export function sourcePrefix(line: string): string {
  return prefix.exec(line)?.[0] ?? '';
}
