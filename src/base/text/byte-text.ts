/**
 * Bytes as text, without losing any: a byte that is not UTF-8 becomes a lone surrogate, U+DC80 to U+DCFF, which UTF-8 never contains. Python
 * calls this surrogateescape (PEP 383). Keys and values of etcd are such bytes, and people type and read them.
 */

/** Decodes any bytes. Never throws. It uses no TextDecoder, because the library also runs in jsdom, which has none. */
export function textOfBytes(bytes: Uint8Array): string {
  const text = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString();
  return text.includes('\ufffd') ? escaped(bytes) : text;
}

/** Returns the bytes that `textOfBytes` has decoded. */
export function bytesOfText(text: string): Buffer {
  return /[\udc80-\udcff]/u.test(text) ? unescaped(text) : Buffer.from(text); // with `u` halves of whole pairs do not count
}

/** Does not cut the bytes into pieces, of which random ones have as many as bytes. */
function escaped(bytes: Uint8Array): string {
  const units = new DataView(new ArrayBuffer(2 * bytes.length));
  let end = 0;
  const add = (unit: number) => {
    units.setUint16(end, unit, true);
    end += 2;
  };
  for (let at = 0; at < bytes.length;) {
    const lead = bytes[at] ?? 0;
    const length = sequenceBytes(bytes, at++);
    if (length < 2) {
      add(length === 0 ? 0xdc00 + lead : lead);
      continue;
    }
    const code = sequenceCode(bytes, at - 1, length);
    at += length - 1;
    if (code > 0xffff) add(0xd7c0 + (code >> 10));
    add(code > 0xffff ? 0xdc00 + (code & 0x3ff) : code);
  }
  return Buffer.from(units.buffer, 0, end).toString('utf16le');
}

/** The opposite of `escaped`. */
function unescaped(text: string): Buffer {
  const bytes = Buffer.allocUnsafe(Buffer.byteLength(text));
  let end = 0;
  for (const character of text) {
    const code = character.codePointAt(0) ?? 0;
    if (code < 0x80) bytes[end++] = code;
    else if (code >= 0xdc80 && code <= 0xdcff) bytes[end++] = code & 0xff;
    else end += bytes.write(character, end);
  }
  return bytes.subarray(0, end);
}

/** Returns the length of the character that begins at `at`, or 0 if there is none (table 3-7 of the Unicode Standard). */
export function sequenceBytes(bytes: Uint8Array, at: number): number {
  const lead = bytes[at] ?? 0;
  if (lead < 0x80) return 1;
  const length = lead < 0xc2 || lead > 0xf4 ? 0 : lead < 0xe0 ? 2 : lead < 0xf0 ? 3 : 4;
  const least = lead === 0xe0 ? 0xa0 : lead === 0xf0 ? 0x90 : 0x80;
  const most = lead === 0xed ? 0x9f : lead === 0xf4 ? 0x8f : 0xbf;
  const second = bytes[at + 1] ?? 0;
  if (length === 0 || second < least || second > most) return 0;
  for (let next = at + 2; next < at + length; next++) if (((bytes[next] ?? 0) & 0xc0) !== 0x80) return 0;
  return length;
}

/** Returns the code point of the character of 2 to 4 bytes that begins at `at`. */
export function sequenceCode(bytes: Uint8Array, at: number, length: number): number {
  let code = (bytes[at] ?? 0) & (0x7f >> length);
  for (let next = at + 1; next < at + length; next++) code = (code << 6) | ((bytes[next] ?? 0) & 0x3f);
  return code;
}

/** Returns one character for each byte. Such texts sort as the bytes do, and can be keys of a Map. */
export function latin1Of(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1');
}
