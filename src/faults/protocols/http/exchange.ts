/** One HTTP request with its response, in any version of HTTP. Pure. */
import type { Direction } from '../../model/link-backend.ts';
import type { CallLog } from '../write-reader.ts';

/** Names are in lower case. As in HTTP/2, they include `:method`, `:path` and `:status`. */
export type Headers = Pick<ReadonlyMap<string, string>, 'get'>;

export interface Exchange {
  requestData(bytes: Buffer): void;
  /** Called for the head of the final response, and for its trailers. */
  responseHeaders(headers: Headers): void;
  responseData(bytes: Buffer): void;
  responseEnd(): void;
  /** Called if one side resets the HTTP/2 stream. */
  reset?(direction: Direction): void;
}

/** Begins to follow a request. Returns null if the request changes nothing. */
export type OpenExchange = (headers: Headers, call: CallLog) => Exchange | null;

/** The start of a body. */
export class Body {
  /** Includes the bytes that were not kept. */
  length = 0;
  readonly #bytesMax: number;
  readonly #parts: Buffer[] = [];

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  push(bytes: Buffer): void {
    if (this.length < this.#bytesMax) this.#parts.push(Buffer.from(bytes.subarray(0, this.#bytesMax - this.length)));
    this.length += bytes.length;
  }

  bytes(): Buffer {
    return Buffer.concat(this.#parts);
  }
}
