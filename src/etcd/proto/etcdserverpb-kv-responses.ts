/**
 * Encodes the responses of the KV service. Hot path: the size of a response is computed first, and then it is written once. Key-values are
 * copied in the form in which the store keeps them. The ids in the header are encoded once per member (`HeaderOrigin`), because 64-bit ids
 * are slow to write in JavaScript.
 */
import { ProtoError, sizeDelimited, sizeInt53, sizeVarint, sizeVarint64, Writer } from './codec.ts';
import type {
  CompactionResponse,
  DeleteRangeResponse,
  PutResponse,
  RangeResponse,
  ResponseHeader,
  ResponseOp,
  TxnResponse,
} from './etcdserverpb-kv.ts';
import { keyValueTag, type PackedField } from './packed-field.ts';

/** The largest message that etcd's server sends (grpc.MaxSendMsgSize is 2 GiB minus one). */
export const messageBytesMax = 2 ** 31 - 1;

/** Returns a writer for a response. Throws ProtoError with gRPC's text if the response is too large to be sent. */
function writerOf(size: number): Writer {
  checkSize(size);
  return Writer.sized(size);
}

function checkSize(size: number): void {
  if (size > messageBytesMax)
    throw new ProtoError(`trying to send message larger than max (${size} vs. ${messageBytesMax})`);
}

/** What a member puts into the header of each response: its encoded ids and the current term. */
export interface HeaderOrigin {
  /** The fields cluster_id and member_id, as encoded by `encodeHeaderIds`. */
  readonly ids: Uint8Array;
  readonly raftTerm: number;
}

/** Encodes fields 1 and 2 of a ResponseHeader. */
export function encodeHeaderIds(clusterId: bigint, memberId: bigint): Uint8Array {
  const writer = Writer.sized(
    (clusterId === 0n ? 0 : 1 + sizeVarint64(clusterId)) + (memberId === 0n ? 0 : 1 + sizeVarint64(memberId)),
  );
  if (clusterId !== 0n) {
    writer.byte(0x08);
    writer.varint64(clusterId);
  }
  if (memberId !== 0n) {
    writer.byte(0x10);
    writer.varint64(memberId);
  }
  return writer.bytes;
}

const noIds = new Uint8Array(0);

function idsOf(header: ResponseHeader, origin: HeaderOrigin | null): Uint8Array {
  if (origin !== null) return origin.ids;
  // Headers inside a transaction contain no ids. This common case costs nothing.
  if (header.clusterId === 0n && header.memberId === 0n) return noIds;
  return encodeHeaderIds(header.clusterId, header.memberId);
}

function sizeHeaderBody(ids: Uint8Array, revision: number, raftTerm: number): number {
  return ids.length + (revision === 0 ? 0 : 1 + sizeInt53(revision)) + (raftTerm === 0 ? 0 : 1 + sizeVarint(raftTerm));
}

function sizeHeader(header: ResponseHeader | null, origin: HeaderOrigin | null): number {
  if (header === null) return 0;
  const raftTerm = origin === null ? header.raftTerm : origin.raftTerm;
  return 1 + sizeDelimited(sizeHeaderBody(idsOf(header, origin), header.revision, raftTerm));
}

function writeHeader(writer: Writer, header: ResponseHeader | null, origin: HeaderOrigin | null): void {
  if (header === null) return;
  const ids = idsOf(header, origin);
  const raftTerm = origin === null ? header.raftTerm : origin.raftTerm;
  writer.byte(0x0a);
  writer.varint(sizeHeaderBody(ids, header.revision, raftTerm));
  writer.raw(ids);
  if (header.revision !== 0) {
    writer.byte(0x18);
    writer.int53(header.revision);
  }
  if (raftTerm !== 0) {
    writer.byte(0x20);
    writer.varint(raftTerm);
  }
}

function sizeKeyValues(kvs: readonly Uint8Array[], packed: PackedField | undefined): number {
  let size = packed === undefined ? 0 : packed.bytes;
  for (const kv of kvs) size += 1 + sizeDelimited(kv.length);
  return size;
}

function writePacked(writer: Writer, packed: PackedField | undefined): void {
  if (packed === undefined) return;
  const parts = packed.parts();
  if (writer.inserts === null) for (const part of parts) writer.raw(part);
  else writer.inserts.push({ at: writer.pos, parts });
}

function sizeRangeResponse(response: RangeResponse, origin: HeaderOrigin | null): number {
  return (
    sizeHeader(response.header, origin) +
    sizeKeyValues(response.kvs, response.packed) +
    (response.more ? 2 : 0) +
    (response.count === 0 ? 0 : 1 + sizeInt53(response.count))
  );
}

function writeRangeResponse(writer: Writer, response: RangeResponse, origin: HeaderOrigin | null): void {
  writeHeader(writer, response.header, origin);
  for (const kv of response.kvs) {
    writer.byte(keyValueTag.kvs);
    writer.delimited(kv);
  }
  writePacked(writer, response.packed);
  if (response.more) {
    writer.byte(0x18);
    writer.byte(1);
  }
  if (response.count !== 0) {
    writer.byte(0x20);
    writer.int53(response.count);
  }
}

/**
 * Encodes a response. If there is an origin, its ids and term replace those in the response's header. Throws ProtoError if the response is
 * too large.
 */
export function encodeRangeResponse(response: RangeResponse, origin: HeaderOrigin | null = null): Buffer {
  const writer = writerOf(sizeRangeResponse(response, origin));
  writeRangeResponse(writer, response, origin);
  return writer.bytes;
}

function sizePutResponse(response: PutResponse, origin: HeaderOrigin | null): number {
  return (
    sizeHeader(response.header, origin) + (response.prevKv === null ? 0 : 1 + sizeDelimited(response.prevKv.length))
  );
}

function writePutResponse(writer: Writer, response: PutResponse, origin: HeaderOrigin | null): void {
  writeHeader(writer, response.header, origin);
  if (response.prevKv !== null) {
    writer.byte(0x12);
    writer.delimited(response.prevKv);
  }
}

export function encodePutResponse(response: PutResponse, origin: HeaderOrigin | null = null): Buffer {
  const writer = writerOf(sizePutResponse(response, origin));
  writePutResponse(writer, response, origin);
  return writer.bytes;
}

function sizeDeleteRangeResponse(response: DeleteRangeResponse, origin: HeaderOrigin | null): number {
  return (
    sizeHeader(response.header, origin) +
    (response.deleted === 0 ? 0 : 1 + sizeInt53(response.deleted)) +
    sizeKeyValues(response.prevKvs, response.packed)
  );
}

function writeDeleteRangeResponse(writer: Writer, response: DeleteRangeResponse, origin: HeaderOrigin | null): void {
  writeHeader(writer, response.header, origin);
  if (response.deleted !== 0) {
    writer.byte(0x10);
    writer.int53(response.deleted);
  }
  for (const kv of response.prevKvs) {
    writer.byte(keyValueTag.prevKvs);
    writer.delimited(kv);
  }
  writePacked(writer, response.packed);
}

export function encodeDeleteRangeResponse(response: DeleteRangeResponse, origin: HeaderOrigin | null = null): Buffer {
  const writer = writerOf(sizeDeleteRangeResponse(response, origin));
  writeDeleteRangeResponse(writer, response, origin);
  return writer.bytes;
}

function sizeResponseOpBody(op: ResponseOp, origin: HeaderOrigin | null): number {
  switch (op.type) {
    case 'range':
      return sizeRangeResponse(op.response, origin);
    case 'put':
      return sizePutResponse(op.response, origin);
    case 'deleteRange':
      return sizeDeleteRangeResponse(op.response, origin);
    case 'txn':
      return origin === null ? sizeNestedResponse(op.response) : sizeTxnResponse(op.response, origin);
  }
}

/** Each level of nesting needs the size of all below it, so these are remembered. */
const nestedSizes = new WeakMap<TxnResponse, number>();

function sizeNestedResponse(response: TxnResponse): number {
  const size = nestedSizes.get(response) ?? sizeTxnResponse(response, null);
  if (response.responses.length > 0) nestedSizes.set(response, size);
  return size;
}

const responseOpTags = { range: 0x0a, put: 0x12, deleteRange: 0x1a, txn: 0x22 } as const;

function writeResponseOp(writer: Writer, op: ResponseOp, bodySize: number): void {
  writer.byte(responseOpTags[op.type]);
  writer.varint(bodySize);
  writeResponseOpBody(writer, op, null);
}

function writeResponseOpBody(writer: Writer, op: ResponseOp, origin: HeaderOrigin | null): void {
  switch (op.type) {
    case 'range':
      writeRangeResponse(writer, op.response, origin);
      return;
    case 'put':
      writePutResponse(writer, op.response, origin);
      return;
    case 'deleteRange':
      writeDeleteRangeResponse(writer, op.response, origin);
      return;
    case 'txn':
      writeTxnResponse(writer, op.response, origin);
      return;
  }
}

function sizeTxnResponse(response: TxnResponse, origin: HeaderOrigin | null): number {
  let size = sizeHeader(response.header, origin) + (response.succeeded ? 2 : 0);
  for (const op of response.responses) size += 1 + sizeDelimited(1 + sizeDelimited(sizeResponseOpBody(op, null)));
  return size;
}

function writeTxnResponse(writer: Writer, response: TxnResponse, origin: HeaderOrigin | null): void {
  writeHeader(writer, response.header, origin);
  if (response.succeeded) {
    writer.byte(0x10);
    writer.byte(1);
  }
  for (const op of response.responses) {
    const bodySize = sizeResponseOpBody(op, null);
    writer.byte(0x1a);
    writer.varint(1 + sizeDelimited(bodySize));
    writeResponseOp(writer, op, bodySize);
  }
}

export function encodeTxnResponse(response: TxnResponse, origin: HeaderOrigin | null = null): Buffer {
  const writer = writerOf(sizeTxnResponse(response, origin));
  writeTxnResponse(writer, response, origin);
  return writer.bytes;
}

/** Returns how many bytes of a response are already packed. */
function packedBytes(op: ResponseOp): number {
  if (op.type === 'put') return 0;
  if (op.type !== 'txn') return op.response.packed?.bytes ?? 0;
  let bytes = 0;
  for (const response of op.response.responses) bytes += packedBytes(response);
  return bytes;
}

/**
 * Encodes a response with packed key-values as a list of buffers, so that the packed parts are not copied again. Returns null if nothing in
 * it is packed. Throws ProtoError if the response is too large.
 */
export function encodePackedResponse(op: ResponseOp, origin: HeaderOrigin): readonly Uint8Array[] | null {
  const packed = packedBytes(op);
  if (packed === 0) return null;
  const size = sizeResponseOpBody(op, origin);
  checkSize(size);
  const writer = Writer.sized(size - packed);
  writer.inserts = [];
  writeResponseOpBody(writer, op, origin);
  const message: Uint8Array[] = [];
  let from = 0;
  for (const { at, parts } of writer.inserts) {
    if (at > from) message.push(writer.bytes.subarray(from, at));
    message.push(...parts);
    from = at;
  }
  if (writer.pos > from) message.push(writer.bytes.subarray(from, writer.pos));
  return message;
}

/** Encodes one message of KV.RangeStream as a list of buffers. Throws ProtoError if it is too large. */
export function encodeRangeStreamResponse(response: RangeResponse, origin: HeaderOrigin): readonly Uint8Array[] {
  const parts = encodePackedResponse({ type: 'range', response }, origin) ?? [encodeRangeResponse(response, origin)];
  const size = parts.reduce((sum, part) => sum + part.length, 0);
  const start = Writer.sized(1 + sizeDelimited(size) - size);
  start.byte(0x0a);
  start.varint(size);
  return [start.bytes, ...parts];
}

export function encodeCompactionResponse(response: CompactionResponse, origin: HeaderOrigin | null = null): Buffer {
  return encodeHeaderField(response.header, origin);
}

/** Encodes the field `header`. It comes first in every response of etcd's API, so the other fields can be appended. */
export function encodeHeaderField(header: ResponseHeader | null, origin: HeaderOrigin | null): Buffer {
  const writer = writerOf(sizeHeader(header, origin));
  writeHeader(writer, header, origin);
  return writer.bytes;
}
