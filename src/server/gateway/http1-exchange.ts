/** A request over HTTP/1.1, as Node's server passes it on. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Duplex } from 'node:stream';
import { Metadata } from '../grpc/metadata.ts';
import type { PageHandlers } from '../grpc/page-server.ts';
import type { Exchange, ExchangeListener, Headers, OpenWebSocket } from './exchange.ts';
import { openWebSocket } from './websocket-exchange.ts';

/** Go's server buffers this much before it decides whether a response has a known length. */
const announcedBytesMax = 2048;

class Http1Exchange implements Exchange {
  readonly method: string;
  readonly target: string;
  readonly host: string;
  readonly headers: Metadata;
  readonly isSecure: boolean;
  readonly commonName: string | null;
  readonly openWebSocket: OpenWebSocket | null;
  readonly announcedBytesMax = announcedBytesMax;
  readonly #request: IncomingMessage;
  readonly #response: ServerResponse;

  constructor(
    request: IncomingMessage,
    response: ServerResponse,
    commonName: string | null,
    openWebSocket: OpenWebSocket | null = null,
  ) {
    this.#request = request;
    this.#response = response;
    this.method = request.method ?? 'GET';
    // A request meant for a proxy has the server's name in its target, and that one counts. Every server must accept this form (RFC 9112
    // 3.2.2).
    const [prefix = '', host = request.headers.host ?? ''] = /^https?:\/\/([^/?]*)/i.exec(request.url ?? '') ?? [];
    this.target = (request.url ?? '/').slice(prefix.length);
    this.host = host;
    this.headers = headersOf(request);
    this.isSecure = 'encrypted' in request.socket;
    this.commonName = commonName;
    this.openWebSocket = openWebSocket;
  }

  get queuedBytes(): number {
    return this.#response.writableLength;
  }

  listen(listener: ExchangeListener): void {
    const request = this.#request;
    const response = this.#response;
    request.on('data', (chunk: Buffer) => listener.data(chunk));
    request.on('end', () => listener.finished());
    // The loss of the connection is reported by the response.
    request.on('error', () => {});
    response.on('drain', () => listener.drained());
    const { socket } = request;
    const halfClosed = () => listener.halfClosed();
    response.once('close', () => {
      socket.off('end', halfClosed);
      if (!response.writableFinished) listener.gone();
    });
    if (socket.readableEnded) halfClosed();
    else socket.on('end', halfClosed);
  }

  pause(): void {
    this.#request.pause();
  }

  resume(): void {
    this.#request.resume();
  }

  begin(status: number, headers: Headers): void {
    const request = this.#request;
    const response = this.#response;
    if (response.destroyed) return;
    // HTTP/1.1 keeps connections open by default, and etcd sends no Connection header for it.
    if (response.shouldKeepAlive && request.httpVersion === '1.1') response.removeHeader('Connection');
    response.writeHead(status, headers);
  }

  write(bytes: Buffer): void {
    if (!this.#response.destroyed) this.#response.write(bytes);
  }

  end(): void {
    if (!this.#response.destroyed) this.#response.end();
  }
}

/** Returns what answers the requests of a server. By default, no certificate says who a client is. */
export function http1Pages(
  answer: (exchange: Exchange) => void,
  commonNameOf: (socket: Duplex) => string | null = () => null,
): PageHandlers {
  return {
    request: (request, response) => answer(new Http1Exchange(request, response, commonNameOf(request.socket))),
    upgrade: (request, response, socket, head) => {
      const open = () => {
        const opened = openWebSocket(request, socket, head);
        if (opened.ok) response.detachSocket(request.socket);
        return opened;
      };
      answer(new Http1Exchange(request, response, commonNameOf(socket), open));
    },
  };
}

/** Returns the headers with names in lower case. */
function headersOf({ rawHeaders }: IncomingMessage): Metadata {
  return new Metadata(rawHeaders.map((text, index) => (index % 2 === 0 ? text.toLowerCase() : text)));
}
