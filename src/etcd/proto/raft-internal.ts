/**
 * The codec of InternalRaftRequest. Hot path: proposers copy the client's original bytes into it, so that a put is encoded only once. When
 * an entry is applied, it is decoded immediately. Exactly where Go's decoder fails, it is treated as a bare v2 Request.
 */

import { ProtoError, Reader, sizeDelimited, sizeVarint, sizeVarint64, Writer } from './codec.ts';
import type { TxnRequest } from './etcdserverpb-kv.ts';
import { putRequest, txnRequest } from './etcdserverpb-kv-tables.ts';
import { v2Request } from './etcdserverpb-v2.ts';
import { nextTag } from './go-rules.ts';
import { internalRaftRequest, type RequestHeader, requestHeader } from './raft-internal-tables.ts';
import type { MessageOf } from './table.ts';
import { txnRequestOf } from './txn-request.ts';

const headerNumber = 100;

type RequestFields = MessageOf<typeof internalRaftRequest>;
type BodyName = Exclude<keyof RequestFields, 'id' | 'header'>;

/** All fields with a request. */
const bodyRows = internalRaftRequest.rows.filter(({ property }) => property !== 'id' && property !== 'header');

/** The field numbers of the requests. */
export const internalField = Object.fromEntries(
  bodyRows.map(({ property, field }) => [property, field.number]),
) as Readonly<Record<BodyName, number>>; // the rows have these names

const putTag = internalField.put * 8 + 2;

interface Body<Name extends BodyName> {
  readonly type: Name;
  /** Only a transaction has another form than in its table. */
  readonly request: Name extends 'txn' ? TxnRequest : NonNullable<RequestFields[Name]>;
}

/** The request in an entry. `none` means that there are only fields of a later version, or nothing. */
export type InternalBody = { readonly type: 'none' } | { readonly [Name in BodyName]: Body<Name> }[BodyName];

export interface InternalRaftRequest {
  /** The deprecated place of the id, which 3.0 used. 0n if the id is in the header. */
  readonly id: bigint;
  readonly header: RequestHeader | null;
  readonly body: InternalBody;
}

/** Returns the id for which the proposer waits, from the header or the old place. */
export function requestIdOf(request: InternalRaftRequest): bigint {
  return request.header !== null && request.header.id !== 0n ? request.header.id : request.id;
}

/** The user for whom a request is made, if authentication is enabled. */
export interface AuthInfo {
  readonly username: string;
  readonly authRevision: number;
}

/**
 * Encodes an InternalRaftRequest with an already encoded body. Fields are in the order of their numbers, so the header (100) comes after
 * bodies 2–11 and before those from 1000 on. It takes one allocation.
 */
export function encodeInternalRequest(id: bigint, field: number, rawRequest: Uint8Array, requester?: AuthInfo): Buffer {
  let headerSize = 1 + sizeVarint64(id);
  let username: Buffer | null = null;
  let authRevision = 0;
  if (requester !== undefined) {
    username = Buffer.from(requester.username);
    authRevision = requester.authRevision;
    if (username.length > 0) headerSize += 1 + sizeDelimited(username.length);
    if (authRevision > 0) headerSize += 1 + sizeVarint(authRevision);
  }
  const bodyTag = field * 8 + 2;
  const writer = Writer.sized(2 + sizeDelimited(headerSize) + sizeVarint(bodyTag) + sizeDelimited(rawRequest.length));
  if (field < headerNumber) {
    writer.varint(bodyTag);
    writer.delimited(rawRequest);
  }
  writer.byte(0xa2); // field 100, length-delimited
  writer.byte(0x06);
  writer.varint(headerSize);
  writer.byte(0x08);
  writer.varint64(id);
  if (username !== null && username.length > 0) {
    writer.byte(0x12);
    writer.delimited(username);
  }
  if (authRevision > 0) {
    writer.byte(0x18);
    writer.varint(authRevision);
  }
  if (field > headerNumber) {
    writer.varint(bodyTag);
    writer.delimited(rawRequest);
  }
  return writer.bytes;
}

/**
 * Encodes a v2 request as the whole data of an entry, as 3.4 does. All releases accept that form. Within an InternalRaftRequest, it makes
 * members of 3.7 exit.
 */
export function encodeBareRequest(id: bigint, rawRequest: Uint8Array): Buffer {
  return v2Request.encode({ ...v2Request.decode(rawRequest), id });
}

/** Decodes the data of a normal entry. As in etcd, what is no InternalRaftRequest is a bare v2 request. Throws ProtoError if it is neither. */
export function decodeLoggedRequest(data: Uint8Array): InternalRaftRequest {
  try {
    return decodeInternalRequest(data);
  } catch (error) {
    if (!(error instanceof ProtoError)) throw error;
    const request = v2Request.decode(data);
    return { id: request.id, header: null, body: { type: 'v2', request } };
  }
}

/** Decodes an InternalRaftRequest exactly like Go. Throws ProtoError where Go's decoder fails. */
export function decodeInternalRequest(data: Uint8Array): InternalRaftRequest {
  const reader = new Reader(data);
  let id = 0n;
  let header: RequestHeader | null = null;
  let body: InternalBody = { type: 'none' };
  while (reader.more()) {
    const tag = nextTag(reader, 'InternalRaftRequest');
    if (tag === putTag) body = { type: 'put', request: putRequest.decodeFrom(reader.message()) };
    else if (tag === headerNumber * 8 + 2) header = requestHeader.decodeFrom(reader.message());
    else if (tag === 0x08) id = reader.uint64();
    else body = readBody(reader, tag) ?? body;
  }
  return { id, header, body };
}

const bodyRowsByTag = new Map(bodyRows.map((row) => [row.field.number * 8 + 2, row]));

/** Reads any request. Returns null if this version does not know the field. */
function readBody(reader: Reader, tag: number): InternalBody | null {
  const row = bodyRowsByTag.get(tag);
  if (row === undefined) {
    internalRaftRequest.skipField(reader, tag);
    return null;
  }
  if (row.property === 'txn') return { type: 'txn', request: txnRequestOf(txnRequest.decodeFrom(reader.message())) };
  // The row has the name of the request together with its type.
  return { type: row.property, request: row.field.codec.read(reader) } as InternalBody;
}
