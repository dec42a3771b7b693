/**
 * How the qualifiers of a trial get from its process to the search, and what the qualifiers mean for the search. Pure.
 */
import { parseObject } from '../../base/json/json-check.ts';
import { asHint, endsTest, isQualifierCode, type Qualifier, qualifier, rowOf } from '../../base/notices/qualifier.ts';

/** Returns the line that a trial writes to standard error. */
export function qualifierRecord({ level, code, text, place }: Qualifier): string {
  return `${JSON.stringify({ level, code, text, place })}\n`;
}

/** Returns null for any other line. */
export function parseQualifierRecord(line: string): Qualifier | null {
  const { level, code, text, place } = parseObject(line) ?? {};
  if (typeof code !== 'string' || !isQualifierCode(code) || typeof text !== 'string') return null;
  const item = qualifier(code, text, typeof place === 'string' ? place : null);
  return level === 'hint' ? asHint(item) : item;
}

/**
 * Returns what a qualifier of the trial in `file` means for the search. A qualifier with a place in that file is left
 * out unless the qualifier is harmful: lint has reported on the user's own file, and the steps are generated. The user
 * cannot change the timing of the steps either.
 */
export function trialQualifier(item: Qualifier, file: string): Qualifier | null {
  const { code, text, place } = item;
  if (place === file || place?.startsWith(`${file}:`)) return endsTest(item) ? qualifier(code, text) : null;
  return { level: rowOf(code).isOfSteps ? 'hint' : item.level, code, text, place };
}
