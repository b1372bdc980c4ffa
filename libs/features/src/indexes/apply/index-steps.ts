/**
 * Builds indexes, and removes the rows of dropped ones, in small steps. A term is the encoded form
 * of a value's indexed fields. A key may have several terms, and the index stores one row for each.
 *
 * A step runs in a log entry without commands, and the leader adds such entries at its own pace
 * while work is left. So no process has to drive a build, and a build resumes after any crash. Only
 * a build's first step runs earlier, in the command that creates the index. A leader that is short
 * of disk space pauses builds, and then drops (`Pause`).
 *
 * A build step reads one page of keys. A value that cannot be indexed, or a duplicate in a unique
 * index, fails the build. The exception is an index that was copied from another region, whose
 * build never fails.
 *
 * Leased keys need extra care. All keys of a lease are removed at once, so each lease tracks how
 * much work that will be. New rows add to that work, and a build fails if it would exceed the
 * limit.
 *
 * Invariant: a step that writes rows takes a revision of its own. Replicas compare checksums of
 * their data up to a revision (`state-sum.ts`), so rows must never be added to a revision that
 * already exists.
 */
import {
  decodeRecord,
  type DefinitionId,
  type Keyspace,
  leasedKeyRemovalWork,
  Pause,
  workLimitText,
} from '@kvstore/state-machine';
import { prefixEnd } from '@kvstore/std';
import { findOtherKeyWithTerm, bytesToMapKey } from './index-refusals.ts';
import { type KeyRows, rowsNamespace } from './index-rows.ts';
import type { Index, IndexState } from './index-state.ts';
import { IndexTable } from './index-table.ts';
import { lookupWork, replacementWork } from './index-work.ts';
import { rowsOfValue } from './indexed-key.ts';

/**
 * The maximum keys or rows in one step. A unique build takes fewer, because it also searches for
 * duplicates of each term. The limits must never change: all replicas have to take the same steps.
 */
const StepMax = { build: 256, uniqueBuild: 128, drop: 512 } as const;
/**
 * A large record takes longer to scan, so it counts against `StepMax` as one extra key per this
 * many bytes.
 */
const BYTES_PER_EXTRA_KEY = 1_024;
const NO_KEY = new Uint8Array(0);

/**
 * `key` is the key that failed the build. `otherKey` is the second key of a duplicate, and `NO_KEY`
 * for any other problem.
 */
type BuildFailure = Pick<IndexState, 'key' | 'otherKey' | 'problem'>;

interface Page {
  readonly rows: { readonly key: Uint8Array; readonly keyRows: KeyRows }[];
  readonly expired: Uint8Array[];
  /**
   * The leased keys. `work` is the cost of removing the key when its lease ends, including the
   * key's rows in this index.
   */
  readonly leased: { readonly key: Uint8Array; readonly lease: number; readonly work: number }[];
  /** The number of live keys that get no row, for example because their value lacks an indexed field. */
  leftOut: number;
  /** The build failure for the first value that cannot be indexed. */
  firstUnindexable: BuildFailure | undefined;
  /** The first key of the next page. Undefined if this is the last page. */
  next: Uint8Array | undefined;
}

/** A new index takes its first step at once, so an index over few keys is ready for the next command. */
export function setIndex(
  keyspace: Keyspace,
  id: DefinitionId,
  body: Uint8Array,
  version: number,
): void {
  const index = keyspace.featureTable(IndexTable).set(id, body, version, keyspace.featureLevel);
  if (index !== undefined) runBuildStep(keyspace, index);
}

/**
 * Runs one step, in a log entry without commands. Builds come before drops, because users wait for
 * builds.
 */
export function stepIndexes(keyspace: Keyspace, pause: Pause): void {
  const indexes = keyspace.featureTable(IndexTable);
  if (!indexes.hasWork(pause)) return;
  const { nextToBuild: index, nextToDrop: dropped } = indexes;
  if (index !== undefined && pause === Pause.none) runBuildStep(keyspace, index);
  else if (dropped !== undefined) runDropStep(keyspace, ...dropped);
}

/**
 * Whether the index was copied from a source region, where its build had already succeeded. That
 * holds for every index of a standby. After the standby is promoted, it still holds for the indexes
 * that were being built at that time (`isInherited`).
 *
 * A standby's keys may violate such an index temporarily, for example with duplicates in a unique
 * index. That happens during a resync, or while the copied keys are older than the copied
 * definition. Such a violation must not fail the build.
 */
function isMirroredIndex(keyspace: Keyspace, { state }: Index): boolean {
  return keyspace.features.isStandby() || state.isInherited === true;
}

/**
 * Runs one build step. Removing expired keys may use up the work budget and interrupt the step. The
 * next step then starts at the same key.
 */
function runBuildStep(keyspace: Keyspace, index: Index): void {
  keyspace.work.runInterruptibly(() => buildPage(keyspace, index));
}

/**
 * Indexes one page of keys:
 *   1. Reads the page, and removes its expired keys.
 *   2. Fails the build if a key violates the index, unless the index is mirrored.
 *   3. Writes the rows, and updates the removal cost of the leased keys.
 *   4. Moves the build's cursor (`key`) to the next page, or marks the index as ready.
 */
function buildPage(keyspace: Keyspace, index: Index): void {
  const indexes = keyspace.featureTable(IndexTable);
  const { rows, expired, leased, leftOut, firstUnindexable, next } = readPage(keyspace, index);
  // `loadForWrite` removes a key that has expired.
  for (const key of expired) keyspace.loadForWrite(index.namespace, key);
  const buildFailure = isMirroredIndex(keyspace, index)
    ? undefined
    : (firstUnindexable ??
      firstDuplicate(keyspace, index, rows) ??
      findOverloadedLease(keyspace, index, leased));
  if (buildFailure !== undefined)
    return indexes.update(index, { phase: 'failed', ...buildFailure });
  const revision = rows.length > 0 ? keyspace.allocateRevision() : keyspace.revision;
  for (const { key, keyRows } of rows) {
    indexes.replaceRows(index, key, revision, /* previous rows */ undefined, keyRows);
  }
  indexes.countLeftOut(index, leftOut);
  for (const { key, lease, work } of leased) {
    keyspace.leases.setWorkOfKey(lease, { namespace: index.namespace, key }, work);
  }
  if (next !== undefined) return indexes.update(index, { key: next });
  indexes.update(index, { phase: 'ready', readyAt: revision, key: NO_KEY });
}

/**
 * Reads the keys of one build step, from the build's cursor (`index.state.key`) on. The page ends
 * at `StepMax` keys, where a key with several terms counts once per term. A page that has leased
 * keys also ends when the step's work budget is spent.
 */
function readPage(keyspace: Keyspace, index: Index): Page {
  const { prefix, isUnique } = index.spec;
  const page: Page = {
    rows: [],
    expired: [],
    leased: [],
    leftOut: 0,
    firstUnindexable: undefined,
    next: undefined,
  };
  let keysLeft: number = isUnique ? StepMax.uniqueBuild : StepMax.build;
  const end = prefixEnd(prefix, prefix.length);
  for (const stored of keyspace.storedKeys(index.namespace, index.state.key, end)) {
    const { key } = stored;
    const isOutOfWork = page.leased.length > 0 && keyspace.work.mustDeferFurtherWork;
    if (keysLeft <= 0 || isOutOfWork) return { ...page, next: key };
    keysLeft -= 1 + Math.floor((stored.record?.length ?? 0) / BYTES_PER_EXTRA_KEY);
    const record = stored.record && decodeRecord(stored.record.whole);
    if (record?.kind !== 'value') continue;
    if (!stored.isLive) {
      page.expired.push(key);
      continue;
    }
    const rowsOrProblem = rowsOfValue(index, record, record.createRevision, keyspace.work);
    const keyRows = addToPage(page, key, rowsOrProblem);
    // The key was counted above. Each further term counts as another key.
    if (keyRows !== undefined) keysLeft -= keyRows.terms.length - 1;
    if (record.lease === undefined || !keyspace.work.isEnforced) continue;
    // The cost of removing this key later: the deletion itself, finding its terms in this index,
    // and removing its rows.
    const work =
      leasedKeyRemovalWork(keyspace, keyspace.loadFromRecord(index.namespace, key, stored.record)) +
      lookupWork(record.value.length) +
      (keyRows === undefined ? 0 : replacementWork(index.rowNamespace, key, keyRows));
    page.leased.push({ key, lease: record.lease, work });
  }
  return page;
}

/**
 * Records a live key in the page, and returns its rows if it has any. `rowsOrProblem` is undefined
 * if the value has no term, and a string if the value cannot be indexed.
 */
function addToPage(
  page: Page,
  key: Uint8Array,
  rowsOrProblem: KeyRows | string | undefined,
): KeyRows | undefined {
  if (typeof rowsOrProblem === 'object') {
    page.rows.push({ key, keyRows: rowsOrProblem });
    return rowsOrProblem;
  }
  page.leftOut += 1;
  if (typeof rowsOrProblem === 'string') {
    page.firstUnindexable ??= { key, otherKey: NO_KEY, problem: rowsOrProblem };
  }
  return undefined;
}

/**
 * For a unique index, returns a failure for the first term that another key also has, either in
 * this page or in the stored rows (`findOtherKeyWithTerm`).
 */
function firstDuplicate(
  keyspace: Keyspace,
  index: Index,
  rows: Page['rows'],
): BuildFailure | undefined {
  if (!index.spec.isUnique) return undefined;
  const keyByTermInPage = new Map<string, Uint8Array>();
  for (const { key, keyRows } of rows) {
    for (const term of keyRows.terms) {
      const text = bytesToMapKey(term);
      const otherKey = keyByTermInPage.get(text) ?? findOtherKeyWithTerm(keyspace, index, term);
      if (otherKey !== undefined) return { key, otherKey, problem: 'two keys have the same value' };
      keyByTermInPage.set(text, key);
    }
  }
  return undefined;
}

/**
 * Returns a failure if the new rows would make a lease too costly to end. All keys of a lease are
 * removed in one revision, so removing their rows must fit the work limit.
 */
function findOverloadedLease(
  keyspace: Keyspace,
  { namespace }: Index,
  leased: Page['leased'],
): BuildFailure | undefined {
  const { leases } = keyspace;
  const addedWorkByLease = new Map<number, number>();
  for (const { key, lease, work } of leased) {
    const addedWork =
      (addedWorkByLease.get(lease) ?? 0) + work - leases.workOfKey(lease, { namespace, key });
    addedWorkByLease.set(lease, addedWork);
    if (leases.hasRoomFor(lease, addedWork, keyspace.work.limit.bytes)) continue;
    const problem = `deleting the keys of its lease together would exceed ${workLimitText(keyspace)}: spread them over more leases, or raise the limit`;
    return { key, otherKey: NO_KEY, problem };
  }
  return undefined;
}

/**
 * Runs one step of removing a dropped index's rows, starting at `from`. The rows are stored as keys
 * in a namespace of their own.
 */
function runDropStep(keyspace: Keyspace, id: number, from: Uint8Array): void {
  const rows = rowsNamespace(id);
  const liveKeys: Uint8Array[] = [];
  let next: Uint8Array | undefined;
  let keysLeft: number = StepMax.drop;
  // Nobody waits for a drop, so removed rows count too. That keeps every step short.
  const storedRows = keyspace.storedKeys(rows, from, undefined, { includesRemoved: true });
  for (const { key, isLive } of storedRows) {
    if (keysLeft === 0) {
      next = key;
      break;
    }
    keysLeft -= 1;
    if (isLive) liveKeys.push(key);
  }
  const indexes = keyspace.featureTable(IndexTable);
  if (liveKeys.length > 0) {
    const revision = keyspace.allocateRevision();
    for (const key of liveKeys) indexes.rows.remove(rows, key, revision);
    indexes.dropHistory.recordStep(liveKeys, revision, keyspace.watermark);
  }
  indexes.recordDropProgress(id, next);
}
