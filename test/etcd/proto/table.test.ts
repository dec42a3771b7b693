import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { ProtoError } from '../../../src/etcd/proto/codec.ts';
import * as auth from '../../../src/etcd/proto/etcdserverpb-auth.ts';
import * as lease from '../../../src/etcd/proto/etcdserverpb-lease.ts';
import * as maintenance from '../../../src/etcd/proto/etcdserverpb-maintenance.ts';
import * as watch from '../../../src/etcd/proto/etcdserverpb-watch.ts';
import * as raftpb from '../../../src/etcd/proto/raftpb-tables.ts';
import { type AnyMessageCodec, bool, enumOf, message, packed } from '../../../src/etcd/proto/table.ts';
import { arbitraryMessage } from './arbitrary-message.ts';
import { tables } from './print-schema.ts';
import { schemas } from './schema.ts';

/** Every table, with its type in the schema. */
const types = [...tables].map(([table, fullName]) => [table, schemas.lookupType(fullName)] as const);

/**
 * Converts a message to the form for protobufjs: names from the .proto files, 64-bit integers as text, and without the fields that proto3
 * does not write.
 */
function toSchemaObject(table: AnyMessageCodec, value: Record<string, unknown>): Record<string, unknown> {
  const object: Record<string, unknown> = {};
  for (const { property, field } of table.rows) {
    const convert = (item: unknown): unknown => {
      if (field.codec.message !== undefined)
        return toSchemaObject(field.codec.message(), item as Record<string, unknown>);
      return typeof item === 'bigint' ? item.toString() : item;
    };
    const item = value[property];
    if (field.cardinality === 'repeated' || field.cardinality === 'packed')
      object[field.name] = (item as unknown[]).map(convert);
    else if (field.cardinality === 'required') object[field.name] = convert(item);
    else if (field.cardinality === 'optional' ? item !== null : !isZero(item)) object[field.name] = convert(item);
  }
  return object;
}

function isZero(value: unknown): boolean {
  return value === 0 || value === 0n || value === '' || value === false || (value as Uint8Array).length === 0;
}

describe('every message of the tables', () => {
  it('has the bytes that protobufjs writes and reads back as it was', { tags: 'slow' }, async () => {
    for (const [table, type] of types) {
      await fc.assert(
        fc.property(arbitraryMessage(table), (value) => {
          const bytes = table.encode(value);
          const theirs = type.encode(type.fromObject(toSchemaObject(table, value))).finish();
          expect(bytes.toString('hex'), table.name).toBe(Buffer.from(theirs).toString('hex'));
          expect(plain(table.decode(bytes))).toEqual(plain(value));
        }),
        { numRuns: 10 },
      );
    }
  });
});

/** Converts byte fields to hex text, because views and copies have different classes. */
function plain(value: unknown): unknown {
  if (value instanceof Uint8Array) return Buffer.from(value).toString('hex');
  if (Array.isArray(value)) return value.map(plain);
  if (typeof value === 'object' && value !== null)
    return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, plain(item)]));
  return value;
}

describe('malformed input', () => {
  const refuses = (hex: string): string => {
    try {
      lease.leaseGrantRequest.decode(Buffer.from(hex, 'hex'));
    } catch (error) {
      return error instanceof Error ? error.message : String(error);
    }
    return 'accepted';
  };

  it('is refused in the words of Go', () => {
    expect(refuses('08')).toBe('unexpected EOF');
    expect(refuses('0a00')).toBe('proto: wrong wireType = 2 for field TTL');
    expect(refuses('00')).toBe('proto: LeaseGrantRequest: illegal tag 0 (wire type 0)');
    expect(refuses('1c')).toBe('proto: LeaseGrantRequest: wiretype end group for non-group');
    expect(refuses('1e00')).toBe('proto: illegal wireType 6');
    expect(refuses('1a05aa')).toBe('unexpected EOF');
    expect(refuses('08ffffffffffffffffffff01')).toBe('proto: integer overflow');
  });

  it('any bytes are decoded or refused with a ProtoError, by every table', async () => {
    const bytes = fc.oneof(
      fc.uint8Array({ maxLength: 60 }),
      fc.array(fc.constantFrom(0, 1, 2, 3, 8, 0x0a, 0x12, 0x1a, 0x22, 0x7f, 0x80, 0xff), { maxLength: 60 }),
    );
    await fc.assert(
      fc.property(fc.constantFrom(...types), bytes, ([table], input) => {
        try {
          table.encode(table.decode(Uint8Array.from(input)));
        } catch (error) {
          expect(error).toBeInstanceOf(ProtoError);
        }
      }),
      { numRuns: 2000 },
    );
  });

  it('unknown fields and groups are stepped over', () => {
    expect(refuses('18ac02')).toBe('accepted');
    expect(refuses('1b08ac021c')).toBe('accepted');
    expect(refuses('1b2308ac02241c')).toBe('accepted');
    expect(refuses('1b08ac02')).toBe('unexpected EOF');
  });

  it('int64 values beyond 2^53 are clamped, of both signs', () => {
    expect(maintenance.hashKvRequest.decode(Buffer.from('08ffffffffffffffff7f', 'hex')).revision).toBe(2 ** 53 - 1);
    expect(maintenance.hashKvRequest.decode(Buffer.from('0880808080808080808001', 'hex')).revision).toBe(1 - 2 ** 53);
  });
});

describe('a password in Latin-1', () => {
  it('differs from another one, and keeps its bytes', () => {
    const bytesOf = (password: string) => Buffer.concat([Buffer.of(0x12, 4), Buffer.from(password, 'latin1')]);
    const [first, second] = ['päss', 'püss'].map((password) => auth.authenticateRequest.decode(bytesOf(password)));
    expect(first).not.toEqual(second);
    expect(first && auth.authenticateRequest.encode(first)).toEqual(bytesOf('päss'));
  });
});

describe('packed fields', () => {
  const table = message('Packed', { kinds: packed(5, 'kinds', enumOf()), flags: packed(6, 'flags', bool) });

  it('are written packed and read packed, unpacked and mixed', () => {
    expect(table.encode({ kinds: [0, 1, 300], flags: [] }).toString('hex')).toBe('2a040001ac02');
    expect(table.decode(Buffer.from('28002a0201022805', 'hex')).kinds).toEqual([0, 1, 2, 5]);
  });

  it('of proto2 are written one by one, and read in the same forms', () => {
    const { confState } = raftpb;
    expect(confState.encode(confState.create({ voters: [1n, 2n] })).toString('hex')).toBe('080108022800');
    expect(confState.decode(Buffer.from('08010a0202032800', 'hex')).voters).toEqual([1n, 2n, 3n]);
  });
});

describe('a oneof', () => {
  it('has the field that was written last', () => {
    const create = watch.watchRequest.encode(
      watch.watchRequest.create({ createRequest: watch.watchCreateRequest.create() }),
    );
    const cancel = watch.watchRequest.encode(watch.watchRequest.create({ cancelRequest: { watchId: 7n } }));
    const decoded = watch.watchRequest.decode(Buffer.concat([create, cancel]));
    expect(decoded).toEqual({ createRequest: null, cancelRequest: { watchId: 7n }, progressRequest: null });
  });
});

describe('the filters of a watch', () => {
  it('are written packed', () => {
    const request = watch.watchCreateRequest.create({ filters: [watch.filterType.noPut, watch.filterType.noDelete] });
    expect(watch.watchCreateRequest.encode(request).toString('hex')).toBe('2a020001');
  });
});
