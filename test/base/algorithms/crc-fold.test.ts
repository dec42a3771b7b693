import { createHash } from 'node:crypto';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { bytesBeforeFolding, withFolding } from '../../../src/base/algorithms/crc-fold.ts';
import { crc32cByTable as plain } from '../../../src/base/algorithms/crc32c.ts';

const noise = createHash('shake128', { outputLength: bytesBeforeFolding + 3 })
  .digest()
  .subarray(3);

afterEach(() => vi.unstubAllGlobals());

describe('a folded CRC', () => {
  it('is the plain one at every length and alignment, after any previous sum', () => {
    const folded = withFolding(plain);
    const around = (length: number) => Array.from({ length: 65 }, (_, at) => length - 32 + at);
    let previous = 0;
    for (const length of [noise.length, ...[32, 17_408, 1024, 32_768, 4096, 16_384].flatMap(around)]) {
      const start = previous % 1000;
      const sum = plain(previous, noise, start, start + length);
      expect(folded(previous, noise, start, start + length), `${length} bytes`).toBe(sum);
      previous = sum;
    }
  });

  it.each([true, false])('leaves little to the plain one only with WebAssembly: %s', (hasWasm) => {
    if (!hasWasm) vi.stubGlobal('WebAssembly', undefined);
    const counted = vi.fn(plain);
    expect(withFolding(counted)(7, noise, 0, noise.length)).toBe(plain(7, noise, 0, noise.length));
    const bytes = counted.mock.calls.reduce((sum, [, , start, end]) => sum + end - start, 0);
    expect(bytes < noise.length / 50).toBe(hasWasm);
  });
});
