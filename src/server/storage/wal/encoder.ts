/**
 * Encodes records and their running checksum into a growing buffer that is reused for later writes.
 *
 * Hot path (50 000 entries a second): an entry is encoded directly into the buffer, its data is copied once, and the checksum is computed
 * in place. Two buffers alternate, so that encoding continues while the other one is being written.
 */
import { crc32c } from '../../../base/algorithms/crc32c.ts';
import { sizeVarint, Writer } from '../../../etcd/proto/codec.ts';
import type { Entry, HardState } from '../../../etcd/proto/raftpb.ts';
import { sizeEntry, writeEntry } from '../../../etcd/proto/raftpb-entry.ts';
import { encodeHardState } from '../../../etcd/proto/raftpb-hard-state.ts';
import { type RecordType, recordType, type WalSnapshot, walSnapshot } from '../../../etcd/proto/walpb.ts';
import { lengthWordBytes, padding, recordHeaderBytesMax, writeLengthWord } from './frame.ts';

const initialBytes = 64 * 1024;
/** The largest buffer that is kept. Larger ones, which a burst has caused, are left to the garbage collector. */
const retainedBytesMax = 8 * 1024 * 1024;
/** The size that is assumed for the checksum when an entry is encoded, before the real size is known: the maximum of five bytes. */
const crcVarintBytesMax = 5;

export class WalEncoder {
  #writer = Writer.sized(initialBytes);
  #spare: Writer | null = null;
  #crc: number;

  /** `crc` is the checksum of everything before, or 0 for a new log. */
  constructor(crc: number) {
    this.#crc = crc;
  }

  /** The number of bytes that are encoded but not taken yet. */
  get length(): number {
    return this.#writer.pos;
  }

  appendEntry(entry: Entry): void {
    const size = sizeEntry(entry);
    const frame = this.#reserve(size);
    const lengthBytes = sizeVarint(size);
    const dataAt = frame + lengthWordBytes + 3 + crcVarintBytesMax + 1 + lengthBytes;
    const writer = this.#writer;
    writer.pos = dataAt;
    writeEntry(writer, entry);
    this.#crc = crc32c(this.#crc, writer.bytes, dataAt, dataAt + size);
    const missing = crcVarintBytesMax - sizeVarint(this.#crc);
    if (missing > 0) writer.bytes.copyWithin(dataAt - missing, dataAt, dataAt + size);
    this.#finish(frame, recordType.entry, size, dataAt - missing);
  }

  appendState(state: HardState): void {
    this.#appendData(recordType.state, encodeHardState(state));
  }

  appendSnapshot(snapshot: WalSnapshot): void {
    this.#appendData(recordType.snapshot, walSnapshot.encode(snapshot));
  }

  appendMetadata(metadata: Uint8Array): void {
    this.#appendData(recordType.metadata, metadata);
  }

  /** Writes the record that begins a segment. It repeats the checksum so far and has no data. */
  appendCrc(): void {
    const frame = this.#reserve(0);
    const writer = this.#writer;
    writer.pos = frame + lengthWordBytes;
    writer.byte(0x08);
    writer.byte(recordType.crc);
    writer.byte(0x10);
    writer.varint(this.#crc);
    this.#pad(frame);
  }

  /** Returns what was encoded. Encoding continues in another buffer. Call `recycle` once the bytes are written. */
  take(): Buffer {
    const taken = this.#writer.bytes.subarray(0, this.#writer.pos);
    this.#taken = this.#writer;
    this.#writer = this.#spare ?? Writer.sized(initialBytes);
    this.#spare = null;
    return taken;
  }

  #taken: Writer | null = null;

  /** Allows the bytes that `take` returned to be reused. */
  recycle(): void {
    const writer = this.#taken;
    this.#taken = null;
    if (writer === null || writer.bytes.length > retainedBytesMax) return;
    writer.pos = 0;
    this.#spare = writer;
  }

  #appendData(type: RecordType, data: Uint8Array): void {
    const frame = this.#reserve(data.length);
    this.#crc = crc32c(this.#crc, data);
    const dataAt = frame + lengthWordBytes + 3 + sizeVarint(this.#crc) + 1 + sizeVarint(data.length);
    this.#writer.bytes.set(data, dataAt);
    this.#finish(frame, type, data.length, dataAt);
  }

  /** Writes the fields before the data at `dataAt`, then the padding. */
  #finish(frame: number, type: RecordType, size: number, dataAt: number): void {
    const writer = this.#writer;
    writer.pos = frame + lengthWordBytes;
    writer.byte(0x08);
    writer.byte(type);
    writer.byte(0x10);
    writer.varint(this.#crc);
    writer.byte(0x1a);
    writer.varint(size);
    writer.pos = dataAt + size;
    this.#pad(frame);
  }

  #pad(frame: number): void {
    const writer = this.#writer;
    const size = writer.pos - frame - lengthWordBytes;
    writeLengthWord(writer.bytes, frame, size);
    for (let pad = padding(size); pad > 0; pad--) writer.byte(0);
  }

  /** Reserves space for a record with `dataBytes` of data. Returns where its frame begins. */
  #reserve(dataBytes: number): number {
    const frame = this.#writer.pos;
    const needed = frame + lengthWordBytes + recordHeaderBytesMax + dataBytes + 8;
    if (needed > this.#writer.bytes.length) {
      const grown = Buffer.allocUnsafe(Math.max(needed, 2 * this.#writer.bytes.length));
      this.#writer.bytes.copy(grown, 0, 0, frame);
      this.#writer = new Writer(grown, frame);
    }
    return frame;
  }
}
