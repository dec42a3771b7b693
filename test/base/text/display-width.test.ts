import * as fc from 'fast-check';
import stringWidth from 'string-width';
import { describe, expect, it } from 'vitest';
import { displayWidth, fitting } from '../../../src/base/text/display-width.ts';
import { cpuMsOf } from '../../support/machine/cpu-time.ts';

describe('the width of a text', () => {
  it('is two columns for an emoji, however many code points it has', () => {
    for (const emoji of ['✅', '❌', '⚡', '⭐', '👍🏽', '👩‍🚀', '🇪🇺', '❤️', '1️⃣']) {
      expect([emoji, displayWidth(emoji)]).toEqual([emoji, 2]);
    }
    expect(displayWidth('⚠ ★ ●─… é e\u0301')).toBe(11);
  });

  it('is that of string-width', async () => {
    // Scripts between Arabic and Tibetan are left out. string-width counts some of their syllables as one letter, which no terminal does.
    const ranges = [
      [0xa0, 0x8ff],
      [0x1e00, 0xa4cf],
      [0x1f000, 0x1faff],
    ] as const;
    const single = fc
      .oneof(...ranges.map(([min, max]) => fc.integer({ min, max })))
      .map((code) => String.fromCodePoint(code).replace(/[\p{M}\p{C}\p{Regional_Indicator}\p{Emoji_Modifier}]/u, ' '));
    const joined = fc.constantFrom(
      'e\u0301\u0323',
      '\u1112\u1161\u11ab',
      '👩‍🚀',
      '👍🏽',
      '🇪🇺',
      '❤️',
      '⚠️',
      '1️⃣',
      'ﾊﾞ',
      'a\u200bb',
    );
    await fc.assert(
      fc.property(fc.array(fc.oneof(single, joined), { maxLength: 12 }), (characters) => {
        const text = characters.join('');
        expect(displayWidth(text)).toBe(stringWidth(text));
      }),
      { numRuns: 1000 },
    );
  });

  it('cuts no character in two', () => {
    expect(fitting('a👩‍🚀b', 0, 2)).toEqual({ to: 1, columns: 1 });
    expect(fitting('a👩‍🚀b', 0, 3)).toEqual({ to: 6, columns: 3 });
    expect(fitting('a👩‍🚀b', 1, 9)).toEqual({ to: 7, columns: 3 });
  });

  it('is told in time linear in the length, whatever is in it', () => {
    const text = `e${'\u0301\u200d'.repeat(100_000)}${'👩‍🚀'.repeat(2)}`;
    const cpuMs = cpuMsOf(() => {
      expect(displayWidth(text)).toBe(5);
    });
    expect(cpuMs).toBeLessThan(5_000);
  });
});
