/** Makes `toEqual` compare two Buffers natively. Vitest compares each byte as a property, which takes seconds for a megabyte. */
import { expect } from 'vitest';

expect.addEqualityTesters([
  (a: unknown, b: unknown) => (Buffer.isBuffer(a) && Buffer.isBuffer(b) ? a.equals(b) : undefined),
]);
