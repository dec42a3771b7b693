/** An HTTP request and its response, whether they travel over HTTP/1.1, HTTP/2 or a WebSocket. */
import type { Result } from '../../base/result.ts';
import type { Metadata } from '../grpc/metadata.ts';
import type { HttpAnswer } from './answer.ts';

export type Headers = Readonly<Record<string, string>>;

export interface Exchange {
  readonly method: string;
  /** The path and the query, as sent. */
  readonly target: string;
  /** The host that the request is addressed to, with its port, or ''. */
  readonly host: string;
  readonly headers: Metadata;
  /** Whether the connection uses TLS. */
  readonly isSecure: boolean;
  /** The common name in the client's certificate, or null if it does not matter. */
  readonly commonName: string | null;
  /** Null unless the client asks for a WebSocket. */
  readonly openWebSocket: OpenWebSocket | null;
  /** The largest body whose length is announced. Go's servers send longer ones without a length, and so does this one. */
  readonly announcedBytesMax: number;
  /** The number of bytes of the response that were written and not sent yet. */
  readonly queuedBytes: number;

  /** Begins to pass on the body of the request. Without this it is ignored. */
  listen(listener: ExchangeListener): void;
  /** Holds back the body until `resume`. What has arrived may still come. */
  pause(): void;
  resume(): void;

  /** Sends the status and the headers. */
  begin(status: number, headers: Headers): void;
  write(bytes: Buffer): void;
  end(): void;
}

export interface ExchangeListener {
  /** The bytes are valid only during the call. */
  data(bytes: Uint8Array): void;
  /** The body is complete. */
  finished(): void;
  /** The client has closed its side of the connection. It may still read. */
  halfClosed(): void;
  /** `queuedBytes` is smaller than before. */
  drained(): void;
  /** The client has gone before the end of the response. */
  gone(): void;
}

/** Completes the handshake of a request for a WebSocket, or returns what to answer instead. */
export type OpenWebSocket = () => Result<Exchange, HttpAnswer>;

/** Sends a whole response. */
export function respond(exchange: Exchange, { status, headers, body }: HttpAnswer, common: Headers): void {
  const bytes = Buffer.from(body);
  exchange.begin(status, { ...common, ...headers, 'Content-Length': String(bytes.length) });
  if (bytes.length > 0) exchange.write(bytes);
  exchange.end();
}
