/** What clusterctl knows of Next.js. Pure. */

/** Returns why a test must not run this command while `start` runs it in the same folder, or null. */
export function nextRefusal(entry: string, command: string): string | null {
  return /(?:^|[\s/])next dev(?:\s|$)/.test(command)
    ? `${entry} runs next dev, as clusterctl start does in this folder, and both would write .next: run the test in a second checkout, or set shareData: true for the entry if its distDir is another`
    : null;
}
