/** The decoder for HTTP/1.1 without TLS: a call is a request. */
import type { CallHead } from '../../model/call.ts';
import type { CallDecoder, Mark } from '../decoder.ts';
import { httpOperation } from '../labels.ts';
import { MessageReader, switchingProtocols } from './http1-messages.ts';

export class Http1Decoder implements CallDecoder {
  hasFailed = false;
  /** The calls whose response is not complete, oldest first. */
  readonly #pending: CallHead[] = [];
  #marks: Mark[] = [];
  #isInterim = false;

  readonly #requests = new MessageReader('REQUEST', {
    onHead: ({ offset, method, url, bytes }) => {
      const call = { ...httpOperation(method, url), requestBytes: bytes, isHttp1: true } as const;
      this.#pending.push(call);
      this.#marks.push({ type: 'request', offset, call });
      return true;
    },
  });

  readonly #responses = new MessageReader('RESPONSE', {
    onHead: ({ offset, status, bytes }) => {
      const [call] = this.#pending;
      this.#isInterim = status < 200 && status !== switchingProtocols;
      this.hasFailed ||= status === switchingProtocols;
      if (call !== undefined && !this.#isInterim) this.#marks.push({ type: 'response', offset, call, bytes });
      return !call?.label.startsWith('HEAD ');
    },
    onEnd: () => {
      if (!this.#isInterim) this.#pending.shift();
    },
  });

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
