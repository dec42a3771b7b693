import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { goQuote } from '../../../src/base/go/quote.ts';
import { goUnquote } from '../../../src/base/go/unquote.ts';
import { textOfBytes } from '../../../src/base/text/byte-text.ts';

describe('goUnquote', () => {
  it('reads back what Go quotes, and leaves the rest', async () => {
    const text = fc.oneof(fc.string({ unit: 'binary' }), fc.uint8Array().map(textOfBytes));
    await fc.assert(
      fc.property(text, fc.string(), (value, rest) => {
        expect(goUnquote(goQuote(value) + rest)).toEqual({ value, rest });
      }),
    );
  });

  it.each([
    ['"a\\tb" c', { value: 'a\tb', rest: ' c' }],
    ['`raw\\n`', { value: 'raw\\n', rest: '' }],
    ['"\\U0001F600\\u00e9\\x41\\101"', { value: '😀éAA', rest: '' }],
    ['"\\xff"', { value: '\udcff', rest: '' }],
    ['"\\q"', null],
    ['"\\ud800"', null],
    ['"open', null],
    ['plain', null],
  ])('%s', (text, expected) => {
    expect(goUnquote(text)).toEqual(expected);
  });
});
