/**
 * A request to the gateway over a WebSocket, as etcd's proxy translates it: each message of the client is a line of the request's body, and
 * each line of the response is a message. The status and the headers get lost.
 */
import { createHash } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import { err, ok, type Result } from '../../base/result.ts';
import { Metadata } from '../grpc/metadata.ts';
import { queuedBytesMax } from '../grpc/stream-call.ts';
import { systemClock } from '../http2/clock.ts';
import { TurnShare } from '../http2/turn-share.ts';
import { errorAnswer, type HttpAnswer } from './answer.ts';
import type { Exchange, ExchangeListener } from './exchange.ts';
import { closeFrame, FrameReader, type FrameSink, frameOf, opcode, protocolError } from './websocket-frames.ts';

/** RFC 6455 §1.3. */
const acceptSuffix = '258EAFA5-E914-47DA-95CA-C5AB0DC85B11';

/** Completes the handshake, or returns what to answer instead. `head` contains what the client has sent already. */
export function openWebSocket(request: IncomingMessage, socket: Duplex, head: Buffer): Result<Exchange, HttpAnswer> {
  const { headers, method } = request;
  const key = headers['sec-websocket-key'];
  if (method !== 'GET') return err(refusal(405, 'Method Not Allowed'));
  if (headers['sec-websocket-version'] !== '13' || key === undefined) return err(refusal(400, 'Bad Request'));
  const protocols = headers['sec-websocket-protocol'] ?? '';
  const lines = [
    'HTTP/1.1 101 Switching Protocols',
    'Upgrade: websocket',
    'Connection: Upgrade',
    `Sec-WebSocket-Accept: ${createHash('sha1').update(`${key}${acceptSuffix}`).digest('base64')}`,
    ...(protocols.startsWith('Bearer') ? ['Sec-WebSocket-Protocol: Bearer'] : []),
  ];
  socket.write(`${lines.join('\r\n')}\r\n\r\n`);
  return ok(new WebSocketExchange(socket, head, authorizationOf(protocols, headers.cookie ?? '')));
}

function refusal(status: number, text: string): HttpAnswer {
  const answer = errorAnswer(status, text);
  return { ...answer, headers: { ...answer.headers, 'Sec-Websocket-Version': '13' } };
}

/** A browser cannot add headers, so its token is in a cookie, or follows "Bearer" in the list of protocols. */
function authorizationOf(protocols: string, cookies: string): string | null {
  const token = /(?:^|;\s*)token=("?)([^;"]*)\1/.exec(cookies)?.[2] ?? /Bearer,(.*)/.exec(protocols)?.[1]?.trim();
  return token === undefined ? null : `Bearer ${token}`;
}

const lineEnd = Buffer.from('\n');

/** So many bytes are read without a look at the clock. Every six of them may be a ping. */
const bytesPerStep = 1024;

class WebSocketExchange implements Exchange, FrameSink {
  readonly method = 'POST';
  readonly target = '';
  readonly host = '';
  readonly isSecure = false;
  readonly commonName = null;
  readonly openWebSocket = null;
  readonly announcedBytesMax = Number.POSITIVE_INFINITY;
  readonly headers: Metadata;
  readonly #socket: Duplex;
  readonly #head: Buffer;
  readonly #reader = new FrameReader(this);
  readonly #share = new TurnShare(systemClock);
  /** Whether the input has used up its share of this turn. */
  #isResting = false;
  #listener: ExchangeListener | null = null;
  #isPaused = false;
  /** Whether the response has ended, or the client has gone. */
  #isOver = false;
  /** The last piece of the response. It waits for the next one, because the last frame of a message is marked. */
  #piece: Buffer | null = null;
  #isInMessage = false;

  constructor(socket: Duplex, head: Buffer, authorization: string | null) {
    this.#socket = socket;
    this.#head = head;
    this.headers = new Metadata(authorization === null ? [] : ['authorization', authorization]);
    socket.on('error', () => socket.destroy());
  }

  get queuedBytes(): number {
    return this.#socket.writableLength;
  }

  listen(listener: ExchangeListener): void {
    const socket = this.#socket;
    const head = this.#head;
    this.#listener = listener;
    socket.on('drain', () => {
      this.#flow();
      listener.drained();
    });
    socket.on('end', () => this.#close());
    socket.on('close', () => this.#lose());
    socket.on('data', (chunk: Buffer) => this.#read(chunk));
    if (head.length > 0) this.#read(head);
  }

  pause(): void {
    this.#isPaused = true;
    this.#flow();
  }

  resume(): void {
    this.#isPaused = false;
    this.#flow();
  }

  begin(): void {}

  /** Only the last byte may end a line. */
  write(bytes: Buffer): void {
    if (this.#isOver) return;
    this.#sendPiece(false);
    const endsLine = bytes.at(-1) === 0x0a;
    this.#piece = endsLine ? bytes.subarray(0, -1) : bytes;
    if (endsLine) this.#sendPiece(true);
  }

  /** Ends the connection. As in etcd, there is no close frame. */
  end(): void {
    if (this.#isOver) return;
    this.#sendPiece(true);
    this.#isOver = true;
    this.#close();
  }

  payload(bytes: Uint8Array): void {
    this.#listener?.data(bytes);
  }

  messageEnded(): void {
    this.#listener?.data(lineEnd);
  }

  pinged(payload: Buffer): void {
    if (!this.#isOver) this.#socket.write(frameOf(opcode.pong, payload));
  }

  closed(code: number | null): void {
    if (!this.#isOver) this.#socket.write(closeFrame(code));
    this.#close();
  }

  #read(chunk: Buffer): void {
    for (let from = 0; from < chunk.length && !this.#isOver; from += bytesPerStep) {
      if (this.#share.isSpent()) {
        this.#rest(chunk.subarray(from));
        return;
      }
      const fault = this.#reader.read(chunk.subarray(from, from + bytesPerStep));
      if (fault === null) continue;
      if (!this.#isOver) this.#socket.write(closeFrame(protocolError, fault));
      this.#close();
    }
    this.#flow();
  }

  /** Gives bytes back to the socket until the next turn. */
  #rest(unread: Buffer): void {
    this.#isResting = true;
    this.#flow();
    this.#socket.unshift(unread);
    this.#share.wait(() => {
      this.#isResting = false;
      this.#flow();
    });
  }

  #sendPiece(isLast: boolean): void {
    if (this.#piece === null) return;
    this.#socket.write(frameOf(this.#isInMessage ? opcode.continuation : opcode.text, this.#piece, isLast));
    this.#isInMessage = !isLast;
    this.#piece = null;
  }

  /** Reads no more while the handler has enough, or while the client does not read what it gets, such as the answers to its pings. */
  #flow(): void {
    if (this.#isPaused || this.#isResting || this.queuedBytes > queuedBytesMax) this.#socket.pause();
    else this.#socket.resume();
  }

  /** Sends what is left, and closes the connection without waiting for the client. */
  #close(): void {
    this.#lose();
    this.#socket.end(() => this.#socket.destroy());
  }

  #lose(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#listener?.gone();
  }
}
