/** The permissions of a role, in the order in which etcd stores them: by their keys. */
import type { Permission } from '../../etcd/proto/authpb.ts';
import { compareKeys, isOpenEnd } from '../mvcc/key-range.ts';
import type { ApiRange } from './key-ranges.ts';

/** Returns whether a permission may be granted for a range. */
export function isGrantable({ key, rangeEnd }: ApiRange): boolean {
  if (key.length === 0) return false;
  return rangeEnd.length === 0 || isOpenEnd(rangeEnd) || compareKeys(key, rangeEnd) < 0;
}

/**
 * Adds a permission, or changes the type of the one for the same range. As in etcd, only the first permission with the same key is
 * considered for a change. A range may therefore be listed twice, and both permissions count.
 */
export function withPermission(permissions: readonly Permission[], granted: Permission): readonly Permission[] {
  const first = permissions.findIndex(({ key }) => compareKeys(key, granted.key) >= 0);
  const place = first < 0 ? permissions.length : first;
  const existing = permissions[place];
  if (existing !== undefined && isSameRange(existing, granted)) return permissions.with(place, granted);
  return [...permissions, granted].sort((a, b) => compareKeys(a.key, b.key));
}

/** Removes every permission for a range. The result has the same length if there was none. */
export function withoutPermission(permissions: readonly Permission[], range: ApiRange): readonly Permission[] {
  return permissions.filter((permission) => !isSameRange(permission, range));
}

function isSameRange(a: ApiRange, b: ApiRange): boolean {
  return compareKeys(a.key, b.key) === 0 && compareKeys(a.rangeEnd, b.rangeEnd) === 0;
}
