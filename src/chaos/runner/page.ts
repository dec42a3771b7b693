/** Fetches a page of the application to its end, and compares it with what a probe requires. */
import { connectUnverified, type GetOptions, type HttpAnswer, httpGet } from '../../base/http-get.ts';
import { parseJson, valueAt } from '../../base/json-value.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { quoted } from '../../base/shortened.ts';
import { shownUrl } from '../../base/shown-url.ts';
import type { WantedPage } from '../scenario/scenario.ts';

/** A longer page counts as no answer. */
const pageBytesMax = 64 * 1024 * 1024;

/** Succeeds if the page is as wanted. Rejects if there is no whole answer. */
export async function checkPage(url: string, wanted: WantedPage, signal: AbortSignal): Promise<Result<void, string>> {
  const { status, body } = await getPage(url, wanted.status, { signal, connect: connectUnverified });
  const problem = status === wanted.status ? bodyProblem(body, wanted) : String(status);
  return problem === null ? ok(undefined) : err(`${shownUrl(url)} answers ${problem}`);
}

/** A redirect is expected of the address itself. Any other status is that of the page where a browser would end up. */
export function getPage(url: string, expected: number, options: GetOptions): Promise<HttpAnswer> {
  return httpGet(url, { ...options, bodyBytesMax: pageBytesMax, followsRedirects: expected < 300 || expected >= 400 });
}

function bodyProblem(body: string, { contains, json }: WantedPage): string | null {
  if (contains !== undefined && !body.includes(contains)) return `without ${quoted(contains)}: ${quoted(body)}`;
  if (json === undefined) return null;
  const document = parseJson(body);
  if (document === undefined) return `without JSON: ${quoted(body)}`;
  for (const [path, wanted] of Object.entries(json)) {
    const found = valueAt(document, path);
    if (found === undefined) return `without a value at ${path}: ${quoted(body)}`;
    if (found !== wanted) return `with ${valueText(found)} at ${path}, expected ${valueText(wanted)}`;
  }
  return null;
}

function valueText(value: unknown): string {
  if (typeof value === 'object' && value !== null) return Array.isArray(value) ? 'a list' : 'an object';
  return typeof value === 'string' ? quoted(value) : String(value);
}
