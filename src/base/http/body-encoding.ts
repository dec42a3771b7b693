/** Encodes values that are inserted into the body of an HTTP request. Pure. */
import type { RequestContent } from './http-request.ts';

export type Encode = (value: string) => string;

const escapeJson: Encode = (value) => JSON.stringify(value).slice(1, -1);

/** Returns the function that encodes a value for a form, a JSON string or plain text. */
export function bodyEncoding({ headers, body }: Pick<RequestContent, 'headers' | 'body'>): Encode {
  const [, type = ''] = Object.entries(headers).findLast(([name]) => name.toLowerCase() === 'content-type') ?? [];
  if (type.includes('urlencoded')) return encodeURIComponent;
  return type.includes('json') || /^\s*[{["]/.test(body) ? escapeJson : String;
}
