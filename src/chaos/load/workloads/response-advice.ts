/** Shows how a response was read, and the lines of a scenario that would read it otherwise. Pure. */
import { shownUrl } from '../../../base/shown-url.ts';
import { requestText } from '../../history/workloads/describe.ts';
import { isQuery } from '../../history/workloads/history.ts';
import { responseText } from './http-messages.ts';
import type { Attempt, Exchange } from './plan.ts';

type Key = 'failed' | 'empty' | 'done';

const meanings: Readonly<Record<Key, string>> = {
  failed: 'that nothing was done, as from a follower',
  empty: 'no value',
  done: 'success',
};
const containsMax = 40;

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
export const ambiguityAdvice =
  'if a member that does not lead responds in the same way as one without a value, the store has to tell the two apart';

/** Whether only a rule of the user can have made a success of this response. */
export function isErrorStatus({ status }: Exchange): boolean {
  return status >= 400 && status !== 404;
}

/** For an operation among those that contradict each other. */
export function unusualAdvice(attempt: Attempt): string {
  if (attempt.type === 'read' && attempt.exchange !== undefined && isErrorStatus(attempt.exchange))
    return `${requestText(attempt)} at ${attempt.node} counts as no value by the rule empty: ${responseAdvice(attempt, [])}; ${ambiguityAdvice}`;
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
