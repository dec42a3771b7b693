/** Parses an env file by foreman's rules. Pure. */
import type { Problem } from '../../base/files/problem.ts';
import { type Assignment, assignment, defectOf, type EnvFile, type IsDeferred } from './model.ts';
import { protect, templateOf } from './template.ts';

/**
 * Parses `KEY=value` without whitespace before the key or around the `=`, and drops other lines with a warning. Only a
 * whole value can be quoted.
 */
export function parseForeman(file: string, text: string, isDeferred: IsDeferred): EnvFile {
  const assignments: Assignment[] = [];
  const problems: Problem[] = [];
  for (const [index, line] of text.split('\n').entries()) {
    if (/^\s*(?:#|$)/.test(line)) continue;
    const place = { file, line: index + 1, column: 1 };
    const [, key, raw] = /^(\w+)=(.*)$/.exec(line) ?? [];
    if (key === undefined || raw === undefined) {
      const message = 'line ignored: expected KEY=value at the start of the line';
      problems.push({ ...place, severity: 'warning', qualifierCode: 'env-line', code: 'not-an-assignment', message });
      continue;
    }

    const isFilled = (name: string) => isDeferred(name, key);
    const single = /^'(.*)'$/.exec(raw)?.[1];
    const template = single === undefined ? unquotedTemplate(raw, isFilled) : protect(single);
    const defect = defectOf(key, template);
    if (defect !== null) problems.push({ ...place, severity: 'error', ...defect });
    assignments.push(assignment(key, template, place.line, isDeferred));
  }
  return { file, assignments, problems };
}

/** Returns the template of a value without quotes, or of what is between its double quotes. */
function unquotedTemplate(raw: string, isFilled: (name: string) => boolean): string {
  const double = /^"(.*)"$/.exec(raw)?.[1];
  if (double === undefined) return templateOf(raw, isFilled);
  return double.replaceAll('\\n', '\n').replace(/\\(\\\$|.)/g, (_, escaped: string) => protect(escaped));
}
