/**
 * Chooses what is compacted next, from the metadata of the live segments. Pure and deterministic.
 *
 * This is leveled compaction with dynamic level sizes, as in RocksDB. The lowest (deepest) level is
 * always 6, and a small store uses only levels 0 and 6. When level 6 has grown much larger than
 * level 0, level 0 is merged into level 5 instead. When level 5 has grown as well, level 4 comes
 * into use, and so on. So data moves only downwards, and neighbouring levels differ in size by a
 * constant factor.
 *
 * When no level is too large, compactions clean up: they remove garbage or encrypt files, often
 * within one level. `pickCompaction` lists all reasons.
 *
 * Terms
 *   - version: a key's value at one revision.
 *   - change: a record of the change log. In levels 1 to 6, changes have their own segments.
 *   - value file: a separate file of large values, to which segments refer.
 *   - run: a series of adjacent segments of one level.
 *   - clean cut: an end of a run that does not fall between two versions of one key.
 *   - watermark: the oldest readable revision. History below it is garbage.
 *   - format 1: the segments of the first release, whose metadata does not describe their history.
 *
 * `LevelMetadata.all` lists every segment of each level. `LevelMetadata.mergeable` leaves out the
 * segments that hold only changes.
 *
 * Invariants
 *   1. A version never moves to a deeper level than an older version of its key. If a key's
 *      versions continue in the following segments, those segments move too (`runToCleanCut`).
 *   2. `isLowest` means that no segment outside of the compaction has older versions of its keys.
 *   3. A compaction changes the metadata so that the same compaction is not chosen again.
 */
import type { KeyRules } from '../key-rules.ts';
import type { LsmConfig } from '../lsm-config.ts';
import type { SegmentMetadata } from '../segment/segment-metadata.ts';
import { hasOnlyChanges, LevelMetadata, LOWEST_LEVEL, type Segments } from './level-metadata.ts';
import { isPlain } from './reseal.ts';
import { referencedBytes, ValueWear } from './value-wear.ts';

export interface PickerState {
  /**
   * The segments of each level. Those of level 0 are sorted from newest to oldest, and those of
   * other levels by key.
   */
  readonly levels: readonly Segments[];
  readonly valueFiles: Segments;
  /** The oldest revision that can be read in the durable state. */
  readonly watermark: number;
  readonly keys: KeyRules;
  /** For each level, the key at which its previous compaction ended. */
  readonly cursors: readonly (Uint8Array | undefined)[];
  /** Whether to rewrite all unencrypted ("plain") files, even if no other compaction would touch them. */
  readonly rewritesPlain?: boolean;
  /** Whether to rewrite value files for a smaller gain, and one at a time. */
  readonly isShortOfSpace?: boolean;
  /**
   * Set during a sweep, which drops all that the watermark has passed, whatever that costs. Segments
   * from this id on were written during the sweep.
   */
  readonly sweepsBelowId?: number | undefined;
}

export interface Compaction {
  /**
   * The kind of compaction:
   *   - `merge`: `upper` and `lower` are replaced by their merged live entries. If `from` equals
   *     `to`, segments are rewritten within their level to drop garbage.
   *   - `move`: `upper` moves to another level unchanged.
   *   - `drop`: `upper` is deleted, because nothing in it is needed any more.
   */
  readonly kind: 'merge' | 'move' | 'drop';
  readonly from: number;
  readonly to: number;
  /** The input segments from level `from`, in that level's order. */
  readonly upper: Segments;
  /** The input segments from level `to`. Empty if `from` equals `to`. */
  readonly lower: Segments;
  /**
   * True if no deeper level has keys of these segments, so that a merge may drop tombstones. False
   * is always safe.
   */
  readonly isLowest: boolean;
  /**
   * The value files whose live values a merge copies to a new file: those that are mostly garbage
   * ("worn"), small ones to combine, and unencrypted ones to encrypt.
   */
  readonly worn: Segments;
  /**
   * How pressing the compaction is. 1 means that its level has just reached the size at which a
   * compaction is due, and 2 means that the level has twice that size. A value below 1 marks
   * background cleanup that nothing waits for.
   */
  readonly urgency: number;
}

/** A compaction before `pickCompaction` has added its worn value files. */
type Choice = Omit<Compaction, 'worn'>;

export type WriteLimit = 'free' | 'slowed' | 'stopped';

/**
 * Level 0 is merged early once it reaches this fraction of the deeper levels' size. This bounds the
 * size of small stores.
 */
const LEVEL_ZERO_SHARE = 0.4;
/** The largest intended size ratio between two neighbouring levels. */
const LEVEL_RATIO_MAX = 5;
/** The maximum input that one compaction takes from level 0, in full-size segments. */
const LEVEL_ZERO_INPUTS_MAX = 64;
/** The same limit for a deeper level that has exceeded its target size. */
const LEVEL_INPUTS_MAX = 8;
/** The most segments that are picked at once to have their obsolete history removed. */
const REWRITE_INPUTS_MAX = LEVEL_ZERO_INPUTS_MAX;
/** A level smaller than this many full-size segments is not worth keeping. */
const SMALL_LEVEL_SEGMENTS = 2;
/** Segments are rewritten if that removes at least this fraction of the bytes processed. */
const WASTE_SHARE = 0.25;
/** A sweep rewrites the segments of which at least this fraction is history. */
const SWEPT_HISTORY_SHARE = 0.02;
/** The level 0 sizes at which writes are slowed and stopped, in multiples of `levelZeroSegments`. */
const SLOWED_AT = 2.4;
const STOPPED_AT = 4;
const LOW_URGENCY = 0.5;

/**
 * Tries the reasons for a compaction in order of priority. If the result is a merge, adds the value
 * files that it should rewrite. Returns undefined if there is nothing to do until a segment is
 * added or the watermark moves.
 */
export function pickCompaction(state: PickerState, config: LsmConfig): Compaction | undefined {
  const levels = new LevelMetadata(state.levels, state.keys);
  const { isShortOfSpace = false } = state;
  const wear = new ValueWear(state.valueFiles, state.levels.flat(), isShortOfSpace);
  const choice =
    pickObsoleteChanges(state) ??
    mostUrgent([pickLevelZero(levels, config), ...pickOversizedLevels(levels, state, config)]) ??
    pickUnencrypted(levels, state, config) ??
    pickObsoleteHistory(levels, state) ??
    pickHiddenByTombstones(levels, state, config) ??
    pickForSweep(levels, state, config) ??
    (isShortOfSpace ? undefined : pickWornValues(levels, wear));
  if (choice === undefined) return isShortOfSpace ? pickMostWornFile(levels, wear) : undefined;
  if (choice.kind !== 'merge') return { ...choice, worn: [] };
  const inputs = [...choice.upper, ...choice.lower];
  const worn = isShortOfSpace ? [] : wear.filesToRewrite(inputs, config.valueFileBytes);
  const encryptsValues = choice.from === choice.to && state.rewritesPlain === true;
  if (!encryptsValues) return { ...choice, worn };
  // A rewrite within one level also treats its unencrypted value files as worn, so that their
  // values are copied to encrypted files.
  const referencedBytesByFile = referencedBytes(inputs);
  const plain = state.valueFiles.filter(
    (file) => isPlain(file) && referencedBytesByFile.has(file.id),
  );
  return { ...choice, worn: [...new Set([...worn, ...plain])] };
}

/**
 * Returns whether writes must be slowed or stopped until level 0 is compacted. Segments of format 1
 * (from the first release) are not counted, because a store may have hundreds of them after its
 * upgrade. While any remain, writes are never stopped.
 */
export function writeLimit(levelZero: Segments, { levelZeroSegments }: LsmConfig): WriteLimit {
  const currentFormatCount = levelZero.filter(isCurrentFormat).length;
  if (currentFormatCount < SLOWED_AT * levelZeroSegments) return 'free';
  if (currentFormatCount < STOPPED_AT * levelZeroSegments) return 'slowed';
  const hasFormat1Segments = currentFormatCount < levelZero.length;
  return hasFormat1Segments ? 'slowed' : 'stopped';
}

/**
 * Picks segments that hold only changes which the watermark has passed. Such segments are deleted
 * without a merge.
 */
function pickObsoleteChanges({ levels, watermark, keys }: PickerState): Choice | undefined {
  for (const [level, segments] of levels.entries()) {
    const upper = segments.filter(
      (segment) => hasOnlyChanges(segment, keys) && isBelowWatermark(segment, watermark),
    );
    if (upper.length === 0) continue;
    return { kind: 'drop', from: level, to: level, upper, lower: [], isLowest: false, urgency: 1 };
  }
  return undefined;
}

function mostUrgent(compactions: readonly (Choice | undefined)[]): Choice | undefined {
  let chosen: Choice | undefined;
  for (const compaction of compactions) {
    if (compaction !== undefined && compaction.urgency > (chosen?.urgency ?? 0)) {
      chosen = compaction;
    }
  }
  return chosen;
}

/**
 * Picks level 0 if it has too many segments, or is large compared with the deeper levels. Segments
 * of format 1 do not count as too many, but are merged at low urgency.
 */
function pickLevelZero(levels: LevelMetadata, config: LsmConfig): Choice | undefined {
  const segments = levels.all[0] ?? [];
  if (segments.length === 0) return undefined;
  const currentFormatCount = segments.filter(isCurrentFormat).length;
  const deeperBytes = levels.mergeBytesOf(levels.all.slice(1).flat());
  const isLarge = levels.mergeBytesOf(segments) >= LEVEL_ZERO_SHARE * deeperBytes;
  const urgency = Math.max(currentFormatCount / config.levelZeroSegments, isLarge ? 1 : 0);
  if (urgency >= 1) return mergeLevelZero(levels, config, urgency);
  const hasFormat1Segments = currentFormatCount < segments.length;
  return hasFormat1Segments ? mergeLevelZero(levels, config, LOW_URGENCY) : undefined;
}

/** Takes the oldest segments of level 0, up to a size limit. Usually all of them fit. */
function mergeLevelZero(levels: LevelMetadata, config: LsmConfig, urgency: number): Choice {
  const segments = levels.all[0] ?? [];
  const exceedsInputLimit = (takenCount: number): boolean =>
    levels.mergeBytesOf(segments.slice(-takenCount)) > LEVEL_ZERO_INPUTS_MAX * config.segmentBytes;
  let takenCount = segments.length;
  while (takenCount > 1 && exceedsInputLimit(takenCount)) takenCount -= 1;
  const upper = segments.slice(-takenCount);
  const to = targetLevelForLevelZero(levels, upper, config);
  return planMoveOrMerge(levels, 0, to, upper, urgency, config);
}

/**
 * Chooses the level into which level 0 is merged. Normally that is the first level in use below
 * level 0. If the overlapping segments of that level are much larger than the input, the unused
 * level just above it is chosen instead.
 */
function targetLevelForLevelZero(
  levels: LevelMetadata,
  upper: Segments,
  config: LsmConfig,
): number {
  const firstLevelInUse = levels.nextLevelInUse(0);
  const overlapped = levels.mergeBytesOf(levels.overlappingSegments(firstLevelInUse, upper));
  const isOverlapLarge =
    overlapped > levelRatioOf(config) * levels.mergeBytesOf(upper) &&
    overlapped > SMALL_LEVEL_SEGMENTS * config.segmentBytes;
  return isOverlapLarge && firstLevelInUse > 1 ? firstLevelInUse - 1 : firstLevelInUse;
}

/**
 * Yields a compaction for each level that exceeds its target size, which is a fixed fraction of the
 * next level in use.
 */
function* pickOversizedLevels(
  levels: LevelMetadata,
  { cursors }: PickerState,
  config: LsmConfig,
): Generator<Choice> {
  for (let from = 1; from < LOWEST_LEVEL; from++) {
    const bytes = levels.mergeBytesOf(levels.mergeable[from] ?? []);
    const to = levels.nextLevelInUse(from);
    const targetBytes = levels.mergeBytesOf(levels.mergeable[to] ?? []) / levelRatioOf(config);
    if (bytes <= targetBytes) continue;
    const isLevelUnneeded = targetBytes < SMALL_LEVEL_SEGMENTS * config.segmentBytes;
    const excess = isLevelUnneeded ? bytes : bytes - targetBytes;
    const wantedBytes = Math.min(excess, LEVEL_INPUTS_MAX * config.segmentBytes);
    const upper = cheapestRun(levels, from, to, wantedBytes, cursors[from]);
    const urgency = targetBytes === 0 ? 1 : bytes / targetBytes;
    yield planMoveOrMerge(levels, from, to, upper, urgency, config);
  }
}

/**
 * Returns the run of about `wantedBytes` bytes in level `from` that overlaps the fewest bytes of level
 * `to`, relative to its own size. Ties go to the first run after the cursor.
 */
function cheapestRun(
  levels: LevelMetadata,
  from: number,
  to: number,
  wantedBytes: number,
  cursor: Uint8Array | undefined,
): Segments {
  const count = (levels.mergeable[from] ?? []).length;
  const begin = levels.indexAfter(from, cursor);
  let chosen: Segments = [];
  let leastCost = Infinity;
  for (let n = 0; n < count; n++) {
    const run = levels.runOfSize(from, (begin + n) % count, wantedBytes);
    const cost =
      levels.mergeBytesOf(levels.overlappingSegments(to, run)) / levels.mergeBytesOf(run);
    if (cost >= leastCost) continue;
    chosen = run;
    leastCost = cost;
  }
  return chosen;
}

/**
 * Plans taking `upper` down to level `to`: as a move if the segments fit there unchanged, otherwise
 * as a merge.
 */
function planMoveOrMerge(
  levels: LevelMetadata,
  from: number,
  to: number,
  upper: Segments,
  urgency: number,
  config: LsmConfig,
): Choice {
  if (upper.every(isCurrentFormat) && levels.canMoveUnchanged(to, upper)) {
    return { kind: 'move', from, to, upper, lower: [], isLowest: false, urgency };
  }
  const overlapped = levels.overlappingSegments(to, upper);
  const isLowest = levels.isLowest(to, [...upper, ...overlapped]);
  // A merge from level 0 adds changes, so it also takes in a small segment of earlier changes.
  const lower =
    from === 0 ? [...overlapped, ...smallChangeSegment(levels, to, config)] : overlapped;
  return { kind: 'merge', from, to, upper, lower, isLowest, urgency };
}

/**
 * Returns the level's last segment if it holds only changes and is less than half full. Every merge
 * from level 0 adds changes, and would otherwise leave one more small segment of them.
 */
function smallChangeSegment(levels: LevelMetadata, level: number, config: LsmConfig): Segments {
  const last = levels.all[level]?.at(-1);
  if (last === undefined) return [];
  const isSmall = 2 * levels.mergeBytesOf([last]) < config.segmentBytes;
  const isChangeSegment = !(levels.mergeable[level] ?? []).includes(last);
  return isSmall && isChangeSegment ? [last] : [];
}

/**
 * Picks a segment that is unencrypted or refers to an unencrypted value file. The segment is
 * rewritten within its level, together with those values. If the segment is in level 0, that level
 * is merged or moved down instead.
 */
function pickUnencrypted(
  levels: LevelMetadata,
  { rewritesPlain, valueFiles }: PickerState,
  config: LsmConfig,
): Choice | undefined {
  if (rewritesPlain !== true) return undefined;
  const plainValues = new Set(valueFiles.filter(isPlain).map(({ id }) => id));
  const segment = levels.all
    .flat()
    .find((each) => isPlain(each) || each.values.some(({ file }) => plainValues.has(file)));
  if (segment === undefined) return undefined;
  const { level } = segment;
  const urgency = LOW_URGENCY;
  if (level === 0) return mergeLevelZero(levels, config, urgency);
  const upper = [segment];
  return { kind: 'merge', from: level, to: level, upper, lower: [], isLowest: false, urgency };
}

/**
 * Picks segments with history below the watermark, or with tombstones that hide nothing deeper.
 * They are rewritten without those entries, even if no more writes arrive.
 */
function pickObsoleteHistory(
  levels: LevelMetadata,
  { watermark }: PickerState,
): Choice | undefined {
  for (let level = LOWEST_LEVEL; level > 0; level--) {
    // A segment is wasteful if a rewrite would drop at least `WASTE_SHARE` of it. Tombstones count
    // only in the lowest level, because elsewhere they may still hide deeper versions.
    const isWasteful = (segment: SegmentMetadata): boolean => {
      const { historyBytes, tombstones, entries } = segment;
      const tombstoneShare = level === LOWEST_LEVEL ? tombstones / entries : 0;
      const share = historyBytes / levels.bytesWithValuesOf([segment]) + tombstoneShare;
      return isBelowWatermark(segment, watermark) && share >= WASTE_SHARE;
    };
    const segments = levels.mergeable[level] ?? [];
    const begin = segments.findIndex(isWasteful);
    if (begin === -1) continue;
    // Take the consecutive wasteful segments from `begin` on.
    const candidates = segments.slice(begin, begin + REWRITE_INPUTS_MAX);
    const firstLean = candidates.findIndex((segment) => !isWasteful(segment));
    const wastefulCount = firstLean === -1 ? candidates.length : firstLean;
    return planRewrite(levels, level, begin, begin + wastefulCount);
  }
  return undefined;
}

/**
 * Picks segments whose tombstones hide much data in the next level. Only a merge into that level
 * frees the space.
 */
function pickHiddenByTombstones(
  levels: LevelMetadata,
  { watermark }: PickerState,
  config: LsmConfig,
): Choice | undefined {
  for (let from = 0; from < LOWEST_LEVEL; from++) {
    const to = levels.nextLevelInUse(from);
    const segments = levels.mergeable[from] ?? [];
    // The segments of level 0 may overlap, so they are taken together. In other levels, each
    // segment begins a candidate run.
    const candidateRuns =
      from === 0 ? [segments] : segments.map((_, n) => levels.runToCleanCut(from, n, n + 1));
    for (const upper of candidateRuns) {
      const tombstones = sumOf(upper, (segment) => segment.tombstones);
      if (tombstones === 0 || !upper.every((segment) => isBelowWatermark(segment, watermark)))
        continue;
      const lower = levels.overlappingSegments(to, upper);
      const bytes = levels.bytesWithValuesOf(lower);
      // Estimate that each tombstone hides one entry of average size.
      const lowerEntries = sumOf(lower, ({ entries }) => entries);
      const hiddenBytes = (tombstones * bytes) / Math.max(1, lowerEntries);
      if (hiddenBytes < WASTE_SHARE * (bytes + levels.bytesWithValuesOf(upper))) continue;
      return planMoveOrMerge(levels, from, to, upper, LOW_URGENCY, config);
    }
  }
  return undefined;
}

/**
 * Picks a segment whose rewrite would free more bytes in value files than the segment's own size.
 * Level 0 is skipped, because it is merged soon anyway.
 */
function pickWornValues(levels: LevelMetadata, wear: ValueWear): Choice | undefined {
  for (let level = LOWEST_LEVEL; level > 0; level--) {
    const segments = levels.mergeable[level] ?? [];
    const n = segments.findIndex(
      (segment) => wear.reclaimableBytesOf(segment) > levels.mergeBytesOf([segment]),
    );
    if (n !== -1) return planRewrite(levels, level, n, n + 1);
  }
  return undefined;
}

/**
 * Replaces `pickWornValues` while space is short. A value file is freed only when all segments that
 * refer to it have been rewritten, so copying from several files at once could fill the disk. Each
 * step makes the most worn file more worn, so it is emptied before the next one is begun.
 */
function pickMostWornFile(levels: LevelMetadata, wear: ValueWear): Compaction | undefined {
  if (pickWornValues(levels, wear) === undefined) return undefined;
  const file = wear.mostWornFileOf(levels.mergeable.slice(1).flat());
  if (file === undefined) return undefined;
  for (let level = LOWEST_LEVEL; level > 0; level--) {
    const n = (levels.mergeable[level] ?? []).findIndex(({ values }) =>
      values.some((reference) => reference.file === file.id),
    );
    if (n !== -1) return { ...planRewrite(levels, level, n, n + 1), worn: [file] };
  }
  return undefined;
}

/**
 * Takes every segment down to the lowest level, and then rewrites those with history. The other
 * rules wait until the watermark has passed a whole segment, so one later write can keep all its
 * garbage. Nor do they see which versions remove or replace deeper ones.
 */
function pickForSweep(
  levels: LevelMetadata,
  { sweepsBelowId }: PickerState,
  config: LsmConfig,
): Choice | undefined {
  if (sweepsBelowId === undefined) return undefined;
  const mayHideData = ({ newestRevision, tombstones }: SegmentMetadata): boolean =>
    newestRevision > 0 || tombstones > 0;
  if (levels.all[0]?.some(mayHideData) === true) return mergeLevelZero(levels, config, LOW_URGENCY);
  for (let from = 1; from < LOWEST_LEVEL; from++) {
    const n = (levels.mergeable[from] ?? []).findIndex(mayHideData);
    if (n === -1) continue;
    const upper = levels.runToCleanCut(from, n, n + 1);
    return planMoveOrMerge(levels, from, levels.nextLevelInUse(from), upper, LOW_URGENCY, config);
  }
  const n = (levels.mergeable[LOWEST_LEVEL] ?? []).findIndex(
    (segment) =>
      segment.id < sweepsBelowId &&
      segment.historyBytes >= SWEPT_HISTORY_SHARE * levels.bytesWithValuesOf([segment]),
  );
  return n === -1 ? undefined : planRewrite(levels, LOWEST_LEVEL, n, n + 1);
}

/** Plans rewriting the mergeable segments from index `begin` up to `end` within their level. */
function planRewrite(levels: LevelMetadata, level: number, begin: number, end: number): Choice {
  const upper = levels.runToCleanCut(level, begin, end);
  const isLowest = levels.isLowest(level, upper);
  const urgency = LOW_URGENCY;
  return { kind: 'merge', from: level, to: level, upper, lower: [], isLowest, urgency };
}

function sumOf(segments: Segments, numberOf: (segment: SegmentMetadata) => number): number {
  return segments.reduce((sum, segment) => sum + numberOf(segment), 0);
}

/** The intended size ratio between two neighbouring levels. */
function levelRatioOf({ levelSizeMultiplier }: LsmConfig): number {
  return Math.min(LEVEL_RATIO_MAX, levelSizeMultiplier);
}

/** Returns false for a segment of format 1. */
function isCurrentFormat({ formatVersion }: SegmentMetadata): boolean {
  return formatVersion >= 2;
}

/**
 * Whether the watermark has passed all history in the segment. Always false for format 1, which
 * lacks the metadata to tell.
 */
function isBelowWatermark(
  { formatVersion, newestRevision }: SegmentMetadata,
  watermark: number,
): boolean {
  return formatVersion >= 2 && newestRevision <= watermark;
}
