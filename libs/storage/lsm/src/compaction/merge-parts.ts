/**
 * Divides a merge into key ranges that can be merged at the same time (subcompactions, as in RocksDB).
 *
 * Invariant: all versions of a user key are in one part. Otherwise one part could drop the version
 * that deletes a key, while another keeps its older versions.
 */
import { compareBytes } from '@kvstore/std';
import type { KeyRules } from '../key-rules.ts';
import { type Segments, stemOf } from './level-metadata.ts';

/**
 * The minimum number of input segments per part. The last segment that a part writes is not full,
 * so many small parts would leave many small files.
 */
const PART_SEGMENTS_MIN = 2;

/** The key range of one part. An undefined bound means unbounded. */
export interface MergePart {
  readonly from: Uint8Array | undefined;
  readonly until: Uint8Array | undefined;
}

/**
 * Returns at least one part, in key order. Each covers about the same number of segments of the
 * longest run.
 */
export function mergeParts(
  runs: readonly Segments[],
  keys: KeyRules,
  partsMax: number,
): readonly MergePart[] {
  const longest = runs.reduce((one, other) => (other.length > one.length ? other : one), []);
  const count = Math.min(partsMax, Math.floor(longest.length / PART_SEGMENTS_MIN));
  const parts: MergePart[] = [];
  let from: Uint8Array | undefined;
  for (let part = 1; part < count; part++) {
    const { firstKey } = longest[Math.floor((part * longest.length) / count)] as Segments[number];
    // `stemOf` removes the revision from the key of a version, so the cut falls before all versions
    // of that user key.
    const until = stemOf(firstKey, keys);
    // The versions of one key may span several segments, and so give the same boundary twice. Skip
    // the empty part.
    if (from !== undefined && compareBytes(until, from) <= 0) continue;
    parts.push({ from, until });
    from = until;
  }
  return [...parts, { from, until: undefined }];
}
