/** Recognizes the protocol of a connection by its first bytes, wherever the chunks end. Pure. */
import type { LinkProtocol } from '../../supervisor/observe/model.ts';
import type { Direction } from '../model/link-backend.ts';
import { noBytes } from './frame-rewriter.ts';
import { isMysql, headerBytes as mysqlHeaderBytes, sslRequestBytes } from './mysql/packets.ts';
import { isEncryptionRequest, isPostgres, negotiationBytes } from './postgres/messages.ts';

export interface Opening {
  readonly protocol: LinkProtocol;
  /** Present if a PostgreSQL or MySQL connection has switched to TLS. */
  readonly isEncrypted?: true;
}

/** Enough for a GSSENCRequest, an SSLRequest and the start of a StartupMessage. */
const openingBytesMax = 32;
const tlsHandshake = 22;

/** Collects the first bytes of both directions of one connection. */
export class OpeningReader {
  #request: Buffer = noBytes;
  #greeting: Buffer = noBytes;

  /**
   * Returns null while the bytes so far fit several protocols. Stop calling this method once it has returned an
   * opening.
   */
  read(direction: Direction, chunk: Buffer): Opening | null {
    if (direction === 'up') this.#request = extended(this.#request, chunk);
    else if (this.#request.length === 0) this.#greeting = extended(this.#greeting, chunk);
    if (this.#greeting.length > 0) return openingAfter(this.#greeting, this.#request);

    const protocol = protocolOfRequest(this.#request);
    return protocol === 'postgres' ? postgresOpening(this.#request) : protocol && { protocol };
  }
}

function extended(start: Buffer, chunk: Buffer): Buffer {
  return start.length === 0
    ? chunk
    : Buffer.concat([start, chunk], Math.min(start.length + chunk.length, openingBytesMax));
}

/** For a server that sends first. */
function openingAfter(greeting: Buffer, request: Buffer): Opening | null {
  if (greeting.length <= mysqlHeaderBytes && request.length === 0) return null;
  if (!isMysql(greeting)) return { protocol: 'other' };
  if (request.length < mysqlHeaderBytes) return null;
  const isEncrypted = mysqlHeaderBytes + request.readUIntLE(0, 3) === sslRequestBytes;
  return { protocol: 'mysql', ...(isEncrypted && { isEncrypted }) };
}

/**
 * Returns the protocol of a connection on which the caller sends first, or null if the decision takes more bytes. Only
 * an array counts as Redis, because an inline command such as `get a` is also a command of memcached.
 */
export function protocolOfRequest(bytes: Buffer): LinkProtocol | null {
  const [first, second] = bytes;
  if (first === undefined) return null;
  if (first === tlsHandshake) return second === undefined ? null : second === 3 ? 'encrypted' : 'other';
  if (first === 0) return postgresOrOther(bytes);
  if (first !== '*'.charCodeAt(0)) return 'other';
  const start = bytes.toString('latin1', 0, openingBytesMax);
  if (/^\*\d{1,10}\r\n\$/.test(start)) return 'redis';
  return /^\*\d{0,10}(?:\r\n?)?$/.test(start) ? null : 'other';
}

/** Waits only for bytes that the length of the first message has announced, so that no other protocol hangs. */
function postgresOrOther(bytes: Buffer): LinkProtocol | null {
  if (bytes.length > 1 && bytes[1] !== 0) return 'other';
  if (bytes.length < 4) return null;
  const length = bytes.readUInt32BE(0);
  if (length < negotiationBytes) return 'other';
  if (bytes.length < Math.min(length, negotiationBytes + 1)) return null;
  return isPostgres(bytes) ? 'postgres' : 'other';
}

/** After a request for encryption, the caller's next message shows whether the server has accepted. */
function postgresOpening(bytes: Buffer): Opening | null {
  if (!isEncryptionRequest(bytes)) return { protocol: 'postgres' };
  const rest = bytes.subarray(negotiationBytes);
  const next = protocolOfRequest(rest);
  if (next === null) return bytes.length < openingBytesMax ? null : { protocol: 'other' };
  if (next === 'postgres') return postgresOpening(rest);
  // A caller that insists on TLS may send a Terminate.
  return rest[0] === 'X'.charCodeAt(0) ? { protocol: 'postgres' } : { protocol: 'postgres', isEncrypted: true };
}
