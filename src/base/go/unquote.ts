/** Reads string literals of Go: in double quotes with escapes, or in back quotes without. */
import { bytesOfText, textOfBytes } from '../text/byte-text.ts';

export interface Unquoted {
  readonly value: string;
  /** What follows the literal. */
  readonly rest: string;
}

const named = new Map([...'abfnrtv\\"'].map((letter, i) => [letter, '\x07\b\f\n\r\t\v\\"'[i] ?? '']));
const escapeText = /^(?:x([\da-fA-F]{2})|([0-3][0-7]{2})|u([\da-fA-F]{4})|U([\da-fA-F]{8})|([abfnrtv\\"]))/;

/** Reads the literal at the beginning of a text. Returns null if there is none, or if it is wrong. */
export function goUnquote(text: string): Unquoted | null {
  const raw = /^`([^`]*)`/.exec(text);
  if (raw !== null) return { value: raw[1] ?? '', rest: text.slice(raw[0].length) };
  const literal = /^"((?:[^"\\]|\\.)*)"/s.exec(text);
  if (literal === null) return null;
  const parts: Uint8Array[] = [];
  for (let left = literal[1] ?? ''; left !== '';) {
    const plain = /^[^\\]*/.exec(left)?.[0] ?? '';
    parts.push(bytesOfText(plain));
    left = left.slice(plain.length);
    if (left === '') break;
    const found = escapeText.exec(left.slice(1));
    const bytes = found === null ? null : bytesOfEscape(found);
    if (found === null || bytes === null) return null;
    parts.push(bytes);
    left = left.slice(1 + found[0].length);
  }
  return { value: textOfBytes(Buffer.concat(parts)), rest: text.slice(literal[0].length) };
}

function bytesOfEscape([, hex, octal, short, long, letter]: RegExpExecArray): Uint8Array | null {
  if (hex !== undefined) return Buffer.from(hex, 'hex');
  if (octal !== undefined) return Buffer.of(Number.parseInt(octal, 8));
  if (letter !== undefined) return Buffer.from(named.get(letter) ?? '');
  const code = Number.parseInt(short ?? long ?? '', 16);
  const isCharacter = code <= 0x10ffff && (code < 0xd800 || code > 0xdfff);
  return isCharacter ? Buffer.from(String.fromCodePoint(code)) : null;
}
