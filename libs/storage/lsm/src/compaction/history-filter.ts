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
 * If no lower level has older data, the merge also drops tombstones (entries with a negative
 * `valueLength`) and removals (versions that record the deletion of a user key).
 */
import { ByteWriter } from '@kvstore/std';
import { NOT_HISTORY, REVISION_BYTES, revisionIn } from '../history-keys.ts';
import type { HistoryRules } from '../key-rules.ts';
import type { PlacedEntry } from '../segment/placed-entry.ts';
import type { MergeTask } from './merge-task.ts';

const TWO_32 = 0x1_0000_0000;

/**
 * `drop changes`: all change-log entries before `firstRetainedChangeKey` are obsolete, so the merge can skip
 * them without reading them.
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
   * How many leading bytes the current key shares with the reference version's key. If they differ
   * only in the revision, both belong to one user key. Keys arrive in order, so this number is the
   * minimum of the `shared` arguments since the reference.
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
    const isUnaffectedByWatermark = revision === NOT_HISTORY || revision > this.#watermark;
    if (!isUnaffectedByWatermark && key[0] === rules?.changes.begins) return 'drop changes';
    if (valueLength < 0) return this.#isLowest ? 'drop' : 'keep';
    if (isUnaffectedByWatermark) return 'keep';
    // The entry is a version at or below the watermark. It is dropped if it belongs to the same
    // user key as the reference version, and otherwise becomes the new reference.
    const isOlderThanReference =
      keyLength === this.#referenceKeyLength &&
      this.#sharedWithReference >= keyLength - REVISION_BYTES;
    if (isOlderThanReference) return 'drop';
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
