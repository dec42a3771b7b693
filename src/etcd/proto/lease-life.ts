/**
 * LeaseTimeToLiveResponse with packed keys. A million keys can be passed from one member to another and on to a client without being
 * processed one by one.
 */
import { Reader, sizeVarint, Writer } from './codec.ts';
import { type LeaseTimeToLiveResponse, leaseTimeToLiveResponse } from './etcdserverpb-lease.ts';

export interface PackedLeaseLife extends Omit<LeaseTimeToLiveResponse, 'keys'> {
  /** The encoded field `keys`, in parts. */
  readonly packedKeys: readonly Uint8Array[];
}

/** The tag of the field `keys`. */
export const leaseKeysTag = 0x2a;
/** The tag of the response in a LeaseInternalResponse. */
const responseTag = 0x0a;

/** Returns the parts of the encoded response. */
export function encodeLeaseLife({ packedKeys, ...rest }: PackedLeaseLife): readonly Uint8Array[] {
  return [leaseTimeToLiveResponse.encode({ ...rest, keys: [] }), ...packedKeys];
}

/** Returns the parts of a LeaseInternalResponse that contains the response. */
export function encodeLeaseInternal(life: PackedLeaseLife): readonly Uint8Array[] {
  const parts = encodeLeaseLife(life);
  const length = parts.reduce((sum, part) => sum + part.length, 0);
  const writer = Writer.sized(1 + sizeVarint(length));
  writer.byte(responseTag);
  writer.varint(length);
  return [writer.bytes, ...parts];
}

/** Decodes a LeaseInternalResponse. Returns null if it contains no response. The keys are views of the input. Throws ProtoError. */
export function decodeLeaseInternal(bytes: Uint8Array): PackedLeaseLife | null {
  const reader = new Reader(bytes);
  let life: PackedLeaseLife | null = null;
  while (reader.more()) {
    const tag = reader.tag();
    if (tag === responseTag) life = decodeLeaseLife(reader.bytesView());
    else reader.skip(tag);
  }
  return life;
}

function decodeLeaseLife(bytes: Uint8Array): PackedLeaseLife {
  const reader = new Reader(bytes);
  const packedKeys: Uint8Array[] = [];
  const others: Uint8Array[] = [];
  // Adjacent fields of the same kind form one part.
  let begun = 0;
  let isOfKeys = false;
  const endPart = (end: number): void => {
    if (end > begun) (isOfKeys ? packedKeys : others).push(bytes.subarray(begun, end));
    begun = end;
  };
  while (reader.more()) {
    const start = reader.pos;
    const tag = reader.tag();
    if ((tag === leaseKeysTag) !== isOfKeys) {
      endPart(start);
      isOfKeys = !isOfKeys;
    }
    reader.skip(tag);
  }
  endPart(bytes.length);
  const { keys: _, ...rest } = leaseTimeToLiveResponse.decode(Buffer.concat(others));
  return { ...rest, packedKeys };
}
