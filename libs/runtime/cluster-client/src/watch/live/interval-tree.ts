/**
 * A map from half-open intervals of strings, which finds the intervals that contain a point in
 * O(log n) steps per result. `index-audience.ts` uses it to find the watches whose range contains
 * the indexed value of a changed key.
 *
 * The tree is a treap (Seidel and Aragon): a search tree, here ordered by `from` and then `to`, in
 * which each node has a random priority. Higher priorities are nearer the root, which keeps the
 * tree balanced on average. Each node also knows the highest end in its subtree, so a search skips
 * subtrees that end at or before the point (CLRS, "Interval trees").
 */
import type { Random } from '@kvstore/std';

export interface Interval {
  readonly from: string;
  readonly to: string;
}

interface Node<Value> extends Interval {
  readonly value: Value;
  readonly priority: number;
  /** The highest `to` in this subtree. */
  toMax: string;
  left: Tree<Value>;
  right: Tree<Value>;
}

type Tree<Value> = Node<Value> | undefined;

const PRIORITIES = 2 ** 30;

export class IntervalTree<Value> {
  readonly #random: Random;
  #root: Tree<Value>;

  constructor(random: Random) {
    this.#random = random;
  }

  get isEmpty(): boolean {
    return this.#root === undefined;
  }

  get(interval: Interval): Value | undefined {
    let node = this.#root;
    while (node !== undefined) {
      const order = compare(interval, node);
      if (order === 0) return node.value;
      node = order < 0 ? node.left : node.right;
    }
    return undefined;
  }

  /** The interval must not be in the tree. */
  add({ from, to }: Interval, value: Value): void {
    const priority = this.#random.below(PRIORITIES);
    const node = { from, to, value, priority, toMax: to, left: undefined, right: undefined };
    const [lower, higher] = split(this.#root, node);
    this.#root = merge(merge(lower, node), higher);
  }

  delete(interval: Interval): void {
    // `split` leaves the interval's own node out of both halves.
    this.#root = merge(...split(this.#root, interval));
  }

  /** Appends the values of the intervals that contain the point. */
  collect(point: string, found: Value[]): void {
    collect(this.#root, point, found);
  }
}

/** Visits the nodes in order: left subtrees by recursion, and right subtrees by the loop. */
function collect<Value>(tree: Tree<Value>, point: string, found: Value[]): void {
  for (let node = tree; node !== undefined && point < node.toMax; node = node.right) {
    collect(node.left, point, found);
    // If this interval starts after the point, so do all intervals to its right.
    if (point < node.from) return;
    if (point < node.to) found.push(node.value);
  }
}

/** Splits a tree into the nodes that sort before `at` and those after it. Drops an equal node. */
function split<Value>(node: Tree<Value>, at: Interval): [Tree<Value>, Tree<Value>] {
  if (node === undefined) return [undefined, undefined];
  const order = compare(at, node);
  if (order === 0) return [node.left, node.right];
  if (order < 0) {
    // The node and its right subtree sort after `at`, so only the left subtree has to be split.
    const [lower, higher] = split(node.left, at);
    return [lower, link(node, higher, node.right)];
  }
  const [lower, higher] = split(node.right, at);
  return [link(node, node.left, lower), higher];
}

/** Joins two trees. Every node of `lower` must sort before every node of `higher`. */
function merge<Value>(lower: Tree<Value>, higher: Tree<Value>): Tree<Value> {
  if (lower === undefined || higher === undefined) return lower ?? higher;
  return lower.priority > higher.priority
    ? link(lower, lower.left, merge(lower.right, higher))
    : link(higher, merge(lower, higher.left), higher.right);
}

/** Sets the node's children, recomputes its `toMax`, and returns the node. */
function link<Value>(node: Node<Value>, left: Tree<Value>, right: Tree<Value>): Node<Value> {
  node.left = left;
  node.right = right;
  node.toMax = node.to;
  if (left !== undefined && left.toMax > node.toMax) node.toMax = left.toMax;
  if (right !== undefined && right.toMax > node.toMax) node.toMax = right.toMax;
  return node;
}

function compare(a: Interval, b: Interval): number {
  if (a.from !== b.from) return a.from < b.from ? -1 : 1;
  if (a.to !== b.to) return a.to < b.to ? -1 : 1;
  return 0;
}
