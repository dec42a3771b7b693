import { stripVTControlCharacters } from 'node:util';
import { parseObject } from '../../base/json/json-check.ts';
import { abridged } from '../../base/text/shortened.ts';

/** A longer line is cut. */
const lineLengthMax = 300;
/** The same for a JSON record, whose error often follows many other fields. */
const recordLengthMax = 1_000;

/**
 * Strips colours from a line, and reduces a JSON log record of etcd to its level, message and error. The record of another
 * program keeps all fields, because any of them may have the error.
 */
export function readableLine(line: string, isEtcd: boolean): string {
  const record = parseObject(line);
  if (record && !isEtcd) return abridged(stripVTControlCharacters(line), recordLengthMax);

  const { level, msg, error } = record ?? {};
  const parts = [level, msg, error].filter((part) => typeof part === 'string');
  const text = stripVTControlCharacters(typeof msg === 'string' ? parts.join(': ') : line);
  return abridged(text, lineLengthMax);
}
