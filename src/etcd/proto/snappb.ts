/** snappb (proto2, gogo): the envelope of a .snap file. */
import { bytes, message, optional, required, uint32 } from './table.ts';

export const snapshotFile = message('snapshot', {
  /** The CRC-32C of `data`, starting from 0. */
  crc: required(1, 'crc', uint32),
  /** An encoded raftpb.Snapshot. */
  data: optional(2, 'data', bytes),
});
