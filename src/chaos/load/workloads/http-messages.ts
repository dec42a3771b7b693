/** Turns an operation into an HTTP request, and the response into its reply. Pure. */

import { invariant } from '../../../base/assert.ts';
import { bodyEncoding } from '../../../base/body-encoding.ts';
import { expand } from '../../../base/expand.ts';
import { parseJson, valueAt } from '../../../base/json-value.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import { abridged } from '../../../base/shortened.ts';
import { shownUrl } from '../../../base/shown-url.ts';
import { shown } from '../../history/fields.ts';
import {
  hasResult,
  isQuery,
  type OperationType,
  type Request,
  type Workload,
} from '../../history/workloads/history.ts';
import { type HttpPlan, type HttpTemplate, keyVariable, type Reply, templateSyntax } from './plan.ts';

export interface HttpRequest extends Omit<HttpTemplate, 'url'> {
  readonly url: URL;
}

export interface HttpResponse {
  readonly status: number;
  readonly location?: string | undefined;
  readonly body: string;
}

/** The statuses of a negative result: the value is missing or different, or another client holds the lock. */
const denials: Readonly<Partial<Record<OperationType, readonly number[]>>> = {
  read: [204, 404],
  dequeue: [204, 404],
  cas: [404, 409, 412],
  acquire: [409, 412, 423],
  release: [404, 409, 412, 423],
};

const redirectStatuses = [301, 302, 303, 307, 308];
const seeOther = 303;
const bodyHeader = /^content-(?:encoding|language|location|type)$/i;
const originHeader = /^(?:authorization|proxy-authorization|cookie|host)$/i;

const reasonLengthMax = 200;
const errorPaths = ['error', 'errors', 'err', 'errmsg', 'Error', 'results.0.error', '0.error'];
const notFound = /^"(?:(?:key.)?not.?found|no such key|empty)"$/i;

/**
 * Returns the request for an operation. Values are escaped for their place, and are not searched for variables
 * themselves.
 */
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
  const body = fill(template.body, bodyEncoding(template));
  const headers = Object.entries(template.headers).map(([name, text]) => [name, fill(text, String)]);
  const path = template.path?.replace(keyVariable, () => key) ?? null;
  if (missing.length > 0)
    return err(`$${missing[0]} has no value at this node: define it for every node, or remove it from the request`);
  if (!URL.canParse(url)) return err(`${shownUrl(url)} is not a valid URL`);
  return ok({ ...template, url: new URL(url), body, path, headers: Object.fromEntries(headers) });
}

export function replyOf(
  workload: Workload,
  type: OperationType,
  { path, failed }: Pick<HttpTemplate, 'path' | 'failed'>,
  { status, body }: HttpResponse,
): Reply {
  const text = body.trim();
  const reason = `status ${status}${text === '' ? '' : `, ${abridged(text.replace(/\s+/g, ' '), reasonLengthMax)}`}`;
  const answer = (value: unknown): Reply => ({ type: 'ok', value });
  if (failed.includes(status)) return { type: 'refused', reason };
  if (denials[type]?.includes(status)) return answer(type === 'cas' ? false : null);
  if (status < 200 || status > 299) return { type: 'error', reason };
  const json = parseJson(text);
  if (path !== null && json === undefined)
    return { type: 'malformed', reason: `path needs JSON, but the response is ${shown(text)}` };
  const value = path === null ? undefined : valueAt(json, path);
  if (path !== null && !hasResult(type)) return (value ?? false) === false ? { type: 'error', reason } : answer(null);
  const error = json === undefined ? /^err(?:or)?\b/i.exec(text) : errorIn(json);
  // A default such as 0 or [] beside an error is not a result. But false is a refusal, and the error its reason.
  if (error !== null && isEmpty(value) && value !== false) {
    // A conditional operation may report with `{"ok": false}` that its condition does not hold.
    const isDenial =
      error === false
        ? ['cas', 'acquire', 'release'].includes(type)
        : isQuery(type) && notFound.test(JSON.stringify(error));
    return isDenial ? answer(type === 'cas' ? false : null) : { type: 'error', reason };
  }
  if (path !== null) {
    // Many servers omit fields that are empty or false.
    const keys = path
      .split('.')
      .filter((_, at, all) => valueAt(json, all.slice(0, at + 1).join('.')) === undefined).length;
    const missing = keys > 0 && !isEmpty(json) && { missing: { keys, reason } };
    return { type: 'ok', value: value ?? (type === 'cas' ? false : null), ...missing };
  }
  if (type === 'cas') return answer(json !== false);
  if (text === '') return answer(type === 'acquire' ? true : null);
  // A number stays as it was written, so that 007 is not taken for 7.
  if (json !== undefined && typeof json !== 'number') return answer(json);
  return answer(workload === 'set' ? text.split(/\r?\n/) : text);
}

/**
 * Returns the error that a body reports in the manner of GraphQL, JSON-RPC, JSend or rqlite, or null. False stands for
 * a mere flag such as `"ok": false`.
 */
function errorIn(json: unknown): unknown {
  const error = errorPaths.map((path) => valueAt(json, path)).find((field) => !isEmpty(field));
  if (error !== undefined) return error;
  const status = valueAt(json, 'status');
  if (typeof status === 'string' && /^(?:error|fail)/i.test(status)) return status;
  return valueAt(json, 'ok') === false || valueAt(json, 'success') === false ? false : null;
}

function isEmpty(field: unknown): boolean {
  return !field || (typeof field === 'object' && Object.keys(field).length === 0);
}

/** Returns the request that follows a redirect by the rules of fetch, or null if the response is not a redirect. */
export function redirected(request: HttpRequest, { status, location }: HttpResponse): HttpRequest | null {
  if (location === undefined || !redirectStatuses.includes(status) || request.failed.includes(status)) return null;
  const url = new URL(location, request.url);
  const becomesGet =
    status === seeOther ? !/^(?:GET|HEAD)$/.test(request.method) : status < seeOther && request.method === 'POST';
  const isDropped = (name: string) =>
    (becomesGet && bodyHeader.test(name)) || (url.origin !== request.url.origin && originHeader.test(name));
  const headers = Object.fromEntries(Object.entries(request.headers).filter(([name]) => !isDropped(name)));
  // A refusal of the GET says nothing about the operation before it.
  return { ...request, url, headers, ...(becomesGet && { method: 'GET', body: '', failed: [] }) };
}

/**
 * Whether a 301 or 302 may come from a follower that points to its leader. A GET there would not acknowledge a POST.
 */
export function isAmbiguousRedirect(request: HttpRequest, { status }: HttpResponse, next: HttpRequest): boolean {
  return (
    status !== seeOther &&
    next.method !== request.method &&
    next.url.port !== request.url.port &&
    next.url.pathname === request.url.pathname
  );
}
