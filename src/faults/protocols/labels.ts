/** Labels for HTTP requests and keys. They end up in shared files, so they leave out values. Pure. */
import type { Operation } from '../model/call.ts';

/** Words in lower case or camel case, or a version such as `v2`. Anything else may be an id or a token. */
const plainSegment = /^(?:v\d{1,2}|[A-Z]?[a-z_.-]{0,24}(?:[A-Z][a-z]{2,12}){0,3})$/;
const segmentsMax = 6;

export function httpOperation(method: string, target: string): Operation {
  return { label: httpLabel(method, target), access: /^(?:GET|HEAD|OPTIONS)$/.test(method) ? 'read' : 'write' };
}

/** Returns a label such as `POST /orders/:id/pay`, without the query. */
export function httpLabel(method: string, target: string): string {
  const path = target.replace(/^\w+:\/\/[^/]*/, '').replace(/[?#;].*/s, '');
  const segments = path.split('/', segmentsMax + 1).map((segment) => (plainSegment.test(segment) ? segment : ':id'));
  return `${method} ${segments.join('/') || '/'}`;
}

/** A word before a number or a UUID, as in `order-17`. The word must not be hexadecimal itself. */
const idPrefix = /^(?=[a-z]*[g-z])[a-z_.-]{2,24}[_.-](?=\d+$|[\da-f]{8}[\da-f-]*$)/;
/** SHA-256, SHA-1 or MD5. Its slashes would give each key another pattern. */
const base64Hash = /(?<![A-Za-z\d+])(?:[A-Za-z\d+/]{43}=|[A-Za-z\d+/]{27}=|[A-Za-z\d+/]{22}==)(?=$|[:|}])/g;

/** Returns a pattern such as `/orders/:id` or `cart:id:items` for a key of etcd or Redis. */
export function keyPattern(key: string): string {
  // Behind the prefix, a capital letter suggests the name of a person or a place.
  const isPlain = (segment: string, offset: number) =>
    plainSegment.test(segment) && (offset <= 1 || !/^[A-Z]/.test(segment));
  return key
    .replace(base64Hash, '0')
    .replace(/[^/:{}|]+/g, (segment, offset: number) =>
      isPlain(segment, offset) ? segment : `${idPrefix.exec(segment) ?? ''}:id`,
    )
    .replaceAll('::id', ':id');
}
