/**
 * Lets both ends of a control connection over TCP prove that they know the token without sending it, because any user of this machine may
 * listen at a port or connect to one. Each end sends a random number of its own (a nonce). From then on every line follows its HMAC, which
 * is valid only for this connection, this direction and this place in it. Somebody who relays the lines can read them, but cannot change
 * any.
 */
import { createHmac, randomBytes, timingSafeEqual } from 'node:crypto';
import { parseObject } from '../../base/json/json-check.ts';

export type End = 'client' | 'supervisor';

/** The random numbers of both ends. Because of them, a line from an earlier connection proves nothing. */
export interface Nonces {
  readonly client: string;
  readonly supervisor: string;
}

const nonceBytes = 16;
const noncePattern = /^[0-9a-f]{32,128}$/;
/** The length of an HMAC-SHA-256 in hex digits. */
const proofLength = 64;

export function newNonce(): string {
  return randomBytes(nonceBytes).toString('hex');
}

/** Returns the nonce in a hello or in the answer to it, or null if there is none. */
export function nonceOf(line: string): string | null {
  const nonce = parseObject(line)?.['nonce'];
  return typeof nonce === 'string' && noncePattern.test(nonce) ? nonce : null;
}

/** Proves the lines that one end of a connection sends, and checks those that it receives. */
export class ProvenLines {
  readonly #token: string;
  readonly #nonces: Nonces;
  readonly #self: End;
  #sent = 0;
  #heard = 0;

  constructor(token: string, nonces: Nonces, self: End) {
    this.#token = token;
    this.#nonces = nonces;
    this.#self = self;
  }

  /** Returns the line to send, without its newline: `PROOF LINE`. */
  prove(line: string): string {
    return `${this.#proofOf(this.#self, this.#sent++, line)} ${line}`;
  }

  /** Returns what the other end said in such a line, or null if its sender does not know the token. */
  check(proven: string): string | null {
    const line = proven.slice(proofLength + 1);
    const other = this.#self === 'client' ? 'supervisor' : 'client';
    const expected = Buffer.from(`${this.#proofOf(other, this.#heard++, line)} `);
    const given = Buffer.from(proven.slice(0, proofLength + 1));
    return given.length === expected.length && timingSafeEqual(given, expected) ? line : null;
  }

  #proofOf(end: End, place: number, line: string): string {
    const { client, supervisor } = this.#nonces;
    return createHmac('sha256', this.#token).update(`${end} ${client} ${supervisor} ${place} ${line}`).digest('hex');
  }
}
