/**
 * Rejects writes that would violate an index: a value that cannot be indexed, or a duplicate term
 * (encoded field value) in a unique index. The check runs before a command's first write, because
 * nothing is rolled back.
 *
 * A unique index also rejects every new term during an "inherited build": this store became the
 * primary region while it was still building the index. The index was ready in the former primary,
 * so users already rely on its uniqueness.
 *
 * A rejection never names the other key or the term: the writer may not be allowed to read them.
 */
import {
  type KeyChanges,
  type Keyspace,
  RejectCode,
  type Rejected,
  rejected,
} from '@kvstore/state-machine';
import { termsOnlyIn } from './index-rows.ts';
import type { Index } from './index-state.ts';
import { IndexTable } from './index-table.ts';
import { indexStatesOf } from './indexed-key.ts';

/**
 * Checks writes of one namespace that share a revision. Only their combined result counts, so two
 * keys can swap their terms. If `namesOperations` is set, a rejection starts with the position of
 * the offending write, as in "operation 2:".
 */
export function refusedByIndex(
  keyspace: Keyspace,
  writes: KeyChanges,
  namesOperations: boolean,
): Rejected | undefined {
  // The unique-index terms of the writes that have been checked so far.
  const claimedTerms = new Set<string>();
  const written = new WrittenKeys(writes);
  for (const [position, write] of writes.entries()) {
    // Skip deletes, and operations that write nothing.
    if (write?.content === undefined) continue;
    const where = namesOperations ? `operation ${position}: ` : '';
    // `write.loadedKey` is the key's state before the write. The loop visits each index that covers the
    // key.
    for (const indexed of indexStatesOf(write.loadedKey)) {
      const { index } = indexed;
      const rowsOrProblem = indexed.rowsAfterWriteOrProblem(write.content);
      if (typeof rowsOrProblem === 'string') {
        const detail = `${where}the index ${index.name} covers this key, and ${rowsOrProblem}`;
        return rejected(RejectCode.notIndexable, keyspace.revision, detail);
      }
      // Undefined if the new value has no term.
      const newRows = rowsOrProblem;
      if (newRows === undefined || !index.spec.isUnique) continue;

      const newTerms = termsOnlyIn(newRows, indexed.currentRows);
      // A duplicate can come from an earlier write of this command.
      let isTakenByEarlierWrite = false;
      if (writes.length > 1) {
        isTakenByEarlierWrite = !claimTerms(claimedTerms, index, newRows.terms);
      }
      // A duplicate can also come from a stored key that the command does not write. That search is
      // needed only for the terms that this key did not have before.
      const isTakenByOtherKey = (term: Uint8Array) =>
        findOtherKeyWithTerm(keyspace, index, term, written) !== undefined;
      if (isTakenByEarlierWrite || newTerms.some(isTakenByOtherKey)) {
        // Keep the index name at the end of this text: `violatedIndex` parses it from there.
        const detail = `${where}another key has the same value in the unique index ${index.name}`;
        return rejected(RejectCode.uniqueViolation, keyspace.revision, detail);
      }
      // A key that the build has not reached yet may already have one of the new terms.
      if (newTerms.length > 0 && isInheritedBuild(index)) {
        const detail = `${where}the unique index ${index.name} is still being built after the promotion of this region`;
        return rejected(RejectCode.indexBuilding, keyspace.revision, detail);
      }
    }
  }
  return undefined;
}

function isInheritedBuild({ state }: Index): boolean {
  return state.isInherited === true && state.phase === 'building';
}

/** Adds the terms to `claimedTerms`. Returns false if one of them was claimed already. */
function claimTerms(
  claimedTerms: Set<string>,
  { name }: Index,
  terms: readonly Uint8Array[],
): boolean {
  for (const term of terms) {
    const claim = `${name} ${bytesToMapKey(term)}`;
    if (claimedTerms.has(claim)) return false;
    claimedTerms.add(claim);
  }
  return true;
}

/** Converts bytes to a string that can be the key of a set or map. */
export function bytesToMapKey(term: Uint8Array): string {
  return String.fromCharCode(...term);
}

/**
 * Finds a key that has the term and is not among the writes. An expired key does not count:
 * `loadForWrite` removes that key, in a separate revision.
 *
 * The lookup asks for `written.count + 1` keys, because up to `written.count` of them are filtered
 * out.
 */
export function findOtherKeyWithTerm(
  keyspace: Keyspace,
  index: Index,
  term: Uint8Array,
  written = new WrittenKeys([]),
): Uint8Array | undefined {
  const { revision } = keyspace;
  const indexes = keyspace.featureTable(IndexTable);
  return indexes.rows
    .keysWithTerm(index.rowNamespace, term, revision, written.count + 1)
    .filter((key) => !written.has(key))
    .find((key) => keyspace.loadForWrite(index.namespace, key).live !== undefined);
}

/**
 * Finds a key among the writes of a command in constant time: a command may have 100,000 writes and
 * as many terms.
 */
class WrittenKeys {
  readonly #writes: KeyChanges;
  #keys: ReadonlySet<string | undefined> | undefined;

  constructor(writes: KeyChanges) {
    this.#writes = writes;
  }

  get count(): number {
    return this.#writes.length;
  }

  has(key: Uint8Array): boolean {
    this.#keys ??= new Set(
      this.#writes.map((write) => write && bytesToMapKey(write.loadedKey.key)),
    );
    return this.#keys.has(bytesToMapKey(key));
  }
}
