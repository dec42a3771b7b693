/**
 * Prints encoded messages as JSON, as Go's protojson does with etcd's options: the names of the .proto files, 64-bit integers as strings,
 * and no zeros. Messages that this member encodes have their fields in order and no zeros either, so each field is printed as it is read.
 * A response with a million keys needs neither a million objects nor one long string.
 */
import { Reader } from './codec.ts';
import { unexpectedField } from './go-rules.ts';
import type { AnyMessageCodec, Field } from './table.ts';

/** How a string is quoted. */
export type Quote = (text: string) => string;

/** A piece of text ends after this many characters, and after the value that exceeds them. */
const pieceChars = 32 * 1024;

/** A message whose fields are being printed. */
interface Open {
  readonly table: AnyMessageCodec;
  readonly reader: Reader;
  /** The field that was printed last. */
  last: Field<unknown> | null;
}

export class JsonPrinter {
  readonly #quote: Quote;
  readonly #open: Open[];
  #text = '{';

  constructor(table: AnyMessageCodec, bytes: Uint8Array, quote: Quote = JSON.stringify) {
    this.#quote = quote;
    this.#open = [{ table, reader: new Reader(bytes), last: null }];
  }

  /** Whether all pieces were returned. */
  get isDone(): boolean {
    return this.#open.length === 0 && this.#text === '';
  }

  /** Returns the next piece of the text, or null at its end. Throws ProtoError if the message is malformed. */
  next(): string | null {
    for (let message = this.#open.at(-1); message !== undefined; message = this.#open.at(-1)) {
      if (this.#text.length > pieceChars) break;
      if (message.reader.more()) this.#printField(message);
      else {
        this.#text += isList(message.last) ? ']}' : '}';
        this.#open.pop();
      }
    }
    const piece = this.#text;
    this.#text = '';
    return piece === '' ? null : piece;
  }

  #printField(message: Open): void {
    const { table, reader, last } = message;
    const tag = reader.tag();
    const number = tag >>> 3;
    const field = last?.number === number ? last : table.rows.find((row) => row.field.number === number)?.field;
    if (field === undefined || !field.wires.includes(tag & 7)) {
      unexpectedField(reader, tag, table.name, {});
      return;
    }
    if (field === last) this.#text += ',';
    else {
      if (last !== null) this.#text += isList(last) ? '],' : ',';
      this.#text += `"${field.name}":${isList(field) ? '[' : ''}`;
      message.last = field;
    }
    const { codec } = field;
    if (codec.message !== undefined) {
      this.#text += '{';
      this.#open.push({ table: codec.message(), reader: reader.message(), last: null });
    } else if ((tag & 7) !== codec.wire) {
      for (const packed = reader.message(); packed.more();)
        this.#text += this.#scalar(field, codec.read(packed)) + (packed.more() ? ',' : '');
    } else this.#text += this.#scalar(field, codec.read(reader));
  }

  #scalar({ codec }: Field<unknown>, value: unknown): string {
    if (value instanceof Uint8Array) {
      const { buffer, byteOffset, length } = value;
      return `"${Buffer.from(buffer, byteOffset, length).toString('base64')}"`;
    }
    if (typeof value === 'string') return this.#quote(value);
    const name = typeof value === 'number' ? codec.names?.[value] : undefined;
    if (name !== undefined) return `"${name}"`;
    return codec.kind === 'int64' || codec.kind === 'uint64' ? `"${value}"` : String(value);
  }
}

function isList(field: Field<unknown> | null): boolean {
  return field !== null && (field.cardinality === 'repeated' || field.cardinality === 'packed');
}

/** Quotes a string like Go's encoding/json, which makes it safe within HTML. The gateway prints the messages of streams with it. */
export function quoteForHtml(text: string): string {
  const quoted = JSON.stringify(text);
  return quoted.replace(/[<>&\u2028\u2029]/g, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`);
}
