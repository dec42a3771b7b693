import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  encodeDeletedKeyValue,
  encodeEventField,
  encodeKeyValue,
  eventType,
  type KeyValue,
  keyOf,
  keyValue,
  withoutValue,
} from '../../../src/etcd/proto/mvccpb.ts';
import { schemas } from './schema.ts';

const keyValueType = schemas.lookupType('mvccpb.KeyValue');
const watchResponseType = schemas.lookupType('etcdserverpb.WatchResponse');

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');
const number = fc.oneof(fc.nat(300), fc.maxSafeNat());
const keyValues: fc.Arbitrary<KeyValue> = fc.record({
  key: fc.uint8Array({ maxLength: 200 }),
  createRevision: number,
  modRevision: number,
  version: number,
  value: fc.uint8Array({ maxLength: 300 }),
  lease: fc.oneof(fc.constant(0n), fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n })),
});

function words(value: bigint): { low: number; high: number; unsigned: boolean } {
  const low = Number(BigInt.asIntN(32, value));
  return { low, high: Number(BigInt.asIntN(32, value >> 32n)), unsigned: false };
}

/** Converts a record to proto3's form, in which fields that are zero are absent. */
function schemaFields(kv: KeyValue): Record<string, unknown> {
  const fields = {
    key: kv.key.length > 0 ? kv.key : null,
    create_revision: kv.createRevision || null,
    mod_revision: kv.modRevision || null,
    version: kv.version || null,
    value: kv.value.length > 0 ? kv.value : null,
    lease: kv.lease === 0n ? null : words(kv.lease),
  };
  return Object.fromEntries(Object.entries(fields).filter(([, field]) => field !== null));
}

describe('a KeyValue', () => {
  it('has the bytes that the schema gives it', async () => {
    await fc.assert(
      fc.property(keyValues, (kv) => {
        const expected = keyValueType.encode(keyValueType.create(schemaFields(kv))).finish();
        expect(hex(encodeKeyValue(kv))).toBe(hex(expected));
        expect(hex(encodeKeyValue(keyValue.decode(expected)))).toBe(hex(expected));
        expect(hex(keyOf(expected))).toBe(hex(kv.key));
        expect(hex(withoutValue(expected))).toBe(hex(encodeKeyValue({ ...kv, value: new Uint8Array(0) })));
      }),
    );
  });

  it('has the bytes that etcd 3.6.5 stores', () => {
    const kv = { key: Buffer.from('a'), value: Buffer.from('1'), createRevision: 2, modRevision: 3, version: 2 };
    expect(hex(encodeKeyValue({ ...kv, lease: 777n }))).toBe('0a01611002180320022a0131308906');
  });

  it('of a deletion is its key and revision', () => {
    expect(hex(encodeDeletedKeyValue(Buffer.from('a'), 8))).toBe('0a01611808');
  });

  it('that is cut short is refused', () => {
    expect(() => keyValue.decode(Buffer.from('0a0561', 'hex'))).toThrow('unexpected EOF');
    expect(() => keyValue.decode(Buffer.from('0801', 'hex'))).toThrow('wrong wireType');
  });
});

describe('an event', () => {
  it('has the bytes that the schema gives it in a response, and takes key-values as they are', async () => {
    await fc.assert(
      fc.property(keyValues, fc.option(keyValues), fc.boolean(), (kv, prevKv, isDelete) => {
        const event = {
          ...(isDelete ? { type: 1 } : {}),
          kv: schemaFields(kv),
          ...(prevKv === null ? {} : { prev_kv: schemaFields(prevKv) }),
        };
        const expected = watchResponseType.encode(watchResponseType.create({ events: [event] })).finish();
        const encoded = encodeEventField({
          type: isDelete ? eventType.delete : eventType.put,
          kv: encodeKeyValue(kv),
          prevKv: prevKv === null ? null : encodeKeyValue(prevKv),
        });
        expect(hex(encoded)).toBe(hex(expected));
      }),
    );
  });
});
