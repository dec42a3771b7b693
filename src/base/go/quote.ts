/** Quotes strings as Go's %q does. They occur in error texts that operators and tests compare. */
import { sequenceBytes, sequenceCode } from '../text/byte-text.ts';
import { shortened } from '../text/shortened.ts';
import { isPrintable } from './printable.ts';

const namedEscapes: Readonly<Record<string, string>> = {
  '\x07': '\\a',
  '\b': '\\b',
  '\f': '\\f',
  '\n': '\\n',
  '\r': '\\r',
  '\t': '\\t',
  '\v': '\\v',
  '\\': '\\\\',
  '"': '\\"',
};

/** Returns `text` in double quotes with Go's escapes (strconv.Quote). Letters, marks, digits, punctuation, symbols and spaces stay. */
export function goQuote(text: string): string {
  if (/^[\x20\x21\x23-\x5b\x5d-\x7e]*$/.test(text)) return `"${text}"`;
  let quoted = '"';
  for (const character of text) quoted += escaped(character);
  return `${quoted}"`;
}

/** Does the same for a text whose characters are octets, such as a header value. Those beyond ASCII are shown in hexadecimal. A long text is shortened. */
export function goQuoteOctets(octets: string): string {
  return `"${shortened(octets).replace(/[^\x20\x21\x23-\x5b\x5d-\x7e]/g, (octet) => namedEscapes[octet] ?? hexadecimal(octet))}"`;
}

/**
 * Does what `goQuote` does, from bytes to bytes. It is for values, which have megabytes: it makes no string for each byte, and takes a
 * tenth of the time.
 */
export function goQuoteBytes(bytes: Uint8Array): Buffer {
  // No byte becomes more than four, and each is written as four at once.
  const quoted = Buffer.allocUnsafe(4 * bytes.length + 2);
  const words = new DataView(quoted.buffer, quoted.byteOffset, quoted.length);
  byteEscapes ??= tableOfByteEscapes();
  const { texts, lengths } = byteEscapes;
  let end = quoted.write('"');
  for (let at = 0; at < bytes.length;) {
    const byte = bytes[at] ?? 0;
    const length = byte < 0xc2 ? 0 : sequenceBytes(bytes, at);
    if (length === 0) {
      words.setUint32(end, texts[byte] ?? 0);
      end += lengths[byte] ?? 0;
      at++;
      continue;
    }
    const code = sequenceCode(bytes, at, length);
    if (isPrintable(code)) for (let next = at; next < at + length; next++) quoted[end++] = bytes[next] ?? 0;
    else end += quoted.write(escaped(String.fromCodePoint(code)), end, 'latin1');
    at += length;
  }
  return quoted.subarray(0, end + quoted.write('"', end));
}

/** How each byte is shown that is not part of a longer character: up to four bytes of text, and how many of them count. */
let byteEscapes: { readonly texts: Uint32Array; readonly lengths: Uint8Array } | undefined;

function tableOfByteEscapes(): NonNullable<typeof byteEscapes> {
  const shown = Array.from({ length: 256 }, (_, byte) => goQuoteOctets(String.fromCharCode(byte)).slice(1, -1));
  return {
    texts: Uint32Array.from(shown, (text) => Buffer.from(text.padEnd(4)).readUInt32BE()),
    lengths: Uint8Array.from(shown, (text) => text.length),
  };
}

function hexadecimal(character: string): string {
  return `\\x${character.charCodeAt(0).toString(16).padStart(2, '0')}`;
}

function escaped(character: string): string {
  const named = namedEscapes[character];
  if (named !== undefined) return named;
  const code = character.codePointAt(0) ?? 0;
  if (isPrintable(code)) return character;
  if (code >= 0xdc80 && code <= 0xdcff) return `\\x${(code & 0xff).toString(16)}`; // a byte that is not UTF-8, see byte-text.ts
  if (code < 0x80) return hexadecimal(character);
  if (code < 0x10000) return `\\u${code.toString(16).padStart(4, '0')}`;
  return `\\U${code.toString(16).padStart(8, '0')}`;
}
