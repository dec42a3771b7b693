/** Connects a session to standard input and output. However this process ends, the library's host then ends the cluster. */

import { createInterface } from 'node:readline';
import { noticeText } from '../../base/notices/notice.ts';
import { atPlace, type Qualifier } from '../../base/notices/qualifier.ts';
import { exitCode } from '../exit-codes.ts';
import { complain } from '../output/complain.ts';
import { Session } from './session.ts';

/** How often a session whose input has closed looks whether its parent is still there. */
const parentPollMs = 100;

/** Answers the requests in order. Resolves to the exit code when nothing of the cluster is left. */
export async function serveSession(): Promise<number> {
  const warnings: string[] = [];
  const qualifiers: Qualifier[] = [];
  const session = new Session((item) => {
    qualifiers.push(item);
    if (item.level === 'warning' && !item.isAccepted) warnings.push(atPlace(item.place, item.text));
  });
  // Requests that a script has piped in still get their answers. A test that was killed while it waited needs no
  // answer.
  const parent = process.ppid;
  process.stdin.once('end', () => exitAfter(parent));
  let hasFailed = false;
  try {
    const lines = createInterface({ input: process.stdin }).on('line', (line) => session.preview(line));
    for await (const line of lines) {
      if (line.trim() === '') continue;
      const reply = await session.answer(line);
      hasFailed ||= !reply.ok;
      const items = {
        warnings: warnings.splice(0),
        ...(qualifiers.length > 0 && { qualifiers: qualifiers.splice(0) }),
      };
      process.stdout.write(`${JSON.stringify({ ...reply, ...items })}\n`);
      if (session.isClosed) break;
    }
  } finally {
    process.stdin.destroy();
    // Without the request `close`, no reply can have the last warnings.
    const closed = await session.answer('{"command":"close"}');
    for (const item of qualifiers) complain(noticeText(item));
    if (!closed.ok) complain(closed.error);
    hasFailed ||= !closed.ok;
  }
  return hasFailed ? exitCode.failed : exitCode.ok;
}

function exitAfter(parent: number): void {
  setInterval(() => process.ppid !== parent && process.exit(exitCode.failed), parentPollMs).unref();
}
