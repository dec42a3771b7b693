/** The name of a client, from its certificate. */
import type { Duplex } from 'node:stream';

const commonNames = new WeakMap<Duplex, string>();

/** Records the common name in the certificate that the gate has accepted for a connection. */
export function certify(connection: Duplex, commonName: string): void {
  commonNames.set(connection, commonName);
}

/** Returns the common name in a client's certificate, which may be empty. Null if the client has presented none. */
export function commonNameOf(connection: Duplex): string | null {
  return commonNames.get(connection) ?? null;
}
