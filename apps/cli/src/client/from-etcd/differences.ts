/** Compares the keys, values and leases of two snapshots. A copy applies the differences, and a check expects none. */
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
 * Yields the changes that would make the target equal to the source. If both were equal at `verified`,
 * values that neither side has written since are not read. `onListed` gets every key of the source.
 */
export async function* differences(
  snapshots: Sides<Snapshot>,
  verified: Sides<Snapshot> | undefined,
  onListed: (entry: Entry) => void,
): AsyncGenerator<Change> {
  for await (const group of inGroups(pairsOf(snapshots))) {
    for (const { source } of group) if (source !== undefined) onListed(source);
    const unknown = group.filter((pair) => verified === undefined || !isUnchanged(pair, verified));
    const [wanted, found] = await Promise.all([
      snapshots.source.read(unknown.filter(({ source }) => source)),
      snapshots.target.read(unknown.filter(({ source, target }) => source && target)),
    ]);
    for (const { key } of unknown) {
      const entry = wanted.get(key);
      if (entry === undefined || !isEqual(entry, found.get(key))) yield { key, entry };
    }
  }
}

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

function isEqual(wanted: Entry, found: Entry | undefined): boolean {
  return wanted.lease === found?.lease && Buffer.compare(wanted.value, found.value) === 0;
}
