/**
 * The two encodings of rafthttp's streams (etcd server/etcdserver/api/rafthttp/{message,msgappv2}_codec.go). Hot path: they process every
 * message of a cluster.
 *
 * `message`: frames with a big-endian 64-bit length and a raftpb.Message.
 * `msgapp` (msgappv2): frames that begin with a type byte. An append that continues the previous one contains only entries and the commit
 * index. The rest follows from what both sides remember: the term, and the index of the last entry.
 */

import type { Writer } from '../../etcd/proto/codec.ts';
import { type Entry, type Message, messageType, newMessage } from '../../etcd/proto/raftpb.ts';
import { sizeEntry, writeEntry, writeEntryHead } from '../../etcd/proto/raftpb-entry.ts';
import { encodeMessage, sizeMessage, writeMessage } from '../../etcd/proto/raftpb-message.ts';
import { raftEntry, raftMessage } from '../../etcd/proto/raftpb-tables.ts';
import { ByteQueue } from './byte-queue.ts';
import { type ChunkBuffer, referencedBytesMin } from './chunk-buffer.ts';
import { frameBytesMax } from './limits.ts';

export type StreamType = 'message' | 'msgapp';

/** The names in etcd's logs. */
export const streamTypeName: Readonly<Record<StreamType, string>> = {
  message: 'stream Message',
  msgapp: 'stream MsgApp v2',
};

/** The peer violated the encoding. Its stream is closed and dialled again. */
export class StreamError extends Error {
  override readonly name = 'StreamError';
}

export interface StreamEncoder {
  /** Appends a message's frame. The stream must deliver everything that was encoded, or end. */
  encode(message: Message, out: ChunkBuffer): void;
  /** Appends a frame which only shows that the link is alive. */
  encodeHeartbeat(out: ChunkBuffer): void;
}

export interface StreamDecoder {
  /**
   * Decodes what is complete. `deliver` receives each message, except the heartbeats of the link. Entries do not keep network buffers in
   * memory: their data is in buffers of about its own size. Throws StreamError or ProtoError, and must not be used after that.
   */
  push(chunk: Buffer, deliver: (message: Message) => void): void;
}

export function newStreamEncoder(type: StreamType): StreamEncoder {
  return type === 'message' ? new MessageEncoder() : new MsgAppEncoder();
}

/** Creates a decoder for what `remoteId` sends to `localId`. */
export function newStreamDecoder(type: StreamType, localId: bigint, remoteId: bigint): StreamDecoder {
  return type === 'message' ? new MessageDecoder() : new MsgAppDecoder(localId, remoteId);
}

/** The heartbeat of the link. Raft itself never sends a message without sender and receiver. */
const linkHeartbeat = encodeMessage(newMessage(messageType.heartbeat, 0n, 0n));

function isLinkHeartbeat(message: Message): boolean {
  return message.type === messageType.heartbeat && message.from === 0n && message.to === 0n;
}

function writeLength(writer: Writer, value: number): void {
  const { bytes, pos } = writer;
  for (let at = pos + 7, rest = value; at >= pos; at--, rest = Math.floor(rest / 256)) bytes[at] = rest % 256;
  writer.pos += 8;
}

class MessageEncoder implements StreamEncoder {
  encode(message: Message, out: ChunkBuffer): void {
    const size = sizeMessage(message);
    const writer = out.writer(8 + size);
    writeLength(writer, size);
    writeMessage(writer, message);
  }

  encodeHeartbeat(out: ChunkBuffer): void {
    const writer = out.writer(8 + linkHeartbeat.length);
    writeLength(writer, linkHeartbeat.length);
    writer.raw(linkHeartbeat);
  }
}

class MessageDecoder implements StreamDecoder {
  readonly #queue = new ByteQueue();
  /** The length of the frame that is being read, or null between frames. */
  #frameLength: number | null = null;

  push(chunk: Buffer, deliver: (message: Message) => void): void {
    this.#queue.push(chunk);
    for (;;) {
      if (this.#frameLength === null) {
        if (this.#queue.length < 8) return;
        this.#frameLength = checkedLength(this.#queue.takeLength());
      }
      if (this.#queue.length < this.#frameLength) return;
      const bytes = this.#queue.take(this.#frameLength);
      this.#frameLength = null;
      const message = raftMessage.decode(bytes);
      if (!isLinkHeartbeat(message)) deliver(detached(message));
    }
  }
}

function checkedLength(length: number): number {
  if (length > frameBytesMax) throw new StreamError(`frame of ${length} bytes exceeds ${frameBytesMax} bytes`);
  return length;
}

const msgAppFrame = { linkHeartbeat: 0, entries: 1, message: 2 } as const;

class MsgAppEncoder implements StreamEncoder {
  #term = 0;
  #index = 0;

  encode(message: Message, out: ChunkBuffer): void {
    const continues =
      this.#index === message.index && this.#term === message.logTerm && message.logTerm === message.term;
    if (continues) this.#encodeEntries(message, out);
    else this.#encodeMessage(message, out);
  }

  #encodeEntries(message: Message, out: ChunkBuffer): void {
    const head = out.writer(9);
    head.byte(msgAppFrame.entries);
    writeLength(head, message.entries.length);
    for (const entry of message.entries) encodeEntryFrame(entry, out);
    writeLength(out.writer(8), message.commit);
    this.#index += message.entries.length;
  }

  #encodeMessage(message: Message, out: ChunkBuffer): void {
    const size = sizeMessage(message);
    const writer = out.writer(9 + size);
    writer.byte(msgAppFrame.message);
    writeLength(writer, size);
    writeMessage(writer, message);
    this.#term = message.term;
    this.#index = lastIndexOf(message);
  }

  encodeHeartbeat(out: ChunkBuffer): void {
    out.writer(1).byte(msgAppFrame.linkHeartbeat);
  }
}

function encodeEntryFrame(entry: Entry, out: ChunkBuffer): void {
  const size = sizeEntry(entry);
  const data = entry.data;
  if (data === null || data.length < referencedBytesMin) {
    const writer = out.writer(8 + size);
    writeLength(writer, size);
    writeEntry(writer, entry);
    return;
  }
  const writer = out.writer(8 + size - data.length);
  writeLength(writer, size);
  writeEntryHead(writer, entry);
  out.reference(data);
}

function lastIndexOf(message: Message): number {
  return message.entries.at(-1)?.index ?? message.index;
}

/** What the decoder of msgapp waits for next. */
type Expected = 'type' | 'count' | 'entryLength' | 'entry' | 'commit' | 'messageLength' | 'message';

class MsgAppDecoder implements StreamDecoder {
  readonly #localId: bigint;
  readonly #remoteId: bigint;
  readonly #queue = new ByteQueue();
  #term = 0;
  #index = 0;
  #expected: Expected = 'type';
  /** The length of the entry or message that is being read. */
  #itemLength = 0;
  #entriesLeft = 0;
  #entries: Entry[] = [];
  /** The number of bytes of the frame so far. */
  #frameBytes = 0;

  constructor(localId: bigint, remoteId: bigint) {
    this.#localId = localId;
    this.#remoteId = remoteId;
  }

  push(chunk: Buffer, deliver: (message: Message) => void): void {
    this.#queue.push(chunk);
    while (this.#queue.length >= this.#bytesNeeded()) {
      const message = this.#advance();
      if (message !== null) deliver(detached(message));
    }
  }

  #bytesNeeded(): number {
    switch (this.#expected) {
      case 'type':
        return 1;
      case 'entry':
      case 'message':
        return this.#itemLength;
      default:
        return 8;
    }
  }

  /** Reads what is expected, which must have arrived. Returns a message when this completes one. */
  #advance(): Message | null {
    switch (this.#expected) {
      case 'type':
        this.#beginFrame(this.#queue.takeNumber(1));
        return null;
      case 'count':
        this.#entriesLeft = this.#queue.takeLength();
        this.#expected = this.#entriesLeft === 0 ? 'commit' : 'entryLength';
        return null;
      case 'entryLength':
        this.#itemLength = this.#checkedItem(this.#queue.takeLength());
        this.#expected = 'entry';
        return null;
      case 'entry':
        this.#entries.push(raftEntry.decode(this.#queue.take(this.#itemLength)));
        this.#entriesLeft--;
        this.#expected = this.#entriesLeft === 0 ? 'commit' : 'entryLength';
        return null;
      case 'commit':
        return this.#endEntries(this.#queue.takeLength());
      case 'messageLength':
        this.#itemLength = this.#checkedItem(this.#queue.takeLength());
        this.#expected = 'message';
        return null;
      case 'message':
        return this.#endMessage(raftMessage.decode(this.#queue.take(this.#itemLength)));
    }
  }

  #beginFrame(type: number): void {
    this.#frameBytes = 1;
    this.#entries = [];
    switch (type) {
      case msgAppFrame.linkHeartbeat:
        return;
      case msgAppFrame.entries:
        this.#expected = 'count';
        return;
      case msgAppFrame.message:
        this.#expected = 'messageLength';
        return;
      default:
        throw new StreamError(`failed to parse type ${type} in msgappv2 stream`);
    }
  }

  #checkedItem(length: number): number {
    this.#frameBytes += 8 + length;
    checkedLength(this.#frameBytes);
    return length;
  }

  #endEntries(commit: number): Message {
    if (!Number.isSafeInteger(commit)) throw new StreamError('commit index in msgappv2 stream is out of range');
    const message = newMessage(messageType.app, this.#remoteId, this.#localId, {
      term: this.#term,
      logTerm: this.#term,
      index: this.#index,
      entries: this.#entries,
      commit,
    });
    this.#index += this.#entries.length;
    this.#entries = [];
    this.#expected = 'type';
    return message;
  }

  #endMessage(message: Message): Message {
    this.#term = message.term;
    this.#index = lastIndexOf(message);
    this.#expected = 'type';
    return message;
  }
}

/**
 * The most bytes that a view may keep in memory beyond its own size. Otherwise it is copied, because entries stay in the log for a long
 * time.
 */
const pinnedBytesMax = 1_024;

/** Returns the same message. None of its parts keeps a network buffer in memory that is much larger than itself. */
export function detached(message: Message): Message {
  if (message.entries.length === 0 && message.context === null) return message;
  let bytes = 0;
  for (const entry of message.entries) if (pins(entry.data)) bytes += entry.data.length;
  const context = pins(message.context) ? Buffer.from(message.context) : message.context;
  if (bytes === 0) return context === message.context ? message : { ...message, context };
  const copy = Buffer.allocUnsafe(bytes);
  let pos = 0;
  const entries = message.entries.map((entry) => {
    if (!pins(entry.data)) return entry;
    copy.set(entry.data, pos);
    const data = copy.subarray(pos, pos + entry.data.length);
    pos += entry.data.length;
    return { ...entry, data };
  });
  return { ...message, entries, context };
}

function pins(view: Uint8Array | null): view is Uint8Array {
  return view !== null && view.buffer.byteLength > view.length + pinnedBytesMax;
}
