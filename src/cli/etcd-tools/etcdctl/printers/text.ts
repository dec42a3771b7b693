/** How etcdctl shows values in its formats for people. */
import { goQuoteBytes } from '../../../../base/go/quote.ts';

/** Returns the bytes as \x66\x6f\x6f. */
export function hexEscaped(bytes: Uint8Array): Uint8Array {
  const digits = Buffer.from(Buffer.from(bytes).toString('hex'), 'latin1');
  const shown = Buffer.alloc(4 * bytes.length, '\\x00');
  for (let at = 0; at < bytes.length; at++) {
    shown[4 * at + 2] = digits[2 * at] ?? 0;
    shown[4 * at + 3] = digits[2 * at + 1] ?? 0;
  }
  return shown;
}

/** Returns a lease in hexadecimal, with zeros before it up to a width of 16, which includes the sign of a negative one. */
export function hex16(lease: bigint): string {
  return lease < 0n ? `-${(-lease).toString(16).padStart(15, '0')}` : lease.toString(16).padStart(16, '0');
}

/** Returns the bytes as a Go string in quotes. */
export function quoted(bytes: Uint8Array): string {
  return goQuoteBytes(bytes).toString();
}

export const eventNames = ['PUT', 'DELETE'];
export const permissionNames = ['READ', 'WRITE', 'READWRITE'];

/** Returns the name of an enum's value, or its number if it has none. */
export function nameOfValue(names: readonly string[], value: number): string {
  return names[value] ?? String(value);
}
