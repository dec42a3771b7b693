/** The framing of version 3 of PostgreSQL's protocol. Pure. */

export const headerBytes = 5;
/** The major version in an SSLRequest, a GSSENCRequest and a CancelRequest. */
export const negotiationVersion = 1234;
/** The size of an SSLRequest and of a GSSENCRequest. No message before the login is shorter. */
export const negotiationBytes = 8;

/** Whether the bytes begin with an SSLRequest or a GSSENCRequest. */
export function isEncryptionRequest(bytes: Buffer): boolean {
  if (bytes.length < negotiationBytes) return false;
  return bytes.readUInt32BE(0) === negotiationBytes && bytes.readUInt16BE(4) === negotiationVersion;
}

/** Whether the chunk begins with a StartupMessage of version 3, an SSLRequest, or a query. */
export function isPostgres(chunk: Buffer): boolean {
  const start = chunk.toString('latin1', 0, 6);
  // Kafka's Metadata request has the same 3. That request goes on with a small number, where PostgreSQL has the name of
  // a parameter.
  const isStartup = start.slice(4) === '\0\x03' && chunk[8] !== 0;
  return (start.startsWith('\0\0') && (isStartup || start.slice(4) === '\x04\xd2')) || /^[PQ]\0\0/.test(start);
}

/** Messages before the login have no type, and begin with NUL. Any other control character begins a TLS record. */
export function messageAt(
  bytes: Buffer,
  start: number,
): { readonly type: string; readonly bytes: number } | 'incomplete' | 'invalid' {
  if (bytes.length - start < headerBytes) return 'incomplete';
  const type = String.fromCharCode(bytes.readUInt8(start));
  const size = type === '\0' ? bytes.readUInt32BE(start) : 1 + bytes.readUInt32BE(start + 1);
  return size < headerBytes || (type !== '\0' && (type < '1' || type > 'z')) ? 'invalid' : { type, bytes: size };
}
