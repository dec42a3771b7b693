/** Finds the messages in one direction of an HTTP/1.1 connection, with Node's parser. */

/**
 * The parser behind node:http. The public way to it, a server and a client on stand-in sockets, does not fit: the
 * relay needs the offset of each message synchronously, before it passes the chunk on.
 */
interface ParserModule {
  readonly methods: readonly string[];
  readonly HTTPParser?: (new () => Parser) &
    Readonly<
      Record<'REQUEST' | 'RESPONSE' | `kOn${'Headers' | 'HeadersComplete' | 'Body' | 'MessageComplete'}`, number>
    >;
}

interface Parser {
  [callback: number]: (...args: never) => unknown;
  initialize(type: number, resource: object, headerBytesMax: number): void;
  execute(bytes: Buffer): number | Error;
}

export interface Head {
  readonly offset: number;
  readonly method: string;
  readonly url: string;
  readonly status: number;
  /** Names and values in turn. */
  readonly fields: readonly string[];
  /** The size of the head and the declared size of the body. */
  readonly bytes: number;
}

interface MessageListener {
  /** Returns whether the message may have a body. */
  onHead(head: Head): boolean;
  onBody?(bytes: Buffer): void;
  onEnd?(): void;
}

const headerBytesMax = 1024 * 1024;
export const switchingProtocols = 101;

function parserModule(): ParserModule | undefined {
  return process.getBuiltinModule('_http_common') as ParserModule | undefined;
}

/** False in a runtime that lacks Node's parser. Its requests are then counted like those of an unknown protocol. */
export function isHttp1(chunk: Buffer): boolean {
  const isRequest = /^[A-Z-]{3,12} (?:\/|\*|http:)\S*(?: HTTP\/1\.[01]\r|$)/.test(chunk.toString('latin1', 0, 2_048));
  return isRequest && parserModule()?.HTTPParser !== undefined;
}

/** The parser reports no positions, so it gets one line at a time. A message ends with a line, or with its body. */
export class MessageReader {
  readonly #parser: Parser;
  /** Positions in the current chunk. That of the message is negative if it began in an earlier one. */
  #messageStart = 0;
  #lineStart = 0;
  #parsedEnd = 0;
  #isInBody = false;

  constructor(type: 'REQUEST' | 'RESPONSE', { onHead, onBody, onEnd }: MessageListener) {
    const { HTTPParser, methods = [] } = parserModule() ?? {};
    if (HTTPParser === undefined) throw new Error('this runtime has no HTTP parser');
    const parser = new HTTPParser();
    parser.initialize(HTTPParser[type], {}, headerBytesMax);
    // A head with many fields is reported in parts.
    let earlyUrl = '';
    let earlyFields: string[] = [];
    parser[HTTPParser.kOnHeaders] = (fields: string[], url: string) => {
      earlyUrl += url;
      earlyFields.push(...fields);
    };
    parser[HTTPParser.kOnHeadersComplete] = (...head: [number, number, string[]?, number?, string?, number?]) => {
      const [, , fields = [], method = 0, url = earlyUrl, status = 0] = head;
      const length = fields.find((_, at) => at % 2 === 1 && fields[at - 1]?.toLowerCase() === 'content-length');
      const bytes = this.#parsedEnd - this.#messageStart + Number(length ?? 0);
      earlyUrl = '';
      this.#isInBody = true;
      const offset = Math.max(0, this.#messageStart);
      const allFields = [...earlyFields, ...fields];
      return onHead({ offset, method: methods[method] ?? '', url, status, fields: allFields, bytes }) ? 0 : 1;
    };
    parser[HTTPParser.kOnBody] = (body: Buffer) => {
      this.#parsedEnd = this.#lineStart + body.length;
      onBody?.(body);
    };
    parser[HTTPParser.kOnMessageComplete] = () => {
      this.#messageStart = this.#parsedEnd;
      this.#isInBody = false;
      earlyFields = [];
      onEnd?.();
    };
    this.#parser = parser;
  }

  get partialHeadBytes(): number {
    return this.#isInBody ? 0 : -this.#messageStart;
  }

  /** Returns false if the chunk is not valid HTTP. */
  read(chunk: Buffer): boolean {
    for (this.#lineStart = 0; this.#lineStart < chunk.length;) {
      const end = chunk.indexOf('\n', this.#lineStart) + 1 || chunk.length;
      this.#parsedEnd = end;
      if (typeof this.#parser.execute(chunk.subarray(this.#lineStart, end)) !== 'number') return false;
      this.#lineStart = end;
    }
    this.#messageStart -= chunk.length;
    return true;
  }
}
