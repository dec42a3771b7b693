/** A host that has run clusters of objects holds nothing of them. */
import { expect, it } from 'vitest';
import { measuredHost } from '../support/clusters/measured-host.ts';

it.skipIf(process.platform !== 'linux')(
  'fifty clusters in a row leak no member, handle, descriptor, thread, listener, memory or file (needs /proc)',
  async () => {
    const heldAfter = measuredHost();
    const before = [await heldAfter(1), await heldAfter(1), await heldAfter(1)] as const;
    const after = [await heldAfter(3), await heldAfter(1), await heldAfter(1)] as const;
    expect(after[2].counts).toEqual({ ...before[0].counts, members: 0 });
    // A single measurement may include a megabyte or two that are gone at the next. A leak also raises the least of three.
    const growthOf = (what: 'heapBytes' | 'bufferBytes') =>
      Math.min(...after.map((held) => held[what])) - Math.min(...before.map((held) => held[what]));
    // The heap grows by about 2 MB of code that V8 optimises.
    expect(growthOf('heapBytes')).toBeLessThan(4e6);
    expect(growthOf('bufferBytes')).toBeLessThan(1e5);
  },
);
