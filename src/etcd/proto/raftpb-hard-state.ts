/** Encodes a HardState. Hot path: the WAL has one after almost every batch of entries. */
import { sizeVarint, sizeVarint64, Writer } from './codec.ts';
import type { HardState } from './raftpb.ts';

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
