/** Encodes an Entry. Hot path: every entry is written to the WAL and sent to the followers. */
import { sizeDelimited, sizeVarint, type Writer } from './codec.ts';
import type { Entry } from './raftpb.ts';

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
