/** Opens the sockets of all clients: TCP or unix, plain or with TLS. */
import { createConnection, isIP, type Socket } from 'node:net';
import { basename } from 'node:path';
import { guardDialled, judgedContext } from '../../base/certificates/handshake.ts';
import type { Authorities } from '../../base/certificates/verify.ts';
import { authoritiesOf, readAuthorities, systemAuthorities } from '../../base/files/authorities.ts';
import { readBytes } from '../../base/files/text-file.ts';

/** Where a server listens. A `fault` is the reason why the address cannot be dialled. */
export type SocketAddress =
  { readonly path: string } | { readonly host: string; readonly port: number } | { readonly fault: string };

/** How to secure a connection. The files are PEM, and are read again for each connection. */
export interface TlsSettings {
  /** The authorities that may have signed the server's certificate. Null means those that the system trusts. */
  readonly cacert: string | null;
  /** The client certificate. Either both this and `key` are set, or neither. */
  readonly cert: string | null;
  readonly key: string | null;
  /** False accepts every certificate. */
  readonly isVerified: boolean;
  /** The name that the certificate must be for. Null means the host of the address. */
  readonly serverName: string | null;
}

/** What to connect to, and how: `tls` is null for a plain connection. */
export interface DialTarget {
  readonly address: SocketAddress;
  readonly tls: TlsSettings | null;
}

/**
 * Starts to connect. The caller listens for the outcome. Throws an error with a message for people if the address is invalid, or if a
 * certificate file cannot be used.
 */
export function openSocket({ address, tls }: DialTarget, protocol: 'h2' | 'http/1.1'): Socket {
  if ('fault' in address) throw new Error(address.fault);
  if (tls === null) return createConnection(address);
  const { cacert, cert, key, isVerified, serverName } = tls;
  const named = cacert === null ? null : read('the authority', cacert, readAuthorities);
  const trusted = isVerified ? authoritiesOf(named, trustedBySystem) : null;
  const files = {
    ...(cert !== null && { cert: read('the client certificate', cert, readBytes) }),
    ...(key !== null && { key: read('the key of the client certificate', key, readBytes) }),
  };
  const name = serverName ?? ('host' in address ? address.host : basename(address.path).replace(/:\d+$/, ''));
  const { connect } = process.getBuiltinModule('node:tls'); // plain connections do not pay for loading it
  try {
    const socket = connect({
      ...address,
      ...judgedContext(files),
      ...(isIP(name) === 0 && { servername: name }), // TLS takes no IP addresses there
      rejectUnauthorized: false,
      ALPNProtocols: [protocol],
    });
    return guardDialled(socket, name, { trusted });
  } catch (error) {
    throw new Error(`cannot use ${[cert, key, cacert].filter((file) => file !== null).join(', ')}: ${textOf(error)}`);
  }
}

let system: Authorities | null = null;

/** As in Go, the authorities are those that the system had at the first connection. Those that all programs of Node trust count, too. */
function trustedBySystem(): Authorities {
  system ??= systemAuthorities(process.env['NODE_EXTRA_CA_CERTS'] ?? '');
  return system;
}

/** Returns `host:port` for the headers of a request. */
export function authorityOf(address: SocketAddress): string {
  if (!('host' in address)) return 'localhost';
  return `${isIP(address.host) === 6 ? `[${address.host}]` : address.host}:${address.port}`;
}

function read<T>(what: string, file: string, reader: (file: string) => T): T {
  try {
    return reader(file);
  } catch (error) {
    throw new Error(`cannot read ${what}: ${textOf(error)}`);
  }
}

/** Returns the message of an error. If both addresses of localhost refuse, the error has none of its own, so it is the first one's. */
export function textOf(error: unknown): string {
  if (error instanceof AggregateError) return textOf(error.errors[0]);
  return error instanceof Error ? error.message : String(error);
}
