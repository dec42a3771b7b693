/** Formats answers to clients as texts, so that those of members can be compared with those of the model. */

import type { RangeResponse, ResponseHeader, ResponseOp, TxnResponse } from '../../proto/etcdserverpb-kv.ts';
import { decodeKeyValue, type EncodedKeyValue } from '../../proto/mvccpb.ts';
import type { ApplyResponse } from '../../server/apply/response.ts';
import { type KeyVersion, textOf } from './key-history.ts';

export function versionText(key: string, { value, createRevision, modRevision, version, lease }: KeyVersion): string {
  return `${key}=${value}@${createRevision}/${modRevision}/${version}/${lease === 0n ? 0 : lease}`;
}

function keyValueText(encoded: EncodedKeyValue): string {
  const { key, value, createRevision, modRevision, version, lease } = decodeKeyValue(encoded);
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
  alarms: (count: number) => `${count} alarms`,
  empty: 'done',
  error: (message: string) => `error: ${message}`,
};

export function responseText(answer: ApplyResponse): string {
  switch (answer.type) {
    case 'compaction':
      return answerText.compaction(revisionOf(answer.response.header));
    case 'leaseGrant':
      return answerText.lease(answer.id);
    case 'alarm':
      return answerText.alarms(answer.alarms.length);
    // The simulation makes no requests about users.
    case 'auth':
    case 'empty':
      return answerText.empty;
    default:
      return operationText(answer);
  }
}

export function rangeText({ header, kvs, packed, more, count }: RangeResponse): string {
  return answerText.range(revisionOf(header), count, more, (packed?.unpack() ?? kvs).map(keyValueText));
}

function operationText(answer: ResponseOp): string {
  switch (answer.type) {
    case 'range':
      return rangeText(answer.response);
    case 'put': {
      const { header, prevKv } = answer.response;
      return answerText.put(revisionOf(header), prevKv === null ? '' : keyValueText(prevKv));
    }
    case 'deleteRange': {
      const { header, deleted, prevKvs, packed } = answer.response;
      return answerText.delete(revisionOf(header), deleted, (packed?.unpack() ?? prevKvs).map(keyValueText));
    }
    case 'txn':
      return txnText(answer.response);
  }
}

export function txnText({ header, succeeded, responses }: TxnResponse): string {
  return answerText.txn(revisionOf(header), succeeded, responses.map(operationText));
}

function revisionOf(header: ResponseHeader | null): number {
  return header?.revision ?? 0;
}
