/** Formats answers to clients as texts, so that those of members can be compared with those of the model. */

import type { ResponseHeader } from '../../../src/etcd/proto/etcdserverpb-kv.ts';
import type { ResponseOpMessage, TxnResponseMessage } from '../../../src/etcd/proto/etcdserverpb-kv-tables.ts';
import type { ResponseOf } from '../../../src/etcd/proto/methods.ts';
import type { KeyValue } from '../../../src/etcd/proto/mvccpb.ts';
import { type KeyVersion, textOf } from './key-history.ts';

export function versionText(key: string, { value, createRevision, modRevision, version, lease }: KeyVersion): string {
  return `${key}=${value}@${createRevision}/${modRevision}/${version}/${lease === 0n ? 0 : lease}`;
}

function keyValueText({ key, value, createRevision, modRevision, version, lease }: KeyValue): string {
  return versionText(textOf(key), { value: textOf(value), createRevision, modRevision, version, lease });
}

export const answerText = {
  range: (revision: number, count: number, more: boolean, kvs: readonly string[]) =>
    `range at ${revision}: ${count} keys${more ? ', more than' : ''} [${kvs.join()}]`,
  put: (revision: number, previous: string) => `put at ${revision} [${previous}]`,
  delete: (revision: number, deleted: number, previous: readonly string[]) =>
    `delete at ${revision}: ${deleted} keys [${previous.join()}]`,
  txn: (revision: number, succeeded: boolean, responses: readonly string[]) =>
    `txn at ${revision} ${succeeded ? 'succeeds' : 'fails'} {${responses.join('; ')}}`,
  compaction: (revision: number) => `compaction at ${revision}`,
  lease: (id: bigint) => `lease ${id}`,
  alarms: (members: readonly bigint[]) => `alarms of [${members.join()}]`,
  list: (items: readonly string[]) => `[${items.join()}]`,
  empty: 'done',
  error: (message: string) => `error: ${message}`,
};

export function rangeText({ header, kvs, more, count }: ResponseOf<'/etcdserverpb.KV/Range'>): string {
  return answerText.range(revisionOf(header), count, more, kvs.map(keyValueText));
}

export function putText({ header, prevKv }: ResponseOf<'/etcdserverpb.KV/Put'>): string {
  return answerText.put(revisionOf(header), prevKv === null ? '' : keyValueText(prevKv));
}

export function deleteText({ header, deleted, prevKvs }: ResponseOf<'/etcdserverpb.KV/DeleteRange'>): string {
  return answerText.delete(revisionOf(header), deleted, prevKvs.map(keyValueText));
}

export function txnText({ header, succeeded, responses }: TxnResponseMessage): string {
  return answerText.txn(revisionOf(header), succeeded, responses.map(operationText));
}

function operationText({ responseRange, responsePut, responseDeleteRange, responseTxn }: ResponseOpMessage): string {
  if (responseRange !== null) return rangeText(responseRange);
  if (responsePut !== null) return putText(responsePut);
  if (responseDeleteRange !== null) return deleteText(responseDeleteRange);
  return responseTxn === null ? 'nothing' : txnText(responseTxn);
}

function revisionOf(header: ResponseHeader | null): number {
  return header?.revision ?? 0;
}
