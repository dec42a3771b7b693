/** Turns an operation into an HTTP request, and the response into its reply. Pure. */

import { invariant } from '../../../base/assert.ts';
import { expand } from '../../../base/expand.ts';
import { parseJson, valueAt } from '../../../base/json-value.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import { shownUrl } from '../../../base/shown-url.ts';
import { shown } from '../../check/fields.ts';
import type { OperationType, Request, Workload } from '../../check/workloads/history.ts';
import { type HttpPlan, type HttpTemplate, type Reply, templateSyntax } from './plan.ts';

export interface HttpRequest extends Omit<HttpTemplate, 'url'> {
  readonly url: URL;
}

export interface HttpResponse {
  readonly status: number;
  readonly location?: string | undefined;
  readonly body: string;
}

/** The statuses that answer an operation with no: there is no value, it is another one, or the lock is somebody else's. */
const denials: Readonly<Partial<Record<OperationType, readonly number[]>>> = {
  read: [204, 404],
  dequeue: [204, 404],
  cas: [404, 409, 412],
  acquire: [409, 412, 423],
  release: [404, 409, 412, 423],
};

/** Returns the request for an operation. Values are escaped for their place, and are not searched for variables themselves. */
export function filled(
  requests: HttpPlan['requests'],
  { type, key, value, expected, token }: Request,
  variables: Readonly<Record<string, string>>,
): Result<HttpRequest, string> {
  const template = requests.get(type);
  invariant(template !== undefined, 'a workload asks only for the operations that have a request');
  const values: Record<string, unknown> = { ...variables, KEY: key, VALUE: value, EXPECTED: expected, TOKEN: token };
  const missing: string[] = [];
  const lookUp = (name: string) => {
    if (values[name] === undefined) missing.push(name);
    return String(values[name]);
  };
  const fill = (text: string, quote: (value: string) => string) =>
    expand(text, (name) => quote(lookUp(name)), templateSyntax);
  const url = fill(template.url, encodeURIComponent);
  const body = fill(template.body, quotingOf(template));
  const headers = Object.entries(template.headers).map(([name, text]) => [name, fill(text, String)]);
  if (missing.length > 0) return err(`$${missing[0]} has no value at this node`);
  if (!URL.canParse(url)) return err(`${shownUrl(url)} is not an address`);
  return ok({ ...template, url: new URL(url), body, headers: Object.fromEntries(headers) });
}

function quotingOf({ headers, body }: HttpTemplate): (value: string) => string {
  const [, type = ''] = Object.entries(headers).findLast(([name]) => name.toLowerCase() === 'content-type') ?? [];
  if (type.includes('urlencoded')) return encodeURIComponent;
  return type.includes('json') || /^\s*[{["]/.test(body) ? (value) => JSON.stringify(value).slice(1, -1) : String;
}

export function replyOf(
  workload: Workload,
  type: OperationType,
  { path, failed }: Pick<HttpTemplate, 'path' | 'failed'>,
  { status, body }: HttpResponse,
): Reply {
  const text = body.trim();
  const reason = `status ${status}${text === '' ? '' : `, ${shown(text)}`}`;
  const answer = (value: unknown): Reply => ({ type: 'ok', value });
  if (failed.includes(status)) return { type: 'failed', reason };
  if (denials[type]?.includes(status)) return answer(type === 'cas' ? false : null);
  if (status < 200 || status > 299) return { type: 'unknown', reason };
  const json = parseJson(text);
  if (path !== null) {
    if (json === undefined) return { type: 'mistake', reason: `path needs JSON, but the answer is ${shown(text)}` };
    // Many servers leave out fields that are empty or false.
    return answer(valueAt(json, path) ?? (type === 'cas' ? false : null));
  }
  if (type === 'cas') return answer(json !== false);
  if (text === '') return answer(type === 'acquire' ? true : null);
  // A number stays as it was written, so that 007 is not taken for 7.
  if (json !== undefined && typeof json !== 'number') return answer(json);
  return answer(workload === 'set' ? text.split(/\r?\n/) : text);
}
