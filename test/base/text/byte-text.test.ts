import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { goQuote, goQuoteBytes } from '../../../src/base/go/quote.ts';
import { bytesOfText, textOfBytes } from '../../../src/base/text/byte-text.ts';

describe('bytes as text', () => {
  it('loses none', async () => {
    const any = fc.oneof(
      fc.uint8Array(),
      fc.string({ unit: 'binary' }).map((text) => Buffer.from(text)),
    );
    await fc.assert(
      fc.property(any, any, (start, end) => {
        const bytes = Buffer.concat([start, end]);
        expect(bytesOfText(textOfBytes(bytes)).equals(bytes)).toBe(true);
      }),
    );
  });

  it('is the same text as without the bytes that are none', async () => {
    const characters = fc.string({ unit: 'binary' });
    await fc.assert(
      fc.property(characters, characters, (start, end) => {
        const bytes = Buffer.concat([Buffer.from(start), Buffer.of(0xff), Buffer.from(end)]);
        expect(textOfBytes(bytes)).toBe(`${start}\udcff${end}`);
      }),
    );
  });

  it('is quoted as Go quotes it', () => {
    expect(goQuote(textOfBytes(Buffer.from('a\xff\xc3(é', 'latin1')))).toBe('"a\\xff\\xc3(\\xe9"');
    expect(goQuote('é\ufffd')).toBe('"é\ufffd"');
  });

  it('is quoted by the Unicode of Go, whichever Node runs', () => {
    // The first emoji came with Unicode 15.0, the second with 16.0.
    expect(goQuote('\u{1fae8}\u{1fae9}\u00ad')).toBe('"\u{1fae8}\\U0001fae9\\u00ad"');
  });

  it('is quoted as its bytes are', async () => {
    const characters = fc.string({ unit: 'binary' }).map((text) => Buffer.from(text));
    await fc.assert(
      fc.property(fc.array(fc.oneof(fc.uint8Array(), characters)), (parts) => {
        const bytes = Buffer.concat(parts);
        expect(goQuoteBytes(bytes).toString()).toBe(goQuote(textOfBytes(bytes)));
      }),
    );
  });
});
