/** Decodes a text file: UTF-8 or, as Windows programs write it, UTF-16 with a byte order mark. */
import { textOfBytes } from './byte-text.ts';

export interface DecodedText {
  /** A UTF-8 byte order mark is kept, because `check --portable` reports it. */
  readonly text: string;
  /** How the file is saved, if few other programs can read that. Null for UTF-8. */
  readonly savedAs: 'UTF-16' | null;
}

const encodingByMark = new Map([
  [0xfffe, 'utf-16le'],
  [0xfeff, 'utf-16be'],
]);

/** Decodes the bytes. Never throws. A byte that is not UTF-8 becomes a character that `findUndecoded` finds, so a comment may have one. */
export function decodeText(bytes: Uint8Array): DecodedText {
  const [first = 0, second = 0] = bytes;
  const encoding = encodingByMark.get(first * 0x100 + second);
  return encoding === undefined
    ? { text: textOfBytes(bytes), savedAs: null }
    : { text: new TextDecoder(encoding).decode(bytes), savedAs: 'UTF-16' };
}

export interface Undecoded {
  /** The position in the text. */
  readonly at: number;
  /** For people: what is wrong, and what to do about it. */
  readonly message: string;
  readonly hint: string;
}

/** Finds the first byte in a decoded text that is not UTF-8. Returns null if there is none. */
export function findUndecoded(text: string): Undecoded | null {
  const at = text.search(/[\udc80-\udcff]/u); // with `u` halves of whole pairs do not count
  if (at < 0) return null;
  const byte = (text.charCodeAt(at) & 0xff).toString(16).toUpperCase();
  return {
    at,
    message: `byte 0x${byte} is not UTF-8: the file is in another encoding, such as Latin-1 or Windows-1252`,
    hint: 'save it as UTF-8',
  };
}
