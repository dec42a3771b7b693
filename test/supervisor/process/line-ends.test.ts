import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { LineEnds } from '../../../src/supervisor/process/line-ends.ts';

it('gives back what a program has written, wherever the chunks end', async () => {
  const text = fc.string({ unit: fc.constantFrom('a', '\r', '\n'), maxLength: 20 });
  await fc.assert(
    fc.property(text, fc.array(fc.nat(40)), (written, cuts) => {
      const onTerminal = written.replaceAll('\n', '\r\n');
      const ends = [...cuts.filter((cut) => cut < onTerminal.length), onTerminal.length].sort((a, b) => a - b);
      const lineEnds = new LineEnds();
      const read = ends.map((end, at) => lineEnds.push(onTerminal.slice(ends[at - 1] ?? 0, end))).join('');
      expect(read + lineEnds.end()).toBe(written);
    }),
  );
});
