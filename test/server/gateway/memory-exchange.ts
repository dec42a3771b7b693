/** An HTTP request whose client is the test: it decides what arrives, and how fast the response is read. */
import type { Exchange, ExchangeListener, Headers } from '../../../src/server/gateway/exchange.ts';
import { Metadata } from '../../../src/server/grpc/metadata.ts';

export class MemoryExchange implements Exchange {
  readonly method: string;
  readonly target: string = '';
  readonly host = '';
  readonly isSecure = false;
  readonly commonName: string | null = null;
  readonly openWebSocket = null;
  readonly announcedBytesMax = 2048;
  readonly headers: Metadata;
  status = 0;
  responseHeaders: Headers = {};
  /** What was written. */
  body = '';
  /** The same, write by write. HTTP/1.1 makes a chunk of each. */
  readonly chunks: string[] = [];
  hasEnded = false;
  isPaused = false;
  /** While this is false, what is written stays in the queue. */
  isRead = true;
  queuedBytes = 0;
  #listener: ExchangeListener | null = null;

  constructor(headers: Headers = {}, method = 'POST') {
    this.method = method;
    this.headers = new Metadata(Object.entries(headers).flat());
  }

  // --- The client's side ---

  send(text: string): void {
    this.#listener?.data(Buffer.from(text));
  }

  finish(): void {
    this.#listener?.finished();
  }

  leave(): void {
    this.#listener?.gone();
  }

  /** Reads everything that is queued. */
  drain(): void {
    this.queuedBytes = 0;
    this.#listener?.drained();
  }

  // --- The server's side ---

  listen(listener: ExchangeListener): void {
    this.#listener = listener;
  }

  pause(): void {
    this.isPaused = true;
  }

  resume(): void {
    this.isPaused = false;
  }

  begin(status: number, headers: Headers): void {
    this.status = status;
    this.responseHeaders = headers;
  }

  write(bytes: Buffer): void {
    this.body += bytes.toString();
    this.chunks.push(bytes.toString());
    if (!this.isRead) this.queuedBytes += bytes.length;
  }

  end(): void {
    this.hasEnded = true;
  }
}
