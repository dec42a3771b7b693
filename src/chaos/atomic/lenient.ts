/** The conditions of the rules that apply only in a scenario without `strict`. They guess from names and shapes. Pure. */

import { snakeCase } from './default-answers.ts';
import type { Difference, ExpectedWrite } from './model.ts';
import { isOverwrite } from './writes.ts';

const quantityName =
  /(?:^|_)(?:stock|inventory|qty|quantity|balance|amount|credit|total|count|counter|available|remaining|reserved|sold|left|seat|point|quota)s?(?:_|$)/;

/** Whether a write that a failed action leaves behind looks harmless: "last seen", a worker's heartbeat, or a cache entry. */
export function mayAccompany(write: ExpectedWrite): boolean {
  return (
    write.isTouch === true ||
    write.verb === 'opaque' ||
    (write.isDeferred && !write.hasId && isOverwrite(write)) ||
    (mayBeCache(write) && !write.isVital)
  );
}

/** Whether a missing write looks like a cache entry for data that the execution has stored. */
export function isAfterthought(write: ExpectedWrite, { code, written }: Difference): boolean {
  if (!mayBeCache(write)) return false;
  if (code === 'not-done') return written.length > 0;
  const hasRows = written.some((other) => other.write.store === 'sql' && !mayBeCache(other.write));
  return hasRows && (write.store === 'sql' || write.store === 'redis');
}

export function mayBeCache(write: ExpectedWrite): boolean {
  if (write.store === 'redis' && write.verb === 'delete') return true;
  return (write.store === 'redis' ? isOverwrite(write) : write.isShared) && !isQuantity(write);
}

export function isQuantity({ target, columns = [] }: ExpectedWrite): boolean {
  return [target, ...columns].some((name) => quantityName.test(snakeCase(name)));
}
