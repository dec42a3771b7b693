/**
 * One request and its response on an HTTP/2 connection, as the server sees it. The layer above extends this class, so that each call needs
 * only one object.
 */
import type { ErrorCode } from './frame.ts';
import type { HeaderTemplate } from './hpack-encoder.ts';
import type { Output } from './output.ts';
import type { Pace } from './pace.ts';
import type { TurnShare } from './turn-share.ts';

/** What streams use of their connection (connection.ts), which describes the methods. */
export interface StreamConnection {
  readonly usable: boolean;
  readonly output: Output;
  readonly pace: Pace;
  readonly share: TurnShare;
  readonly sendQueue: {
    readonly initialWindow: number;
    readonly congested: boolean;
    park(stream: ServerStream): void;
  };
  readonly streams: { endLocally(stream: ServerStream): void };
  readonly streamWindow: number;
  readonly commonName: string | null;
  sendHeaders(stream: ServerStream, template: HeaderTemplate, endStream: boolean): void;
  encode(template: HeaderTemplate): Uint8Array;
  claim(stream: ServerStream, bytes: number): boolean;
  sendData(stream: ServerStream, bytes: Uint8Array): void;
  sendTrailers(stream: ServerStream, template: HeaderTemplate): void;
  consume(stream: ServerStream, bytes: number): void;
}

/** The queue of one stream. It exists only while it contains data. */
export class StreamQueue {
  readonly chunks: Uint8Array[] = [];
  /** The number of bytes of the first chunk that were already sent. */
  offset = 0;
  bytes = 0;
  /** The trailers to send after the data. */
  trailers: HeaderTemplate | null = null;
  /** Whether the stream is in the list of streams that may be able to send. */
  waiting = false;
}

export abstract class ServerStream {
  readonly connection: StreamConnection;
  readonly id: number;
  /** Whether the peer has ended its side. */
  remoteEnded = false;
  /** Whether we have ended our side, or the stream was reset. Nothing more can be sent. */
  localEnded = false;
  /** The connection maintains the fields from here on. */
  sendWindow: number;
  receiveAvailable: number;
  /** Bytes that were consumed, but not returned to the peer's window yet. */
  unannounced = 0;
  /** The bytes that must still arrive according to content-length, or -1. */
  promisedBytes = -1;
  /** Data that is held back by flow control or a slow socket. */
  queue: StreamQueue | null = null;

  constructor(connection: StreamConnection, id: number) {
    this.connection = connection;
    this.id = id;
    this.sendWindow = connection.sendQueue.initialWindow;
    this.receiveAvailable = connection.streamWindow;
  }

  /** The number of bytes in the queue. */
  get queuedBytes(): number {
    return this.queue === null ? 0 : this.queue.bytes;
  }

  /** Called when the stream is in the connection's table. Data may follow. */
  abstract handleOpen(): void;
  /** Called with data, which is valid only during the call. Whoever consumes the bytes must call `connection.consume`, now or later. */
  abstract handleData(bytes: Buffer, start: number, end: number): void;
  /** Called when the peer has ended its side. */
  abstract handleRemoteEnd(): void;
  /**
   * Called when the peer has reset the stream or the connection is gone, so that nothing can be sent. It is called at most once, and never
   * after we have ended our side.
   */
  abstract handleGone(code: ErrorCode): void;
  /** Called when queued data was sent, so that there is less than before. */
  abstract handleDrain(): void;
  /** Called after `connection.park` when the connection accepts requests again. */
  abstract handleUncongested(): void;
}
