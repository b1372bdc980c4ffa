/**
 * A checksum over a slice of the state, by which replicas find out whether they store the same
 * data. A slice begins at a key and ends after a number of pairs or bytes (or with its space, see
 * below), so equal replicas end at the same key.
 *
 * A checksum covers the history between two revisions, `oldest` and `revision`. The first byte of a
 * stored key names its space. The key-value pairs of the spaces are checksummed ("summed") in turn:
 *
 *   system    All pairs. They have no revision, so replicas must be at the same log index.
 *   versions  What reads at the revisions from `oldest` to `revision` can find.
 *   changes   The changes after `oldest`, up to `revision`.
 *
 * Versions and changes never change, and log time plays no part in them. So a replica can sum them
 * in several steps while entries are applied, as long as its oldest readable revision is not above
 * `oldest`. Data that is needed only by reads below `oldest` is left out: replicas drop it at
 * different times.
 *
 * A key's versions are sorted newest first. The last one to sum is the one that a read at `oldest`
 * finds. For example, with `oldest` 10 and versions at 12, 8 and 5, only 12 and 8 are summed.
 */
import { compareBytes, type Revision, xxh32 } from '@kvstore/std';
import {
  changeKey,
  revisionOf,
  setRevision,
  Space,
  VERSIONS_END,
  VERSIONS_START,
  versionPrefixLength,
} from './keys/ordered-keys.ts';
import type { KeyBounds, OrderedStore } from './keys/ordered-store.ts';
import { isValueRecord } from './records/stored-record.ts';

/** Where the first slice begins. */
export const STATE_START: Uint8Array = Uint8Array.of(Space.system);
const STATE_END = Uint8Array.of(Space.changes + 1);

export interface SumPoint {
  readonly revision: Revision;
  /**
   * The oldest revision that the sum covers. It lies between the replica's oldest readable revision
   * and `revision`, inclusive.
   */
  readonly oldest: Revision;
}

export interface SumLimits {
  readonly pairs: number;
  /** The slice ends after the pair that reaches this size. */
  readonly bytes: number;
}

/** The number of pairs examined between clock checks. */
const PAIRS_PER_CLOCK_CHECK = 32;
/**
 * The scan steps over at most this many pairs that are not summed. It is then restarted at the next
 * wanted key, which jumps over the rest.
 */
const SKIPPED_PAIRS_MAX = 16;
/** A key's versions are sorted newest first, so this revision sorts after all of them. */
const AFTER_ALL_VERSIONS = 0 as Revision;

/** Whether a slice that begins at `from` can be compared only at the same applied index. */
export function needsSameAppliedIndex(from: Uint8Array): boolean {
  return from[0] === Space.system;
}

export class StateSum {
  readonly #store: OrderedStore;
  readonly #revisionRange: SumPoint;
  readonly #limits: SumLimits;
  /** The space of this slice. A slice never spans two spaces. */
  readonly #spacePrefix: number;
  /**
   * The lowest key that may still be summed, which need not exist. Earlier pairs are already summed
   * or are excluded.
   */
  #nextKey: Uint8Array;
  #isSliceComplete = false;
  #pairCount = 0;
  #bytes = 0;
  #hash = 0;

  constructor(store: OrderedStore, from: Uint8Array, at: SumPoint, limits: SumLimits) {
    this.#store = store;
    this.#revisionRange = at;
    this.#limits = limits;
    this.#spacePrefix = from[0] ?? Space.system;
    this.#nextKey = this.#startKey(from);
  }

  get pairs(): number {
    return this.#pairCount;
  }

  get hash(): number {
    return this.#hash;
  }

  /** Where the next slice begins. Undefined after the last slice. */
  get nextSliceStart(): Uint8Array | undefined {
    return compareBytes(this.#nextKey, STATE_END) < 0 ? this.#nextKey : undefined;
  }

  /**
   * Runs until the slice is complete or time is up, and returns whether the slice is complete. The
   * store may be written between calls.
   */
  run(isTimeUp: () => boolean): boolean {
    let examined = 0;
    // Each iteration starts a scan at `#nextKey`. When `#visit` moves `#nextKey` ahead, the scan
    // steps over the pairs in between. After `SKIPPED_PAIRS_MAX` such pairs, the next iteration
    // starts a new scan.
    while (!this.#isSliceComplete) {
      // `isOnePass` tells the store that it need not cache what is read.
      const bounds = { ...this.#bounds(), isOnePass: true };
      let skipped = 0;
      for (const { key, value } of isEmpty(bounds) ? [] : this.#store.scan(bounds)) {
        examined += 1;
        if (examined % PAIRS_PER_CLOCK_CHECK === 0 && isTimeUp()) return false;
        if (compareBytes(key, this.#nextKey) >= 0) this.#visit(key, value);
        else skipped += 1;
        if (this.#isSliceComplete) return true;
        if (skipped >= SKIPPED_PAIRS_MAX) break;
      }
      const isScanExhausted = skipped < SKIPPED_PAIRS_MAX;
      if (isScanExhausted) this.#finishSpace();
    }
    return true;
  }

  /** Returns `from`, moved forward past any pairs that are too old to be summed. */
  #startKey(from: Uint8Array): Uint8Array {
    const { oldest } = this.#revisionRange;
    if (this.#spacePrefix === Space.changes) {
      const first = changeKey((oldest + 1) as Revision, 0);
      return compareBytes(from, first) < 0 ? first : from;
    }
    // The previous slice may have ended among the versions of one key: if it ends after the version
    // at 12, it leaves the revision 11 in `from`. A revision below `oldest` shows that the last
    // version to sum was handled too, so skip the rest of the key.
    const isWithinVersions =
      this.#spacePrefix === Space.versions && from.length > VERSIONS_START.length;
    return isWithinVersions && revisionOf(from) < oldest
      ? withRevision(from, AFTER_ALL_VERSIONS)
      : from;
  }

  /** The bounds of a scan from `#nextKey` to the last pair of this space that may be summed. */
  #bounds(): KeyBounds {
    const from = this.#nextKey;
    const { revision, oldest } = this.#revisionRange;
    if (this.#spacePrefix === Space.system) return { from, to: VERSIONS_START };
    if (this.#spacePrefix === Space.changes) {
      return { from, to: changeKey((revision + 1) as Revision, 0) };
    }
    // Lets the scan skip a key's remaining versions after one at or below `oldest`. Returns the
    // length of the prefix that all versions of the key share, and the scan skips the pairs with
    // that prefix. 0 skips nothing. This only saves time, because `#visit` excludes those versions
    // too.
    const unwantedAfter = (key: Uint8Array): number =>
      revisionOf(key) <= oldest ? versionPrefixLength(key) : 0;
    return { from, to: VERSIONS_END, unwantedAfter };
  }

  /**
   * Adds the pair if it belongs in the sum, and moves `#nextKey` to the next key that may belong. A
   * version belongs only if a read at some revision from `oldest` to `revision` can find it.
   */
  #visit(key: Uint8Array, value: Uint8Array): void {
    if (this.#spacePrefix !== Space.versions) {
      this.#addToSum(key, value);
      this.#nextKey = successorOf(key);
      return;
    }
    const { revision, oldest } = this.#revisionRange;
    const writtenAt = revisionOf(key);
    if (writtenAt > revision) {
      // Too new: go on to the version that a read at `revision` finds.
      this.#nextKey = withRevision(key, revision);
    } else if (writtenAt > oldest) {
      this.#addToSum(key, value);
      this.#nextKey = withRevision(key, (writtenAt - 1) as Revision);
    } else {
      // A read at `oldest` finds this version, so no older one counts. A tombstone is left out,
      // because other replicas may have compacted it away.
      if (isValueRecord(value)) this.#addToSum(key, value);
      this.#nextKey = withRevision(key, AFTER_ALL_VERSIONS);
    }
  }

  #addToSum(key: Uint8Array, value: Uint8Array): void {
    this.#hash = xxh32(value, xxh32(key, this.#hash));
    this.#pairCount += 1;
    this.#bytes += key.length + value.length;
    const { pairs, bytes } = this.#limits;
    this.#isSliceComplete = this.#pairCount >= pairs || this.#bytes >= bytes;
  }

  /** Ends the slice when its space has no more pairs. The next slice begins in the next space. */
  #finishSpace(): void {
    this.#nextKey = Uint8Array.of(this.#spacePrefix + 1);
    this.#isSliceComplete = true;
  }
}

function isEmpty({ from, to }: KeyBounds): boolean {
  return to !== undefined && compareBytes(from, to) >= 0;
}

function withRevision(versionKey: Uint8Array, revision: Revision): Uint8Array {
  const changed = versionKey.slice();
  setRevision(changed, revision);
  return changed;
}

/** The smallest key after `key`: the same bytes, followed by a zero byte. */
function successorOf(key: Uint8Array): Uint8Array {
  const successor = new Uint8Array(key.length + 1);
  successor.set(key);
  return successor;
}
