/** Shows how a response was read, and the lines of a scenario that would read it otherwise. Pure. */
import { invariant } from '../../../base/assert.ts';
import { shownUrl } from '../../../base/text/shown-url.ts';
import { requestText } from '../../history/workloads/describe.ts';
import { isQuery } from '../../history/workloads/history.ts';
import { responseText } from './http-messages.ts';
import type { Attempt, Exchange, WorkloadPlan } from './plan.ts';
import { firstStatusOf } from './read-refusals.ts';

type Key = 'failed' | 'empty' | 'done';

const meanings: Readonly<Record<Key, string>> = {
  failed: 'that nothing was done, as from a follower',
  empty: 'no value',
  done: 'success',
};
const containsMax = 40;
const bodyLengthMax = 500;

/** Returns the request, the response, and a line to add for each of these meanings. Empty if there is no HTTP response. */
export function responseAdvice({ type, exchange }: Attempt, keys: readonly Key[]): string {
  if (exchange === undefined) return '';
  const { method, url, redirect } = exchange;
  const via = redirect === undefined ? '' : `status ${redirect.status} to ${shownUrl(redirect.url.href)}, then `;
  const lines = keys
    .filter(
      (key) =>
        (key !== 'empty' || (isQuery(type) && redirect === undefined)) && (key !== 'done' || exchange.status < 300),
    )
    .map((key) => `if that means ${meanings[key]}, add ${key}: [${ruleFor(exchange, key)}] to load.http.${type}`);
  return [`${method} ${shownUrl(url.href)} got ${via}${responseText(exchange)}`, ...lines].join('; ');
}

/** What the user can do if one response has two meanings. */
export const ambiguityAdvice = 'if a follower and a missing key get the same response, list it under empty only';

/** For a read whose error counts as a refusal. */
export function refusalWarning(read: Attempt, plan: WorkloadPlan): string {
  const status = read.exchange && firstStatusOf(read.exchange);
  return `${stableText(read, plan)} from one member while another served it, so status ${status} counts as a refusal if it has no result: to say so, add failed: [${read.exchange && ruleFor(read.exchange, 'failed')}] to load.http.read`;
}

/** For a read whose refusal cannot be told from no value, or has the status of a response that only lacks `path`. */
export function ambiguityWarning(read: Attempt, plan: WorkloadPlan): string {
  const observed =
    read.inference === undefined
      ? `a node refuses reads with status ${read.exchange?.status}, and the response for a missing key has that status too, without the field at path`
      : `${stableText(read, plan)} for a written key from a node that takes no write, which cannot be told from no value`;
  return `${observed}. So a read counts as no value only if its node returns a value just before and after it: to have each read judged, make the store respond with 404 for a missing key`;
}

/** Leaves out the ports, keys and ids, so that a search prints the text once, and not for each stack. */
function stableText({ exchange }: Attempt, { client }: WorkloadPlan): string {
  const template = client.type === 'http' ? client.requests.get('read') : undefined;
  invariant(exchange !== undefined && template !== undefined, 'only a read over HTTP has a status');
  const { status, body, redirect } = exchange;
  const via = redirect === undefined ? '' : `status ${redirect.status}, then `;
  const shortened = body.slice(0, bodyLengthMax).replace(/[\w.:-]+/g, (word) => (/\d/.test(word) ? '…' : word));
  return `${template.method} ${shownUrl(template.url)} got ${via}${responseText({ status, body: shortened })}`;
}

/** For an operation among those that contradict each other. */
export function unusualAdvice(attempt: Attempt): string {
  if (attempt.inference === 'rule')
    return `${requestText(attempt)} at ${attempt.node} counts as no value by the rule empty: ${responseAdvice(attempt, [])}`;
  const reading = attempt.type === 'read' ? 'no value' : 'acknowledged';
  return `${requestText(attempt)} at ${attempt.node} counts as ${reading}, but its response is unlike those of the first pass: ${responseAdvice(attempt, ['failed'])}`;
}

/** The rule has the start of the body, up to the first word that may vary. */
function ruleFor({ status, body, redirect }: Exchange, key: Key): string {
  if (redirect !== undefined && key === 'failed') return String(redirect.status);
  const start = (body.trim().split('\n', 1)[0] ?? '').slice(0, containsMax + 1);
  const contains = (start.length > containsMax ? start.replace(/[\w-]*.$/, '') : start).split(/[\w-]*\d/, 1)[0] ?? '';
  return /\w/.test(contains) ? `{ status: ${status}, contains: '${contains.replaceAll("'", "''")}' }` : String(status);
}
