/** Compares an HTTP response with what a check expects. Pure. */
import { parseJson, valueAt } from '../../base/json/json-value.ts';
import { abridged, quoted } from '../../base/text/shortened.ts';
import { shownUrl } from '../../base/text/shown-url.ts';
import type { AttemptResult, HttpCheck } from './check.ts';

/** A failure keeps this much of a body. */
export const keptBodyChars = 200;

type Mask = (text: string) => string;

/** `mask` is applied before the body is truncated, so that no part of a secret remains. */
export function classifyResponse(check: HttpCheck, status: number, body: string, mask: Mask): AttemptResult {
  const code = status === check.status ? 'content' : 'status';
  const problem = code === 'content' ? bodyProblem(body, check, mask) : String(status);
  if (problem === null) return { type: 'passed', body };
  const isUnavailable = code === 'status' && (status >= 500 || status === 408 || status === 429);
  const message = `${shownUrl(check.url)} answers ${problem}`;
  return {
    type: isUnavailable ? 'unavailable' : 'wrong',
    code,
    message,
    status,
    body: abridged(mask(body), keptBodyChars),
  };
}

function bodyProblem(body: string, { contains, json }: HttpCheck, mask: Mask): string | null {
  if (contains !== undefined && !body.includes(contains)) return `without ${quoted(contains)}: ${quoted(mask(body))}`;
  if (json === undefined) return null;
  const document = parseJson(body);
  if (document === undefined) return `without JSON: ${quoted(mask(body))}`;
  for (const [path, wanted] of Object.entries(json)) {
    const found = valueAt(document, path);
    if (found === undefined) return `without a value at ${path}: ${quoted(mask(body))}`;
    if (found !== wanted) return `with ${valueText(found, mask)} at ${path}, expected ${valueText(wanted, mask)}`;
  }
  return null;
}

function valueText(value: unknown, mask: Mask): string {
  if (typeof value === 'object' && value !== null) return Array.isArray(value) ? 'a list' : 'an object';
  return typeof value === 'string' ? quoted(mask(value)) : String(value);
}
