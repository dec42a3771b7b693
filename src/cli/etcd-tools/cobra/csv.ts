/** Reads and writes one record of CSV as Go's encoding/csv does. Flags that take a list, such as --endpoints, use it. */
import { err, ok, type Result } from '../../../base/result.ts';

/** Returns the fields of the first line. The error has Go's text, with the column in bytes. */
export function readCsvLine(text: string): Result<readonly string[], string> {
  const fields: string[] = [];
  let at = 0;
  while (true) {
    if (text[at] !== '"') {
      const field = /^[^,\r\n]*/.exec(text.slice(at))?.[0] ?? '';
      const quote = field.indexOf('"');
      if (quote >= 0) return failure(text, at + quote, 'bare " in non-quoted-field');
      fields.push(field);
      at += field.length;
    } else {
      const inner = /^"((?:[^"]|"")*)"/.exec(text.slice(at));
      if (inner === null) return failure(text, text.length, 'extraneous or missing " in quoted-field');
      fields.push((inner[1] ?? '').replaceAll('""', '"'));
      at += inner[0].length;
      if (at < text.length && !/^(?:,|\r?\n)/.test(text.slice(at)))
        return failure(text, at - 1, 'extraneous or missing " in quoted-field');
    }
    if (text[at] !== ',') return ok(fields);
    at++;
  }
}

function failure(text: string, at: number, reason: string): Result<never, string> {
  return err(`parse error on line 1, column ${Buffer.byteLength(text.slice(0, at)) + 1}: ${reason}`);
}

export function writeCsvLine(fields: readonly string[]): string {
  return fields.map((field) => (needsQuotes(field) ? `"${field.replaceAll('"', '""')}"` : field)).join(',');
}

function needsQuotes(field: string): boolean {
  return field === '\\.' || /[,"\r\n]|^\s/.test(field);
}
