/** Finds the heads of the HTTP/1.1 requests in what a client sends to a container engine. Pure. */

export interface EngineRequest {
  readonly method: string;
  /** Without the API version and the query, such as `/containers/db/start`. */
  readonly path: string;
  /** Without the question mark. */
  readonly query: string;
  readonly isByCompose: boolean;
}

/** A longer head or chunk line ends the parsing. Go's server has the same limit. */
const lineBytesMax = 1024 * 1024;

export class RequestReader {
  /** `opaque` follows an upgrade, after which the bytes are a container's input, and anything that is not HTTP/1.1. */
  #state: 'head' | 'chunks' | 'opaque' = 'head';
  /** The bytes of a body or chunk that are still to come. */
  #skipBytes = 0;
  #unparsed = '';

  /** Returns the requests whose heads end in these bytes. */
  read(bytes: Buffer): readonly EngineRequest[] {
    const requests: EngineRequest[] = [];
    if (this.#state !== 'opaque') this.#unparsed += bytes.toString('latin1');
    while (this.#state !== 'opaque') {
      const skipped = Math.min(this.#skipBytes, this.#unparsed.length);
      this.#skipBytes -= skipped;
      this.#unparsed = this.#unparsed.slice(skipped);
      const terminator = this.#state === 'head' ? '\r\n\r\n' : '\r\n';
      const end = this.#unparsed.indexOf(terminator);
      if (end < 0) {
        if (this.#unparsed.length > lineBytesMax) this.#state = 'opaque';
        break;
      }
      const text = this.#unparsed.slice(0, end);
      this.#unparsed = this.#unparsed.slice(end + terminator.length);
      if (this.#state === 'head') requests.push(...this.#readHead(text));
      else this.#readChunkSize(text);
    }
    return requests;
  }

  #readHead(head: string): readonly EngineRequest[] {
    const [, method, path, query = ''] =
      /^([A-Z]+) (?:\/v[\d.]+)?(\/[^ ?]*)(?:\?(\S*))? HTTP\/1\.[01]/.exec(head) ?? [];
    const header = (name: string) => new RegExp(`\r\n${name}: *([^\r]*)`, 'i').exec(head)?.[1] ?? '';
    if (method === undefined || header('upgrade') !== '') this.#state = 'opaque';
    else if (header('transfer-encoding') !== '') this.#state = 'chunks';
    else this.#skipBytes = Number(header('content-length')) || 0;
    return method === undefined || path === undefined
      ? []
      : [{ method, path, query, isByCompose: /compose/i.test(header('user-agent')) }];
  }

  #readChunkSize(line: string): void {
    const size = Number.parseInt(line, 16);
    this.#skipBytes = size + '\r\n'.length;
    if (Number.isNaN(size)) this.#state = 'opaque';
    else if (size === 0) this.#state = 'head';
  }
}
