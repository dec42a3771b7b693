/** Quotes strings as Go's %q does. They occur in error texts that operators and tests compare. */
import { shortened } from './shortened.ts';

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

function hexadecimal(character: string): string {
  return `\\x${character.charCodeAt(0).toString(16).padStart(2, '0')}`;
}

function escaped(character: string): string {
  const named = namedEscapes[character];
  if (named !== undefined) return named;
  if (/^[\p{L}\p{M}\p{N}\p{P}\p{S} ]$/u.test(character)) return character;
  const code = character.codePointAt(0) ?? 0;
  if (code >= 0xdc80 && code <= 0xdcff) return `\\x${(code & 0xff).toString(16)}`; // a byte that is not UTF-8, see byte-text.ts
  if (code < 0x80) return hexadecimal(character);
  if (code < 0x10000) return `\\u${code.toString(16).padStart(4, '0')}`;
  return `\\U${code.toString(16).padStart(8, '0')}`;
}
