/** A host that has run clusters of objects holds nothing of them. */
import { expect, it } from 'vitest';
import { measuredHost } from '../support/measured-host.ts';

it.skipIf(process.platform !== 'linux')(
  'fifty clusters in a row leak no member, handle, descriptor, thread, listener, memory or file (needs /proc)',
  async () => {
    const heldAfter = measuredHost();
    const before = await heldAfter(1);
    const after = await heldAfter(5);
    expect(after.counts).toEqual({ ...before.counts, members: 0 });
    // The heap grows by about 2 MB of code that V8 optimises.
    expect(after.heapBytes - before.heapBytes).toBeLessThan(4e6);
    expect(after.bufferBytes - before.bufferBytes).toBeLessThan(1e5);
  },
);
