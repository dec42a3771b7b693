/** The codec of an Entry. Hot path: every entry is written to the WAL and sent to the followers, and a start reads the whole log. */
import { type Reader, sizeDelimited, sizeVarint, Writer } from './codec.ts';
import type { Entry, EntryType } from './raftpb.ts';
import { raftEntry } from './raftpb-tables.ts';

/** Returns the encoded size of an entry, without a length prefix. Raft's limits count this size, too. */
export function sizeEntry(entry: Entry): number {
  const fixed = 3 + sizeVarint(entry.type) + sizeVarint(entry.term) + sizeVarint(entry.index);
  return entry.data === null ? fixed : fixed + 1 + sizeDelimited(entry.data.length);
}

export function writeEntry(writer: Writer, entry: Entry): void {
  writeEntryHead(writer, entry);
  if (entry.data !== null) writer.raw(entry.data);
}

/** Writes an entry without the bytes of its data, which must follow immediately. For writers that pass on large data by reference. */
export function writeEntryHead(writer: Writer, entry: Entry): void {
  writer.byte(0x08);
  writer.varint(entry.type);
  writer.byte(0x10);
  writer.varint(entry.term);
  writer.byte(0x18);
  writer.varint(entry.index);
  if (entry.data !== null) {
    writer.byte(0x22);
    writer.varint(entry.data.length);
  }
}

export function encodeEntry(entry: Entry): Buffer {
  const writer = Writer.sized(sizeEntry(entry));
  writeEntry(writer, entry);
  return writer.bytes;
}

/** Decodes an entry. Its `data` is a view of the input. */
export function decodeEntry(reader: Reader): Entry {
  let type = 0;
  let term = 0;
  let index = 0;
  let data: Uint8Array | null = null;
  while (reader.more()) {
    const tag = reader.tag();
    switch (tag) {
      case 0x08:
        type = reader.varint53();
        break;
      case 0x10:
        term = reader.varint53();
        break;
      case 0x18:
        index = reader.varint53();
        break;
      case 0x22:
        data = reader.bytesView();
        break;
      default:
        raftEntry.skipField(reader, tag);
    }
  }
  return { type: type as EntryType, term, index, data };
}
