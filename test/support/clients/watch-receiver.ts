/**
 * A connection with many watchers of one key, which does as little as possible with what comes: it must not be what limits a server. Used by
 * bench/watch.ts and test/long/scale.deep.test.ts.
 */
import { connect, type Socket } from 'node:net';
import { declaredLength, MessageAssembler, prefixBytes } from '../../../src/etcd/grpc/framing.ts';
import { Reader } from '../../../src/etcd/proto/codec.ts';
import { watchCreateRequest, watchRequest } from '../../../src/etcd/proto/etcdserverpb-watch.ts';
import {
  defaultMaxFrameBytes,
  FrameDecoder,
  frameFlag,
  frameType,
  settingId,
} from '../../../src/server/http2/frame.ts';
import { HpackEncoder } from '../../../src/server/http2/hpack-encoder.ts';
import { dataFrame, frame, preface, requestFields, settings, word } from '../../server/http2/raw-peer.ts';

const windowMax = 2 ** 31 - 1;
const messageBytesMax = 2 ** 28;

/** What a socket has read. All receivers share it, because none keeps a part of it. */
const readBuffer = Buffer.alloc(2 ** 18);

/** The tags of the fields that are read, each in its message. */
const tags = {
  response: { watchId: 0x10, events: 0x5a },
  event: { keyValue: 0x12 },
  keyValue: { version: 0x20 },
} as const;

export interface ReceiverOptions {
  readonly key: string;
  readonly streams: number;
  /** On each stream. */
  readonly watchers: number;
  /** Whether the versions of the key must come to each watcher in order, without gaps. Otherwise events are only counted. */
  readonly isOrdered?: boolean;
}

export class WatchReceiver {
  responses = 0;
  events = 0;
  /** The events that came twice, too early or too late. */
  misplaced = 0;
  readonly #socket: Socket;
  /** The messages that have come in part, by stream. */
  readonly #partial = new Map<number, MessageAssembler>();
  readonly #options: ReceiverOptions;
  /** The last version that each watcher has seen, or 0 for none. */
  readonly #versions: Int32Array;

  constructor(port: number, options: ReceiverOptions) {
    this.#options = options;
    this.#versions = new Int32Array(options.streams * options.watchers);
    const frames = new FrameDecoder(
      {
        frame: (type, flags, streamId, bytes, start, end) => {
          if (type === frameType.data) this.#read(streamId, bytes, start, end);
          else if (type === frameType.settings && (flags & frameFlag.ack) === 0)
            this.#socket.write(frame(frameType.settings, frameFlag.ack, 0));
          else if (type === frameType.ping && (flags & frameFlag.ack) === 0)
            this.#socket.write(frame(frameType.ping, frameFlag.ack, 0, bytes.subarray(start, end)));
        },
      },
      defaultMaxFrameBytes,
    );
    const callback = (bytes: number, buffer: Uint8Array): boolean => {
      frames.push(buffer.subarray(0, bytes) as Buffer); // it is readBuffer
      return true;
    };
    this.#socket = connect({ port, host: '127.0.0.1', onread: { buffer: readBuffer, callback } });
    const encoder = new HpackEncoder();
    const request = watchRequest.encode(
      watchRequest.create({ createRequest: watchCreateRequest.create({ key: Buffer.from(options.key) }) }),
    );
    const parts = [
      preface,
      settings([settingId.initialWindowSize, windowMax]),
      frame(frameType.windowUpdate, 0, 0, word(windowMax - 65_535)),
    ];
    for (let stream = 0; stream < options.streams; stream++) {
      const id = 2 * stream + 1;
      const fields = requestFields('/etcdserverpb.Watch/Watch');
      parts.push(frame(frameType.headers, frameFlag.endHeaders, id, encoder.encode({ fields, repeats: false })));
      for (let i = 0; i < options.watchers; i++) parts.push(dataFrame(id, request, 0));
    }
    this.#socket.write(Buffer.concat(parts));
  }

  close(): void {
    this.#socket.destroy();
  }

  #read(stream: number, bytes: Buffer, start: number, end: number): void {
    let assembler = this.#partial.get(stream);
    let pos = start;
    while (pos < end) {
      const first = pos + prefixBytes;
      const next =
        assembler === undefined && first <= end ? first + declaredLength(bytes, pos) : Number.POSITIVE_INFINITY;
      if (next <= end) {
        this.#take(stream, new Reader(bytes, first, next));
        pos = next;
        continue;
      }
      assembler ??= new MessageAssembler(messageBytesMax);
      assembler.pos = pos;
      const taken = assembler.take(bytes, end);
      pos = assembler.pos;
      if (taken.type !== 'message') break;
      this.#take(stream, new Reader(taken.message));
      assembler = undefined;
    }
    if (assembler === undefined) this.#partial.delete(stream);
    else this.#partial.set(stream, assembler);
  }

  /** Takes a WatchResponse. It may have several events, if its watcher was slow. */
  #take(stream: number, reader: Reader): void {
    const { isOrdered = false, watchers } = this.#options;
    let watchId = 0;
    this.responses++;
    while (reader.more()) {
      const tag = reader.tag();
      if (tag === tags.response.watchId) watchId = reader.varint53();
      else if (tag === tags.response.events && isOrdered) {
        this.events++;
        this.#check(((stream - 1) / 2) * watchers + watchId, reader.message());
      } else {
        if (tag === tags.response.events) this.events++;
        reader.skip(tag);
      }
    }
  }

  #check(watcher: number, event: Reader): void {
    while (event.more()) {
      const tag = event.tag();
      if (tag !== tags.event.keyValue) {
        event.skip(tag);
        continue;
      }
      const keyValue = event.message();
      while (keyValue.more()) {
        const field = keyValue.tag();
        if (field !== tags.keyValue.version) {
          keyValue.skip(field);
          continue;
        }
        const version = keyValue.varint53();
        const last = this.#versions[watcher] ?? Number.NaN;
        if (version !== last + 1) this.misplaced++;
        this.#versions[watcher] = version;
      }
    }
  }
}
