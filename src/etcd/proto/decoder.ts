/**
 * Generates the decoder of a message from its table. Hot path: a function of its own for each message lets V8 keep the fields in registers
 * and make one object of a fixed shape, which a loop over the table cannot. The source holds only names and numbers from the table:
 *
 *   let v1 = initial1, v2 = initial2;
 *   while (reader.pos < reader.end) {
 *     const tag = nextTag(reader, 'CompactionRequest');
 *     switch (tag) {
 *       case 8: v1 = read1(reader); break;
 *       case 16: v2 = read2(reader); break;
 *       default: skipField(reader, tag);
 *     }
 *   }
 *   return { revision: v1, physical: v2 };
 */
import { evaluate } from '../../base/evaluate.ts';
import { ProtoError, type Reader } from './codec.ts';
import { nextTag } from './go-rules.ts';

/** How deep a message may be nested in its own kind. Each level needs stack, and no --max-txn-ops allows deeper transactions. */
export const nestingMax = 1000;

/** Throws ProtoError. Bytes fields are views of the input. Only other decoders pass a `depth`. */
export type Decoder<M> = (reader: Reader, depth?: number) => Readonly<M>;

/** What a decoder needs to know of a field. See `Field` in table.ts. */
interface DecodedField {
  readonly number: number;
  readonly oneof?: string;
  readonly initial: unknown;
  readonly wires: readonly number[];
  readonly codec: {
    readonly wire: number;
    readonly message?: () => { readonly decodeFrom: Decoder<unknown> };
    readonly isRecursive?: boolean;
    read(reader: Reader): unknown;
  };
}

export function generateDecoder<M>(
  name: string,
  rows: readonly { readonly property: string; readonly field: DecodedField }[],
  skipField: (reader: Reader, tag: number) => void,
): Decoder<M> {
  const fields = rows.map(({ field }) => field);
  const scope: Record<string, unknown> = { ProtoError, nextTag, skipField };
  for (const { number, initial, codec } of fields) {
    scope[`initial${number}`] = initial;
    if (codec.message === undefined) scope[`read${number}`] = codec.read;
    else scope[`table${number}`] = codec.message();
  }
  const source = `function decode(reader, depth = 1) {
    if (depth > ${nestingMax}) throw new ProtoError('proto: ${name}: nested deeper than ${nestingMax}');
    ${fields.map(({ number, initial }) => `let v${number} = ${Array.isArray(initial) ? '[]' : `initial${number}`};`).join('\n')}
    while (reader.pos < reader.end) {
      const tag = nextTag(reader, '${name}');
      switch (tag) {
        ${fields.flatMap((field) => field.wires.map((wire) => caseOf(field, wire, fields))).join('\n')}
        default: skipField(reader, tag);
      }
    }
    return { ${rows.map(({ property, field }) => `${property}: v${field.number}`)} };
  }`;
  return evaluate(source, scope, `${name} decoder`) as Decoder<M>; // it sets every property from its own row
}

function caseOf({ number, oneof, initial, codec }: DecodedField, wire: number, all: readonly DecodedField[]): string {
  const label = `case ${number * 8 + wire}:`;
  if (wire !== codec.wire)
    return `${label} for (const packed = reader.message(); packed.more(); ) v${number}.push(read${number}(packed)); break;`;
  const depth = codec.isRecursive ? 'depth + 1' : 'depth';
  const value =
    codec.message === undefined ? `read${number}(reader)` : `table${number}.decodeFrom(reader.message(), ${depth})`;
  if (Array.isArray(initial)) return `${label} v${number}.push(${value}); break;`;
  const replaced = oneof === undefined ? [] : all.filter((other) => other.oneof === oneof);
  return `${label} ${replaced.map((other) => `v${other.number} = null; `).join('')}v${number} = ${value}; break;`;
}
