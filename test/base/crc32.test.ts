import { crc32 } from 'node:zlib';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { portableCrc32 } from '../../src/base/crc32.ts';

it('a Node without a CRC-32 of its own gets the same sums', () => {
  const data = fc.oneof(fc.uint8Array({ minLength: 1 }), fc.string({ unit: 'binary', minLength: 1 }));
  fc.assert(
    fc.property(data, fc.integer({ min: 0, max: 0xffffffff }), (one, before) => {
      expect(portableCrc32(one, before)).toBe(crc32(one, before));
    }),
  );
});
