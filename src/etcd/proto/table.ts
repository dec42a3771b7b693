/**
 * A message is a table of fields, from which its TypeScript type, its decoder and its encoder are derived.
 * The encoding is gogo's: fields are in the order of their numbers, proto3 zeros are omitted, and repeated scalars are packed.
 */
import { bytesOfText, textOfBytes } from '../../base/text/byte-text.ts';
import { Reader, sizeDelimited, sizeVarint, sizeVarint64, Writer, wireType } from './codec.ts';
import { type Decoder, generateDecoder } from './decoder.ts';
import { clampedInt64, unexpectedField } from './go-rules.ts';

/** The encoding of one value. Sizes are in bytes, without the tag. */
export interface ValueCodec<T> {
  readonly kind: string;
  /** The names of an enum's values, from 0 on. */
  readonly names?: readonly string[];
  /** Returns the table of a nested message. */
  readonly message?: () => AnyMessageCodec;
  /** Whether the nested message may contain the one that has this field. */
  readonly isRecursive?: boolean;
  readonly wire: number;
  readonly zero: T;
  isZero(value: T): boolean;
  read(reader: Reader): T;
  size(value: T): number;
  write(writer: Writer, value: T): void;
}

/** One row of a message's table. T is the type of the field in the message. */
export interface Field<T> {
  readonly number: number;
  /** The name in the .proto file. The names in JSON and in Go's error texts are derived from it. */
  readonly name: string;
  readonly cardinality: 'single' | 'required' | 'optional' | 'repeated' | 'packed';
  /** The oneof that the field belongs to. At most one of its fields is not null. */
  readonly oneof?: string;
  readonly kind: string;
  /** The encoding of a value, or of one element of a list. */
  readonly codec: ValueCodec<unknown>;
  readonly initial: T;
  readonly wires: readonly number[];
  size(value: T): number;
  write(writer: Writer, value: T): void;
}

/** The fields of message type M, by M's property names. */
export type Fields<M> = { readonly [K in keyof M]: Field<M[K]> };

export interface Row {
  readonly property: string;
  /** The field's name in JSON, such as rangeEnd. etcd prints the name of the .proto file instead, and reads both. */
  readonly jsonName: string;
  readonly field: Field<unknown>;
}

/** A message type: its name and its codec. */
export interface MessageCodec<M> {
  readonly name: string;
  readonly fields: Fields<M>;
  /** The fields in the order of their numbers. */
  readonly rows: readonly Row[];
  /** Returns a message in which every field that is not given is zero. */
  create(given?: Partial<M>): Readonly<M>;
  readonly decodeFrom: Decoder<M>;
  /** Throws ProtoError. Bytes fields are views of the input. */
  decode(bytes: Uint8Array): Readonly<M>;
  /**
   * Skips a field that this table does not have, for the hand-written decoder of a hot message. Throws ProtoError for one that it has,
   * because the decoder then did not expect its wire type.
   */
  skipField(reader: Reader, tag: number): void;
  size(value: Readonly<M>): number;
  write(writer: Writer, value: Readonly<M>): void;
  encode(value: Readonly<M>): Buffer;
}

/** Any message type, for code that treats all of them alike. */
export type AnyMessageCodec = MessageCodec<Record<string, unknown>>;

/** The TypeScript type of a message, derived from its table. */
export type MessageOf<T> = T extends MessageCodec<infer M> ? Readonly<M> : never;

const noBytes = new Uint8Array(0);

/** uint64 below 2^53: terms, indexes, sizes. */
export const uint53: ValueCodec<number> = {
  kind: 'uint64',
  wire: wireType.varint,
  zero: 0,
  isZero: (value) => value === 0,
  read: (reader) => reader.varint53(),
  size: sizeVarint,
  write: (writer, value) => writer.varint(value),
};

/** int64 as a number, clamped to ±2^53: revisions, limits, sizes, times to live. */
export const int53: ValueCodec<number> = {
  kind: 'int64',
  wire: wireType.varint,
  zero: 0,
  isZero: (value) => value === 0,
  read: clampedInt64,
  size: (value) => (value < 0 ? 10 : sizeVarint(value)),
  write: (writer, value) => writer.int53(value),
};

/** int64 with all 64 bits: leases. */
export const int64: ValueCodec<bigint> = {
  kind: 'int64',
  wire: wireType.varint,
  zero: 0n,
  isZero: (value) => value === 0n,
  read: (reader) => reader.int64(),
  size: sizeVarint64,
  write: (writer, value) => writer.varint64(value),
};

/** uint64 with all 64 bits: member, cluster and request ids. */
export const uint64: ValueCodec<bigint> = { ...int64, kind: 'uint64', read: (reader) => reader.uint64() };

/** An enum, with the names of its values from 0 on. A client may send any number. */
export function enumOf(...names: readonly string[]): ValueCodec<number> {
  return { ...int53, kind: 'enum', names, read: (reader) => reader.int32() };
}

/** uint32: checksums. */
export const uint32: ValueCodec<number> = {
  ...uint53,
  kind: 'uint32',
  read: (reader) => reader.int32() >>> 0,
};

export const bool: ValueCodec<boolean> = {
  kind: 'bool',
  wire: wireType.varint,
  zero: false,
  isZero: (value) => !value,
  read: (reader) => reader.bool(),
  size: () => 1,
  write: (writer, value) => writer.bool(value),
};

export const string: ValueCodec<string> = {
  kind: 'string',
  wire: wireType.bytes,
  zero: '',
  isZero: (value) => value === '',
  read: (reader) => reader.string(),
  size: (value) => sizeDelimited(Buffer.byteLength(value)),
  write: (writer, value) => writer.delimited(Buffer.from(value)),
};

/** A string that clients may send in any encoding, because Go does not check it. The text keeps all bytes: see base/text/byte-text.ts. */
export const anyString: ValueCodec<string> = {
  ...string,
  read: (reader) => textOfBytes(reader.bytesView()),
  size: (value) => sizeDelimited(bytesOfText(value).length),
  write: (writer, value) => writer.delimited(bytesOfText(value)),
};

export const bytes: ValueCodec<Uint8Array> = {
  kind: 'bytes',
  wire: wireType.bytes,
  zero: noBytes,
  isZero: (value) => value.length === 0,
  read: (reader) => reader.bytesView(),
  size: (value) => sizeDelimited(value.length),
  write: (writer, value) => writer.delimited(value),
};

/** A nested message. */
export function nested<M>(message: MessageCodec<M>): ValueCodec<Readonly<M>> {
  return nestedCodec(message.name, () => message, false, message.size);
}

/**
 * A nested message whose table is declared further down, because the two contain each other. Such messages may nest deeply, and each level
 * needs the size of all below it. So sizes are remembered, and a message must not be changed after it was encoded.
 */
export function nestedLater<M extends object>(name: string, message: () => MessageCodec<M>): ValueCodec<Readonly<M>> {
  const sizes = new WeakMap<Readonly<M>, number>();
  return nestedCodec(name, message, true, (value) => {
    const size = sizes.get(value) ?? message().size(value);
    sizes.set(value, size);
    return size;
  });
}

function nestedCodec<M>(
  name: string,
  message: () => MessageCodec<M>,
  isRecursive: boolean,
  size: (value: Readonly<M>) => number,
): ValueCodec<Readonly<M>> {
  return {
    kind: name,
    message,
    isRecursive,
    wire: wireType.bytes,
    get zero() {
      return message().create();
    },
    isZero: () => false,
    read: (reader) => message().decodeFrom(reader.message()),
    size: (value) => sizeDelimited(size(value)),
    write: (writer, value) => {
      writer.varint(size(value));
      message().write(writer, value);
    },
  };
}

function sizeTag(number: number): number {
  return sizeVarint(number * 8);
}

/** A proto3 field, which is not written if it is zero. */
export function single<T>(number: number, name: string, codec: ValueCodec<T>): Field<T> {
  return {
    ...required(number, name, codec),
    cardinality: 'single',
    size: (value) => (codec.isZero(value) ? 0 : sizeTag(number) + codec.size(value)),
    write: (writer, value) => {
      if (codec.isZero(value)) return;
      writer.varint(number * 8 + codec.wire);
      codec.write(writer, value);
    },
  };
}

/** A non-nullable proto2 field of gogo, which is always written. */
export function required<T>(number: number, name: string, codec: ValueCodec<T>): Field<T> {
  return {
    number,
    name,
    cardinality: 'required',
    kind: codec.kind,
    codec,
    initial: codec.zero,
    wires: [codec.wire],
    size: (value) => sizeTag(number) + codec.size(value),
    write: (writer, value) => {
      writer.varint(number * 8 + codec.wire);
      codec.write(writer, value);
    },
  };
}

/** A field with presence: a nested message or a nullable proto2 scalar. Null means absent. */
export function optional<T>(number: number, name: string, codec: ValueCodec<T>): Field<T | null> {
  return {
    number,
    name,
    cardinality: 'optional',
    kind: codec.kind,
    codec,
    initial: null,
    wires: [codec.wire],
    size: (value) => (value === null ? 0 : sizeTag(number) + codec.size(value)),
    write: (writer, value) => {
      if (value === null) return;
      writer.varint(number * 8 + codec.wire);
      codec.write(writer, value);
    },
  };
}

/** A field of a oneof. Null means that another field is set, or none. Decoding keeps the last one that was sent. */
export function oneof<T>(group: string, number: number, name: string, codec: ValueCodec<T>): Field<T | null> {
  return { ...optional(number, name, codec), oneof: group };
}

/** Returns the wire types of a list. As in Go, scalars are read both packed and one by one, however they are written. */
function listWires({ wire }: ValueCodec<unknown>): readonly number[] {
  return wire === wireType.bytes ? [wire] : [wire, wireType.bytes];
}

/** Repeated strings, bytes, messages or proto2 scalars, with one field per element. */
export function repeated<T>(number: number, name: string, codec: ValueCodec<T>): Field<readonly T[]> {
  return {
    number,
    name,
    cardinality: 'repeated',
    kind: codec.kind,
    codec,
    initial: [],
    wires: listWires(codec),
    size: (values) => values.reduce((sum, value) => sum + sizeTag(number) + codec.size(value), 0),
    write: (writer, values) => {
      for (const value of values) {
        writer.varint(number * 8 + codec.wire);
        codec.write(writer, value);
      }
    },
  };
}

/** Repeated proto3 scalars, which are written packed. */
export function packed<T>(number: number, name: string, codec: ValueCodec<T>): Field<readonly T[]> {
  const sizeBody = (values: readonly T[]): number => values.reduce((sum, value) => sum + codec.size(value), 0);
  return {
    number,
    name,
    cardinality: 'packed',
    kind: codec.kind,
    codec,
    initial: [],
    wires: listWires(codec),
    size: (values) => (values.length === 0 ? 0 : sizeTag(number) + sizeDelimited(sizeBody(values))),
    write: (writer, values) => {
      if (values.length === 0) return;
      writer.varint(number * 8 + wireType.bytes);
      writer.varint(sizeBody(values));
      for (const value of values) codec.write(writer, value);
    },
  };
}

/** Returns Go's name of a field in error texts: range_end becomes RangeEnd, member_ID becomes Member_ID. */
function goName(name: string): string {
  return name.replace(/^[a-z]|_[a-z]/g, (match) => match.slice(-1).toUpperCase());
}

function jsonName(name: string): string {
  return name.replace(/_./g, (match) => match.slice(1).toUpperCase());
}

/** Declares a message type by its table. The order of the fields does not matter. */
export function message<M>(name: string, fields: Fields<M>): MessageCodec<M> {
  const rows = Object.entries<Field<unknown>>(fields)
    .map(([property, field]) => ({ property, jsonName: jsonName(field.name), field }))
    .sort((a, b) => a.field.number - b.field.number);
  // Made when they are needed, because a starting member declares more than a hundred messages.
  let names: { readonly [number: number]: string } | null = null;
  let decoder: Decoder<M> | null = null;

  const create = (given: Partial<M> = {}): Readonly<M> => {
    const value: Record<string, unknown> = {};
    for (const { property, field } of rows)
      value[property] = (given as Record<string, unknown>)[property] ?? field.initial;
    return value as M; // every property was set from its own row
  };
  const skipField = (reader: Reader, tag: number): void => {
    names ??= Object.fromEntries(rows.map(({ field }) => [field.number, goName(field.name)]));
    unexpectedField(reader, tag, name, names);
  };
  const size = (value: Readonly<M>): number =>
    rows.reduce((sum, { property, field }) => sum + field.size(value[property as keyof M]), 0);
  const write = (writer: Writer, value: Readonly<M>): void => {
    for (const { property, field } of rows) field.write(writer, value[property as keyof M]);
  };
  const encode = (value: Readonly<M>): Buffer => {
    const writer = Writer.sized(size(value));
    write(writer, value);
    return writer.bytes;
  };
  const codec = {
    name,
    fields,
    rows,
    create,
    // The first call replaces this function, so that callers reach the decoder directly.
    decodeFrom: (reader: Reader, depth?: number): Readonly<M> => {
      decoder ??= generateDecoder<M>(name, rows, skipField);
      codec.decodeFrom = decoder;
      return decoder(reader, depth);
    },
    decode: (input: Uint8Array): Readonly<M> => codec.decodeFrom(new Reader(input)),
    skipField,
    size,
    write,
    encode,
  };
  return codec;
}
