/** Encodes a Message. Hot path: everything that members tell each other goes through it. */
import { sizeDelimited, sizeVarint, sizeVarint64, Writer } from './codec.ts';
import type { Message } from './raftpb.ts';
import { sizeEntry, writeEntry } from './raftpb-entry.ts';
import { raftSnapshot } from './raftpb-tables.ts';

/** Returns the encoded size of a message, without a length prefix. `responses` are not encoded, because they never cross the network. */
export function sizeMessage(message: Message): number {
  let size =
    9 +
    sizeVarint(message.type) +
    sizeVarint64(message.to) +
    sizeVarint64(message.from) +
    sizeVarint(message.term) +
    sizeVarint(message.logTerm) +
    sizeVarint(message.index) +
    sizeVarint(message.commit) +
    1 +
    sizeVarint(message.rejectHint) +
    1 +
    sizeVarint64(message.vote);
  for (const entry of message.entries) size += 1 + sizeDelimited(sizeEntry(entry));
  if (message.snapshot !== null) size += 1 + sizeDelimited(raftSnapshot.size(message.snapshot));
  if (message.context !== null) size += 1 + sizeDelimited(message.context.length);
  return size;
}

export function writeMessage(writer: Writer, message: Message): void {
  writer.byte(0x08);
  writer.varint(message.type);
  writer.byte(0x10);
  writer.varint64(message.to);
  writer.byte(0x18);
  writer.varint64(message.from);
  writer.byte(0x20);
  writer.varint(message.term);
  writer.byte(0x28);
  writer.varint(message.logTerm);
  writer.byte(0x30);
  writer.varint(message.index);
  for (const entry of message.entries) {
    writer.byte(0x3a);
    writer.varint(sizeEntry(entry));
    writeEntry(writer, entry);
  }
  writer.byte(0x40);
  writer.varint(message.commit);
  if (message.snapshot !== null) {
    writer.byte(0x4a);
    writer.varint(raftSnapshot.size(message.snapshot));
    raftSnapshot.write(writer, message.snapshot);
  }
  writer.byte(0x50);
  writer.bool(message.reject);
  writer.byte(0x58);
  writer.varint(message.rejectHint);
  if (message.context !== null) {
    writer.byte(0x62);
    writer.delimited(message.context);
  }
  writer.byte(0x68);
  writer.varint64(message.vote);
}

export function encodeMessage(message: Message): Buffer {
  const writer = Writer.sized(sizeMessage(message));
  writeMessage(writer, message);
  return writer.bytes;
}
