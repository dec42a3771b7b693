import { stripVTControlCharacters } from 'node:util';
import { parseObject } from '../../base/json-check.ts';
import { abridged } from '../../base/shortened.ts';

/** A longer line is cut. */
const lineLengthMax = 300;

/** Strips colours from a line, and reduces a JSON log record to its level, message and error. */
export function readableLine(line: string): string {
  const { level, msg, error } = parseObject(line) ?? {};
  const parts = [level, msg, error].filter((part) => typeof part === 'string');
  const text = stripVTControlCharacters(typeof msg === 'string' ? parts.join(': ') : line);
  return abridged(text, lineLengthMax);
}
