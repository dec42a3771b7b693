/** The packets and command codes of MySQL and MariaDB. Pure. */
import { FrameReader } from '../frame-reader.ts';

export const headerBytes = 4;
/** A packet of this size continues in the next packet. */
export const fullPacketBytes = headerBytes + 0xff_ffff;
/** The size of the packet with which a caller switches to TLS. */
export const sslRequestBytes = 36;
export const command = {
  quit: 1,
  query: 3,
  fieldList: 4,
  ping: 14,
  changeUser: 17,
  prepare: 22,
  execute: 23,
  sendLongData: 24,
  close: 25,
  fetch: 28,
  resetConnection: 31,
  bulkExecute: 250,
} as const;
export const capability = {
  foundRows: 2,
  compress: 0x20,
  ssl: 0x800,
  deprecateEof: 1 << 24,
  zstd: 1 << 26,
  queryAttributes: 1 << 27,
} as const;
/** In MariaDB, this id means the statement that was prepared last. */
export const lastStatementId = 0xffff_ffff;

export function isMysql(greeting: Buffer): boolean {
  return greeting.toString('latin1', 1, 5) === '\0\0\0\n';
}

/** Returns where a greeting has the lower and the upper half of its capabilities, which is behind the server's version. */
export function capabilityOffsets(greeting: Buffer): readonly [number, number] {
  const versionEnd = greeting.indexOf(0, headerBytes);
  return [versionEnd + 14, versionEnd + 19];
}

/** `body` is in Latin-1, and shorter than that of a full packet. */
export function packetOf(sequence: number, body: string): Buffer {
  const header = Buffer.from([0, 0, 0, sequence]);
  header.writeUIntLE(body.length, 0, 3);
  return Buffer.concat([header, Buffer.from(body, 'latin1')]);
}

/** `text` begins with the SQL state, as in `#HY000`, unless the error takes the place of the greeting. */
export function errorPacket(sequence: number, code: number, text: string): Buffer {
  return packetOf(sequence, Buffer.from([0xff, code & 0xff, code >> 8, ...Buffer.from(text)]).toString('latin1'));
}

export interface Packet {
  /** Includes the header. */
  readonly head: Buffer;
  readonly bytes: number;
}

/** Returns a function that returns the packets of a chunk, without the packets that continue a full packet. */
export function packetReader(headBytes: number): (chunk: Buffer) => readonly Packet[] {
  const frames = new FrameReader((bytes, start) =>
    bytes.length - start < headerBytes ? 'incomplete' : { bytes: headerBytes + bytes.readUIntLE(start, 3), headBytes },
  );
  let previousBytes = 0;
  return (chunk) =>
    frames.read(chunk).filter(({ bytes }) => {
      const isContinuation = previousBytes === fullPacketBytes;
      previousBytes = bytes;
      return !isContinuation;
    });
}
