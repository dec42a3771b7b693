/** Random messages of any table. */
import * as fc from 'fast-check';
import type { AnyMessageCodec, Field } from '../../../src/etcd/proto/table.ts';

/** Makes values for a kind of field. Numbers go up to 2^53, and down to -2^53 if the kind is signed. */
function arbitraryValue({ kind, cardinality, codec }: Field<unknown>, depth: number): fc.Arbitrary<unknown> {
  switch (kind) {
    case 'bool':
      return fc.boolean();
    case 'string':
      return fc.string({ unit: 'grapheme', maxLength: 5 });
    case 'bytes':
      return fc.uint8Array({ maxLength: 5 });
    case 'enum':
      // Only members send proto2 enums, and they send no other values than those with a name.
      if (cardinality === 'required') return fc.nat((codec.names?.length ?? 1) - 1);
      return fc.integer({ min: -3, max: 300 });
    case 'uint32':
      return fc.nat(2 ** 32 - 1);
    case 'int64':
      return typeof codec.zero === 'bigint' ? fc.bigInt(-(2n ** 63n), 2n ** 63n - 1n) : fc.maxSafeInteger();
    case 'uint64':
      return typeof codec.zero === 'bigint' ? fc.bigInt(0n, 2n ** 64n - 1n) : fc.maxSafeNat();
    default:
      if (codec.message === undefined) throw new Error(`no values for ${kind}`);
      return arbitraryMessage(codec.message(), depth + 1);
  }
}

const depthMax = 4;

export function arbitraryMessage(table: AnyMessageCodec, depth = 0): fc.Arbitrary<Record<string, unknown>> {
  const record = fc.record(
    Object.fromEntries(
      table.rows.map(({ property, field }) => {
        if (depth > depthMax && field.codec.message !== undefined) return [property, fc.constant(field.initial)];
        const value = arbitraryValue(field, depth);
        if (field.cardinality === 'repeated' || field.cardinality === 'packed')
          return [property, fc.array(value, { maxLength: 3 })];
        if (field.cardinality === 'optional') return [property, fc.option(value)];
        return [property, fc.oneof(fc.constant(field.initial), value)];
      }),
    ),
  );
  return record.map((value) => withoutOthersOfOneofs(table, value));
}

/** Keeps only the last field of each oneof, as every decoder does. */
function withoutOthersOfOneofs(table: AnyMessageCodec, value: Record<string, unknown>): Record<string, unknown> {
  const seen = new Set<string>();
  const kept = { ...value };
  for (const { property, field } of table.rows.toReversed()) {
    if (field.oneof === undefined || kept[property] === null) continue;
    if (seen.has(field.oneof)) kept[property] = null;
    seen.add(field.oneof);
  }
  return kept;
}
