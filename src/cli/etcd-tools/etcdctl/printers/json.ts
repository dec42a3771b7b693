/** Prints answers as JSON, in the form that Go gives to the types of etcd's client. Pure. */
import { memberListResponse } from '../../../../etcd/proto/etcdserverpb-cluster.ts';
import { responseHeader } from '../../../../etcd/proto/etcdserverpb-header.ts';
import type { ResponseHeader } from '../../../../etcd/proto/etcdserverpb-kv.ts';
import { type MethodPath, messagesOf, type ResponseOf } from '../../../../etcd/proto/methods.ts';
import { event } from '../../../../etcd/proto/mvccpb.ts';
import type { AnyMessageCodec, Field } from '../../../../etcd/proto/table.ts';
import { goJsonString, goJsonStrings } from '../../../../server/cluster/json.ts';
import type { AnswerPrinter, Pieces, Style } from './answer-printer.ts';

/** A name and its value, which is JSON already. */
type Pair = readonly [name: string, value: string | number | bigint | boolean];

/** Returns the answer of a method as one line. */
export function* answerJson<Path extends MethodPath>(path: Path, response: ResponseOf<Path>, style: Style): Pieces {
  const { request, response: message } = messagesOf(path);
  const own = ownForms[path]?.(response, request.create(), style) ?? messagePieces(message, response);
  if (typeof own === 'string') yield own;
  else yield* own;
  yield '\n';
}

/** Does the same as `messageJson`, with a piece for each element of a list. The message has no oneof. */
function* messagePieces(message: AnyMessageCodec, value: object): Pieces {
  const values = new Map(Object.entries(value));
  yield '{';
  let isFirst = true;
  for (const { property, field } of message.rows) {
    const content: unknown = values.get(property);
    if (isEmpty(field, content)) continue;
    yield `${isFirst ? '' : ','}"${field.name}":`;
    isFirst = false;
    if (!Array.isArray(content)) yield valueJson(field, content);
    else for (const [i, one] of content.entries()) yield `${i === 0 ? '[' : ','}${valueJson(field, one)}`;
    if (Array.isArray(content)) yield ']';
  }
  yield '}';
}

/** For most of these answers, the client has types of its own, which put the fields of the header beside the others. */
const ownForms: AnswerPrinter = {
  '/etcdserverpb.Watch/Watch': ({ header, events, compactRevision, canceled, created }) =>
    object([
      ['Header', header === null ? '{}' : messageJson(responseHeader, header)],
      // Without a header, no server has sent this: the watch could not begin.
      ['Events', header === null ? 'null' : `[${events.map((one) => messageJson(event, one)).join(',')}]`],
      ['CompactRevision', compactRevision],
      ['Canceled', canceled],
      ['Created', created],
    ]),
  '/etcdserverpb.Lease/LeaseGrant': ({ header, id, ttl, error }) =>
    object([...headerPairs(header), ['ID', id], ['TTL', ttl], ['Error', goJsonString(error)]]),
  '/etcdserverpb.Lease/LeaseKeepAlive': ({ header, id, ttl }) =>
    object([...headerPairs(header), ['ID', id], ['TTL', ttl]]),
  '/etcdserverpb.Lease/LeaseTimeToLive': ({ header, id, ttl, grantedTtl, keys }) =>
    object([
      ...headerPairs(header),
      ['id', id],
      ['ttl', ttl],
      ['granted-ttl', grantedTtl],
      ['keys', keys.length === 0 ? 'null' : `[${keys.map(base64).join(',')}]`],
    ]),
  '/etcdserverpb.Lease/LeaseLeases': ({ header, leases }) =>
    object([...headerPairs(header), ['leases', `[${leases.map(({ id }) => object([['id', id]])).join(',')}]`]]),
  '/etcdserverpb.Cluster/MemberList': (response, _request, { isHex }) =>
    isHex ? hexMembersJson(response) : messageJson(memberListResponse, response),
};

function headerPairs(header: ResponseHeader | null): readonly Pair[] {
  return header === null ? [] : pairsOf(responseHeader, header);
}

/** Returns the members with ids in hexadecimal. */
function hexMembersJson({ header, members }: ResponseOf<'/etcdserverpb.Cluster/MemberList'>): string {
  const { clusterId = 0n, memberId = 0n, raftTerm = 0 } = header ?? {};
  const shown = members.map(({ id, name, peerUrls, clientUrls }) =>
    object([
      ['ID', `"${id.toString(16)}"`],
      ['name', `"${name}"`], // not escaped, as in etcdctl
      ['peerURLs', goJsonStrings(peerUrls)],
      ['clientURLs', clientUrls.length === 0 ? 'null' : goJsonStrings(clientUrls)],
    ]),
  );
  const head = object([
    ['cluster_id', `"${clusterId.toString(16)}"`],
    ['member_id', `"${memberId.toString(16)}"`],
    ['raft_term', raftTerm],
  ]);
  return object([['header', head], ...(shown.length === 0 ? [] : [['members', `[${shown.join(',')}]`] as const])]);
}

/** Returns a message without its zero fields. */
export function messageJson(message: AnyMessageCodec, value: object): string {
  return object(pairsOf(message, value));
}

function pairsOf(message: AnyMessageCodec, value: object): readonly Pair[] {
  const values = new Map(Object.entries(value));
  const pairs: Pair[] = [];
  for (const { property, field } of message.rows) {
    const content: unknown = values.get(property);
    if (isEmpty(field, content)) continue;
    const pair = [field.name, fieldJson(field, content)] as const;
    // Go's types have a field for the oneof, which contains the one that is set.
    pairs.push(field.oneof === undefined ? pair : [goName(field.oneof), object([pair])]);
  }
  return pairs;
}

function isEmpty({ cardinality, codec }: Field<unknown>, content: unknown): boolean {
  if (content === null || content === undefined) return true;
  return Array.isArray(content) ? content.length === 0 : cardinality === 'single' && codec.isZero(content);
}

function fieldJson(field: Field<unknown>, content: unknown): string {
  if (Array.isArray(content)) return `[${content.map((one) => valueJson(field, one)).join(',')}]`;
  return valueJson(field, content);
}

function valueJson({ codec }: Field<unknown>, value: unknown): string {
  if (codec.message !== undefined) return messageJson(codec.message(), Object(value));
  if (value instanceof Uint8Array) return base64(value);
  return typeof value === 'string' ? goJsonString(value) : String(value);
}

function base64(bytes: Uint8Array): string {
  return `"${Buffer.from(bytes).toString('base64')}"`;
}

/** Returns target_union as TargetUnion. */
function goName(name: string): string {
  return name.replace(/(?:^|_)([a-z])/g, (_, letter: string) => letter.toUpperCase());
}

export function object(pairs: readonly Pair[]): string {
  return `{${pairs.map(([name, value]) => `"${name}":${value}`).join(',')}}`;
}
