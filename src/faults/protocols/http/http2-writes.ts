/** Pairs the requests and responses of an HTTP/2 connection. Pure. */
import { clientPreface, frameFlag, frameType } from '../../../server/http2/frame.ts';
import { remember } from '../remember.ts';
import type { CallLog, WriteReader } from '../write-reader.ts';
import type { Exchange, Headers, OpenExchange } from './exchange.ts';
import { contentOf, FrameScanner, HeaderReader } from './http2-frames.ts';

export class Http2Reader implements WriteReader {
  readonly #open: OpenExchange;
  readonly #requests = new FrameScanner(clientPreface.length, { keepsData: true });
  readonly #responses = new FrameScanner(0, { keepsData: true });
  readonly #requestHeaders = new HeaderReader();
  readonly #responseHeaders = new HeaderReader();
  /** By stream. As in `Http2Decoder`, a gRPC call begins only with its message. */
  readonly #awaitingMessage = new Map<number, Headers>();
  readonly #exchanges = new Map<number, Exchange>();

  constructor(open: OpenExchange) {
    this.#open = open;
  }

  up(chunk: Buffer, call: CallLog): void {
    for (const frame of this.#requests.scan(chunk)) {
      const { type, stream } = frame;
      const headers = this.#requestHeaders.read(frame);
      if (type === frameType.rstStream) this.#exchanges.get(stream)?.reset?.('up');
      if (headers?.get('content-type')?.startsWith('application/grpc'))
        remember(this.#awaitingMessage, stream, headers);
      else if (headers?.get(':path') !== undefined) this.#begin(stream, headers, call);
      else if (type === frameType.rstStream) this.#forget(stream);
      else if (type === frameType.data) {
        const awaiting = this.#awaitingMessage.get(stream);
        if (awaiting !== undefined) this.#begin(stream, awaiting, call);
        this.#exchanges.get(stream)?.requestData(contentOf(frame));
      }
    }
  }

  down(chunk: Buffer): void {
    for (const frame of this.#responses.scan(chunk)) {
      const { type, flags, stream } = frame;
      const [headers, exchange] = [this.#responseHeaders.read(frame), this.#exchanges.get(stream)];
      if (headers !== null && !headers.get(':status')?.startsWith('1')) exchange?.responseHeaders(headers);
      if (type === frameType.data) exchange?.responseData(contentOf(frame));
      const isEnd = (type === frameType.data || headers !== null) && (flags & frameFlag.endStream) !== 0;
      if (isEnd) exchange?.responseEnd();
      if (type === frameType.rstStream) exchange?.reset?.('down');
      if (isEnd || type === frameType.rstStream) this.#forget(stream);
    }
  }

  #begin(stream: number, headers: Headers, call: CallLog): void {
    this.#awaitingMessage.delete(stream);
    const exchange = this.#open(headers, call);
    if (exchange !== null) remember(this.#exchanges, stream, exchange);
  }

  #forget(stream: number): void {
    this.#awaitingMessage.delete(stream);
    this.#exchanges.delete(stream);
  }
}
