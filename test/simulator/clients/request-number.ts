/**
 * Adds a number to each request of a simulated client, in a field that etcd does not know, as a client of a later version might. It shows
 * for which entry of the log a client waits, whatever ids members give to requests.
 */
const mark = Buffer.from([0xba, 0x3e, 12, ...Buffer.from('request ')]);

/** Returns the encoded request with its number. */
export function numbered(request: Uint8Array, number: number): Uint8Array {
  const bytes = Buffer.allocUnsafe(request.length + mark.length + 4);
  bytes.set(request);
  bytes.set(mark, request.length);
  bytes.writeUInt32LE(number, request.length + mark.length);
  return bytes;
}

/** Returns the number in the data of an entry, or null if the entry does not come from a client. */
export function requestNumberOf(data: Uint8Array): number | null {
  const bytes = Buffer.from(data.buffer, data.byteOffset, data.length);
  const at = bytes.indexOf(mark);
  return at === -1 ? null : bytes.readUInt32LE(at + mark.length);
}
