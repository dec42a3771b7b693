/** `clusterctl session` offers what `startCluster()` does to programs in any language. */
import { defineCommand } from '../command-line/command.ts';
import { misused } from '../output/complain.ts';

const details = `Reads one JSON request from each line of standard input, and writes one response
line. When the input closes, the cluster stops and its data is deleted.
  {"command":"start","members":3}
  {"command":"fault","fault":"kill leader"}
docs/reference/session.md lists all requests.`;

export const command = defineCommand({
  summary: 'Run a cluster for a test, over JSON lines',
  details,
  example: 'echo \'{"command":"start"}\' | clusterctl session',
  flags: {},
  isTest: true,
  async run({ words: [word] }) {
    if (word !== undefined) return misused(`session reads its requests from standard input: leave out ${word}`);
    const { serveSession } = await import('../session/serve.ts');
    return serveSession();
  },
});
