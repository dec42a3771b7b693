/** Prints messages in the compact text form of Go's protobuf, which occurs in log lines and in the status of a member. */
import type { AnyMessageCodec, Field, MessageCodec } from './table.ts';

/** Returns the fields that are not zero, each with a space behind it. */
export function printText<M>(message: MessageCodec<M>, value: Readonly<M>): string {
  return fieldsOf(message, value as Readonly<Record<string, unknown>>); // the properties are those of the table
}

function fieldsOf(table: AnyMessageCodec, value: Readonly<Record<string, unknown>>): string {
  let text = '';
  for (const { property, field } of table.rows) {
    const item = value[property];
    const items = field.cardinality === 'repeated' || field.cardinality === 'packed' ? (item as unknown[]) : [item];
    for (const one of items) if (isPrinted(field, one)) text += `${field.name}:${textOf(field, one)} `;
  }
  return text;
}

function isPrinted({ cardinality, codec }: Field<unknown>, value: unknown): boolean {
  return cardinality === 'optional' ? value !== null : cardinality !== 'single' || !codec.isZero(value);
}

function textOf({ codec }: Field<unknown>, value: unknown): string {
  if (codec.message !== undefined) return `<${fieldsOf(codec.message(), value as Readonly<Record<string, unknown>>)}>`;
  if (typeof value === 'string') return quote(Buffer.from(value));
  if (value instanceof Uint8Array) return quote(value);
  return (typeof value === 'number' ? codec.names?.[value] : undefined) ?? String(value);
}

const escapes: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r', '\t': '\\t', '"': '\\"', '\\': '\\\\' };

function quote(bytes: Uint8Array): string {
  const { buffer, byteOffset, length } = bytes;
  const octets = Buffer.from(buffer, byteOffset, length).toString('latin1');
  const escaped = octets.replace(/[^ !#-[\]-~]/g, (octet) => escapes[octet] ?? octal(octet));
  return `"${escaped}"`;
}

function octal(octet: string): string {
  return `\\${octet.charCodeAt(0).toString(8).padStart(3, '0')}`;
}
