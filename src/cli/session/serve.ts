/** Connects a session to standard input and output. However this process ends, the library's host then ends the cluster. */
import { createInterface } from 'node:readline';
import { setImmediate } from 'node:timers/promises';
import { exitCode } from '../exit-codes.ts';
import { Session } from './session.ts';

/** How often a session whose input has closed looks whether its parent is still there. */
const parentPollMs = 100;

/** Answers the requests in order. Resolves to the exit code when nothing of the cluster is left. */
export async function serveSession(): Promise<number> {
  const warnings: string[] = [];
  process.on('warning', ({ name, message }) => name === 'ClusterctlWarning' && warnings.push(message));
  const session = new Session((warning) => warnings.push(warning));
  // Requests that a script has piped in still get their answers. A test that was killed while it waited needs none.
  const parent = process.ppid;
  process.stdin.once('end', () => exitAfter(parent));
  let hasFailed = false;
  try {
    for await (const line of createInterface({ input: process.stdin })) {
      if (line.trim() === '') continue;
      const reply = await session.answer(line);
      hasFailed ||= !reply.ok;
      await setImmediate(); // Node emits warnings a tick late
      process.stdout.write(`${JSON.stringify({ ...reply, warnings: warnings.splice(0) })}\n`);
      if (session.isClosed) break;
    }
  } finally {
    process.stdin.destroy();
    await session.close();
  }
  return hasFailed ? exitCode.failed : exitCode.ok;
}

function exitAfter(parent: number): void {
  setInterval(() => process.ppid !== parent && process.exit(exitCode.failed), parentPollMs).unref();
}
