/**
 * Finds the revisions that changed a range of keys, from the keys of its stored versions. For a
 * quiet range that is far less work than to read the change log, which lists the changes of all keys.
 *
 * A survey of a large range takes several pages. It is kept between them, and all queries of that
 * range advance and use the same one. Apply never reads a survey.
 *
 * Invariant: a finished survey lists every revision in (`after`, `upTo`] that changed the range and
 * is above the watermark. Those versions never change, so no write invalidates it.
 */
import { compareBytes, type Revision } from '@kvstore/std';
import { boundaryAfter } from '../dead-ranges/key-boundary.ts';
import { newestVersionKey, revisionOf, versionPrefixLength } from '../keys/ordered-keys.ts';
import type { OrderedStore } from '../keys/ordered-store.ts';

/** Of the revisions in (`after`, `upTo`], only `revisions` can be of interest. They ascend. */
export interface ChangedRevisions {
  readonly after: number;
  readonly upTo: number;
  readonly revisions: readonly number[];
}

/** Version keys. `to` is exclusive. */
export interface VersionRange {
  readonly from: Uint8Array;
  readonly to: Uint8Array;
}

export interface SurveyRequest {
  /** The revision that the reader has reached. */
  readonly at: Revision;
  readonly current: Revision;
  /** How many versions may be visited now. */
  readonly steps: number;
}

/** A range with more changes keeps the newest of them. */
const REVISIONS_MAX = 8_192;
/** The memory of a survey, excluding its keys and revisions. */
const SURVEY_BYTES = 512;
/** Above this size the oldest surveys are dropped. */
const BYTES_MAX = 4 * 1024 * 1024;

export class RangeSurveys {
  readonly #store: OrderedStore;
  /** The least recently used range comes first. */
  readonly #byRange = new Map<string, SurveysByMagnitude>();
  #bytes = 0;

  constructor(store: OrderedStore) {
    this.#store = store;
  }

  /** Advances the survey of a range, and returns it once it is finished. */
  advance(
    range: VersionRange,
    { at, current, steps }: SurveyRequest,
  ): ChangedRevisions | undefined {
    const name = `${range.from.join()} ${range.to.join()}`;
    const surveys = this.#remove(name) ?? new Map<number, Survey>();
    const isNewRange = surveys.size === 0;
    let survey = [...surveys.values()].find((each) => each.serves(at));
    if (survey === undefined) {
      // Reach twice as far back as needed, so that readers who are further behind seldom start over.
      survey = new Survey(range, 2 * at - current - 1, current);
      // A reader that is almost up to date must not replace the survey of those far behind.
      surveys.set(Math.floor(Math.log10(current - at + 1)), survey);
    }
    const isFinished = survey.advance(this.#store, steps);
    const isWorthKeeping = !isNewRange || !isFinished;
    if (isWorthKeeping) this.#keep(name, surveys);
    return isFinished ? survey : undefined;
  }

  #keep(name: string, surveys: SurveysByMagnitude): void {
    const bytes = bytesOf(surveys);
    for (const oldest of this.#byRange.keys()) {
      if (this.#bytes + bytes <= BYTES_MAX) break;
      this.#remove(oldest);
    }
    this.#byRange.set(name, surveys);
    this.#bytes += bytes;
  }

  #remove(name: string): SurveysByMagnitude | undefined {
    const surveys = this.#byRange.get(name);
    if (surveys === undefined) return undefined;
    this.#byRange.delete(name);
    this.#bytes -= bytesOf(surveys);
    return surveys;
  }
}

/** The surveys of one range, by the order of magnitude of the backlog that each was started for. */
type SurveysByMagnitude = Map<number, Survey>;

function bytesOf(surveys: SurveysByMagnitude): number {
  return [...surveys.values()].reduce((sum, { bytes }) => sum + bytes, 0);
}

class Survey implements ChangedRevisions {
  after: number;
  readonly upTo: number;
  revisions: number[] = [];
  /** `after`, before it was raised to stay within `REVISIONS_MAX`. */
  readonly #requestedAfter: number;
  readonly #to: Uint8Array;
  readonly #keyBytes: number;
  /** The first version that was not visited. Undefined once the survey is finished. */
  #next: Uint8Array | undefined;

  constructor({ from, to }: VersionRange, after: number, upTo: number) {
    this.after = this.#requestedAfter = after;
    this.upTo = upTo;
    this.#next = compareBytes(from, to) < 0 ? from : undefined;
    this.#to = to;
    // The name of a range takes up to four characters for each byte.
    this.#keyBytes = 5 * (from.length + to.length);
  }

  get bytes(): number {
    const keyBytes = this.#keyBytes + (this.#next?.length ?? 0);
    return SURVEY_BYTES + keyBytes + Float64Array.BYTES_PER_ELEMENT * this.revisions.length;
  }

  serves(at: Revision): boolean {
    return at > this.#requestedAfter && at <= this.upTo;
  }

  /** Returns whether the survey is finished. */
  advance(store: OrderedStore, steps: number): boolean {
    if (this.#next === undefined) return true;
    const cursor = store.cursor({ from: this.#next, to: this.#to });
    try {
      let pair = cursor.next(0);
      for (let step = 0; pair !== undefined && step < steps; step++) {
        const { key, keyLength } = pair;
        const revision = revisionOf(key, keyLength);
        if (revision > this.after && revision <= this.upTo) this.revisions.push(revision);
        // A key's versions come newest first.
        pair = cursor.next(revision > this.after ? 0 : versionPrefixLength(key, keyLength));
      }
      this.#next = pair?.key.slice(0, pair.keyLength);
    } finally {
      cursor.close();
    }
    if (this.#next === undefined || this.revisions.length > 2 * REVISIONS_MAX) this.#trim();
    return this.#next === undefined;
  }

  #trim(): void {
    const ascending = Float64Array.from(new Set(this.revisions)).toSorted();
    this.after = ascending.at(-REVISIONS_MAX - 1) ?? this.after;
    this.revisions = [...ascending.subarray(-REVISIONS_MAX)];
  }
}

/** The first revision from `at` on that may be of interest. */
export function nextOfInterest({ after, upTo, revisions }: ChangedRevisions, at: number): number {
  if (at <= after || at > upTo) return at;
  let [low, high] = [0, revisions.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((revisions[middle] as number) < at) low = middle + 1;
    else high = middle;
  }
  return revisions[low] ?? upTo + 1;
}

/**
 * The revisions from `at` on that changed any of these keys. Undefined if those are more than `steps`.
 */
export function surveyKeys(
  store: OrderedStore,
  namespace: string,
  keys: readonly Uint8Array[],
  { at, current, steps }: SurveyRequest,
): ChangedRevisions | undefined {
  const revisions: number[] = [];
  for (const key of keys) {
    const from = newestVersionKey(namespace, key);
    const survey = new Survey({ from, to: boundaryAfter(from) }, at - 1, current);
    const isFinished = survey.advance(store, steps - revisions.length + 1);
    if (!isFinished || survey.after >= at) return undefined;
    revisions.push(...survey.revisions);
  }
  return { after: at - 1, upTo: current, revisions: revisions.toSorted((a, b) => a - b) };
}
