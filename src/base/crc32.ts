/** The CRC-32 of zlib and gzip. etcd's own files use another one, see crc32c.ts. */

/** Returns the sum of the data. `before` is the sum of what precedes it. Node 21 to 22.1 have no such function of their own. */
export const crc32: (data: Uint8Array | string, before?: number) => number =
  process.getBuiltinModule('node:zlib').crc32 ?? portableCrc32;

/** The reversed polynomial of IEEE 802.3. */
const polynomial = 0xedb88320;
let table: Int32Array | undefined;

export function portableCrc32(data: Uint8Array | string, before = 0): number {
  const bytes = typeof data === 'string' ? Buffer.from(data) : data;
  table ??= Int32Array.from({ length: 256 }, (_, byte) => {
    let sum = byte;
    for (let bit = 0; bit < 8; bit++) sum = (sum >>> 1) ^ (sum & 1 ? polynomial : 0);
    return sum;
  });
  let sum = ~before;
  for (let at = 0; at < bytes.length; at++) sum = (sum >>> 8) ^ (table[(sum ^ (bytes[at] ?? 0)) & 0xff] ?? 0);
  return ~sum >>> 0;
}
