/** The codec of a HardState. Hot path: the WAL has one after almost every batch of entries. */
import { type Reader, sizeVarint, sizeVarint64, Writer } from './codec.ts';
import type { HardState } from './raftpb.ts';
import { raftHardState } from './raftpb-tables.ts';

export function sizeHardState(state: HardState): number {
  return 3 + sizeVarint(state.term) + sizeVarint64(state.vote) + sizeVarint(state.commit);
}

export function encodeHardState(state: HardState): Buffer {
  const writer = Writer.sized(sizeHardState(state));
  writer.byte(0x08);
  writer.varint(state.term);
  writer.byte(0x10);
  writer.varint64(state.vote);
  writer.byte(0x18);
  writer.varint(state.commit);
  return writer.bytes;
}

export function decodeHardState(reader: Reader): HardState {
  let term = 0;
  let vote = 0n;
  let commit = 0;
  while (reader.more()) {
    const tag = reader.tag();
    switch (tag) {
      case 0x08:
        term = reader.varint53();
        break;
      case 0x10:
        vote = reader.uint64();
        break;
      case 0x18:
        commit = reader.varint53();
        break;
      default:
        raftHardState.skipField(reader, tag);
    }
  }
  return { term, vote, commit };
}
