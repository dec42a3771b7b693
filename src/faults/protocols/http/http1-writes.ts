/** Pairs the requests and responses of an HTTP/1.1 connection. */

import { type CallLog, enqueue, UnreadableError, type WriteReader } from '../write-reader.ts';
import type { Exchange, Headers, OpenExchange } from './exchange.ts';
import { type Head, MessageReader, switchingProtocols } from './http1-messages.ts';

export class Http1Reader implements WriteReader {
  readonly #open: OpenExchange;
  /** The requests whose response is not complete, oldest first. */
  readonly #pending: { readonly method: string; readonly exchange: Exchange | null }[] = [];
  #call: CallLog | null = null;
  #status = 0;

  readonly #requests = new MessageReader('REQUEST', {
    onHead: (head) => {
      enqueue(this.#pending, { method: head.method, exchange: this.#call && this.#open(headersOf(head), this.#call) });
      return true;
    },
    onBody: (bytes) => this.#pending.at(-1)?.exchange?.requestData(bytes),
  });

  readonly #responses = new MessageReader('RESPONSE', {
    onHead: (head) => {
      this.#status = head.status;
      if (head.status >= 200) this.#pending[0]?.exchange?.responseHeaders(headersOf(head));
      return this.#pending[0]?.method !== 'HEAD';
    },
    onBody: (bytes) => this.#pending[0]?.exchange?.responseData(bytes),
    onEnd: () => {
      if (this.#status >= 200) this.#pending.shift()?.exchange?.responseEnd();
    },
  });

  constructor(open: OpenExchange) {
    this.#open = open;
  }

  up(chunk: Buffer, call: CallLog): void {
    this.#call = call;
    if (this.#status === switchingProtocols || !this.#requests.read(chunk)) throw new UnreadableError();
  }

  down(chunk: Buffer): void {
    if (this.#status !== switchingProtocols && !this.#responses.read(chunk)) throw new UnreadableError();
  }
}

function headersOf({ method, url, status, fields }: Head): Headers {
  const headers = new Map<string, string>().set(':method', method).set(':path', url).set(':status', String(status));
  for (let at = 0; at < fields.length; at += 2) headers.set(fields[at]?.toLowerCase() ?? '', fields[at + 1] ?? '');
  return headers;
}
