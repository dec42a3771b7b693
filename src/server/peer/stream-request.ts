/** The request for a stream, on a connection of its own. Its answer goes from the socket to the parser, past Node's streams. */
import type { Socket } from 'node:net';
import { type Http1Head, type Http1Listener, Http1Parser } from '../../base/http/http1-parser.ts';
import type { Timer } from '../../base/ports.ts';
import type { PeerContext } from './context.ts';
import { answerTimeoutMs, dialTimeoutMs, keepAliveMs } from './limits.ts';
import { hostHeader } from './requester.ts';

export interface StreamRequestEvents {
  head(head: Http1Head): void;
  /** If this throws StreamError or ProtoError, the request ends with that error. */
  body(bytes: Buffer): void;
  /** Called once, with null if the answer has ended in order. The connection is closed by then. */
  ended(problem: Error | null): void;
}

/** All streams of a thread read into this memory, because each body is copied out of it at once. */
const readMemory = Buffer.allocUnsafeSlow(64 * 1024);
const headBytesMax = 16 * 1024;

export class StreamRequest {
  readonly #context: Pick<PeerContext, 'clock' | 'requester'>;
  readonly #events: StreamRequestEvents;
  readonly #parser: Http1Parser;
  #socket: Socket | null = null;
  #timer: Timer;
  #isAnswered = false;
  #isClosed = false;

  /** Dials immediately. No event comes before this has returned. */
  constructor(
    context: Pick<PeerContext, 'clock' | 'requester'>,
    { url, path, headers }: { url: string; path: string; headers: Readonly<Record<string, string>> },
    events: StreamRequestEvents,
  ) {
    this.#context = context;
    this.#events = events;
    const listener: Http1Listener = {
      head: (head) => this.#answered(head),
      body(bytes, start, end) {
        const copy = Buffer.allocUnsafe(end - start);
        bytes.copy(copy, 0, start, end);
        events.body(copy);
      },
      end: () => this.#end(null),
    };
    this.#parser = new Http1Parser('response', listener, headBytesMax);
    this.#timer = this.#limit(dialTimeoutMs);
    const fields = Object.entries({ Host: hostHeader(url), ...headers, Connection: 'close' });
    const request = `GET ${path} HTTP/1.1\r\n${fields.map(([name, value]) => `${name}: ${value}\r\n`).join('')}\r\n`;
    const onread = { buffer: readMemory, callback: (length: number) => this.#read(readMemory, length) };
    context.requester.connect(url, onread, (socket) => {
      if (socket.ok) this.#send(socket.value, request);
      else this.#end(socket.error);
    });
  }

  /** Closes the connection. No event comes after this. */
  close(): void {
    this.#isClosed = true;
    this.#timer.cancel();
    this.#parser.close();
    this.#socket?.destroy();
  }

  #limit(timeoutMs: number): Timer {
    return this.#context.clock.after(timeoutMs, () => this.#end(new Error('i/o timeout')));
  }

  #send(socket: Socket, request: string): void {
    this.#socket = socket;
    socket.on('error', (problem) => this.#end(problem));
    if (this.#isClosed) {
      socket.destroy();
      return;
    }
    const connected = (): void => {
      this.#timer.cancel();
      this.#timer = this.#limit(answerTimeoutMs);
    };
    if (socket.connecting) socket.once('connect', connected);
    else connected();
    // A socket that leads through a proxy knows nothing of `onread`.
    socket.on('data', (bytes: Buffer) => this.#read(bytes, bytes.length));
    for (const event of ['end', 'close']) {
      socket.once(event, () => this.#end(this.#parser.mayEnd ? null : this.#cutShort()));
    }
    // As in etcd 3.5 and 3.6, a silent stream is kept. The kernel finds out whether the other machine still exists.
    socket.setKeepAlive(true, keepAliveMs);
    socket.write(request);
  }

  #cutShort(): Error {
    return new Error(this.#isAnswered ? 'unexpected EOF' : 'EOF');
  }

  #answered(head: Http1Head): void {
    this.#isAnswered = true;
    if (head.status === 200) this.#timer.cancel();
    this.#events.head(head);
  }

  #read(bytes: Buffer, length: number): true {
    try {
      this.#parser.push(bytes, length);
    } catch (problem) {
      if (!isProtocolError(problem)) throw problem;
      this.#end(problem);
    }
    return true;
  }

  #end(problem: Error | null): void {
    if (this.#isClosed) return;
    this.close();
    this.#events.ended(problem);
  }
}

/** Returns whether a parser or decoder has thrown this for malformed bytes. Anything else that they throw is a bug here. */
export function isProtocolError(problem: unknown): problem is Error {
  return problem instanceof Error && ['Http1Error', 'StreamError', 'ProtoError'].includes(problem.name);
}
