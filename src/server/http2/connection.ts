/**
 * The server's end of an HTTP/2 connection (RFC 9113) over any Duplex. This is what the layer above sees: what its streams can send, and how
 * the connection ends. `IncomingFrames` reads what the client sends, and `StreamTable` knows the streams.
 *
 * Hot path: a request is one object. Frames are read where the socket put them, and written into one chunk per turn of the event loop
 * (`output`). The layer above writes its responses directly into that chunk.
 */
import type { Duplex } from 'node:stream';
import type { Timer } from '../../base/ports.ts';
import { PingStrikes } from './abuse.ts';
import type { ConnectionHost } from './connection-host.ts';
import { windowMax } from './flow.ts';
import { ConnectionError, errorCode, frameFlag } from './frame.ts';
import { FrameWriter } from './frame-writer.ts';
import { type HeaderTemplate, HpackEncoder } from './hpack-encoder.ts';
import { IncomingFrames } from './incoming-frames.ts';
import { Keepalive } from './keepalive.ts';
import { Output } from './output.ts';
import { Pace } from './pace.ts';
import { SendQueue, sendFrameBytesMax } from './send-queue.ts';
import type { ServerStream, StreamConnection } from './stream.ts';
import { StreamTable } from './stream-table.ts';
import { TurnShare } from './turn-share.ts';

/** Ends a response that is not gRPC. */
export const noTrailers: HeaderTemplate = { fields: [], repeats: false };

/**
 * How much is read while the socket's backlog is full. That is enough for pings, cancellations and a few requests, which must not wait until a
 * slow client has received a large answer.
 */
const stalledInputBytesMax = 16 * 1024;

/** How long input is read and discarded after a GOAWAY for an error, so that the peer receives the frame instead of a TCP reset. */
const lingerMs = 1000;

const drainPing = Buffer.from('cc-drain');
const keepalivePing = Buffer.from('cc-alive');
const pacePing = Buffer.from('cc-paces');

type Phase =
  | 'open'
  /** A GOAWAY with an error was sent, or the last stream has ended after one without. Input is discarded. */
  | 'ending'
  | 'closed';

export class Http2Connection implements StreamConnection {
  readonly output: Output;
  readonly sendQueue: SendQueue;
  readonly streams: StreamTable;
  readonly pace = new Pace(() => this.#writer.ping(pacePing));
  /** The time for the frames of this connection, and for the messages in them. */
  readonly share: TurnShare;
  readonly streamWindow: number;
  /** The name in the peer's certificate, or null if it does not matter. */
  readonly commonName: string | null;
  readonly #duplex: Duplex;
  readonly #host: ConnectionHost;
  readonly #encoder = new HpackEncoder();
  readonly #writer: FrameWriter;
  readonly #pings: PingStrikes;
  readonly #incoming: IncomingFrames;
  readonly #keepalive: Keepalive;
  #phase: Phase = 'open';
  #draining = false;
  /** What was read since the socket's backlog became full. */
  #stalledInputBytes = 0;
  #lingerTimer: Timer | null = null;
  #error: ConnectionError | null = null;

  /** Takes over the duplex, from which `firstBytes` were already read. Settings are sent immediately. */
  constructor(duplex: Duplex, host: ConnectionHost, firstBytes: Buffer, commonName: string | null = null) {
    const { options } = host;
    this.commonName = commonName;
    this.#duplex = duplex;
    this.#host = host;
    this.share = new TurnShare(host.clock, options.shareMs);
    this.streamWindow = options.streamWindow;
    this.#pings = new PingStrikes(options.pings);
    this.output = new Output(duplex, host.scheduler, this);
    this.sendQueue = new SendQueue(this.output, this);
    this.#writer = new FrameWriter(this.output);
    this.streams = new StreamTable(this.#writer, this.sendQueue);
    this.#incoming = new IncomingFrames(this, host, {
      streams: this.streams,
      sendQueue: this.sendQueue,
      writer: this.#writer,
      encoder: this.#encoder,
      pings: this.#pings,
    });
    this.#writer.settings(options);
    duplex.on('data', (chunk: Buffer) => this.#read(chunk));
    duplex.on('drain', () => this.#handleSocketDrain());
    duplex.on('end', () => this.#peerEnded());
    duplex.on('error', () => this.destroy());
    duplex.on('close', () => this.destroy());
    this.#keepalive = new Keepalive(
      host.clock,
      options,
      () => this.#writer.ping(keepalivePing),
      () => this.destroy(),
    );
    duplex.resume();
    if (firstBytes.length > 0) this.#read(firstBytes);
  }

  /** Whether the connection can still accept output. */
  get usable(): boolean {
    return this.#phase === 'open';
  }

  // --- What streams send ---

  /** Sends a header block immediately. With `endStream` it is the whole response. */
  sendHeaders(stream: ServerStream, template: HeaderTemplate, endStream: boolean): void {
    if (stream.localEnded || !this.usable) return;
    this.#pings.excuse();
    const flags = endStream ? frameFlag.endStream : 0;
    this.#writer.headers(stream.id, this.#encoder.encode(template), flags, sendFrameBytesMax);
    if (endStream) this.streams.endLocally(stream);
  }

  /** Returns the header block of a template. It must be written before any other block is encoded. */
  encode(template: HeaderTemplate): Uint8Array {
    return this.#encoder.encode(template);
  }

  /**
   * Returns true if a DATA frame of `bytes` may be written right now. The windows are then debited, and the caller must write the frame to
   * `output` before it returns. If false, use `sendData`.
   */
  claim(stream: ServerStream, bytes: number): boolean {
    if (stream.localEnded || !this.usable || !this.sendQueue.claim(stream, bytes)) return false;
    this.#pings.excuse();
    return true;
  }

  /** Queues data without copying it, so the caller must not change it any more. It is sent as the windows and the socket allow. */
  sendData(stream: ServerStream, bytes: Uint8Array): void {
    if (stream.localEnded || !this.usable || (stream.queue !== null && stream.queue.trailers !== null)) return;
    this.sendQueue.push(stream, bytes);
  }

  /**
   * Called when a queued frame is sent. Clients that measure the bandwidth send a ping for every few frames, which may be sent long after
   * they were queued.
   */
  handleDataSent(): void {
    this.#pings.excuse();
  }

  /** Ends our side with trailers, after all queued data. */
  sendTrailers(stream: ServerStream, template: HeaderTemplate): void {
    if (stream.queue !== null) stream.queue.trailers ??= template;
    else if (template !== noTrailers) this.sendHeaders(stream, template, true);
    else if (!stream.localEnded && this.usable) {
      this.#writer.endOfData(stream.id);
      this.streams.endLocally(stream);
    }
  }

  /** Allows the peer to send as many bytes as the stream's owner has processed. */
  consume(stream: ServerStream, bytes: number): void {
    stream.unannounced += bytes;
    if (stream.remoteEnded || stream.localEnded || stream.unannounced * 2 < this.streamWindow) return;
    const increment = stream.unannounced;
    stream.unannounced = 0;
    stream.receiveAvailable += increment;
    this.#writer.windowUpdate(stream.id, increment);
  }

  #read(chunk: Buffer): void {
    if (!this.usable) return;
    this.#keepalive.heard();
    let unread = chunk.length;
    try {
      if (!this.share.isSpent()) unread = this.#incoming.read(chunk);
    } catch (error) {
      if (!(error instanceof ConnectionError)) throw error;
      this.#fail(error);
    }
    this.sendQueue.pump();
    this.#limitStalledInput(chunk.length - unread);
    if (unread > 0 && this.usable) this.#rest(chunk.subarray(chunk.length - unread));
  }

  /** Gives bytes back to the socket until the next turn. */
  #rest(unread: Buffer): void {
    this.#duplex.pause();
    this.#duplex.unshift(unread);
    this.share.wait(() => {
      if (this.#stalledInputBytes < stalledInputBytesMax) this.#duplex.resume();
    });
  }

  // --- The turn's output, and sockets that do not keep up ---

  /** Called just before the turn's write. */
  endTurn(): void {
    this.sendQueue.pump();
    this.streams.resetHalfDone();
  }

  /**
   * Stops reading if a client sends many requests while too much output waits in the socket. This does not happen for output that waits for
   * flow control, because window updates must still be read.
   */
  #limitStalledInput(bytes: number): void {
    if (!this.output.stalled || !this.usable) return;
    this.#stalledInputBytes += bytes;
    if (this.#stalledInputBytes >= stalledInputBytesMax) this.#duplex.pause();
  }

  #handleSocketDrain(): void {
    if (this.output.stalled) {
      this.output.stalled = false;
      this.#stalledInputBytes = 0;
      this.#duplex.resume();
    }
    if (this.usable) this.sendQueue.pump();
  }

  // --- The end ---

  /** Lets running streams finish and refuses new ones. `closed` is called after the last one has ended. */
  drain(): void {
    if (!this.usable || this.#draining) return;
    this.#draining = true;
    // The first GOAWAY is only a warning. Requests that are under way are still served until the peer has seen it.
    this.#writer.goAway(windowMax, errorCode.noError, '');
    this.#writer.ping(drainPing);
    this.streams.whenEmpty = () => this.#endDrained();
    if (this.streams.open.size === 0) this.#endDrained();
  }

  /** Whether a request may be under way from a client that does not know yet that it must go away. */
  get mayGetMore(): boolean {
    return this.usable && !this.#incoming.requests.refusing;
  }

  /** Whether a complete response waits to be sent. */
  get isAnswering(): boolean {
    for (const { queue } of this.streams.open.values()) if (queue !== null && queue.trailers !== null) return true;
    return false;
  }

  /** Handles the answer to a ping. Returns false if we have sent no such ping. */
  handlePingAnswer(payload: Buffer): boolean {
    if (payload.equals(pacePing)) return this.pace.answered();
    if (!this.#draining || !payload.equals(drainPing)) return payload.equals(keepalivePing);
    this.#incoming.requests.refusing = true;
    this.#writer.goAway(this.streams.lastId, errorCode.noError, '');
    return true;
  }

  /** Ends the connection immediately. */
  destroy(): void {
    if (this.#phase === 'closed') return;
    if (this.#phase !== 'ending') this.streams.abandon();
    this.#phase = 'closed';
    this.#incoming.close();
    this.#keepalive.close();
    this.#lingerTimer?.cancel();
    this.#duplex.destroy();
    this.#host.closed(this, this.#error);
  }

  /** Called when the client has ended its side of the socket. As in other gRPC servers, this cancels its calls. */
  #peerEnded(): void {
    if (!this.usable) return;
    this.streams.abandon();
    this.#end();
  }

  #endDrained(): void {
    if (!this.usable) return;
    this.#writer.goAway(this.streams.lastId, errorCode.noError, '');
    this.#end();
  }

  #fail(error: ConnectionError): void {
    if (!this.usable) return;
    this.#error = error;
    this.#writer.goAway(this.streams.lastId, error.code, error.message);
    this.streams.abandon();
    this.#end();
  }

  /** Sends what is left and closes our side. Then it waits briefly for the peer to close its own. */
  #end(): void {
    this.output.flush();
    this.#phase = 'ending';
    this.#duplex.end();
    this.#duplex.resume();
    this.#lingerTimer = this.#host.clock.after(lingerMs, () => this.destroy());
  }
}
