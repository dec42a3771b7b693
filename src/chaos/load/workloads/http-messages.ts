/** Turns an operation into an HTTP request, and the response into its reply. Pure. */

import { invariant } from '../../../base/assert.ts';
import { bodyEncoding } from '../../../base/http/body-encoding.ts';
import { parseJson, valueAt } from '../../../base/json/json-value.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import { expand } from '../../../base/shell/expand.ts';
import { abridged } from '../../../base/text/shortened.ts';
import { shownUrl } from '../../../base/text/shown-url.ts';
import { shown } from '../../history/fields.ts';
import {
  hasResult,
  isQuery,
  type OperationType,
  type Request,
  type Workload,
} from '../../history/workloads/history.ts';
import {
  type Exchange,
  type HttpPlan,
  type HttpTemplate,
  keyVariable,
  type Reply,
  type ResponseRule,
  templateSyntax,
} from './plan.ts';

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
const accepted = 202;
const seeOther = 303;
const missingPage = 404;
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

/** The user's rules come first. Without one that matches, the status and the body decide. */
export function replyOf(
  workload: Workload,
  type: OperationType,
  template: Pick<HttpTemplate, 'path' | 'failed' | 'empty' | 'done'>,
  response: HttpResponse,
): Reply {
  const { path, failed, empty = [], done } = template;
  const reason = responseText(response);
  if (matchesAny(failed, response)) return { type: 'refused', reason };
  if (matchesAny(empty, response)) return { type: 'ok', value: null, isByRule: true };
  if (done !== undefined && matchesAny(done, response)) return resultIn(workload, type, path, response.body.trim());
  const reply = defaultReply(workload, type, path, response);
  if (reply.type !== 'ok' || denials[type]?.includes(response.status)) return reply;
  if (done !== undefined) return { type: 'error', reason };
  // A serialized `Result` of Rust has this field, and so have the replies of many Go programs, even on success.
  const error = valueAt(parseJson(response.body), 'Err');
  if (!isEmpty(error) && (path === null || isEmpty(reply.value)))
    return { ...reply, doubt: { form: `Err ${typeof error === 'object' ? Object.keys(error ?? {}) : error}`, reason } };
  return response.status === accepted ? { ...reply, doubt: { form: 'accepted', reason } } : reply;
}

export function responseText({ status, body }: Pick<HttpResponse, 'status' | 'body'>): string {
  const text = body.trim();
  return `status ${status}${text === '' ? '' : `, ${abridged(text.replace(/\s+/g, ' '), reasonLengthMax)}`}`;
}

function matchesAny(rules: readonly ResponseRule[], { status, body }: HttpResponse): boolean {
  return rules.some((rule) => {
    if (typeof rule === 'number') return rule === status;
    if ((rule.status ?? status) !== status || !body.includes(rule.contains ?? '')) return false;
    const fieldAt = (path: string) => valueAt(parseJson(body), path);
    if (rule.path !== undefined && isEmpty(fieldAt(rule.path))) return false;
    return Object.entries(rule.json ?? {}).every(([path, value]) => fieldAt(path) === value);
  });
}

function defaultReply(workload: Workload, type: OperationType, path: string | null, response: HttpResponse): Reply {
  const [{ status }, text, reason] = [response, response.body.trim(), responseText(response)];
  const answer = (value: unknown): Reply => ({ type: 'ok', value });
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
  const result = resultIn(workload, type, path, text, json);
  if (path === null || result.type !== 'ok' || isEmpty(json)) return result;
  // Many servers omit fields that are empty or false.
  const keys = path
    .split('.')
    .filter((_, at, all) => valueAt(json, all.slice(0, at + 1).join('.')) === undefined).length;
  return keys > 0 ? { ...result, missing: { keys, reason } } : result;
}

/** Returns the result in the body of a success. */
function resultIn(
  workload: Workload,
  type: OperationType,
  path: string | null,
  text: string,
  json = parseJson(text),
): Reply {
  const answer = (value: unknown): Reply => ({ type: 'ok', value });
  if (path !== null && !hasResult(type)) return answer(null);
  if (path !== null) return answer(valueAt(json, path) ?? (type === 'cas' ? false : null));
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

/** Whether a JSON value is missing, null, false, 0, or an empty string, array or object. */
export function isEmpty(field: unknown): boolean {
  return !field || (typeof field === 'object' && Object.keys(field).length === 0);
}

/** Returns the request that follows a redirect by the rules of fetch, or null if the response is not a redirect. */
export function redirected(request: HttpRequest, response: HttpResponse): HttpRequest | null {
  const { status, location } = response;
  const { failed, empty = [], done = [] } = request;
  if (
    location === undefined ||
    !redirectStatuses.includes(status) ||
    matchesAny([...failed, ...empty, ...done], response)
  )
    return null;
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
 * Returns the reply at the end of redirects. A follower that points to its leader with a GET has not carried out a write,
 * and one that points to another path may have left out the key.
 */
export function replyAfter(reply: Reply, first: HttpRequest, last: HttpRequest, exchange: Exchange): Reply {
  const { redirect, status } = exchange;
  if (reply.type !== 'ok' || redirect === undefined) return reply;
  const isSamePath = last.url.pathname === first.url.pathname;
  if (isSamePath && last.method !== first.method && last.url.host !== first.url.host) {
    const reason = `status ${redirect.status} turns the ${first.method} into a GET at ${last.url.host}: respond with 307`;
    return { ...reply, doubt: { form: 'redirect to a GET', reason } };
  }
  const reason = `status ${redirect.status} redirects to ${shownUrl(last.url.href)}, which has status ${status}`;
  return !isSamePath && status === missingPage
    ? { ...reply, doubt: { form: 'redirect to a missing page', reason } }
    : reply;
}

/** Whether the location is like `http:///kv/k1`, in which the URL parser would take `kv` for the host. */
export function lacksHost({ location = '' }: HttpResponse): boolean {
  return /^(?:https?:)?\/{3}/i.test(location);
}

/** Whether a 301 or 302 comes from a follower that points to its leader. A GET there would not acknowledge a POST. */
export function isAmbiguousRedirect(request: HttpRequest, { status }: HttpResponse, next: HttpRequest): boolean {
  return (
    status !== seeOther &&
    next.method !== request.method &&
    next.url.port !== request.url.port &&
    next.url.pathname === request.url.pathname
  );
}
