/** One gRPC call over a stream of Node's HTTP/2: cuts the messages out of it, and finds out how it ended. */
import type { ClientHttp2Stream, IncomingHttpHeaders } from 'node:http2';
import { declaredLength, MessageAssembler, prefixBytes, writePrefix } from '../grpc/framing.ts';
import { statusCode } from '../grpc/status.ts';
import { type CallFailure, clientFailure, connectionFailure, serverFailure } from './call-failure.ts';

/** Receives what a call brings. */
export interface CallHandler {
  /** Takes a message, which it then owns. */
  message(bytes: Buffer): void;
  /** Comes once, and last. Null means that the call has succeeded. */
  end(failure: CallFailure | null): void;
}

/** How the HTTP/2 connection under a call was lost, or null if it was not. */
export type LostReason = () => { readonly text: string; readonly error: unknown } | null;

export class GrpcCall {
  readonly #stream: ClientHttp2Stream;
  readonly #handler: CallHandler;
  readonly #lost: LostReason;
  readonly #messageBytesMax: number;
  #assembler: MessageAssembler | null = null;
  #headers: IncomingHttpHeaders | null = null;
  #trailers: IncomingHttpHeaders | null = null;
  /** Why this end has cancelled the call. */
  #failure: CallFailure | null = null;
  #isOver = false;

  constructor(stream: ClientHttp2Stream, handler: CallHandler, lost: LostReason, messageBytesMax: number) {
    this.#stream = stream;
    this.#handler = handler;
    this.#lost = lost;
    this.#messageBytesMax = messageBytesMax;
    stream.on('response', (headers) => {
      this.#headers = headers;
    });
    stream.on('trailers', (trailers) => {
      this.#trailers = trailers;
    });
    stream.on('data', (chunk: Buffer) => this.#read(chunk));
    // Once the server has ended the call, it reads nothing more. If that happened during a pause, Node may never close the stream by itself.
    stream.on('end', () => (stream.closed ? stream.destroy() : stream.end()));
    stream.on('error', () => {}); // `close` follows, and explains it
    stream.on('close', () => {
      if (!this.#isOver) this.#end(this.#failure ?? this.#outcome());
    });
  }

  /** Sends a message. Does nothing once the call has ended. */
  send(message: Uint8Array): void {
    if (this.#stream.destroyed || this.#stream.writableEnded) return;
    const prefix = Buffer.allocUnsafe(prefixBytes);
    writePrefix(prefix, 0, 0, message.length);
    this.#stream.cork(); // one frame for both
    this.#stream.write(prefix);
    this.#stream.write(message);
    this.#stream.uncork();
  }

  /** Tells the server that no more messages follow. */
  finish(): void {
    if (!this.#stream.destroyed) this.#stream.end();
  }

  /** Ends the call at once, with this failure. */
  cancel(failure: CallFailure): void {
    if (this.#isOver) return;
    this.#failure = failure;
    const { constants } = process.getBuiltinModule('node:http2');
    this.#stream.close(constants.NGHTTP2_CANCEL);
    this.#end(failure);
  }

  /** Stops reading, so that the server has to wait once the flow-control window is full. */
  pause(): void {
    this.#stream.pause();
  }

  resume(): void {
    this.#stream.resume();
  }

  #end(failure: CallFailure | null): void {
    this.#isOver = true;
    this.#assembler = null;
    this.#handler.end(failure);
  }

  #read(chunk: Buffer): void {
    let pos = 0;
    while (pos < chunk.length && !this.#isOver) {
      const rest = chunk.length - pos;
      const length = rest < prefixBytes ? 0 : declaredLength(chunk, pos);
      const isWhole = rest >= prefixBytes && length <= rest - prefixBytes && length <= this.#messageBytesMax;
      if (isWhole && (this.#assembler === null || this.#assembler.empty)) {
        this.#take(chunk[pos] ?? 0, chunk.subarray(pos + prefixBytes, pos + prefixBytes + length));
        pos += prefixBytes + length;
        continue;
      }
      this.#assembler ??= new MessageAssembler(this.#messageBytesMax);
      this.#assembler.pos = pos;
      const taken = this.#assembler.take(chunk, chunk.length);
      pos = this.#assembler.pos;
      if (taken.type === 'tooLarge') this.cancel(tooLarge(taken.length, this.#messageBytesMax));
      else if (taken.type === 'message') this.#take(taken.flags, taken.message);
    }
  }

  #take(flags: number, message: Buffer): void {
    if (flags === 0) this.#handler.message(message);
    else this.cancel(internal('grpc: compressed flag set with identity or empty encoding')); // none was asked for
  }

  #outcome(): CallFailure | null {
    const headers = this.#headers;
    const status = this.#trailers?.['grpc-status'] ?? headers?.['grpc-status'];
    if (headers !== null) {
      const refused = notGrpc(headers);
      if (refused !== null) return refused;
    }
    if (status !== undefined) return this.#statusOf(String(status));
    const lost = this.#lost();
    const neverSent = this.#stream.id === undefined;
    if (lost !== null) return connectionFailure(lost.text, lost.error, neverSent);
    const reset = resets[this.#stream.rstCode ?? 0];
    if (reset !== undefined) {
      const text = `stream terminated by RST_STREAM with error code: ${reset.name}`;
      return serverFailure(reset.code, text, reset.name === 'REFUSED_STREAM');
    }
    return internal('server closed the stream without sending trailers');
  }

  #statusOf(status: string): CallFailure | null {
    if (!/^\d+$/.test(status)) return internal(`transport: malformed grpc-status: ${status}`);
    const code = Number(status);
    if (code === statusCode.ok) {
      const isWhole = this.#assembler === null || this.#assembler.empty;
      return isWhole ? null : internal('unexpected EOF');
    }
    return serverFailure(code, decoded(String((this.#trailers ?? this.#headers)?.['grpc-message'] ?? '')));
  }
}

function internal(message: string): CallFailure {
  return clientFailure(statusCode.internal, message);
}

function tooLarge(length: number, max: number): CallFailure {
  return clientFailure(statusCode.resourceExhausted, `grpc: received message larger than max (${length} vs. ${max})`);
}

/** What gRPC makes of the HTTP status of a server that does not speak it. */
const httpStatuses: Readonly<Record<number, { readonly code: number; readonly text: string }>> = {
  400: { code: statusCode.internal, text: 'Bad Request' },
  401: { code: statusCode.unauthenticated, text: 'Unauthorized' },
  403: { code: statusCode.permissionDenied, text: 'Forbidden' },
  404: { code: statusCode.unimplemented, text: 'Not Found' },
  429: { code: statusCode.unavailable, text: 'Too Many Requests' },
  502: { code: statusCode.unavailable, text: 'Bad Gateway' },
  503: { code: statusCode.unavailable, text: 'Service Unavailable' },
  504: { code: statusCode.unavailable, text: 'Gateway Timeout' },
};

/** Returns the failure if the headers do not come from a gRPC server. */
function notGrpc(headers: IncomingHttpHeaders): CallFailure | null {
  const status = Number(headers[':status']);
  const type = headers['content-type'];
  const faults: string[] = [];
  if (status !== 200) {
    faults.push(`unexpected HTTP status code received from server: ${status} (${httpStatuses[status]?.text ?? ''})`);
  }
  if (type === undefined) faults.push('malformed header: missing HTTP content-type');
  else if (!type.startsWith('application/grpc')) {
    faults.push(`transport: received unexpected content-type ${JSON.stringify(type)}`);
  }
  const isGrpc = type?.startsWith('application/grpc') === true;
  if (isGrpc && status === 200) return null;
  return clientFailure(httpStatuses[status]?.code ?? statusCode.unknown, faults.join('; '));
}

/** What gRPC makes of an HTTP/2 error code, by code. */
const resets: Readonly<Record<number, { readonly code: number; readonly name: string }>> = {
  1: { code: statusCode.internal, name: 'PROTOCOL_ERROR' },
  2: { code: statusCode.internal, name: 'INTERNAL_ERROR' },
  3: { code: statusCode.resourceExhausted, name: 'FLOW_CONTROL_ERROR' },
  4: { code: statusCode.internal, name: 'SETTINGS_TIMEOUT' },
  5: { code: statusCode.internal, name: 'STREAM_CLOSED' },
  6: { code: statusCode.internal, name: 'FRAME_SIZE_ERROR' },
  7: { code: statusCode.unavailable, name: 'REFUSED_STREAM' },
  8: { code: statusCode.canceled, name: 'CANCEL' },
  9: { code: statusCode.internal, name: 'COMPRESSION_ERROR' },
  10: { code: statusCode.internal, name: 'CONNECT_ERROR' },
  11: { code: statusCode.resourceExhausted, name: 'ENHANCE_YOUR_CALM' },
  12: { code: statusCode.permissionDenied, name: 'INADEQUATE_SECURITY' },
  13: { code: statusCode.internal, name: 'HTTP_1_1_REQUIRED' },
};

/** Decodes the percent-encoding of a status message. What is not encoded correctly stays as it is, as in gRPC. */
function decoded(message: string): string {
  if (!message.includes('%')) return message;
  const bytes: number[] = [];
  for (let i = 0; i < message.length; i++) {
    const hex = /^%([\da-f]{2})/i.exec(message.slice(i, i + 3));
    bytes.push(hex === null ? message.charCodeAt(i) : Number.parseInt(hex[1] ?? '', 16));
    if (hex !== null) i += 2;
  }
  return Buffer.from(bytes).toString('utf8');
}
