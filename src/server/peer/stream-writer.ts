/**
 * The sending end of a stream. The peer has dialled it, and this side writes frames into an answer that never ends. Messages are sent
 * together in one socket write, up to a limit: at `flush`, or else when the running code has returned.
 */
import type { Socket } from 'node:net';
import { microtask } from '../../base/node-ports.ts';
import type { Timer } from '../../base/ports.ts';
import type { Message } from '../../etcd/proto/raftpb.ts';
import { formatId } from '../cluster/ids.ts';
import { ChunkBuffer } from './chunk-buffer.ts';
import type { PeerContext } from './context.ts';
import { linkHeartbeatsPerTimeout, streamMessagesMax, streamPendingBytesMax, streamWriteBytesMax } from './limits.ts';
import type { PeerStatus } from './peer-status.ts';
import { newStreamEncoder, type StreamEncoder, type StreamType, streamTypeName } from './stream-codec.ts';

/** The end of a chunked body, which shows the reader that the stream ended in order. */
const lastChunk = '0\r\n\r\n';
const noBytes = Buffer.alloc(0);
/** How long an orderly end may wait for the network. */
const lingerMs = 250;

/** An attached connection and its unsent data. */
interface Attachment {
  readonly socket: Socket;
  readonly encoder: StreamEncoder;
  readonly chunk: ChunkBuffer;
  /** Chunks that the socket has not completed, oldest first, with the number of their messages and of the bytes that are left. */
  readonly writes: { readonly messages: number; bytes: number }[];
  /** What the socket does not have yet. It gets the next part when it has completed the one before. */
  readonly unwritten: Uint8Array[];
  /** The messages in `writes` and in the chunk that is being filled. */
  pendingMessages: number;
  /** The bytes in `writes`. */
  writtenBytes: number;
  chunkMessages: number;
  flushScheduled: boolean;
  /** Writes what was encoded in this turn. The function is created once, so that scheduling it allocates nothing. */
  readonly flush: () => void;
  /** When the current write of the socket began, or null if there is none. */
  stalledSince: number | null;
  readonly heartbeat: Timer;
}

export class StreamWriter {
  readonly #context: PeerContext;
  readonly #peerId: bigint;
  readonly #peerText: string;
  readonly #type: StreamType;
  readonly #status: PeerStatus;
  readonly #onDetached: () => void;
  #attachment: Attachment | null = null;

  constructor(context: PeerContext, peerId: bigint, type: StreamType, status: PeerStatus, onDetached: () => void) {
    this.#context = context;
    this.#peerId = peerId;
    this.#peerText = formatId(peerId);
    this.#type = type;
    this.#status = status;
    this.#onDetached = onDetached;
    context.logger.info('started stream writer with remote peer', this.#fields());
  }

  isAttached(): boolean {
    return this.#attachment !== null;
  }

  /** Takes over a connection on which the headers of the answer (200, chunked) were sent. An older connection is closed. */
  attach(socket: Socket): void {
    const replaced = this.#attachment !== null;
    this.#detach();
    const { clock, logger } = this.#context;
    const attachment: Attachment = {
      socket,
      encoder: newStreamEncoder(this.#type),
      chunk: new ChunkBuffer(),
      writes: [],
      unwritten: [],
      pendingMessages: 0,
      writtenBytes: 0,
      chunkMessages: 0,
      flushScheduled: false,
      flush: () => this.#flush(attachment),
      stalledSince: null,
      heartbeat: clock.every(this.#context.timeouts.readMs / linkHeartbeatsPerTimeout, () => this.#beat(attachment)),
    };
    this.#attachment = attachment;
    // The end comes a turn before the close. What is proposed in that turn must not be written to a process that is gone.
    for (const event of ['end', 'close']) socket.once(event, () => this.#fail(attachment, 'write', 'EOF'));
    socket.on('error', (problem) => this.#fail(attachment, 'write', problem.message));
    const type = streamTypeName[this.#type];
    logger.info('set message encoder', {
      from: formatId(this.#context.localId),
      to: this.#peerText,
      'stream-type': type,
    });
    this.#status.activate();
    if (replaced) logger.warn('closed TCP streaming connection with remote peer', this.#typedFields());
    logger.info('established TCP streaming connection with remote peer', this.#typedFields());
    if (socket.destroyed) this.#fail(attachment, 'write', 'EOF');
  }

  /** Encodes a message into this turn's write. Returns false, and sends nothing, if there is no connection or its queue is full. */
  send(message: Message): boolean {
    const attachment = this.#attachment;
    if (attachment === null) return false;
    if (
      attachment.pendingMessages >= streamMessagesMax ||
      attachment.writtenBytes + attachment.chunk.length >= streamPendingBytesMax
    )
      return false;
    attachment.encoder.encode(message, attachment.chunk);
    attachment.pendingMessages++;
    attachment.chunkMessages++;
    this.#scheduleFlush(attachment);
    return true;
  }

  /** Writes the messages that were sent so far. */
  flush(): void {
    if (this.#attachment?.flushScheduled) this.#flush(this.#attachment);
  }

  #scheduleFlush(attachment: Attachment): void {
    if (attachment.flushScheduled) return;
    attachment.flushScheduled = true;
    microtask(attachment.flush);
  }

  #flush(attachment: Attachment): void {
    attachment.flushScheduled = false;
    if (attachment !== this.#attachment || attachment.chunk.isEmpty()) return;
    const { chunkMessages: messages } = attachment;
    let bytes = 0;
    for (const part of attachment.chunk.take()) {
      bytes += part.length;
      attachment.unwritten.push(part);
    }
    attachment.chunkMessages = 0;
    attachment.writtenBytes += bytes;
    attachment.writes.push({ messages, bytes });
    if (attachment.stalledSince === null) this.#write(attachment);
    this.#context.metrics.sentBytes(this.#peerText, bytes);
  }

  #write(attachment: Attachment): void {
    const parts = takeBytes(attachment.unwritten, streamWriteBytesMax);
    const bytes = parts.reduce((sum, part) => sum + part.length, 0);
    const { socket } = attachment;
    // A plain socket nearly always takes the bytes at once, and a callback would cost a tick to say so.
    const isPlain = !('encrypted' in socket);
    if (isPlain) writeAll(socket, parts);
    if (isPlain && socket.writableLength === 0 && socket.writable) {
      this.#written(attachment, bytes);
      return;
    }
    attachment.stalledSince = this.#context.clock.monotonicMs();
    writeAll(socket, isPlain ? [noBytes] : parts, (problem) => {
      if (!problem) this.#written(attachment, bytes);
    });
  }

  #written(attachment: Attachment, bytes: number): void {
    const { writes } = attachment;
    attachment.writtenBytes -= bytes;
    let left = bytes;
    for (let first = writes[0]; first !== undefined && left > 0; first = writes[0]) {
      const done = Math.min(left, first.bytes);
      left -= done;
      first.bytes -= done;
      if (first.bytes > 0) break;
      attachment.pendingMessages -= first.messages;
      writes.shift();
    }
    attachment.stalledSince = null;
    if (attachment.unwritten.length > 0) this.#write(attachment);
  }

  #beat(attachment: Attachment): void {
    const { stalledSince } = attachment;
    if (stalledSince !== null && this.#context.clock.monotonicMs() - stalledSince >= this.#context.timeouts.writeMs) {
      this.#fail(attachment, 'heartbeat', 'i/o timeout');
      return;
    }
    attachment.encoder.encodeHeartbeat(attachment.chunk);
    this.#scheduleFlush(attachment);
  }

  #fail(attachment: Attachment, action: 'write' | 'heartbeat', reason: string): void {
    if (attachment !== this.#attachment) return;
    this.#status.deactivate(action, streamTypeName[this.#type], reason);
    this.#context.metrics.sentFailure(this.#peerText);
    this.#release(attachment);
    attachment.socket.destroy();
    this.#context.logger.warn('lost TCP streaming connection with remote peer', this.#typedFields());
    this.#onDetached();
  }

  /** Ends the connection in order, if there is one. */
  #detach(): void {
    const attachment = this.#attachment;
    if (attachment === null) return;
    this.#flush(attachment);
    this.#release(attachment);
    const { socket } = attachment;
    if (socket.destroyed) return;
    for (const part of attachment.unwritten.splice(0)) socket.write(part);
    socket.end(lastChunk);
    socket.destroySoon();
    const linger = this.#context.clock.after(lingerMs, () => socket.destroy());
    socket.once('close', () => linger.cancel());
  }

  #release(attachment: Attachment): void {
    this.#attachment = null;
    attachment.heartbeat.cancel();
    if (attachment.pendingMessages > 0) this.#context.lost(this.#peerId);
  }

  /** Resolves when the connection is closed, which takes at most `lingerMs`. */
  async close(): Promise<void> {
    const socket = this.#attachment?.socket;
    this.#detach();
    const fields = { 'stream-writer-type': streamTypeName[this.#type], 'remote-peer-id': this.#peerText };
    if (socket !== undefined) {
      this.#context.logger.warn('closed TCP streaming connection with remote peer', fields);
      if (!socket.closed) await new Promise<void>((resolve) => socket.once('close', () => resolve()));
    }
    this.#context.logger.info('stopped TCP streaming connection with remote peer', fields);
  }

  #fields(): Record<string, string> {
    return { 'local-member-id': formatId(this.#context.localId), 'remote-peer-id': this.#peerText };
  }

  #typedFields(): Record<string, string> {
    return { 'stream-writer-type': streamTypeName[this.#type], ...this.#fields() };
  }
}

/** Removes the first `bytesMax` bytes, or all if there are fewer. */
function takeBytes(parts: Uint8Array[], bytesMax: number): readonly Uint8Array[] {
  let count = 0;
  let bytes = 0;
  for (; count < parts.length && bytes < bytesMax; count++) bytes += parts[count]?.length ?? 0;
  const taken = parts.splice(0, count);
  const last = taken.at(-1);
  if (last !== undefined && bytes > bytesMax) {
    const cut = last.length - (bytes - bytesMax);
    taken[count - 1] = last.subarray(0, cut);
    parts.unshift(last.subarray(cut));
  }
  return taken;
}

function writeAll(socket: Socket, parts: readonly Uint8Array[], done?: (problem?: Error | null) => void): void {
  const last = parts.length - 1;
  if (last > 0) socket.cork();
  let i = 0;
  for (const part of parts) socket.write(part, i++ === last ? done : undefined);
  if (last > 0) socket.uncork();
}
