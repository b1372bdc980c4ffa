/**
 * Applies edits to a manifest and validates the result. Shared by all `Manifest` implementations.
 *
 * Manifest format 2 is that of the first release, and has only level 0. Format 3 adds deeper
 * levels, and `historyFrom`, the revision below which history may have been dropped. Value files
 * are listed as segments of the pseudo-level `VALUE_LEVEL`.
 */
import { assert, compareBytes, LOG_START } from '@kvstore/std';
import {
  type SegmentMetadata,
  type SegmentProperties,
  VALUE_LEVEL,
} from '../segment/segment-metadata.ts';
import type { ManifestEdit, ManifestState } from './manifest.ts';

export const LEVEL_MAX = 6;

export const EMPTY_MANIFEST: ManifestState = {
  segments: [],
  position: LOG_START,
  format: 2,
  historyFrom: 0,
};

/**
 * Idempotent: applying an edit twice gives the same result. Throws `InvariantError` if the result
 * would be invalid.
 */
export function applyEdit(state: ManifestState, edit: ManifestEdit): ManifestState {
  const replaced = new Set([...edit.removed, ...edit.added.map(({ id }) => id)]);
  const kept = state.segments.filter(({ id }) => !replaced.has(id));
  const next: ManifestState = {
    segments: inManifestOrder([...kept, ...edit.added]),
    position: edit.position ?? state.position,
    format: edit.format ?? state.format,
    historyFrom: Math.max(state.historyFrom, edit.historyFrom ?? 0),
  };
  const fault = manifestFault(next);
  assert(fault === undefined, `an edit made the manifest invalid: ${fault}`);
  return next;
}

/**
 * Sorts segments into the order of `ManifestState.segments`: by level, then by first key. Level 0
 * and the value files are sorted by id instead of by key.
 */
export function inManifestOrder(segments: readonly SegmentMetadata[]): readonly SegmentMetadata[] {
  return segments.toSorted((a, b) => {
    if (a.level !== b.level) return a.level - b.level;
    return isSortedRun(a.level) ? compareBytes(a.firstKey, b.firstKey) : a.id - b.id;
  });
}

type AnyState = Omit<ManifestState, 'segments'> & {
  readonly segments: readonly SegmentProperties[];
};

/** Describes a fault in the order or properties of the segments, or returns undefined if there is none. */
export function manifestFault(state: AnyState): string | undefined {
  const { segments, position, format, historyFrom } = state;
  if (format === 2 && historyFrom !== 0) return 'dropped history in format 2';
  const ids = new Set<number>();
  let last: SegmentProperties | undefined;
  for (const segment of segments) {
    const { id, level } = segment;
    if (id < 1 || ids.has(id)) return 'a segment without a unique id';
    if (segment.position.index > position.index) return 'a segment after the end of the state';
    if (compareBytes(segment.firstKey, segment.lastKey) > 0)
      return 'a segment with an empty key range';
    if (level > LEVEL_MAX && level !== VALUE_LEVEL) return 'an unknown level';
    if (format === 2 && level > 0) return 'levels in format 2';
    if (last !== undefined && !isOrderedPair(last, segment, format)) return 'segments out of order';
    ids.add(id);
    last = segment;
  }
  const values = new Set(segments.filter(({ level }) => level === VALUE_LEVEL).map(({ id }) => id));
  // Every value file that a segment refers to must be in the manifest too.
  const isComplete = segments.every((segment) =>
    segment.values.every(({ file }) => values.has(file)),
  );
  return isComplete ? undefined : 'a segment without its values';
}

/** Whether the segments of a level are in key order and do not overlap. */
function isSortedRun(level: number): boolean {
  return level > 0 && level <= LEVEL_MAX;
}

/**
 * Whether `next` may come right after `last` in the manifest. In format 2 every segment comes from
 * its own flush, so log positions must ascend too.
 */
function isOrderedPair(last: SegmentProperties, next: SegmentProperties, format: 2 | 3): boolean {
  if (next.level !== last.level) return next.level > last.level;
  if (isSortedRun(next.level)) return compareBytes(last.lastKey, next.firstKey) < 0;
  return next.id > last.id && (format === 3 || next.position.index > last.position.index);
}
