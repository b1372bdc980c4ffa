/**
 * Refuses the writes that an index cannot take: a value that it cannot read, or a second key with the
 * term of a unique index. It runs before the first write of a command, because nothing is rolled back.
 *
 * A refusal names no other key and no term: the writer may not be allowed to read them.
 */
import { equalBytes } from '@kvstore/std';
import type { KeyAtHand } from '../../../../state-machine/src/key-change.ts';
import type { Keyspace } from '../../../../state-machine/src/keyspace.ts';
import { RejectCode, type Rejected, rejected } from '../../../../state-machine/src/outcome.ts';
import { termsOnlyIn } from './index-rows.ts';
import { type Index, type IndexedKey, IndexTable, nextRow } from './index-table.ts';
import type { Indexable } from './terms.ts';

export interface IndexedWrite {
  readonly at: KeyAtHand;
  /** Undefined: the key is deleted. */
  readonly content: Indexable | undefined;
}

/** The rows of a key, as `IndexTable.lookUp` has found them. */
export function indexedOf({ derived }: KeyAtHand): readonly IndexedKey[] {
  return (derived as readonly IndexedKey[] | undefined) ?? [];
}

/**
 * For writes of one namespace that share a revision. Only their result counts, so two keys can swap
 * their terms. Undefined among them: an operation that writes nothing. `namesPlaces`: they
 * are the operations of a request, in order.
 */
export function refusedByIndex(
  keyspace: Keyspace,
  writes: readonly (IndexedWrite | undefined)[],
  namesPlaces: boolean,
): Rejected | undefined {
  const claims = new Set<string>();
  for (const [place, write] of writes.entries()) {
    if (write?.content === undefined) continue;
    const where = namesPlaces ? `operation ${place}: ` : '';
    for (const indexed of indexedOf(write.at)) {
      const { index } = indexed;
      const row = nextRow(indexed, write.content);
      if (typeof row === 'string') {
        const detail = `${where}the index ${index.name} covers this key, and ${row}`;
        return rejected(RejectCode.notIndexable, keyspace.revision, detail);
      }
      if (row === undefined || !index.spec.isUnique) continue;
      const isTwice =
        writes.length > 1 && !row.terms.every((term) => isFirstClaim(claims, index, term));
      const added = termsOnlyIn(row, indexed.row);
      if (isTwice || added.some((term) => holderOf(keyspace, index, term, writes) !== undefined)) {
        const detail = `${where}another key has the same value in the unique index ${index.name}`;
        return rejected(RejectCode.uniqueViolation, keyspace.revision, detail);
      }
      // The holder of the term may be among the keys that have no row yet.
      if (
        added.length > 0 &&
        index.state.isInherited === true &&
        index.state.phase === 'building'
      ) {
        const detail = `${where}the unique index ${index.name} is still being built after the promotion of this region`;
        return rejected(RejectCode.indexBuilding, keyspace.revision, detail);
      }
    }
  }
  return undefined;
}

/**
 * The name of the index in a unique violation. It is the last word of the detail at every feature level,
 * and so also in the outcomes that earlier releases have remembered for idempotency keys.
 */
export function violatedIndex({ detail }: Rejected): string {
  return detail.slice(detail.lastIndexOf(' ') + 1);
}

function isFirstClaim(claims: Set<string>, { name }: Index, term: Uint8Array): boolean {
  const { size } = claims;
  return claims.add(`${name} ${termText(term)}`).size > size;
}

/** For sets and maps. */
export function termText(term: Uint8Array): string {
  return String.fromCharCode(...term);
}

/**
 * A key that has the term and is not among the writes. A holder that has expired is removed here, with
 * its own revision.
 */
export function holderOf(
  keyspace: Keyspace,
  index: Index,
  term: Uint8Array,
  writes: readonly (IndexedWrite | undefined)[],
): Uint8Array | undefined {
  const { revision } = keyspace;
  const indexes = keyspace.table(IndexTable);
  return indexes.rows
    .holders(index.rows, term, revision, writes.length + 1)
    .filter((key) => !writes.some((write) => write && equalBytes(write.at.key, key)))
    .find((key) => keyspace.touch(index.namespace, key).live !== undefined);
}
