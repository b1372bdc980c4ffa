/**
 * Decides which entries a merge drops.
 *
 * History has two kinds of entries, distinguished by the first byte of the key. A version holds a
 * user key's value at one revision, and its key ends with that revision. A change is a change-log
 * entry, keyed by revision.
 *
 * The watermark is the oldest readable revision. Changes up to it are dropped. A read needs the
 * newest version at or before its revision, so each user key keeps its newest version at or below
 * the watermark: the "reference version". Older versions are dropped. The versions of a user key
 * are adjacent, newest first.
 *
 * Example: with versions at revisions 12, 7 and 3, and the watermark at 10, version 7 is the
 * reference, and only version 3 is dropped.
 *
 * Two kinds of entries mark a deletion. A tombstone is the engine's own, and deletes one stored
 * key. A removal is a version that records the deletion of a user key. Both hide older data, so a
 * tombstone, or a removal that is the reference, is dropped only if no lower level has such data.
 */
import { ByteWriter } from '@kvstore/std';
import { NOT_HISTORY, REVISION_BYTES, revisionIn } from '../history-keys.ts';
import type { HistoryRules } from '../key-rules.ts';
import type { PlacedEntry } from '../segment/placed-entry.ts';
import type { MergeTask } from './merge-task.ts';

const TWO_32 = 0x1_0000_0000;

/**
 * `drop changes`: all change-log entries before `firstRetainedChangeKey` are obsolete, so the merge
 * can skip them without reading them.
 */
export type Verdict = 'keep' | 'drop' | 'drop changes';

export class HistoryFilter {
  /** The lower bound of the keys of all changes after the watermark. */
  readonly firstRetainedChangeKey: Uint8Array;
  /** Undefined if the store keeps no history. Only tombstones can then be dropped. */
  readonly #rules: HistoryRules | undefined;
  readonly #watermark: number;
  /** Whether no lower level has older data. */
  readonly #isLowest: boolean;
  /** The key length of the last reference version. */
  #referenceKeyLength = 0;
  /**
   * How many leading bytes the current key shares with the reference version's key. No comparison
   * is needed, because keys arrive in order: each key shares some bytes with the key before it, and
   * this is the lowest such count since the reference. For example, after `abc` come `abd` (shares
   * 2) and `ax` (shares 1), so `ax` shares 1 with `abc`.
   */
  #sharedWithReference = 0;

  constructor({ keys, watermark, isLowest }: MergeTask) {
    this.#rules = keys.history;
    this.#watermark = watermark;
    this.#isLowest = isLowest;
    this.firstRetainedChangeKey = changeKeyPrefix(keys.history?.changes.begins ?? 0, watermark + 1);
  }

  /**
   * Called once for each stored key, in key order, with its newest entry. Each version of a user
   * key is a stored key of its own. `shared` is how many leading bytes the key has in common with
   * the previous key.
   */
  classifyEntry(entry: PlacedEntry, shared: number): Verdict {
    if (shared < this.#sharedWithReference) this.#sharedWithReference = shared;
    const { key, keyLength, valueLength } = entry;
    const rules = this.#rules;
    const revision = rules === undefined ? NOT_HISTORY : revisionIn(rules, key, keyLength);
    const isOldHistory = revision !== NOT_HISTORY && revision <= this.#watermark;
    if (isOldHistory && key[0] === rules?.changes.begins) return 'drop changes';
    const isTombstone = valueLength < 0;
    if (isTombstone) return this.#isLowest ? 'drop' : 'keep';
    return isOldHistory ? this.#classifyOldVersion(entry) : 'keep';
  }

  /** Classifies a version at or below the watermark. */
  #classifyOldVersion(entry: PlacedEntry): Verdict {
    const { keyLength } = entry;
    // The keys of two versions of one user key differ only in the revision at their end.
    const hasUserKeyOfReference =
      keyLength === this.#referenceKeyLength &&
      this.#sharedWithReference >= keyLength - REVISION_BYTES;
    if (hasUserKeyOfReference) return 'drop';
    // This is the first old version of its user key, and so the new reference.
    this.#referenceKeyLength = keyLength;
    this.#sharedWithReference = keyLength;
    return this.#isLowest && this.#isRemoval(entry) ? 'drop' : 'keep';
  }

  /** A version is a removal if the first byte of its value is one of the `removed` markers. */
  #isRemoval({ bytes, valueOffset, valueLength }: PlacedEntry): boolean {
    const removed = this.#rules?.versions.removed ?? [];
    return valueLength > 0 && removed.includes(bytes[valueOffset] as number);
  }
}

/**
 * Returns the key prefix of the changes at `revision`: the byte `begins`, then the revision's high
 * and low 32 bits.
 */
function changeKeyPrefix(begins: number, revision: number): Uint8Array {
  const high = Math.floor(revision / TWO_32);
  return new ByteWriter(9).u8(begins).u32(high).u32(revision).finish();
}
