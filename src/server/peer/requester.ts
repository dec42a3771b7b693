/**
 * Sends requests to peer URLs (http, https, unix, unixs). There are two kinds of connections: those for streams are used once, those for
 * posts are kept.
 */

import http from 'node:http';
import https from 'node:https';
import { isIP, type OnReadOpts, type Socket } from 'node:net';
import type { Clock } from '../../base/ports.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { PlainPeerAgent, securePeerAgent, type TlsSource, trustOnly } from './agent.ts';
import { noFaults } from './faults.ts';
import { answerTimeoutMs, dialTimeoutMs, pipelineIdleMs, pipelineWorkersMax } from './limits.ts';
import { RequestFaults } from './request-faults.ts';

/** What the member's settings say about its connections to peers. Null leaves each to the peer's URL. */
export interface Dialling {
  readonly localAddress: string | null;
  /** The name that certificates must be for. */
  readonly serverName: string | null;
}

export type ConnectionKind = 'stream' | 'pipeline';

export interface PeerRequest {
  readonly method: 'GET' | 'POST';
  /** One of the peer's URLs. */
  readonly url: string;
  readonly path: string;
  readonly headers: Readonly<Record<string, string | number>>;
  readonly kind: ConnectionKind;
  /** The time limit from the connection to the headers of the answer, or null for none. Default: `answerTimeoutMs`. */
  readonly answerTimeoutMs?: number | null;
  /** Ends the request. There is no time limit then, not even for the connection, unless `answerTimeoutMs` is given. */
  readonly signal?: AbortSignal;
}

type Agents = Readonly<Record<ConnectionKind, http.Agent>>;

/** The options of connections that are kept. */
const kept = { keepAlive: true, maxFreeSockets: pipelineWorkersMax, timeout: pipelineIdleMs };

export class Requester {
  /** For the callers that know which member they ask. */
  readonly faults: RequestFaults;
  readonly clock: Clock;
  readonly #plain: Agents;
  readonly #tls: TlsSource | undefined;
  readonly #dialling: Dialling;
  /** Null until a peer has an https URL. */
  #secure: Agents | null = null;

  /** Without `tls`, peers with https URLs need a certificate that the system trusts. */
  constructor(
    clock: Clock,
    tls?: TlsSource,
    dialling: Dialling = { localAddress: null, serverName: null },
    faults = noFaults,
  ) {
    this.faults = new RequestFaults(faults, clock);
    this.#dialling = dialling;
    this.clock = clock;
    this.#tls = tls;
    this.#plain = { stream: new PlainPeerAgent(), pipeline: new PlainPeerAgent(kept) };
  }

  #agents(secure: boolean): Agents {
    if (!secure) return this.#plain;
    if (this.#secure === null) {
      const source = this.#tls ?? trustOnly();
      const tls = () => ({ ...source(), serverName: this.#dialling.serverName });
      this.#secure = { stream: securePeerAgent(tls), pipeline: securePeerAgent(tls, kept) };
    }
    return this.#secure;
  }

  /**
   * Creates a request, which the caller must end. It fails (its 'error' event) if the connection takes longer than `dialTimeoutMs`, or if
   * the headers of the answer then take longer than allowed; but see `signal`. The body of the answer may take any time.
   */
  request(request: PeerRequest): http.ClientRequest {
    const secure = isSecure(request.url);
    const options: http.RequestOptions = {
      ...addressOf(request.url),
      localAddress: this.#dialling.localAddress ?? undefined,
      agent: this.#agents(secure)[request.kind],
      method: request.method,
      path: request.path,
      headers: request.headers,
      ...(request.signal !== undefined && { signal: request.signal }),
    };
    const clientRequest = secure ? https.request(options) : http.request(options);
    clientRequest.setNoDelay(true);
    const { signal, answerTimeoutMs: answerMs = signal === undefined ? answerTimeoutMs : undefined } = request;
    if (answerMs !== undefined) this.#limitWaiting(clientRequest, answerMs);
    return clientRequest;
  }

  /**
   * Opens a connection that belongs to the caller. `done` gets a socket that may still be connecting, or later the reason why there is
   * none. Unless it leads through a proxy, the socket passes what it reads to `onread`.
   */
  connect(url: string, onread: OnReadOpts, done: (socket: Result<Socket, Error>) => void): void {
    const address = addressOf(url);
    const { host, socketPath: path } = address;
    const servername = typeof host === 'string' && isIP(host) === 0 ? host : '';
    const options = { ...address, path, servername, onread, localAddress: this.#dialling.localAddress ?? undefined };
    // The agents make nothing but sockets.
    const made = (error: Error | null, socket: unknown) => done(error === null ? ok(socket as Socket) : err(error));
    // Node would call back without arguments once a socket is connected that it has already returned.
    const later = (error: Error | null = null, socket?: unknown) => (error ?? socket) && made(error, socket);
    const socket = this.#agents(isSecure(url)).stream.createConnection(options, later);
    if (socket) made(null, socket);
  }

  #limitWaiting(request: http.ClientRequest, answerMs: number | null): void {
    const timeout = (): void => {
      request.destroy(new Error('i/o timeout'));
    };
    let timer = this.clock.after(dialTimeoutMs, timeout);
    const restart = (): void => {
      timer.cancel();
      if (answerMs !== null) timer = this.clock.after(answerMs, timeout);
    };
    request.once('socket', (socket) => {
      if (!socket.connecting) restart();
      else socket.once('connect', restart);
    });
    const stop = (): void => timer.cancel();
    request.once('response', stop);
    request.once('close', stop);
  }

  /** Closes all unused connections, and the others when their requests end. */
  close(): void {
    this.faults.close();
    for (const agents of [this.#plain, this.#secure]) {
      agents?.stream.destroy();
      agents?.pipeline.destroy();
    }
  }
}

function isSecure(url: string): boolean {
  return url.startsWith('https:') || url.startsWith('unixs:');
}

/** Returns the header Host for requests to a peer URL. */
export function hostHeader(url: string): string {
  const { host, port } = addressOf(url);
  if (typeof host !== 'string') return 'localhost';
  return `${host.includes(':') ? `[${host}]` : host}:${port}`;
}

/**
 * Returns where a URL leads to. It never throws for a URL that can be added to a cluster: like etcd, a member must survive a mistyped one.
 * etcd's unix URLs name a file relative to the working directory: unix://name:port is "name:port".
 */
function addressOf(url: string): http.RequestOptions {
  const unix = /^unixs?:\/\/(.*)$/.exec(url);
  if (unix !== null) return { socketPath: unix[1] ?? '' };
  const { hostname, port } = URL.canParse(url) ? new URL(url) : partsOf(url);
  return { host: hostname.replace(/^\[|\]$/g, ''), port: port === '' ? (url.startsWith('https:') ? 443 : 80) : port };
}

/** Takes apart what Go can parse and Node cannot: zones of IPv6 addresses, names that end with a number, and impossible ports. */
function partsOf(url: string): { readonly hostname: string; readonly port: string } {
  const [, hostname = '', port = ''] = /^https?:\/\/(?:[^/?#]*@)?(\[[^\]]*\]|[^:/?#]*):?(\d*)/.exec(url) ?? [];
  // The name becomes a header, which must be ASCII.
  return { hostname: hostname.replace(/[^!-~]+/g, encodeURIComponent).replace('%25', '%'), port };
}
