/**
 * Sorts keys by their values, when the values do not all fit in memory. The algorithm is a variant
 * of quicksort. A pass reads each value once, and keeps only a small `Rank`: the offset at which
 * the value first differs from the pivot, and the next few bytes. Sorting the ranks puts most
 * values in order, however long their common prefix is. Each group of values whose ranks tie gets
 * another pass.
 *
 * Example: against the pivot `user-500`, the value `user-72` has the rank "above the pivot, 5 bytes
 * shared, then `72`".
 */
import { compareBytes } from '@kvstore/std';

/** The estimated size of one `Rank` in memory. */
export const RANK_BYTES = 160;
const EXCERPT_BYTES = 64;

/** Yields the value of each item, in order. */
type ValuesOf<Item> = (items: readonly Item[]) => AsyncIterable<Uint8Array>;

interface Rank<Item> {
  readonly item: Item;
  /** -1 if the value is below the pivot, 0 if it is equal, and 1 if it is above. */
  readonly side: number;
  /** The length of the prefix that the value shares with the pivot. */
  readonly sharedPrefixLength: number;
  /** The bytes after that prefix, as Latin-1. */
  readonly excerpt: string;
}

/** Items that are adjacent in the result. */
interface Group<Item> {
  readonly items: readonly Item[];
  readonly isSorted: boolean;
}

/** Items with equal values keep their order. `direction` is 1 for ascending and -1 for descending. */
export async function sortedByValue<Item>(
  items: readonly Item[],
  valuesOf: ValuesOf<Item>,
  direction: number,
): Promise<Item[]> {
  const sorted: Item[] = [];
  // The groups that have yet to go into `sorted`. The top group comes next in the order.
  const stack: Group<Item>[] = [{ items, isSorted: false }];
  for (let group = stack.pop(); group !== undefined; group = stack.pop()) {
    if (group.isSorted || group.items.length < 2) {
      for (const item of group.items) sorted.push(item);
      continue;
    }
    const ranks = await ranksOf(group.items, valuesOf);
    ranks.sort((a, b) => direction * compareRanks(a, b));
    // Push the groups of tied ranks from the last to the first, so that the first is popped next.
    while (ranks.length > 0) stack.push(takeLastTies(ranks));
  }
  return sorted;
}

/** Removes the last of the sorted `ranks` and all that tie with it, and returns their items. */
function takeLastTies<Item>(ranks: Rank<Item>[]): Group<Item> {
  const last = ranks.at(-1) as Rank<Item>;
  const lastDifferentIndex = ranks.findLastIndex((each) => compareRanks(each, last) !== 0);
  const ties = ranks.splice(lastDifferentIndex + 1);
  // A short excerpt reaches the end of its value, so no later byte can break the tie.
  const areValuesEqual = last.excerpt.length < EXCERPT_BYTES;
  return { items: ties.map(({ item }) => item), isSorted: areValuesEqual };
}

/** Makes one pass: ranks each item against the pivot, which is the value of the middle item. */
async function ranksOf<Item>(
  items: readonly Item[],
  valuesOf: ValuesOf<Item>,
): Promise<Rank<Item>[]> {
  const ranks: Rank<Item>[] = [];
  const middle = Math.floor(items.length / 2);
  // The outer loop runs once. It is a loop because `valuesOf` keeps the pivot's memory reserved
  // only until the iteration moves on.
  for await (const pivot of valuesOf(items.slice(middle, middle + 1))) {
    let index = 0;
    for await (const value of valuesOf(items)) {
      ranks.push(rankOf(items[index] as Item, value, pivot));
      index += 1;
    }
  }
  return ranks;
}

function rankOf<Item>(item: Item, value: Uint8Array, pivot: Uint8Array): Rank<Item> {
  const length = Math.min(value.length, pivot.length);
  let sharedPrefixLength = 0;
  while (sharedPrefixLength < length && value[sharedPrefixLength] === pivot[sharedPrefixLength])
    sharedPrefixLength += 1;
  const next = value.subarray(sharedPrefixLength, sharedPrefixLength + EXCERPT_BYTES);
  const side = Math.sign(compareBytes(next, pivot.subarray(sharedPrefixLength)));
  return {
    item,
    side,
    sharedPrefixLength,
    excerpt: Buffer.from(next).toString('latin1'),
  };
}

/**
 * Orders two ranks as their values are ordered. Of two values on the same side of the pivot, the
 * one that shares the longer prefix with the pivot sorts closer to the pivot. For example, with the
 * pivot `mm`, the value `mz` (one shared byte) sorts before `z` (none), and `ma` sorts after `a`.
 */
function compareRanks<Item>(a: Rank<Item>, b: Rank<Item>): number {
  if (a.side !== b.side) return a.side - b.side;
  if (a.sharedPrefixLength !== b.sharedPrefixLength)
    return a.side * (b.sharedPrefixLength - a.sharedPrefixLength);
  if (a.excerpt === b.excerpt) return 0;
  return a.excerpt < b.excerpt ? -1 : 1;
}
