/** Splits a stored JSON document into fields, so that a time or an id in it does not hide a lost update. Pure. */

import { parseJson } from '../../base/json/json-value.ts';
import { keyPattern } from './labels.ts';

type Field = readonly [path: readonly string[], value: string];

const documentCharsMax = 65_536;
const depthMax = 16;
const fieldsMax = 100;
/** An SQL literal has quotes, and PostgreSQL's binary `jsonb` begins with a version byte. */
const wrappedDocument = /^[^[{]{0,2}([[{].*[\]}])'?$/s;

/** Returns the scalars of objects, and the sizes of objects and arrays. Returns nothing if the text is not a document. */
export function jsonFields(text: string): readonly Field[] {
  const json = text.length > documentCharsMax ? undefined : wrappedDocument.exec(text)?.[1];
  if (json === undefined) return [];
  // MySQL's drivers escape the quotes in a literal.
  const document = parseJson(json) ?? parseJson(json.replace(/\\(["'\\])/g, '$1'));
  return document === undefined ? [] : fieldsOf(document, []).slice(0, fieldsMax);
}

/** Is equal for two documents that differ only in the order of their members, which `jsonb` does not keep. */
export function unorderedText(document: string): string {
  return document
    .split(/[,{}]/)
    .map((member) => member.trim())
    .sort()
    .join();
}

function fieldsOf(value: unknown, path: readonly string[]): readonly Field[] {
  // Two large integers may have been rounded to one number.
  if (typeof value === 'number' && Math.abs(value) > Number.MAX_SAFE_INTEGER) return [];
  if (typeof value !== 'object' || value === null) return [[path, String(value)]];
  const entries = Object.entries(value);
  const members = Array.isArray(value) || path.length === depthMax ? [] : entries.slice(0, fieldsMax);
  return [
    [[...path, 'size()'], String(entries.length)],
    ...members.flatMap(([name, member]) => fieldsOf(member, [...path, keyPattern(name)])),
  ];
}
