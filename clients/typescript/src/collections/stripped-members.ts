/**
 * Preserves the object members that a validation schema strips as unknown, so that a
 * read-modify-write does not lose them. A newer version of the program may have written them.
 *
 * For example, the store has `{ items: [{ id: 1, note: 'x' }] }`, and the schema does not know
 * `note`. Its output, which the program gets, is `{ items: [{ id: 1 }] }`. After the read,
 * `findStripped` compares the two, and marks the item with what it has lost (`ORIGIN`). Before the
 * write, `restoreStripped` finds the mark and puts `note` back, wherever the item is by then.
 *
 * Invariants
 *   1. A member that the schema has kept, or that the program has set, is never restored.
 *   2. A member returns to its original object, even if that object was moved or copied with a
 *      spread.
 *   3. An object that the program builds from scratch gets the stripped members of the object that
 *      it replaces. An array item gets them only if it equals an original item, because the same
 *      index may now hold another item.
 */
import { isRecord, isSame } from '../model/plain-data.ts';

/** The members of a stored object or array that are missing from the schema's output. */
export interface Stripped {
  /**
   * The schema's output as the program receives it. Each child that is listed in `nested` carries
   * an `ORIGIN` mark.
   */
  readonly output: unknown;
  /** The members that the schema stripped from this object itself. Empty for an array. */
  readonly members: readonly (readonly [name: string, value: unknown])[];
  /** The children that have stripped members themselves, by member name or array index. */
  readonly nested: ReadonlyMap<string, Stripped>;
}

/** Marks a nested object with its `Stripped`. A spread copies the mark, and JSON leaves it out. */
const ORIGIN = Symbol('origin');

interface Marked {
  readonly [ORIGIN]?: () => Stripped;
}

/** The mark is a function, so that logging the value does not print the stripped members. */
function withOriginMark(stripped: Stripped): unknown {
  return Object.assign(stripped.output as object, { [ORIGIN]: () => stripped });
}

function originOf(value: unknown): Stripped | undefined {
  return (value as Marked | null | undefined)?.[ORIGIN]?.();
}

/** Returns undefined if the schema has stripped nothing. */
export function findStripped(stored: unknown, output: unknown): Stripped | undefined {
  if (Array.isArray(stored) && Array.isArray(output)) return findInArray(stored, output);
  if (!isRecord(stored) || !isRecord(output)) return undefined;
  const markedOutput = { ...output };
  const members: [string, unknown][] = [];
  const nested = new Map<string, Stripped>();
  for (const [name, value] of Object.entries(stored)) {
    if (!Object.hasOwn(output, name)) {
      members.push([name, value]);
      continue;
    }
    const strippedInChild = findStripped(value, output[name]);
    if (strippedInChild === undefined) continue;
    nested.set(name, strippedInChild);
    markedOutput[name] = withOriginMark(strippedInChild);
  }
  return members.length + nested.size === 0 ? undefined : { output: markedOutput, members, nested };
}

function findInArray(stored: readonly unknown[], output: readonly unknown[]): Stripped | undefined {
  const unmatched = new Set<unknown>(stored.filter(isRecord));
  const nested = new Map<string, Stripped>();
  const markedOutput = output.map((item, i) => {
    // Indexes are comparable only if both arrays have the same length.
    const atSameIndex = stored.length === output.length ? stored[i] : undefined;
    const storedItem = takeStoredItem(item, atSameIndex, unmatched);
    const strippedInChild = findStripped(storedItem, item);
    if (strippedInChild === undefined) return item;
    nested.set(String(i), strippedInChild);
    return withOriginMark(strippedInChild);
  });
  return nested.size === 0 ? undefined : { output: markedOutput, members: [], nested };
}

/**
 * Finds the stored item that `outputItem` came from. The index alone is not enough, because the
 * schema may have sorted or filtered the items. An item found by content leaves `unmatched`.
 */
function takeStoredItem(
  outputItem: unknown,
  atSameIndex: unknown,
  unmatched: Set<unknown>,
): unknown {
  if (atSameIndex !== undefined && hasMatchingPrimitives(atSameIndex, outputItem)) {
    unmatched.delete(atSameIndex);
    return atSameIndex;
  }
  const moved = takeFirstMatch(unmatched, (each) => hasMatchingPrimitives(each, outputItem));
  // If no content matches, assume that the schema has changed the item in place.
  return moved ?? atSameIndex;
}

/**
 * Whether the output and the stored value have equal strings, numbers and booleans in all members
 * that they share. Arrays and nulls in the output are not compared, and count as matching.
 */
function hasMatchingPrimitives(stored: unknown, output: unknown): boolean {
  if (typeof output !== 'object') return stored === undefined || stored === output;
  if (!isRecord(stored) || !isRecord(output)) return true;
  return Object.keys(output).every((name) => hasMatchingPrimitives(stored[name], output[name]));
}

/** Removes the first item that matches, and returns it. */
function takeFirstMatch<Item>(
  items: Set<Item>,
  matches: (item: Item) => boolean,
): Item | undefined {
  for (const item of items) {
    if (!matches(item)) continue;
    items.delete(item);
    return item;
  }
  return undefined;
}

/** The names of the stripped members at any depth. */
export function strippedNames({ members, nested }: Stripped): string[] {
  return [...members.map(([name]) => name), ...[...nested.values()].flatMap(strippedNames)];
}

/**
 * Returns a copy of `valueToWrite` without its `ORIGIN` marks. Of the stripped members, only those
 * listed in `namesToRestore` are put back.
 */
export function restoreStripped(
  valueToWrite: unknown,
  stripped: Stripped | undefined,
  namesToRestore: ReadonlySet<string>,
): unknown {
  if (Array.isArray(valueToWrite)) return restoreItems(valueToWrite, stripped, namesToRestore);
  if (!isRecord(valueToWrite)) return valueToWrite;
  const ownMembers = Object.entries(valueToWrite).map(([name, value]) => {
    // A child without a mark takes over from the child that had its name (invariant 3).
    const strippedInChild = originOf(value) ?? stripped?.nested.get(name);
    return [name, restoreStripped(value, strippedInChild, namesToRestore)] as const;
  });
  const restoredMembers = (stripped?.members ?? []).filter(
    ([name]) => namesToRestore.has(name) && !Object.hasOwn(valueToWrite, name),
  );
  return Object.fromEntries([...ownMembers, ...restoredMembers]);
}

/**
 * Like `restoreStripped`, for the items of an array. An item's stripped members are found through
 * its `ORIGIN` mark. An item that has lost the mark, as in `structuredClone`, is matched by content
 * instead, which works only if the item is unchanged.
 */
function restoreItems(
  items: readonly unknown[],
  stripped: Stripped | undefined,
  namesToRestore: ReadonlySet<string>,
): unknown[] {
  const origins = items.map(originOf);
  // An item without a mark can match only the originals that no marked item came from.
  const unmatched = new Set(Array.isArray(stripped?.output) ? stripped.nested.values() : []);
  for (const origin of origins) if (origin !== undefined) unmatched.delete(origin);
  const matchByContent = (item: unknown) =>
    takeFirstMatch(unmatched, ({ output: markedOutput }) => isSame(markedOutput, item));
  return items.map((item, i) =>
    restoreStripped(item, origins[i] ?? matchByContent(item), namesToRestore),
  );
}
