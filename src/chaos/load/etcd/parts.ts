/** Requests to the keys as a history describes them (docs/spec/chaos-history.md), in the form of etcd's API, and the answers back. */
import { compareResult, compareTarget } from '../../../etcd/proto/etcdserverpb-kv.ts';
import {
  deleteRangeRequest,
  putRequest,
  type RequestOpMessage,
  type ResponseOpMessage,
  rangeRequest,
  type TxnRequestMessage,
} from '../../../etcd/proto/etcdserverpb-kv-tables.ts';
import type { RequestRange } from './keys.ts';
import type { Values } from './values.ts';

export interface Put {
  readonly type: 'put';
  readonly key: string;
  readonly value: string;
  /** In hexadecimal, as etcdctl shows it. */
  readonly lease?: string;
}

export interface Get {
  readonly type: 'get';
  readonly key: string;
  readonly serializable: boolean;
}

export interface RangeGet extends Get, RequestRange {}

export interface Delete {
  readonly type: 'delete';
  readonly key: string;
}

export type Part = Put | Get | Delete;

/** A condition on a key. Revision 0 means that it does not exist. */
export type Condition =
  | { readonly key: string; readonly value: string }
  | { readonly key: string; readonly modRevision: number }
  | { readonly key: string; readonly createRevision: number };

type RangeAnswer = NonNullable<ResponseOpMessage['responseRange']>;

/** What a history has of an answer. */
export type RecordedAnswer = Readonly<Record<string, unknown>>;

const nothing = { requestRange: null, requestPut: null, requestDeleteRange: null, requestTxn: null };

export function putMessage({ key, value, lease }: Put, values: Pick<Values, 'toBytes'>) {
  const id = lease === undefined ? 0n : BigInt(`0x${lease}`);
  return putRequest.create({ key: Buffer.from(key), value: values.toBytes(value), lease: BigInt.asIntN(64, id) });
}

export function getMessage(get: Get | RangeGet) {
  const range = 'rangeEnd' in get ? rangeMessage(get) : { key: Buffer.from(get.key) };
  return rangeRequest.create({ ...range, serializable: get.serializable });
}

/** Returns the fields that say which keys are meant, which are the same in all requests. */
export function rangeMessage({ key, rangeEnd }: RequestRange) {
  return { key: Buffer.from(key), rangeEnd: Buffer.from(rangeEnd) };
}

export function deleteMessage({ key }: Delete) {
  return deleteRangeRequest.create({ key: Buffer.from(key) });
}

export function getAnswer(get: Get | RangeGet, { kvs }: RangeAnswer, values: Values): RecordedAnswer {
  const found = kvs.map(({ key, value, modRevision }) => ({
    key: Buffer.from(key).toString(),
    value: values.shown(value),
    modRevision,
  }));
  if ('rangeEnd' in get) return { kvs: found };
  const [first] = found;
  return first === undefined ? { value: null } : { value: first.value, modRevision: first.modRevision };
}

export function txnMessage(
  compare: readonly Condition[],
  success: readonly Part[],
  failure: readonly Part[],
  values: Pick<Values, 'toBytes'>,
): TxnRequestMessage {
  const requests = (parts: readonly Part[]) => parts.map((part) => partMessage(part, values));
  return {
    compare: compare.map((condition) => conditionMessage(condition, values)),
    success: requests(success),
    failure: requests(failure),
  };
}

/** Returns the parts with their answers beside their requests. */
export function answeredParts(
  parts: readonly Part[],
  answers: readonly ResponseOpMessage[],
  values: Values,
): readonly RecordedAnswer[] {
  return parts.map((part, at) => {
    const { responseRange = null, responseDeleteRange = null } = answers[at] ?? {};
    if (part.type === 'get' && responseRange !== null) return { ...part, ...getAnswer(part, responseRange, values) };
    return part.type === 'delete' ? { ...part, deleted: responseDeleteRange?.deleted ?? 0 } : { ...part };
  });
}

function partMessage(part: Part, values: Pick<Values, 'toBytes'>): RequestOpMessage {
  switch (part.type) {
    case 'put':
      return { ...nothing, requestPut: putMessage(part, values) };
    case 'get':
      return { ...nothing, requestRange: getMessage(part) };
    default:
      return { ...nothing, requestDeleteRange: deleteMessage(part) };
  }
}

function conditionMessage(condition: Condition, values: Pick<Values, 'toBytes'>): TxnRequestMessage['compare'][number] {
  const common = {
    result: compareResult.equal,
    key: Buffer.from(condition.key),
    rangeEnd: new Uint8Array(0),
    version: null,
    createRevision: null,
    modRevision: null,
    value: null,
    lease: null,
  };
  if ('value' in condition) return { ...common, target: compareTarget.value, value: values.toBytes(condition.value) };
  if ('modRevision' in condition) return { ...common, target: compareTarget.mod, modRevision: condition.modRevision };
  return { ...common, target: compareTarget.create, createRevision: condition.createRevision };
}
