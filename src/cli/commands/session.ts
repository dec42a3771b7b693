/** `clusterctl session` offers what `startCluster()` does to programs in any language. */
import { defineCommand } from '../command.ts';
import { misused } from '../complain.ts';

const help = `Usage: clusterctl session
Runs a cluster for another program, such as a test. Reads one JSON request from
each line of standard input, and answers it on one line of standard output.
The cluster ends, and its data are deleted, when the input closes.
  {"command":"start","members":3}
  {"command":"fault","fault":"kill leader"}
  {"command":"new-leader","within":"10s"}
  {"command":"reset"}
docs/reference/session.md has all requests.
Example: echo '{"command":"start"}' | clusterctl session
`;

export const command = defineCommand({
  summary: 'Run a cluster for a test, over JSON lines',
  help,
  flags: {},
  async run({ words: [word] }) {
    if (word !== undefined) return misused(`session reads its requests from standard input: leave out ${word}`);
    const { serveSession } = await import('../session/serve.ts');
    return serveSession();
  },
});
