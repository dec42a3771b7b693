import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { textOf } from '../../../src/base/files/text-file.ts';
import { decodeText, findUndecoded } from '../../../src/base/text/decode-text.ts';

const text = 'web: é 😀\r\nworker: x\r\n';

describe('a text file', () => {
  it.each([
    ['UTF-16LE with a mark, as Windows PowerShell writes it', Buffer.from(`\ufeff${text}`, 'utf16le')],
    ['UTF-16BE with a mark', Buffer.from(`\ufeff${text}`, 'utf16le').swap16()],
  ])('in %s is read', (_, bytes) => {
    expect(decodeText(bytes)).toEqual({ text, savedAs: 'UTF-16' });
  });

  it('with carriage returns alone is refused', () => {
    expect(() => textOf(Buffer.from('A=1\rB=2\r'), '.env')).toThrow('save it with line feeds');
    expect(textOf(Buffer.from('A=1\r\n'), '.env').text).toBe('A=1\r\n');
  });

  it('in UTF-8 stays as it is, its mark too', async () => {
    await fc.assert(
      fc.property(fc.string({ unit: 'binary' }), (any) => {
        const bytes = Buffer.from(`\ufeffa${any}\n`);
        expect(decodeText(bytes)).toEqual({ text: bytes.toString(), savedAs: null });
        expect(findUndecoded(bytes.toString())).toBe(null);
      }),
    );
  });

  it('in Latin-1 has its first byte named that is not UTF-8', () => {
    const decoded = decodeText(Buffer.from('ü: ü: s\u00e9cret', 'latin1')).text;
    expect(findUndecoded(decoded)).toEqual({
      at: 0,
      message: 'byte 0xFC is not UTF-8: the file is in another encoding, such as Latin-1 or Windows-1252',
      hint: 'save it as UTF-8',
    });
    expect(decoded.slice(1, 5)).toBe(': \udcfc:');
  });

  it('loses no byte, whatever it holds', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ minLength: 2 }), (bytes) => {
        const { text: decoded, savedAs } = decodeText(bytes);
        if (savedAs !== null) return;
        const escaped = /([\udc80-\udcff])/u;
        const pieces = decoded
          .split(escaped)
          .map((piece) => (escaped.test(piece) ? Buffer.of(piece.charCodeAt(0) & 0xff) : Buffer.from(piece)));
        expect(Buffer.concat(pieces).equals(bytes)).toBe(true);
      }),
    );
  });
});
