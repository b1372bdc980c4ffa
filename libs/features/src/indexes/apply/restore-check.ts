/** What a restore must know of an index: whether it accepts every key, and which keys depend on each other. */
import {
  decodeIndexSpec,
  type FoundDefinition,
  type PreviewedKey,
  type RestoreObstacle,
  type RestorePreview,
  type UniqueValues,
} from '@kvstore/state-machine';
import { sharesPrefix, xxh32 } from '@kvstore/std';
import { hasCreateRevision } from './index-definition.ts';
import { bytesToMapKey } from './index-refusals.ts';
import { decodeIndexState } from './index-state.ts';
import { TermReader, UNKNOWN_REVISION } from './terms.ts';

/**
 * A unique index must not get the same term (the encoded fields of a value) from two keys. To bound
 * memory, that check splits the terms by hash into several passes. A pass holds about this many
 * terms, which takes a few hundred MB.
 */
const TERMS_PER_PASS = 2_000_000;

export async function checkIndexable(
  index: FoundDefinition,
  restore: RestorePreview,
): Promise<RestoreObstacle | undefined> {
  const conflict = await conflictWith(restore, index);
  if (conflict === undefined) return undefined;
  const { namespace, name } = index.id;
  return {
    cause: `the index ${name} of the namespace ${namespace} would refuse a key of the backup: ${conflict}`,
    remedy: `If a key outside the range has that value now, change it, or restore a wider prefix. Otherwise remove the index with \`kvstore index remove ${name} -n ${namespace}\`, and restore again. Then add it again: its build names the key that does not fit.`,
  };
}

export function ordersByCreation(body: Uint8Array, restorePrefix: Uint8Array): boolean {
  const { prefix, fields } = decodeIndexSpec(body);
  return hasCreateRevision(fields) && overlap(prefix, restorePrefix);
}

export function uniqueValues({ body, state }: FoundDefinition): UniqueValues | undefined {
  const { prefix, fields, isUnique } = decodeIndexSpec(body);
  if (!isUnique || decodeIndexState(state).phase === 'failed') return undefined;
  const reader = new TermReader(fields);
  return (each) => {
    const terms = startsWith(each.key, prefix) ? termsOf(reader, each) : [];
    return typeof terms === 'string' ? [] : terms.map(bytesToMapKey);
  };
}

/**
 * Returns why the index would refuse a key, or undefined if it accepts all keys. There are three
 * reasons:
 *   1. A restored value cannot be indexed. `termsOf` then returns the reason as a string.
 *   2. The index is unique, and two restored keys have the same term.
 *   3. The index is unique, and a restored key shares a term with a key that stays in the cluster.
 */
async function conflictWith(
  restore: RestorePreview,
  { body, state }: FoundDefinition,
): Promise<string | undefined> {
  const { prefix: indexPrefix, fields, isUnique } = decodeIndexSpec(body);
  const { prefix: restorePrefix } = restore;
  if (!overlap(indexPrefix, restorePrefix) || decodeIndexState(state).phase === 'failed')
    return undefined;
  // The longer prefix selects the keys that are both restored and indexed.
  const prefix = indexPrefix.length > restorePrefix.length ? indexPrefix : restorePrefix;
  const reader = new TermReader(fields);
  let passes = 1;
  if (isUnique) {
    // Without an array field, a key has at most one term, so the number of keys is an upper bound.
    const count = fields.some(({ isArray }) => isArray)
      ? await countTerms(reader, restore.writtenKeys(prefix))
      : restore.writtenKeysMax(prefix);
    passes = Math.ceil(count / TERMS_PER_PASS);
  }
  for (let pass = 0; pass < passes; pass++) {
    // Equal terms have equal hashes, so they always meet in the same pass.
    const isInThisPass = (term: Uint8Array): boolean => xxh32(term, 0) % passes === pass;
    const restoredTerms = new Set<string>();
    // Reasons 1 and 2.
    for await (const key of restore.writtenKeys(prefix)) {
      const keyTerms = termsOf(reader, key);
      if (typeof keyTerms === 'string') return keyTerms;
      if (!isUnique) continue;
      for (const term of keyTerms) {
        if (!isInThisPass(term)) continue;
        if (restoredTerms.has(bytesToMapKey(term))) return 'two keys have the same value';
        restoredTerms.add(bytesToMapKey(term));
      }
    }
    // Reason 3. Only a unique index has collected terms.
    if (restoredTerms.size === 0) continue;
    for await (const present of restore.presentKeys(indexPrefix)) {
      // Only a key that the restore leaves in place can conflict with the restored ones.
      if (!present.stays) continue;
      const existingTerms = termsOf(reader, present);
      if (typeof existingTerms === 'string') continue;
      if (existingTerms.some((term) => restoredTerms.has(bytesToMapKey(term)))) {
        return 'its value belongs to a key that stays, outside the restored range or with a lease';
      }
    }
  }
  return undefined;
}

/** A value that cannot be indexed counts as one term, so that at least one pass runs and finds it. */
async function countTerms(reader: TermReader, keys: AsyncIterable<PreviewedKey>): Promise<number> {
  let count = 0;
  for await (const key of keys) {
    const terms = termsOf(reader, key);
    count += typeof terms === 'string' ? 1 : terms.length;
  }
  return count;
}

/** The revision does not matter: it makes no value invalid, and is no field of a unique index. */
function termsOf(reader: TermReader, { record }: PreviewedKey): Uint8Array[] | string {
  return reader.termsOf(record, UNKNOWN_REVISION);
}

function overlap(prefix: Uint8Array, other: Uint8Array): boolean {
  return startsWith(prefix, other) || startsWith(other, prefix);
}

function startsWith(bytes: Uint8Array, prefix: Uint8Array): boolean {
  return bytes.length >= prefix.length && sharesPrefix(bytes, prefix, prefix.length);
}
