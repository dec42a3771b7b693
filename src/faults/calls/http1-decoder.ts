/** The decoder for HTTP/1.1 without TLS: a call is a request. Node's parser finds the boundaries of messages. */
import type { CallHead } from './call.ts';
import type { CallDecoder, Mark } from './decoder.ts';
import { httpLabel } from './labels.ts';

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

interface Head {
  readonly offset: number;
  readonly method: string;
  readonly url: string;
  readonly status: number;
  /** The size of the head and the declared size of the body. */
  readonly bytes: number;
}

const headerBytesMax = 1024 * 1024;
const switchingProtocols = 101;

function parserModule(): ParserModule | undefined {
  return process.getBuiltinModule('_http_common') as ParserModule | undefined;
}

/** False in a runtime that lacks Node's parser. Its requests are then counted like those of an unknown protocol. */
export function isHttp1(chunk: Buffer): boolean {
  const isRequest = /^[A-Z-]{3,12} (?:\/|\*|http:)\S*(?: HTTP\/1\.[01]\r|$)/.test(chunk.toString('latin1', 0, 2_048));
  return isRequest && parserModule()?.HTTPParser !== undefined;
}

export class Http1Decoder implements CallDecoder {
  hasFailed = false;
  /** The calls whose response is not complete, oldest first. */
  readonly #pending: CallHead[] = [];
  #marks: Mark[] = [];
  #isInterim = false;

  readonly #requests = new MessageReader('REQUEST', ({ offset, method, url, bytes }) => {
    const call = { label: httpLabel(method, url), requestBytes: bytes, isHttp1: true } as const;
    this.#pending.push(call);
    this.#marks.push({ type: 'request', offset, call });
    return true;
  });

  readonly #responses = new MessageReader(
    'RESPONSE',
    ({ offset, status, bytes }) => {
      const [call] = this.#pending;
      this.#isInterim = status < 200 && status !== switchingProtocols;
      this.hasFailed ||= status === switchingProtocols;
      if (call !== undefined && !this.#isInterim) this.#marks.push({ type: 'response', offset, call, bytes });
      return !call?.label.startsWith('HEAD ');
    },
    () => {
      if (!this.#isInterim) this.#pending.shift();
    },
  );

  up(chunk: Buffer): readonly Mark[] {
    return this.#read(this.#requests, chunk);
  }

  down(chunk: Buffer): readonly Mark[] {
    return this.#read(this.#responses, chunk);
  }

  get partialHeadBytes(): number {
    return this.hasFailed ? 0 : this.#responses.partialHeadBytes;
  }

  isNext(call: CallHead): boolean {
    return this.#pending[0] === call;
  }

  #read(reader: MessageReader, chunk: Buffer): readonly Mark[] {
    this.#marks = [];
    if (!reader.read(chunk)) this.hasFailed = true;
    return this.#marks;
  }
}

/** The parser reports no positions, so it gets one line at a time. A message ends with a line, or with its body. */
class MessageReader {
  readonly #parser: Parser;
  /** Positions in the current chunk. That of the message is negative if it began in an earlier one. */
  #messageStart = 0;
  #lineStart = 0;
  #parsedEnd = 0;
  #isInBody = false;

  /** `onHead` returns whether the message may have a body. */
  constructor(type: 'REQUEST' | 'RESPONSE', onHead: (head: Head) => boolean, onEnd = () => {}) {
    const { HTTPParser, methods = [] } = parserModule() ?? {};
    if (HTTPParser === undefined) throw new Error('this runtime has no HTTP parser');
    const parser = new HTTPParser();
    parser.initialize(HTTPParser[type], {}, headerBytesMax);
    // A head with many fields is reported in parts.
    let earlyUrl = '';
    parser[HTTPParser.kOnHeaders] = (_fields: unknown, url: string) => (earlyUrl += url);
    parser[HTTPParser.kOnHeadersComplete] = (...head: [number, number, string[]?, number?, string?, number?]) => {
      const [, , fields = [], method = 0, url = earlyUrl, status = 0] = head;
      const length = fields.find((_, at) => at % 2 === 1 && fields[at - 1]?.toLowerCase() === 'content-length');
      const bytes = this.#parsedEnd - this.#messageStart + Number(length ?? 0);
      earlyUrl = '';
      this.#isInBody = true;
      return onHead({ offset: Math.max(0, this.#messageStart), method: methods[method] ?? '', url, status, bytes })
        ? 0
        : 1;
    };
    parser[HTTPParser.kOnBody] = (body: Buffer) => (this.#parsedEnd = this.#lineStart + body.length);
    parser[HTTPParser.kOnMessageComplete] = () => {
      this.#messageStart = this.#parsedEnd;
      this.#isInBody = false;
      onEnd();
    };
    this.#parser = parser;
  }

  get partialHeadBytes(): number {
    return this.#isInBody ? 0 : -this.#messageStart;
  }

  /** Returns false if the chunk is not valid HTTP. */
  read(chunk: Buffer): boolean {
    for (this.#lineStart = 0; this.#lineStart < chunk.length; ) {
      const end = chunk.indexOf('\n', this.#lineStart) + 1 || chunk.length;
      this.#parsedEnd = end;
      if (typeof this.#parser.execute(chunk.subarray(this.#lineStart, end)) !== 'number') return false;
      this.#lineStart = end;
    }
    this.#messageStart -= chunk.length;
    return true;
  }
}
