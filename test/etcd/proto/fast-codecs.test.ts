/** The codecs of the hot paths write and read the same bytes as the tables. */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { Writer } from '../../../src/etcd/proto/codec.ts';
import type { ResponseOp, TxnResponse } from '../../../src/etcd/proto/etcdserverpb-kv.ts';
import * as responses from '../../../src/etcd/proto/etcdserverpb-kv-responses.ts';
import * as kv from '../../../src/etcd/proto/etcdserverpb-kv-tables.ts';
import { encodeKeyValue, type KeyValue, keyValue } from '../../../src/etcd/proto/mvccpb.ts';
import {
  decodeInternalRequest,
  encodeInternalRequest,
  type InternalBody,
} from '../../../src/etcd/proto/raft-internal.ts';
import { internalRaftRequest } from '../../../src/etcd/proto/raft-internal-tables.ts';
import { sizeEntry, writeEntry } from '../../../src/etcd/proto/raftpb-entry.ts';
import { encodeHardState } from '../../../src/etcd/proto/raftpb-hard-state.ts';
import { encodeMessage } from '../../../src/etcd/proto/raftpb-message.ts';
import { raftEntry, raftHardState, raftMessage } from '../../../src/etcd/proto/raftpb-tables.ts';
import type { AnyMessageCodec, MessageOf } from '../../../src/etcd/proto/table.ts';
import { bytes as bytesType, int53, message, optional, required, uint32 } from '../../../src/etcd/proto/table.ts';
import { decodeTxnRequest } from '../../../src/etcd/proto/txn-request.ts';
import { recordType } from '../../../src/etcd/proto/walpb.ts';
import { RecordView } from '../../../src/server/storage/wal/frame.ts';
import * as requests from '../../support/member/kv-requests.ts';
import { arbitraryMessage } from './arbitrary-message.ts';

/** Checks that `rewrite` gives the bytes of the table. It gets these bytes, and the message that they stand for. */
async function agrees<M>(table: AnyMessageCodec, rewrite: (bytes: Buffer, value: M) => Uint8Array): Promise<void> {
  await fc.assert(
    fc.property(arbitraryMessage(table), (value) => {
      const bytes = table.encode(value);
      expect(Buffer.from(rewrite(bytes, value as M)).toString('hex'), table.name).toBe(bytes.toString('hex'));
    }),
    { numRuns: 50 },
  );
}

describe('transactions', () => {
  it('are read and written as by their tables', async () => {
    await agrees(kv.txnRequest, (bytes) => requests.encodeTxnRequest(decodeTxnRequest(bytes)));
  });
});

type Range = MessageOf<typeof kv.rangeResponse>;
type DeleteRange = MessageOf<typeof kv.deleteRangeResponse>;
type Put = MessageOf<typeof kv.putResponse>;

const fastRange = (response: Range) => ({ ...response, kvs: response.kvs.map(encodeKeyValue) });
const fastDelete = (response: DeleteRange) => ({ ...response, prevKvs: response.prevKvs.map(encodeKeyValue) });
const fastPut = ({ header, prevKv }: Put) => ({ header, prevKv: prevKv === null ? null : encodeKeyValue(prevKv) });
const fastTxn = (response: kv.TxnResponseMessage): TxnResponse => ({
  ...response,
  responses: response.responses.flatMap(fastOp),
});

function fastOp(op: kv.ResponseOpMessage): ResponseOp[] {
  if (op.responseRange !== null) return [{ type: 'range', response: fastRange(op.responseRange) }];
  if (op.responsePut !== null) return [{ type: 'put', response: fastPut(op.responsePut) }];
  if (op.responseDeleteRange !== null) return [{ type: 'deleteRange', response: fastDelete(op.responseDeleteRange) }];
  return op.responseTxn === null ? [] : [{ type: 'txn', response: fastTxn(op.responseTxn) }];
}

/** Leaves out operations without a response, which the server never sends. */
function answered(response: kv.TxnResponseMessage): kv.TxnResponseMessage {
  const isAnswered = (op: kv.ResponseOpMessage) => Object.values(op).some((one) => one !== null);
  return {
    ...response,
    responses: response.responses
      .filter(isAnswered)
      .map((op) => ({ ...op, responseTxn: op.responseTxn === null ? null : answered(op.responseTxn) })),
  };
}

describe('responses of the KV service', () => {
  it('are written as by their tables', async () => {
    await agrees<Range>(kv.rangeResponse, (_, value) => responses.encodeRangeResponse(fastRange(value)));
    await agrees<Put>(kv.putResponse, (_, value) => responses.encodePutResponse(fastPut(value)));
    await agrees<DeleteRange>(kv.deleteRangeResponse, (_, value) =>
      responses.encodeDeleteRangeResponse(fastDelete(value)),
    );
    await fc.assert(
      fc.property(arbitraryMessage(kv.txnResponse), (value) => {
        const response = answered(value as unknown as kv.TxnResponseMessage);
        expect(responses.encodeTxnResponse(fastTxn(response)).toString('hex')).toBe(
          kv.txnResponse.encode(response).toString('hex'),
        );
      }),
      { numRuns: 50 },
    );
  });
});

describe('a KeyValue', () => {
  it('is read and written as by its table', async () => {
    await agrees<KeyValue>(keyValue, (bytes, value) => {
      expect(Buffer.from(encodeKeyValue(value)).equals(bytes)).toBe(true);
      return encodeKeyValue(keyValue.decode(bytes));
    });
  });
});

describe('the messages of Raft', () => {
  it('are read and written as by their tables', async () => {
    await agrees(raftEntry, (bytes) => {
      const entry = raftEntry.decode(bytes);
      const writer = Writer.sized(sizeEntry(entry));
      writeEntry(writer, entry);
      return writer.bytes;
    });
    await agrees(raftHardState, (bytes) => encodeHardState(raftHardState.decode(bytes)));
  });

  it('have no responses in them when they are sent', async () => {
    const table: AnyMessageCodec = raftMessage;
    await fc.assert(
      fc.property(arbitraryMessage(table), (value) => {
        const sent = table.encode({ ...value, responses: [] }).toString('hex');
        expect(encodeMessage(raftMessage.decode(table.encode(value))).toString('hex')).toBe(sent);
      }),
      { numRuns: 50 },
    );
  });

  it('refuse a known field with another wire type, and skip unknown fields', () => {
    expect(() => raftEntry.decode(Buffer.from('1201', 'hex'))).toThrow('wrong wireType = 2 for field Term');
    expect(raftEntry.decode(Buffer.from('2b08012c1005', 'hex')).term).toBe(5);
  });
});

describe('an InternalRaftRequest', () => {
  const header = fc.record({
    id: fc.bigInt(1n, 2n ** 64n - 1n),
    username: fc.string({ maxLength: 5 }),
    authRevision: fc.maxSafeNat(),
  });

  it('is read and written as by its table, with every kind of request', async () => {
    for (const { property, field } of internalRaftRequest.rows) {
      const table = field.codec.message?.();
      if (table === undefined || property === 'header') continue;
      await fc.assert(
        fc.property(header, arbitraryMessage(table), (requester, request) => {
          const bytes = internalRaftRequest.encode(
            internalRaftRequest.create({ header: requester, [property]: request }),
          );
          const raw = table.encode(request);
          expect(encodeInternalRequest(requester.id, field.number, raw, requester).toString('hex')).toBe(
            bytes.toString('hex'),
          );
          const decoded = decodeInternalRequest(bytes);
          expect(decoded.header).toEqual(requester);
          expect(encodeBody(decoded.body, table).toString('hex'), property).toBe(raw.toString('hex'));
        }),
        { numRuns: 10 },
      );
    }
  });

  function encodeBody(body: InternalBody, table: AnyMessageCodec): Buffer {
    if (body.type === 'none') throw new Error('no request');
    return body.type === 'txn' ? requests.encodeTxnRequest(body.request) : table.encode({ ...body.request });
  }
});

describe('a record of the WAL', () => {
  const walRecord = message('Record', {
    type: required(1, 'type', int53),
    crc: required(2, 'crc', uint32),
    data: optional(3, 'data', bytesType),
  });

  it('is read as by its table', async () => {
    const type = fc.constantFrom(...Object.values(recordType));
    await fc.assert(
      fc.property(type, fc.nat(2 ** 32 - 1), fc.option(fc.uint8Array({ maxLength: 300 })), (type, crc, data) => {
        const bytes = walRecord.encode({ type, crc, data });
        const view = new RecordView();
        expect(view.parse(bytes, 0, bytes.length)).toBe(true);
        expect([view.type, view.crc, view.hasData()]).toEqual([type, crc, data !== null]);
        if (data !== null) expect(Buffer.compare(bytes.subarray(view.dataStart, view.dataEnd), data)).toBe(0);
      }),
    );
  });
});
