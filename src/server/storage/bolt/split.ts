/** Decides how a node is divided into pages. */
import type { Node } from './node.ts';
import { pageHeaderBytes } from './page.ts';

/** The fewest items in a page that can be split, so that a branch stays a branch. */
const itemsPerPageMin = 2;

/**
 * Returns the ends (exclusive) of the pages' items, in order. The last one is the node's count. A node that fits into a page stays whole.
 * Otherwise all pages but the last are filled up to `fillPercent` of their size, which leaves room for keys in between. An item that is too
 * large for a page is stored in pages that overflow, with as few other items as the minimum allows.
 */
export function splitPoints(node: Node, pageSize: number, fillPercent: number): number[] {
  const roomBytes = Math.floor(pageSize * fillPercent) - pageHeaderBytes;
  // As in etcd's files, the last page has at least one item more than the minimum.
  const lastStartMax = node.count - itemsPerPageMin - 1;
  const ends: number[] = [];
  let restBytes = node.bytes();
  for (let at = 0, start = 0, usedBytes = 0; restBytes >= pageSize && node.count - start > 2 * itemsPerPageMin; at++) {
    const bytes = node.itemBytes(at);
    if (at === lastStartMax || (at - start >= itemsPerPageMin && usedBytes + bytes > roomBytes)) {
      ends.push(at);
      restBytes -= usedBytes;
      start = at;
      usedBytes = 0;
    }
    usedBytes += bytes;
  }
  ends.push(node.count);
  return ends;
}
