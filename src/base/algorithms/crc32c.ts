/**
 * CRC-32C (Castagnoli), the checksum of etcd's WAL and .snap files (Go hash/crc32 with crc32.Castagnoli).
 *
 * Hot path: every byte of the WAL passes through here twice, when it is written and when it is read back. Long inputs are folded
 * first. This is slicing-by-16 over one flat table: sixteen look-ups for sixteen bytes instead of as many dependent steps. V8 checks no
 * bounds of a table that is a constant, which halves the time. Every index is within them, which the casts say.
 */
import { type Crc, withFolding } from './crc-fold.ts';

/** The Castagnoli polynomial, bits reflected. */
const polynomial = 0x82f63b78;
const slices = 16;

export const crc32cByTable: Crc = newChecksum();
const folded = withFolding(crc32cByTable);

/**
 * Returns the checksum of everything that `previous` covers, followed by `bytes[start, end)`, as an unsigned 32-bit number. `previous` is 0
 * for nothing. `crc32c(crc32c(0, a), b)` is the checksum of a followed by b.
 */
export function crc32c(previous: number, bytes: Uint8Array, start = 0, end = bytes.length): number {
  return folded(previous, bytes, start, end);
}

/** The tables are local, because the bundler turns the constants of a module into variables. */
function newChecksum(): Crc {
  // Table k begins at k << 8, and advances a byte by k further zero bytes. They are filled on first use, so that an import costs nothing.
  const tables = new Int32Array(slices << 8);

  // The last input and its words. Making a view takes as long as a short entry, and most calls are about the same buffer as the one before.
  let viewed: Uint8Array = new Uint8Array(0);
  let view = new DataView(viewed.buffer);

  return (previous, bytes, start, end) => {
    if (tables[1] === 0) fill(tables);
    let crc = ~previous;
    let at = start;
    if (end - start >= 2 * slices) {
      if (bytes !== viewed) view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
      viewed = bytes;
      const words = view;
      for (const last = end - slices; at <= last; at += slices) {
        const a = words.getInt32(at, true) ^ crc;
        const b = words.getInt32(at + 4, true);
        const c = words.getInt32(at + 8, true);
        const d = words.getInt32(at + 12, true);
        // Only the last four look-ups have to wait for the round before.
        crc =
          (tables[0xb00 | (b & 0xff)] as number) ^
          (tables[0xa00 | ((b >>> 8) & 0xff)] as number) ^
          (tables[0x900 | ((b >>> 16) & 0xff)] as number) ^
          (tables[0x800 | (b >>> 24)] as number) ^
          (tables[0x700 | (c & 0xff)] as number) ^
          (tables[0x600 | ((c >>> 8) & 0xff)] as number) ^
          (tables[0x500 | ((c >>> 16) & 0xff)] as number) ^
          (tables[0x400 | (c >>> 24)] as number) ^
          (tables[0x300 | (d & 0xff)] as number) ^
          (tables[0x200 | ((d >>> 8) & 0xff)] as number) ^
          (tables[0x100 | ((d >>> 16) & 0xff)] as number) ^
          (tables[d >>> 24] as number) ^
          (tables[0xf00 | (a & 0xff)] as number) ^
          (tables[0xe00 | ((a >>> 8) & 0xff)] as number) ^
          (tables[0xd00 | ((a >>> 16) & 0xff)] as number) ^
          (tables[0xc00 | (a >>> 24)] as number);
      }
    }
    for (; at < end; at++) crc = (crc >>> 8) ^ (tables[(crc ^ (bytes[at] as number)) & 0xff] as number);
    return ~crc >>> 0;
  };
}

function fill(tables: Int32Array): void {
  for (let byte = 0; byte < 256; byte++) {
    let crc = byte;
    for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ polynomial : crc >>> 1;
    tables[byte] = crc;
  }
  for (let at = 256; at < tables.length; at++) {
    const before = tables[at - 256] as number;
    tables[at] = (before >>> 8) ^ (tables[before & 0xff] as number);
  }
}
