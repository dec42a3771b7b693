/**
 * Finds the intervals that contain a point: a binary search tree ordered by their starts, in which every node knows the latest end below it.
 * Random priorities keep the tree balanced (a treap), whatever the order in which intervals come and go.
 */
import { seededRandom } from '../../base/algorithms/prng.ts';

/** A half-open interval of keys. The texts have one character per byte, so that they are in the order of the keys. */
export interface Interval {
  readonly start: string;
  /** Exclusive. Null means that there is no end. */
  readonly end: string | null;
}

class Node<T extends Interval> {
  readonly item: T;
  readonly priority: number;
  left: Node<T> | null = null;
  right: Node<T> | null = null;
  /** The latest end of this node and those below it. */
  latestEnd: string | null;

  constructor(item: T, priority: number) {
    this.item = item;
    this.priority = priority;
    this.latestEnd = item.end;
  }
}

type Tree<T extends Interval> = Node<T> | null;

export class IntervalTree<T extends Interval> {
  #root: Tree<T> = null;
  readonly #random = seededRandom(1);

  /** Adds an item. There must be none with the same interval. */
  add(item: T): void {
    const [before, after] = split(this.#root, item);
    this.#root = join(join(before, new Node(item, this.#random.below(2 ** 31))), after);
  }

  /** Removes an item, which must be there. */
  delete(item: T): void {
    this.#root = without(this.#root, item);
  }

  /** Adds all items whose interval contains the point to `found`. */
  find(point: string, found: T[]): void {
    collect(this.#root, point, found);
  }
}

function collect<T extends Interval>(tree: Tree<T>, point: string, found: T[]): void {
  if (tree === null || !isBefore(point, tree.latestEnd)) return;
  collect(tree.left, point, found);
  const { start, end } = tree.item;
  if (point < start) return;
  if (isBefore(point, end)) found.push(tree.item);
  collect(tree.right, point, found);
}

/** Divides a tree into the items before a given one and the others. */
function split<T extends Interval>(tree: Tree<T>, item: T): [before: Tree<T>, others: Tree<T>] {
  if (tree === null) return [null, null];
  if (compare(tree.item, item) < 0) {
    const [before, others] = split(tree.right, item);
    tree.right = before;
    return [refreshed(tree), others];
  }
  const [before, others] = split(tree.left, item);
  tree.left = others;
  return [before, refreshed(tree)];
}

/** Joins two trees. All items of the first come before those of the second. */
function join<T extends Interval>(first: Tree<T>, second: Tree<T>): Tree<T> {
  if (first === null) return second;
  if (second === null) return first;
  if (first.priority > second.priority) {
    first.right = join(first.right, second);
    return refreshed(first);
  }
  second.left = join(first, second.left);
  return refreshed(second);
}

function without<T extends Interval>(tree: Tree<T>, item: T): Tree<T> {
  if (tree === null) return null;
  const order = compare(item, tree.item);
  if (order === 0) return join(tree.left, tree.right);
  if (order < 0) tree.left = without(tree.left, item);
  else tree.right = without(tree.right, item);
  return refreshed(tree);
}

function refreshed<T extends Interval>(node: Node<T>): Node<T> {
  node.latestEnd = node.item.end;
  for (const child of [node.left, node.right])
    if (child !== null && !isBefore(child.latestEnd, node.latestEnd)) node.latestEnd = child.latestEnd;
  return node;
}

function compare(a: Interval, b: Interval): number {
  if (a.start !== b.start) return a.start < b.start ? -1 : 1;
  if (a.end === b.end) return 0;
  return isBefore(a.end, b.end) ? -1 : 1;
}

/** Compares ends. Null comes after everything. */
function isBefore(end: string | null, other: string | null): boolean {
  return end !== null && (other === null || end < other);
}
