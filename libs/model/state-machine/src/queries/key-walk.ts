/**
 * Visits the keys of a range as they were at a read point (a revision and a log time), ascending or
 * descending. The walk's own fields describe the current key, so a small record needs no object.
 *
 * The store holds each version of a key as a separate pair under a "version key". The versions of
 * one key are adjacent, newest first. A version is "visible" if it is at or below the read point's
 * revision, and the newest visible version is the wanted one.
 *
 * The walk steps over unwanted versions one by one, and after `STEPS_MAX` steps looks up the wanted
 * version directly, and seeks past the rest. When ascending, the store itself skips the versions
 * older than the wanted one. So a key with many versions costs little extra.
 *
 * A record in a value file is read only when `wholeBytes` is asked for, or if its reference has no
 * head. The current key and its record are valid until the walk moves or the store is written.
 *
 * The walk may skip keys whose newest version is a visible tombstone (`RangeSkipper`). Which of them
 * it skips differs between replicas, so no outcome of apply may depend on those that it visits.
 */
import { compareBytes, type LogTimeMs, type Revision } from '@kvstore/std';
import { boundaryAfter, boundaryBefore } from '../dead-ranges/key-boundary.ts';
import { RangeSkipper } from '../dead-ranges/range-skipper.ts';
import type { TrackedStore } from '../dead-ranges/tracked-store.ts';
import type { WalkBounds } from '../dead-ranges/walk-direction.ts';
import { LazyRecord, lookUpRecord, lookUpVersion } from '../records/lazy-record.ts';
import {
  isSameUserKey,
  revisionOf,
  setRevision,
  versionPrefixLength,
} from '../keys/ordered-keys.ts';
import type { PairCursor, PairView, SeparatedValue } from '../keys/ordered-store.ts';
import {
  coversAttributes,
  isValueRecord,
  readExpiresAt,
  readModRevision,
} from '../records/stored-record.ts';
import type { ReadPoint } from './read-point.ts';
import type { Slice } from './slice.ts';

/** A seek takes about as long as this many steps. */
const STEPS_MAX = 16;
/** The lookup of a key between two dead ranges takes about as long as this many steps. */
const LOOKUP_STEPS = 4;
/** Reading this many bytes of a value takes about as long as a step. */
const BYTES_PER_STEP = 1024;
const SKIP_NOTHING = 0;
const NOTHING = new Uint8Array(0);

interface WalkOptions extends WalkBounds {
  /** Whether `nextStored` must visit every removed key. */
  readonly visitsAllRemoved?: boolean;
}

export class KeyWalk {
  /**
   * A buffer that starts with a version key of the current key. When ascending, that is the newest
   * version.
   */
  key = new Uint8Array(64);
  keyLength = 0;
  /** The offset of the key's record as of the read point, in `headBytes` and in `wholeBytes`. */
  recordOffset = 0;
  /** The length of the whole record. 0 if the key did not exist yet. */
  recordLength = 0;
  /** False if the key was removed, has expired, or did not exist yet. */
  isLive = false;

  readonly #store: TrackedStore;
  readonly #workBudget: Slice;
  readonly #revision: Revision;
  readonly #logTime: LogTimeMs | undefined;
  readonly #bounds: WalkBounds;
  readonly #skipper: RangeSkipper | undefined;
  /** Holds at least the record's first byte. */
  #bytes: Uint8Array = NOTHING;
  /** Set while `#bytes` lacks the rest of the record. */
  #unloaded: SeparatedValue | undefined;
  /** The revision of the current key's newest version, if that is known to be a tombstone. */
  #removedAt: Revision | undefined;
  #cursor: PairCursor | undefined;
  /** The pair at the cursor. Between calls, that is the first pair of the next key. */
  #lookahead: PairView | undefined;

  constructor(store: TrackedStore, bounds: WalkOptions, at: ReadPoint, workBudget: Slice) {
    this.#store = store;
    this.#workBudget = workBudget;
    this.#revision = at.revision;
    this.#logTime = at.logTime;
    this.#bounds = bounds;
    this.#skipper = bounds.visitsAllRemoved
      ? undefined
      : new RangeSkipper(store, bounds, at.revision);
    this.skipTo(bounds.reverse ? bounds.to : bounds.from);
  }

  /** A copy of the current version key. */
  get versionKey(): Uint8Array {
    return this.key.slice(0, this.keyLength);
  }

  /** A buffer with at least the fields of the current record that precede its value. */
  get headBytes(): Uint8Array {
    const isCovered = this.#unloaded === undefined || coversAttributes(this.#bytes);
    return isCovered ? this.#bytes : this.wholeBytes;
  }

  /** A buffer with the whole current record. May read a value file. */
  get wholeBytes(): Uint8Array {
    if (this.#unloaded !== undefined) this.#setRecord(this.#unloaded.load(), 0, this.recordLength);
    return this.#bytes;
  }

  /**
   * The current record, which may be a tombstone, and outlasts a move of the walk. Undefined if the
   * key did not exist yet. What it loads is not charged to the work budget.
   */
  get record(): LazyRecord | undefined {
    const { recordOffset, recordLength } = this;
    if (recordLength === 0) return undefined;
    return new LazyRecord(
      this.#unloaded ?? this.#bytes.subarray(recordOffset, recordOffset + recordLength),
    );
  }

  /** A copy of a version key of the next key, live or not. Undefined at the end. */
  get nextVersionKey(): Uint8Array | undefined {
    return this.#lookahead?.key.slice(0, this.#lookahead.keyLength);
  }

  /**
   * Moves to the next live key. False at the end of the bounds, or when the work budget (`Slice`)
   * has run out.
   */
  nextLive(): boolean {
    while (this.nextStored()) if (this.isLive) return true;
    return false;
  }

  /** Moves to the next key, live or not. Returns false in the same cases as `nextLive`. */
  nextStored(): boolean {
    if (this.#lookahead === undefined || this.#workBudget.isSpent) return false;
    this.#setKey(this.#lookahead);
    if (this.#bounds.reverse) this.#readVersionsDescending(this.#lookahead);
    else this.#readVersionsAscending(this.#lookahead);
    this.#workBudget.recordProgress();
    this.isLive = this.#hasLiveRecord();
    if (this.#mustReportKey) this.#reportKey();
    return true;
  }

  /**
   * Counts the remaining live keys, as repeated calls of `nextLive` would. If the read point has no
   * log time, expiry is not checked. An ascending walk then takes a fast path, which copies few keys,
   * and reads only the first byte of a record to tell a value from a tombstone.
   */
  count(): number {
    const canUseFastPath = !this.#bounds.reverse && this.#logTime === undefined;
    let count = 0;
    while (this.#lookahead !== undefined && !this.#workBudget.isSpent) {
      const pair = this.#lookahead;
      // When ascending, `pair` is the newest version of its key. If that version was written after
      // the read point, the slow path finds the wanted one.
      if (canUseFastPath && this.#isVisible(pair)) {
        this.#removedAt = removalRevisionOf(pair);
        if (this.#removedAt === undefined) count += 1;
        const mustReportKey = this.#mustReportKey;
        if (mustReportKey) this.#setKey(pair);
        this.#skipOlderVersions(pair);
        this.#workBudget.recordProgress();
        if (mustReportKey) this.#reportKey();
      } else {
        const hasMoved = this.nextStored();
        if (hasMoved && this.isLive) count += 1;
      }
    }
    return count;
  }

  /**
   * Must be called after the last use: the store cannot delete the files that an open cursor reads.
   */
  close(): void {
    this.#cursor?.close();
  }

  /** Continues at a boundary that lies ahead. */
  skipTo(boundary: Uint8Array): void {
    const start = this.#skipper?.jumpTo(boundary) ?? boundary;
    const loneKey = this.#skipper?.lookUpLoneKey(start);
    if (loneKey === undefined) this.#seek(start);
    else this.#readFrom(loneKey, LOOKUP_STEPS);
  }

  get #mustReportKey(): boolean {
    return this.#removedAt !== undefined || this.#skipper?.isIdle === false;
  }

  #reportKey(): void {
    const target = this.#skipper?.pass(this, this.#removedAt);
    const isLastKey = this.#lookahead === undefined || this.#workBudget.isSpent;
    if (target !== undefined) this.skipTo(target);
    else if (isLastKey) this.#skipper?.endRun(this.#lookahead);
  }

  #setKey({ key, keyLength }: PairView): void {
    if (keyLength > this.key.length) this.key = new Uint8Array(2 * keyLength);
    const into = this.key;
    for (let at = 0; at < keyLength; at++) into[at] = key[at] as number;
    this.keyLength = keyLength;
    this.recordLength = 0;
  }

  /**
   * Keeps the record of the key's wanted version, and moves to the next key. The versions come
   * newest first, so the first visible one is wanted.
   */
  #readVersionsAscending(newest: PairView): void {
    let pair: PairView | undefined = newest;
    this.#removedAt = removalRevisionOf(newest);
    for (let steps = 0; steps < STEPS_MAX; steps++) {
      if (this.#isVisible(pair)) {
        this.#takeRecord(pair);
        this.#skipOlderVersions(pair);
        return;
      }
      pair = this.#nextVersion();
      if (pair === undefined) return;
    }
    this.#lookUpRecord();
    this.#seekPastKey();
  }

  /**
   * The same when descending. The versions come oldest first, so the last visible one is wanted.
   */
  #readVersionsDescending(oldest: PairView): void {
    let pair: PairView | undefined = oldest;
    for (let steps = 0; steps < STEPS_MAX; steps++) {
      this.#removedAt = removalRevisionOf(pair);
      if (this.#isVisible(pair)) this.#takeRecord(pair);
      pair = this.#nextVersion();
      if (pair === undefined) return;
    }
    this.#lookUpRecord();
    this.#removedAt = this.#hasLiveRecord() ? undefined : this.#lookUpRemoval();
    this.#seekPastKey();
  }

  #lookUpRemoval(): Revision | undefined {
    const probe = boundaryBefore(this.key, this.keyLength);
    const newest = lookUpRecord(this.#store, probe);
    return newest === undefined || newest.isValue ? undefined : readModRevision(newest.head);
  }

  #isVisible(pair: PairView): boolean {
    return revisionOf(pair.key, pair.keyLength) <= this.#revision;
  }

  /** Steps to the next pair, and returns it only if it is another version of the current key. */
  #nextVersion(): PairView | undefined {
    const pair = this.#step(SKIP_NOTHING);
    if (pair === undefined || pair.keyLength !== this.keyLength) return undefined;
    return isSameUserKey(pair.key, this.key, this.keyLength) ? pair : undefined;
  }

  #skipOlderVersions(pair: PairView): void {
    this.#step(versionPrefixLength(pair.key, pair.keyLength));
  }

  /** Leaves a key that has too many versions to step over. */
  #seekPastKey(): void {
    const boundaryPast = this.#bounds.reverse ? boundaryBefore : boundaryAfter;
    this.#seek(boundaryPast(this.key, this.keyLength));
  }

  /** Fetches the current key's record with a separate point lookup. */
  #lookUpRecord(): void {
    const probe = this.versionKey;
    setRevision(probe, this.#revision);
    const record = lookUpVersion(this.#store, probe) ?? NOTHING;
    if (record instanceof Uint8Array) this.#setRecord(record, 0, record.length);
    else this.#setSeparatedRecord(record);
    this.#workBudget.spend(STEPS_MAX);
  }

  #takeRecord(pair: PairView): void {
    if (pair.isSeparated) this.#setSeparatedRecord(pair.separatedValue());
    else this.#setRecord(pair.bytes, pair.valueOffset, pair.valueLength);
  }

  #setSeparatedRecord(record: SeparatedValue): void {
    this.#bytes = record.head;
    this.#unloaded = record;
    this.recordOffset = 0;
    this.recordLength = record.length;
  }

  #setRecord(bytes: Uint8Array, at: number, length: number): void {
    this.#bytes = bytes;
    this.#unloaded = undefined;
    this.recordOffset = at;
    this.recordLength = length;
    if (length >= BYTES_PER_STEP) this.#workBudget.spend(Math.floor(length / BYTES_PER_STEP));
  }

  #hasLiveRecord(): boolean {
    if (this.recordLength === 0 || !isValueRecord(this.#bytes, this.recordOffset)) return false;
    if (this.#logTime === undefined) return true;
    const expiresAt = readExpiresAt(this.headBytes, this.recordOffset);
    return expiresAt === undefined || expiresAt > this.#logTime;
  }

  #seek(start: Uint8Array): void {
    const { reverse } = this.#bounds;
    const from = reverse ? this.#bounds.from : start;
    const to = reverse ? start : this.#bounds.to;
    const isEmpty = compareBytes(from, to) >= 0;
    this.#readFrom(isEmpty ? undefined : this.#store.cursor({ from, to, reverse }), STEPS_MAX);
  }

  #readFrom(cursor: PairCursor | undefined, stepsToOpen: number): void {
    this.close();
    this.#cursor = cursor;
    this.#workBudget.spend(stepsToOpen);
    this.#step(SKIP_NOTHING);
  }

  /**
   * Moves to the next pair. A `skipPrefixLength` above 0 skips the key's remaining versions: all
   * pairs that share that many leading bytes with the current pair.
   */
  #step(skipPrefixLength: number): PairView | undefined {
    this.#lookahead = this.#cursor?.next(skipPrefixLength);
    if (this.#lookahead !== undefined) this.#workBudget.spend(1);
    return this.#lookahead;
  }
}

/** The revision of a tombstone. Undefined for a value. */
function removalRevisionOf(pair: PairView): Revision | undefined {
  return isValueRecord(pair.bytes, pair.valueOffset)
    ? undefined
    : revisionOf(pair.key, pair.keyLength);
}
