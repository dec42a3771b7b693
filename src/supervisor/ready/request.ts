/** Expands the variables in the request of an HTTP check. Pure. */
import { bodyEncoding, type Encode } from '../../base/http/body-encoding.ts';
import type { RequestContent } from '../../base/http/http-request.ts';
import { expand, referencedVariables, type Scope } from '../../base/shell/expand.ts';
import type { HttpCheck } from './check.ts';

/** A shorter value, such as a port, would match unrelated text. */
const secretLengthMin = 6;

/** Only upper-case names count, so that OData's `$filter` and GraphQL's `$id` stay text. */
const isVariable = (name: string) => /^[A-Z][A-Z\d_]*$/.test(name);

/** Unset variables stay as written. Values in the host and the path are not encoded, so they can have `:` and `/`. */
export function expandRequest(check: HttpCheck, variable: Scope): RequestContent & { readonly url: string } {
  const { url, headers = {}, request: { method, body } = { method: 'GET', body: '' } } = check;
  const fill = (text: string, encode: Encode = String) =>
    expand(text, (name) => {
      const value = isVariable(name) ? variable(name) : undefined;
      return value && encode(value);
    });
  const [, login = '', address = '', query = ''] = /^(\w+:\/\/[^/?]*@)?([^?]*)(.*)$/.exec(url) ?? [];
  return {
    method,
    url: fill(login, encodeURIComponent) + fill(address) + fill(query, encodeURIComponent),
    headers: Object.fromEntries(Object.entries(headers).map(([name, value]) => [name, fill(value)])),
    body: fill(body, bodyEncoding({ headers, body })),
  };
}

/** Returns the names of the variables in a request, except for clusterctl's own. */
export function requestVariables({ url, headers = {}, request }: Partial<HttpCheck>): readonly string[] {
  const names = new Set(referencedVariables([url, request?.body, ...Object.values(headers)].join('\n')));
  return [...names].filter((name) => isVariable(name) && !/^(?:PORT$|CLUSTERCTL_)/.test(name));
}

/** Returns the values of `requestVariables` that are long enough to be masked. */
export function requestSecrets(check: HttpCheck, variable: Scope): readonly string[] {
  return requestVariables(check)
    .map((name) => variable(name) ?? '')
    .filter((value) => value.length >= secretLengthMin);
}
