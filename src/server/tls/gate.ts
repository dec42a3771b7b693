/**
 * Secures incoming connections. It performs the TLS handshake, has the client's certificate judged, and checks what etcd demands beyond that
 * (client/pkg/transport/listener_tls.go).
 */
import { lookup, reverse } from 'node:dns/promises';
import { isIPv6, type Socket } from 'node:net';
import { createSecureContext, createServer, type SecureContextOptions, type Server, type TLSSocket } from 'node:tls';
import { addressText } from '../../base/certificates/addresses.ts';
import { remoteAlertText } from '../../base/certificates/alerts.ts';
import { Handshake } from '../../base/certificates/handshake.ts';
import { hostProblem } from '../../base/certificates/names.ts';
import type { Certificate } from '../../base/certificates/parse.ts';
import type { Presented, Trust } from '../../base/certificates/verdict.ts';
import { goQuote } from '../../base/go/quote.ts';
import type { Logger } from '../log/logger.ts';
import { certify } from './common-name.ts';
import type { Credentials } from './credentials.ts';

/** The side of the member that the gate protects. */
export interface TlsSide {
  readonly credentials: Credentials;
  /** The protocols that this side serves, such as "h2" and "http/1.1". The preferred one comes first. */
  readonly protocols: readonly string[];
  /** The message of the log line about a refused connection. */
  readonly refusal: string;
  /** Whether the addresses and names in a client's certificate must match the address it connects from. This is so for peers. */
  readonly checksOrigin: boolean;
  readonly logger: Logger;
  /** The time limit for a handshake, if it is not the default. */
  readonly handshakeTimeoutMs?: number | undefined;
}

/** The default time limit, as in etcd from 3.6.14 on. A client that does not finish its handshake in time is refused. */
const handshakeTimeoutMs = 10_000;

export class TlsGate {
  readonly #side: TlsSide;
  readonly #serve: (socket: TLSSocket) => void;
  #options: SecureContextOptions | null = null;
  #server: Server | null = null;
  /** Connections during their handshake, by the address and port of the client. */
  readonly #shaking = new Map<string, Socket>();
  readonly #handshakes = new WeakMap<TLSSocket, Handshake>();

  /** `serve` receives the accepted connections and owns them. */
  constructor(side: TlsSide, serve: (socket: TLSSocket) => void) {
    this.#side = side;
    this.#serve = serve;
  }

  /** Starts the handshake. The gate owns the connection from this call on. */
  accept(socket: Socket): void {
    let server: Server;
    try {
      server = this.#current();
    } catch {
      socket.destroy(); // the log says why
      return;
    }
    const from = originOf(socket);
    this.#shaking.set(from, socket);
    socket.once('close', () => {
      if (this.#shaking.delete(from)) this.#refused(socket, null, wentAway);
    });
    server.emit('connection', socket);
  }

  /** Returns the TLS server. It is the same one until the certificate changes. */
  #current(): Server {
    const { credentials } = this.#side;
    const options = credentials.serverOptions();
    if (this.#server !== null && options === this.#options) return this.#server;
    this.#options = options;
    const { clients, announced } = credentials;
    const { protocols: served } = this.#side;
    // Only this context has the authorities. The server's own must have none: see `judgePresented`.
    const announcing = announced.length === 0 ? null : createSecureContext({ ...options, ca: [...announced] });
    this.#server = createServer({
      ...options,
      requestCert: clients !== null,
      rejectUnauthorized: false,
      handshakeTimeout: this.#side.handshakeTimeoutMs ?? handshakeTimeoutMs,
      noDelay: true,
      allowHalfOpen: true,
      ALPNCallback(this: TLSSocket, { protocols }) {
        if (announcing !== null) this.setKeyCert(announcing);
        return served.find((one) => protocols.includes(one));
      },
    });
    if (clients !== null) this.#server.on('keylog', (line, socket) => this.#handshakeOf(socket, clients).learn(line));
    this.#server.on('secureConnection', (socket: TLSSocket) => void this.#handshaken(socket));
    this.#server.on('tlsClientError', (error: NodeJS.ErrnoException, socket: TLSSocket) => {
      // This code means that the connection is closed. accept() reports that, because it still knows the address.
      if (error.code !== 'ECONNRESET') {
        this.#shaking.delete(originOf(socket));
        this.#refused(socket, socket, goWords(error));
      }
      // Node reports a handshake that takes too long as an error, too, but leaves the connection open.
      socket.destroy();
    });
    return this.#server;
  }

  #handshakeOf(socket: TLSSocket, clients: Trust): Handshake {
    const handshake =
      this.#handshakes.get(socket) ??
      new Handshake(socket, null, clients, ({ text, leaf }) => {
        this.#shaking.delete(originOf(socket));
        this.#refused(socket, socket, text, leaf);
        socket.destroy();
      });
    this.#handshakes.set(socket, handshake);
    return handshake;
  }

  async #handshaken(socket: TLSSocket): Promise<void> {
    this.#shaking.delete(originOf(socket));
    socket.on('error', ignore);
    const { clients } = this.#side.credentials;
    if (clients !== null) {
      const verdict = this.#handshakeOf(socket, clients).verdict();
      this.#handshakes.delete(socket);
      if (!verdict.ok) return;
      const [leaf] = verdict.value;
      const problem = await this.#problemOf(socket, verdict.value);
      if (problem === null) certify(socket, leaf.commonName);
      else {
        this.#refused(socket, socket, problem, leaf);
        socket.destroy();
      }
    }
    if (socket.destroyed) return;
    this.#serve(socket);
    socket.off('error', ignore);
  }

  /** etcd checks this after the handshake, so there is no alert for it. */
  async #problemOf(socket: TLSSocket, presented: Presented): Promise<string | null> {
    const { credentials, checksOrigin } = this.#side;
    const checksNames = checksOrigin && !credentials.skipClientSanVerification;
    const problem = checksNames ? await originProblem(presented[0], socket.remoteAddress ?? '') : null;
    return problem ?? credentials.revoked?.problemOf(presented) ?? null;
  }

  /** `trusted` is the client's certificate, if an authority vouches for it. */
  #refused(socket: Socket, secured: TLSSocket | null, error: string, trusted?: Certificate): void {
    this.#side.logger.warn(this.#side.refusal, {
      'remote-addr': shownOrigin(socket),
      'server-name': secured === null || typeof secured.servername !== 'string' ? '' : secured.servername,
      ...(trusted && { 'ip-addresses': trusted.names.addresses.map(addressText), 'dns-names': trusted.names.hosts }),
      error,
    });
  }
}

function ignore(): void {}

function originOf(socket: Socket): string {
  return `${socket.remoteAddress ?? ''}:${socket.remotePort ?? 0}`;
}

/** Returns the client's address as Go writes it, such as 10.0.0.5:4711 or [::1]:4711. */
function shownOrigin(socket: Socket): string {
  const address = withoutPrefix(socket.remoteAddress ?? '');
  return `${isIPv6(address) ? `[${address}]` : address}:${socket.remotePort ?? 0}`;
}

/** Returns an IPv4 address without the prefix that it has on a port for IPv4 and IPv6. */
function withoutPrefix(address: string): string {
  return address.replace(/^::ffff:/, '');
}

/** Go's error text for a client that disconnects during the handshake. */
const wentAway = 'EOF';

/** The error texts of Go's crypto/tls for the most common failures. */
const wordsByCode = new Map([
  ['ERR_SSL_HTTP_REQUEST', 'tls: first record does not look like a TLS handshake'],
  ['ERR_SSL_WRONG_VERSION_NUMBER', 'tls: first record does not look like a TLS handshake'],
  ['ERR_SSL_NO_SHARED_CIPHER', 'tls: no cipher suite supported by both client and server'],
  ['ERR_SSL_UNSUPPORTED_PROTOCOL', 'tls: client offered only unsupported versions'],
]);

function goWords(error: NodeJS.ErrnoException): string {
  return remoteAlertText(error) ?? wordsByCode.get(error.code ?? '') ?? error.message;
}

/** Returns an error text if the certificate's names do not match the client's address, else null. */
async function originProblem(certificate: Certificate, remote: string): Promise<string | null> {
  const { hosts, addresses } = certificate.names;
  if (hosts.length === 0 && addresses.length === 0) return null;
  const origin = withoutPrefix(remote);
  const problem = hostProblem(certificate, origin);
  if (problem === null || hosts.length === 0) return problem;
  if (await isOneOf(origin, hosts)) return null;
  return `tls: ${goQuote(origin)} does not match any of DNSNames [${hosts.map(goQuote).join(' ')}]`;
}

/**
 * Returns whether the address belongs to one of the hosts. It first asks DNS for the names of the address, then for the addresses of the
 * hosts. A wildcard can match only a name that was found for the address.
 */
async function isOneOf(address: string, hosts: readonly string[]): Promise<boolean> {
  const found = (await reverse(address).catch(() => [])).map((name) => name.replace(/\.$/, ''));
  const fits = (name: string) =>
    hosts.some((host) => (host.startsWith('*.') ? name.endsWith(host.slice(1)) : name === host));
  if (found.some(fits)) return true;
  for (const host of hosts.filter((one) => !one.startsWith('*.'))) {
    const addresses = await lookup(host, { all: true }).catch(() => []);
    if (addresses.some((one) => one.address === address)) return true;
  }
  return false;
}
