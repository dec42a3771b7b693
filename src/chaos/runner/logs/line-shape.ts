/** Recognizes a log line that a program prints again with other values. Pure. */

/** Returns a text that is equal for lines that differ only in numbers and ids. */
export function shapeOf(line: string): string {
  return line
    .replace(/clusterctl-[\w-]+/g, '')
    .replace(/[\w-]+/g, (word) => (/\d|^\w{32,}$/.test(word) ? '0' : word))
    .replace(/\s+/g, ' ');
}
