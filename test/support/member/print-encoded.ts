import { JsonPrinter } from '../../../src/etcd/proto/json-printer.ts';
import type { AnyMessageCodec } from '../../../src/etcd/proto/table.ts';

/** Returns the whole JSON text of an encoded message. */
export function printEncoded(table: AnyMessageCodec, bytes: Uint8Array): string {
  const printer = new JsonPrinter(table, bytes);
  let text = '';
  for (let piece = printer.next(); piece !== null; piece = printer.next()) text += piece;
  return text;
}
