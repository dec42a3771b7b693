import { describe, expect, it } from 'vitest';
import type { EngineLink, EngineOptions, EngineReply } from '../../../../src/server/storage/backend/messages.ts';
import { MovingLink } from '../../../../src/server/storage/backend/moving-link.ts';

/** An engine that notes the types of its requests, and replies when the test says so. */
function engine(): EngineLink & { readonly got: string[] } {
  const got: string[] = [];
  return { got, isRunning: true, start() {}, send: ({ type }) => void got.push(type), onReply() {}, async end() {} };
}

// The link reads only these fields.
const options = { sums: null } as EngineOptions;
const opened = { type: 'opened' } as EngineReply;
const failed: EngineReply = { type: 'failed', error: new Error('EIO'), isCorrupt: false };

describe('a snapshot that makes the engine move to its thread', () => {
  it.each([opened, failed])('is not refused for a database that is still opening: it waits for $type', (reply) => {
    const [here, thread] = [engine(), engine()];
    const link = new MovingLink({ here: () => here, thread: () => thread }, 0);
    link.send({ type: 'open', options });
    link.start();
    link.send({ type: 'pin', id: 1 });
    here.onReply({ type: 'closed' });
    link.send({ type: 'hash', id: 2 });
    expect([here.got, thread.got]).toEqual([['open', 'close'], ['open']]);
    thread.onReply(reply);
    expect(thread.got).toEqual(['open', 'pin', 'hash']);
  });
});
