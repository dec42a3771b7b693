/** Decides which differences `chaos execution` only notes without `strict`, so that scenarios of 0.4.0 keep their verdicts. Pure. */

import type { Amount } from './amounts.ts';
import type { ExpectedWrite } from './baseline.ts';
import type { Difference } from './compare.ts';
import { snakeCase } from './default-answers.ts';
import { isOverwrite } from './writes.ts';

const quantityName =
  /(?:^|_)(?:stock|inventory|qty|quantity|balance|amount|credit|total|count|counter|available|remaining|reserved|sold|left|seat|point|quota)s?(?:_|$)/;

/** Returns why the difference may be harmless, or null if it fails the check. */
export function noteOf({ code, written, missing, doubled, doubt }: Difference): string | null {
  const mayRemain = ({ write }: Amount): boolean =>
    write.isTouch ||
    write.verb === 'opaque' ||
    (write.isDeferred && !write.hasId && isOverwrite(write)) ||
    (mayBeCache(write) && !write.isVital);
  if (doubt?.type === 'upsert' && doubled.some(({ write }) => isQuantity(write))) return null;
  if (doubt !== null && doubt.type !== 'requests' && doubt.type !== 'leftover') return doubt.text;
  if (code === 'half-done' && written.every(mayRemain)) return 'what remains may only accompany the request';
  const hasRows = written.some(({ write }) => write.store === 'sql' && !mayBeCache(write));
  const isAfterthought = ({ write }: Amount): boolean =>
    mayBeCache(write) &&
    (code === 'not-done' ? written.length > 0 : hasRows && (write.store === 'sql' || write.store === 'redis'));
  return code !== 'done-twice' && missing.every(isAfterthought) ? 'it may be a cache or "last seen"' : null;
}

export function mayBeCache(write: ExpectedWrite): boolean {
  if (write.store === 'redis' && write.verb === 'delete') return true;
  return (write.store === 'redis' ? isOverwrite(write) : write.isShared) && !isQuantity(write);
}

function isQuantity({ target, columns = [] }: ExpectedWrite): boolean {
  return [target, ...columns].some((name) => quantityName.test(snakeCase(name)));
}
