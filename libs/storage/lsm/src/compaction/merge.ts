/**
 * Merges sorted runs of segments into one segment (`MergeTask`). The code is pure and synchronous.
 * It runs in a worker thread, which waits whenever a block is read or written. No object is created
 * per small entry, and values are copied without being decoded.
 *
 * Large values are kept outside the segments, in value files, so a merge may also write one of
 * those. The merge stops early, and returns the key for the next task, in two cases:
 *   - The segment or the value file is full.
 *   - The records of the change log begin. They get segments of their own.
 */
import { assert } from '@kvstore/std';
import { filterPrefixLengthOf } from '../key-rules.ts';
import { compareSlice } from '../segment/byte-slice.ts';
import type { SegmentProperties } from '../segment/segment-metadata.ts';
import type { SegmentSource } from '../segment/segment-store.ts';
import { SegmentWriter } from '../segment/segment-writer.ts';
import { ValueSeparator, type SegmentSinks } from '../segment/value-separator.ts';
import { HistoryFilter } from './history-filter.ts';
import { DUPLICATE, END, MergeInput, sharedLengthOfCode } from './merge-input.ts';
import type { MergeTask } from './merge-task.ts';
import { MergeTree } from './merge-tree.ts';
import { WornValues } from './worn-values.ts';

const FIRST_KEY = new Uint8Array(0);
/**
 * The most values that one task moves to a value file. Filling a file with small values would take
 * many seconds, and delay flushes.
 */
const VALUES_MAX = 200_000;

/** The open input files of a merge. The caller closes them. */
export interface MergeSources {
  /** One source per segment of `task.runs`, in the same order. */
  readonly runs: readonly (readonly SegmentSource[])[];
  /**
   * One source per file of `task.worn`. A worn file is a value file that is being rewritten: this
   * merge copies its live values.
   */
  readonly worn: readonly SegmentSource[];
}

export interface MergedRuns {
  /**
   * The properties of the new segment, and of its value file if any. Empty if nothing was left to
   * write, in which case the sinks were not used.
   */
  readonly properties: readonly SegmentProperties[];
  /**
   * The key at which the next task must continue. Undefined if the task's whole key range has been
   * merged.
   */
  readonly next: Uint8Array | undefined;
}

/**
 * Writes the entries that are still needed, in key order. Throws `SegmentError` if an input is
 * damaged; the output must then be discarded.
 */
export function mergeRuns(task: MergeTask, sources: MergeSources, sinks: SegmentSinks): MergedRuns {
  assert(sources.runs.length === task.runs.length, 'every run must have its sources');
  // Runs are listed newest first, so a run's position is its age.
  const runs = task.runs.map(
    (segments, age) => new MergeInput(segments, sources.runs[age] as readonly SegmentSource[], age),
  );
  if (runs.length === 0) return { properties: [], next: undefined };
  const tree = new MergeTree(runs, task.from ?? FIRST_KEY);
  const filterPrefixLength = filterPrefixLengthOf(task.keys);
  const historyFilter = new HistoryFilter(task);
  const writer = new SegmentWriter(task.options, task.keys.history, sinks.segment);
  const valueSeparator = new ValueSeparator(task.options, sinks);
  const wornValues = new WornValues(task.worn, sources.worn);
  const finish = (resumeKey: Uint8Array | undefined): MergedRuns => {
    return { properties: [writer.finish(), ...valueSeparator.finish()], next: resumeKey };
  };
  const { until, indexBytes: indexBytesMax = Infinity } = task;
  let isOutputEmpty = true;
  let isOutputFull = false;
  // Whether the last entry that was written is a change-log record.
  let wasLastAChange = false;
  /** How many bytes the current key shares with the last one that was written. */
  let sharedWithLastWritten = 0;

  // The tree gives the entry with the lowest key of all runs. The entry's `code` encodes how many
  // leading bytes that key shares with the previous key. Two codes are special: `DUPLICATE` marks
  // the same key from an older run, and `END` means that all runs are exhausted.
  while (tree.winner.code !== END) {
    const { winner } = tree;
    if (winner.code === DUPLICATE) {
      tree.next();
      continue;
    }
    if (until !== undefined && compareSlice(winner.key, 0, winner.keyLength, until) >= 0) break;
    const sharedWithPrevious = sharedLengthOfCode(winner.code);
    // The writer compresses a key against the last written key, but keys in between may have been
    // dropped. In sorted keys, the shared length is the minimum over all steps. For example, `abc`
    // is written, `axy` (shares 1) is dropped, and `axz` (shares 2) shares 1 byte with `abc`.
    if (sharedWithPrevious < sharedWithLastWritten) sharedWithLastWritten = sharedWithPrevious;
    const verdict = historyFilter.classifyEntry(winner, sharedWithPrevious);
    if (verdict === 'keep') {
      const { key, keyLength } = winner;
      // `changes.begins` is the first byte of the keys of change-log records.
      const isChange = key[0] === task.keys.history?.changes.begins;
      const beginsChangeLog = isChange && !wasLastAChange;
      if (isOutputFull || (beginsChangeLog && !isOutputEmpty)) {
        return finish(key.slice(0, keyLength));
      }
      wasLastAChange = isChange;
      const isOlderVersion = writer.isOlderVersion(winner, sharedWithLastWritten);
      // A value in a worn file is read back into the entry.
      const inlined = wornValues.withInlinedValue(winner);
      // A large value moves to the new value file. Older versions have their own size threshold.
      const entry = valueSeparator.separate(inlined, isOlderVersion);
      const blockEnded = writer.append(
        entry,
        sharedWithLastWritten,
        filterPrefixLength(key, keyLength),
      );
      const isSegmentFull =
        blockEnded &&
        (writer.storedBytes >= task.segmentBytes || writer.indexBytes >= indexBytesMax);
      const isValueFileFull =
        valueSeparator.storedBytes >= task.valueFileBytes ||
        valueSeparator.separatedCount >= VALUES_MAX;
      isOutputFull = isSegmentFull || isValueFileFull;
      isOutputEmpty = false;
      sharedWithLastWritten = keyLength;
    }
    // With 'drop changes', all change-log records before `firstRetainedChangeKey` are obsolete, so
    // skip them unread.
    if (verdict === 'drop changes') tree.seek(historyFilter.firstRetainedChangeKey);
    else tree.next();
  }
  return isOutputEmpty ? { properties: [], next: undefined } : finish(undefined);
}
