/** Finds the heads of the HTTP/1.1 requests in what a client sends to a container engine. Pure. */
import { Http1Error, type Http1Head, Http1Parser } from '../../base/http/http1-parser.ts';

export interface EngineRequest {
  readonly method: string;
  /** Without the API version and the query, such as `/containers/db/start`. */
  readonly path: string;
  /** Without the question mark. */
  readonly query: string;
  readonly isByCompose: boolean;
}

/** A longer head or chunk line ends the parsing. Go's server has the same limit. */
const headBytesMax = 1024 * 1024;

/** Stops at anything that is not HTTP/1, and at an upgrade, after which the bytes are a container's input. */
export class RequestReader {
  readonly #requests: EngineRequest[] = [];
  readonly #parser: Http1Parser = new Http1Parser('request', { head: (head) => this.#take(head) }, headBytesMax);

  /** Returns the requests whose heads end in these bytes. */
  read(bytes: Buffer): readonly EngineRequest[] {
    try {
      this.#parser.push(bytes);
    } catch (problem) {
      if (!(problem instanceof Http1Error)) throw problem;
      this.#parser.close();
    }
    return this.#requests.splice(0);
  }

  #take({ method, target, headers }: Http1Head): void {
    const [, path, query = ''] = /^(?:\/v[\d.]+)?(\/[^?]*)(?:\?(.*))?/.exec(target) ?? [];
    const isByCompose = /compose/i.test(headers.get('user-agent') ?? '');
    if (path !== undefined) this.#requests.push({ method, path, query, isByCompose });
    if (headers.has('upgrade')) this.#parser.close();
  }
}
