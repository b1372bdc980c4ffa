/**
 * Compares the keys, values and leases of two snapshots: the source in etcd, and the target in this
 * store. The import uses the differences to copy the keys, and later to verify the copy.
 *
 * The keys of both sides are first listed without values, and paired up. Values are then read only
 * for pairs that may differ, with one range request per side for each "run" of nearby keys.
 */
import type { Change, Entry } from './keys.ts';
import { inGroups, type Snapshot } from './snapshot.ts';

export interface Sides<Item> {
  readonly source: Item;
  readonly target: Item;
}

interface Pair extends Partial<Sides<Entry>> {
  readonly key: string;
}

/**
 * The values of nearby changed keys are read in one range request. Such a range may span up to this
 * many unchanged keys in a row.
 */
const GAP_KEYS_MAX = 8;

/**
 * Yields the changes that would make the target equal to the source. `verified` is an earlier pair
 * of snapshots known to be equal: values that neither side has written since then are not read.
 * `onListed` gets every key of the source.
 */
export async function* differences(
  snapshots: Sides<Snapshot>,
  verified: Sides<Snapshot> | undefined,
  onListed: (entry: Entry) => void,
): AsyncGenerator<Change> {
  for await (const group of inGroups(pairsOf(snapshots))) {
    for (const { source } of group) if (source !== undefined) onListed(source);
    for (const run of changedRuns(group, verified)) yield* differencesIn(run, snapshots);
  }
}

/** Selects the pairs that may differ, grouped into runs of nearby keys. */
function changedRuns(group: readonly Pair[], verified: Sides<Snapshot> | undefined): Pair[][] {
  const runs: Pair[][] = [];
  // Infinity makes the first changed pair start a run.
  let unchangedInARow = Infinity;
  for (const pair of group) {
    if (verified !== undefined && isUnchanged(pair, verified)) {
      unchangedInARow++;
      continue;
    }
    if (unchangedInARow > GAP_KEYS_MAX) runs.push([]);
    runs.at(-1)?.push(pair);
    unchangedInARow = 0;
  }
  return runs;
}

/**
 * Reads and compares the values of a run. A key that only the target has yields a deletion: a
 * change without `entry`. Each `read` returns the whole range from its first key to its last, so
 * `seek` skips the keys that are not in the run.
 */
async function* differencesIn(
  run: readonly Pair[],
  snapshots: Sides<Snapshot>,
): AsyncGenerator<Change> {
  const sourceEntries = snapshots.source.read(run.filter(({ source }) => source));
  const targetEntries = snapshots.target.read(run.filter(({ source, target }) => source && target));
  for (const { key, source, target } of run) {
    if (source === undefined) {
      yield { key, entry: undefined };
      continue;
    }
    const [entry, actual] = await Promise.all([
      seek(sourceEntries, key),
      target && seek(targetEntries, key),
    ]);
    if (entry === undefined || !isEqual(entry, actual)) yield { key, entry };
  }
}

/**
 * Advances the iterator to the entry of `key`. The entry is expected to exist, because the key was
 * listed from the same snapshot.
 */
async function seek(
  entries: AsyncIterator<Entry, undefined>,
  key: string,
): Promise<Entry | undefined> {
  for (;;) {
    const { value: entry } = await entries.next();
    if (entry === undefined || entry.key === key) return entry;
  }
}

/** Merges the sorted listings of both sides into one pair for each key. Listed entries have no values. */
async function* pairsOf(snapshots: Sides<Snapshot>): AsyncGenerator<Pair> {
  const targets = snapshots.target.list();
  let target = (await targets.next()).value;
  for await (const source of snapshots.source.list()) {
    while (target !== undefined && target.key < source.key) {
      yield { key: target.key, target };
      target = (await targets.next()).value;
    }
    if (target?.key === source.key) {
      yield { key: source.key, source, target };
      target = (await targets.next()).value;
    } else yield { key: source.key, source };
  }
  while (target !== undefined) {
    yield { key: target.key, target };
    target = (await targets.next()).value;
  }
}

function isUnchanged({ source, target }: Pair, since: Sides<Snapshot>): boolean {
  if (source === undefined || target === undefined) return false;
  return (
    source.mod_revision <= since.source.revision && target.mod_revision <= since.target.revision
  );
}

function isEqual(expected: Entry, actual: Entry | undefined): boolean {
  return expected.lease === actual?.lease && Buffer.compare(expected.value, actual.value) === 0;
}
